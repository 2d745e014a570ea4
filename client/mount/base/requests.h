/* The requests that were read from /dev/fuse and have no reply yet (rules P1
 * and P2, MOUNT.md).
 *
 * The kernel hands each request out once, and its program waits until some
 * process replies. So the kernel copies each request straight into the shared
 * state, and the next process repeats it. A record of its progress keeps a
 * change from happening twice.
 *
 * Thread-safe.
 */
#ifndef RAFTFS_CLIENT_MOUNT_BASE_REQUESTS_H
#define RAFTFS_CLIENT_MOUNT_BASE_REQUESTS_H

#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>
#include <sys/uio.h>

#include "client/lib/asker.h"
#include "common/err.h"

/* It interrupts a thread that waits for a request. The process must have a
 * handler for it, without SA_RESTART. */
#define REQUESTS_WAKE_SIGNAL SIGURG

/* As read(2). It waits during a pause, and gives repeated requests first.
 * libfuse passes only the caller from a header to its operation. So the header
 * gets a tag for requests_find() in place of the pid. */
ssize_t requests_read(int fd, void *buffer, size_t room);

/* The context of a request; valid until the reply. */
struct request_info {
	uint64_t id;
	struct asker caller;
	struct saved_call *saved; /* the progress of its change */
	const char *long_data;	  /* of a WRITE; NULL: libfuse has the data */
};

/* Only requests that get a reply have a tag. */
const struct request_info *requests_find(pid_t tag);

/* Does this thread read requests? */
bool requests_is_worker(void);

/* Copies the headers of unanswered requests, but not of reads and of waits for
 * a lock. Returns their number, at most `room`. */
struct fuse_in_header;
size_t requests_list(struct fuse_in_header *heads, size_t room);

/* The id of the request that has this record. */
uint64_t requests_id_of(const struct saved_call *call);

/* In place of writev(2). parts[0] is the header. */
struct requests_writer {
	ssize_t (*write)(void *ctx, int fd, struct iovec *parts, int count);
	void *ctx;
};

/* The reply to this request is written by that writer; NULL: by writev(2). */
void requests_reply_through(uint64_t id, const struct requests_writer *writer);

/* It sees each request just before the reply is written, in the thread that
 * replies. `request` is unaligned, and has the header and the fixed arguments.
 * NULL ends that. */
typedef void requests_observer(const void *request, bool is_change,
			       const struct iovec *reply, int count);
void requests_observe(requests_observer *observer);

/* As writev(2) of a reply. It ends the record of its request. */
ssize_t requests_reply(int fd, struct iovec *parts, int count);

/* The request has given way to another host's delegation (M11). It gets no
 * reply now, and is read again later; at once if its program is asked to end.
 * The caller of this function then frees libfuse's record without a reply. */
void requests_set_aside(uint64_t id, bool is_interrupted);

/* --- a pause, for a hand-over --- */

/* Read no requests until that time; 0 ends the pause. */
void requests_pause(int64_t until_raw_ns);

/* During a pause: read one more request, if the kernel has one. */
void requests_admit_one(void);

/* During a pause: is no thread reading, and are only such requests unanswered
 * that may wait for long, and can be repeated? Call it until it is so. */
bool requests_are_quiet(void);

/* Let the pause last until requests_pause(). False: it has ended already. */
RFS_MUST_USE bool requests_seal(void);

/* --- in the next process --- */

/* Can a thread of this dead process still take or answer a request? */
bool requests_are_touched_by(pid_t process);

struct requests_resumed {
	unsigned int repeated;
	unsigned int failed;
};

/* Deals with the requests that the last process has left. fs goes on in that
 * process's session, and is asked for the outcomes of changes. NULL: it does
 * not, and changes fail with EIO. */
struct raftfs;
struct requests_resumed requests_resume(int fd, bool has_crashed,
					struct raftfs *fs);

/* After that: did the kernel get no reply to this request from that process? */
bool requests_was_unanswered(uint64_t id);

/* Before any thread reads: the progress of a request that will be repeated, or
 * NULL. */
struct saved_call *requests_find_left(uint64_t id);

/* Refuse the changes of this thread of a dead process while it exists (W3). */
void requests_distrust(pid_t process, pid_t thread);

#endif
