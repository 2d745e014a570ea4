/* Commands: every change the file system knows, as one log entry each.
 *
 * A proposer fills a struct command, checks it, encodes it and proposes the
 * image; machine_apply() decodes it on every node.  The image is little-endian,
 * versioned, and has exactly one meaning: FORMATS.md.
 *
 * A command of a session carries (session, seq). It is applied once, however
 * often it is proposed; a repetition gets the first answer. acked_below says
 * which answers have reached the client and may be forgotten.  Commands marked
 * "no seq" may be repeated harmlessly and carry seq 0.
 */
#ifndef RAFTFS_STORAGED_CORE_COMMAND_H
#define RAFTFS_STORAGED_CORE_COMMAND_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/err.h"

#define COMMAND_INLINE_MAX_BYTES (256u * 1024u)
#define COMMAND_CHUNK_MAX_BYTES	 (1024u * 1024u)
#define COMMAND_PIECES_MAX	 64u
#define COMMAND_GRANT_MAX	 1024u
#define COMMAND_LABEL_MAX	 64u
#define COMMAND_HASH_BYTES	 32u
#define COMMAND_SECRET_BYTES	 16u
#define COMMAND_PARTS_MAX	 256u /* parts in a BATCH */
#define COMMAND_NUMBERS_MAX	 65536u
#define COMMAND_SOURCES_MAX	 512u /* sources in a COMPACT or RELOCATE */
#define COMMAND_SOURCE_BYTES	 20u
#define COMMAND_RANGES_MAX	 256u /* ranges in a WRITE_RANGES */
#define COMMAND_RANGE_BYTES	 12u
#define COMMAND_RUNS_MAX	 4096u /* runs in a LEASE or LEASE_RETURN */
#define COMMAND_RUN_BYTES	 16u
#define COMMAND_KEY_BYTES	 32u /* Ed25519, public */
#define COMMAND_CLIENT_NAME_MAX	 31u
#define COMMAND_RIGHTS_MAX	 512u

/* The newest format. A node that is handed a newer one stops. */
#define COMMAND_VERSION 31u

/* Each COMMAND_VERSION_X is the format that introduced a feature. A comment
 * beside it names the ops, traits, flags or fields. The first nine introduced:
 *   KEEPERS    OPEN_KEEPER and SETTLE
 *   DEPTH      the depth limit of RENAME
 *   USER       struct command_user
 *   SECRET     SECRET
 *   WRITE_SET  WRITE_SET
 *   LOCKS      locks between nodes
 *   QUOTA      SET_QUOTA, END_SESSION and END_OVERDUE
 *   HOLDS      directory delegations
 *   ACL        SET_ACL, MAKE_UNNAMED, COPY, ACCESSED, command.masked, and
 *              the flags WHITEOUT, COLLAPSE and INSERT
 */
#define COMMAND_VERSION_KEEPERS 2u
#define COMMAND_VERSION_DEPTH	3u
#define COMMAND_VERSION_USER	4u
#define COMMAND_VERSION_SECRET	5u
#define COMMAND_VERSION_WRITE_SET 6u
#define COMMAND_VERSION_LOCKS	  7u
#define COMMAND_VERSION_QUOTA	  8u
#define COMMAND_VERSION_HOLDS	  9u
#define COMMAND_VERSION_ACL	  10u
#define COMMAND_VERSION_HISTORY	  11u /* snapshots and the window */
#define COMMAND_VERSION_FILETIME  12u /* SHIFT_TIME */
#define COMMAND_VERSION_STEER	  15u /* STEER_TIME */
/* command.prunes. This byte precedes the image of the command. */
#define COMMAND_VERSION_PRUNES 13u
#define COMMAND_VERSION_LEASED	    14u /* HOLD_LEASED */
#define COMMAND_VERSION_REMOTE	    16u /* HOLD_UNUSED, BATCH with HOLD_REMOTE */
#define COMMAND_VERSION_LAPSES 22u /* HOLD_LAPSING, BATCH with HOLD_LATE */
#define COMMAND_VERSION_COMPACT	    14u
#define COMMAND_VERSION_RELOCATE    23u
#define COMMAND_VERSION_CLONE	    23u
#define COMMAND_VERSION_BOUNDS	    14u /* ADOPT_BOUNDS */
#define COMMAND_VERSION_LINUX_LOCKS 14u /* command.linux_locks, LOCK_RESET */
#define COMMAND_VERSION_PAST_QUOTAS 23u /* KEEP_QUOTAS */
#define COMMAND_VERSION_DATED	    15u /* DATE_MOMENTS */
#define COMMAND_VERSION_LEASES	    16u /* LEASE, LEASE_RETURN, LEASE_BREAK */
#define COMMAND_VERSION_RESERVE	    16u /* HOLD_RESERVING, RESERVE */
#define COMMAND_VERSION_INVITE	    17u /* INVITE, REDEEM, REVOKE */
#define COMMAND_VERSION_OBJECTS	    18u /* CATALOG, OBJECT */
/* REHASH, and an OBJECT whose flags are COMMAND_OBJECT_SCRUBBED. */
#define COMMAND_VERSION_COPIES 19u
#define COMMAND_OBJECT_SCRUBBED	 6u
#define COMMAND_VERSION_EVICTING 20u /* INVITE_EVICTING */
#define COMMAND_VERSION_YIELDS	 20u /* command.yields */
/* SET_QUOTA with a flag of COMMAND_QUOTA_KEEP. */
#define COMMAND_VERSION_QUOTA_KEEP 20u
#define COMMAND_VERSION_EXPIRED 22u /* EXPIRE_KEEPING */
#define COMMAND_VERSION_RANGES	21u /* WRITE_RANGES, HOLD_FILE, HOLD_FILES */
#define COMMAND_VERSION_OWNERS	22u /* OWN */
#define COMMAND_VERSION_TREES	24u /* HOLD_TREE, REAP, BATCH with HOLD_XATTRS */
#define COMMAND_VERSION_WALKS	25u /* HOLD_WALK, a long BATCH */
#define COMMAND_VERSION_NOTES	26u /* command.note, NOTES, CALL_SESSIONS, FENCE */
#define COMMAND_VERSION_UNDO	26u /* UNDO_POINT */
#define COMMAND_VERSION_CLAIMS	27u /* EXPIRE_CLAIMING, LOCK_RECLAIM, HOLD_WHOLE */
#define COMMAND_VERSION_OVERDRAFT 27u /* the flags of COMMAND_OVERDRAFT */
#define COMMAND_VERSION_SLICES	  28u /* command.slice_hashes, command.rise */
/* Members may have roles. Only the NOOP that raises the cluster's version uses
 * this format. */
