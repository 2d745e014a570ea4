/* Reads the parts that several requests have. Each function returns false if
 * it has refused the call. */
#ifndef RAFTFS_SERVICES_CSI_TAKE_H
#define RAFTFS_SERVICES_CSI_TAKE_H

#include "services/csi/rpc.h"

/* The keys of a volume's context. */
#define CONTEXT_PATH  "path"
#define CONTEXT_MODES "accessModes"

#define CONTEXT_MODES_BYTES 48

/* A capability in the terms of a mount. */
struct volume_use {
	bool is_read_only;
	bool is_exclusive;	/* only one workload of this host may use it */
	bool has_one_writer;	/* only one host may write */
	bool has_other_readers; /* other hosts may read meanwhile */
	char options[VOLUME_OPTIONS_BYTES];
};

/* A capability that is well-formed but not offered is refused with the code
 * `unsupported`, which depends on the method. */
RFS_MUST_USE bool take_capabilities(struct rpc *rpc,
				    Csi__Capability *const *list, size_t count,
				    enum code unsupported);

/* A kubelet passes only the first access mode of a claim, so the volume's
 * context carries the others. This writes the value of CONTEXT_MODES for
 * capabilities that take_capabilities() has accepted, or "" if the context
 * needs no such value. */
void take_claim_modes(Csi__Capability *const *list, size_t count,
		      char text[CONTEXT_MODES_BYTES]);

/* Fills *use for a mount. If CONTEXT_MODES lists the capability's access mode,
 * the mount may do all that any mode of that list allows. */
RFS_MUST_USE bool take_use(struct rpc *rpc, const Csi__Capability *capability,
			   Csi__Pair *const *context, size_t count,
			   struct volume_use *use);

/* Returns NULL if the context lacks this key. */
Csi__Pair *take_context_pair(Csi__Pair *const *context, size_t count,
			     const char *key);

/* Sets the sizes of `spec`. `range` may be NULL. */
RFS_MUST_USE bool take_range(struct rpc *rpc, const Csi__Range *range,
			     struct volume_spec *spec);

/* Sets the fields that a storage class chooses. spec->kind must be set. */
RFS_MUST_USE bool take_parameters(struct rpc *rpc, Csi__Pair *const *pairs,
				  size_t count, struct volume_spec *spec);

/* Finds the volume with volume_locate(). If the context has CONTEXT_PATH, the
 * volume is that directory instead, and `id` is ignored. */
RFS_MUST_USE bool take_volume(struct rpc *rpc, const char *id,
			      Csi__Pair *const *context, size_t count,
			      struct volume *volume);

#endif
