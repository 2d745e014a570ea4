/* Commands: the changes of the file system, each of which is one log entry.
 *
 * A node fills a struct command, checks it, encodes it and proposes the encoded
 * bytes, the "image". machine_apply() decodes the image on every node. The
 * image is little-endian, has a format version, and has exactly one meaning
 * (FORMATS.md).
 *
 * A command of a client's session carries the session's id and a sequence
 * number, `seq`. The command is applied once, however often it is proposed. A
 * repetition gets the first answer. acked_below says which answers have reached
 * the client and may be forgotten. Commands marked "no seq" may be repeated
 * harmlessly, and carry seq 0.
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
#define COMMAND_PARTS_MAX	 256u /* the most commands in one BATCH */
#define COMMAND_NUMBERS_MAX	 65536u
/* the most source ranges in a COMPACT or RELOCATE */
#define COMMAND_SOURCES_MAX	 512u
#define COMMAND_SOURCE_BYTES	 20u
#define COMMAND_RANGES_MAX	 256u /* the most ranges in a WRITE_RANGES */
#define COMMAND_RANGE_BYTES	 12u
/* the most ranges of inode numbers in a LEASE or LEASE_RETURN */
#define COMMAND_RUNS_MAX	 4096u
#define COMMAND_RUN_BYTES	 16u
#define COMMAND_KEY_BYTES	 32u /* size of an Ed25519 public key */
#define COMMAND_CLIENT_NAME_MAX	 31u
#define COMMAND_RIGHTS_MAX	 512u

/* The newest format of commands that this release knows. A node stops when it
 * must apply a command in a newer format. */
#define COMMAND_VERSION 33u
/* Every node can apply log commands of this format. It is the format of the
 * oldest release that may be a peer (RAFTFS_OLDEST_PEER). */
#define COMMAND_VERSION_OLDEST 31u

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
/* This format added snapshots, and the period for which past states are kept.
 */
#define COMMAND_VERSION_HISTORY	  11u
#define COMMAND_VERSION_FILETIME  12u /* SHIFT_TIME */
#define COMMAND_VERSION_STEER	  15u /* STEER_TIME */
/* This format added the field command.prunes. A command with that field set is
 * encoded as this version byte, followed by the command's ordinary encoding. */
#define COMMAND_VERSION_PRUNES 13u
#define COMMAND_VERSION_LEASED	    14u /* HOLD_LEASED */
#define COMMAND_VERSION_REMOTE	    16u /* HOLD_UNUSED; flag HOLD_REMOTE */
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
/* This format added REHASH, and OBJECT with the flags COMMAND_OBJECT_SCRUBBED.
 */
#define COMMAND_VERSION_COPIES 19u
#define COMMAND_OBJECT_SCRUBBED	 6u
#define COMMAND_VERSION_EVICTING 20u /* INVITE_EVICTING */
#define COMMAND_VERSION_YIELDS	 20u /* command.yields */
/* This format added the COMMAND_QUOTA_KEEP flags of SET_QUOTA. */
#define COMMAND_VERSION_QUOTA_KEEP 20u
#define COMMAND_VERSION_EXPIRED 22u /* EXPIRE_KEEPING */
#define COMMAND_VERSION_RANGES	21u /* WRITE_RANGES, HOLD_FILE, HOLD_FILES */
#define COMMAND_VERSION_OWNERS	22u /* OWN */
/* This format added HOLD_TREE, REAP, and a BATCH with HOLD_XATTRS. */
#define COMMAND_VERSION_TREES	24u
/* This format added HOLD_WALK, and a BATCH above COMMAND_INLINE_MAX_BYTES. */
#define COMMAND_VERSION_WALKS	25u
/* This format added command.note, NOTES, CALL_SESSIONS and FENCE. */
#define COMMAND_VERSION_NOTES	26u
#define COMMAND_VERSION_UNDO	26u /* UNDO_POINT */
/* This format added EXPIRE_CLAIMING, LOCK_RECLAIM and HOLD_WHOLE. */
#define COMMAND_VERSION_CLAIMS	27u
#define COMMAND_VERSION_OVERDRAFT 27u /* the flags of COMMAND_OVERDRAFT */
#define COMMAND_VERSION_SLICES	  28u /* command.slice_hashes, command.rise */
/* From this format on, members may have roles, such as witness. No op needs
 * this format. It occurs only in the NOOP that switches the cluster to this
 * format. */
#define COMMAND_VERSION_ROLES	  29u
#define COMMAND_VERSION_GUARDS	  30u /* HOLD_GUARDING, ADMIT_REMOVALS */
#define COMMAND_VERSION_TIMES	  30u /* command.keeps_times, HOLD_TIMED */
/* This format added DEFAULT_WINDOW, FORGET and THIN_WINDOW. */
#define COMMAND_VERSION_DEFAULT_WINDOW 31u
/* This format added LIMITED_WINDOW, SHORTEN_WINDOW and PIN_WINDOW. */
#define COMMAND_VERSION_PINS 32u
/* This format added AWAIT_HOLDER. */
#define COMMAND_VERSION_READERS 33u
/* This format added RECALL_TO_READ, HOLD_TURN, HOLD_EMPTY, and a BATCH with
 * HOLD_CREATES. */
