/* Acquiring the delegation of a directory: when it pays, and its steps. The
 * cluster grants it, gives inode numbers to a new hold, and lists the names.
 *
 *	begin -> next -+- WAIT ------------------+-> next ...
 *	               +- SEND -> heard ---------+
 *	               +- READ -> read ----------+
 *	               +- END  -> end
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_HOLDER_ACQUIRE_H
#define RAFTFS_CLIENT_MOUNT_CORE_HOLDER_ACQUIRE_H

#include "client/mount/core/holder.h"

#define HOLDER_PAGES_MAX 64u

/* Recent changes of one directory. The driver keeps it; zero at first. */
struct holder_heat {
	int64_t since_raw_ns;
	int64_t not_before_raw_ns;
	uint32_t changes;
};

/* A change of dir is about to go outside. True: acquire dir first. */
bool holder_acquire_pays(struct holder *holder, struct holder_now now,
			 uint64_t dir, struct holder_heat *heat);

/* Why changes that could be held are synchronous. */
enum holder_obstacle {
	HOLDER_NO_OBSTACLE = 0, /* none that lasts, such as an outage */
	HOLDER_NOT_OFFERED,	/* to this client, or by this node */
	HOLDER_OLD_CLUSTER,	/* it has no HOLD_RESERVING */
	HOLDER_TOO_MANY_NAMES,
	HOLDER_COUNTING,
	HOLDER_FOREIGN_FILE,
	HOLDER_SHARED,
	HOLDER_LEASED, /* for a moment: other mounts are returning leases */
	HOLDER_DISK_FULL,
	HOLDER_QUOTA_FULL,
	HOLDER_XATTR,
	HOLDER_READ_ONLY, /* these three: only of a remote client */
	HOLDER_NO_ACCESS,
	HOLDER_TOO_MANY_MOUNTS,
	HOLDER_OBSTACLES,
};

/* For a directory that was refused, or whose quota has no room to reserve. */
void holder_acquire_cool(struct holder_heat *heat, struct holder_now now,
			 enum holder_obstacle obstacle);

enum holder_acquire_step {
	HOLDER_ACQUIRE_WAIT = 0, /* for HOLDER_WAKE */
	HOLDER_ACQUIRE_SEND,	 /* a mutation that passes no barrier */
	HOLDER_ACQUIRE_READ, /* a page of dir after cookie, with attributes */
	HOLDER_ACQUIRE_END,
};

struct holder_acquire {
	uint64_t dir;
	uint64_t cookie;
	enum {
		HOLDER_QUEUED = 0,
		HOLDER_GRANTING,
		HOLDER_NUMBERING,
		HOLDER_LISTING,
		HOLDER_COMPLETE,
		HOLDER_NEEDLESS,
	} stage;
	enum rfs_err err;
	enum holder_obstacle obstacle; /* behind err */
	bool is_new;		       /* else it joins the present hold */
	uint64_t number;	       /* of the hold */
	uint64_t session;	       /* in which it was granted */
	uint64_t first_ino;
	struct holder_lease lease;
	struct raftfs_attr attr;
	uint8_t *terms; /* until holder_acquire_end() */
	size_t terms_bytes;
	/* The driver frees them after holder_acquire_end(). */
	struct raftfs_page pages[HOLDER_PAGES_MAX];
	size_t page_count;
};

/* New changes wait from now until holder_acquire_end(). */
void holder_acquire_begin(struct holder *holder, struct holder_acquire *acquire,
			  uint64_t dir);

/* SEND fills *request, which was initialized. */
enum holder_acquire_step
holder_acquire_next(struct holder *holder, struct holder_now now,
		    struct holder_acquire *acquire,
		    DistributedFs__FileRequest *request);

/* reply may be NULL after an error. The rest counts only with RFS_ERR_OK. */
struct holder_answer {
	enum rfs_err err;
	const DistributedFs__FileReply *reply;
	struct raftfs_attr attr; /* of the reply */
	uint64_t session;	 /* of the request */
	int64_t session_ns;	 /* its timeout */
};
void holder_acquire_heard(struct holder_acquire *acquire,
			  const struct holder_answer *answer);

/* With RFS_ERR_OK, *page passes to acquire->pages. */
void holder_acquire_read(struct holder_acquire *acquire, enum rfs_err err,
			 const struct raftfs_page *page);

enum holder_acquired {
	HOLDER_HELD = 0,
	HOLDER_NOT_NOW, /* a hold ends */
	HOLDER_REFUSED,
};

/* session: the one in use if it is certainly alive and its node goes on, else
 * 0. */
enum holder_acquired holder_acquire_end(struct holder *holder,
					struct holder_now now,
					struct holder_acquire *acquire,
					uint64_t session);

/* More inode numbers, after HOLDER_NUMBERS (holder_ops.h). Without them the
 * hold ends. The request is as that of HOLDER_ACQUIRE_SEND. */
void holder_acquire_numbers(const struct holder *holder,
			    DistributedFs__FileRequest *request);
void holder_acquire_numbers_heard(struct holder *holder,
				  const DistributedFs__FileRequest *request,
				  enum rfs_err err,
				  const DistributedFs__FileReply *reply);

#endif
