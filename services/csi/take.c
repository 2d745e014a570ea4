/* Capabilities, sizes, parameters and volume contexts. */
#include "services/csi/take.h"

#include <stdio.h>
#include <string.h>

#include "services/volume/core/options.h"
#include "services/volume/parameter.h"
#include "common/value.h"

/* Kubernetes adds parameters with this prefix for its own use. */
#define KUBERNETES_PREFIX "csi.storage.k8s.io/"

/* Numbers of the specification. */
enum access_mode {
	ACCESS_UNKNOWN = 0,
	ACCESS_ONE_NODE_WRITES = 1,
	ACCESS_ONE_NODE_READS = 2,
	ACCESS_MANY_NODES_READ = 3,
	ACCESS_ONE_OF_MANY_WRITES = 4,
	ACCESS_MANY_NODES_WRITE = 5,
	ACCESS_ONE_WORKLOAD_WRITES = 6,
	ACCESS_WORKLOADS_WRITE = 7, /* on one node */
	ACCESS_LAST = 7,
};

/* The modes that a claim of Kubernetes can combine. Nomad's modes for a single
 * writer have other numbers, so its jobs get the mode that they name. */
static const char *const claim_modes[ACCESS_LAST + 1] = {
	[ACCESS_MANY_NODES_READ] = "ReadOnlyMany",
	[ACCESS_MANY_NODES_WRITE] = "ReadWriteMany",
	[ACCESS_WORKLOADS_WRITE] = "ReadWriteOnce",
};

static bool take_options(struct rpc *rpc, const Csi__Mount *mount,
			 char options[VOLUME_OPTIONS_BYTES])
{
	char why[VOLUME_OPTIONS_BYTES];
	size_t used = 0;

	options[0] = '\0';
	for (size_t i = 0; i < mount->n_mount_flags; i++) {
		used += (size_t)snprintf(
			options + used, VOLUME_OPTIONS_BYTES - used, "%s%s",
			used ? "," : "", mount->mount_flags[i]);
		if (used >= VOLUME_OPTIONS_BYTES)
			return rpc_refuse(rpc, CODE_INVALID_ARGUMENT,
					  "the mount options are too long");
	}
	return volume_options_check(options, why) ||
	       rpc_refuse(rpc, CODE_INVALID_ARGUMENT, "%s", why);
}

static uint32_t mode_of(const Csi__Capability *capability)
{
	return capability->access_mode != NULL ? capability->access_mode->value
					       : ACCESS_UNKNOWN;
}

static bool take_capability(struct rpc *rpc, const Csi__Capability *capability,
			    enum code unsupported,
			    char options[VOLUME_OPTIONS_BYTES])
{
	const Csi__Mount *mount = capability->mount;
	const uint32_t mode = mode_of(capability);

	if (capability->block != NULL)
		return rpc_refuse(rpc, unsupported,
				  "raftfs has no block volumes: ask for a file "
				  "system");
	if (mount == NULL || mode == ACCESS_UNKNOWN)
		return rpc_refuse(rpc, CODE_INVALID_ARGUMENT,
				  "a capability needs an access type and an "
				  "access mode");
	if (mode > ACCESS_LAST)
		return rpc_refuse(rpc, unsupported,
				  "the access mode %u is unknown", mode);
	if (mount->fs_type[0] != '\0' && strcmp(mount->fs_type, "raftfs") != 0)
		return rpc_refuse(rpc, unsupported,
				  "a volume cannot have the file system "
				  "\"%.64s\": name raftfs, or none",
				  mount->fs_type);
	return take_options(rpc, mount, options);
}

bool take_capabilities(struct rpc *rpc, Csi__Capability *const *list,
		       size_t count, enum code unsupported)
{
	char options[VOLUME_OPTIONS_BYTES];

	for (size_t i = 0; i < count; i++)
		if (!take_capability(rpc, list[i], unsupported, options))
			return false;
	return true;
}

void take_claim_modes(Csi__Capability *const *list, size_t count,
		      char text[CONTEXT_MODES_BYTES])
{
	size_t used = 0;

	text[0] = '\0';
	for (size_t i = 0; i < count; i++) {
		const char *name = claim_modes[mode_of(list[i])];

		if (name != NULL && strstr(text, name) == NULL)
			used += (size_t)snprintf(text + used,
						 CONTEXT_MODES_BYTES - used,
						 "%s%s", used ? "," : "", name);
	}
	if (strchr(text, ',') == NULL)
		text[0] = '\0';
}

Csi__Pair *take_context_pair(Csi__Pair *const *context, size_t count,
			     const char *key)
{
	while (count-- > 0)
		if (strcmp(context[count]->key, key) == 0)
			return context[count];
	return NULL;
}