#define COMMAND_VERSION_SHARING 33u
#define COMMAND_VERSION_SHOWN_LOCKS 33u /* command.shows_lock */
/* This format added LOCK_SHARE, LOCK_PROGRAM and UNLOCK_PROGRAMS. */
#define COMMAND_VERSION_SHARES 33u
#define COMMAND_VERSION_STICKY 33u /* command.sticky_uid */
/* This format added the flags COMMAND_IF_ALONE and COMMAND_LOST. */
#define COMMAND_VERSION_MAPPED 33u

/* The most items in one THIN_WINDOW, and the bytes of each item. An item
 * removes one kept past state. It has three timestamps: of that state and of
 * its two neighbours. */
#define COMMAND_THINNED_MAX 256u
#define COMMAND_THINNED_BYTES ((size_t)24)

/* Long file data inside a log entry is cut into slices of this size, and each
 * slice becomes a separate chunk. The reason is that a read must verify the
 * hash of a whole chunk if that chunk shares a file (a pack) with others. */
#define COMMAND_SLICE_BYTES ((size_t)64 * 1024)
#define COMMAND_SLICES_MAX  16u
#define COMMAND_VERSION_STORED	  28u /* BATCH with HOLD_STORED */

#define COMMAND_NOTE_MAX_BYTES 2048u
/* The most files in one COMMAND_NOTES, and the most sessions in one
 * COMMAND_CALL_SESSIONS. */
#define COMMAND_NOTES_MAX      256u

/* The most inodes in one ACCESSED, and the bytes of each item. An item has an
 * inode's number and version. From format COMMAND_VERSION_READ_TIMES on, each
 * item may also have the time of the read. A list with times always has an odd
 * number of items, so that its length tells the two forms apart. */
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

/* This format added two kinds of STEER_TIME command (common/filetime.h). One
 * changes the rate of cluster time at once (FILETIME_TURN). The other sets a
 * large correction of that rate, outside the normal range that filetime.h calls
 * band 0. */
#define COMMAND_VERSION_TURN 23u

/* The most supplementary groups of a user that a command carries. */
#define COMMAND_GROUPS_MAX 1024u

/* The most bytes of data in a BATCH. This keeps the log entry below 1 MiB, the
 * space that raftd's log holds in reserve. A BATCH above
 * COMMAND_INLINE_MAX_BYTES is called long. */
#define COMMAND_BATCH_MAX_BYTES (1000u * 1024u)

/* No encoded command is larger than this. */
#define COMMAND_IMAGE_MAX_BYTES                                                \
	(COMMAND_CHUNK_MAX_BYTES + 8192u + 4u * COMMAND_GROUPS_MAX)

/* The numbers are stored in the log and never change. Each comment lists the
 * fields that the op uses in brackets. "-> value" says what result.value is.
 * Error names in capitals are answers that the op may get. Ops with HOLD in
 * their name concern delegations. */
enum command_op {
	COMMAND_NOOP = 0, /* no session, no seq */
	/* Frees deleted files that wait for their cleanup (orphans.h). One REAP
	 * does as much of that work as several NOOPs. */
	COMMAND_REAP = 201,

	/* [lease_ns, node, name: a label for people] Open a client's session,
	 * which expires unless it is renewed within lease_ns -> value = the
	 * session's id. No session, no seq. */
	COMMAND_OPEN_SESSION = 1,
	COMMAND_RENEW_SESSION = 2, /* [] no seq */
	COMMAND_CLOSE_SESSION = 3, /* [] no seq */
	/* [target] End the session `target`, or every session if target is 0. A
	 * session ends only if it has timed out by the entry's timestamp. No
	 * session, no seq. */
	COMMAND_EXPIRE_SESSIONS = 4,
	/* [node, length: number of ids] Give the node a range of consecutive
	 * chunk ids -> value = the first id. No session, no seq. */
	COMMAND_GRANT = 5,
	/* [target: first id of the range] End a range of chunk ids that GRANT
	 * gave to a node. The range's unused ids become invalid for later
	 * entries. No session, no seq. */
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
	/* [ino offset content base_version flags: APPEND KILLPRIV IF_ALONE
	 * LOST] -> value = the offset at which the data was written */
	COMMAND_WRITE = 39,
	COMMAND_SETXATTR = 40,	  /* [ino name data flags: XCREATE XREPLACE] */
	COMMAND_REMOVEXATTR = 41, /* [ino name] */
	/* [ino] Pin an open inode, so that it is kept even without a name. Pins
	 * are counted per session. RELEASE drops one pin. */
	COMMAND_OPEN = 42,
	COMMAND_RELEASE = 43,	  /* [ino] */
	COMMAND_FALLOCATE = 44,	  /* [ino offset length flags: KEEP_SIZE PUNCH
				   * ZERO, or COLLAPSE, or INSERT] */
	/* [ino name mode uid gid content flags: EXCL, set_mask: also MODE] In
	 * one step, create the file with this content, or replace the content
	 * of the existing regular file. With MODE in set_mask, replace its mode
	 * too. */
	COMMAND_PUT = 45,

