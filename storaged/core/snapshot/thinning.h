/* Chooses the moments that the default window loses when it is too large
 * (STORAGE.md, V14).
 *
 * The *worth* of a moment is the number of deleted files whose last version
 * only that moment shows. The choice goes through the window in passes, each
 * bolder than the one before:
 *
 *	steps up to 1/1024 of their age --> ... --> 1/4 --> any step that holds
 *	much overwritten data
 *
 * The first passes take only moments without worth. They are repeated for more
 * and more worth, up to that of the oldest moment. Then the oldest moment goes,
 * and all begins again. The caller stops as soon as the window is small enough.
 * It can also ask that all moments with worth stay.
 *
 * This code only reads, in short steps. Its result is the data of a
 * COMMAND_THIN_WINDOW. Each item names the neighbours that the choice relied
 * on, so the choices of two nodes cannot add up to one that neither has made.
 */
#ifndef RAFTFS_STORAGED_CORE_SNAPSHOT_THINNING_H
#define RAFTFS_STORAGED_CORE_SNAPSHOT_THINNING_H

#include "storaged/core/command.h"
#include "storaged/core/record/meta.h"

struct thinning {
	/* A step holds much overwritten data from so many bytes on. */
	uint64_t much_bytes;
	bool spares_worth; /* only moments without worth may go */

	/* The rest is zero at first. */
	bool knows_oldest;
	uint32_t oldest_worth;
	int64_t oldest_ns;	/* the moment that has this worth */
	int64_t second_ns;	/* its neighbour, on which that worth depends */
	uint32_t allowed_worth; /* of a moment that this pass takes */
	uint32_t boldness;	/* of this pass; 0: the finest steps */
	int64_t kept_ns;   /* the last moment that this pass keeps; 0: none */
	int64_t passed_ns; /* the last moment that this pass has judged */
	struct thinning_count {
		int64_t ts_ns; /* of the moment whose worth is being counted */
		uint64_t next_ino;
		uint32_t worth;
	} count;
	uint32_t item_count;
	uint8_t items[COMMAND_THINNED_MAX * COMMAND_THINNED_BYTES];
};

enum thinning_result {
	THINNING_BUSY,	 /* call again */
	THINNING_CHOSEN, /* propose thinning_command() */
	THINNING_LAST,	 /* the window has only one moment left */
	THINNING_SPARED, /* spares_worth allows no further choice */
};

/* No ended moment may still have undo records. The state may change between two
 * calls. A failure of the engine shows in kv->failed. */
enum thinning_result thinning_step(struct thinning *thinning, struct kv *kv,
				   const struct meta *meta);

/* It views *thinning, until the next call. */
struct command thinning_command(const struct thinning *thinning);

/* The command has ended so many moments. If another node was faster, the pass
 * begins again. */
void thinning_applied(struct thinning *thinning, uint64_t ended_count);

/* The window has only one moment left. */
bool thinning_is_last(struct kv *kv, const struct meta *meta);

/* The window shows a tree other than the present one. */
bool thinning_has_past(struct kv *kv, const struct meta *meta);

/* The stamp at which the window must begin to lose about its oldest quarter,
 * and at least one moment. */
int64_t thinning_shortened_ns(struct kv *kv, const struct meta *meta);

#endif
