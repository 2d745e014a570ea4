/* The state machine: apply one committed entry; same state, same entry, same
 * outcome, on every node and every replay (STORAGE.md F4).
 *
 * Everything is in the key-value transaction: the tree, the extents, sessions
 * with their recorded answers, grants, and how far the log was applied (F5).
 * Outside it a struct machine keeps only scratch memory, so a transaction that
 * was aborted leaves nothing to undo, and one store may serve any state.
 *
 * Data lives in chunks, named by an id that is never used twice and whose
 * content never changes (F2):
 *
 *	bit 63 set	data that rode in the entry: index << 8 | n
 *	bit 63 clear	data stored beforehand, id from a grant
 *
 * Key layout and command encoding: FORMATS.md.
 */
#ifndef RAFTFS_STORAGED_CORE_MACHINE_H
#define RAFTFS_STORAGED_CORE_MACHINE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/err.h"
#include "storaged/core/command.h"
#include "storaged/core/record/inode.h"
#include "storaged/core/journal/journal.h"
#include "storaged/core/record/kv.h"

#define MACHINE_CHUNK_INLINE (UINT64_C(1) << 63)
#define MACHINE_CHANGED_MAX  64u
#define MACHINE_NAMES_MAX    2u
#define MACHINE_DIRS_MAX     2u
#define MACHINE_PART_SHIFT   48 /* of the part in a cookie */
#define MACHINE_INDEX_MASK   ((UINT64_C(1) << MACHINE_PART_SHIFT) - 1)

/* A sequence number may run at most this far ahead of acked_below. */
#define MACHINE_SESSION_WINDOW 4096u

/* A committed entry. command is empty for entries that are no command of ours
 * (a term's first entry, a lease extension): only "applied" moves. */
struct machine_entry {
	uint64_t index;
	uint64_t term;
	uint64_t epoch;
	int64_t ts_ns;
	bool members;	      /* it changes who is in the cluster; no command */
	struct bytes command; /* image by command_encode() */
	/* Of a BATCH, which is applied part by part: 0 at first, then what
	 * effects.next_part and .next_at said. */
	uint32_t part;
	size_t part_at;
};

/* Why a command was HELD, if no delegation is the reason: bounds.h. */
enum machine_wait {
	MACHINE_WAIT_NONE = 0,
	MACHINE_WAIT_REMAP, /* each try does a step of that work */
	MACHINE_WAIT_ROOM,  /* in a quota */
	MACHINE_WAIT_LEASE, /* until it is returned or broken: leases.h */
};

/* The answer. Of a retry: the first answer, with duplicate set. */
struct machine_result {
	enum rfs_err err;
	enum command_op op; /* NOOP when the image was malformed */
	uint64_t session;   /* whose answer it is; 0: nobody's */
	uint64_t seq;
	uint64_t raft_index; /* of the entry that took effect, and when */
	int64_t ts_ns;
	int64_t time_ns; /* in cluster time; of a retry, by the present shift */
	enum machine_wait wait;
	/* HELD: the session that guards what the command changes (guards.h).
	 * SNAPSHOT: a session whose changes it may lack. 0: none, or a retry.
	 */
	uint64_t holder;
	bool duplicate;
	bool existed; /* CREATE, PUT: the name was there */
	bool has_attr;
	struct inode attr; /* the subject, after the change */
	uint64_t value;	   /* session, first chunk id, or offset: per op */
	/* WRITE: the version that the file had before. Not of a retry. */
	uint64_t previous_version;
	/* NO_SESSION: the last index of that session (session/expired.h), which
	 * proves that this command never happened. 0: not known. */
	uint64_t expired_index;
	/* Directories whose names changed, after the change. Not of a retry. */
	struct inode dirs[MACHINE_DIRS_MAX];
	size_t dir_count;
};

/* Data to keep under this id, verified against sha256 by the host first. */
struct machine_chunk {
	uint64_t chunk;
	struct bytes data; /* a view into the entry */
	uint8_t sha256[COMMAND_HASH_BYTES];
	/* As in the command. The slices are the chunks from this id on. */
	struct bytes slice_hashes;
};

/* A range of the extents of one content: chunkmap.h. */
struct machine_range {
	uint64_t map; /* 0: none */
	uint64_t from;
	uint64_t to;
};

/* Extents of the present or the past were cut or added in this range. */
struct machine_reshape {
	struct machine_range range;
	uint64_t lost_bytes; /* at most so many became dead */
};

#define MACHINE_RESHAPED_MAX 4096u

