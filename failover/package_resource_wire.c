/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * package_resource_wire.c - what one resource takes, by itself or as one of the usual agents, and whether two take the same.
 *
 * See resource_use() in package_wire.h, and package_resources_clash() in package_names_wire.h.
 */
#include <stdio.h>
#include <string.h>

#include "base/path.h"
#include "failover/known_agents_wire.h"
#include "failover/mount_options_wire.h"
#include "failover/package_names_wire.h"

/* A script of Heartbeat 1 takes ADDRESS/BITS/INTERFACE. The shell of an agent drops blanks. */
const char *package_address_cut(const char *text, char address[PACKAGE_ADDRESS_BYTES])
{
	text += strspn(text, " \t");
	snprintf(address, PACKAGE_ADDRESS_BYTES, "%.*s", (int)strcspn(text, "/ \t"), text);
	return address;
}

static size_t address_read(const char *text, uint8_t bytes[CLUSTER_IP_BYTES])
{
	char address[PACKAGE_ADDRESS_BYTES];

	return cluster_conf_ip(package_address_cut(text, address), bytes);
}

int package_addresses_same(const char *a, const char *b)
{
	uint8_t of_a[CLUSTER_IP_BYTES], of_b[CLUSTER_IP_BYTES];
	size_t bytes = address_read(a, of_a);

	return bytes == address_read(b, of_b) && memcmp(of_a, of_b, bytes) == 0;
}

static const char *without_dev(const char *name)
{
	return strncmp(name, "/dev/", 5) == 0 ? name + 5 : name;
}

static const char *if_same(const char *a, const char *b)
{
	return a && b && strcmp(a, b) == 0 ? a : NULL;
}

static const char *if_same_path(const char *a, const char *b)
{
	return a && b && paths_equal(a, b) ? a : NULL;
}

/* An OCF agent names its files after its instance. */
static int agents_clash(const struct resource *a, const struct resource *b)
{
	const char *of_a = a->agent.type, *of_b = b->agent.type;

	return of_a && of_b && *of_a == 'o' && *of_b == 'o' && if_same(a->name, b->name) &&
	       strcmp(agent_file_name(of_a), agent_file_name(of_b)) == 0;
}

size_t unit_stem_length(const char *name)
{
	const int is_script = !strchr(name, '@') && strcmp(strrchr(name, '.') ?: "", ".sh") == 0;

	return strlen(name) - (is_script ? strlen(".sh") : 0);
}

/* A service of the system has one instance, whether it is named as a unit or by its init script. NULL: it is none. */
static const char *service_of(const struct resource *r, size_t *length)
{
	const char *type = r->kind == RESOURCE_AGENT ? r->agent.type : NULL;
	const char *name = r->kind == RESOURCE_UNIT ? r->name : NULL, *suffix;

	if (type && (*type == 'l' || (*type == 'h' && !r->settings_count)))
		name = agent_file_name(type);
	if (!name)
		return NULL;
	suffix = strrchr(name, '.');
	*length = suffix && strcmp(suffix, ".service") == 0 ? (size_t)(suffix - name)
							    : unit_stem_length(name);
	return name;
}

static int services_clash(const struct resource *a, const struct resource *b)
{
	size_t length = 0, other_length = 0;
	const char *name = service_of(a, &length), *other = service_of(b, &other_length);

	return name && other && length == other_length && strncmp(name, other, length) == 0;
}

/* What a resource takes, by itself or as one of the usual agents for that; NULL: nothing. */

/* The servers behind an LVS director have its address too, on their loopback interface. */
static int is_on_loopback(const struct resource *r)
{
	const char *nic = agent_value(r, AGENT_INTERFACE);
	const char *rest = strstr(agent_value(r, AGENT_ADDRESS) ?: "", "/lo");

	return (nic && strcmp(nic, "lo") == 0) || (rest && strcspn(rest + 1, ":/") == 2);
}

const char *resource_address(const struct resource *r)
{
	const char *ip = agent_value(r, AGENT_ADDRESS);
	uint8_t bytes[CLUSTER_IP_BYTES];

	if (r->kind == RESOURCE_ADDRESS)
		return r->name;
	return ip && address_read(ip, bytes) && !is_on_loopback(r) ? ip : NULL;
}

const char *package_mount_point(const struct resource *r)
{
	return r->kind == RESOURCE_FILE_SYSTEM ? r->fs.directory : agent_value(r, AGENT_DIRECTORY);
}

