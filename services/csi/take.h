/* Parses and checks the fields that several CSI requests have in common. A
 * function that returns false has already answered the call with an error. */
#ifndef RAFTFS_SERVICES_CSI_TAKE_H
#define RAFTFS_SERVICES_CSI_TAKE_H

#include "services/csi/rpc.h"

/* Keys in a volume's context, the map of strings that CSI passes along with a
 * volume. */
#define CONTEXT_PATH  "path"
#define CONTEXT_MODES "accessModes"

#define CONTEXT_MODES_BYTES 48

/* What a CSI volume capability means for the mount of the volume. */
struct volume_use {
	bool is_read_only;
	bool is_exclusive;	/* only one workload of this host may use it */
	bool has_one_writer;	/* only one host may write */
	bool has_other_readers; /* other hosts may read meanwhile */
	char options[VOLUME_OPTIONS_BYTES];
};

/* Checks that the driver supports all volume capabilities in `list`. If a
 * capability is well-formed but not supported, the call is refused. The
 * argument `unsupported` is the gRPC code for that refusal; it differs between
 * CSI methods. */
RFS_MUST_USE bool take_capabilities(struct rpc *rpc,
				    Csi__Capability *const *list, size_t count,
				    enum code unsupported);

/* Writes the list of a volume's access modes, as the value for the context key
 * CONTEXT_MODES; or "" if none is needed. The context must carry the modes
 * because a kubelet passes only the first mode of a PersistentVolumeClaim.
 * take_capabilities() must have accepted `list`. */
void take_claim_modes(Csi__Capability *const *list, size_t count,
		      char text[CONTEXT_MODES_BYTES]);

/* Fills *use with the settings for mounting a volume with this capability.
 * `context` is the volume's map of strings from CSI. Its key CONTEXT_MODES may
 * list several access modes. If the capability's mode is among them, the mount
 * gets the rights of all listed modes. */
RFS_MUST_USE bool take_use(struct rpc *rpc, const Csi__Capability *capability,
			   Csi__Pair *const *context, size_t count,
			   struct volume_use *use);

/* Returns NULL if the context lacks this key. */
Csi__Pair *take_context_pair(Csi__Pair *const *context, size_t count,
			     const char *key);

/* Sets the size fields of *spec from the capacity range of a CSI request.
 * `range` may be NULL. */
RFS_MUST_USE bool take_range(struct rpc *rpc, const Csi__Range *range,
			     struct volume_spec *spec);

/* Sets the fields of *spec that the parameters of a Kubernetes StorageClass
 * choose. spec->kind must be set already. */
RFS_MUST_USE bool take_parameters(struct rpc *rpc, Csi__Pair *const *pairs,
				  size_t count, struct volume_spec *spec);

/* Finds the volume with volume_locate(). If the context has CONTEXT_PATH, the
 * volume is that directory instead, and `id` is ignored. */
RFS_MUST_USE bool take_volume(struct rpc *rpc, const char *id,
			      Csi__Pair *const *context, size_t count,
			      struct volume *volume);

#endif