	/* The next two ops serve sessions that open files without telling the
	 * cluster. Only when an open file loses its last name does such a
	 * session send OPEN (a "pin"), so that the cluster keeps the file
	 * (orphan_acks.h). */
	/* [target: log index] The client confirms that it has seen all removals
	 * of files up to this index. It has already sent OPEN (a pin) for each
	 * of those files that it still has open. No seq. INVALID: the index is
	 * not applied yet, or OPEN_KEEPER did not open the session. */
	COMMAND_SETTLE = 46,
	/* Open a session, with the fields of OPEN_SESSION. The client of such a
	 * session does not tell the cluster each time that it opens a file. It
	 * pins an open file only when the file loses its last name, and then
	 * sends SETTLE. */
	COMMAND_OPEN_KEEPER = 47,

	/* [target: a directory, or with QUOTA_USER a uid; size_bytes and
	 * length: the limits of bytes and files, 0 for no limit; flags:
	 * QUOTA_USER QUOTA_CLEAR QUOTA_KEEP_BYTES QUOTA_KEEP_FILES] A KEEP flag
	 * leaves that limit unchanged. See quota.h. No session, no seq. */
	COMMAND_SET_QUOTA = 48,
	/* [] END_SESSION ends the command's own session. END_OVERDUE ends all
	 * sessions that have timed out. Unlike CLOSE_SESSION and
	 * EXPIRE_SESSIONS, both leave the cleanup to later entries -> value =
	 * how many sessions ended. If that is SESSIONS_OVERDUE_MAX, more may
	 * have timed out. Neither op has a seq, and END_OVERDUE has no session.
	 */
	COMMAND_END_SESSION = 49,
	COMMAND_END_OVERDUE = 50,
	/* [target: a session, or 0 for all] End sessions that have timed out,
	 * like END_OVERDUE. If a session was opened by OPEN_KEEPER, the answers
	 * to its commands are kept, so that its client can still learn them
	 * (expired.h). No session, no seq. */
	COMMAND_EXPIRE_KEEPING = 160,
	/* End sessions that have timed out, like EXPIRE_KEEPING. In addition,
	 * the client may later get an ended session's file locks back in a new
	 * session, unless somebody else has taken them (lock_claims.h). */
	COMMAND_EXPIRE_CLAIMING = 216,
	/* [data: sessions, each with a log index] Keep many sessions alive in
	 * one entry. An item with index 0 acts as RENEW_SESSION, and any other
	 * as SETTLE -> value = how many items were refused. No session, no seq.
	 */
	COMMAND_KEEP_ALIVE = 185,
	/* [data: random bytes] Set the cluster's secret (secret.h). No session,
	 * no seq. */
	COMMAND_SECRET = 52,
	/* [target: an epoch of the clock, offset: the wanted shift in ns,
	 * signed, flags: STEP_BACK] Set the "shift", which converts log
	 * timestamps to the time that users see (common/filetime.h). The
	 * proposer has measured that shift in the epoch (leader's term)
	 * `target`. If the entry is in another epoch, the answer is STALE. No
	 * session, no seq. */
	COMMAND_SHIFT_TIME = 53,
	/* [target: the epoch, as for SHIFT_TIME; data: from
	 * filetime_order_encode()] Adjust the offset or the rate of the time
	 * that users see. filetime_steer() says when the answer is STALE or
	 * BUSY. No session, no seq. */
	COMMAND_STEER_TIME = 120,

	/* [ino offset content set_mask mode uid gid atime_ns mtime_ns flags:
	 * KILLPRIV] A WRITE and then a SETATTR, in one step. It serves a
	 * program that writes a file and then sets its attributes. The size
	 * cannot be set. */
	COMMAND_WRITE_SET = 56,
	/* [ino offset content ranges mtime_ns flags: APPEND KILLPRIV] WRITE to
	 * several places. The content is one chunk with the data of all ranges,
	 * end to end. Without ranges, the content is written at `offset`.
	 * mtime_ns is the time of the program's write. The file gets that time
	 * if the session has the exclusive right to it (HOLD_FILE). LIMIT: the
	 * ranges replace too many extents; write them one by one. */
	COMMAND_WRITE_RANGES = 86,

