/* Random commands of every op, from several sessions, which mostly name
 * existing inodes, holds, locks, moments and chunks. Some commands are applied
 * twice, or late. Most seeds leave some ops out, so that the others get
 * further. */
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
	uint64_t done[MIXED_OPS]; /* successes, by op number in the log */
	uint64_t remap_waits;
	uint64_t room_waits;
	uint64_t parts; /* parts of batches */
	uint64_t compacted_bytes;
};

struct mixed_client {
	uint64_t session;
	uint64_t hold;
	uint64_t next_ino; /* the next of the hold's inode numbers */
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
	/* ADOPT_BOUNDS is not drawn before this log index */
	uint64_t adopt_index;
	struct mixed_client clients[MIXED_CLIENTS];
	struct mixed_client *client; /* the sender of the command being drawn */
	bool in_batch;
	uint64_t file;	 /* the inode for most changes of content */
	uint64_t locked; /* the inode for most locks */
	uint64_t marked; /* the inode for most extended attributes */
	/* the latest ticket of a waiting lock, in any session */
	uint64_t ticket;
	struct mixed_image kept[MIXED_KEPT]; /* commands to propose later */
	/* data of the command being drawn */
	uint8_t data[MIXED_IMAGE_BYTES];
};

struct mixed *mixed_new(uint64_t seed, struct mixed_counts *counts);
void mixed_free(struct mixed *m);

/* Apply one entry, or a few. */
void mixed_step(struct mixed *m);

/* Loads an inode of the present or the past. Returns false if there is no such
 * inode. */
bool mixed_load(struct mixed *m, uint64_t ino, struct inode *inode);

/* Replaces *inode with the next inode by number. Returns false at the end. */
bool mixed_next_inode(struct mixed *m, struct inode *inode);

/* Returns the inode's number in some moment. That moment may have ended. */
uint64_t mixed_past(struct mixed *m, uint64_t ino);

/* Returns a command with only the op and the traits that this op number in the
 * log stands for. */
struct command mixed_command(uint8_t number);

#endif
