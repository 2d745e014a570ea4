/* The state machine applies one committed entry. The same state and entry give
 * the same outcome, on every node and in every replay (STORAGE.md F4).
 *
 * Everything is in the key-value transaction: the tree, the extents, sessions
 * with their recorded answers, ranges of chunk ids, and how far the log was
 * applied (F5). Outside it a struct machine keeps only scratch memory, so a
 * transaction that was aborted leaves nothing to undo, and one machine may
 * serve any state.
 *
 * Data lives in chunks, named by an id that is never used twice and whose
 * content never changes (F2):
 *
 *	bit 63 set	data inside the entry: index << 8 | n
 *	bit 63 clear	data stored beforehand, id from a GRANT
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
/* A cookie is a name's position in a directory listing. Its low
 * MACHINE_PART_SHIFT bits come from the index of the log entry that made the
 * name. If that entry is a batch of commands, the higher bits tell which
 * command made the name. */
#define MACHINE_PART_SHIFT 48
#define MACHINE_INDEX_MASK ((UINT64_C(1) << MACHINE_PART_SHIFT) - 1)

/* A command's sequence number may be at most this far above its acked_below,
 * the lowest number whose answer the client still lacks. */
#define MACHINE_SESSION_WINDOW 4096u

/* A committed entry. `command` is empty for Raft's own entries, such as a
 * term's first entry or a lease extension. Those are applied as a NOOP. */
struct machine_entry {
	uint64_t index;
	uint64_t term;
	uint64_t epoch;
	int64_t ts_ns;
	/* True if the entry changes the cluster's members; it then has no
	 * command. */
	bool members;
	struct bytes command; /* the command, as command_encode() wrote it */
	/* A BATCH needs one call of machine_apply() for each command in it.
	 * `part` is that command's number, and part_at its byte offset. Both
	 * are 0 in the first call. Later calls pass effects.next_part and
	 * effects.next_at of the call before. */
	uint32_t part;
	size_t part_at;
};

/* Why a command must wait and be proposed again (the error HELD), if the reason
 * is not another session's delegation. See bounds.h. */
enum machine_wait {
	MACHINE_WAIT_NONE = 0,
	/* An earlier, large change of the file's extents is unfinished. Each
	 * try of the command does a step of that work. */
	MACHINE_WAIT_REMAP,
	MACHINE_WAIT_ROOM, /* a quota lacks room for now */
	/* Another session may cache the inode. Its lease must first be returned
	 * or ended by the cluster (leases.h). */
	MACHINE_WAIT_LEASE,
};

/* The answer to a command. A repeated command gets the first answer, with
 * `duplicate` set. */
struct machine_result {
	enum rfs_err err;
	/* the command's op; NOOP if it could not be decoded */
	enum command_op op;
	uint32_t hold_traits; /* HOLD: a copy of command.hold_traits */
	uint64_t session;     /* the session that the answer is for, or 0 */
	uint64_t seq;
	/* The index and the stamp of the entry in which the command took
	 * effect. */
	uint64_t raft_index;
	int64_t ts_ns;
	/* ts_ns converted to the time that users see. For a repeated command,
	 * the conversion uses the offset that holds now, not that of the first
	 * answer. */
	int64_t time_ns;
	enum machine_wait wait;
	/* Another session that may have changes that it has not sent yet. With
	 * the error HELD, this command waits for those changes (guards.h). For
	 * SNAPSHOT, the snapshot may lack them. 0 if there is no such session,
	 * and for a repeated command. */
	uint64_t holder;
	bool duplicate;
	bool existed; /* CREATE, PUT: the name existed already */
	bool has_attr;
	struct inode attr; /* the affected inode, after the change */
	uint64_t value;	   /* Depends on the op: see "-> value" in command.h. */
	/* WRITE: the file's inode.version before the write; 0 for a repeated
	 * command. */
	uint64_t previous_version;
	/* Set with the error NO_SESSION: the log index of the last command of
	 * the expired session (session/expired.h), or 0 if unknown. A nonzero
	 * value proves that this command never took effect. */
	uint64_t expired_index;
	/* The attributes of the directories whose names changed, after the
	 * change. A repeated command has none. */
	struct inode dirs[MACHINE_DIRS_MAX];
	size_t dir_count;
};

/* File data from a log entry, which the caller of machine_apply() must save
 * under this chunk id. The caller first verifies the data against sha256. */
struct machine_chunk {
	uint64_t chunk;
	struct bytes data; /* a view into the entry */
	uint8_t sha256[COMMAND_HASH_BYTES];
	/* If not empty: one SHA-256 for each COMMAND_SLICE_BYTES of `data`.
	 * Each such slice becomes a chunk, with consecutive ids from `chunk`
	 * on. */
	struct bytes slice_hashes;
};

/* The byte range [from, to) of a file's extent map (chunkmap.h). */
struct machine_range {
	uint64_t map; /* the id of the extent map; 0 if there is no range */
	uint64_t from;
	uint64_t to;
};

/* A file range in which extents were cut or added, in the present file or in a
 * kept past state. Compaction examines such ranges. */
struct machine_reshape {
	struct machine_range range;
	/* At most this many bytes of chunks became unused. */
	uint64_t lost_bytes;
};

#define MACHINE_RESHAPED_MAX 4096u