#define COMMAND_VERSION_ROLES	  29u
#define COMMAND_VERSION_GUARDS	  30u /* HOLD_GUARDING, ADMIT_REMOVALS */
#define COMMAND_VERSION_TIMES	  30u /* command.keeps_times, HOLD_TIMED */
#define COMMAND_VERSION_DEFAULT_WINDOW 31u /* also FORGET and THIN_WINDOW */

/* The most moments that one THIN_WINDOW removes, and the bytes of each item,
 * which has three stamps. */
#define COMMAND_THINNED_MAX 256u
#define COMMAND_THINNED_BYTES ((size_t)24)

/* Long inline data is cut into slices of this size. Each slice becomes a chunk
 * of its own, because a read from a pack verifies a whole chunk. */
#define COMMAND_SLICE_BYTES ((size_t)64 * 1024)
#define COMMAND_SLICES_MAX  16u
#define COMMAND_VERSION_STORED	  28u /* BATCH with HOLD_STORED */

#define COMMAND_NOTE_MAX_BYTES 2048u
/* The most files in a NOTES, and sessions in a CALL_SESSIONS. */
#define COMMAND_NOTES_MAX      256u

/* The most inodes in one ACCESSED, and the bytes of each item: inode number and
 * version. From format COMMAND_VERSION_READ_TIMES on, the time of the read may
 * follow; then the number of inodes is odd, so that the length tells the two
 * forms apart. */
#define COMMAND_ACCESSED_MAX   60u
#define COMMAND_ACCESSED_BYTES 16u
#define COMMAND_ACCESSED_TIMED_BYTES 24u
#define COMMAND_VERSION_READ_TIMES   14u

static inline bool command_has_read_times(struct bytes inodes)
{
	return inodes.bytes % (2 * (size_t)COMMAND_ACCESSED_TIMED_BYTES) ==
	       COMMAND_ACCESSED_TIMED_BYTES;
}

static inline size_t command_accessed_bytes(struct bytes inodes)
{
	return command_has_read_times(inodes) ? COMMAND_ACCESSED_TIMED_BYTES
					      : COMMAND_ACCESSED_BYTES;
}

/* The most items in one KEEP_ALIVE, and the bytes of each item: a session and a
 * log index. */
#define COMMAND_KEEPALIVES_MAX	   512u
#define COMMAND_KEEPALIVE_BYTES	   16u
#define COMMAND_VERSION_KEEP_ALIVE 23u

/* STEER_TIME with FILETIME_TURN, or with a rate outside band 0. */
#define COMMAND_VERSION_TURN 23u

/* The most supplementary groups of a user that a command carries. */
#define COMMAND_GROUPS_MAX 1024u

/* The most data in a BATCH. This keeps the entry below 1 MiB, the reserve of
 * raftd's log. A BATCH above COMMAND_INLINE_MAX_BYTES is called long. */
#define COMMAND_BATCH_MAX_BYTES (1000u * 1024u)

/* No image is larger than this. */
#define COMMAND_IMAGE_MAX_BYTES                                                \
	(COMMAND_CHUNK_MAX_BYTES + 8192u + 4u * COMMAND_GROUPS_MAX)

/* The numbers are stored in the log and never change. Each comment lists the
 * fields that the op uses in brackets. "-> value" says what result.value is.
 * Error names in capitals are answers that the op may get. Ops with HOLD in
 * their name concern delegations. */
