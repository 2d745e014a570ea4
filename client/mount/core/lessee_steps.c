/* Chooses the mount's next request about its lease. The most urgent comes
 * first: ending the lease, returning inodes, checking the lease, asking for
 * inodes. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/mount/core/lessee_blocks.h"
#include "common/check.h"
#include "common/treehash.h"
#include "storaged/core/record/inode.h"

#define CONFIRM_NS (LEASES_TIMEOUT_NS / 5)
#define ASK_NS	   (50 * NS_PER_MS)
#define IDLE_NS	   (10 * NS_PER_SEC)
#define RETRY_NS   (100 * NS_PER_MS)
/* The pause after the cluster has refused to grant leases. */
#define REFUSED_NS (5 * NS_PER_SEC)

/* While programs work under a directory delegation, the mount needs few
 * commits. Requesting leases every ASK_NS would then add more commits than all
 * other work. So the mount requests them only every HELD_ASK_NS, or once
 * HELD_WANTS reads of attributes have lacked a lease. */
#define HELD_ASK_NS NS_PER_SEC
#define HELD_WANTS  1024u

/* After a recall, the mount leaves the writer some time before it requests the
 * inode again. If that time was too short, the mount doubles it. This is the
 * most doublings in a row, which gives 1.2 s. */
#define MISSED_TURNS_MAX 3u

/* A request lists its inodes as runs (ranges of inode numbers), and is filled
 * block by block. No further block is added once it has STEP_BLOCKS blocks, or
 * more than STEP_RUNS runs. That leaves room in the command for all runs of the
 * last block. */
#define STEP_BLOCKS (COMMAND_NUMBERS_MAX / LESSEE_BLOCK)
#define STEP_RUNS   (COMMAND_RUNS_MAX - LESSEE_BLOCK)

/* Dormant inodes are requested together with others only if a program has used
 * their block within this time. */
#define REGAIN_NS (3600 * NS_PER_SEC)

void lessee_heard(struct lessee *lessee)
{
	lessee->must_check = true;
}

/* --- dormant inodes (K17) --- */

/* A writer that has recalled the block needs time for its change. One that has
 * done so twice will probably go on. */
static bool is_quiet(const struct lessee_block *block, int64_t now_ns)
{
	return block->recalled_ino == 0 ||
	       now_ns >= block->recalled_ns + (block->is_busy ? LESSEE_QUIET_NS
							      : LESSEE_TURN_NS);
}

/* Returns how many more inodes are wanted. */
static size_t wake_block(struct lessee_block *block)
{
	size_t count = 0;

	for (size_t i = 0; i < LESSEE_WORDS; i++) {
		const uint64_t woken = block->dormant[i] & ~block->wanted[i] &
				       ~block->asked[i];

		block->wanted[i] |= woken;
		count += (size_t)__builtin_popcountll(woken);
	}
	return count;
}

/* Wants as many dormant inodes as one request takes. */
static void wake(struct lessee *lessee, struct lessee_block *first,
		 int64_t now_ns)
{
	struct lessee_block *block;
	size_t count = wake_block(first), block_count = 1;

	table_for_each (&lessee->blocks, block) {
		if (count > STEP_RUNS || block_count == STEP_BLOCKS)
			break;
		const size_t more =
			is_quiet(block, now_ns) &&
					now_ns < block->used_ns + REGAIN_NS
				? wake_block(block)
				: 0;

		count += more;
		block_count += more > 0;
	}
	lessee->wants = lessee->hurries = true;
}

bool lessee_regain(struct lessee *lessee, uint64_t ino, int64_t now_ns)
{
	struct lessee_block *block = lessee_block_of(lessee, ino);

	if (block == NULL || now_ns < lessee->resting_until_ns)
		return false;
	lessee_use(lessee, now_ns);
	block->used_ns = now_ns;
	if (lessee_bit(block->leased, ino))
		return now_ns >= lessee->confirmed_ns + LEASES_TIMEOUT_NS;
	if (!lessee_bit(block->dormant, ino) || !is_quiet(block, now_ns))
		return false;
	/* The end of a lease forgets what is wanted. */
	if (!lessee->must_end && !lessee_bit(block->asked, ino))
		wake(lessee, block, now_ns);
	return true;
}

/* --- what is due --- */

static bool has_grant(const struct lessee *lessee)
{
	return lessee->granted_count > 0 && lessee->naming[!lessee->phase] == 0;
}

/* Returns when the lease must next be confirmed; INT64_MAX if never. A lease
 * that nobody uses needs no confirmation. */