	/* Cluster-wide file locks (locks.h). `data` is an encoded table of
	 * common/locktable.h; the sessions in it are ignored. These ops get
	 * BUSY if another session has the right to manage the file's locks
	 * alone (a lock delegation). The cluster then asks that session to
	 * return the right. */
	/* [ino flags: one of RELEASE CANCEL WAIT, data: one lock] Take or
	 * release a lock -> value = 0 if the lock is granted, or else a
	 * "ticket" that identifies the waiting request. With CANCEL, value says
	 * whether the request was still waiting. Errors: LOCKED, DEADLOCK,
	 * NO_LOCKS. */
	COMMAND_LOCK = 60,
	/* [ino] Take a lock delegation: the session decides alone about this
	 * file's locks until LOCK_RETURN. LOCKED: other sessions have locks. */
	COMMAND_LOCK_BORROW = 61,
	/* [ino data: all locks] End a lock delegation, and hand the file's
	 * locks back to the cluster. Each waiting request gets an id
	 * ("ticket"): (entry's index << LOCKS_TICKET_BITS) plus its position in
	 * `data`, from 1. */
	COMMAND_LOCK_RETURN = 62,
	/* [ino data: locks, flags: LOCK_BORROWS] Replace the session's locks on
	 * the file with these. The session loses its waiting requests and its
	 * lock delegation. With the flag, it takes the lock delegation if no
	 * other session wants the locks -> value = 1 if it did. Errors: LOCKED;
	 * NOENT if the cluster's record of the file's locks did not mention the
	 * session. */
	COMMAND_LOCK_RESET = 63,
	/* [ino target: an expired session of this client, data: its locks,
	 * flags: LOCK_UNTOUCHED] Give these locks to the command's session
	 * (lock_claims.h). No seq. LOCKED: the locks are lost. */
	COMMAND_LOCK_RECLAIM = 217,
	/* [ino] Take a shared lock delegation: the session grants shared locks
	 * by itself until LOCK_RESET, and its locks leave the cluster's table.
	 * LOCKED: an exclusive lock is held or wanted. */
	COMMAND_LOCK_SHARE = 64,
	/* [ino flags: PROGRAM_RUNS or PROGRAM_WRITES, and PROGRAM_BREAKS;
	 * target: 0, or the value of the first attempt] Take or confirm a
	 * program lock (program_locks.h) -> value = 0 if the session has it. Other
	 * holders are asked first; value is then the entry's index. LOCKED: one
	 * of them has confirmed its lock after the index `target`. */
	COMMAND_LOCK_PROGRAM = 65,
	/* [data: up to COMMAND_PROGRAMS_MAX inodes, u64 each] Release the
	 * session's program locks on these files. */
	COMMAND_UNLOCK_PROGRAMS = 66,

	/* The next ops manage directory delegations (delegations.h). A
	 * delegation, or "hold", is a session's exclusive right to change some
	 * directories and their files locally. */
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
	/* [target: delegation, offset: how many commands its earlier batches
	 * had, data: commands (batch.h), flags: HOLD_END] Apply the changes
	 * that a client made under the delegation, in order and each once. The
	 * first command that fails ends the delegation -> value = how many
	 * commands were applied. Error: HOLD_LOST. */
	COMMAND_BATCH = 72,
	/* [target: an inode, or 0 for all] Ask the session that has a
	 * delegation of the inode to return it. No session, no seq. */
	COMMAND_HOLD_RECALL = 73,
	/* [target: an inode] Like HOLD_RECALL, for a read. The holder may
	 * answer with HOLD_TURN, and keep its delegation. No session, no seq.
	 */
	COMMAND_RECALL_TO_READ = 240,
	/* [target: delegation, flags: HOLD_SHOWS] With the flag, the holder has
	 * sent all its changes and makes no more, so other sessions may read.
	 * Without the flag, the delegation is exclusive again. HOLD_LOST */
	COMMAND_HOLD_TURN = 241,
	/* [flags: HOLD_GUARDS] Begin a delegation without inodes, for batches
	 * with HOLD_CREATES. It has the traits up to HOLD_TIMED, or with the
	 * flag up to HOLD_GUARDING. Its number is the entry's index. */
	COMMAND_HOLD_EMPTY = 242,
	/* [] Let users delete files when the cluster is full. No session, no
	 * seq.
	 *
	 * When the cluster has taken a delegation away by force, its client may
	 * still have unsent changes. Other sessions must wait for those before
	 * they change the same inodes (guards.h). This op marks each delegation
	 * that causes such waits now. UNLINK and RMDIR do not wait for a marked
	 * delegation. The mark ends when the client's next change arrives.
	 */
	COMMAND_ADMIT_REMOVALS = 220,
	/* [target: an inode] Record that the session waits for another
	 * session's unsent changes of the inode, for `raftfs locks`. A read has
	 * no log entry of its own that could record it. No seq. */
	COMMAND_AWAIT_HOLDER = 230,
	/* [target: delegation, offset: the number of a quota, or with
	 * QUOTA_USER a uid; size_bytes and length: the bytes and files that are
	 * needed, flags: QUOTA_USER] Reserve room in a quota -> value = what
	 * was added to the reservation. NOSPC: the delegation has too many
	 * reservations. DQUOT HOLD_LOST */
	COMMAND_RESERVE = 79,

