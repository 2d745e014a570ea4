/* A key is one letter for its kind, followed by big-endian numbers or a name.
 * So related records sort next to each other. FORMATS.md lists the keys with
 * their values. */
#ifndef RAFTFS_STORAGED_CORE_RECORD_KEYS_H
#define RAFTFS_STORAGED_CORE_RECORD_KEYS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"

/* The letters are stored and never change. Each comment lists what follows the
 * letter in the key. */
enum key_kind {
	KEY_OBJECT_SET = 'A',  /* set, object: catalog.h */
	KEY_CATALOG = 'B',     /* nothing; a single record */
	KEY_CLIENT = 'C',      /* 0, name: client_record.h */
	KEY_OBJECT_DEAD = 'D', /* log index, object */
	KEY_ENDED = 'E',       /* time of a moment: moment.h */
	KEY_OWNER = 'F',       /* directory: owners.h */
	KEY_EXPIRING = 'G',    /* end of an undo point: moment.h */
	KEY_CLAIM = 'H',       /* inode, session: lock_claims.h */
	KEY_INVITATION = 'I',  /* 0, its public key: invitations.h */
	KEY_DEBT = 'K',	       /* quota and unit, sender: overdraft.h */
	KEY_PLACE = 'L',       /* chunk id */
	KEY_MOMENT = 'M',      /* time, inverted */
	KEY_NAMED = 'N',       /* time */
	KEY_OBJECT = 'O',      /* object */
	KEY_CONTENTS = 'P',    /* object */
	KEY_WAITING = 'Q',     /* chunk id */
	KEY_OBJECT_PASS = 'R', /* nothing; a single record */
	KEY_SNAPSHOT = 'S',    /* 0, name */
	KEY_TAG = 'T',	       /* tag of a moment */
	KEY_UNDO = 'U',	       /* key, time: undo.c */
	KEY_UNDO_OF = 'V',     /* time, key */
	KEY_WINDOW = 'W',      /* time */
	KEY_EXPIRED = 'X',     /* session: expired.h */
	KEY_PROFILE = 'Y',     /* session: profiles.h */
	KEY_LAPSED = 'Z',      /* delegation: lapsed.h */
	KEY_XATTR = 'a',       /* inode, name */
	KEY_HELD = 'b',	       /* delegation, last inode of a run */
	KEY_COOKIE = 'c',      /* directory, cookie */
	KEY_NAME = 'd',	       /* directory, name */
	KEY_EXTENT = 'e',      /* map, end of the extent */
	KEY_LOCKS = 'f',       /* inode */
	KEY_GRANT = 'g',       /* last chunk id of the range */
	KEY_KEEPER = 'h',      /* session */
	KEY_INODE = 'i',       /* inode */
	KEY_SETTLED = 'j',     /* log index, session */
	KEY_CHUNK = 'k',       /* chunk id */
	KEY_SYMLINK = 'l',     /* inode */
	KEY_META = 'm',	       /* nothing; a single record */
	KEY_HOLD = 'n',	       /* delegation */
	KEY_ORPHAN = 'o',      /* inode */
	KEY_PIN = 'p',	       /* session, inode */
	KEY_QUOTA = 'q',       /* kind, number: quota_usage.h */
	KEY_SECRET = 'r',      /* nothing; a single record */
	KEY_SESSION = 's',     /* session */
	KEY_TRASH = 't',       /* kind and number: deferred.h */
	KEY_UNSETTLED = 'u',   /* log index; also part, in a batch */
	KEY_RECALL = 'v',      /* session, inode */
	KEY_LOCKER = 'w',      /* session, inode; or 0, ended session */
	KEY_ANSWER = 'x',      /* session, seq */
	KEY_RESERVATION = 'y', /* delegation, quota: reservation.h */
	KEY_CHANGER = 'z',     /* lapsed delegation, inode */
};

#define KEYS_HEAD_BYTES 9u  /* letter, number */
#define KEYS_MAX_BYTES	264 /* letter, number, name of 255 */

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

/* The key must have at least KEYS_HEAD_BYTES. */
uint64_t key_first_number(const uint8_t *key);

/* Compares as the key-value engine sorts: by memcmp(), shorter first. */
bool key_is_before(struct bytes a, struct bytes b);

/* Each returns true if the key has this kind and exactly this form, and then
 * sets the last argument from the key. */
bool key_is_number(struct bytes key, enum key_kind kind, uint64_t *number);
bool key_is_pair(struct bytes key, enum key_kind kind, uint64_t first,
		 uint64_t *second);
/* A pair with any first number. */
bool key_is_any_pair(struct bytes key, enum key_kind kind, uint64_t *first,
		     uint64_t *second);
bool key_is_named(struct bytes key, enum key_kind kind, uint64_t number,
		  struct bytes *name);

/* Among the keys (kind, 0, name), find the first whose name sorts after
 * `after`. *name and *value are valid as after kv_seek(). Returns false if
 * there is none, or the engine has failed. */
struct kv;
bool key_next_named(struct kv *kv, enum key_kind kind, struct bytes after,
		    struct bytes *name, struct bytes *value);

#endif