static int64_t check_ns(const struct lessee *lessee)
{
	if (lessee->must_check || has_grant(lessee))
		return INT64_MIN;
	return lessee->may_have &&
			       lessee->checked_ns <
				       lessee->used_ns + LEASES_TIMEOUT_NS * 3
		       ? lessee->checked_ns + CONFIRM_NS
		       : INT64_MAX;
}

static int64_t ask_ns(const struct lessee *lessee)
{
	if (!lessee->wants || lessee->granted_count > 0 ||
	    lessee->naming[!lessee->phase] > 0)
		return INT64_MAX;
	if (lessee->hurries)
		return INT64_MIN;
	const bool can_wait = lessee->used_ns < lessee->held_until_ns &&
			      !lessee->wants_block &&
			      lessee->want_count < HELD_WANTS;

	return lessee->asked_ns + (can_wait ? HELD_ASK_NS : ASK_NS);
}

static int64_t idle_ns(const struct lessee *lessee)
{
	return lessee->may_have && !lessee->is_idle ? lessee->used_ns + IDLE_NS
						    : INT64_MAX;
}

int64_t lessee_due_ns(const struct lessee *lessee)
{
	const int64_t checks_ns = check_ns(lessee);
	const int64_t asks_ns = ask_ns(lessee);
	const int64_t idles_ns = idle_ns(lessee);
	const int64_t due_ns = lessee->must_end || lessee->recalled_ino != 0
				       ? INT64_MIN
				       : MIN(checks_ns, MIN(asks_ns, idles_ns));

	return MAX(due_ns, lessee->resting_until_ns);
}

/* --- beginning a step --- */

/* Adds the inodes in the bitmap `bits` to the step, as runs of consecutive
 * numbers. The root always gets a run of its own, because a remote client's
 * root has another inode number in the cluster. */
static void add_runs(struct lessee_step *step, const struct lessee_block *block,
		     const uint64_t *bits, bool singly)
{
	const uint64_t first = block->number * LESSEE_BLOCK;

	for (uint64_t ino = MAX(first, 1); ino < first + LESSEE_BLOCK; ino++) {
		struct hold_run *last =
			&step->runs[MAX(step->run_count, 1) - 1];

		if (!lessee_bit(bits, ino))
			continue;
		if (!singly && step->run_count > 0 && last->last == ino - 1 &&
		    last->last != INODE_ROOT)
			last->last = ino;
		else
			step->runs[step->run_count++] =
				(struct hold_run){ino, ino};
	}
}

static void begin_ask(struct lessee *lessee, struct lessee_step *step)
{
	struct lessee_block *block;
	size_t block_count = 0;

	lessee->wants = false;
	lessee->want_count = 0;
	lessee->wants_block = false;
	table_for_each (&lessee->blocks, block) {
		if (!lessee_any(block->wanted))
			continue;
		if (step->run_count > STEP_RUNS ||
		    block_count++ == STEP_BLOCKS) {
			lessee->wants = true;
			break;
		}
		for (size_t i = 0; i < LESSEE_WORDS; i++) {
			block->wanted[i] &= ~block->leased[i];
			block->asked[i] |= block->wanted[i];
		}
		add_runs(step, block, block->wanted, lessee->singly);
		memset(block->wanted, 0, sizeof(block->wanted));
	}
	lessee->hurries &= lessee->wants;
	if (step->run_count == 0)
		return;
	step->kind = LESSEE_ASK;
	lessee->asked_ns = step->began_ns;
}

static void begin_check(struct lessee *lessee, struct lessee_step *step)
{
	step->kind = LESSEE_CHECK;
	lessee->must_check = false;
	lessee->checked_ns = step->began_ns;
	if (!has_grant(lessee))
		return;
	step->run_count = lessee->granted_count;
	memcpy(step->runs, lessee->granted,
	       step->run_count * sizeof(*step->runs));
	lessee->granted_count = 0;
}

/* Adds the block's inodes to `step`, which gives their lease back to the
 * cluster. Open files stay leased unless they were recalled. From now on,
 * replies do not let the kernel cache the inodes that are given back. */
static void give_up(struct lessee *lessee, struct lessee_block *block,
		    struct lessee_open open, struct lessee_step *step)
{
	uint64_t going[LESSEE_WORDS];

	memcpy(going, block->asked, sizeof(going));
	for (size_t i = 0; i < open.count; i++)
		if (open.inos[i] / LESSEE_BLOCK == block->number)
			lessee_clear(going, open.inos[i]);
	if (step->recalled_ino != 0 &&
	    step->recalled_ino / LESSEE_BLOCK == block->number)
		lessee_set(going, step->recalled_ino);
	for (size_t i = 0; i < LESSEE_WORDS; i++) {
		block->wanted[i] &= ~going[i];
		block->asked[i] &= ~going[i];
	}
	lessee->tick++;
	lessee_lose(lessee, block, going);
	if (block->is_busy)
		lessee_clear(block->dormant, block->recalled_ino);
	add_runs(step, block, going, false);
	step->kind = LESSEE_RETURN;
}

