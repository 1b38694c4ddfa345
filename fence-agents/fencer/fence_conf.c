/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fence_conf.c - loading the cluster file: the file itself, its permissions, the finished tree;
 * see fence_conf.h. The text is read by fence_conf_parse.c.
 */
#include "fence-agents/fencer/fence_conf.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/secret.h"
#include "fence-agents/fencer/fence_conf_parse.h"
#include "host/text_file.h"
#include "host/trust.h"

/* The file's text; the caller wipes and frees it. */
struct fence_conf_text {
	char *data;
	size_t size;
	struct stat st; /* of the file that was read, not of whatever has its name by now */
};

static int fence_conf_read_fd(int fd, const char *path, struct fence_conf_text *text,
			      struct err *err)
{
	if (fstat(fd, &text->st) != 0)
		return err_set(err, RC_INTERNAL, NULL, "%s: %s", path, strerror(errno));
	text->data = calloc(1, TEXT_FILE_BYTES_MAX + 1);
	if (!text->data)
		return err_set(err, RC_INTERNAL, NULL, "%s: out of memory", path);
	if (text_file_read(fd, path, LINES_SETTINGS, text->data, TEXT_FILE_BYTES_MAX + 1, err)) {
		text->size = TEXT_FILE_BYTES_MAX + 1;
		return err->rc;
	}
	text->size = strlen(text->data);
	return 0;
}

static int fence_conf_read(const char *path, struct fence_conf_text *text, struct err *err)
{
	/* It names programs that run as the caller. */
	int fd = trust_open(path, TRUST_FILE, err);
	int rc;

	if (fd < 0 && err->rc == RC_INTERNAL)
		snprintf(err->next, sizeof err->next, "%s",
			 errno == ENOENT   ? "name the cluster file with -c FILE or HOLDFAST_CONF, "
					     "or write one: holdfast.conf(5) has an example"
			 : errno == EACCES ? "become root"
					   : "");
	if (fd < 0)
		return err->rc;
	rc = fence_conf_read_fd(fd, path, text, err);
	close(fd);
	return rc;
}

/* A file with a secret in it is for its owner alone. */
static int fence_conf_check_secret(const char *path, const struct stat *st,
				   const struct fence_conf_secret *secret, struct err *err)
{
	char next[sizeof err->next];

	if (secret->line == 0)
		return 0;
	if (st->st_mode & (S_IRGRP | S_IWGRP | S_IROTH)) {
		snprintf(next, sizeof next, "run: chmod 600 %s", path);
		return err_set(err, RC_CONFIG, next,
			       "%s:%u:%u: %s: a secret in a file that others may read (mode %04o), "
			       "expected mode 0600",
			       path, secret->line, secret->column, secret->key,
			       (unsigned)(st->st_mode & 07777));
	}
	return 0;
}

static int fence_key_ends_with(const char *key, const char *ending)
{
	size_t key_length = strlen(key), ending_length = strlen(ending);

	return key_length >= ending_length && strcmp(key + key_length - ending_length, ending) == 0;
}

/* Programs that agents run for a password, some with arguments behind their name. One that is not there is
 * for the agent to tell. */
static int fence_conf_check_scripts(const struct fence_conf *conf, struct err *err)
{
	for (size_t i = 0; i < conf->devices_count; i++) {
		for (size_t j = 0; j < conf->devices[i].options_count; j++) {
			const struct fence_kv *option = &conf->devices[i].options[j];
			struct err trust = { 0 };
			char program[PATH_MAX];

			if (!fence_key_ends_with(option->key, "_script") || option->value[0] != '/')
				continue;
			snprintf(program, sizeof program, "%.*s",
				 (int)strcspn(option->value, " \t"), option->value);
			if (trust_check(program, TRUST_PROGRAM, &trust) == RC_CONFIG)
				return err_set(err, RC_CONFIG, trust.next, "%s:%u: %s: %s",
					       conf->path, option->line, option->key, trust.text);
		}
	}
	return 0;
}

int fence_conf_load(const char *path, struct fence_conf **conf, struct err *err)
{
	struct fence_conf_text text = { 0 };
	struct fence_conf_secret secret = { 0 };
	int rc = fence_conf_read(path, &text, err);

	*conf = NULL;
	if (rc == 0)
		rc = fence_conf_parse(path, text.data, text.size, conf, &secret, err);
	if (rc == 0)
		rc = fence_conf_check_secret(path, &text.st, &secret, err);
	if (rc == 0)
		rc = fence_conf_check_scripts(*conf, err);
	if (rc) {
		fence_conf_free(*conf);
		*conf = NULL;
	}
	if (text.data)
		explicit_bzero(text.data, text.size);
	free(text.data);
	return rc;
}

int fence_conf_take(const char *path, const char *text, size_t bytes, struct fence_conf **conf,
		    struct err *err)
{
	struct fence_conf_secret secret = { 0 };
	int rc;

	*conf = NULL;
	rc = fence_conf_parse(path, text, bytes, conf, &secret, err)
		     ?: fence_conf_check_scripts(*conf, err);
	if (rc) {
		fence_conf_free(*conf);
		*conf = NULL;
	}
	return rc;
}

static void fence_device_clear(struct fence_device *device)
{
	for (size_t i = 0; i < device->options_count; i++) {
		struct fence_kv *option = &device->options[i];

		if (option->value)
			explicit_bzero(option->value, strlen(option->value));
		free(option->value);
		free(option->key);
	}
	free(device->options);
	free(device->name);
	free(device->agent);
}

void fence_conf_free(struct fence_conf *conf)
{
	if (!conf)
		return;
	for (size_t i = 0; i < conf->devices_count; i++)
		fence_device_clear(&conf->devices[i]);
	for (size_t i = 0; i < conf->targets_count; i++) {
		for (size_t j = 0; j < conf->targets[i].legs_count; j++)
			free(conf->targets[i].legs[j].plugs);
		free(conf->targets[i].legs);
		free(conf->targets[i].name);
	}
	free(conf->devices);
	free(conf->targets);
	free(conf->history_path);
	free(conf->path);
	free(conf);
}

long fence_conf_target(const struct fence_conf *conf, const char *name)
{
	for (size_t i = 0; i < conf->targets_count; i++)
		if (strcmp(conf->targets[i].name, name) == 0)
			return (long)i;
	return -1;
}

long fence_conf_device(const struct fence_conf *conf, const char *name)
{
	for (size_t i = 0; i < conf->devices_count; i++)
		if (strcmp(conf->devices[i].name, name) == 0)
			return (long)i;
	return -1;
}

int fence_kv_is_secret(const char *key)
{
	return secret_is_name(key, strlen(key));
}

int fence_key_equal(const char *a, const char *b)
{
	for (; *a && *b; a++, b++)
		if ((*a == '-' ? '_' : *a) != (*b == '-' ? '_' : *b))
			return 0;
	return *a == *b;
}

const char *fence_device_separator(const struct fence_device *device)
{
	for (size_t i = 0; i < device->options_count; i++)
		if (fence_key_equal(device->options[i].key, "plug_separator"))
			return device->options[i].value;
	return ",";
}
