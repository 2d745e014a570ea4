/* Records what simulated programs did and saw, and checks the invariants below.
 * The mounts use directory delegations: they make changes locally, and send
 * them later in batches. A batch is "late" if the cluster has already broken
 * its delegation.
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
 * guarded-read: if a change was made under a delegation that guards, others
 * miss it only after the session of that delegation has ended (H25).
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
	/* creates the object, with the change's number as its uid */
	DELEG_MAKE = 0,
	DELEG_CHOWN,  /* sets the object's gid to the change's number */
	DELEG_APPEND, /* appends the change's number to the file */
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
	/* number of changes of the kind `destiny` after the creation */
	uint32_t later_count;
	struct deleg_change *changes;
};

/* Identifies a change that a mount made locally under a directory delegation.
 * `hold` is the delegation's id, and `index` is the change's position among
 * those that the mount sends for it. Writes that were merged share one
 * position. */
struct deleg_part {
	uint64_t hold;
	uint64_t index;
};

struct deleg_change {
	struct deleg_change *prev, *next; /* list of the object's changes */
	/* identifies the change; the first is 1 */
	uint32_t number;
	enum deleg_kind kind;
	const char *client;
	/* When the program's call began and ended. These two, `known` and
	 * `committed` are values of deleg_history_now(), or UINT64_MAX until
	 * the event happens. */
	uint64_t begun, ended;
	/* when the change was first acknowledged to its program, or seen by a
	 * read */
	uint64_t known;
	/* When the change was first acknowledged by the cluster, or seen by
	 * another client. From then on it must not be lost. */
	uint64_t committed;
	/* When the last read began that did not show this change; missed_by is
	 * that read's client. */
	uint64_t missed;
	const char *missed_by;
	/* the result of the program's call; UNKNOWN until it has ended */
	enum rfs_err err;
	bool was_held;
	const struct deleg_object *object;
	/* The change's delegation and its position there. Valid only if
	 * was_held, that is, if the mount made the change locally. */
	struct deleg_part part;
	bool is_late;
	/* The session of the change's delegation, if that delegation guards;
	 * otherwise 0. missed_early_by is a client that has missed the change
	 * while that session lived, or NULL. */
	uint64_t guardian;
	const char *missed_early_by;
	/* True if the change's data waits in the write cache of an open file.
	 * In `part`, only the delegation's id (`hold`) is then set. */
	bool is_cached;
	/* For an append: the file offset at which the final read found its
	 * data. */
	uint64_t offset;
	/* `rival` is a change by another client that was acknowledged while
	 * this change was still unsent; NULL if there is none. known_bytes is
	 * the size that the file had in the cluster at that time. A cached
	 * append was still unsent if its offset is at or beyond that size. */
	const struct deleg_change *rival;
	uint64_t known_bytes;
	enum { DELEG_UNSURE = 0, DELEG_PRESENT, DELEG_ABSENT } fate;
};

/* Records that a mount added the directory `dir` to its delegation `hold`, at
 * the history's time `when`. */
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

/* Records that a mount has begun to fail all calls, because the cluster refused
 * changes that it sent after its delegation was broken. */
struct deleg_stop {
	struct deleg_stop *prev, *next;
	const char *client;
	/* A value of deleg_history_now() from before the cluster ended the
	 * mount's delegation by force. */
	uint64_t since;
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

/* Records that a program begins a change of `object`, and returns the record.
 * `client` is the client's name. It is compared by address, so always pass the
 * same pointer. The history must have room for another change. */
struct deleg_change *deleg_history_begin(struct deleg_history *history,
					 struct deleg_object *object,
					 enum deleg_kind kind,
					 const char *client);
void deleg_history_end(struct deleg_history *history,
		       struct deleg_object *object, struct deleg_change *change,
		       enum rfs_err err, bool was_held);

/* Records that the change `first`, and all later changes of the same
 * delegation, are sent after the cluster has broken that delegation. */
void deleg_history_late(struct deleg_history *history, struct deleg_part first);

/* Records that the cluster has confirmed all changes of a delegation that come
 * before the change `next`. */
void deleg_history_arrived(struct deleg_history *history,
			   struct deleg_part next);

void deleg_history_took(struct deleg_history *history, uint64_t hold,
			uint64_t dir);

/* Returns true if `change` touches a directory that was added to the delegation
 * `hold` before the change began. */
bool deleg_history_meets(const struct deleg_history *history, uint64_t hold,
			 const struct deleg_change *change);

/* Records that `rival`, a change of another client, was acknowledged before
 * some delegated changes had reached the cluster. These are the change `first`,
 * and all later changes of the same delegation. */
void deleg_history_overtaken(struct deleg_history *history,
			     struct deleg_part first,
			     const struct deleg_change *rival);

/* Records that a mount has begun to fail all calls because its changes were
 * refused. This function sets stop.when. */
void deleg_history_stopped(struct deleg_history *history,
			   struct deleg_stop stop);

/* Describes a read that has just ended, for the deleg_history_saw_*()
 * functions. */
struct deleg_read {
	struct deleg_object *object;
	const char *client;
	uint64_t begun;
	/* This is the read at the end of the run, when no change can take
	 * effect any more. */
	bool is_final;
};

/* Records and checks the result of a lookup of the object's name. `attr` is
 * NULL if the name was not found. */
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

/* Checks the invariants over the whole history. Call it after the final read of
 * every object. */
void deleg_history_check(struct deleg_history *history);

#endif
