/* Acquiring the delegation of a directory: when it pays, and its steps. The
 * cluster grants it, gives inode numbers to a new delegation, and lists the
 * names. A directory that was taken ahead needs no grant (H15). The adoption of
 * a file takes the same steps, because it too must exclude changes (H4).
 *
 *	begin -> next -+- WAIT ------------------+-> next ...
 *	               +- SEND -> heard ---------+
 *	               +- ASK  -> heard ---------+
 *	               +- READ -> read ----------+
 *	               +- END  -> end
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_DELEG_CORE_ACQUIRE_H
#define RAFTFS_CLIENT_MOUNT_CORE_DELEG_CORE_ACQUIRE_H

#include "client/mount/core/deleg_core.h"

#define DELEG_CORE_PAGES_MAX 256u

/* Recent changes of one directory. The driver keeps it; zero at first. */
struct deleg_core_heat {
	int64_t since_raw_ns;
	int64_t not_before_raw_ns;
	uint64_t last_ino; /* of a change that counts once for each inode */
	uint32_t changes;
	uint32_t refused_names; /* it has more than these; 0: not known */
	uint8_t refusals;
};

struct deleg_core_goal {
	uint64_t ino;
	bool is_file;
	bool only_asks;	    /* it is wanted only if it was taken ahead */
	bool skips_numbers; /* until a change makes an inode */
	uint32_t levels;    /* these two: struct command_reach */
	uint32_t names_max;
};

/* A change in a directory that is not delegated. */
struct deleg_core_visit {
	const struct command *command;
	struct deleg_path path;
	int32_t thread; /* as in struct deleg_core_change */
	bool is_open;	/* the command's inode */
	struct deleg_core_heat *heat;
};

/* A change as those of rm and chmod, which make no files. */
bool deleg_core_acquire_is_upkeep(const struct deleg_core_visit *visit);

/* For DELEG_CORE_CHOOSE and DELEG_CORE_ACQUIRE: fills in *goal. True: it is
 * better to acquire that than to make the change outside. */
bool deleg_core_acquire_pays(struct deleg_core *core, struct deleg_core_now now,
			     const struct deleg_core_visit *visit,
			     struct deleg_core_goal *goal);

/* Why changes that could be delegated are synchronous. */
enum deleg_core_obstacle {
	DELEG_CORE_NO_OBSTACLE = 0, /* none that lasts, such as an outage */
	DELEG_CORE_NOT_OFFERED,	    /* to this client, or by this node */
	DELEG_CORE_TOO_MANY_NAMES,
	DELEG_CORE_COUNTING,
	DELEG_CORE_FOREIGN_FILE,
	DELEG_CORE_SHARED,
	DELEG_CORE_LEASED, /* for a moment: other mounts are returning leases */
	DELEG_CORE_DISK_FULL,
	DELEG_CORE_QUOTA_FULL,
	DELEG_CORE_READ_ONLY, /* these three: only of a remote client */
	DELEG_CORE_NO_ACCESS,
	DELEG_CORE_TOO_MANY_MOUNTS,
	DELEG_CORE_OBSTACLES,
};

/* For a directory that was refused, or whose quota has no room to reserve. */
void deleg_core_acquire_cool(struct deleg_core_heat *heat,
			     struct deleg_core_now now,
			     enum deleg_core_obstacle obstacle);

enum deleg_core_acquire_step {
	DELEG_CORE_ACQUIRE_WAIT = 0, /* for DELEG_CORE_WAKE */
	DELEG_CORE_ACQUIRE_SEND,     /* a mutation that passes no barrier */
	DELEG_CORE_ACQUIRE_ASK,	     /* a read that passes the barrier */
	DELEG_CORE_ACQUIRE_READ,     /* a page of goal.ino after cookie */
	DELEG_CORE_ACQUIRE_END,
};

/* The stages come in this order. An error ends the acquire in its stage. */
enum deleg_core_stage {
	DELEG_CORE_QUEUED = 0,
	DELEG_CORE_ASKING, /* does the delegation have it already? */
	DELEG_CORE_GRANTING,
	DELEG_CORE_NUMBERING, /* only for a new delegation */
	DELEG_CORE_LISTING,   /* only if the directory has names */
	DELEG_CORE_COMPLETE,
	DELEG_CORE_NEEDLESS, /* in place of the remaining stages */
};

struct deleg_core_acquire {
	struct deleg_core_goal goal;
	uint64_t cookie;
	enum deleg_core_stage stage;
	enum rfs_err err;
	enum deleg_core_obstacle obstacle; /* behind err */
	bool is_new; /* else it joins the present delegation */
	bool holds_trees;
	bool long_batches;
	uint64_t number;  /* of the delegation */
	uint64_t session; /* in which it was granted */
	uint64_t first_ino;
	struct deleg_core_lease lease;
	struct raftfs_attr attr;
	uint8_t *terms; /* until deleg_core_acquire_end() */
	size_t terms_bytes;
	/* The driver frees them after deleg_core_acquire_end(). */
	struct raftfs_page pages[DELEG_CORE_PAGES_MAX];
	size_t page_count;
};

/* New changes wait from now until deleg_core_acquire_end(). */
void deleg_core_acquire_begin(struct deleg_core *core,
			      struct deleg_core_acquire *acquire,
			      struct deleg_core_goal goal);

/* SEND and ASK fill *request, which was initialized. */
enum deleg_core_acquire_step
deleg_core_acquire_next(struct deleg_core *core, struct deleg_core_now now,
			struct deleg_core_acquire *acquire,
			DistributedFs__FileRequest *request);

/* reply may be NULL after an error. The rest counts only with RFS_ERR_OK. */
struct deleg_core_answer {
	enum rfs_err err;
	const DistributedFs__FileReply *reply;
	struct raftfs_attr attr; /* of the reply */
	uint64_t session;	 /* of the request */
	int64_t session_ns;	 /* its timeout */
};
void deleg_core_acquire_heard(struct deleg_core_acquire *acquire,
			      const struct deleg_core_answer *answer);

/* With RFS_ERR_OK, *page passes to acquire->pages. Its reply is needed only
 * during the call. */
void deleg_core_acquire_read(struct deleg_core_acquire *acquire,
			     enum rfs_err err, const struct raftfs_page *page);

enum deleg_core_acquired {
	DELEG_CORE_HELD = 0,
	DELEG_CORE_NOT_NOW, /* a delegation ends */
	DELEG_CORE_SOON,    /* try again in a moment */
	DELEG_CORE_REFUSED,
};

/* session: the one in use if it is certainly alive and its node goes on, else
 * 0. */
enum deleg_core_acquired
deleg_core_acquire_end(struct deleg_core *core, struct deleg_core_now now,
		       struct deleg_core_acquire *acquire, uint64_t session);

/* More inode numbers, after DELEG_CORE_NUMBERS (deleg_core_ops.h). Without them
 * the delegation ends. The request is as that of DELEG_CORE_ACQUIRE_SEND. */
void deleg_core_acquire_numbers(const struct deleg_core *core,
				DistributedFs__FileRequest *request);
void deleg_core_acquire_numbers_heard(struct deleg_core *core,
				      const DistributedFs__FileRequest *request,
				      enum rfs_err err,
				      const DistributedFs__FileReply *reply);

#endif