enum command_op {
	COMMAND_NOOP = 0, /* no session, no seq */
	/* Does the cleanup of several NOOPs, while removed files wait to be
	 * freed (orphans.h). */
	COMMAND_REAP = 201,

	/* Sessions. [lease_ns, node, name: a label for people] -> value = the
	 * session. No session, no seq. */
	COMMAND_OPEN_SESSION = 1,
	COMMAND_RENEW_SESSION = 2, /* [] no seq */
	COMMAND_CLOSE_SESSION = 3, /* [] no seq */
	/* [target] End session `target`, or every session if target is 0,
	 * provided that its life is over at the entry's stamp. No session, no
	 * seq. */
	COMMAND_EXPIRE_SESSIONS = 4,
	/* [node, length: number of ids] Give the node a range of consecutive
	 * chunk ids -> value = the first id. No session, no seq. */
	COMMAND_GRANT = 5,
	/* [target: first id of the range] End a range of chunk ids. Later
	 * entries cannot name those of its ids that are still unused. No
	 * session, no seq. */
	COMMAND_EXPIRE_GRANT = 6,

	/* Ops on names. `ino` is the parent directory, and result.attr
	 * describes the named inode. The four ops that make an inode, and PUT,
	 * also accept ATIME and MTIME in set_mask, with those times. Without
	 * them, the inode gets the entry's time. If the parent has the set-gid
	 * bit, the inode gets the parent's group, and a directory inherits the
	 * bit. */
	/* [ino name mode uid gid flags: EXCL PIN] Without EXCL, an existing
	 * file is returned, and result.existed is set. */
	COMMAND_CREATE = 30,
	COMMAND_MKDIR = 31,   /* [ino name mode uid gid] */
	COMMAND_MKNOD = 32,   /* [ino name mode (with type) uid gid rdev] */
	COMMAND_SYMLINK = 33, /* [ino name uid gid data: target] */
	COMMAND_LINK = 34,    /* [ino name target: existing inode] */
	COMMAND_UNLINK = 35,  /* [ino name] */
	COMMAND_RMDIR = 36,   /* [ino name] */
	COMMAND_RENAME = 37,  /* [ino name target target_name flags:
			       * NOREPLACE WHITEOUT, or EXCHANGE] */

	/* Ops on inodes. `ino` is the inode that the op acts on. */
	COMMAND_SETATTR = 38, /* [ino set_mask mode uid gid size atime_ns
			       * mtime_ns flags: KILLPRIV] */
	/* [ino offset content base_version flags: APPEND KILLPRIV] -> value =
	 * the offset at which the data was written */
	COMMAND_WRITE = 39,
	COMMAND_SETXATTR = 40,	  /* [ino name data flags: XCREATE XREPLACE] */
	COMMAND_REMOVEXATTR = 41, /* [ino name] */
	/* [ino] Pin an open inode. Pins are counted per session. */
	COMMAND_OPEN = 42,
	COMMAND_RELEASE = 43,	  /* [ino] */
	COMMAND_FALLOCATE = 44,	  /* [ino offset length flags: KEEP_SIZE PUNCH
				   * ZERO, or COLLAPSE, or INSERT] */
	/* [ino name mode uid gid content flags: EXCL, set_mask: also MODE] In
	 * one step, create the file with this content, or replace the content
	 * of the existing regular file. With MODE in set_mask, replace its mode
	 * too. */
	COMMAND_PUT = 45,

	/* Files that are open without a pin: orphan_acks.h. */
	/* [target: log index] The session declares that it has pinned each of
	 * its open files that lost its last name up to this index. No seq.
	 * INVALID: the index is not applied yet, or the session is not from
	 * OPEN_KEEPER. */
	COMMAND_SETTLE = 46,
	/* As OPEN_SESSION, for a session that keeps files open without pins. */
	COMMAND_OPEN_KEEPER = 47,

	/* [target: a directory, or with QUOTA_USER a uid; size_bytes and
	 * length: the limits of bytes and files, 0 for no limit; flags:
	 * QUOTA_USER QUOTA_CLEAR QUOTA_KEEP_BYTES QUOTA_KEEP_FILES] A KEEP flag
	 * leaves that limit unchanged. See quota.h. No session, no seq. */
	COMMAND_SET_QUOTA = 48,
	/* [] END_SESSION is like CLOSE_SESSION, and END_OVERDUE like
	 * EXPIRE_SESSIONS with target 0, but later entries do the cleanup ->
	 * value = how many sessions ended. If that is SESSIONS_OVERDUE_MAX,
	 * more may be overdue. Neither op has a seq, and END_OVERDUE has no
	 * session. */
	COMMAND_END_SESSION = 49,
	COMMAND_END_OVERDUE = 50,
	/* [target: a session, or 0 for all] As END_OVERDUE, but the state keeps
	 * the recorded answers of sessions from OPEN_KEEPER (expired.h). No
	 * session, no seq. */
	COMMAND_EXPIRE_KEEPING = 160,
	/* As EXPIRE_KEEPING; those sessions also keep a claim to their locks. */
	COMMAND_EXPIRE_CLAIMING = 216,
	/* [data: sessions, each with a log index] RENEW_SESSION for each whose
	 * index is 0, and SETTLE for the others -> value = how many were refused.
	 * No session, no seq. */
	COMMAND_KEEP_ALIVE = 185,
	/* [data: random bytes] Set the cluster's secret (secret.h). No session,
	 * no seq. */
	COMMAND_SECRET = 52,
	/* [target: the epoch in which the clocks were measured, offset: the
	 * wanted shift, signed, flags: STEP_BACK] Shift cluster time
	 * (common/filetime.h). STALE: the entry is in another epoch. No
	 * session, no seq. */
	COMMAND_SHIFT_TIME = 53,
	/* [target: the epoch, as for SHIFT_TIME; data: filetime_order_encode()]
	 * Steer cluster time. See filetime_steer() for STALE and BUSY. No
	 * session, no seq. */
	COMMAND_STEER_TIME = 120,

