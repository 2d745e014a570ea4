/* Random commands of every op, from several sessions, that mostly meet real
 * inodes, holds, locks, moments and chunks. Some come twice, or late. Most
 * seeds leave some ops out, so that the others get further. */
#ifndef RAFTFS_TESTS_UNIT_STORAGED_MIXED_H
#define RAFTFS_TESTS_UNIT_STORAGED_MIXED_H

#include "tests/unit/storaged/drawn.h"
#include "tests/unit/storaged/rewriter.h"

#define MIXED_OPS	  256u
#define MIXED_CLIENTS	  3u
#define MIXED_KEPT	  16u
#define MIXED_IMAGE_BYTES 16384u

/* How often things happened, over all seeds. */
struct mixed_counts {
	uint64_t done[MIXED_OPS]; /* without an error */
	uint64_t remap_waits;
	uint64_t room_waits;
	uint64_t parts; /* of batches */
	uint64_t compacted_bytes;
};

struct mixed_client {
	uint64_t session;
	uint64_t hold;
	uint64_t next_ino; /* of the hold's numbers */
};

struct mixed_image {
	size_t bytes;
	uint8_t data[MIXED_IMAGE_BYTES];
};

struct mixed {
	struct rewriter *r;
	struct testfs *fs;
	struct journal *journal;
	struct prng prng;
	struct mixed_counts *counts;
	bool left_out[MIXED_OPS];
	uint64_t adopt_index; /* no ADOPT_BOUNDS before this entry */
	struct mixed_client clients[MIXED_CLIENTS];
	struct mixed_client *client; /* of the command being drawn */
	bool in_batch;
	uint64_t file;	 /* most changes of content go here */
	uint64_t locked; /* and most locks here */
	uint64_t marked; /* and most extended attributes here */
	uint64_t ticket; /* the last one of any session */
	struct mixed_image kept[MIXED_KEPT]; /* to be proposed later */
	uint8_t data[MIXED_IMAGE_BYTES];     /* of the command being drawn */
};

struct mixed *mixed_new(uint64_t seed, struct mixed_counts *counts);
void mixed_free(struct mixed *m);

/* Apply one entry, or a few. */
void mixed_step(struct mixed *m);

/* Of the present or the past. False: there is no such inode. */
bool mixed_load(struct mixed *m, uint64_t ino, struct inode *inode);

/* The inode after inode->ino. False: none. */
bool mixed_next_inode(struct mixed *m, struct inode *inode);

/* The inode's number in some moment, which may have ended. */
uint64_t mixed_past(struct mixed *m, uint64_t ino);

#endif