	/* The next ops manage leases: a session's right to cache inodes
	 * (leases.h). `data` lists ranges of inode numbers; see
	 * command_check_runs(). */
	/* [data] Add these inodes to the session's lease. An inode is skipped
	 * if it does not exist, or if another session has a delegation of it.
	 * Error: LIMIT. */
	COMMAND_LEASE = 75,
	COMMAND_LEASE_RETURN = 76, /* [data, flags: HOLD_END HOLD_FILES] */
	/* [ino] Add a regular file to the session's file delegation, its
	 * exclusive right to single files. Errors: LIMIT; LOCKED if the cluster
	 * has asked the session to return that delegation. */
	COMMAND_HOLD_FILE = 85,
	/* [offset: a log index] End leases by force. This affects each lease
	 * whose session was asked to return it at or before this index -> value
	 * = how many ended. No session, no seq. */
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
	/* [data: a list of common/clone_list.h] Copy many inodes from a past
	 * state into the present tree (clone.h) -> value = the first new inode
	 * and the number of copies, packed by clone_list_pack(). */
	COMMAND_CLONE = 190,
	/* [data: for each inode its number and version, both u64] Update the
	 * access times of inodes that were read. */
	COMMAND_ACCESSED = 83,
	/* Add new inode numbers to a delegation, like HOLD_NUMBERS, but for a
	 * remote client. Its batches may use each number only once (batch.h).
	 */
	COMMAND_HOLD_UNUSED = 84,

	/* The next ops manage kept past states of the tree, called moments
	 * (history.h). A moment is a named snapshot, or one step of the
	 * "window": the recent period for which states are kept. A user who is
	 * not root gets PERM. */
	/* [name, offset: a log index] Take a named snapshot. Clients must first
	 * return the delegations that they got up to this index, because they
	 * may have unsent changes. Errors: EXIST, FULL. */
	COMMAND_SNAPSHOT = 100,
	COMMAND_REMOVE_SNAPSHOT = 101, /* [name] NOENT */
	/* [length: a period in ns, or 0 for none; offset: a step in ns] Keep
	 * past states of the tree for this period (the window), one for each
	 * step. Error: RANGE. */
	COMMAND_SET_WINDOW = 102,
	/* Set the period for which past states are kept, like SET_WINDOW, but
	 * mark it as the cluster's default setting. With the default setting,
	 * THIN_WINDOW may drop states before the period is over. */
	COMMAND_DEFAULT_WINDOW = 221,
	/* [] Drop all past states that are kept because of SET_WINDOW or
	 * DEFAULT_WINDOW. The period of kept states begins again now. */
	COMMAND_FORGET = 222,
	/* [offset: a timestamp; data: a list of items] Drop kept past states
	 * early -> value = how many items were done. No session, no seq.
	 *
	 * An item has three timestamps: of the previous state, of the state to
	 * drop, and of the next state. The first is 0 if there is no previous
	 * state. The state is dropped only if the other two are still its
	 * neighbours. All states before `offset` are dropped too. The op works
	 * only if DEFAULT_WINDOW, not SET_WINDOW, has set the period for
	 * keeping states.
	 */
	COMMAND_THIN_WINDOW = 223,
	/* [as DEFAULT_WINDOW; size_bytes: the most file data that the window
	 * may keep, or 0] Unlike DEFAULT_WINDOW, this op does not limit the
	 * number of steps. */
	COMMAND_LIMITED_WINDOW = 224,
	/* [offset: a timestamp; target: an enum give_way_cause; node: whose
	 * disk is short; flags: END_PINS] Drop all states before `offset`, like
	 * THIN_WINDOW, and record the cause. No session, no seq. */
	COMMAND_SHORTEN_WINDOW = 225,
	/* [target: the tag of a past state, or 0; flags: PIN_LATER] Keep that
	 * state while the session lives (pins.h). PIN_LATER also keeps all later
	 * states, or with target 0 the whole window. Without either, the
	 * session's pin ends. Any user may do so. Errors: NOENT, LIMIT. */
	COMMAND_PIN_WINDOW = 226,
	/* [target: the owner's uid, 0 for root; lease_ns: the lifetime; offset:
	 * as for SNAPSHOT] Make an undo point: a temporary snapshot by which a
	 * restore can be undone. Any user may do so -> value = target. Errors:
	 * FULL, RANGE, NOENT. With `name`, make that existing undo point live
	 * at least lease_ns from now; this may give PERM. */
	COMMAND_UNDO_POINT = 105,