	/* [ino offset content set_mask mode uid gid atime_ns mtime_ns flags:
	 * KILLPRIV] WRITE, then SETATTR of anything but the size, in one step:
	 * what a program wrote and the attributes that it then set. */
	COMMAND_WRITE_SET = 56,
	/* [ino offset content ranges mtime_ns flags: APPEND KILLPRIV] WRITE to
	 * several places. The content is one chunk with the data of all ranges,
	 * end to end. Without ranges, the content is written at `offset`.
	 * mtime_ns is the time of the program's write, and is used if the
	 * session has the file's delegation. LIMIT: the ranges replace too many
	 * extents; write them one by one. */
	COMMAND_WRITE_RANGES = 86,

	/* Locks between nodes (locks.h). `data` is an encoded table of
	 * common/locktable.h; the sessions in it are ignored. BUSY: another
	 * session has the file's lock delegation, which is now recalled. */
	/* [ino flags: one of RELEASE CANCEL WAIT, data: one lock] -> value =
	 * the ticket to wait for, or 0 if the lock is granted. With CANCEL,
	 * value says whether the request was still waiting. LOCKED DEADLOCK
	 * NO_LOCKS */
	COMMAND_LOCK = 60,
	/* [ino] Take a lock delegation: the session decides alone about this
	 * file's locks until LOCK_RETURN. LOCKED: other sessions have locks. */
	COMMAND_LOCK_BORROW = 61,
	/* [ino data: all locks] Return a lock delegation. The ticket of a
	 * waiting request is (entry's index << LOCKS_TICKET_BITS) plus its
	 * place in `data`, from 1. */
	COMMAND_LOCK_RETURN = 62,
	/* [ino data: locks, flags: LOCK_BORROWS] Afterwards the session has
	 * exactly these locks on the file, no waiting request and no lock
	 * delegation. With the flag, it takes the lock delegation if no other
	 * session wants the locks -> value = 1 if it did. NOENT: the session
	 * had no part in the file's locks. LOCKED */
	COMMAND_LOCK_RESET = 63,
	/* [ino target: an expired session of this client, data: its locks,
	 * flags: LOCK_UNTOUCHED] Give these locks to the command's session
	 * (lock_claims.h). No seq. LOCKED: the locks are lost. */
	COMMAND_LOCK_RECLAIM = 217,

	/* Directory delegations ("holds"): delegations.h. */
	/* [ino: a directory, target: the delegation to add it to, or 0 for a
	 * new one, offset: only names after this cookie, hold_traits] -> value
	 * = the cookie for the next HOLD, or 0 if all names are taken. A new
	 * delegation's number is the entry's index. LOCKED: another session
	 * holds some of the inodes. NOTSUP: the directory has extended
	 * attributes or too many names, or there are quotas. HOLD_LOST
	 *
	 * In the log, a HOLD with traits has another number: 74, 78, 166, 200,
	 * 202, 218 or 219 (hold_forms in op_table.c). No other op may use these
	 * numbers. */
	COMMAND_HOLD = 70,
	/* [target: delegation, length] Add `length` new inode numbers to the
	 * delegation -> value = the first number. HOLD_LOST */
	COMMAND_HOLD_NUMBERS = 71,
	/* [target: delegation, offset: the number of its earlier parts, data:
	 * parts (batch.h), flags: HOLD_END] Apply delegated changes in order,
	 * each once. The first part that fails ends the delegation -> value =
	 * how many parts were applied. HOLD_LOST */
	COMMAND_BATCH = 72,
	/* [target: an inode, or 0 for all] Recall the delegation of the inode.
	 * No session, no seq. */
	COMMAND_HOLD_RECALL = 73,
	/* [] Proposed when the cluster is full. UNLINK and RMDIR stop waiting
	 * for each lapsed delegation that guards now (guards.h), until that
	 * delegation's next part arrives. No session, no seq. */
	COMMAND_ADMIT_REMOVALS = 220,
	/* [target: delegation, offset: the number of a quota, or with
	 * QUOTA_USER a uid; size_bytes and length: the bytes and files that are
	 * needed, flags: QUOTA_USER] Reserve room in a quota -> value = what
	 * was added to the reservation. NOSPC: the delegation has too many
	 * reservations. DQUOT HOLD_LOST */
	COMMAND_RESERVE = 79,