static void begin_end(struct lessee *lessee, struct lessee_step *step)
{
	lessee_reset(lessee);
	step->kind = LESSEE_END;
	step->began_tick = lessee->tick;
}

static void note_recall(struct lessee_block *block, uint64_t ino,
			int64_t now_ns)
{
	block->missed_turns =
		block->turn_is_missed && block->recalled_ino == ino
			? MIN(block->missed_turns + 1, MISSED_TURNS_MAX)
			: 0;
	block->turn_is_missed = false;
	block->is_busy = block->recalled_ino != 0 &&
			 now_ns < block->recalled_ns + 2 * LESSEE_QUIET_NS;
	block->recalled_ino = ino;
	block->recalled_ns = now_ns;
	block->returned_index = UINT64_MAX;
}

/* Writers may wait for further inodes besides the recalled one. This adds the
 * blocks of those inodes to `step`, so that their lease is given back too.
 * Otherwise a writer would need another recall for each block. */
static void give_up_awaited(struct lessee *lessee, struct lessee_open open,
			    struct lessee_step *step)
{
	const size_t count = MIN(lessee->awaited_count, STEP_BLOCKS - 1);

	for (size_t i = 0; i < count && step->run_count <= STEP_RUNS; i++) {
		const uint64_t ino = lessee->awaited[i];
		struct lessee_block *block = lessee_block_of(lessee, ino);

		if (block == NULL ||
		    block->number == step->recalled_ino / LESSEE_BLOCK)
			continue;
		note_recall(block, ino, step->began_ns);
		give_up(lessee, block, open, step);
	}
}

static void begin_return(struct lessee *lessee, struct lessee_open open,
			 struct lessee_step *step)
{
	struct lessee_block *block =
		lessee_block_of(lessee, lessee->recalled_ino);

	if (block == NULL) {
		begin_end(lessee, step);
		return;
	}
	step->recalled_ino = lessee->recalled_ino;
	note_recall(block, step->recalled_ino, step->began_ns);
	lessee->recalled_ino = 0;
	give_up(lessee, block, open, step);
	give_up_awaited(lessee, open, step);
}

static void begin_idle(struct lessee *lessee, struct lessee_open open,
		       struct lessee_step *step)
{
	struct lessee_block *block;
	size_t block_count = 0;

	if (open.count == 0) {
		begin_end(lessee, step);
		return;
	}
	table_for_each (&lessee->blocks, block) {
		const size_t before = step->run_count;

		if (before > STEP_RUNS || block_count == STEP_BLOCKS)
			return;
		if (lessee_any(block->asked))
			give_up(lessee, block, open, step);
		block_count += step->run_count > before;
	}
	lessee->is_idle = true;
	if (step->run_count == 0)
		step->kind = LESSEE_WAIT;
}

void lessee_next(struct lessee *lessee, int64_t now_ns, struct lessee_open open,
		 struct lessee_step *step)
{
	step->kind = LESSEE_WAIT;
	step->recalled_ino = 0;
	step->run_count = 0;
	step->began_ns = now_ns;
	step->began_tick = lessee->tick;
	if (now_ns < lessee_due_ns(lessee))
		step->kind = LESSEE_WAIT;
	else if (lessee->must_end)
		begin_end(lessee, step);
	else if (lessee->recalled_ino != 0)
		begin_return(lessee, open, step);
	else if (now_ns >= check_ns(lessee))
		begin_check(lessee, step);
	else if (now_ns >= ask_ns(lessee))
		begin_ask(lessee, step);
	else
		begin_idle(lessee, open, step);
	step->until_ns = lessee_due_ns(lessee);
}

/* --- ending a step --- */

static void asked(struct lessee *lessee, const struct lessee_step *step)
{
	lessee->may_have = true;
	lessee->granted_count = step->run_count;
	memcpy(lessee->granted, step->runs,
	       step->run_count * sizeof(*step->runs));
	lessee->phase = !lessee->phase;
}

static void adopt(struct lessee *lessee, struct hold_run run, uint64_t version)
{
	struct lessee_block *block = NULL;

	for (uint64_t ino = run.first; ino <= run.last; ino++) {
		struct lessee_slot *slot =
			&lessee->slots[treehash_inode(ino) % LESSEE_SLOTS];

		if (ino == run.first || ino % LESSEE_BLOCK == 0)
			block = lessee_block_of(lessee, ino);
		if (block == NULL || !lessee_bit(block->asked, ino))
			continue;
		lessee_set(block->leased, ino);
		block->granted_tick = lessee->tick;
		slot->since_index = MAX(slot->since_index, version);
	}
}