	/* [target: a file's extent map, offset, sources: ranges of old chunks,
	 * content: one chunk with a copy of those ranges, end to end] Point the
	 * file's extents at the copy, so that old chunks can be freed
	 * (compact.h) -> value = bytes of the file that use the copy now. No
	 * session, no seq. */
	COMMAND_COMPACT = 110,
	/* [target: a file's extent map, offset, length, command_after_ns(),
	 * sources: ranges of old chunks, sorted by chunk and chunk_offset,
	 * content: one chunk with a copy of those ranges] Point the file's
	 * extents at the copy, like COMPACT. This op also changes the extents
	 * that only snapshots or other past states use (relocate.h) -> value =
	 * the copy's size, if any extent uses it. No session, no seq. */
	COMMAND_RELOCATE = 180,
	/* [] From this entry on, the work of each entry is limited, and quotas
	 * count more metadata (bounds.h). No session, no seq. */
	COMMAND_ADOPT_BOUNDS = 115,

	/* [] From this entry on, the date of a snapshot or other kept state is
	 * the time that users see. Before, it is the log entry's internal
	 * timestamp. No session, no seq. */
	COMMAND_DATE_MOMENTS = 125,
	/* [] From this entry on, snapshots and other kept past states include
	 * the limits of directory quotas. The op also does what DATE_MOMENTS
	 * does. No session, no seq. */
	COMMAND_KEEP_QUOTAS = 195,

	/* The next ops let hosts join as nodes or remote clients, and remove
	 * clients (invitations.h). No session, no seq. */
	/* [name: a client's name, or empty to invite a node; data: the
	 * invitation's key, then a client's rights; lease_ns: the invitation's
	 * lifetime] Make an invitation, with which one host can join. Errors:
	 * EXIST, FULL. */
	COMMAND_INVITE = 130,
	/* [data: the invitation's key, then the host's key; node: the new
	 * node's id, or 0 for a client] Use up an invitation for the host that
	 * joins. Errors: NOENT, STALE, DENIED, EXIST. */
	COMMAND_REDEEM = 131,
	/* [name: a client's name, or empty; target: a log index] With a name,
	 * remove that client. Without a name, expire all unused invitations for
	 * nodes. A client or invitation that was made after the index is left
	 * alone -> value = how many were revoked. */
	COMMAND_REVOKE = 132,
	/* [as INVITE; target: the log index that its proposer had applied] Make
	 * an invitation. Unlike INVITE, this op limits only the number of open
	 * invitations (FULL). If the table has no free record, the oldest used
	 * or expired invitation is erased. BUSY: too many invitations were made
	 * after `target`. Also: EXIST. */
	COMMAND_INVITE_EVICTING = 133,

	/* These two ops change the records of what is in the object store
	 * (objects/commands.h). No session, no seq. */
	COMMAND_CATALOG = 140,
	COMMAND_OBJECT = 141,

	/* [target: a chunk, data: its wrong hash, then the right one] Correct
	 * the recorded hash. No session, no seq. NOENT; STALE: the record has
	 * neither hash. */
	COMMAND_REHASH = 150,

	/* [ino: a directory, name: the host, target: 0 or a token] With target
	 * 0, make the session's mount the only owner of the directory
	 * (owners.h). With a token, confirm that the mount is still the owner
	 * -> value = the token, which identifies this ownership. No seq.
	 * Errors: NOT_OWNER; LOCKED, with value = the timestamp at which the
	 * owner last renewed its session; STALE if the owner has a newer
	 * session. */
	COMMAND_OWN = 170,

	/* The next ops record which clients and processes use files (notes.h,
	 * profiles.h). These descriptions are only for people to read. No seq.
	 */
	/* [data: for each file its inode u64, a length u32 and its note;
	 * target: the CALL_SESSIONS that this answers, or 0] Store notes, in
	 * which a client describes who has a file open or locked. The op also
	 * renews the session. */
	COMMAND_NOTES = 210,
	/* [data: sessions] Ask these sessions to describe their open and locked
	 * files in a NOTES (a "roll call"). No session. */
	COMMAND_CALL_SESSIONS = 211,
	/* [target: a session, offset: the timestamp of its last renewal, or 0
	 * for any] End the session, and ban its client for ever -> value = 1 if
	 * the session had a directory delegation. No session. NOENT; STALE: the
	 * session was renewed after `offset`; EXIST: the client is banned
	 * already. */
	COMMAND_FENCE = 212,
};

/* Flags. enum command_op says which op takes which. The values are stored in
 * the log and never change. */
#define COMMAND_EXCL	  (1u << 0) /* CREATE, PUT: fail if the name exists */
#define COMMAND_PIN	  (1u << 1) /* CREATE: also open (pin) the file */
#define COMMAND_NOREPLACE (1u << 0) /* as RENAME_NOREPLACE */
#define COMMAND_EXCHANGE  (1u << 1) /* as RENAME_EXCHANGE */
#define COMMAND_APPEND	  (1u << 0) /* WRITE: write at the file's end */
#define COMMAND_WHITEOUT  (1u << 2) /* as RENAME_WHITEOUT */
#define COMMAND_KILLPRIV  (1u << 1) /* WRITE, SETATTR of size: drop suid */
/* WRITE, WRITE_RANGES: fail with CHANGED if the file has changed after
 * base_version. Writes of the same session with this flag and the same
 * base_version do not count, so a mount may have many in flight (Q12). */
