/* The queue of delegated changes that were acknowledged to programs, but that
 * the cluster does not have yet. Each change becomes a "part" of a batch, and
 * each batch becomes one log entry (storaged/core/batch.h). The order is kept.
 *
 * Consecutive writes to a file are merged into one part. So are a change of a
 * file's times and a chmod or chown that follows it. The data of a large write
 * may travel separately, as a deposit; its part then names the chunk. One
 * thread at a time.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_OUTBOX_H
#define RAFTFS_CLIENT_MOUNT_CORE_OUTBOX_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "storaged/core/command.h"

/* Consecutive writes are merged up to this size. A single write may be larger.
 */
#define OUTBOX_WRITE_BYTES_MAX (128u * 1024)

/* A batch of commands ("parts"), which becomes one entry of the log. */
struct outbatch {
	struct outbatch *prev, *next;
	uint8_t *data;
	size_t bytes;
	size_t room_bytes;
	/* The offset in `data` of the batch's last command. It is valid only
	 * until the batch is closed. */
	size_t last_at;
	uint32_t parts;
	/* The batch is being sent, and takes no more parts. */
	bool closed;
	/* The batch changes extended attributes, so it needs
	 * COMMAND_HOLD_XATTRS. */
	bool has_xattrs;
	int64_t since_raw_ns; /* when its first change was made */
	/* The mount numbers its changes, and may merge several into one
	 * command. For each command of the batch, this is the number of its
	 * last change. */
	uint64_t changes[COMMAND_PARTS_MAX];
};

/* A deposit: the data of one write command ("part") of a batch, which is sent
 * to the nodes before the batch. It is kept until that part is committed. */
struct deposit {
	struct deposit *prev, *next;
	enum { DEPOSIT_UNSENT = 0, DEPOSIT_SENT, DEPOSIT_DURABLE } state;
	/* The batch that contains this deposit's write command; NULL after
	 * outbox_fini(). */
	struct outbatch *batch;
	size_t at; /* the offset of that write command in `batch` */
	uint8_t *data;
	size_t bytes;
	/* The total bytes of all deposits in the outbox when this deposit was
	 * added, including its own. */
	size_t backlog_bytes;
	int64_t since_raw_ns;
	bool ends_group;
	enum rfs_err err; /* the result of the last attempt */
};

/* The first commands of a batch: their number, and their length in bytes. */
struct outslice {
	uint32_t parts;
	size_t bytes;
};

/* The permissions of a new inode, including those that it has inherited. */
struct outrights {
	uint32_t mode; /* includes the file type; 0 if unknown */
	uint32_t gid;
	uint32_t traits; /* INODE_HAS_* */
	uint32_t spare;
};

/* One change, as the next process needs it after a crash (H14). */
struct outcopy {
	/* This struct is stored in shared memory that survives a crash, so its
	 * layout is fixed. */
	struct outcopy_head {
		/* The position of the change's command among all commands of
		 * the delegation, from 0. Merged changes have the same
		 * position. */
		uint64_t part;
		uint64_t new_ino;
		int64_t ts_ns;
		struct outrights rights;
	} head;
	struct bytes image; /* the encoded command */
};

