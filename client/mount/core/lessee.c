/* Decides for which inodes the mount requests a lease, and which attributes the
 * kernel may cache. Also tracks the changes through this mount. */
#include "client/mount/core/lessee.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/mount/core/lessee_blocks.h"
#include "common/pastino.h"
#include "common/treehash.h"

#define SETTLE_NS (10 * NS_PER_MS)
/* The most blocks that one search for neighbouring inodes looks into. */
#define BESIDE_BLOCKS 32u

struct lessee *lessee_new(bool singly)
{
	struct lessee *lessee = calloc(1, sizeof(*lessee));

	if (lessee == NULL)
		return NULL;
	lessee->singly = singly;
	lessee->passed_ns = INT64_MIN / 2;
	lessee->confirmed_ns = lessee->asked_ns = INT64_MIN / 2;
	lessee->checked_ns = lessee->used_ns = INT64_MIN / 2;
	return lessee;
}

void lessee_free(struct lessee *lessee)
{
	struct lessee_block *block;

	if (lessee == NULL)
		return;
	table_for_each (&lessee->blocks, block)
		free(block);
	table_fini(&lessee->blocks);
	free(lessee);
}

/* --- choosing the inodes to request (K2) --- */

static struct lessee_block *need_block(struct lessee *lessee, uint64_t ino)
{
	struct lessee_block *block = lessee_block_of(lessee, ino);

	if (block != NULL || pastino_is(ino) || lessee->must_end)
		return block;
	if (table_count(&lessee->blocks) == LESSEE_BLOCKS_MAX) {
		lessee_reset(lessee);
		return NULL;
	}
	block = calloc(1, sizeof(*block));
	if (block == NULL)
		return NULL;
	block->number = ino / LESSEE_BLOCK;
	block->returned_tick = lessee->tick;
	if (table_add(&lessee->blocks, block, &block->in_table, &block->number))
		return block;
	free(block);
	return NULL;
}

static bool is_contested(const struct lessee_block *block,
			 const struct lessee_look *look,
			 const struct lessee_seen *seen)
{
	const int64_t pause_ns = block->recalled_ino == look->ino
					 ? LESSEE_QUIET_NS
					 : LESSEE_TURN_NS;

	return look->now_ns < block->recalled_ns + pause_ns ||
	       (seen->foreign_ns != 0 &&
		look->now_ns < seen->foreign_ns + LESSEE_QUIET_NS);
}

static void want(struct lessee *lessee, const struct lessee_look *look,
		 const struct lessee_seen *seen)
{
	struct lessee_block *block = need_block(lessee, look->ino);

	if (block == NULL)
		return;
	block->used_ns = look->now_ns;
	if (lessee_bit(block->leased, look->ino) ||
	    (block->recalled_ino != 0 && is_contested(block, look, seen)))
		return;
	if (block->recalled_ino != 0 || lessee->singly)
		lessee_set(block->wanted, look->ino);
	else
		memset(block->wanted, 0xff, sizeof(block->wanted));
	lessee->wants = true;
	lessee->want_count++;
	lessee->wants_block |= block->recalled_ino == 0 && !lessee->singly &&
			       !lessee_any(block->asked);
}

static const struct lessee_slot *slot_of(const struct lessee *lessee,
					 uint64_t hash)
{
	return &lessee->slots[hash % LESSEE_SLOTS];
}

void lessee_note_told(const struct lessee_look *look, struct lessee_seen *seen)
{
	seen->told_digest = look->digest;
	seen->told_ns = look->now_ns;
	seen->told_caller = look->caller;
}

/* Returns true if the kernel certainly has these values of the attributes (K8).
 * That is so if SETTLE_NS have passed since a reply that the kernel must take,
 * or if the thread of that reply has asked again. Versions cannot tell, because
 * a delegated change gets its version only after its reply. */
static bool is_settled(const struct lessee_look *look, struct lessee_seen *seen)
{
	if (look->digest == seen->told_digest) {
		if (look->caller != 0 && look->caller == seen->told_caller)
			seen->told_caller = -1;
		return seen->told_caller < 0 ||
		       look->now_ns >= seen->told_ns + SETTLE_NS;
	}
	if (look->is_getattr)
		lessee_note_told(look, seen);
	return false;
}

void lessee_note_held(struct lessee *lessee, int64_t now_ns)
{
	lessee->held_until_ns = now_ns + 2 * LEASES_TIMEOUT_NS;
}

bool lessee_see(struct lessee *lessee, const struct lessee_look *look,
		struct lessee_seen *seen)
{
	/* The kernel sends a GETATTR to check the permissions of a file that
	 * this mount has just created. That is no reason for a lease, because
	 * many such files are removed before anybody looks again. */
	const bool is_made = !seen->is_known && look->is_getattr &&
			     look->version == lessee->newest_index;

