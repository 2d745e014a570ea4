/* Commands: every change the file system knows, as one log entry each.
 *
 * A proposer fills a struct command, checks it, encodes it and proposes the
 * image; machine_apply() decodes it on every node.  The image is little-endian,
 * versioned, and has exactly one meaning: FORMATS.md.
 *
 * A command of a session carries (session, seq): applied once however often it
 * is proposed, with the first answer given again.  acked_below says which
 * answers have arrived and may be forgotten.  Commands marked "no seq" may be
 * repeated harmlessly and carry seq 0.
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
#define COMMAND_PARTS_MAX	 256u /* of a BATCH */
#define COMMAND_NUMBERS_MAX	 65536u
#define COMMAND_SOURCES_MAX	 512u /* of a COMPACT or RELOCATE */
#define COMMAND_SOURCE_BYTES	 20u
#define COMMAND_RANGES_MAX	 256u /* of a WRITE_RANGES */
#define COMMAND_RANGE_BYTES	 12u
#define COMMAND_RUNS_MAX	 4096u /* of a LEASE or LEASE_RETURN */
#define COMMAND_RUN_BYTES	 16u
#define COMMAND_KEY_BYTES	 32u /* Ed25519, public */
#define COMMAND_CLIENT_NAME_MAX	 31u
#define COMMAND_RIGHTS_MAX	 512u

/* The newest format. A node that is handed a newer one stops. */
#define COMMAND_VERSION 31u

/* The formats that brought OPEN_KEEPER and SETTLE, the depth limit of RENAME,
 * struct command_user, SECRET, WRITE_SET, locks between nodes, the three from
 * SET_QUOTA on, holds, and all from SET_ACL on, with command.masked and new flags
 * of RENAME and FALLOCATE. */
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
#define COMMAND_VERSION_PRUNES                                                 \
	13u /* command.prunes: this byte, then an image */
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
#define COMMAND_VERSION_COPIES                                                 \
	19u /* REHASH, and the OBJECT with these flags: */
#define COMMAND_OBJECT_SCRUBBED	 6u
#define COMMAND_VERSION_EVICTING 20u /* INVITE_EVICTING */
#define COMMAND_VERSION_YIELDS	 20u /* command.yields */
#define COMMAND_VERSION_QUOTA_KEEP                                             \
	20u			    /* SET_QUOTA with a flag of QUOTA_KEEP     \
				     */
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
#define COMMAND_VERSION_ROLES	  29u /* members may have roles; only a NOOP */
#define COMMAND_VERSION_GUARDS	  30u /* HOLD_GUARDING, ADMIT_REMOVALS */
#define COMMAND_VERSION_TIMES	  30u /* command.keeps_times */
#define COMMAND_VERSION_DEFAULT_WINDOW 31u /* also FORGET and THIN_WINDOW */

/* Moments in one THIN_WINDOW; bytes for each: three stamps. */
#define COMMAND_THINNED_MAX 256u
#define COMMAND_THINNED_BYTES ((size_t)24)

/* Each slice of inline data becomes a chunk, because a read of a pack verifies
 * a whole record. */
#define COMMAND_SLICE_BYTES ((size_t)64 * 1024)
#define COMMAND_SLICES_MAX  16u
#define COMMAND_VERSION_STORED	  28u /* BATCH with HOLD_STORED */

#define COMMAND_NOTE_MAX_BYTES 2048u
#define COMMAND_NOTES_MAX      256u /* files of a NOTES, sessions of a call */

/* Inodes in one ACCESSED; bytes for each: number and version. From format
 * COMMAND_VERSION_READ_TIMES on, the time of the read may follow; then the number
 * of inodes is odd, so that the length tells the two forms apart. */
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

/* Items in one KEEP_ALIVE; bytes for each: session and log index. */
#define COMMAND_KEEPALIVES_MAX	   512u
#define COMMAND_KEEPALIVE_BYTES	   16u
#define COMMAND_VERSION_KEEP_ALIVE 23u

/* STEER_TIME with FILETIME_TURN, or with a rate outside band 0. */
#define COMMAND_VERSION_TURN 23u

