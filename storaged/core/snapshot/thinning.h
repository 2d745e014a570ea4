/* Chooses the moments that the default window loses when it is too large
 * (STORAGE.md, V14).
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
 * This code only reads, in short steps. Its result is the data of a
 * COMMAND_THIN_WINDOW. Each item names the neighbours that the choice relied
 * on, so the choices of two nodes cannot add up to one that neither has made.
 */
#ifndef RAFTFS_STORAGED_CORE_SNAPSHOT_THINNING_H
#define RAFTFS_STORAGED_CORE_SNAPSHOT_THINNING_H

#include "storaged/core/command.h"
#include "storaged/core/record/meta.h"

struct thinning {
	/* A step that holds more overwritten data than this may be removed by
	 * the boldest pass. */
	uint64_t much_bytes;
	bool spares_worth; /* only moments without worth may go */

	/* The remaining fields are initially zero. */
	bool knows_oldest;
	uint32_t oldest_worth;
	int64_t oldest_ns; /* stamp of the moment with oldest_worth */
	/* stamp of the next moment, on which oldest_worth depends */
	int64_t second_ns;
	uint32_t allowed_worth; /* the highest worth that this pass removes */
	/* number of this pass; 0 has the finest steps */
	uint32_t boldness;
	/* stamp of the last moment that this pass keeps, or 0 */
	int64_t kept_ns;
	/* stamp of the last moment that this pass has examined */
	int64_t passed_ns;
	struct thinning_count {
		int64_t ts_ns; /* the moment whose worth is being counted */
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

/* Does one step of the search. Call it only while no ended moment still has
 * undo records. The state may change between two calls. An error shows in
 * kv->failed. */
enum thinning_result thinning_step(struct thinning *thinning, struct kv *kv,
				   const struct meta *meta);

/* Returns the command for the chosen moments. It points into *thinning, and is
 * valid until the next call. */
struct command thinning_command(const struct thinning *thinning);

/* Reports how many moments the command has ended. If those are fewer than were
 * chosen, because another node was faster, the pass begins again. */
void thinning_applied(struct thinning *thinning, uint64_t ended_count);

/* Returns true if the window has only one moment left. */
bool thinning_is_last(struct kv *kv, const struct meta *meta);

/* Returns true if the window shows a tree other than the present one. */
bool thinning_has_past(struct kv *kv, const struct meta *meta);

/* Returns the new start of the window, as a stamp, that drops about its oldest
 * quarter and at least one moment. */
int64_t thinning_shortened_ns(struct kv *kv, const struct meta *meta);

#endif