static enum access_mode find_claim_mode(const char *name, size_t bytes)
{
	for (enum access_mode mode = 0; mode <= ACCESS_LAST; mode++)
		if (claim_modes[mode] != NULL &&
		    strlen(claim_modes[mode]) == bytes &&
		    memcmp(claim_modes[mode], name, bytes) == 0)
			return mode;
	return ACCESS_UNKNOWN;
}

static bool widen_mode(struct rpc *rpc, const char *names, uint32_t *mode)
{
	bool has[ACCESS_LAST + 1] = {false};
	const char *at = names;

	do {
		const size_t bytes = strcspn(at, ",");

		has[find_claim_mode(at, bytes)] = true;
		at += bytes;
	} while (*at++ != '\0');
	if (has[ACCESS_UNKNOWN])
		return rpc_refuse(rpc, CODE_INVALID_ARGUMENT,
				  CONTEXT_MODES
				  "=\"%.64s\": expected some of "
				  "ReadWriteOnce,ReadOnlyMany,ReadWriteMany",
				  names);
	/* Older kubelets have this number for ReadWriteOnce. */
	has[ACCESS_ONE_NODE_WRITES] = has[ACCESS_WORKLOADS_WRITE];
	if (!has[*mode])
		return true;
	if (has[ACCESS_MANY_NODES_WRITE])
		*mode = ACCESS_MANY_NODES_WRITE;
	else if (has[ACCESS_WORKLOADS_WRITE] && has[ACCESS_MANY_NODES_READ])
		*mode = ACCESS_ONE_OF_MANY_WRITES;
	return true;
}

bool take_use(struct rpc *rpc, const Csi__Capability *capability,
	      Csi__Pair *const *context, size_t count, struct volume_use *use)
{
	if (!take_capability(rpc, capability, CODE_FAILED_PRECONDITION,
			     use->options))
		return false;
	const Csi__Pair *modes =
		take_context_pair(context, count, CONTEXT_MODES);
	uint32_t mode = mode_of(capability);

	if (modes != NULL && !widen_mode(rpc, modes->value, &mode))
		return false;
	use->is_read_only =
		mode == ACCESS_ONE_NODE_READS || mode == ACCESS_MANY_NODES_READ;
	use->is_exclusive = mode == ACCESS_ONE_WORKLOAD_WRITES;
	use->has_one_writer =
		!use->is_read_only && mode != ACCESS_MANY_NODES_WRITE;
	use->has_other_readers = mode == ACCESS_ONE_OF_MANY_WRITES;
	return true;
}

bool take_range(struct rpc *rpc, const Csi__Range *range,
		struct volume_spec *spec)
{
	if (range == NULL)
		return true;
	if (range->required_bytes < 0 || range->limit_bytes < 0)
		return rpc_refuse(rpc, CODE_INVALID_ARGUMENT,
				  "a size must not be negative");
	spec->bytes = (uint64_t)range->required_bytes;
	spec->bytes_most = (uint64_t)range->limit_bytes;
	if (spec->bytes_most != 0 && spec->bytes > spec->bytes_most)
		return rpc_refuse(rpc, CODE_OUT_OF_RANGE,
				  "required_bytes exceeds limit_bytes");
	if (spec->bytes > VALUE_SIZE_MAX_BYTES)
		return rpc_refuse(rpc, CODE_OUT_OF_RANGE,
				  "a volume has at most 4 EiB");
	return true;
}

static bool parse_parameter(const Csi__Pair *pair, struct volume_spec *spec)
{
	if (!strncmp(pair->key, KUBERNETES_PREFIX, strlen(KUBERNETES_PREFIX)))
		return true;
	if (spec->kind == VOLUME_KIND_SNAPSHOT)
		return value_refuse("none for a snapshot");
	const enum rfs_err err =
		volume_parameter_parse(pair->key, pair->value, spec);

	if (err == RFS_ERR_NOENT)
		return value_refuse("one of the keys " VOLUME_PARAMETERS);
	return err == RFS_ERR_OK;
}

bool take_parameters(struct rpc *rpc, Csi__Pair *const *pairs, size_t count,
		     struct volume_spec *spec)
{
	for (size_t i = 0; i < count; i++)
		if (!parse_parameter(pairs[i], spec))
			return rpc_refuse(
				rpc, CODE_INVALID_ARGUMENT,
				"parameter %.64s=\"%.64s\": expected %s",
				pairs[i]->key, pairs[i]->value,
				value_expected());
	return true;
}

bool take_volume(struct rpc *rpc, const char *id, Csi__Pair *const *context,
		 size_t count, struct volume *volume)
{
	struct volume_pool *pool = rpc_pool(rpc);
	const Csi__Pair *path = take_context_pair(context, count, CONTEXT_PATH);

	if (path != NULL)
		return rpc_check(
			rpc, volume_find_directory(pool, path->value, volume));
	return rpc_check(rpc, volume_locate(pool, id, volume));
}