	/* Leases: leases.h. data is runs of inode numbers: command_check_runs(). */
	/* [data] Add to the session's lease each of these inodes that exists
	 * and that no other session holds. LIMIT */
	COMMAND_LEASE = 75,
	COMMAND_LEASE_RETURN = 76, /* [data, flags: HOLD_END HOLD_FILES] */
	/* [ino] Add a regular file to the session's file delegation. LOCKED:
	 * the delegation is being recalled. LIMIT */
	COMMAND_HOLD_FILE = 85,
	/* [offset: a log index] End the leases that were recalled at or before
	 * this index -> value = how many ended. No session, no seq. */
	COMMAND_LEASE_BREAK = 77,

	/* [ino name data flags: ACL_REMOVE ACL_DROP_SGID, or as SETXATTR] Set
	 * or remove an ACL, or the capabilities of a program. Unlike SETXATTR,
	 * this op makes the attribute take effect (privileges.h). */
	COMMAND_SET_ACL = 80,

	/* [ino mode uid gid, set_mask: ATIME MTIME, flags: EXCL] Make and pin a
	 * regular file without a name, as O_TMPFILE does in the directory
	 * `ino`. LINK can name the file later, unless EXCL was given. */
	COMMAND_MAKE_UNNAMED = 81,
	/* [ino offset target size_bytes length, flags: KILLPRIV] Share content:
	 * from `offset` on, `ino` shows what the file `target` has from offset
	 * `size_bytes` on -> value = bytes shared, perhaps fewer than
	 * `length`. */
	COMMAND_COPY = 82,
	/* [data: common/clone_list.h] clone.h -> value = clone_list_pack() */
	COMMAND_CLONE = 190,
	/* [data: for each inode its number and version, both u64] Update the
	 * access times of inodes that were read. */
	COMMAND_ACCESSED = 83,
	/* As HOLD_NUMBERS, for batches with HOLD_REMOTE (batch.h). */
	COMMAND_HOLD_UNUSED = 84,

	/* Snapshots and the window: history.h. PERM: not root. */
	/* [name, offset: a log index] Delegations that began up to this index
	 * must end first. EXIST FULL */
	COMMAND_SNAPSHOT = 100,
	COMMAND_REMOVE_SNAPSHOT = 101, /* [name] NOENT */
	/* [length: the window in ns, or 0 for no window; offset: its step in
	 * ns] RANGE */
	COMMAND_SET_WINDOW = 102,
	/* As SET_WINDOW, but the window is the default window from now on. */
	COMMAND_DEFAULT_WINDOW = 221,
	/* [] The window, of either kind, loses its past and begins again now. */
	COMMAND_FORGET = 222,
	/* [offset: a stamp; data: items, each the stamps of three moments] The
	 * default window loses the middle moment of each item whose outer ones
	 * are still its neighbours; 0 stands before the oldest. It also loses
	 * all moments before `offset` -> value = how many items were done.
	 * Another window loses nothing. No session, no seq. */
	COMMAND_THIN_WINDOW = 223,
	/* [target: the owner's uid, 0 for root; lease_ns: the lifetime; offset:
	 * as for SNAPSHOT] Make an undo point; any user may do so -> value =
	 * target. FULL RANGE NOENT. With `name`, make that existing undo point
	 * live at least lease_ns from now; this may give PERM. */
	COMMAND_UNDO_POINT = 105,

	/* [target: a map, offset, sources, content: one chunk, a copy of the
	 * sources end to end] Move extents to the copy (compact.h) -> value =
	 * bytes of the map that use the copy now. No session, no seq. */
	COMMAND_COMPACT = 110,
	/* [target: a map, offset, length, command_after_ns(), sources in the order
	 * of chunk and chunk_offset, content: one chunk with all of them]
	 * relocate.h -> value = bytes of the copy if it is used. No session, no seq. */
	COMMAND_RELOCATE = 180,
	/* [] Later entries follow the rules of bounds.h. No session, no seq. */
	COMMAND_ADOPT_BOUNDS = 115,

	/* [] Later moments are dated by cluster time instead of their stamps. No
	 * session, no seq. */
	COMMAND_DATE_MOMENTS = 125,
	/* [] As DATE_MOMENTS. From now on, all moments also keep the limits of
	 * directory quotas. No session, no seq. */
	COMMAND_KEEP_QUOTAS = 195,

	/* Invitations and clients: invitations.h. No session, no seq. */
	/* [name: a client's name, or empty to invite a node; data: the
	 * invitation's key, then a client's rights; lease_ns: the invitation's
	 * lifetime] EXIST FULL */
	COMMAND_INVITE = 130,
	/* [data: the invitation's key, then the host's key; node: the new
	 * node's id, or 0 for a client] NOENT STALE DENIED EXIST */
	COMMAND_REDEEM = 131,
	/* [name: a client's name, or empty for all unused invitations of nodes;
	 * target: a log index] Revoke those that were made up to this index ->
	 * value = how many. */
	COMMAND_REVOKE = 132,
	/* [as INVITE; target: the log index that its proposer had applied] Only
	 * open invitations count for the limit. EXIST FULL BUSY */
	COMMAND_INVITE_EVICTING = 133,

