/* Applies random commands of every kind (op) to the state machine, from several
 * sessions. The commands mostly name existing inodes, directory delegations,
 * locks, past states of the tree, and chunks. Some commands are applied twice,
 * or late. Most seeds leave some ops out, so that the others get further. */
#ifndef RAFTFS_TESTS_UNIT_STORAGED_MIXED_H
#define RAFTFS_TESTS_UNIT_STORAGED_MIXED_H

#include "tests/unit/storaged/drawn.h"
#include "tests/unit/storaged/rewriter.h"

#define MIXED_OPS	  256u
#define MIXED_CLIENTS	  3u
#define MIXED_KEPT	  16u
#define MIXED_IMAGE_BYTES 16384u

/* How often each kind of event has happened, summed over all seeds. */
struct mixed_counts {
	uint64_t done[MIXED_OPS]; /* successes, by op number in the log */
	uint64_t remap_waits;
	uint64_t room_waits;
	uint64_t parts; /* changes inside batch commands */
	uint64_t compacted_bytes;
};

struct mixed_client {
	uint64_t session;
	uint64_t hold;
	/* The next inode number that is reserved for `hold`, the session's
	 * directory delegation. */
	uint64_t next_ino;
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
	/* The command ADOPT_BOUNDS is not drawn before this log index. */
	uint64_t adopt_index;
	struct mixed_client clients[MIXED_CLIENTS];
	struct mixed_client *client; /* the sender of the command being drawn */
	bool in_batch;
	uint64_t file;	 /* the inode for most changes of content */
	uint64_t locked; /* the inode for most locks */
	uint64_t marked; /* the inode for most extended attributes */
	/* The number of the latest waiting lock request, in any session. */
	uint64_t ticket;
	struct mixed_image kept[MIXED_KEPT]; /* commands to propose later */
	/* data of the command being drawn */
	uint8_t data[MIXED_IMAGE_BYTES];
};

struct mixed *mixed_new(uint64_t seed, struct mixed_counts *counts);
void mixed_free(struct mixed *m);

/* Draws and applies one log entry, or a few. */
void mixed_step(struct mixed *m);

/* Loads an inode of the present tree, or of a past state of it. Returns false
 * if there is no such inode. */
bool mixed_load(struct mixed *m, uint64_t ino, struct inode *inode);

/* Replaces *inode with the next inode by number. Returns false at the end. */
bool mixed_next_inode(struct mixed *m, struct inode *inode);

/* Returns the number that this inode has in some past state of the tree, such
 * as a snapshot. That state may have been deleted. */
uint64_t mixed_past(struct mixed *m, uint64_t ino);

/* `number` is the op number that a command has in the log. Returns a command
 * with the op and the flags that this number stands for, and with no other
 * field set. */
struct command mixed_command(uint8_t number);

#endif