#define COMMAND_IF_ALONE (1u << 5)
/* WRITE without content: give a file with holes INODE_HAS_LOSS (Q14). */
#define COMMAND_LOST	  (1u << 6)
#define COMMAND_XCREATE	  (1u << 0) /* as XATTR_CREATE */
#define COMMAND_XREPLACE  (1u << 1) /* as XATTR_REPLACE */
#define COMMAND_ACL_REMOVE    (1u << 2)
/* The caller is not in the file's group, so the set-gid bit is cleared. */
#define COMMAND_ACL_DROP_SGID (1u << 3)
#define COMMAND_KEEP_SIZE     (1u << 0) /* as FALLOC_FL_KEEP_SIZE */
/* As FALLOC_FL_PUNCH_HOLE; it needs KEEP_SIZE too. */
#define COMMAND_PUNCH	      (1u << 1)
#define COMMAND_COLLAPSE      (1u << 3) /* as FALLOC_FL_COLLAPSE_RANGE */
#define COMMAND_ZERO	      (1u << 4) /* as FALLOC_FL_ZERO_RANGE */
#define COMMAND_INSERT	      (1u << 5) /* as FALLOC_FL_INSERT_RANGE */
#define COMMAND_LOCK_RELEASE  (1u << 0)
#define COMMAND_LOCK_CANCEL   (1u << 1)
#define COMMAND_LOCK_WAIT     (1u << 2)
/* LOCK_RESET: also take the file's lock delegation, if possible. */
#define COMMAND_LOCK_BORROWS  (1u << 0)
/* LOCK_RECLAIM: fail if anybody has taken any lock on the file since the old
 * session expired. */
#define COMMAND_LOCK_UNTOUCHED (1u << 0)
#define COMMAND_PROGRAM_RUNS (1u << 0)
#define COMMAND_PROGRAM_WRITES (1u << 1)
/* LOCK_PROGRAM: end the locks of holders that have not answered. */
#define COMMAND_PROGRAM_BREAKS (1u << 2)
#define COMMAND_PROGRAMS_MAX 256u
/* BATCH: end the delegation after the last part. */
#define COMMAND_HOLD_END      (1u << 0)
/* LEASE_RETURN: give up the exclusive right (HOLD_FILE) to the listed files. */
#define COMMAND_HOLD_FILES (1u << 1)
#define COMMAND_STEP_BACK	 (1u << 0)
#define COMMAND_END_PINS	 (1u << 0)
#define COMMAND_PIN_LATER	 (1u << 0)
/* BATCH: it comes from a remote client, which is not trusted. */
#define COMMAND_HOLD_REMOTE	 (1u << 4)
/* BATCH: the cluster took the client's delegation away by force before this
 * batch arrived (lapsed.h). */
#define COMMAND_HOLD_LATE   (1u << 5)
/* BATCH: its commands may change extended attributes. */
#define COMMAND_HOLD_XATTRS (1u << 6)
/* BATCH: normally a command that fails ends the delegation. With this flag, the
 * delegation stays if the command fails because it names an expired chunk id.
 * The client may then send that command again. */
#define COMMAND_HOLD_STORED (1u << 7)
/* BATCH: its last command is a CREATE in a directory that the delegation lacks.
 * The new file joins the delegation (batch.h). */
#define COMMAND_HOLD_CREATES (1u << 8)
#define COMMAND_HOLD_SHOWS   (1u << 0) /* HOLD_TURN */
#define COMMAND_HOLD_GUARDS  (1u << 0) /* HOLD_EMPTY */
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

/* Optional features of a directory delegation, which a HOLD requests. A command
 * that has one trait also has all traits that are listed before it. The
 * cluster's version and the abilities of the client decide which traits a
 * command gets. */
enum hold_trait {
	/* The delegation lasts at least delegations_lease_ns(). */
	HOLD_LEASED = 1 << 0,
	/* The client can handle quotas and extended attributes under the
	 * delegation (reservations.h). If the HOLD gets NOTSUP, result.value is
	 * the reason, an enum reservations_obstacle. */
	HOLD_RESERVING = 1 << 1,
	/* If the cluster takes the delegation away by force ("breaks" it), the
	 * client may still send its remaining changes, in "late" batches
	 * (lapsed.h). */
	HOLD_LAPSING = 1 << 2,
	/* The HOLD waits until other sessions have given up their leases
	 * (rights to cache) of these inodes. It also takes the directories that
	 * a program will probably visit next, within the limits of
	 * command_reach() (hold_dirs.h). The HOLD may name a user, and gets
	 * ACCESS if that user lacks permission. */
	HOLD_TREE = 1 << 3,
	/* A HOLD may have to wait until other sessions have returned their
	 * leases (rights to cache). With this trait, the waiting HOLD looks
	 * ahead to the directories that it would take next. It asks for the
	 * return of their leases too. */
	HOLD_WALK = 1 << 4,
	/* The cluster may take the delegation away by force while the client
	 * still has unsent changes. If another session then changes any one of
	 * the delegation's inodes, this trait makes all of the client's
	 * remaining batches fail. */
	HOLD_WHOLE = 1 << 5,
	/* The delegation records the cluster time at which it began. */
	HOLD_TIMED = 1 << 6,
	/* After the cluster has broken the delegation, the client may still
	 * have changes to send. With this trait, other sessions' changes wait
	 * for those (guards.h). */
	HOLD_GUARDING = 1 << 7,
};

