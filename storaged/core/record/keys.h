/* A key is one letter for its kind, followed by big-endian numbers or a name.
 * So related records sort next to each other. FORMATS.md lists the keys with
 * their values. */
#ifndef RAFTFS_STORAGED_CORE_RECORD_KEYS_H
#define RAFTFS_STORAGED_CORE_RECORD_KEYS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"

/* The kinds of record in the replicated state. The letters are stored and never
 * change. Each comment gives in brackets what follows the letter in the key,
 * and then says what the record is. */
enum key_kind {
	/* [session, inode] another session wants that program lock */
	KEY_PROGRAM_WANTED = '7',
	/* [session, inode] finds the KEY_PROGRAM records of a session */
	KEY_PROGRAM_OF = '8',
	/* [inode, session] a program lock (program_locks.h) */
	KEY_PROGRAM = '9',
	/* [set, object] an object in an enum catalog_set (catalog.h) */
	KEY_OBJECT_SET = 'A',
	/* [nothing] the object store's mode and totals */
	KEY_CATALOG = 'B',
	KEY_CLIENT = 'C', /* [0, name] a remote client (client_record.h) */
	/* [log index, object] an object that is unused since that index */
	KEY_OBJECT_DEAD = 'D',
	/* [time] an expired past state that awaits cleanup (moment.h) */
	KEY_ENDED = 'E',
	/* [directory] the mount that owns it (owners.h) */
	KEY_OWNER = 'F',
	/* [time] the undo point (temporary snapshot) that expires then */
	KEY_EXPIRING = 'G',
	/* [inode, session] a claim to regain lost locks (lock_claims.h) */
	KEY_CLAIM = 'H',
	/* [0, public key] an invitation to join (invitations.h) */
	KEY_INVITATION = 'I',
	/* [session] the past states that the session has pinned (pins.h) */
	KEY_WINDOW_PIN = 'J',
	/* [quota and unit, client] how far that client has exceeded the quota's
	 * limit (overdraft.h) */
	KEY_DEBT = 'K',
	/* [chunk id] the object that has the chunk, and its offset */
	KEY_PLACE = 'L',
	/* [time, inverted] a kept past state; the newest sorts first */
	KEY_MOMENT = 'M',
	/* [time] marks the past state of that time as a snapshot */
	KEY_NAMED = 'N',
	KEY_OBJECT = 'O',   /* [object] an object in the object store */
	KEY_CONTENTS = 'P', /* [object] the list of the object's chunks */
	KEY_WAITING = 'Q',  /* [chunk id] a chunk that awaits its upload */
	/* [nothing] how far the periodic check of the object store has come */
	KEY_OBJECT_PASS = 'R',
	KEY_SNAPSHOT = 'S', /* [0, name] finds a snapshot by its name */
	KEY_TAG = 'T',	    /* [tag] finds a kept past state by its number */
	/* [key, time] the value that the key had at that time (undo.c) */
	KEY_UNDO = 'U',
	/* [time, key] finds the KEY_UNDO records of one past state */
	KEY_UNDO_OF = 'V',
	/* [time] marks a past state that is kept for a limited period */
	KEY_WINDOW = 'W',
	/* [session] what is kept of an expired session (expired.h) */
	KEY_EXPIRED = 'X',
	/* [session] the client's description of itself (profiles.h) */
	KEY_PROFILE = 'Y',
	/* [delegation] a delegation that the cluster has broken (lapsed.h) */
	KEY_LAPSED = 'Z',
	KEY_XATTR = 'a', /* [inode, name] an extended attribute */
	/* [delegation, last inode] a range of inodes that the delegation covers
	 */
	KEY_HELD = 'b',
	/* [directory, cookie] a name, in the order of listings */
	KEY_COOKIE = 'c',
	KEY_NAME = 'd', /* [directory, name] a name, for lookups */
	/* [extent map, end offset] an extent of a file */
	KEY_EXTENT = 'e',
	KEY_LOCKS = 'f', /* [inode] a file's locks */
	/* [last chunk id] a range of chunk ids that a node may use */
	KEY_GRANT = 'g',
	/* [session] the log index up to which the session has acknowledged
	 * removals of files (orphan_acks.h) */
	KEY_KEEPER = 'h',
	KEY_INODE = 'i', /* [inode] its attributes */
	/* [log index, session] a second key for each KEY_KEEPER record, which
	 * sorts the sessions by the log index that they have acknowledged */
	KEY_SETTLED = 'j',
	/* [chunk id] its size, hash and reference count */
	KEY_CHUNK = 'k',
	KEY_SYMLINK = 'l', /* [inode] the target of a symbolic link */
	KEY_META = 'm',	   /* [nothing] struct meta */
	KEY_HOLD = 'n',	   /* [delegation] a delegation or lease */
	KEY_ORPHAN = 'o',  /* [inode] an inode without a name */
	/* [session, inode] the session has the inode open */
	KEY_PIN = 'p',
	KEY_QUOTA = 'q',   /* [kind, number] a quota (quota_usage.h) */
	KEY_SECRET = 'r',  /* [nothing] the cluster's secret key */
	KEY_SESSION = 's', /* [session] a client's session */
	/* [kind and number] work left to later entries (deferred.h) */
	KEY_TRASH = 't',
	/* [log index] an inode whose last name that log entry has removed,
	 * while some session has not acknowledged the removal. If the entry is
	 * a batch, the command's position in it follows the index. */
	KEY_UNSETTLED = 'u',
	/* [session, inode] the session must return its lock delegation */
	KEY_RECALL = 'v',
	/* [session, inode] the session has or awaits locks on the file. [0,
	 * session] the locks of that ended session await their release. */
	KEY_LOCKER = 'w',
	/* [session, seq] the recorded answer to a command */
	KEY_ANSWER = 'x',
	/* [delegation, quota] room set aside in the quota (reservation.h) */
	KEY_RESERVATION = 'y',
	/* [delegation, inode] who has changed the inode since the cluster
	 * revoked that delegation */
	KEY_CHANGER = 'z',
};

