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

/* Volumes and snapshots have separate name spaces for their ids. */
enum volume_kind {
	VOLUME_KIND_VOLUME,
	VOLUME_KIND_SNAPSHOT,
};

/* The properties of a volume or snapshot that never change. */
struct volume_record {
	/* The volume or snapshot from which it was copied; "" if it began
	 * empty. */
	char source_id[VOLUME_ID_BYTES];
	enum volume_kind source_kind;
	/* If the volume was made from a directory that existed before, the path
	 * of that directory. "" if a new directory was created for the volume.
	 */
	char existing[VOLUME_PATH_BYTES];
	char options[VOLUME_OPTIONS_BYTES]; /* for the mount */
	int64_t created_ns;		    /* since the epoch */
	/* Only for a snapshot: the quota of a volume that is made from it. */
	uint64_t bytes, files;
	/* Set only for a volume snapshot whose data is not copied yet (a
	 * "cut"); otherwise "". Meanwhile a snapshot of the whole file system
	 * keeps that data. This random token is part of the file system
	 * snapshot's name. */
	char cut[VOLUME_TOKEN_BYTES];
};

struct volume {
	char id[VOLUME_ID_BYTES];
	struct volume_record record;
	/* False while the data is still being copied, and cannot be used. */
	bool is_ready;
	/* The present quota of a volume; for a snapshot, the quota of the
	 * volume from which it was taken. 0 means no limit. */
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
	/* The wanted quota. If it is 0, a copy of a volume or snapshot gets the
	 * quota of its source, and a new, empty volume gets bytes_most. */
	uint64_t bytes, files;
	/* the largest acceptable size; a larger volume does not satisfy the
	 * request */
	uint64_t bytes_most;
	/* Owner and mode of the top directory. The default is that of the
	 * source, or else root and 0755. */
	bool has_uid, has_gid, has_mode;
	uint32_t uid, gid, mode;
	const char *source_id;
	enum volume_kind source_kind;
	/* An existing directory to use as the volume. It cannot be combined
	 * with a quota, an owner or a source. */
	const char *existing;
	/* mount options (options.h); only recorded here */
	const char *options;
};

/* Returns true if `id` is a valid id of a volume. An id is used as a
 * directory's name. It has a letter or digit, and then letters, digits and
 * "_.-+". */
bool volume_id_is_valid(const char *id);

/* Derives a volume's id from its name. A name that is a valid id without '+' is
 * used unchanged. For any other name, the id is the name's harmless characters,
 * a '+', and a hash of the name. Returns false if the name is empty or too
 * long. */
bool volume_id_of_name(const char *name, char id[VOLUME_ID_BYTES]);

/* Returns true if mounting the directory `path` would not expose the driver's
 * own files about the volumes below `root`. Both paths must be normalized by
 * value_path(). */
bool volume_path_is_safe(const char *root, const char *path);

/* Checks the request by itself, without looking at the cluster. Returns NULL if
 * it is valid, or else a text that says why not. */
const char *volume_spec_fault(const struct volume_spec *spec);

/* Returns NULL if `volume` satisfies the request, or else a text that says what
 * differs. spec->existing must be in the form that value_path() gives. */
const char *volume_spec_conflict(const struct volume_spec *spec,
				 const struct volume *volume);

/* Writes the record as lines of key=value, and returns the length. A snapshot
 * whose data is not copied yet (record->cut) is marked as format 2. */
size_t volume_record_format(const struct volume_record *record,
			    char text[VOLUME_RECORD_BYTES]);

/* Unknown keys are skipped. Errors: CORRUPT, or VERSION for a later format. */
RFS_MUST_USE enum rfs_err volume_record_parse(const char *text, size_t bytes,
					      struct volume_record *record);

#endif
