/* Changes that programs have the answer to and the cluster does not know yet:
 * in order, several in one entry of the log (storaged/core/batch.h).
 *
 * Writes that follow one another in a file become one. So do a file's new times
 * and the chmod or chown after them. The data of a large write may travel
 * apart, as a store; its part then names the chunk. One thread at a time.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_OUTBOX_H
#define RAFTFS_CLIENT_MOUNT_CORE_OUTBOX_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "storaged/core/command.h"

/* Writes are merged up to this size. A larger one needs long batches. */
#define OUTBOX_WRITE_BYTES_MAX (128u * 1024)

/* One entry of the log. */
struct outbatch {
	struct outbatch *prev, *next;
	uint8_t *data;
	size_t bytes;
	size_t room_bytes;
	size_t last_at; /* where its last part begins, until it is closed */
	uint32_t parts;
	bool closed;	      /* it is being sent: no more comes in */
	bool has_xattrs;      /* COMMAND_HOLD_XATTRS */
	int64_t since_raw_ns; /* when its first one was made */
	uint64_t changes[COMMAND_PARTS_MAX]; /* the last one in each part */
};

/* The data of one part. It stays until that part is committed. */
struct outstore {
	struct outstore *prev, *next;
	enum { OUTSTORE_UNSENT = 0, OUTSTORE_SENT, OUTSTORE_DURABLE } state;
	struct outbatch *batch; /* NULL: the outbox has ended */
	size_t at;		/* of its part */
	uint8_t *data;
	size_t bytes;
	size_t backlog_bytes; /* of all stores, when this one was added */
	int64_t since_raw_ns;
	bool ends_group;
	enum rfs_err err; /* of the last attempt */
};

/* The first parts of a batch. */
struct outslice {
	uint32_t parts;
	size_t bytes;
};

/* The rights of a new inode, with all that it has inherited. */
struct outrights {
	uint32_t mode; /* with the type; 0: not known */
	uint32_t gid;
	uint32_t traits; /* INODE_HAS_* */
	uint32_t spare;
};

/* One change, as the next process needs it after a crash (H14). */
struct outcopy {
	/* Its layout is part of the shared state. */
	struct outcopy_head {
		uint64_t part; /* counted from 0; merged changes share one */
		uint64_t new_ino;
		int64_t ts_ns;
		struct outrights rights;
	} head;
	struct bytes image; /* of the command */
};

struct outbox {
	size_t batch_bytes;	  /* the room of new batches */
	uint64_t session;	  /* whose commands they are */
	struct outbatch *batches; /* oldest first; the last one takes more */
	size_t bytes;
	struct outstore *stores; /* oldest first */
	size_t store_bytes;
	uint64_t next_part;
	uint8_t *image; /* memory for the work */
	/* The latest write, which may grow. */
	struct outwrite {
		uint8_t *data;
		size_t bytes; /* 0: there is none */
		uint64_t ino;
		uint32_t flags;
		struct command_user user; /* without groups */
		uint64_t offset;
		size_t inline_bytes_max;
		uint64_t change;
		int64_t ts_ns;
		int64_t since_raw_ns;
	} write;
};

struct outchange {
	const struct command *command; /* without session and seq */
	uint64_t new_ino;
	struct outrights rights; /* of that inode */
	int64_t ts_ns;
	uint64_t change;
	int64_t raw_ns;
	/* Not 0: the write may grow up to a multiple of this, and is a store if
	 * it gets longer than inline_bytes_max. */
	size_t window_bytes;
	size_t inline_bytes_max;
	/* Gets the copy first. False: there is no room. May be NULL. */
	bool (*save)(void *ctx, const struct outcopy *copy);
	void *save_ctx;
};

/* False: out of memory. */
bool outbox_init(struct outbox *outbox, uint64_t session);
void outbox_fini(struct outbox *outbox);

/* NOMEM: it is not in. */
RFS_MUST_USE enum rfs_err outbox_add(struct outbox *outbox,
				     const struct outchange *change);

/* Adds a copy as the same part as before, with change number 0. Set next_part
 * before the first. False: it does not follow the last one, or out of memory.
 */
RFS_MUST_USE bool outbox_restore(struct outbox *outbox,
				 const struct outcopy *copy);

/* Does this write begin where the latest one ends, which may still grow? */
bool outbox_continues(const struct outbox *outbox,
		      const struct command *command);

/* Does a change make, remove or move this name, make its directory, or change
 * the permissions there? Reads all parts. */
bool outbox_affects_name(const struct outbox *outbox, uint64_t dir,
			 struct bytes name);

bool outbox_is_empty(const struct outbox *outbox);

/* How many changes wait; writes that became one count once. */
uint64_t outbox_count(const struct outbox *outbox);

/* Is there a batch that takes no more? */
bool outbox_has_full(const struct outbox *outbox);

/* Was a batch given by outbox_next(), and not yet called sent? */
bool outbox_has_begun(const struct outbox *outbox);

/* When the oldest change was made; 0: there is none. */
int64_t outbox_since(const struct outbox *outbox);

/* The latest write grows no more. False: out of memory. */
RFS_MUST_USE bool outbox_end_write(struct outbox *outbox);

/* The first batch, if it is full or if all is to be sent. It takes no more
 * parts. NULL: nothing to send, or the first part waits for its store. Behind
 * stores, the latest write stays open, to fill its window. */
const struct outbatch *outbox_next(struct outbox *outbox, bool all);

/* As many parts of that batch as fit into both limits, but at least one. They
 * end before the first store that is not durable. */
struct outslice outbox_slice(const struct outbox *outbox,
			     struct outslice limit);

/* Removes parts of the first batch. Returns the last change in them. */
uint64_t outbox_sent(struct outbox *outbox, uint32_t parts);

/* A store is no longer in flight. False: its outbox has ended; it is freed. */
RFS_MUST_USE bool outbox_take_back(struct outstore *store);

/* Puts the node's receipt into the store's part. CORRUPT: it is malformed. */
RFS_MUST_USE enum rfs_err outbox_stored(struct outbox *outbox,
					struct outstore *store,
					struct bytes receipt);

/* The receipts are void, so all data must be stored again. */
void outbox_void_stores(struct outbox *outbox);

#endif
