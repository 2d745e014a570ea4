/* Chooses which past states of the tree ("moments") the default retention
 * window drops when it takes too much space (STORAGE.md, V14).
 *
 * The *worth* of a moment is the number of deleted files whose last version
 * only that moment shows. The search goes through the window in passes. Each
 * pass is bolder: it allows larger gaps ("steps") between the moments that
 * stay.
 *
 *	steps up to 1/1024 of their age --> ... --> 1/4 --> any step that holds
 *	much overwritten data
 *
 * The first passes take only moments without worth. The passes are repeated
 * with a rising limit of worth, up to the worth of the oldest moment. Then the
 * oldest moment goes, and the search begins again. The caller stops as soon as
 * the window is small enough. It can also ask that all moments with worth stay.
 *
 * This code only reads, a little in each call. Its result is the data of a
 * COMMAND_THIN_WINDOW. That command names each moment together with its two
 * neighbours, and drops it only if both still exist. So two nodes that choose
 * at the same time cannot leave a larger gap than either intended.
 */
#ifndef RAFTFS_STORAGED_CORE_SNAPSHOT_THINNING_H
#define RAFTFS_STORAGED_CORE_SNAPSHOT_THINNING_H

#include "storaged/core/command.h"
#include "storaged/core/record/meta.h"

struct thinning {
	/* The search for past states to drop runs in passes. In the last pass,
	 * a state qualifies if it keeps more than this many bytes of
	 * overwritten data. */
	uint64_t much_bytes;
	/* If true, a past state is never dropped if it is the only one that
	 * shows the last version of some deleted file. The number of such files
	 * is the state's "worth". */
	bool spares_worth;

	/* The remaining fields are initially zero. */
	bool knows_oldest;
	uint32_t oldest_worth;
	/* Log time of the past state that was the oldest one when oldest_worth
	 * was counted. */
	int64_t oldest_ns;
	/* Log time of the second oldest past state when oldest_worth was
	 * counted. If that state is dropped, oldest_worth must be counted
	 * again. */
	int64_t second_ns;
	/* This pass drops a state only if at most this many deleted files would
	 * be lost with it. */
	uint32_t allowed_worth;
	/* The number of this pass, from 0. Later passes allow larger gaps
	 * between states. */
	uint32_t boldness;
	/* Log time of the last state that this pass has decided to keep; 0 at
	 * the start of a pass. */
	int64_t kept_ns;
	/* Log time of the last state that this pass has examined. */
	int64_t passed_ns;
	struct thinning_count {
		/* Log time of the state whose deleted files are being counted;
		 * 0 if none. */
		int64_t ts_ns;
		uint64_t next_ino;
		uint32_t worth;
	} count;
	uint32_t item_count;
	uint8_t items[COMMAND_THINNED_MAX * COMMAND_THINNED_BYTES];
};

enum thinning_result {
	THINNING_BUSY,	 /* call again */
	THINNING_CHOSEN, /* propose thinning_command() */
	/* The retention window has only one past state left. */
	THINNING_LAST,
	/* No further past state may be dropped, because the caller has set
	 * spares_worth to keep the last versions of deleted files. */
	THINNING_SPARED,
};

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

/* Returns true if the retention window has only one past state left. */
bool thinning_is_last(struct kv *kv, const struct meta *meta);

/* Returns true if the retention window keeps a state of the tree that differs
 * from the present one. */
bool thinning_has_past(struct kv *kv, const struct meta *meta);

/* Chooses how to shorten the retention window, the period for which past states
 * are kept. Returns the log time at which the window should start. The window
 * then loses about its oldest quarter, and at least one past state. */
int64_t thinning_shortened_ns(struct kv *kv, const struct meta *meta);

#endif
