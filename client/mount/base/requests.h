/* The requests that were read from /dev/fuse and have no reply yet (rules P1
 * and P2, MOUNT.md).
 *
 * The kernel hands each request out once, and its program waits until some
 * process replies. So each request is read straight into the shared state,
 * which is memory that outlives this process. After a crash or an upgrade, the
 * mount's next process repeats the request. A record of the request's progress
 * keeps a change from happening twice.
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

/* This signal interrupts a thread that waits for a request. The process must
 * have a handler for it, without SA_RESTART. */
#define REQUESTS_WAKE_SIGNAL SIGURG

/* Replaces read(2) on /dev/fuse. Blocks while requests_pause() is in effect.
 * Requests that must be repeated are returned before new ones. libfuse passes
 * an operation the caller's pid but not the request's id. So this function
 * replaces the pid in the header by a tag for requests_find(). */
ssize_t requests_read(int fd, void *buffer, size_t room);

/* The context of a request; valid until the reply. */
struct request_info {
	uint64_t id;
	struct asker caller;
	/* How far the change that the request asks for has got. This survives a
	 * crash, so that the change is not made twice. */
	struct saved_call *saved;
	/* The data of a long WRITE; NULL if the data is in libfuse's buffer. */
	const char *long_data;
};

/* Returns the request with this tag, which requests_read() has put in place of
 * the caller's pid. Only requests that get a reply have a tag. */
const struct request_info *requests_find(pid_t tag);

/* Returns true if the calling thread is one of those that read FUSE requests.
 */
bool requests_is_worker(void);

/* Copies the headers of unanswered requests, except for READ and SETLKW, into
 * `heads`. Returns their number, at most `room`. */
struct fuse_in_header;
size_t requests_list(struct fuse_in_header *heads, size_t room);

/* Returns how many reads of the device have begun. */
uint64_t requests_read_count(void);

/* Returns true if one of the first read_count reads may have got a WRITE of
 * mapped pages that has no reply yet. Call it repeatedly until it returns
 * false. */
bool requests_have_mapped(uint64_t read_count);

/* Returns the id of the request whose request_info.saved is `call`. */
uint64_t requests_id_of(const struct saved_call *call);

/* A function that replaces writev(2) for a reply. parts[0] is the reply's
 * header. */
struct requests_writer {
	ssize_t (*write)(void *ctx, int fd, struct iovec *parts, int count);
	void *ctx;
};

/* Makes `writer` write the reply to request `id`. If `writer` is NULL,
 * writev(2) is used. */
void requests_reply_through(uint64_t id, const struct requests_writer *writer);

/* An observer is called for each request just before its reply is written, in
 * the replying thread. `request` is unaligned, and has the header and the fixed
 * arguments. requests_observe(NULL) removes the observer. */
typedef void requests_observer(const void *request, bool is_change,
			       const struct iovec *reply, int count);
void requests_observe(requests_observer *observer);

/* Writes a reply like writev(2), and frees the record of its request. */
ssize_t requests_reply(int fd, struct iovec *parts, int count);

/* Postpones a request that waits for another host's delegation, so that it
 * keeps no worker busy (M11). The request gets no reply now, and
 * requests_read() returns it again later, or at once if its program is asked to
 * end. After this call, the caller must free libfuse's fuse_req_t without a
 * reply. */
void requests_set_aside(uint64_t id, bool is_interrupted);

/* Records that the request must wait for a lock on a directory. The caller then
 * fails it with TIMEDOUT, which sets it aside. requests_end_lock_waits() has
 * all such requests served again at once. */
void requests_await_lock(const struct request_info *request);
void requests_end_lock_waits(void);

/* --- a pause, to hand the mount over to a new process --- */

/* Stops reading requests from the kernel until this raw time. 0 ends the pause.
 */
void requests_pause(int64_t until_raw_ns);

/* During a pause: read one more request, if the kernel has one. */
void requests_admit_one(void);

/* During a pause: returns true if no thread is reading, and the only unanswered
 * requests are those that the next process can repeat: READ, SETLKW, and
 * requests that were set aside. Call it repeatedly until it returns true. */
bool requests_are_quiet(void);

/* Removes the time limit of the present pause in reading requests. The pause
 * then lasts until the next requests_pause(). Returns false if the pause has
 * already ended. */
RFS_MUST_USE bool requests_seal(void);

/* --- in the next process --- */

/* Returns true if a thread of this dying mount process still exists, and so may
 * still read or answer a request. */
bool requests_are_touched_by(pid_t process);

struct requests_resumed {
	unsigned int repeated;
	unsigned int failed;
};

/* Repeats or fails each request that the mount's previous process left
 * unanswered. `fs` continues that process's session, and is used to ask for the
 * outcomes of changes. If the session could not be continued, `fs` is NULL, and
 * those changes fail with EIO. */
struct raftfs;
struct requests_resumed requests_resume(int fd, bool has_crashed,
					struct raftfs *fs);

/* After requests_resume(): returns true if the previous process did not reply
 * to this request. */
bool requests_was_unanswered(uint64_t id);
/* Returns true if any such request may have changed something. */
bool requests_have_left_change(void);

/* The mount's previous process may have left the request `id` unanswered. If
 * this process will execute that request again, returns the record of how far
 * its change has got. Otherwise returns NULL. Call it before any thread reads
 * requests. */
struct saved_call *requests_find_left(uint64_t id);

/* Refuses all changes from this thread of a dead mount process, as long as the
 * thread exists. The thread was imitating other hosts' changes by system calls,
 * to raise inotify events. Those calls must never really change a file (W3). */
void requests_distrust(pid_t process, pid_t thread);

#endif
