/* Volumes and their snapshots as values: ids, records, and the rules for a
 * request. docs/internals/SERVICES.md has the design. Pure; any thread. */
#ifndef RAFTFS_SERVICES_VOLUME_CORE_VOLUME_H
#define RAFTFS_SERVICES_VOLUME_CORE_VOLUME_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

/* Sizes of buffers, with the NUL. */
#define VOLUME_ID_BYTES	     129
#define VOLUME_PATH_BYTES    1024
#define VOLUME_OPTIONS_BYTES 512
#define VOLUME_RECORD_BYTES  4096
#define VOLUME_TOKEN_BYTES   17

/* Volumes and snapshots have separate ids. */
enum volume_kind {
	VOLUME_KIND_VOLUME,
	VOLUME_KIND_SNAPSHOT,
};

/* The part of a volume or snapshot that never changes. */
struct volume_record {
	/* It is a copy of this one; "": it began empty. */
	char source_id[VOLUME_ID_BYTES];
	enum volume_kind source_kind;
	/* The existing directory that it stands for; "": it has its own. */
	char existing[VOLUME_PATH_BYTES];
	char options[VOLUME_OPTIONS_BYTES]; /* for the mount */
	int64_t created_ns;		    /* since the epoch */
	/* A snapshot: the limits of a volume that is made from it. */
	uint64_t bytes, files;
	/* Not "": this snapshot has no data yet. The token names the snapshot
	 * of the cluster that has its moment. */
	char cut[VOLUME_TOKEN_BYTES];
};

struct volume {
	char id[VOLUME_ID_BYTES];
	struct volume_record record;
	/* False: its data is still being copied, and it cannot be used. */
	bool is_ready;
	/* A volume: its present quota. A snapshot: that of its source. 0: no
	 * limit. */
	uint64_t bytes, files;
	/* The directory to mount. */
	char path[VOLUME_PATH_BYTES];
	uint64_t ino;
};

/* A request for a volume or snapshot. Zero is the default of each field but
 * `name`. A snapshot takes only kind, name and source_id. */
struct volume_spec {
	enum volume_kind kind;
	const char *name; /* any text of 1 to 128 bytes */
	/* The quota. With 0, a copy has that of its source, and another volume
	 * has bytes_most. */
	uint64_t bytes, files;
	uint64_t bytes_most; /* a larger volume does not satisfy the request */
	/* Of the top directory. The default is that of the source, or else
	 * root and 0755. */
	bool has_uid, has_gid, has_mode;
	uint32_t uid, gid, mode;
	const char *source_id;
	enum volume_kind source_kind;
	const char *existing; /* excludes a quota, an owner and a source */
	const char *options;  /* only stored; see options.h */
};

/* An id is one name of a directory: a letter or digit, then letters, digits and
 * "_.-+". */
bool volume_id_is_valid(const char *id);

/* A name that is a valid id without '+' is its own id. Any other name gets its
 * harmless characters, '+' and a hash. False: the name is empty or too long. */
bool volume_id_of_name(const char *name, char id[VOLUME_ID_BYTES]);

/* Whether the directory `path` shows no records of the volumes below `root`.
 * Both have the spelling of value_path(). */
bool volume_path_is_safe(const char *root, const char *path);

/* Returns NULL, or why the request is invalid whatever the cluster has. */
const char *volume_spec_fault(const struct volume_spec *spec);

/* Returns NULL if `volume` satisfies the request, or else what differs.
 * spec->existing has the spelling of value_path(). */
const char *volume_spec_conflict(const struct volume_spec *spec,
				 const struct volume *volume);

/* Lines of key=value. Returns the length. A record with a cut has format 2,
 * because drivers of 0.10 would take its snapshot for a deleted one. */
size_t volume_record_format(const struct volume_record *record,
			    char text[VOLUME_RECORD_BYTES]);

/* Unknown keys are skipped. CORRUPT; VERSION: a later format. */
RFS_MUST_USE enum rfs_err volume_record_parse(const char *text, size_t bytes,
					      struct volume_record *record);

#endif