	/* The object store: objects/commands.h. No session, no seq. */
	COMMAND_CATALOG = 140,
	COMMAND_OBJECT = 141,

	/* [target: a chunk, data: its wrong hash, then the right one] Correct
	 * the recorded hash. No session, no seq. NOENT; STALE: the record has
	 * neither hash. */
	COMMAND_REHASH = 150,

	/* [ino: a directory, name: the host, target: the token to confirm, or 0 to
	 * take the directory] owners.h -> value = the token. No seq. NOT_OWNER;
	 * LOCKED -> value = the stamp of the owner's last renewal; STALE: the owner
	 * has a newer session. */
	COMMAND_OWN = 170,

	/* Descriptions of clients and their processes, only for people to read:
	 * notes.h, profiles.h. No seq. */
	/* [data: for each file its inode u64, a length u32 and its note;
	 * target: the roll call that is answered with this, or 0] It also
	 * renews the session. */
	COMMAND_NOTES = 210,
	/* [data: sessions] A roll call: ask these sessions for their notes. No
	 * session. */
	COMMAND_CALL_SESSIONS = 211,
	/* [target: a session, offset: the stamp of its last renewal, or 0 for
	 * any] End the session, and ban its client for ever -> value = 1 if the
	 * session had a directory delegation. No session. NOENT; STALE: the
	 * session was renewed since; EXIST: it is fenced already. */
	COMMAND_FENCE = 212,
};

/* Flags. enum command_op says which op takes which. The values are stored in
 * the log and never change. */
#define COMMAND_EXCL	  (1u << 0) /* CREATE, PUT: fail if the name exists */
#define COMMAND_PIN	  (1u << 1) /* CREATE: also pin the file */
#define COMMAND_NOREPLACE (1u << 0) /* as RENAME_NOREPLACE */
#define COMMAND_EXCHANGE  (1u << 1) /* as RENAME_EXCHANGE */
#define COMMAND_APPEND	  (1u << 0) /* WRITE: write at the file's end */
#define COMMAND_WHITEOUT  (1u << 2) /* as RENAME_WHITEOUT */
#define COMMAND_KILLPRIV  (1u << 1) /* WRITE, SETATTR of size: drop suid */
#define COMMAND_XCREATE	  (1u << 0) /* as XATTR_CREATE */
#define COMMAND_XREPLACE  (1u << 1) /* as XATTR_REPLACE */
#define COMMAND_ACL_REMOVE    (1u << 2)
/* The caller is not in the file's group, so the set-gid bit is cleared. */
#define COMMAND_ACL_DROP_SGID (1u << 3)
#define COMMAND_KEEP_SIZE     (1u << 0) /* as FALLOC_FL_KEEP_SIZE */
#define COMMAND_PUNCH	      (1u << 1) /* as FALLOC_FL_PUNCH_HOLE; + KEEP_SIZE */
#define COMMAND_COLLAPSE      (1u << 3) /* as FALLOC_FL_COLLAPSE_RANGE */
#define COMMAND_ZERO	      (1u << 4) /* as FALLOC_FL_ZERO_RANGE */
#define COMMAND_INSERT	      (1u << 5) /* as FALLOC_FL_INSERT_RANGE */
#define COMMAND_LOCK_RELEASE  (1u << 0)
#define COMMAND_LOCK_CANCEL   (1u << 1)
#define COMMAND_LOCK_WAIT     (1u << 2)
#define COMMAND_LOCK_BORROWS  (1u << 0) /* LOCK_RESET */
#define COMMAND_LOCK_UNTOUCHED (1u << 0) /* LOCK_RECLAIM: any lock conflicts */
/* BATCH: end the delegation after the last part. */
#define COMMAND_HOLD_END      (1u << 0)
/* LEASE_RETURN: return files of the file delegation. */
#define COMMAND_HOLD_FILES (1u << 1)
#define COMMAND_STEP_BACK	 (1u << 0)
#define COMMAND_HOLD_REMOTE	 (1u << 4) /* BATCH: of a remote client */
#define COMMAND_HOLD_LATE   (1u << 5) /* BATCH: of a lapsed delegation */
#define COMMAND_HOLD_XATTRS (1u << 6) /* BATCH: parts may be of OP_CLASS_XATTR */
/* BATCH: a part with a void chunk id may be sent again, and does not end the
 * delegation. */
#define COMMAND_HOLD_STORED (1u << 7)
/* For WRITE, WRITE_SET, WRITE_RANGES and BATCH: the command may exceed quotas
 * (overdraft.h). Only a node sets these flags. */