static void checked(struct lessee *lessee, const struct lessee_step *step,
		    const struct lessee_answer *answer)
{
	const bool is_broken =
		answer->number == 0 ||
		(lessee->number != 0 && answer->number != lessee->number);

	if (is_broken || (answer->recalled && answer->wanted == 0)) {
		lessee_reset(lessee);
		return;
	}
	lessee->number = answer->number;
	if (answer->recalled)
		lessee->recalled_ino = answer->wanted;
	else
		lessee->confirmed_ns = step->began_ns;
	lessee->awaited_count = MIN(answer->awaited_count, LEASES_AWAITED_MAX);
	for (size_t i = 0; i < lessee->awaited_count; i++)
		lessee->awaited[i] = answer->awaited[i];
	lessee->tick += answer->count > 0;
	for (size_t i = 0; i < answer->count; i++)
		adopt(lessee,
		      (struct hold_run){answer->stretches[2 * i],
					answer->stretches[2 * i + 1] - 1},
		      answer->versions[i]);
}

static void returned(struct lessee *lessee, const struct lessee_step *step,
		     const struct lessee_answer *answer)
{
	struct lessee_block *block =
		lessee_block_of(lessee, step->recalled_ino);

	if (step->recalled_ino != 0 && block != NULL)
		block->returned_index = answer->index;
	for (size_t i = 0; i < lessee->awaited_count; i++) {
		block = lessee_block_of(lessee, lessee->awaited[i]);
		if (block != NULL && block->returned_index == UINT64_MAX)
			block->returned_index = answer->index;
	}
	lessee->must_check = true;
}

/* Keeps only the blocks with dormant inodes, and none if they would leave the
 * next lease too little room. */
static void forget_blocks(struct lessee *lessee)
{
	const size_t count = table_count(&lessee->blocks);

	for (size_t i = 0; i < count; i++) {
		struct lessee_block *block = table_first(&lessee->blocks);

		if (count > LESSEE_BLOCKS_MAX / 2 ||
		    !lessee_any(block->dormant)) {
			table_remove(&lessee->blocks, block);
			free(block);
			continue;
		}
		CHECK(!lessee_any(block->leased));
		memset(block->wanted, 0, sizeof(block->wanted));
		memset(block->asked, 0, sizeof(block->asked));
		table_move_last(&lessee->blocks, block);
	}
}

/* Forgets the lease after a LESSEE_END. If lessee_reset() was called during
 * this step, another END is necessary, because a change with an unknown outcome
 * may take effect after this step's command. */
static void ended(struct lessee *lessee, const struct lessee_step *step)
{
	forget_blocks(lessee);
	lessee->may_have = lessee->must_check = false;
	lessee->wants = lessee->hurries = false;
	lessee->number = lessee->recalled_ino = 0;
	lessee->confirmed_ns = INT64_MIN / 2;
	lessee->must_end = lessee->reset_tick > step->began_tick;
}

static void failed(struct lessee *lessee, const struct lessee_step *step,
		   enum rfs_err err, int64_t now_ns)
{
	const bool is_refused = lessee_is_refusal(err);

	lessee->resting_until_ns =
		now_ns + (is_refused ? REFUSED_NS : RETRY_NS);
	if (is_refused && !lessee->may_have) {
		ended(lessee, step);
	} else if (step->kind == LESSEE_CHECK) {
		lessee->must_check = true;
	} else {
		lessee->may_have = true;
		lessee_reset(lessee);
	}
}

/* An inode has one chance to come back, so that programs do not wait again and
 * again for one that is held or removed. Only single inodes can be dormant. */
static void end_dormancy(struct lessee *lessee, const struct lessee_step *step)
{
	for (size_t i = 0; i < step->run_count; i++) {
		struct lessee_block *block =
			lessee_block_of(lessee, step->runs[i].first);

		if (block != NULL)
			lessee_clear(block->dormant, step->runs[i].first);
	}
}

void lessee_done(struct lessee *lessee, const struct lessee_step *step,
		 const struct lessee_answer *answer, int64_t now_ns)
{
	if (answer->err != RFS_ERR_OK)
		failed(lessee, step, answer->err, now_ns);
	else if (step->kind == LESSEE_END)
		ended(lessee, step);
	else if (lessee->must_end)
		lessee->may_have = true;
	else if (step->kind == LESSEE_ASK)
		asked(lessee, step);
	else if (step->kind == LESSEE_CHECK)
		checked(lessee, step, answer);
	else
		returned(lessee, step, answer);
	if (step->kind == LESSEE_CHECK)
		end_dormancy(lessee, step);
}