/* Of the groups of a user so many count. */
#define COMMAND_GROUPS_MAX 1024u

/* A BATCH above COMMAND_INLINE_MAX_BYTES is long. Its entry stays below 1 MiB,
 * the reserve of raftd's log. */
#define COMMAND_BATCH_MAX_BYTES (1000u * 1024u)

/* No image is larger than this. */
#define COMMAND_IMAGE_MAX_BYTES                                                \
	(COMMAND_CHUNK_MAX_BYTES + 8192u + 4u * COMMAND_GROUPS_MAX)

/* Numbers are for ever. In brackets: the fields each op uses. */
enum command_op {
	COMMAND_NOOP = 0, /* no session, no seq */
	/* As several NOOPs, while removed files wait: orphans.h. */
	COMMAND_REAP = 201,

	/* Sessions. [lease_ns, node, name: a label for people] -> value = the
	 * session. No session, no seq. */
	COMMAND_OPEN_SESSION = 1,
	COMMAND_RENEW_SESSION = 2, /* [] no seq */
	COMMAND_CLOSE_SESSION = 3, /* [] no seq */
	/* [target] end session `target`, or every session when target is 0,
	 * if its lease has run out by log time. No session, no seq. */
	COMMAND_EXPIRE_SESSIONS = 4,
	/* [node, length: ids wanted] -> value = first chunk id, ids follow one
	 * another. No session, no seq. */
	COMMAND_GRANT = 5,
	/* [target: first id of the grant] From here on no entry can name an id
	 * of it for the first time. No session, no seq. */
	COMMAND_EXPIRE_GRANT = 6,

	/* Names. ino is the parent. attr answers with the subject. The four
	 * that make an inode, and PUT, also take set_mask: ATIME, MTIME and
	 * those times; without, times are the entry's. A parent's set-gid bit
	 * decides the group, and is inherited by directories. */
	COMMAND_CREATE = 30,  /* [ino name mode uid gid flags: EXCL PIN] answers
			       * with the file found (result.existed) when
			       * there is one and EXCL is not given */
	COMMAND_MKDIR = 31,   /* [ino name mode uid gid] */
	COMMAND_MKNOD = 32,   /* [ino name mode (with type) uid gid rdev] */
	COMMAND_SYMLINK = 33, /* [ino name uid gid data: target] */
	COMMAND_LINK = 34,    /* [ino name target: existing inode] */
	COMMAND_UNLINK = 35,  /* [ino name] */
	COMMAND_RMDIR = 36,   /* [ino name] */
	COMMAND_RENAME = 37,  /* [ino name target target_name flags:
			       * NOREPLACE WHITEOUT, or EXCHANGE] */

	/* Inodes. ino is the subject. */
	COMMAND_SETATTR = 38, /* [ino set_mask mode uid gid size atime_ns
			       * mtime_ns flags: KILLPRIV] */
	COMMAND_WRITE = 39,   /* [ino offset content base_version flags: APPEND
			       * KILLPRIV] -> value = offset it went to */
	COMMAND_SETXATTR = 40,	  /* [ino name data flags: XCREATE XREPLACE] */
	COMMAND_REMOVEXATTR = 41, /* [ino name] */
	COMMAND_OPEN = 42,	  /* [ino] pin: counted per session */
	COMMAND_RELEASE = 43,	  /* [ino] */
	COMMAND_FALLOCATE = 44,	  /* [ino offset length flags: KEEP_SIZE PUNCH
				   * ZERO, or COLLAPSE, or INSERT] */
	/* [ino name mode uid gid content flags: EXCL, set_mask: + MODE]
	 * create name with this content, or replace the content of the regular
	 * file there (and its mode, if set_mask says so), in one step. */
	COMMAND_PUT = 45,

	/* Files that are open without a pin: orphan_acks.h. */
	/* [target: log index] This session has pinned everything it has open
	 * that lost its last name up to this index. No seq. INVALID: the index
	 * is not applied yet, or the session does not keep files open. */
	COMMAND_SETTLE = 46,
	/* As OPEN_SESSION, for a session that keeps files open. */
	COMMAND_OPEN_KEEPER = 47,