#define COMMAND_ACCEPTED	 (1u << 12)
#define COMMAND_METERED		 (1u << 13)
#define COMMAND_OVERDRAFT	 (COMMAND_ACCEPTED | COMMAND_METERED)
#define COMMAND_QUOTA_USER	 (1u << 0)
#define COMMAND_QUOTA_CLEAR	 (1u << 1)
#define COMMAND_QUOTA_KEEP_BYTES (1u << 2)
#define COMMAND_QUOTA_KEEP_FILES (1u << 3)
#define COMMAND_QUOTA_KEEP (COMMAND_QUOTA_KEEP_BYTES | COMMAND_QUOTA_KEEP_FILES)

/* Bits of set_mask, with the values of libfuse's FUSE_SET_ATTR_*. NOW means the
 * entry's time. */
#define COMMAND_SET_MODE      (1u << 0)
#define COMMAND_SET_UID	      (1u << 1)
#define COMMAND_SET_GID	      (1u << 2)
#define COMMAND_SET_SIZE      (1u << 3)
#define COMMAND_SET_ATIME     (1u << 4)
#define COMMAND_SET_MTIME     (1u << 5)
#define COMMAND_SET_ATIME_NOW (1u << 7)
#define COMMAND_SET_MTIME_NOW (1u << 8)
#define COMMAND_SET_ALL	      0x1bfu

/* The traits of a HOLD. A command that has one trait also has all traits above
 * it in this list. The cluster's version and the abilities of the holder decide
 * which traits a command gets. */
enum hold_trait {
	/* The delegation lasts at least delegations_lease_ns(). */
	HOLD_LEASED = 1 << 0,
	/* The holder can handle quotas and extended attributes
	 * (reservations.h). NOTSUP -> value = enum reservations_obstacle */
	HOLD_RESERVING = 1 << 1,
	/* A broken delegation lapses, and the holder sends late batches
	 * (lapsed.h). */
	HOLD_LAPSING = 1 << 2,
	/* [command_reach()] The command waits until conflicting leases end, and
	 * also takes the directories that a program will probably visit next
	 * (hold_dirs.h). The command may name a user. ACCESS */
	HOLD_TREE = 1 << 3,
	/* While the command waits, it also recalls the leases of the
	 * directories that it would take next. */
	HOLD_WALK = 1 << 4,
	/* After a lapse, any change by another session refuses all late
	 * batches. */
	HOLD_WHOLE = 1 << 5,
	/* The delegation records the cluster time at which it began. */
	HOLD_TIMED = 1 << 6,
	/* After a lapse, changes by other sessions wait (guards.h). */
	HOLD_GUARDING = 1 << 7,
};

/* This trait together with all traits above it in enum hold_trait. */
#define HOLD_UP_TO(trait) (2u * (trait) - 1u)

/* One chunk of a content, used from its first to its last byte. */
struct command_piece {
	uint64_t chunk;
	uint32_t bytes; /* 1 .. COMMAND_CHUNK_MAX_BYTES */
	uint8_t sha256[COMMAND_HASH_BYTES];
};

/* A range of a file's data that compaction has copied, and the place in a chunk
 * from which it was read. */
struct command_source {
	/* The range's offset from command.offset. For RELOCATE, its offset in
	 * the copy. */
	uint32_t at;
	uint32_t bytes;
	uint32_t chunk_offset;
	uint64_t chunk;
};

/* A place in a file that gets the next bytes of the content. */
struct command_range {
	uint64_t offset;
	uint32_t bytes;
};

/* The user whose rights decide whether a command may be done: permissions.h. All
 * zero for root, who may do everything; root's commands do not carry it. */
struct command_user {
	uint32_t uid;
	uint32_t gid;
	/* True if this user made the file and has had it open for writing
	 * since. WRITE, FALLOCATE and SETATTR of the size then ignore the
	 * file's mode. */
	bool writes;
	struct bytes groups; /* supplementary, u32 each, little-endian */
};

/* A command. Each struct bytes is borrowed: from the proposer's buffers, or
 * after decoding from the image. Fields that an op does not use are zero.
 *
 * The content of a WRITE or PUT has one of two forms. Inline content is `data`
 * with its sha256. Otherwise `pieces` lists chunks that are already durable on
 * a majority, laid end to end from `offset`. If both are empty, the content has
 * zero bytes.
 */
struct command {
	enum command_op op;
	uint64_t session;
	uint64_t seq; /* 1, 2, ... */
	/* The client has received the answers to all seqs below this one. At
	 * most `seq`. */
	uint64_t acked_below;
	/* True if the recorded answers below acked_below are deleted at once
	 * (sessions.h). */
	bool prunes;
	struct command_user user; /* only if the op has a seq */

	uint64_t ino;
	struct bytes name;
	uint64_t target;
	struct bytes target_name;
	uint32_t flags;
	uint32_t hold_traits; /* HOLD: bits of enum hold_trait */
	/* RENAME: the depth limit of rename.h applies. It is true from format 3
	 * on, and always with WHITEOUT. */
	bool depth_limited;
	/* LOCK: follow the rules of Linux, not the old rules in
	 * common/locktable.h. */
	bool linux_locks;
	/* LEASE: writers that already wait for an inode go before this lease
	 * (leases.h). */
	bool yields;
	/* WRITE_RANGES: mtime_ns may be used even after the file delegation has
	 * ended, so that the file keeps the time that a program has seen
	 * (Q4). */
	bool keeps_times;
	/* NOOP: the format to which the entry raises the cluster's version, or
	 * 0. */
	uint8_t rise;
	uint32_t mode;
	/* CREATE, MKDIR, MKNOD, MAKE_UNNAMED: the permission bits that the
	 * program's umask removed from the mode. They are put back in a
	 * directory with a default ACL, where the umask does not apply. */
	uint32_t masked;
	uint32_t uid;
	uint32_t gid;
	uint64_t rdev;