const char *package_mount_options(const struct resource *r)
{
	return r->kind == RESOURCE_FILE_SYSTEM ? r->fs.mount_options
					       : agent_value(r, AGENT_MOUNT_OPTIONS);
}

static const char *mount_source(const struct resource *r)
{
	return r->kind == RESOURCE_FILE_SYSTEM ? r->name : agent_value(r, AGENT_SOURCE);
}

int package_mount_is_comparable(const struct resource *r)
{
	const char *point = package_mount_point(r);
	const char *source = options_bind(package_mount_options(r)) ? mount_source(r) : NULL;

	return (!point || path_is_comparable(point)) && (!source || path_is_comparable(source));
}

static const char *mount_type(const struct resource *r)
{
	return r->kind == RESOURCE_FILE_SYSTEM ? r->fs.type : agent_value(r, AGENT_FS_TYPE);
}

bool package_mount_is_exclusive(const struct resource *r)
{
	const char *source = mount_source(r), *type = mount_type(r) ?: "";

	if (!source || strcmp(type, "gfs2") == 0 || strcmp(type, "ocfs2") == 0 ||
	    options_bind(package_mount_options(r)))
		return false;
	if (source[0] == '/')
		return source[1] != '/';
	return source[strspn(source, "ABCDEFGHIJKLMNOPQRSTUVWXYZ")] == '=';
}

int package_mount_is_in_memory(const struct resource *r)
{
	const char *type = mount_type(r);
	const char *source = mount_source(r);

	return type && source && options_have("tmpfs ramfs hugetlbfs", type) &&
	       !strpbrk(source, "/=");
}

/* A name like "tmpfs" is no device. Nor is the folder or server that an agent mounts. */
static const char *device_of(const struct resource *r)
{
	const char *device = agent_value(r, AGENT_SOURCE);

	if (r->kind == RESOURCE_FILE_SYSTEM)
		return strpbrk(r->name, "/=") ? r->name : NULL;
	return device && (without_dev(device) != device || strchr(device, '=')) ? device : NULL;
}

static const char *volume_group_of(const struct resource *r)
{
	const char *name = r->kind == RESOURCE_VOLUMES ? r->name : agent_value(r, AGENT_GROUP);

	return name ? without_dev(name) : NULL;
}

/* Two volumes of one group are apart. */
static const char *volumes_clash(const struct resource *a, const struct resource *b)
{
	const struct resource_use of_a = resource_use(a), of_b = resource_use(b);

	return of_a.volume && of_b.volume && !if_same(of_a.volume, of_b.volume)
		       ? NULL
		       : if_same(of_a.group, of_b.group);
}

const char *package_resources_clash(const struct resource *a, const struct resource *b)
{
	const char *address = resource_address(a), *other = address ? resource_address(b) : NULL;

	if (other && package_addresses_same(address, other))
		return address;
	if (a->kind == RESOURCE_AGENT && b->kind == RESOURCE_AGENT && agents_clash(a, b))
		return a->name;
	if (services_clash(a, b))
		return a->name;
	if (address)
		return NULL;
	return if_same_path(device_of(a), device_of(b))
		       ?: if_same_path(package_mount_point(a), package_mount_point(b))
		       ?: volumes_clash(a, b);
}

static int is_same(const char *a, const char *b)
{
	return a == b || if_same(a, b);
}

static int has_instance(const struct resource *agent)
{
	size_t length;

	return *agent->agent.type == 'o' || service_of(agent, &length);
}

/* Of an OCF agent, or of a service of the system. Two resources that have none count as the same. */
static int is_same_instance(const struct resource *a, const struct resource *b)
{
	if (a->kind != RESOURCE_AGENT || b->kind != RESOURCE_AGENT)
		return 1;
	return agents_clash(a, b) || services_clash(a, b) || !(has_instance(a) || has_instance(b));
}

/* /var/run is a link to /run. */
static const char *run_path(const char *path)
{
	return strncmp(path, "/var/run/", 9) == 0 ? path + strlen("/var") : path;
}

/* As far as the file of the package tells. They count from 0; NULL: no more is known. */
static const char *pid_file_of(const struct resource *r, unsigned number)
{
	unsigned count = 0;

	if (r->kind != RESOURCE_AGENT || !r->agent.type || *r->agent.type != 'o')
		return NULL;
	for (unsigned s = 0; s < r->settings_count; s++)
		if (package_setting_is_pid_file(&r->settings[s]) &&
		    r->settings[s].value[0] == '/' && count++ == number)
			return run_path(r->settings[s].value);
	/* Most agents name theirs after the instance. */
	return count + number == 0 ? known_agent(r)->pid_file : nullptr;
}

