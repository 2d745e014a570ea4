/* Decides how much a remote mount fetches before programs ask for it (rules K18
 * and K19, MOUNT.md). A *miss* is a question that the cache cannot answer, and
 * a *hit* one that it can. Initialize the structs to all zero. No I/O.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_APPETITE_H
#define RAFTFS_CLIENT_MOUNT_CORE_APPETITE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* --- names --- */

/* The recent lookups that have missed in one directory. */
struct appetite_dir {
	uint64_t cookie;      /* the next page begins after it */
	uint64_t missed_hash; /* of the latest name */
	int64_t missed_ns;
	uint32_t miss_count; /* since the last page */
	/* How often the listing has reached its end without ending the misses.
	 */
	uint32_t pass_count;
};

/* Counts a miss, unless it repeats the last name. Returns true if the misses
 * have cost as much as the next page of the listing will, which has page_count
 * names. trip_ns is the round trip.
 */
bool appetite_lists(struct appetite_dir *dir, uint64_t name_hash,
		    size_t page_count, int64_t trip_ns, int64_t now_ns);

/* Reports where that page has ended; 0 at the directory's end, or after an
 * error. */
void appetite_listed(struct appetite_dir *dir, uint64_t cookie, int64_t now_ns);

/* --- values --- */

/* The most inodes of one round. libraftfs has 128 calls in flight at most, and
 * other threads need some. */
#define APPETITE_ROUND_MAX 96u
/* For each inode that a round may fetch, it may examine so many. */
#define APPETITE_LOOKS 16u

/* A *streak*: one kind of question, about one inode after the other. */
struct appetite {
	int64_t began_ns, asked_ns;
	uint64_t last_ino;
	uint32_t length; /* counts the inodes, up to a small limit */
	uint32_t credit; /* how many inodes the next round may fetch */
};

void appetite_note(struct appetite *appetite, uint64_t ino, bool is_hit,
		   int64_t trip_ns, int64_t now_ns);

/* Returns how many inodes to fetch after a miss; 0 for no round. */
size_t appetite_round(const struct appetite *appetite);

/* Reports how many inodes a round has examined, and how many it has fetched. */
void appetite_spend(struct appetite *appetite, size_t looked, size_t fetched);

/* The limit of bytes for one round, which keeps a slow link responsive. */
struct appetite_link {
	size_t bytes; /* 0 before the first round */
};

/* cache_bytes is the size of the cache that takes the answers. */
size_t appetite_link_bytes(const struct appetite_link *link,
			   size_t cache_bytes);

/* Reports a round that has asked for `bytes`. */
void appetite_link_measure(struct appetite_link *link, size_t bytes,
			   int64_t took_ns, int64_t trip_ns);

#endif