/* Duties of the host, in this order: store, commit the transaction, then the
 * rest.  All of it may be repeated by a replay.  Arrays belong to the store,
 * valid until its next apply. */
struct machine_effects {
	bool replayed; /* index was applied before: nothing done, no result */

	/* The entry is a BATCH and goes on: apply it again, from this part on,
	 * in the same transaction. Until then there is no result. 0: it is
	 * done. */
	uint32_t next_part;
	size_t next_at;

	/* The command that this was about: of the entry, or a part of it. */
	struct bytes command;

	/* Anything may look different to whoever keeps answers. */
	bool changed_all;

	/* Holds were recalled: tell those who have them. */
	bool holds_recalled;

	/* File time changed its course: tell mounts. */
	bool time_shifted;

	/* A client has come or gone: client_record.h. */
	bool clients_changed;

	bool has_stored;
	struct machine_chunk stored;

	/* No longer named by any file. A state restored from an older
	 * checkpoint may still name them until it has caught up: delete them
	 * no earlier than a checkpoint at or past this entry is durable. */
	const uint64_t *freed;
	size_t freed_count;

	/* For compaction (agenda.h). A list of MACHINE_RESHAPED_MAX lacks some.
	 */
	struct machine_reshape *reshaped;
	size_t reshaped_count;
	struct machine_range rewritten; /* by compaction itself */
	uint64_t loosened_bytes; /* given up in chunks that may still be used */

	/* Ids of an expired grant: whatever the node holds of them and
	 * query_chunk() does not know may be deleted, as freed. */
	uint64_t expired_chunk;
	uint64_t expired_count;

	/* Of this file locks were granted or asked back: tell those who wait.
	 * 0: none. */
	uint64_t locks_ino;

	/* Inodes whose attributes, content or names changed: for caches. */
	uint64_t changed[MACHINE_CHANGED_MAX];
	size_t changed_count;

	/* Names that came, went or mean another inode now: for caches. Views
	 * into the entry. */
	struct store_name {
		uint64_t dir;
		struct bytes name;
	} names[MACHINE_NAMES_MAX];
	size_t name_count;
};

struct machine;

/* NOMEM. Owned by the caller. */
RFS_MUST_USE enum rfs_err machine_new(struct machine **store);
void machine_free(struct machine *store); /* NULL may be given */

/* From now on machine_apply() records changes in this journal; it is borrowed.
 */
void machine_set_journal(struct machine *store, struct journal *journal);

/* Apply the entry inside a write transaction that nobody else uses.
 *
 * An empty state becomes a file system on its first apply: a root directory,
 * 0755, of uid and gid 0.  Entries must follow one another; one at or before
 * the applied index is skipped (effects->replayed).
 *
 * Returns RFS_ERR_OK: what the command came to is in *result, errors included;
 *     commit the transaction and carry out *effects.
 * Anything else: the transaction must be aborted, *result and *effects mean
 *     nothing, and the same entry may be tried again:
 *     INVALID  a gap in the log, or a time stamp that does not rise (F6);
 *     CORRUPT  the state holds what this code never wrote;
 *     VERSION  the state, or this command, is of a newer format;
 *     NOMEM, or the engine's own error.
 *
 * What result->err may be (beside the errors of command_check()):
 *     NO_SESSION  unknown or ended session: nothing was done, ever;
 *     STALE       seq was answered, acknowledged and forgotten;
 *     FULL        seq is too far ahead of acked_below, nothing was done;
 *     BUSY        a chunk is not of a live grant, or of one made before the
 *                 last change of the members, or base_version is past: nothing
 *                 was done, not recorded; make the command anew and
 *                 propose it under the same seq;
 *     HELD        another session holds what it concerns (delegations.h): as
 * BUSY, but the command may stay as it is; the rest    as POSIX has it,
 * recorded as the answer to this seq.
 */
RFS_MUST_USE enum rfs_err machine_apply(struct machine *store, struct kv *kv,
					const struct machine_entry *entry,
					struct machine_result *result,
					struct machine_effects *effects);

/* Would the rights of its user refuse this command now? ACCESS, PERM, DENIED:
 * yes. OK: no, or another error would come first, or it was answered before.
 * For a refusal before any data is stored; what counts is the state in which
 * the command is applied. Changes nothing; kv may be a read transaction.
 * Content may be missing. Else: the state cannot be read. */
RFS_MUST_USE enum rfs_err machine_foresee(struct kv *kv,
					  const struct command *command);

#endif