struct outbox {
	size_t batch_bytes; /* the capacity of new batches */
	/* The session that is named in the commands. */
	uint64_t session;
	/* Oldest first. New parts go into the last batch. */
	struct outbatch *batches;
	size_t bytes;
	struct deposit *deposits; /* oldest first */
	size_t deposit_bytes;
	uint64_t next_part;
	uint8_t *image; /* a scratch buffer for encoding commands */
	/* The latest write. It is in no batch yet, so that following writes can
	 * be merged into it. */
	struct outwrite {
		uint8_t *data;
		size_t bytes; /* 0 if there is no such write */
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
	const struct command *command; /* its session and seq are not set */
	uint64_t new_ino;
	struct outrights rights; /* the permissions of new_ino */
	int64_t ts_ns;
	uint64_t change;
	int64_t raw_ns;
	/* If window_bytes is not 0, the write may be merged with others, up to
	 * the next file offset that is a multiple of window_bytes. If the
	 * merged write is longer than inline_bytes_max, its data is sent ahead
	 * of the batch (a deposit). */
	size_t window_bytes;
	size_t inline_bytes_max;
	/* Called with a copy of the change before the change is added. Returns
	 * false if there is no room for the copy. May be NULL. */
	bool (*save)(void *ctx, const struct outcopy *copy);
	void *save_ctx;
};

/* Returns false if memory runs out. */
bool outbox_init(struct outbox *outbox, uint64_t session);
void outbox_fini(struct outbox *outbox);

/* Returns NOMEM if the change could not be added. */
RFS_MUST_USE enum rfs_err outbox_add(struct outbox *outbox,
				     const struct outchange *change);

/* After a crash of the mount, adds a change that the old process has saved. The
 * change gets the number 0. Its command keeps its position among the
 * delegation's commands, copy->head.part.
 *
 * Before the first call, set outbox->next_part to the position of the first
 * saved change. Returns false if `copy` does not follow the previous copy, or
 * if memory runs out.
 */
RFS_MUST_USE bool outbox_restore(struct outbox *outbox,
				 const struct outcopy *copy);

/* Returns true if this write directly continues outbox->write, so that the two
 * can be merged. */
bool outbox_continues(const struct outbox *outbox,
		      const struct command *command);

/* Returns true if an unsent change creates, removes or moves this name, creates
 * `dir`, or changes the permissions of `dir`. This decodes all unsent commands.
 */
bool outbox_affects_name(const struct outbox *outbox, uint64_t dir,
			 struct bytes name);

bool outbox_is_empty(const struct outbox *outbox);

/* Returns the number of unsent changes. Merged changes count as one. */
uint64_t outbox_count(const struct outbox *outbox);

/* Returns true if the first batch is full, so that a further batch has been
 * begun. */
bool outbox_has_full(const struct outbox *outbox);

/* Returns true if outbox_next() has returned a batch that outbox_sent() has not
 * completely removed yet. */
bool outbox_has_begun(const struct outbox *outbox);

/* Returns the raw time at which the oldest change was made; 0 if the outbox is
 * empty. */
int64_t outbox_since(const struct outbox *outbox);

/* Puts the latest write into a batch, so that nothing more is merged into it.
 * Returns false if memory runs out. */
RFS_MUST_USE bool outbox_end_write(struct outbox *outbox);

/* Returns the first batch for sending, if it is full or if `all` is set. That
 * batch then takes no more commands. Returns NULL if there is nothing to send.
 * Also returns NULL while the first command waits for its deposit, which is
 * data that is sent ahead of the batch.
 *
 * While there are deposits, the latest write (outbox->write) stays out of the
 * batch, so that it can grow to a whole chunk.
 */
const struct outbatch *outbox_next(struct outbox *outbox, bool all);

/* Returns how much of the first batch to send: as many parts (commands) as fit
 * into limit.parts and limit.bytes, but at least one. The slice ends before the
 * first part whose deposit is not durable. */
struct outslice outbox_slice(const struct outbox *outbox,
			     struct outslice limit);

/* Call it when the first `parts` commands of the first batch are committed.
 * Removes those commands. Returns the number that identifies the last change in
 * them. */
uint64_t outbox_sent(struct outbox *outbox, uint32_t parts);

/* Call when the request of a deposit has ended. Marks the deposit as unsent,
 * and returns true. But if the outbox was freed meanwhile, frees *deposit and
 * returns false. */
RFS_MUST_USE bool outbox_take_back(struct deposit *deposit);

/* Marks the deposit as durable. Copies the chunk's id and hash from `receipt`,
 * the node's answer, into the deposit's write command. Returns CORRUPT if the
 * receipt is malformed. */
RFS_MUST_USE enum rfs_err outbox_deposited(struct outbox *outbox,
					   struct deposit *deposit,
					   struct bytes receipt);

/* Marks all durable deposits as unsent, because the cluster no longer accepts
 * their receipts. */
void outbox_void_deposits(struct outbox *outbox);

#endif
