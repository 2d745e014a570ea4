/* The record of what programs did and saw under delegations, and its checks.
 *
 * Each change leaves a mark that stays: a name, an owner, a group, four bytes
 * of content. A last reading of all objects then tells which changes took
 * effect. Events are ordered by a counter, so the order is that of true time.
 *
 * went-back: no read misses a change that its own mount had acknowledged or
 * shown before, whatever becomes of that change (F50).
 *
 * stale-read: a read misses no change that took effect, and that was
 * acknowledged or seen before the read began (H1, H7, H8). Others may miss a
 * change until it arrives in a late batch, or leaves the cache of its file.
 *
 * phantom: no read shows a change that was refused, or shows one twice.
 *
 * durable: a change that the cluster acknowledged, or that another client saw,
 * took effect.
 *
 * prefix: after a delegated change is lost, no later change of its mount takes
 * effect (H3, F50).
 *
 * synced: after any change is lost, no fsync or unmount of its mount succeeds.
 *
 * overtaken: if another client's change in a delegated directory is
 * acknowledged and takes effect, the delegation's unsent changes never do
 * (H13).
 *
 * needless-stop: a late batch is refused only if another client has changed a
 * directory of its delegation, or something in it (H12).
 */
#ifndef RAFTFS_TESTS_SIM_CLIENT_DELEG_HISTORY_H
#define RAFTFS_TESTS_SIM_CLIENT_DELEG_HISTORY_H

#include "client/lib/raftfs.h"
#include "tests/sim/world.h"

#define DELEG_DIRS	  4u
#define DELEG_OBJECTS_MAX 600u
#define DELEG_CHANGES_MAX 1500u
#define DELEG_APPENDS_MAX 24u /* the most appends to one object */

enum deleg_kind {
	DELEG_MAKE = 0, /* the change's number becomes the owner */
	DELEG_CHOWN,	/* the change's number becomes the group */
	DELEG_APPEND,	/* appends the change's number */
	DELEG_MOVE,
	DELEG_REMOVE,
	DELEG_KINDS,
};

/* A file or directory. No two objects have the same name. */
struct deleg_object {
	char name[8];
	char new_name[8];
	uint64_t dir;
	uint64_t new_dir;
	bool is_dir;
	/* The only kind of change that the object gets after its creation. That
	 * change happens once, except for appends. MAKE means that several
	 * clients compete to create the name. */
	enum deleg_kind destiny;
	uint32_t later_count; /* number of those later changes */
	struct deleg_change *changes;
};

/* A delegated change's delegation, and the number of its part there. Writes
 * that were merged share one part. */
struct deleg_part {
	uint64_t hold;
	uint64_t index;
};

struct deleg_change {
	struct deleg_change *prev, *next; /* list of the object's changes */
	uint32_t number;		  /* from 1 */
	enum deleg_kind kind;
	const char *client;
	/* These and the next two are times of the history's clock; UINT64_MAX
	 * until the event happens. */
	uint64_t begun, ended;
	uint64_t known; /* when it was first acknowledged or seen */
	/* When it was first acknowledged by the cluster, or seen by another
	 * client. From then on it must not be lost. */
	uint64_t committed;
	/* The start of the last read that missed the change. */
	uint64_t missed;
	const char *missed_by;
	enum rfs_err err; /* UNKNOWN until it has ended */
	bool was_held;
	const struct deleg_object *object;
	struct deleg_part part; /* valid if was_held */
	bool is_late;
	/* True if the data waits in an open file's cache. Only part.hold is set
	 * then. */
	bool is_cached;
	uint64_t offset; /* Where the final read found this append. */
	/* Another client's change that was acknowledged while this one was
	 * unsent. Cached data counts as unsent if it lies at or beyond
	 * known_bytes, the file's size in the cluster at that time. */
	const struct deleg_change *rival;
	uint64_t known_bytes;
	enum { DELEG_UNSURE = 0, DELEG_PRESENT, DELEG_ABSENT } fate;
};

/* A directory that a mount has acquired. */
struct deleg_taking {
	struct deleg_taking *prev, *next;
	uint64_t hold;
	uint64_t dir;
	uint64_t when;
};

/* An fsync or an unmount that has succeeded. */
struct deleg_sync {
	struct deleg_sync *prev, *next;
	const char *client;
	uint64_t begun;
};

/* A late batch that has stopped its mount. */
struct deleg_stop {
	struct deleg_stop *prev, *next;
	const char *client;
	uint64_t since; /* A time at which the delegation had not lapsed yet. */
	uint64_t when;
	/* The delegation's directories; unused elements are 0. */
	uint64_t dirs[DELEG_DIRS];
};

struct deleg_history {
	struct world *world;
	uint64_t clock;
	struct deleg_object objects[DELEG_OBJECTS_MAX];
	uint32_t object_count;
	struct deleg_change changes[DELEG_CHANGES_MAX];
	uint32_t change_count;
	struct deleg_taking *takings;
	struct deleg_sync *syncs;
	struct deleg_stop *stops;
};

static inline uint64_t deleg_history_now(struct deleg_history *history)
{
	return ++history->clock;
}

/* `client` is the client's name. It is compared by address, so always pass the
 * same pointer. The history must have room for another change. */
struct deleg_change *deleg_history_begin(struct deleg_history *history,
					 struct deleg_object *object,
					 enum deleg_kind kind,
					 const char *client);
void deleg_history_end(struct deleg_history *history,
		       struct deleg_object *object, struct deleg_change *change,
		       enum rfs_err err, bool was_held);

/* This part and the following ones go in late batches. */
void deleg_history_late(struct deleg_history *history, struct deleg_part first);

/* The cluster has confirmed all parts before this one. */
void deleg_history_arrived(struct deleg_history *history,
			   struct deleg_part next);

void deleg_history_took(struct deleg_history *history, uint64_t hold,
			uint64_t dir);

/* Returns true if the delegation had taken a directory of the change before the
 * change began. */
bool deleg_history_meets(const struct deleg_history *history, uint64_t hold,
			 const struct deleg_change *change);

/* Record that `rival` was acknowledged while the cluster lacked the part
 * `first` and all later ones. */
void deleg_history_overtaken(struct deleg_history *history,
			     struct deleg_part first,
			     const struct deleg_change *rival);

/* This function sets stop.when. */
void deleg_history_stopped(struct deleg_history *history,
			   struct deleg_stop stop);

/* A read that has ended now. */
struct deleg_read {
	struct deleg_object *object;
	const char *client;
	uint64_t begun;
	bool is_final; /* no change can take effect any more */
};

/* attr is NULL if the read found no such name. */
void deleg_history_saw_name(struct deleg_history *history,
			    const struct deleg_read *read,
			    const struct raftfs_attr *attr);
void deleg_history_saw_new_name(struct deleg_history *history,
				const struct deleg_read *read, bool found);
void deleg_history_saw_data(struct deleg_history *history,
			    const struct deleg_read *read, const uint8_t *data,
			    size_t bytes);

void deleg_history_synced(struct deleg_history *history, const char *client,
			  uint64_t begun);

/* Call it after the final read of every object. */
void deleg_history_check(struct deleg_history *history);

#endif
