/* Encodes and decodes "notes". In a note, a client tells the cluster which
 * processes lock one file or keep it open. The note has the file's directory
 * and name, and one "claim" for each lock, waiting request, or process that has
 * the file open.
 *
 * Notes only inform people (raftfs locks). No decision depends on one, and a
 * note may be wrong or cut short. The layout is in FORMATS.md.
 */
#ifndef RAFTFS_COMMON_CLAIMS_H
#define RAFTFS_COMMON_CLAIMS_H

#include "common/locktable.h"

#define CLAIMS_PROGRAM_BYTES 16u
#define CLAIMS_NO_UID	     UINT32_MAX
#define CLAIMS_CLOCK_BYTES   4u /* size of now_sec, with which a note begins */
/* The largest sizes of a note about the processes that use a file. BRIEF
 * applies to a note that is attached to a command, and FULL to one that the
 * cluster has asked for. */
#define CLAIMS_BRIEF_BYTES 1024u
#define CLAIMS_FULL_BYTES  131072u

struct claims_head {
	/* when the note was written, on the client's clock */
	uint32_t now_sec;
	/* True if the note lists the processes that keep the file open (pin
	 * it). False if it lists locks. */
	bool is_of_pin;
	uint64_t dir;	   /* the file's directory; 0 if unknown */
	struct bytes name; /* up to 255 bytes; empty if unknown */
};

struct claim {
	/* The lock that the process has or waits for; lock.session and
	 * lock.ticket are not stored. For a process that only has the file
	 * open, only lock.pid is set. */
	struct lock lock;
	uint32_t uid;
	/* When the lock or the wait began, on the client's clock; 0 if unknown.
	 */
	uint32_t since_sec;
	bool waits;
	/* True if the process has just asked for the lock, with the command
	 * that carries this note. It waits only for that command's answer, and
	 * not for another process's lock. */
	bool is_next;
	char program[CLAIMS_PROGRAM_BYTES];
};

void claims_write_head(struct writer *w, const struct claims_head *head);
/* Returns false, and writes nothing, if the claim does not fit. */
bool claims_write(struct writer *w, const struct claim *claim);

/* Both return false if the note has ended, or is malformed. */
RFS_MUST_USE bool claims_read_head(struct reader *r, struct claims_head *head);
RFS_MUST_USE bool claims_read(struct reader *r, struct claim *claim);

/* Changes the inode number of the file's directory in an encoded note to `to`,
 * if it is `from`. */
void claims_renumber(uint8_t *note, size_t bytes, uint64_t from, uint64_t to);

/* Several notes can form a list. Each item has a header of this size, with a
 * number such as the file's inode, and then the encoded note. */
#define CLAIMS_ITEM_HEAD_BYTES 12u
void claims_write_item(struct writer *w, uint64_t number, struct bytes note);
RFS_MUST_USE bool claims_read_item(struct reader *r, uint64_t *number,
				   struct bytes *note);

#endif
