/* Finds where a "record", the data of one appending write(2), ends among the
 * WRITE requests of FUSE.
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
 * With direct_io the kernel announces nothing, and a request is also full at as
 * many segments as a window has pages. So the mount reads the length of the
 * call in /proc (caller.h), and counts. If it cannot, only a request of a whole
 * window leaves its record open.
 *
 * A record whose last request has one of the shapes in point 2 stays open until
 * the kernel shows its end as in point 1 or 3, or until its own thread looks at
 * the file. If the program does nothing more with the file, FUSE never shows
 * the end, and the record ends after a timeout.
 *
 * The timeout is meant for the kernel, so the mount's own delays must not use
 * it up. It begins at the reply. Its second half begins only when the mount
 * notices the end of the first half, so a mount whose process was paused still
 * reads the waiting request in time.
 *
 * Threads outside the mount's pid namespace all have the id 0. A look by thread
 * 0 therefore ends no record.
 */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_RECORD_H
#define RAFTFS_CLIENT_MOUNT_FILE_RECORD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/* How long the mount waits for the next WRITE request of an appending write(2),
 * which the kernel may have split.
 *
 * The kernel splits a call at two kinds of places. One is the end of the first
 * page, if that page is only partly written; RECORD_WAIT_NS applies there. The
 * other is where a request reaches the largest size; RECORD_WAIT_FULL_NS
 * applies there. That wait is longer because few calls end exactly there, and a
 * busy host takes long to fill the next request.
 */
#define RECORD_WAIT_NS	    INT64_C(500000000)
#define RECORD_WAIT_FULL_NS INT64_C(2000000000)
/* The longest time for which other programs wait for the end of an appending
 * write(2), while the mount is serving one of its requests. Only an outage
 * takes that long. The limit is longer than an election, and longer than the
 * wait for a dead host's delegation. */
#define RECORD_WAIT_SERVED_NS INT64_C(15000000000)

/* How a WRITE request relates to its write(2). These values are stored as bits
 * in the shared memory that survives a crash (write_batch.h). */
enum record_kind {
	RECORD_BUFFERED = 0,
	RECORD_DIRECT = 1,	/* direct_io, in a write(2) of unknown length */
	RECORD_DIRECT_MORE = 4, /* direct_io, and the write(2) has more data */
	RECORD_DIRECT_LAST = 8,
};

/* Returns the least length of a full WRITE request with direct_io. A shorter
 * request is the last one of its write(2). */
size_t record_full_bytes_min(void);

/* One WRITE request of an append. */
struct record_part {
	pid_t thread;
	uint64_t offset; /* the offset that the kernel expects */
	size_t bytes;
	enum record_kind kind;
};

/* The file's latest write(2) with direct_io. This struct describes the whole
 * system call, even if the mount has to send its data as several separate
 * appends. */
struct record_call {
	pid_t thread;	/* 0 if this process has seen no such call */
	uint64_t bytes; /* the length of the call; 0 after its end */
	uint64_t start;
	uint64_t next_offset;
};

/* The latest record (the data of one appending write(2)) of a file; all zero
 * before the first. Not thread-safe. */
struct record {
	uint64_t number; /* counts the file's records from 1 */
	pid_t thread;
	uint64_t start;
	uint64_t end;
	int64_t open_until_raw_ns; /* 0 if the record has ended */
	int64_t wait_ns;	   /* how long to wait for the next part */
	bool is_in_first_half;
	bool is_served;
	/* True if the kernel has announced this record's write(2), by a
	 * GETXATTR of security.capability. */
	bool announced;

	bool next_announced;
	pid_t next_thread;
	struct record_call call;
};

/* Returns the kind of a part with direct_io; call_bytes is the length of its
 * write(2). Call it once for each such part, whether or not the part is
 * accepted. */
enum record_kind record_classify(struct record *record,
				 const struct record_part *part,
				 uint64_t call_bytes);

/* Returns true if the kernel may send more of the same write(2) after this
 * request, judged by its offset, length and kind. */
bool record_may_go_on(const struct record_part *part);

bool record_goes_on(const struct record *record,
		    const struct record_part *part);

/* Adds an accepted WRITE request: to the present record if goes_on is set, and
 * otherwise as the start of a new record. */
void record_add(struct record *record, const struct record_part *part,
		bool goes_on, int64_t now_raw_ns);

/* Reports that the mount begins or ends its work on a WRITE of an append. The
 * timeout for the next WRITE starts again. */
void record_serve(struct record *record, bool begins, int64_t now_raw_ns);

void record_announce(struct record *record, pid_t thread);

/* Reports that the thread has sent a request for this file that is not part of
 * a write(2). That proves that the thread's appending write(2) has ended. */
void record_look(struct record *record, pid_t thread);

void record_end(struct record *record);

/* Returns true if more parts may come, so that the record must not be sent yet.
 * Ask again at open_until_raw_ns. */
bool record_is_open(struct record *record, int64_t now_raw_ns);

#endif
