/* Makes requests through a mount, for a program that cannot connect itself. The
 * mount's *broker* (client/mount/broker/broker.h) sends them to the cluster in
 * the name of the calling user.
 *
 * All messages are system calls on the mount. So the kernel names the caller,
 * and applies allow_other. No socket or network is needed.
 *
 * 1. The program chooses a random number, and asks for a *grant*. For that it
 *    reads the attribute BROKER_XATTR NUMBER of a directory, its *top*. It then
 *    reaches only what lies below the top. To make changes, it instead sets
 *    the attribute, which the kernel refuses on a read-only mount. The error
 *    BROKER_GRANTED means success; a real success would raise inotify events.
 * 2. It sends a request by BROKER_IOCTL on any open directory of the mount. The
 *    request is a FileRequest without `data`, followed by that data. The answer
 *    is a FileReply. Long ones take several packets.
 *
 * After some seconds, the ioctl fails with EKEYEXPIRED until the program asks
 * for its grant again. ENOKEY says that the mount has lost the grant and its
 * session, as by an upgrade. After EAGAIN the program sends the request again.
 * None of these errors has an effect.
 *
 * FileRequest.note has the path of the top from the root of the mount's client:
 * "" or "/a/b". Two requests have a meaning of their own:
 *
 *	OP_NONE			-> data: a FileWelcome; attr: the caller's ids
 *	OP_GETATTR of inode 0	-> attr: the top
 */
#ifndef RAFTFS_CLIENT_LIB_BROKER_CALL_H
#define RAFTFS_CLIENT_LIB_BROKER_CALL_H

#include <errno.h>
#include <sys/ioctl.h>

#include "client/lib/core/call.h"

/* The kernel checks no permissions for names in "system.". */
#define BROKER_XATTR   "system.raftfs.broker."
#define BROKER_GRANTED EALREADY

/* A program has at most so many requests under way, each in one *lane*. */
#define BROKER_LANES	      8u
#define BROKER_HEAD_BYTES_MAX 8192u
#define BROKER_DATA_BYTES_MAX (1024u * 1024)

enum broker_step {
	/* `data` is the part of the request at `offset`. The last part starts
	 * the request, and comes back as the first part of the answer. */
	BROKER_SEND = 1,
	BROKER_FETCH, /* gets the part of the answer at `offset` */
	BROKER_END,   /* ends the grant and its session */
};

/* The number of an ioctl has room for a size below 16 KiB. */
struct broker_packet {
	uint64_t number;
	uint32_t step; /* enum broker_step */
	uint32_t lane;
	uint32_t offset;
	uint32_t total_bytes; /* of the request, or of the answer */
	uint32_t head_bytes;  /* the part of the request before its data */
	uint32_t limit_ms;    /* the request's time limit */
	uint8_t data[16320];
};
_Static_assert(sizeof(struct broker_packet) == 16352, "one size for all");

#define BROKER_IOCTL _IOWR('r', 0xb1, struct broker_packet)

struct broker_link;

/* Gets a grant for the directory at `point`, a path of this host. `fd` is an
 * open directory of the same mount; the link owns it, also after an error.
 * Errors: NOTSUP if the mount has no broker, ROFS, BUSY if the mount serves too
 * many programs until the deadline, and others of the system call. */
RFS_MUST_USE enum rfs_err broker_call_open(const char *point, int fd,
					   bool changes, int64_t deadline_ns,
					   struct broker_link **link);
void broker_call_close(struct broker_link *link); /* `link` may be NULL */

/* Sets the path of the top, and copies it. Call it before any thread starts. */
void broker_call_set_top(struct broker_link *link, const char *path);

/* Runs the call to its end, and returns call->err. Thread-safe. A change ends
 * with UNKNOWN if the mount's process has died meanwhile. */
enum rfs_err broker_call_run(struct broker_link *link, struct call *call);

#endif