	uint32_t set_mask;
	uint64_t size_bytes;
	int64_t atime_ns;
	int64_t mtime_ns;

	uint64_t offset;
	uint64_t length;
	/* The version of the inode from which the content was made, or 0 for no
	 * check. If the inode has changed since, the command does nothing and
	 * gets BUSY. */
	uint64_t base_version;
	struct bytes data;
	uint8_t sha256[COMMAND_HASH_BYTES];
	/* WRITE, WRITE_RANGES: in place of sha256, one hash for each slice. */
	struct bytes slice_hashes;
	/* Encoded struct command_source items. They ascend, and lie within
	 * COMMAND_CHUNK_MAX_BYTES. Together with inline data they take at most
	 * COMMAND_INLINE_MAX_BYTES. */
	struct bytes sources;
	/* Encoded struct command_range items. They ascend and do not
	 * overlap. */
	struct bytes ranges;
	/* Text for people, only in ops with OP_NOTED. It changes no result. */
	struct bytes note;

	int64_t lease_ns;
	uint32_t node;

	uint32_t piece_count;
	struct command_piece pieces[COMMAND_PIECES_MAX];
};

/* Check that the command is well formed. A proposer calls this first, so that
 * bad requests never enter the log. Applying the entry checks again.
 *
 * OK; INVALID: fields out of range, unknown op or flag, name empty, "." or
 *     ".." or with '/' or NUL in it;
 *     NAMETOOLONG: name or target_name over INODE_NAME_MAX, symlink target
 *     over INODE_SYMLINK_MAX; FBIG: offsets past INODE_SIZE_MAX; RANGE: xattr
 *     name or value too long.
 */
RFS_MUST_USE enum rfs_err command_check(const struct command *command);

/* Encode a command that passed command_check() into size bytes at image.
 *
 * Returns OK and sets *bytes to the length, or FULL if size is too small.
 * COMMAND_IMAGE_MAX_BYTES always suffices.
 */
RFS_MUST_USE enum rfs_err command_encode(const struct command *command,
					 void *image, size_t size,
					 size_t *bytes);

/* Decode and check; views point into image.
 *
 * OK; VERSION: a newer format; else INVALID or what command_check() says. */
RFS_MUST_USE enum rfs_err command_decode(const void *image, size_t bytes,
					 struct command *command);

/* Returns the format that a node must know to decode this image, or 0 if the
 * image is empty. */
uint8_t command_format(struct bytes image);

/* Check a name in a directory. Returns OK, INVALID or NAMETOOLONG, as
 * command_check() does. */
RFS_MUST_USE enum rfs_err command_check_name(struct bytes name);

/* Check runs of inode numbers; each run is its first and its last number, as
 * u64. Returns INVALID if there are too many runs, a run is empty, or together
 * they have more than COMMAND_NUMBERS_MAX numbers. */
RFS_MUST_USE enum rfs_err command_check_runs(struct bytes runs);

/* Does this op belong to a session; is it applied once by (session, seq)? */
bool command_has_session(enum command_op op);
bool command_has_seq(enum command_op op);

/* Returns the format in which this command must be encoded. */
uint8_t command_version(const struct command *command);

/* True for OPEN_SESSION and OPEN_KEEPER. */
bool command_opens_session(enum command_op op);

/* Is the user a member of the group? */
bool command_user_is_in(const struct command_user *user, uint32_t gid);

/* Returns the bytes of the command's content, inline or in pieces. */
uint64_t command_content_bytes(const struct command *command);

/* Returns the number of slices for inline data of this length. */
static inline size_t command_slice_count(size_t bytes)
{
	return (bytes + COMMAND_SLICE_BYTES - 1) / COMMAND_SLICE_BYTES;
}

/* Encode or decode one source, in COMMAND_SOURCE_BYTES. */
void command_source_write(struct writer *w, const struct command_source *source);
struct command_source command_source_read(struct reader *r);

/* Encode or decode one range, in COMMAND_RANGE_BYTES. */
void command_range_write(struct writer *w, struct command_range range);
struct command_range command_range_read(struct reader *r);

/* The part of a file that a write covers: the start of its first range, the end
 * of its last range, and the sum of their lengths. A write without ranges
 * counts as one range. The write must have passed command_check(). */
struct command_span {
	uint64_t from;
	uint64_t to;
	uint64_t bytes;
};
struct command_span command_span(const struct command *command);

/* Returns the name of the op that the log stores for this command, such as
 * "rename" or "hold-walk". Returns "unknown" if there is no such op. */
const char *command_name(const struct command *command);

#endif