/* What the caller of machine_apply() must do after an entry. It first saves the
 * chunk in `stored`, then commits the transaction, and then does the rest. A
 * replay may repeat all of it. The arrays belong to the machine, and are valid
 * until its next machine_apply(). */
struct machine_effects {
	/* True if the entry was applied before. Nothing was done, and there is
	 * no result. */
	bool replayed;

	/* If not 0, the entry is a BATCH with more parts, and has no result
	 * yet. Apply the entry again with this part and next_at, in the same
	 * transaction. */
	uint32_t next_part;
	size_t next_at;

	/* The encoded command that was applied. For a BATCH, it is the one
	 * command of the batch that this call applied. */
	struct bytes command;

	/* True if anything may have changed, so that caches must drop all
	 * answers. */
	bool changed_all;

	/* True if sessions must return delegations, or if readers need no
	 * longer wait for one; the caller tells both. */
	bool holds_recalled;

	/* True if the offset or rate of the time that users see has changed;
	 * the caller tells the mounts. */
	bool time_shifted;

	/* True if a remote client was added or removed (client_record.h). */
	bool clients_changed;

	bool has_stored;
	struct machine_chunk stored;

	/* Chunks that no file names any more. A state that is restored from an
	 * older checkpoint may still name them. So delete them only once a
	 * checkpoint at or past this entry is durable. */
	const uint64_t *freed;
	size_t freed_count;

	/* Ranges for compaction to examine (agenda.h). If reshaped_count is
	 * MACHINE_RESHAPED_MAX, the list may be incomplete. */
	struct machine_reshape *reshaped;
	size_t reshaped_count;
	/* The range that this entry has compacted. */
	struct machine_range rewritten;
	/* Bytes of chunks that became unused through this entry. Other parts of
	 * those chunks may still be in use. */
	uint64_t loosened_bytes;

	/* The first id and the length of a range of chunk ids that has expired.
	 * A chunk of that range may be deleted if query_chunk() does not know
	 * it. As for `freed`, wait for a durable checkpoint first. */
	uint64_t expired_chunk;
	uint64_t expired_count;

	/* The file whose locks need attention; 0 if there is none. Either a
	 * waiting lock was granted, or a session must return its right to
	 * manage the file's locks alone. The caller tells the sessions
	 * concerned. */
	uint64_t locks_ino;

	/* Inodes whose attributes, content or names changed: for caches. */
	uint64_t changed[MACHINE_CHANGED_MAX];
	size_t changed_count;

	/* For caches: names that were created or removed, or name another inode
	 * now. They point into the entry. */
	struct effect_name {
		uint64_t dir;
		struct bytes name;
	} names[MACHINE_NAMES_MAX];
	size_t name_count;
};

struct machine;

/* The caller owns the machine. May return NOMEM. */
RFS_MUST_USE enum rfs_err machine_new(struct machine **machine);
void machine_free(struct machine *machine); /* accepts NULL */

/* From now on machine_apply() records changes in this journal; it is borrowed.
 */
void machine_set_journal(struct machine *machine, struct journal *journal);

/* Apply the entry inside a write transaction that nobody else uses.
 *
 * An empty state becomes a file system at its first entry: it gets a root
 * directory with mode 0755, uid 0 and gid 0. Entries must be consecutive. An
 * entry at or before the applied index is skipped (effects->replayed).
 *
 * If the function returns RFS_ERR_OK, *result has the command's outcome, which
 * may be an error. Commit the transaction and carry out *effects.
 *
 * After any other value, abort the transaction. *result and *effects mean
 * nothing, and the same entry may be tried again:
 *     INVALID  a gap in the log, or a stamp that does not rise (F6);
 *     CORRUPT  the state holds what this code never wrote;
 *     VERSION  the state, or this command, is of a newer format;
 *     NOMEM, or the engine's own error.
 *
 * result->err may be an error of command_check(), or one of these:
 *     NO_SESSION  the session is unknown or has ended; nothing was done;
 *     STALE       seq was answered, acknowledged and forgotten;
 *     FULL        seq is too far ahead of acked_below; nothing was done;
 *     BUSY        a chunk id is from an expired range, or from before the
 *                 last change of the members, or base_version is outdated.
 *                 Nothing was done or recorded. Build the command again,
 *                 and propose it under the same seq;
 *     HELD        another session has a delegation of one of the inodes
 *                 (delegations.h). As BUSY, but propose the same command.
 * Any other error has its POSIX meaning, and is recorded as the answer to this
 * seq.
 */
RFS_MUST_USE enum rfs_err machine_apply(struct machine *machine, struct kv *kv,
					const struct machine_entry *entry,
					struct machine_result *result,
					struct machine_effects *effects);

/* Predict whether the user's permissions would refuse this command now, so that
 * a node can refuse before it stores any data. Only the state in which the
 * command is applied decides finally. The content may be missing. This changes
 * nothing, so kv may be a read transaction.
 *
 * Returns ACCESS, PERM or DENIED for a refusal. Returns OK if the command is
 * allowed, would fail with another error first, or was answered before. Any
 * other error means that the state cannot be read.
 */
RFS_MUST_USE enum rfs_err machine_foresee(struct kv *kv,
					  const struct command *command);

#endif