#define KEYS_HEAD_BYTES 9u  /* the kind's letter and one number */
#define KEYS_MAX_BYTES	264 /* a letter, a number, and the longest name */

struct key {
	uint8_t data[KEYS_MAX_BYTES];
};

/* Each fills *key and returns a view of it. */
struct bytes key_alone(struct key *key, enum key_kind kind);
struct bytes key_number(struct key *key, enum key_kind kind, uint64_t number);
struct bytes key_pair(struct key *key, enum key_kind kind, uint64_t first,
		      uint64_t second);
/* name is at most 255 bytes. */
struct bytes key_named(struct key *key, enum key_kind kind, uint64_t number,
		       struct bytes name);

/* Returns the number that follows the key's letter. The key must have at least
 * KEYS_HEAD_BYTES. */
uint64_t key_first_number(const uint8_t *key);

/* Compares as the key-value engine sorts: by memcmp(), shorter first. */
bool key_is_before(struct bytes a, struct bytes b);

/* Each returns true if the key has this kind and exactly this form, and then
 * sets the last argument from the key. */
bool key_is_number(struct bytes key, enum key_kind kind, uint64_t *number);
bool key_is_pair(struct bytes key, enum key_kind kind, uint64_t first,
		 uint64_t *second);
/* Returns true if the key has this kind and two numbers, and sets both. */
bool key_is_any_pair(struct bytes key, enum key_kind kind, uint64_t *first,
		     uint64_t *second);
bool key_is_named(struct bytes key, enum key_kind kind, uint64_t number,
		  struct bytes *name);

struct kv;

/* Among the keys (kind, 0, name), find the first whose name sorts after
 * `after`. *name and *value are valid as after kv_seek(). Returns false if
 * there is none, or the engine has failed. */
bool key_next_named(struct kv *kv, enum key_kind kind, struct bytes after,
		    struct bytes *name, struct bytes *value);

#endif
