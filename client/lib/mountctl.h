/* The control socket of a mount, for unmounts, remounts, suspends and upgrades.
 *
 * Linux tells a FUSE server about none of these, and umount(2) does not wait
 * for the server. The socket is abstract, "raftfs-mount/MAJOR:MINOR/RANDOM", so
 * every user can create one and nothing is left behind. The random part keeps
 * other users from taking the name; callers find it in /proc/net/unix. Each
 * side trusts only root and the user who mounted.
 *
 * Each packet is a text. Later versions may add requests and settings.
 *
 *	process: the settings of the mount, "commit=5,timeout=30000ms,..."
 *	caller:  "commit"
 *	process: "committed", or "failed " and what is not committed
 *	caller:  "state"
 *	process: "done", or "stopped " and why
 *	caller:  "check"
 *	process: asks its cluster. Then "stopped " and why; or else "serves " or
 *		 "unanswered ", and the cluster's lineage in hexadecimal
 *	caller:  "revive"
 *	process: "failed " and why, or "done" if it has not stopped
 *	caller:  "flags " and those of mount(2) after a remount, in decimal
 *	process: "done"
 *	caller:  "pause STAMP NS", the arguments of suspend_order()
 *	process: "done", after it has sent its changes if NS is not 0
 *	caller:  "upgrade ALL PID NAMESPACE PROGRAM"
 *	process: "failed " and why, or "done" if it is for other mounts
 *	caller:  "outcome"
 *	process: "done", or "failed " and why, for the last upgrade
 *	caller:  "volume use", "volume own" or "volume stop" (SERVICES.md)
 *	process: "done", "stopped", "quiet", or "refused " and why
 *
 * PID is the caller, and NAMESPACE the inode number of its mount namespace. If
 * ALL is 1, the request is only for mounts that run the path PROGRAM in that
 * namespace. When the mount executes PROGRAM, the connection closes without an
 * answer. The caller then asks for the outcome on a new connection. A
 * successful "revive" ends in the same way.
 *
 * When the file system is gone, the process sends every caller a final message
 * instead: "ended", or "failed " as above. The connection closes when the
 * process exits.
 */
#ifndef RAFTFS_CLIENT_LIB_MOUNTCTL_H
#define RAFTFS_CLIENT_LIB_MOUNTCTL_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#include "client/lib/mountinfo.h"

#define MOUNTCTL_TEXT_BYTES  2048u
#define MOUNTCTL_CALLERS_MAX 16u

#define MOUNTCTL_COMMIT	   "commit"
#define MOUNTCTL_COMMITTED "committed"
#define MOUNTCTL_STATE	   "state"
#define MOUNTCTL_FLAGS	   "flags "
#define MOUNTCTL_PAUSE	   "pause "
#define MOUNTCTL_UPGRADE   "upgrade "
#define MOUNTCTL_REVIVE	   "revive"
#define MOUNTCTL_OUTCOME   "outcome"
#define MOUNTCTL_DONE	   "done"
#define MOUNTCTL_ENDED	   "ended"
#define MOUNTCTL_FAILED	   "failed "

#define MOUNTCTL_CHECK	    "check"
#define MOUNTCTL_SERVES	    "serves "
#define MOUNTCTL_UNANSWERED "unanswered "
/* How long the mount waits for its cluster before it answers the request
 * "check". The limit does not apply if a node of another cluster answers. */
#define MOUNTCTL_CHECK_NS INT64_C(3000000000)

#define MOUNTCTL_VOLUME	     "volume "
#define MOUNTCTL_VOLUME_USE  "use"
#define MOUNTCTL_VOLUME_OWN  "own"
#define MOUNTCTL_VOLUME_STOP "stop"
#define MOUNTCTL_STOPPED     "stopped"
#define MOUNTCTL_QUIET	     "quiet"
#define MOUNTCTL_REFUSED     "refused "

/* A mount includes this text in its answer to a failed "commit" if it keeps
 * trying to send the changes. */
#define MOUNTCTL_WAITING "changes still wait for a node"

/* A word in the settings that a mount sends to each caller. It means that the
 * mount was started in the foreground, but that its process has died. The
 * process that has taken over is not a child of the program that started the
 * mount. */
#define MOUNTCTL_DETACHED "detached"

/* --- the mount's process --- */

struct mountctl_caller {
	struct mountctl *ctl;
	int fd; /* -1 if this slot is free */
	pthread_t thread;
	_Atomic bool gone;
};

struct mountctl {
	/* The mount sets the next three fields before mountctl_start(). Several
	 * threads may call answer() at a time, and it may block. */
	char settings[MOUNTCTL_TEXT_BYTES];
	void (*answer)(void *ctx, const char *request,
		       char reply[MOUNTCTL_TEXT_BYTES]);
	void *ctx;

	int fuse_fd;
	int listen_fd;
	bool started;
	_Atomic bool stopping;
	pthread_t thread;
	struct mountctl_caller callers[MOUNTCTL_CALLERS_MAX];
};

/* Creates the socket for a new mount. After a failure it logs the error and
 * returns -1; the mount works without the socket. */
int mountctl_listen(dev_t device);

/* Starts the thread that serves the control socket. Call it after fork(2),
 * which would lose that thread. */
void mountctl_start(struct mountctl *ctl, int listen_fd, int fuse_fd);

/* Take no more requests, and wait for those under way. */
void mountctl_stop(struct mountctl *ctl);

/* Sends the final message to all callers. Call it after mountctl_stop(). */
void mountctl_tell_all(struct mountctl *ctl, const char *text);

/* --- callers --- */

struct mountctl_link {
	int fd;
	char settings[MOUNTCTL_TEXT_BYTES];
	/* Time limit for an answer, derived from the mount option `timeout`. */
	int64_t limit_ns;
};

enum mountctl_found {
	MOUNTCTL_ANSWERS, /* connected; the caller must close link->fd */
	MOUNTCTL_SILENT,  /* the mount's process is suspended or hangs */
	/* No connection is possible. The mount's process is dead, is in another
	 * network namespace, or does not trust this user. */
	MOUNTCTL_ABSENT,
};

enum mountctl_found mountctl_connect(const struct mountinfo *info,
				     struct mountctl_link *link);

/* Sends a request to the mount, and receives its reply. Returns false if the
 * mount's process has died, or gave no answer within link->limit_ns. */
bool mountctl_ask(const struct mountctl_link *link, const char *request,
		  char reply[MOUNTCTL_TEXT_BYTES]);

/* Returns true if the mount has stopped, so that it fails all calls; `reason`
 * then says why. */
bool mountctl_has_stopped(const struct mountinfo *info,
			  char reason[MOUNTCTL_TEXT_BYTES]);

/* A stopped mount saves the files with unsent changes to a local directory. If
 * `reason`, the explanation of the stop, mentions such files, this function
 * waits until the mount has saved them or has failed again. It then updates
 * `reason`. */
void mountctl_await_saving(const struct mountctl_link *link,
			   char reason[MOUNTCTL_TEXT_BYTES]);

/* mountctl_ask_all() sends the request to the mounts of all users in this
 * network namespace. A mount may get it twice. The function waits at most
 * MOUNTCTL_ANSWER_NS for each mount's answer. For mount processes that are
 * suspended it waits only limit_ns; they get the request when they continue.
 * Returns false if the mounts cannot be listed. */
#define MOUNTCTL_ANSWER_NS INT64_C(30000000000)
bool mountctl_ask_all(const char *request, int64_t limit_ns);

/* Waits at most limit_ns until the mount's process has exited. */
void mountctl_await_exit(const struct mountctl_link *link, int64_t limit_ns);

#endif
