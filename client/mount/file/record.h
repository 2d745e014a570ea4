/* The end of a record, one appending write(2), among the requests of FUSE.
 *
 * No request says that it is the last of its write(2). The rule follows from
 * three things that the kernel does (fs/fuse/file.c):
 *
 *  1. It holds the inode's lock for the whole write(2). So a file has at most
 *     one open record, and a WRITE of another thread or an FSYNC ends it.
 *  2. It divides a write(2) after a first page that is written in part, and
 *     when a request is full. A request of any other shape ends its record.
 *  3. It announces each buffered write(2) by asking for the size of the
 *     attribute security.capability. Until the next announcement, requests
 *     belong to the same record, whatever their shape.
 *
 * With direct_io the kernel announces nothing, and a request is also full at
 * as many segments as a window has pages. So the mount reads the length of the
 * call in /proc (caller.h), and counts. If it cannot, only a request of a whole
 * window leaves its record open.
 *
 * A record whose last request has a shape of 2 stays open until the kernel
 * shows its end by 1 or 3, or until its own thread looks at the file. If the
 * program does nothing more with the file, FUSE never shows the end, and the
 * record ends after a time.
 *
 * That time is the kernel's, so the mount's own delays must not use it up. It
 * begins at the reply. Its second half begins when the mount notices the end of
 * the first, so a mount that was stopped reads the waiting request in time.
 *
 * Threads outside the mount's pid namespace all have the id 0. A look by
 * thread 0 therefore ends no record.
 */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_RECORD_H
#define RAFTFS_CLIENT_MOUNT_FILE_RECORD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/* After a first page, and after a full request. The second is longer because
 * few records end there, and a busy host takes long to fill the next request.
 */
#define RECORD_WAIT_NS	    INT64_C(500000000)
#define RECORD_WAIT_FULL_NS INT64_C(2000000000)
/* While the mount serves an append. It outlasts an election or a dead host's
 * delegation, and limits the wait of other programs in an outage. */
#define RECORD_WAIT_SERVED_NS INT64_C(15000000000)

/* The values are bits in the shared state: write_batch.h. */
enum record_kind {
	RECORD_BUFFERED = 0,
	RECORD_DIRECT = 1,	/* of a call whose length is not known */
	RECORD_DIRECT_MORE = 4, /* its call has more data */
	RECORD_DIRECT_LAST = 8,
};

/* A shorter request with direct_io is the last of its call. */
size_t record_full_bytes_min(void);

/* One WRITE request of an append. */
struct record_part {
	pid_t thread;
	uint64_t offset; /* where the kernel expects it */
	size_t bytes;
	enum record_kind kind;
};

/* The latest call with direct_io. It outlasts a record that is divided. */
struct record_call {
	pid_t thread;	/* 0: this process has seen none */
	uint64_t bytes; /* 0: it has ended */
	uint64_t start;
	uint64_t next_offset;
};

/* The latest record of a file. All zero: none yet. Not thread-safe. */
struct record {
	uint64_t number; /* 1, 2, ... */
	pid_t thread;
	uint64_t start;
	uint64_t end;
	int64_t open_until_raw_ns; /* 0: it has ended */
	int64_t wait_ns;	   /* for the next part */
	bool is_in_first_half;
	bool is_served;
	bool announced; /* and no other write(2) was since */

	bool next_announced;
	pid_t next_thread;
	struct record_call call;
};

/* The kind of a part with direct_io, whose call has call_bytes. Call it once
 * for each such part, whether or not the part is taken. */
enum record_kind record_classify(struct record *record,
				 const struct record_part *part,
				 uint64_t call_bytes);

/* Does the kernel divide a write(2) behind a request of this shape? */
bool record_may_go_on(const struct record_part *part);

bool record_goes_on(const struct record *record,
		    const struct record_part *part);

/* The part was taken: into the record if goes_on, or else as a new one. */
void record_add(struct record *record, const struct record_part *part,
		bool goes_on, int64_t now_raw_ns);

/* The mount begins or ends its work on a WRITE of an append. */
void record_serve(struct record *record, bool begins, int64_t now_raw_ns);

void record_announce(struct record *record, pid_t thread);

/* The thread has sent a request for this file that is no part of a write(2). */
void record_look(struct record *record, pid_t thread);

void record_end(struct record *record);

/* More may come, so the record must not be sent yet. Ask again at
 * open_until_raw_ns. */
bool record_is_open(struct record *record, int64_t now_raw_ns);

#endif