	if (!seen->is_known)
		*seen = (struct lessee_seen){.is_known = true,
					     .version = look->version,
					     .told_digest = look->digest,
					     .told_ns = INT64_MIN / 2};
	if (look->version > seen->version &&
	    look->version > slot_of(lessee, treehash_inode(look->ino))->index)
		seen->foreign_ns = look->now_ns;
	seen->version = look->version;
	lessee_use(lessee, look->now_ns);
	if (look->version == 0)
		lessee_note_held(lessee, look->now_ns);
	if (!is_made || look->version == 0)
		want(lessee, look, seen);
	return is_settled(look, seen) || look->version == 0;
}

bool lessee_want_listed(struct lessee *lessee, const struct lessee_look *look,
			const struct lessee_seen *seen)
{
	const struct lessee_block *block = need_block(lessee, look->ino);

	lessee_use(lessee, look->now_ns);
	if (block == NULL || lessee_bit(block->leased, look->ino) ||
	    look->now_ns < lessee->resting_until_ns ||
	    (look->now_ns < lessee->held_until_ns && !look->is_missed))
		return false;
	want(lessee, look, seen);
	return lessee_bit(block->wanted, look->ino);
}

void lessee_want_passed(struct lessee *lessee, const struct lessee_look *look)
{
	const struct lessee_block *block = lessee_block_of(lessee, look->ino);

	if (block == NULL || block->recalled_ino == 0 ||
	    lessee_bit(block->leased, look->ino) ||
	    (look->now_ns != lessee->passed_ns &&
	     look->now_ns < lessee->passed_ns + LESSEE_QUIET_NS))
		return;
	lessee_hurry(lessee, look);
	if (lessee_bit(block->wanted, look->ino))
		lessee->passed_ns = look->now_ns;
}

void lessee_hurry_wanted(struct lessee *lessee)
{
	lessee->hurries = lessee->wants;
}

void lessee_expect(struct lessee *lessee, uint64_t ino, int64_t now_ns)
{
	if (!lessee->singly)
		want(lessee,
		     &(struct lessee_look){.ino = ino, .now_ns = now_ns},
		     &(struct lessee_seen){.is_known = false});
}

void lessee_hurry(struct lessee *lessee, const struct lessee_look *look)
{
	struct lessee_block *block = need_block(lessee, look->ino);

	lessee_use(lessee, look->now_ns);
	if (block == NULL || lessee_bit(block->leased, look->ino))
		return;
	if (block->recalled_ino == look->ino &&
	    look->version <= block->returned_index) {
		if (look->now_ns <
		    block->recalled_ns +
			    (LESSEE_TURN_NS << block->missed_turns))
			return;
		block->turn_is_missed = true;
	}
	lessee_set(block->wanted, look->ino);
	lessee->wants = lessee->hurries = true;
}

/* --- letting the kernel cache attributes (K3) --- */

/* Returns the inode's block if the inode is leased, and the lease was confirmed
 * recently enough. Otherwise returns NULL. */
static struct lessee_block *trusted_block(const struct lessee *lessee,
					  uint64_t ino, int64_t now_ns)
{
	struct lessee_block *block = lessee_block_of(lessee, ino);

	return block != NULL && lessee_bit(block->leased, ino) &&
			       now_ns < lessee->confirmed_ns + LEASES_TIMEOUT_NS
		       ? block
		       : NULL;
}

int64_t lessee_left_ns(const struct lessee *lessee, uint64_t ino, uint64_t tick,
		       int64_t now_ns)
{
	const struct lessee_block *block = trusted_block(lessee, ino, now_ns);

	return block != NULL && block->granted_tick <= tick
		       ? lessee->confirmed_ns + LEASES_TIMEOUT_NS - now_ns
		       : 0;
}

bool lessee_has_kept(const struct lessee *lessee, uint64_t ino, uint64_t tick,
		     int64_t now_ns)
{
	const struct lessee_block *block = trusted_block(lessee, ino, now_ns);

	return block != NULL && block->returned_tick <= tick;
}

bool lessee_is_unchanged(const struct lessee *lessee, uint64_t hash,
			 uint64_t tick)
{
	const struct lessee_slot *slot = slot_of(lessee, hash);

	return slot->changing == 0 && slot->tick <= tick;
}

int64_t lessee_lend(struct lessee *lessee, const struct lessee_look *look)
{
	const int64_t left_ns =
		lessee_left_ns(lessee, look->ino, look->tick, look->now_ns);

	if (left_ns == 0 ||
	    !lessee_is_unchanged(lessee, treehash_inode(look->ino), look->tick))
		return 0;
	lessee_set(lessee_block_of(lessee, look->ino)->lent, look->ino);
	return left_ns;
}

bool lessee_is_taken(const struct lessee_seen *seen, int32_t caller,
		     int64_t now_ns)
{
	return (caller != 0 && caller == seen->lent_caller) ||
	       now_ns >= seen->lent_ns + LEASES_MARGIN_NS;
}

void lessee_note_lent(const struct lessee_look *look, struct lessee_seen *seen)
{
	seen->lent_caller = lessee_is_taken(seen, look->caller, look->now_ns)
				    ? look->caller
				    : 0;
	seen->lent_ns = look->now_ns;
}