	/* [target: a directory, or with QUOTA_USER a uid; size_bytes and length:
	 * most bytes and files, 0: no limit; flags: QUOTA_USER QUOTA_CLEAR, and
	 * QUOTA_KEEP_BYTES QUOTA_KEEP_FILES: that limit stays as it is]
	 * quota.h. No session, no seq. */
	COMMAND_SET_QUOTA = 48,
	/* As CLOSE_SESSION, and as EXPIRE_SESSIONS of all, with the work spread
	 * over later entries. [] -> value = how many ended; if it is
	 * SESSIONS_OVERDUE_MAX there may be more. Both no seq, the latter no
	 * session. */
	COMMAND_END_SESSION = 49,
	COMMAND_END_OVERDUE = 50,
	/* [target: a session; 0: all] As END_OVERDUE, but sessions of
	 * OPEN_KEEPER keep their answers: expired.h. No session, no seq. */
	COMMAND_EXPIRE_KEEPING = 160,
	/* As EXPIRE_KEEPING; those sessions also keep a claim to their locks. */
	COMMAND_EXPIRE_CLAIMING = 216,
	/* [data: sessions, each with a log index] RENEW_SESSION for each whose
	 * index is 0, and SETTLE for the others -> value = how many were refused.
	 * No session, no seq. */
	COMMAND_KEEP_ALIVE = 185,
	/* [data: random bytes] secret.h. No session, no seq. */
	COMMAND_SECRET = 52,
	/* [target: the epoch it was measured in, offset: the wanted shift, signed,
	 * flags: STEP_BACK] common/filetime.h. STALE in another epoch. No session,
	 * no seq. */
	COMMAND_SHIFT_TIME = 53,
	/* [target: as above, data: filetime_order_encode()] STALE, BUSY: see
	 * filetime_steer(). No session, no seq. */
	COMMAND_STEER_TIME = 120,

	/* [ino offset content set_mask mode uid gid atime_ns mtime_ns flags:
	 * KILLPRIV] WRITE, then SETATTR of anything but the size, in one step:
	 * what a program wrote and the attributes that it then set. */
	COMMAND_WRITE_SET = 56,
	/* [ino offset content ranges mtime_ns flags: APPEND KILLPRIV] WRITE to
	 * several places. The content is one chunk: the ranges end to end. Without
	 * ranges it goes to offset. mtime_ns is the time of the program's write, and
	 * counts if the session has the file's delegation. LIMIT: the ranges replace
	 * too many extents; write them one by one. */
	COMMAND_WRITE_RANGES = 86,

	/* Locks between nodes: locks.h. data is an image of common/locktable.h,
	 * where the session of a lock does not count.
	 * BUSY: another session has borrowed the table and is asked for it. */
	/* [ino flags: one of RELEASE CANCEL WAIT, data: one lock] -> value =
	 * the ticket to wait for, 0: granted; of CANCEL: whether it still
	 * waited. LOCKED DEADLOCK NO_LOCKS */
	COMMAND_LOCK = 60,
	/* [ino] The session decides alone about locks of this file until it
	 * returns the table. LOCKED: others have locks */
	COMMAND_LOCK_BORROW = 61,
	/* [ino data: all locks] -> tickets: LOCKS_TICKET_BITS */
	COMMAND_LOCK_RETURN = 62,
	/* [ino data: locks, flags: LOCK_BORROWS] The session has these locks and
	 * no others, waits for none, and has not borrowed the table. With the flag
	 * it borrows the table if no other session wants it -> value = 1 then.
	 * NOENT: it had no part in the file's locks. LOCKED */
	COMMAND_LOCK_RESET = 63,
	/* [ino target: an expired session of this client, data: its locks,
	 * flags: LOCK_UNTOUCHED] The session has these locks now:
	 * lock_claims.h. No seq. LOCKED: they are lost. */
	COMMAND_LOCK_RECLAIM = 217,