/* The first pid file of `a` that `b` has too, or that it lacks. NULL: none. */
static const char *pid_file_find(const struct resource *a, const struct resource *b, int is_shared)
{
	const char *file, *other;

	for (unsigned i = 0; (file = pid_file_of(a, i)); i++) {
		unsigned k = 0;

		while ((other = pid_file_of(b, k)) && !if_same_path(file, other))
			k++;
		if ((other != NULL) == is_shared)
			return file;
	}
	return NULL;
}

const char *package_resources_pid_file(const struct resource *a, const struct resource *b)
{
	return pid_file_find(a, b, 1);
}

/* The rules across packages go by these options. */
static int binds_alike(const char *a, const char *b)
{
	return options_bind(a) ? options_bind(b) && options_copy_inner_mounts(a) ==
							    options_copy_inner_mounts(b)
			       : !options_bind(b);
}

int package_resources_take_the_same(const struct resource *a, const struct resource *b)
{
	const struct resource_use of_a = resource_use(a), of_b = resource_use(b);

	return (of_a.address && of_b.address ? package_addresses_same(of_a.address, of_b.address)
					     : of_a.address == of_b.address) &&
	       is_same_instance(a, b) && is_same(of_a.group, of_b.group) &&
	       is_same(of_a.volume, of_b.volume) && !pid_file_find(a, b, 0) &&
	       !pid_file_find(b, a, 0) && is_same(package_mount_point(a), package_mount_point(b)) &&
	       binds_alike(package_mount_options(a), package_mount_options(b)) &&
	       is_same(agent_value(a, AGENT_SOURCE), agent_value(b, AGENT_SOURCE));
}

int package_setting_is_pid_file(const struct package_setting *setting)
{
	return setting->value &&
	       (strncmp(setting->name, "pid", 3) == 0 || strstr(setting->name, "_pid"));
}

static int is_block_device(const char *name)
{
	return strncmp(name, "/dev/", 5) == 0 ||
	       name[strspn(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZ")] == '=';
}

static const char *unit_behind(const struct resource *r)
{
	const struct known_agent *known = known_agent(r);
	const char *instance = agent_value(r, AGENT_INSTANCE);

	if (instance ? paths_equal(instance, known->unit_instance) : known->unit_is_default)
		return known->unit;
	if (r->kind == RESOURCE_AGENT && strncmp(r->agent.type ?: "", "lsb:", 4) == 0)
		return r->agent.type + 4;
	return r->kind == RESOURCE_UNIT ? r->name : NULL;
}

struct resource_use resource_use(const struct resource *resource)
{
	const char *device = device_of(resource);
	const char *volume = agent_value(resource, AGENT_VOLUME);

	return (struct resource_use){
		.device = device && is_block_device(device) ? device : NULL,
		.source = device ?: agent_value(resource, AGENT_SOURCE),
		.group = volume_group_of(resource),
		.volume = volume,
		.address = resource_address(resource),
		.unit = unit_behind(resource),
		.is_server = known_agent(resource)->unit != nullptr,
	};
}

/* An agent of another provider may do anything, whatever its name. */
static enum resource_reach agent_reach(const struct resource *agent)
{
	static const char provider[] = "ocf:heartbeat:";
	const struct known_agent *known = known_agent(agent);

	if (strncmp(agent->agent.type, provider, sizeof provider - 1) != 0)
		return REACH_BEYOND_DISKS;
	if (known->uses_only_disks)
		return REACH_DISKS;
	return known->parameters[AGENT_SOURCE] ? REACH_OF_DEVICE : REACH_BEYOND_DISKS;
}

enum resource_reach resource_reach(const struct resource *resource)
{
	switch (resource->kind) {
	case RESOURCE_VOLUMES:
		return REACH_OF_DEVICE;
	case RESOURCE_FILE_SYSTEM:
		return is_block_device(resource->name) ? REACH_OF_DEVICE : REACH_BEYOND_DISKS;
	case RESOURCE_ADDRESS:
		return REACH_ADDRESS;
	case RESOURCE_SCRIPT:
		/* A control script that runs whole adds addresses and mounts by itself. */
		return resource->script.is_legacy ? REACH_BEYOND_DISKS : REACH_DISKS;
	case RESOURCE_AGENT:
		/* S5: no ejection ends an address, whatever the file says. */
		return resource->agent.is_disks_only && !resource_use(resource).address
			       ? REACH_DISKS
			       : agent_reach(resource);
	default:
		return REACH_DISKS;
	}
}