bool lessee_proves(struct lessee *lessee, uint64_t ino, uint64_t hash,
		   uint64_t index, int64_t now_ns)
{
	const struct lessee_slot *inode = slot_of(lessee, treehash_inode(ino));

	return trusted_block(lessee, ino, now_ns) != NULL &&
	       index >= inode->since_index &&
	       slot_of(lessee, hash)->changing == 0 &&
	       index >= slot_of(lessee, hash)->index;
}

size_t lessee_leased_blocks(const struct lessee *lessee)
{
	const struct lessee_block *block;
	size_t count = 0;

	table_for_each (&lessee->blocks, block)
		count += lessee_any(block->leased);
	return count;
}

/* Returns the nearest block after or before this block number; NULL if there is
 * none. */
static const struct lessee_block *block_beside(const struct lessee *lessee,
					       uint64_t number, bool is_forward)
{
	const struct lessee_block *block, *nearest = NULL;

	table_for_each (&lessee->blocks, block)
		if (block->number != number &&
		    (block->number > number) == is_forward &&
		    (nearest == NULL ||
		     (block->number < nearest->number) == is_forward))
			nearest = block;
	return nearest;
}

size_t lessee_leased_beside(const struct lessee *lessee, uint64_t ino,
			    bool is_forward, uint64_t *inos, size_t max)
{
	const struct lessee_block *block = lessee_block_of(lessee, ino);
	size_t count = 0;

	for (size_t i = 0; i < BESIDE_BLOCKS && block != NULL; i++) {
		for (uint64_t k = 0; k < LESSEE_BLOCK && count < max; k++) {
			const uint64_t other =
				block->number * LESSEE_BLOCK +
				(is_forward ? k : LESSEE_BLOCK - 1 - k);

			if (other != ino && (other > ino) == is_forward &&
			    lessee_bit(block->leased, other))
				inos[count++] = other;
		}
		block = count < max ? block_beside(lessee, block->number,
						   is_forward)
				    : NULL;
	}
	return count;
}

/* --- making the kernel drop cached attributes (K5) --- */

uint64_t lessee_first_lent(const struct lessee *lessee, struct hold_run run)
{
	const struct lessee_block *block = NULL;

	for (uint64_t ino = run.first; ino <= run.last; ino++) {
		if (ino == run.first || ino % LESSEE_BLOCK == 0)
			block = lessee_block_of(lessee, ino);
		if (block != NULL && lessee_bit(block->lent, ino))
			return ino;
	}
	return 0;
}

void lessee_taken_back(struct lessee *lessee, uint64_t ino)
{
	struct lessee_block *block = lessee_block_of(lessee, ino);

	if (block != NULL)
		lessee_clear(block->lent, ino);
}

int64_t lessee_lapse_ns(const struct lessee *lessee)
{
	return lessee->confirmed_ns + LEASES_TIMEOUT_NS + LEASES_MARGIN_NS;
}

/* Each examined block moves to the table's end, so the next search goes on
 * where this one ends. */
bool lessee_lent_block(struct lessee *lessee, struct hold_run *run)
{
	for (size_t left = table_count(&lessee->blocks); left > 0; left--) {
		struct lessee_block *block = table_first(&lessee->blocks);

		table_move_last(&lessee->blocks, block);
		if (!lessee_any(block->lent))
			continue;
		run->first = block->number * LESSEE_BLOCK;
		run->last = run->first + LESSEE_BLOCK - 1;
		return true;
	}
	return false;
}

/* --- changes through this mount (K12) --- */

void lessee_change_begin(struct lessee *lessee, uint64_t hash)
{
	lessee->slots[hash % LESSEE_SLOTS].changing++;
}

void lessee_change_end(struct lessee *lessee, uint64_t hash, uint64_t index)
{
	struct lessee_slot *slot = &lessee->slots[hash % LESSEE_SLOTS];

	lessee->newest_index = MAX(lessee->newest_index, index);
	slot->changing--;
	slot->tick = ++lessee->tick;
	slot->index = lessee->newest_index;
}

void lessee_sent_batch(struct lessee *lessee, uint64_t index, bool is_last)
{
	lessee->newest_index = MAX(lessee->newest_index, index);
	for (size_t i = 0; i < LESSEE_SLOTS; i++)
		if (lessee->slots[i].tick > lessee->sent_tick)
			lessee->slots[i].index = lessee->newest_index;
	if (is_last)
		lessee->sent_tick = lessee->tick;
}

unsigned int lessee_naming_begin(struct lessee *lessee)
{
	lessee->naming[lessee->phase]++;
	return lessee->phase;
}

void lessee_naming_end(struct lessee *lessee, unsigned int phase)
{
	lessee->naming[phase]--;
}

void lessee_reset(struct lessee *lessee)
{
	struct lessee_block *block;

	lessee->reset_tick = ++lessee->tick;
	table_for_each (&lessee->blocks, block)
		lessee_lose(lessee, block, NULL);
	lessee->granted_count = 0;
	lessee->must_end = true;
}