	/* Holds: delegations.h. */
	/* [ino: a directory, target: the hold that it joins, or 0 for a new one,
	 * offset: only names after this cookie] -> value = the cookie to go on
	 * after, 0: that was all. A new hold is numbered by the entry's index.
	 * LOCKED: another session holds some of it. NOTSUP: it has attributes or
	 * too many names, or there are quotas. HOLD_LOST */
	COMMAND_HOLD = 70,
	/* [target: hold, length] -> value = the first of so many inode numbers,
	 * which the hold has from now on. HOLD_LOST */
	COMMAND_HOLD_NUMBERS = 71,
	/* [target: hold, offset: how many commands it has had, data: parts
	 * (batch.h), flags: HOLD_END] Commands under a hold, in order, each once.
	 * The first that fails ends the hold -> value = how many were done.
	 * HOLD_LOST */
	COMMAND_BATCH = 72,
	/* [target: inode; 0: any] Ask for what is held. No session, no seq. */
	COMMAND_HOLD_RECALL = 73,
	/* As HOLD, for a holder that counts on a lease. */
	COMMAND_HOLD_LEASED = 74,
	/* As HOLD_LEASED, for a holder that knows quotas and extended attributes:
	 * reservations.h. NOTSUP -> value = enum reservations_obstacle */
	COMMAND_HOLD_RESERVING = 78,
	/* As HOLD_RESERVING, for a holder that sends late batches: lapsed.h. */
	COMMAND_HOLD_LAPSING = 166,
	/* [as HOLD_LAPSING, command_reach()] It waits for leases, and also takes
	 * directories ahead: hold_dirs.h. It may have a user. ACCESS */
	COMMAND_HOLD_TREE = 200,
	/* As HOLD_TREE. While it waits, it also recalls the leases ahead. */
	COMMAND_HOLD_WALK = 202,
	/* As HOLD_WALK. After a lapse, any change by others refuses all late
	 * batches. */
	COMMAND_HOLD_WHOLE = 218,
	/* As HOLD_WHOLE. After a lapse, changes by others wait: guards.h. */
	COMMAND_HOLD_GUARDING = 219,
	/* [] The cluster is full: UNLINK and RMDIR pass each delegation that
	 * guards now, until its next part. No session, no seq. */
	COMMAND_ADMIT_REMOVALS = 220,
	/* [target: hold, offset: the number of a quota, or with QUOTA_USER a
	 * uid; size_bytes and length: bytes and files that are needed, flags:
	 * QUOTA_USER] -> value = what was added to the hold's reservation.
	 * DQUOT; NOSPC: the hold has too many; HOLD_LOST */
	COMMAND_RESERVE = 79,

	/* Leases: leases.h. data is runs of inode numbers: command_check_runs(). */
	/* [data] Add those that exist, and that no other session holds. LIMIT */
	COMMAND_LEASE = 75,
	COMMAND_LEASE_RETURN = 76, /* [data, flags: HOLD_END HOLD_FILES] */
	/* [ino] Add a regular file to the session's file delegation. LOCKED: that is
	 * recalled. LIMIT */
	COMMAND_HOLD_FILE = 85,
	/* [offset: a log index] End the leases that are recalled since then or
	 * earlier. No session, no seq. Value: how many have ended. */
	COMMAND_LEASE_BREAK = 77,

	/* [ino name data flags: ACL_REMOVE ACL_DROP_SGID, or as SETXATTR] SETXATTR
	 * and REMOVEXATTR of an ACL, or of the capabilities of a program: from
	 * here on it counts (privileges.h). */
	COMMAND_SET_ACL = 80,

	/* [ino mode uid gid, set_mask: ATIME MTIME, flags: EXCL] a regular file
	 * without a name, for the directory ino, opened. LINK gives it a name, but
	 * not with EXCL */
	COMMAND_MAKE_UNNAMED = 81,
	/* [ino offset target size length, flags: KILLPRIV] share content: ino
	 * shows at offset what target has from `size` on -> bytes, perhaps fewer
	 * than length */
	COMMAND_COPY = 82,
	/* [data: common/clone_list.h] clone.h -> value = clone_list_pack() */
	COMMAND_CLONE = 190,
	/* [data: inode u64 and version u64 of each] they were read */
	COMMAND_ACCESSED = 83,
	/* As HOLD_NUMBERS, for batches with HOLD_REMOTE (batch.h). */
	COMMAND_HOLD_UNUSED = 84,