/* Returns the bit mask of this trait and of all traits that enum hold_trait
 * lists before it. */
#define HOLD_UP_TO(trait) (2u * (trait) - 1u)

/* One chunk of the data of a write. The write uses the whole chunk. */
struct command_piece {
	uint64_t chunk;
	uint32_t bytes; /* 1 .. COMMAND_CHUNK_MAX_BYTES */
	uint8_t sha256[COMMAND_HASH_BYTES];
};

/* A range of a file's data that compaction has copied. chunk and chunk_offset
 * say from where it was read. */
struct command_source {
	/* The range's offset from command.offset. For RELOCATE, its offset in
	 * the copy. */
	uint32_t at;
	uint32_t bytes;
	uint32_t chunk_offset;
	uint64_t chunk;
};

/* One byte range of a file in a WRITE_RANGES. The ranges take the command's
 * data in order. */
struct command_range {
	uint64_t offset;
	uint32_t bytes;
};

/* The user whose rights decide whether a command is allowed (permissions.h).
 * All zero for root, who may do everything. The encoding of root's commands has
 * no user. */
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
	uint64_t seq; /* sequence number within the session, from 1 */
	/* The client has received the answers to all seqs below this one. At
	 * most `seq`. */
	uint64_t acked_below;
	/* The cluster stores its answer to each command, so that a repeated
	 * command gets the same answer. If this field is true, the session's
	 * answers with a seq below acked_below are deleted at once
	 * (sessions.h). */
	bool prunes;
	struct command_user user; /* set only if the op has a sequence number */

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
	/* LOCK: the first lock of a directory recalls the directory's leases,
	 * because its attributes show that it has locks (M16). */
	bool shows_lock;
	/* LEASE: true if the lease gives way to writers. A writer is a session
	 * that must wait for the lease to end before it can change an inode.
	 * Until the writer has made its change, no other session gets a new
	 * lease of that inode (leases.h). */
	bool yields;
	/* WRITE_RANGES: the file gets mtime_ns even if the session has lost its
	 * exclusive right to the file (HOLD_FILE). So the file keeps the time
	 * that a program has already seen (Q4). */
	bool keeps_times;
	/* NOOP: the format version that the whole cluster uses from this entry
	 * on; 0 if the entry does not raise that version. */
	uint8_t rise;
	uint32_t mode;
	/* CREATE, MKDIR, MKNOD, MAKE_UNNAMED: the permission bits that the
	 * program's umask removed from the mode. They are put back in a
	 * directory with a default ACL, where the umask does not apply. */
	uint32_t masked;
	/* UNLINK, RMDIR, RENAME: if not 0, the rule of sticky directories is
	 * checked for this user. A mount's kernel has checked all else, but for
	 * the file that had the name at its lookup. */
	uint32_t sticky_uid;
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
	 * gets BUSY. COMMAND_IF_ALONE changes this rule. */
	uint64_t base_version;
	struct bytes data;
	uint8_t sha256[COMMAND_HASH_BYTES];
	/* WRITE, WRITE_RANGES: one SHA-256 for each COMMAND_SLICE_BYTES of
	 * `data`. If the command has such hashes, `sha256` is not used. */
	struct bytes slice_hashes;
	/* COMPACT, RELOCATE: the ranges that were copied, as encoded struct
	 * command_source items. They ascend, and lie within
	 * COMMAND_CHUNK_MAX_BYTES. Together with inline data they take at most
	 * COMMAND_INLINE_MAX_BYTES. */
	struct bytes sources;
	/* WRITE_RANGES: where the data goes, as encoded struct command_range
	 * items. They ascend and do not overlap. */
	struct bytes ranges;
	/* A note for people to read, such as which process holds a lock. Only
	 * ops with the property OP_NOTED have one. The note never affects the
	 * command's result. */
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

/* Decodes and checks a command. Each struct bytes in *command then points into
 * `image`.
 *
 * Returns VERSION if the format is too new, INVALID if the image is malformed,
 * and otherwise the result of command_check().
 */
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

/* command_has_session() returns true if the op belongs to a session.
 * command_has_seq() returns true if the op also has a sequence number, so that
 * a repetition is not applied again. */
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
