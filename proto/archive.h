/* The format of an archive: a checkpoint of storaged's state, as it is kept in
 * the object store.
 *
 * The content begins with storaged's snapshot file. Then come the chunks of
 * file data that, according to the snapshot, are not yet in the object store.
 * Each has an id (u64), a length (u32) and its data. The content is cut into
 * objects of ARCHIVE_PART_BYTES. A further object, the manifest, describes the
 * archive. It is uploaded last, so an archive without a manifest is not
 * complete.
 *
 * The manifest ends with its own SHA-256 and has the SHA-256 of the snapshot.
 * The snapshot has the SHA-256 of each chunk. Numbers are little-endian.
 */
#ifndef RAFTFS_PROTO_ARCHIVE_H
#define RAFTFS_PROTO_ARCHIVE_H

#include <stdio.h>

#include "common/bytes.h"
#include "common/err.h"
#include "common/config/config.h"
#include "proto/object_name.h"

#define ARCHIVE_MANIFEST	 "manifest"
#define ARCHIVE_MANIFEST_BYTES	 4096u /* the same size in all releases */
#define ARCHIVE_PART_BYTES	 (8u << 20)
#define ARCHIVE_CHUNK_HEAD_BYTES 12u
#define ARCHIVE_HASH_BYTES	 32u
#define ARCHIVE_OPTIONS_BYTES	 2048u

/* The exit code of a program that finds an archive damaged: EX_DATAERR. */
#define ARCHIVE_EXIT_DAMAGED 65

struct archive {
	uint64_t generation, id, salt; /* together, the archive's name */
	/* The last log entry that the snapshot includes: its index, its Raft
	 * term, and its time stamp with the clock epoch to which that stamp
	 * belongs. */
	uint64_t index, term, epoch;
	int64_t ts_ns;
	/* The leader's wall time when it asked for the snapshot. */
	int64_t wall_ns;
	uint64_t state_bytes;
	uint8_t state_sha256[ARCHIVE_HASH_BYTES];
	uint64_t bytes; /* size of the snapshot and all chunks together */
	uint64_t chunk_count;
	uint64_t lost_count; /* chunks that are left out: no node had them */
	char cluster_id[CONFIG_NAME_MAX];
	/* The text of the section "storage" of raftfs.conf. */
	char options[ARCHIVE_OPTIONS_BYTES];
};

void archive_encode(const struct archive *archive,
		    uint8_t manifest[ARCHIVE_MANIFEST_BYTES]);
/* Parses a manifest into *archive. Returns CORRUPT if the manifest is damaged,
 * or VERSION if a later release wrote it. */
RFS_MUST_USE enum rfs_err archive_decode(struct bytes manifest,
					 struct archive *archive);
/* Like archive_decode(), for the next bytes of a stream. */
RFS_MUST_USE enum rfs_err archive_read(FILE *in, struct archive *archive);

/* These two write the object name of the archive's manifest, or of one part of
 * its content. They read only `generation`, `id` and `salt` of *archive. */
void archive_manifest_name(const struct archive *archive,
			   char name[OBJECT_NAME_BYTES]);
void archive_part_name(const struct archive *archive, uint64_t part,
		       char name[OBJECT_NAME_BYTES]);

#endif
