/* The record of what programs did and saw under delegations, and its checks.
 *
 * Each change leaves a mark that stays: a name, an owner, a group, four bytes
 * of content. A last reading of all objects then tells which changes took
 * effect. Events are ordered by a counter, so the order is that of true time.
 *
 * stale-read: a read misses no change that took effect, and that was
 * acknowledged or seen before the read began (H1, H7, H8). Others may miss a
 * change until it arrives in a late batch.
 *
 * needless-loss: the first change that a late batch loses is fenced, or another
 * client has changed its object (H12).
 *
 * fenced: no fenced change is applied in another session (H13).
 *
 * phantom: no read shows a change that was refused, or shows one twice.
 *
 * durable: a change that the cluster acknowledged, or that another client saw,
 * took effect.
 *
 * prefix: after a held change is lost, no later change takes effect that ended
 * before the mount knew of the loss (H3). Nor does a write through a
 * description that was open on the same file, or one of the writer before it
 * has had an error on that file (F11).
 *
 * synced: no fsync of an inode that a lost change had changed succeeds, until
 * an fsync of that inode has failed. On a description that was open, none
 * succeeds at all. The whole mount, whose fsync and unmount answer for every
 * change, fails once on each description (H9).
 *
 * spared: a loss makes no change fail that begins later, except such a write,
 * and no fsync of an inode that the mount has not changed under a hold (H9).
 */
#ifndef RAFTFS_TESTS_SIM_CLIENT_DELEG_HISTORY_H
#define RAFTFS_TESTS_SIM_CLIENT_DELEG_HISTORY_H

#include "client/lib/raftfs.h"
#include "client/mount/core/losses.h"
#include "tests/sim/world.h"

#define DELEG_OBJECTS_MAX 600u
#define DELEG_CHANGES_MAX 1500u
#define DELEG_SYNCS_MAX	  1000u
#define DELEG_APPENDS_MAX 24u /* to one object */

enum deleg_kind {
	DELEG_MAKE = 0, /* its number becomes the owner */
	DELEG_CHOWN,	/* its number becomes the group */
	DELEG_APPEND,	/* of its number */
	DELEG_MOVE,
	DELEG_REMOVE,
	DELEG_KINDS,
};

/* A file or directory with a name that no other has. */
struct deleg_object {
	char name[8];
	char new_name[8];
	uint64_t dir;
	uint64_t new_dir;
	bool is_dir;
	/* The only kind of change that follows; once, except for appends.
	 * MAKE: several clients compete for the name. */
	enum deleg_kind destiny;
	uint32_t later_count; /* of those changes */
	struct deleg_change *changes;
};

/* The place of a held change. Merged writes have the same. */
struct deleg_part {
	uint64_t hold;
	uint64_t index;
};

struct deleg_change {
	struct deleg_change *prev, *next; /* of its object */
	uint32_t number;		  /* from 1 */
	enum deleg_kind kind;
	const char *client;
	uint64_t begun, ended; /* UINT64_MAX: not yet, as the next two */
	uint64_t known;	       /* acknowledged or seen */
	uint64_t committed;    /* the same, and it cannot be lost */
	uint64_t missed;       /* when the last read began that missed it */
	const char *missed_by;
	enum rfs_err err; /* UNKNOWN until it has ended */
	bool was_held;
	const struct deleg_object *object;
	struct deleg_part part; /* if it was held */
	int32_t process;
	bool is_fenced;
	bool is_late;
	uint64_t missed_here; /* as missed, by its own client */
	uint64_t inos[2];     /* whose fsync must report its loss */
	uint64_t opened; /* the description of an append, as in deleg_sync */
	uint64_t losses_before, losses_after; /* that its mount knew of */
	enum { DELEG_UNSURE = 0, DELEG_PRESENT, DELEG_ABSENT } fate;
};

/* An fsync or an unmount that has succeeded, or has reported a loss. */
struct deleg_sync {
	const char *client;
	const struct deleg_object *object; /* NULL: ino is no object */
	uint64_t ino;			   /* LOSSES_ANY: the whole mount */
	uint64_t opened; /* the description; it tells them apart */
	uint64_t begun, ended;
	bool reported;
};

struct deleg_history {
	struct world *world;
	uint64_t clock;
	struct deleg_object objects[DELEG_OBJECTS_MAX];
	uint32_t object_count;
	struct deleg_change changes[DELEG_CHANGES_MAX];
	uint32_t change_count;
	struct deleg_sync syncs[DELEG_SYNCS_MAX];
	uint32_t sync_count;
};

static inline uint64_t deleg_history_now(struct deleg_history *history)
{
	return ++history->clock;
}

/* client: its name, always at the same address. There must be room. */
struct deleg_change *deleg_history_begin(struct deleg_history *history,
					 struct deleg_object *object,
					 enum deleg_kind kind,
					 const char *client);
void deleg_history_end(struct deleg_history *history,
		       struct deleg_object *object, struct deleg_change *change,
		       enum rfs_err err, bool was_held);

/* This part and the following ones go in late batches. */
void deleg_history_late(struct deleg_history *history, struct deleg_part first);

/* The part was applied in another session than that of its hold. */
void deleg_history_moved(const struct deleg_history *history,
			 struct deleg_part part);

/* A late batch has failed at this part, and not for a quota. */
void deleg_history_refused(const struct deleg_history *history,
			   struct deleg_part part, bool has_other_session);

/* A read that has ended now. */
struct deleg_read {
	struct deleg_object *object;
	const char *client;
	uint64_t begun;
	bool is_final; /* no change can take effect any more */
};

/* attr NULL: there is no such name. */
void deleg_history_saw_name(struct deleg_history *history,
			    const struct deleg_read *read,
			    const struct raftfs_attr *attr);
void deleg_history_saw_new_name(struct deleg_history *history,
				const struct deleg_read *read, bool found);
void deleg_history_saw_data(struct deleg_history *history,
			    const struct deleg_read *read, const uint8_t *data,
			    size_t bytes);

/* `ended` is set here. There must be room. */
void deleg_history_synced(struct deleg_history *history,
			  struct deleg_sync sync);

/* After the final read of each object. */
void deleg_history_check(struct deleg_history *history);

#endif