	/* Snapshots and the window: history.h. PERM: not root. */
	/* [name, offset: holds that began up to this log index end first]
	 * EXIST FULL */
	COMMAND_SNAPSHOT = 100,
	COMMAND_REMOVE_SNAPSHOT = 101, /* [name] NOENT */
	/* [length: the window in ns, 0: none; offset: its step] RANGE */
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
	/* For all users. [target: its owner, 0: root; lease_ns: its life;
	 * offset: as for SNAPSHOT] FULL RANGE NOENT -> value = target. With a
	 * name, that undo point lives at least so long from now: PERM */
	COMMAND_UNDO_POINT = 105,

	/* [target: a map, offset, sources, content: one chunk, a copy of the
	 * sources end to end] compact.h -> value = bytes of the map that use the
	 * copy now. No session, no seq. */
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
	/* [] The same, and from now on all moments keep the limits of directory
	 * quotas. No session, no seq. */
	COMMAND_KEEP_QUOTAS = 195,

	/* Invitations and clients: invitations.h. No session, no seq. */
	/* [name: of a client, empty: for a node; data: the invitation's key, then
	 * the rights of a client; lease_ns: its lifetime] EXIST FULL */
	COMMAND_INVITE = 130,
	/* [data: the invitation's key, then the host's; node: its id, 0: a client]
	 * NOENT STALE DENIED EXIST */
	COMMAND_REDEEM = 131,
	/* [name: of a client, empty: all unused invitations of nodes; target: only
	 * if made up to this log index] -> value = how many */
	COMMAND_REVOKE = 132,
	/* [as INVITE; target: the log index that its proposer had applied] Only
	 * open invitations count for the limit. EXIST FULL BUSY */
	COMMAND_INVITE_EVICTING = 133,

	/* The object store: objects/commands.h. No session, no seq. */
	COMMAND_CATALOG = 140,
	COMMAND_OBJECT = 141,

	/* [target: a chunk, data: its wrong hash, then the right one] No session,
	 * no seq. NOENT; STALE: it has neither hash. */
	COMMAND_REHASH = 150,

	/* [ino: a directory, name: the host, target: the token to confirm, or 0 to
	 * take the directory] owners.h -> value = the token. No seq. NOT_OWNER;
	 * LOCKED -> value = the stamp of the owner's last renewal; STALE: the owner
	 * has a newer session. */
	COMMAND_OWN = 170,

	/* What clients say for people to read: notes.h, profiles.h. No seq. */
	/* [data: for each file its inode u64, a length u32 and its note;
	 * target: the roll call that is answered with this, or 0] It also
	 * renews the session. */
	COMMAND_NOTES = 210,
	/* [data: sessions] Ask them for their notes. No session. */
	COMMAND_CALL_SESSIONS = 211,
	/* [target: a session, offset: the stamp of its last renewal, or 0 for
	 * any] End it for ever -> value = 1 if it had a delegation of
	 * directories. No session. NOENT; STALE: it was renewed since; EXIST:
	 * it is fenced. */
	COMMAND_FENCE = 212,
};

/* Flags; which op takes which: see above. Values are for ever. */
#define COMMAND_EXCL	  (1u << 0) /* CREATE, PUT: EXIST if it is there */
#define COMMAND_PIN	  (1u << 1) /* CREATE: and OPEN it */
#define COMMAND_NOREPLACE (1u << 0) /* as RENAME_NOREPLACE */
#define COMMAND_EXCHANGE  (1u << 1) /* as RENAME_EXCHANGE */
#define COMMAND_APPEND	  (1u << 0) /* WRITE: offset is the size at apply */
#define COMMAND_WHITEOUT  (1u << 2) /* as RENAME_WHITEOUT */
#define COMMAND_KILLPRIV  (1u << 1) /* WRITE, SETATTR of size: drop suid */
#define COMMAND_XCREATE	  (1u << 0) /* as XATTR_CREATE */
#define COMMAND_XREPLACE  (1u << 1) /* as XATTR_REPLACE */
#define COMMAND_ACL_REMOVE    (1u << 2)
#define COMMAND_ACL_DROP_SGID (1u << 3) /* its setter is not of the group */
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
#define COMMAND_HOLD_END      (1u << 0) /* BATCH: then the hold ends */
#define COMMAND_HOLD_FILES                                                     \
	(1u << 1) /* LEASE_RETURN: of the file delegation                      \
		   */
