/* The journal: the latest changes of the tree, in a ring of fixed size.
 *
 * Each node writes its own journal while it applies entries. The journal is not
 * part of the state, but the records of an entry are the same on all nodes. It
 * has no gaps: it holds every record after journal_floor(), up to the entry at
 * journal_index(). Records name inodes by number; paths are computed only for
 * clients that watch (journal_filter.h).
 */
#ifndef RAFTFS_STORAGED_CORE_JOURNAL_JOURNAL_H
#define RAFTFS_STORAGED_CORE_JOURNAL_JOURNAL_H

#include <stddef.h>
#include <stdint.h>

#include "common/bytes.h"

#define JOURNAL_BYTES_MIN (64u * 1024u)
#define JOURNAL_PART_BITS 10
#define JOURNAL_WHOLE	  ((1u << JOURNAL_PART_BITS) - 1)

/* Returns a position: a number that orders changes, made of the log index and
 * `part`. If one log entry makes several changes, `part` numbers them from 1.
 * Part 0 stands for the whole entry, and sorts after all its changes. */
static inline uint64_t journal_position(uint64_t index, uint32_t part)
{
	return index << JOURNAL_PART_BITS | (part ? part : JOURNAL_WHOLE);
}

static inline uint64_t journal_index_of(uint64_t position)
{
	return position >> JOURNAL_PART_BITS;
}

static inline uint32_t journal_part_of(uint64_t position)
{
	return (position & JOURNAL_WHOLE) % JOURNAL_WHOLE;
}

/* The values equal those of enum raftfs_change_kind, and are stored. The
 * comments name the fields of struct journal_record that a kind uses. */
enum journal_kind {
	JOURNAL_CREATE = 1, /* dir, name */
	JOURNAL_REMOVE = 2, /* dir, name */
	/* dir, name, to_dir, to_name; `other` is the replaced inode */
	JOURNAL_MOVE = 3,
	/* Two names were swapped. It uses the fields of JOURNAL_MOVE; `other`
	 * is the inode that moves the opposite way. */
	JOURNAL_EXCHANGE = 4,
	JOURNAL_MODIFY = 5,
	JOURNAL_ATTRIB = 6,
	/* This record reports no change. It saves the mode, uid, gid and ACL
	 * that a directory had until this point, for permission checks of older
	 * records. The ACL is stored where other records have the name. */
	JOURNAL_RIGHTS = 100,
};

/* In the ring, name and to_name follow this struct, padded with zeros to a
 * multiple of 8 bytes. */
struct journal_record {
	uint64_t position;
	int64_t ts_ns; /* cluster time of the entry */
	uint64_t session;
	uint64_t ino;
	uint64_t dir;
	uint64_t to_dir;
	uint64_t other; /* The inode that had to_name before a rename, or 0. */
	uint32_t uid;
	uint32_t gid;
	uint16_t mode;
	uint16_t other_mode;
	uint16_t name_bytes;
	uint8_t to_name_bytes;
	uint8_t kind;
};

_Static_assert(sizeof(struct journal_record) == 72, "it is stored");

size_t journal_record_bytes(const struct journal_record *record);
struct bytes journal_name(const struct journal_record *record);
struct bytes journal_to_name(const struct journal_record *record);

struct journal;

/* Returns NULL if memory runs out. */
struct journal *journal_new(size_t bytes);
void journal_free(struct journal *journal);

/* Make the journal end at `index`, the state's applied index. A journal that is
 * ahead drops its later records. A journal that is behind drops all records,
 * because it would have a gap. */
void journal_align(struct journal *journal, uint64_t index);

/* Call this before adding the records of the entries in (after, last]. */
void journal_begin(struct journal *journal, uint64_t after, uint64_t last);

/* Drops all records. A watcher that has had them all can go on. */
void journal_forget(struct journal *journal);

/* Copies the record and sets the lengths of its names. The oldest records are
 * dropped if room is needed. */
void journal_add(struct journal *journal, const struct journal_record *record,
		 struct bytes name, struct bytes to_name);

/* Returns the position (see journal_position()) after which the journal has
 * every change. Older records may have been dropped. */
uint64_t journal_floor(const struct journal *journal);
uint64_t journal_index(const struct journal *journal);

/* Returns a counter that rises whenever journal_align() moves the journal's
 * end. Record numbers that were obtained before such a move are invalid. */
uint64_t journal_generation(const struct journal *journal);

/* Returns how often the journal has dropped all its records at once. */
uint64_t journal_emptied_count(const struct journal *journal);

/* Returns the number of the first record after a position. Records have
 * consecutive numbers. */
uint64_t journal_seek(const struct journal *journal, uint64_t position);

/* Returns NULL if the record is not written yet, or was dropped. The pointer is
 * valid until the journal changes. */
const struct journal_record *journal_at(const struct journal *journal,
					uint64_t number);

#endif
