/* A note: what a client tells the cluster about one file that it holds. It has
 * the file's place, and a claim for each lock, waiting request or opener.
 *
 * Notes are for people (raftfs locks). No decision depends on one, and a note
 * may be wrong or cut short. The layout is in FORMATS.md.
 */
#ifndef RAFTFS_COMMON_CLAIMS_H
#define RAFTFS_COMMON_CLAIMS_H

#include "common/locktable.h"

#define CLAIMS_PROGRAM_BYTES 16u
#define CLAIMS_NO_UID	     UINT32_MAX
#define CLAIMS_CLOCK_BYTES   4u /* now_sec, with which a note begins */
/* A note that travels with a command, and one that answers a roll call. */
#define CLAIMS_BRIEF_BYTES 1024u
#define CLAIMS_FULL_BYTES  131072u

struct claims_head {
	uint32_t now_sec;  /* on the client's clock */
	bool is_of_pin;	   /* else of locks */
	uint64_t dir;	   /* 0: not known */
	struct bytes name; /* up to 255 bytes; empty: not known */
};

struct claim {
	/* Without session and ticket. A pin has only the pid. */
	struct lock lock;
	uint32_t uid;
	uint32_t since_sec; /* on the client's clock; 0: not known */
	bool waits;
	bool is_next; /* it waits only for the command that carries the note */
	char program[CLAIMS_PROGRAM_BYTES];
};

void claims_write_head(struct writer *w, const struct claims_head *head);
/* False: it does not fit, and nothing was written. */
bool claims_write(struct writer *w, const struct claim *claim);

/* False: the note has ended, or is malformed. */
RFS_MUST_USE bool claims_read_head(struct reader *r, struct claims_head *head);
RFS_MUST_USE bool claims_read(struct reader *r, struct claim *claim);

/* Replaces the directory of a note, if it is `from`. */
void claims_renumber(uint8_t *note, size_t bytes, uint64_t from, uint64_t to);

/* A list of notes, each under a number. */
#define CLAIMS_ITEM_HEAD_BYTES 12u
void claims_write_item(struct writer *w, uint64_t number, struct bytes note);
RFS_MUST_USE bool claims_read_item(struct reader *r, uint64_t *number,
				   struct bytes *note);

#endif