#define COMMAND_STEP_BACK	 (1u << 0)
#define COMMAND_HOLD_REMOTE	 (1u << 4) /* BATCH: of a remote client */
#define COMMAND_HOLD_LATE   (1u << 5) /* BATCH: of a lapsed hold */
#define COMMAND_HOLD_XATTRS (1u << 6) /* BATCH: parts may be of OP_CLASS_XATTR */
#define COMMAND_HOLD_STORED (1u << 7) /* BATCH: a void chunk only delays a part */
/* WRITE, WRITE_SET, WRITE_RANGES, BATCH: overdraft.h. Only a node sets them. */
#define COMMAND_ACCEPTED	 (1u << 12)
#define COMMAND_METERED		 (1u << 13)
#define COMMAND_OVERDRAFT	 (COMMAND_ACCEPTED | COMMAND_METERED)
#define COMMAND_QUOTA_USER	 (1u << 0)
#define COMMAND_QUOTA_CLEAR	 (1u << 1)
#define COMMAND_QUOTA_KEEP_BYTES (1u << 2)
#define COMMAND_QUOTA_KEEP_FILES (1u << 3)
#define COMMAND_QUOTA_KEEP (COMMAND_QUOTA_KEEP_BYTES | COMMAND_QUOTA_KEEP_FILES)

/* set_mask; values as libfuse's FUSE_SET_ATTR_*. "now" is the entry's ts. */
#define COMMAND_SET_MODE      (1u << 0)
#define COMMAND_SET_UID	      (1u << 1)
#define COMMAND_SET_GID	      (1u << 2)
#define COMMAND_SET_SIZE      (1u << 3)
#define COMMAND_SET_ATIME     (1u << 4)
#define COMMAND_SET_MTIME     (1u << 5)
#define COMMAND_SET_ATIME_NOW (1u << 7)
#define COMMAND_SET_MTIME_NOW (1u << 8)
#define COMMAND_SET_ALL	      0x1bfu

/* One chunk of a content, used from its first to its last byte. */
struct command_piece {
	uint64_t chunk;
	uint32_t bytes; /* 1 .. COMMAND_CHUNK_MAX_BYTES */
	uint8_t sha256[COMMAND_HASH_BYTES];
};

/* A stretch of a map, and where its bytes were when they were copied. */
struct command_source {
	uint32_t at; /* after command.offset; RELOCATE: in the copy */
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
	/* This user made the file and has it open for writing since: its mode
	 * does not matter to WRITE, FALLOCATE and SETATTR of the size. */
	bool writes;
	struct bytes groups; /* supplementary, u32 each, little-endian */
};

/* Plain values; views are borrowed, from the proposer's buffers or, decoded,
 * from the image.  Fields an op does not use are zero.
 *
 * Content (WRITE, PUT) is either inline: data and its sha256; or chunks that
 * are already durable on a majority: pieces, laid end to end from offset.
 * Both empty: zero bytes. */
struct command {
	enum command_op op;
	uint64_t session;
	uint64_t seq; /* 1, 2, ... */
	uint64_t acked_below; /* <= seq */
	bool prunes; /* answers below acked_below go at once: sessions.h */
	struct command_user user; /* only if the op has a seq */

