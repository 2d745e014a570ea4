/* Chooses which past states of the tree ("moments") the default retention
 * window drops in order to get coarser (STORAGE.md, V14).
 *
 * The oldest moment stays, and so does each moment that alone shows the last
 * version of a deleted file. The search goes through the window in passes. Each
 * pass allows gaps four times as large between the moments that stay:
 *
 *	gaps up to 1/1024 of their age --> ... --> 1/4
 *
 * The caller stops as soon as the window is small enough.
 *
 * This code only reads, a little in each call. Its result is the data of a
 * COMMAND_THIN_WINDOW. That command names each moment together with its two
 * neighbours, and drops it only if both still exist. So two nodes that choose
 * at the same time cannot leave a larger gap than either intended.
 */
#ifndef RAFTFS_STORAGED_CORE_SNAPSHOT_THINNING_H
#define RAFTFS_STORAGED_CORE_SNAPSHOT_THINNING_H

#include "common/units.h"
#include "storaged/core/command.h"
#include "storaged/core/record/meta.h"

/* While there is room, only moments older than this are dropped. */
#define THINNING_DAY_NS (86400 * NS_PER_SEC)

enum thinning_reach {
	/* One pass over the moments before the last day, with gaps up to 1/64
	 * of their age. */
	THINNING_OLD,
	THINNING_GENTLY,  /* all passes over all moments */
	THINNING_AT_ONCE, /* only the last of these passes */
};

struct thinning {
	enum thinning_reach reach;
	/* This pass allows gaps up to the age shifted right by so many bits. */
	uint32_t age_shift;
	/* Log time of the last state that this pass has decided to keep; 0 at
	 * the start of a pass. */
	int64_t kept_ns;
	/* Log time of the last state that this pass has examined. */
	int64_t passed_ns;
	/* Log time of the state that is being searched for deleted files; 0 if
	 * none. That search continues at the inode next_ino. */
	int64_t searched_ns;
	uint64_t next_ino;
	uint32_t item_count;
	uint8_t items[COMMAND_THINNED_MAX * COMMAND_THINNED_BYTES];
};

enum thinning_result {
	THINNING_BUSY,	 /* call again */
	THINNING_CHOSEN, /* propose thinning_command() */
	THINNING_DONE,	 /* all remaining past states must stay */
};

void thinning_begin(struct thinning *thinning, enum thinning_reach reach);

/* Does one step of the search for past states to drop. Call it only while no
 * ended state is still being deleted. The database may change between two
 * calls. An error shows in kv->failed. */
enum thinning_result thinning_step(struct thinning *thinning, struct kv *kv,
				   const struct meta *meta);

/* Returns the command that drops the chosen past states. It points into
 * *thinning, and is valid until the next call. */
struct command thinning_command(const struct thinning *thinning);

/* Call it when the command from thinning_command() was applied. ended_count is
 * the number of past states that the command has dropped. It is lower than
 * intended if another node was faster; the search then repeats its present
 * pass. */
void thinning_applied(struct thinning *thinning, uint64_t ended_count);

/* Returns true if a pin keeps the retention window's oldest past state. */
bool thinning_is_pinned(struct kv *kv, const struct meta *meta);

/* Returns true if the retention window has only one past state left. */
bool thinning_is_last(struct kv *kv, const struct meta *meta);

/* Returns true if the retention window keeps a state of the tree that differs
 * from the present one. */
bool thinning_has_past(struct kv *kv, const struct meta *meta);

/* Chooses how to shorten the retention window, the period for which past states
 * are kept. Returns the log time at which the window should start. The window
 * then loses about its oldest sixteenth, and at least one past state. */
int64_t thinning_shortened_ns(struct kv *kv, const struct meta *meta);

#endif
