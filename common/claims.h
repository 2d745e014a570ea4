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
#define CLAIMS_CLOCK_BYTES   4u /* size of now_sec, with which a note begins */
/* The largest size of a note that travels with a command, and of one that
 * answers a roll call. */
#define CLAIMS_BRIEF_BYTES 1024u
#define CLAIMS_FULL_BYTES  131072u

struct claims_head {
	uint32_t now_sec;  /* on the client's clock */
	bool is_of_pin;	   /* the note is about a pin, and not about locks */
	uint64_t dir;	   /* the file's directory; 0 if unknown */
	struct bytes name; /* up to 255 bytes; empty if unknown */
};

struct claim {
	/* Its session and ticket are not stored. For a pin, only the pid is
	 * set. */
	struct lock lock;
	uint32_t uid;
	uint32_t since_sec; /* on the client's clock; 0 if unknown */
	bool waits;
	/* The lock waits only for the command that carries this note. */
	bool is_next;
	char program[CLAIMS_PROGRAM_BYTES];
};

void claims_write_head(struct writer *w, const struct claims_head *head);
/* Returns false, and writes nothing, if the claim does not fit. */
bool claims_write(struct writer *w, const struct claim *claim);

/* Both return false if the note has ended, or is malformed. */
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