	uint64_t ino;
	struct bytes name;
	uint64_t target;
	struct bytes target_name;
	uint32_t flags;
	/* RENAME: in a format that has a depth limit (rename.h): 3, and with
	 * WHITEOUT always. */
	bool depth_limited;
	bool linux_locks; /* LOCK: not by the old rules of common/locktable.h */
	bool yields; /* LEASE: writers that wait for it come first (leases.h) */
	/* HOLD_WHOLE: the hold records its start, as HOLD_GUARDING does.
	 * WRITE_RANGES: a late stamp needs no file delegation (Q4). */
	bool keeps_times;
	uint8_t rise; /* NOOP: 0, or the format to which it raises the cluster
		       */
	uint32_t mode;
	/* CREATE, MKDIR, MKNOD, MAKE_UNNAMED: permissions that the program's umask took from
	 * the mode. In a directory with a default ACL they count all the same. */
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
	/* 0, or the inode's version the content was made from: BUSY, with
	 * nothing done, when it has changed since. */
	uint64_t base_version;
	struct bytes data;
	uint8_t sha256[COMMAND_HASH_BYTES];
	/* WRITE, WRITE_RANGES: in place of sha256, one hash for each slice. */
	struct bytes slice_hashes;
	/* Ascending, within COMMAND_CHUNK_MAX_BYTES. Together with inline data at
	 * most COMMAND_INLINE_MAX_BYTES. */
	struct bytes sources;
	struct bytes ranges; /* ascending, and they do not overlap */
	struct bytes note;   /* with OP_NOTED; it changes no result */

	int64_t lease_ns;
	uint32_t node;

	uint32_t piece_count;
	struct command_piece pieces[COMMAND_PIECES_MAX];
};

/* Is it well formed?  A proposer asks before it proposes, so that bad requests
 * never enter the log; apply asks again.
 *
 * OK; INVALID: fields out of range, unknown op or flag, name empty, "." or
 *     ".." or with '/' or NUL in it;
 *     NAMETOOLONG: name or target_name over INODE_NAME_MAX, symlink target
 *     over INODE_SYMLINK_MAX; FBIG: offsets past INODE_SIZE_MAX; RANGE: xattr
 *     name or value too long. */
RFS_MUST_USE enum rfs_err command_check(const struct command *command);

/* Encode a command that passed command_check() into size bytes at image.
 *
 * OK: *bytes is the length used; FULL: size is too small (COMMAND_IMAGE_MAX_
 * BYTES always suffices). */
RFS_MUST_USE enum rfs_err command_encode(const struct command *command,
					 void *image, size_t size,
					 size_t *bytes);

/* Decode and check; views point into image.
 *
 * OK; VERSION: a newer format; else INVALID or what command_check() says. */
RFS_MUST_USE enum rfs_err command_decode(const void *image, size_t bytes,
					 struct command *command);

/* The newest format that a node must know to decode this image; 0: it is empty. */
uint8_t command_format(struct bytes image);

/* The rule for names in a directory: OK, INVALID, NAMETOOLONG as above. */
RFS_MUST_USE enum rfs_err command_check_name(struct bytes name);

/* Runs of inode numbers: the first and the last of each, as u64. INVALID: too
 * many, one is empty, or together they have more than COMMAND_NUMBERS_MAX. */
RFS_MUST_USE enum rfs_err command_check_runs(struct bytes runs);

/* Does this op belong to a session; is it applied once by (session, seq)? */
bool command_has_session(enum command_op op);
bool command_has_seq(enum command_op op);

/* The format that it needs. */
uint8_t command_version(const struct command *command);

/* OPEN_SESSION and OPEN_KEEPER. */
bool command_opens_session(enum command_op op);

/* Is the user a member of the group? */
bool command_user_is_in(const struct command_user *user, uint32_t gid);

/* Bytes of its content: inline or the sum of its pieces. */
uint64_t command_content_bytes(const struct command *command);

/* So many slices hold inline data of this length. */
static inline size_t command_slice_count(size_t bytes)
{
	return (bytes + COMMAND_SLICE_BYTES - 1) / COMMAND_SLICE_BYTES;
}

/* The image of one source, COMMAND_SOURCE_BYTES of it. */
void command_source_write(struct writer *w, const struct command_source *source);
struct command_source command_source_read(struct reader *r);

/* The image of one range, COMMAND_RANGE_BYTES of it. */
void command_range_write(struct writer *w, struct command_range range);
struct command_range command_range_read(struct reader *r);

/* Of a write that passed command_check(): the sum of its ranges, and the end of
 * the last one. Without ranges, those of its content at its offset. */
struct command_span {
	uint64_t from;
	uint64_t to;
	uint64_t bytes;
};
struct command_span command_span(const struct command *command);

/* "rename", for logs; "unknown" for no op of ours. Never NULL. */
const char *command_name(enum command_op op);

#endif
