/* Keeps the waiting requests, and runs the rounds. */
#include "client/mount/lease/gate.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "client/lib/session.h"
#include "client/mount/base/fuse_compat.h"
#include "client/mount/delegation/deleg.h"
#include "common/check.h"
#include "common/list.h"
#include "common/os/pool.h"
#include "common/pastino.h"

#define ROUND_THREADS 4u
/* A lookup costs as much as so many names of a listing. */
#define LOOKUP_COST 64u
/* No file has this name, so its drop only waits for the directory's lock. */
#define NO_NAME "/"

/* Only a round that began after a request came counts for it.
 *
 *	NEW ---> IN_ROUND ---> CHECKED: the request passes
 *	           |  ^
 *	    failed v  | a round for a later request
 *	         UNCHECKED
 *
 * lent_names_wait_anew() leads from every state to NEW. In every state, the
 * request passes once the names have expired. */
enum waiter_state {
	WAITER_NEW = 0,
	WAITER_IN_ROUND,
	WAITER_CHECKED,
	WAITER_UNCHECKED,
};

struct gate_waiter {
	struct gate_waiter *prev, *next;
	struct lent_dir *dir;
	struct lent_waiter rule;
	struct raftfs_attr attr;
	enum waiter_state state;
	gate_answer *answer;
	void *request;
};

struct gate_round {
	struct pool_task task;
	struct lent_dir *dir;
	struct lessee_look look; /* of the directory */
	uint64_t name_count;	 /* that it had then */
	bool compares;		 /* false: only an own change is waited for */
};

static void set_state(struct gate_waiter *waiter, enum waiter_state state)
{
	static const unsigned int moves[] = {
		[WAITER_NEW] = 1u << WAITER_IN_ROUND,
		[WAITER_IN_ROUND] =
			1u << WAITER_CHECKED | 1u << WAITER_UNCHECKED,
		[WAITER_CHECKED] = 0,
		[WAITER_UNCHECKED] = 1u << WAITER_IN_ROUND,
	};

	CHECK(state == WAITER_NEW || (moves[waiter->state] & 1u << state));
	waiter->state = state;
}

void gate_wake(struct leases *leases)
{
	if (leases->waiters != NULL)
		(void)worker_thread_wake(&leases->gatekeeper);
}

bool gate_pass(const struct lend *lend, const struct raftfs_attr *attr,
	       pid_t caller, gate_answer *answer, void *request)
{
	struct leases *leases = lend->leases;
	struct gate_waiter *waiter = NULL;

	if (!leases->is_enabled || !S_ISDIR(attr->mode))
		return true;
	leases_lock(leases);
	const struct lent_now now = leases_now();
	const struct lessee_look look = {.tick = lend->tick,
					 .ino = attr->ino,
					 .version = attr->version,
					 .now_ns = now.lease_ns};
	struct lent_dir *dir =
		lent_names_gate(&leases->names, &look, caller, now);

	if (dir != NULL && (waiter = malloc(sizeof(*waiter))) != NULL) {
		*waiter = (struct gate_waiter){
			.dir = dir,
			.rule = lent_names_wait(&leases->names, dir, &look,
						now),
			.attr = *attr,
			.answer = answer,
			.request = request,
		};
		DL_APPEND(leases->waiters, waiter);
	}
	gate_wake(leases);
	leases_unlock(leases);
	if (dir != NULL && waiter == NULL)
		answer(request, NULL);
	return dir == NULL;
}

/* --- comparing names: by the cache, by lookups or by a listing --- */

struct suspect {
	const char *name;
	uint64_t ino; /* in the kernel; 0: absent */
	uint64_t number;
	bool is_known;
	uint64_t true_ino;
};

struct suspects {
	uint64_t dir;
	struct suspect *all; /* followed by the texts */
	size_t count;
	size_t unknown_count;
};

/* Under the lock. False: out of memory. */
static bool gather(const struct lent_dir *dir, struct suspects *suspects)
{
	const struct lent_name *name;
	size_t bytes = (dir->count + 1) * sizeof(*suspects->all);

	DL_FOREACH (dir->names, name)
		bytes += strlen(name->text) + 1;
	suspects->all = malloc(bytes);
	if (suspects->all == NULL)
		return false;
	char *text = (char *)&suspects->all[dir->count];

	DL_FOREACH (dir->names, name) {
		suspects->all[suspects->count++] = (struct suspect){
			.name = text, .ino = name->ino, .number = name->number};
		text = stpcpy(text, name->text) + 1;
	}
	suspects->unknown_count = suspects->count;
	return true;
}

static void learn(struct suspects *suspects, struct suspect *suspect,
		  uint64_t ino)
{
	suspect->is_known = true;
	suspect->true_ino = ino;
	suspects->unknown_count--;
}

static void recall_known(struct leases *leases, struct suspects *suspects)
{
	for (size_t i = 0; i < suspects->count; i++) {
		uint64_t ino;

		if (cache_known_name(leases->deps.cache, suspects->dir,
				     suspects->all[i].name, &ino))
			learn(suspects, &suspects->all[i], ino);
	}
}

static enum rfs_err look_up(struct leases *leases, struct raftfs *fs,
			    struct suspects *suspects)
{
	for (size_t i = 0; i < suspects->count; i++) {
		struct suspect *suspect = &suspects->all[i];
		struct raftfs_attr attr;
		enum rfs_err err;

		if (suspect->is_known)
			continue;
		if (!deleg_lookup(leases->deps.deleg, fs, suspects->dir,
				  suspect->name, &attr, &err))
			err = cache_lookup(leases->deps.cache, fs,
					   suspects->dir, suspect->name, &attr);
		if (err != RFS_ERR_OK && err != RFS_ERR_NOENT)
			return err;
		learn(suspects, suspect, err == RFS_ERR_OK ? attr.ino : 0);
	}
	return RFS_ERR_OK;
}

static int name_order(const void *a, const void *b)
{
	return strcmp(((const struct suspect *)a)->name,
		      ((const struct suspect *)b)->name);
}

/* No listing shows the entrance to the snapshots. */
static void learn_absences(struct suspects *suspects)
{
	for (size_t i = 0; i < suspects->count; i++) {
		struct suspect *suspect = &suspects->all[i];

		if (!suspect->is_known &&
		    strcmp(suspect->name, PASTINO_TOP_NAME) != 0)
			learn(suspects, suspect, 0);
	}
}

/* Only a listing of one page proves that a name is absent. A longer one may
 * miss a name that is renamed meanwhile, so such names still need a lookup. */
static enum rfs_err list(struct raftfs *fs, struct suspects *suspects)
{
	struct raftfs_page page = {.end = false};
	uint64_t cookie = 0;

	qsort(suspects->all, suspects->count, sizeof(*suspects->all),
	      name_order);
	for (bool end = false; !end; raftfs_page_free(&page)) {
		const bool is_first = cookie == 0;
		const enum rfs_err err =
			raftfs_readdir(fs, suspects->dir, cookie, false, &page);

		if (err != RFS_ERR_OK)
			return err;
		for (size_t i = 0; i < page.count; i++) {
			const struct suspect key = {
				.name = page.entries[i].name};
			struct suspect *found =
				bsearch(&key, suspects->all, suspects->count,
					sizeof(key), name_order);

			if (found != NULL && !found->is_known)
				learn(suspects, found, page.entries[i].ino);
			cookie = page.entries[i].cookie;
		}
		end = page.end;
		if (is_first && end)
			learn_absences(suspects);
	}
	return RFS_ERR_OK;
}

static bool compare(struct leases *leases, struct raftfs *fs,
		    struct suspects *suspects, uint64_t name_count)
{
	const bool is_delegated = deleg_has(leases->deps.deleg, suspects->dir);

	if (!is_delegated)
		recall_known(leases, suspects);
	if (!is_delegated &&
	    suspects->unknown_count > 1 + name_count / LOOKUP_COST)
		(void)list(fs, suspects);
	return look_up(leases, fs, suspects) == RFS_ERR_OK;
}

static void drop_changed(struct leases *leases, const struct suspects *suspects)
{
	for (size_t i = 0; i < suspects->count; i++) {
		const struct suspect *suspect = &suspects->all[i];

		if (!suspect->is_known || suspect->true_ino == suspect->ino)
			continue;
		fuse_compat_drop_name(leases->deps.session, suspects->dir,
				      suspect->name);
		leases_lock(leases);
		lent_names_dropped(&leases->names, suspects->dir, suspect->name,
				   suspect->number);
		leases_unlock(leases);
	}
}

/* Without the lock. Blocks for the cluster, and for the directory's lock.
 * False: the names could not be compared. */
static bool check_names(struct leases *leases, struct raftfs *fs,
			const struct gate_round *round)
{
	struct lent_dir *dir = round->dir;
	struct suspects suspects = {.dir = dir->ino};

	leases_lock(leases);
	const uint64_t numbers = leases->names.numbers;
	const bool is_shut = dir->shut_until_raw_ns != 0;
	bool done = !round->compares || gather(dir, &suspects);

	leases_unlock(leases);
	if (is_shut)
		fuse_compat_drop_name(leases->deps.session, dir->ino, NO_NAME);
	if (round->compares && done) {
		done = compare(leases, fs, &suspects, round->name_count);
		drop_changed(leases, &suspects);
	}
	free(suspects.all);
	leases_lock(leases);
	lent_names_was_free(dir, numbers);
	if (round->compares && done)
		lent_names_checked(&leases->names, dir, &round->look, numbers);
	leases_unlock(leases);
	return done;
}

/* --- rounds --- */

static void run_round(void *ctx, struct pool_task *task)
{
	struct leases *leases = ctx;
	struct gate_round *running = (struct gate_round *)task;
	struct raftfs brief = session_within(leases->deps.fs, LEASES_LAPSE_NS);
	const bool done = check_names(leases, &brief, running);
	struct gate_waiter *waiter;

	leases_lock(leases);
	/* A directory has one round at a time. */
	DL_FOREACH (leases->waiters, waiter)
		if (waiter->dir == running->dir &&
		    waiter->state == WAITER_IN_ROUND)
			set_state(waiter,
				  done ? WAITER_CHECKED : WAITER_UNCHECKED);
	running->dir->has_round = false;
	lent_names_leave(&leases->names, running->dir);
	gate_wake(leases);
	leases_unlock(leases);
	free(running);
}

/* For all that wait at this gate. Without a round they pass by the clock. */
static void start_round(struct leases *leases, struct lent_dir *dir)
{
	struct gate_round *round = calloc(1, sizeof(*round));
	struct gate_waiter *waiter;

	if (leases->rounds == NULL)
		leases->rounds = pool_new(ROUND_THREADS, run_round, leases);
	if (round == NULL || leases->rounds == NULL) {
		free(round);
		return;
	}
	round->dir = dir;
	DL_FOREACH (leases->waiters, waiter) {
		if (waiter->dir != dir)
			continue;
		if (waiter->state != WAITER_CHECKED)
			set_state(waiter, WAITER_IN_ROUND);
		round->look = waiter->rule.look;
		round->name_count = waiter->attr.size;
		round->compares |= waiter->rule.doubts;
	}
	dir->has_round = true;
	dir->users++;
	pool_append(leases->rounds, &round->task);
}

/* --- the gatekeeper --- */

static void answer_all(struct gate_waiter *list, bool passes)
{
	struct gate_waiter *waiter;

	while ((waiter = DL_SHIFT(list)) != NULL) {
		waiter->answer(waiter->request, passes ? &waiter->attr : NULL);
		free(waiter);
	}
}

static void move_waiter(struct leases *leases, struct gate_waiter *waiter,
			struct gate_waiter **list)
{
	DL_DELETE(leases->waiters, waiter);
	lent_names_leave(&leases->names, waiter->dir);
	DL_APPEND(*list, waiter);
}

static int64_t keep_gates(void *ctx)
{
	struct leases *leases = ctx;
	struct gate_waiter *waiter, *next, *passing = NULL;
	int64_t due_raw_ns = INT64_MAX;

	leases_lock(leases);
	const struct lent_now now = leases_now();

	DL_FOREACH_SAFE (leases->waiters, waiter, next) {
		if (lent_names_wait_anew(&leases->names, waiter->dir,
					 &waiter->rule))
			set_state(waiter, WAITER_NEW);
		const int64_t pass_raw_ns = lent_names_pass_raw_ns(
			&leases->names, waiter->dir, &waiter->rule, now);

		if (waiter->state == WAITER_CHECKED ||
		    pass_raw_ns <= now.raw_ns) {
			move_waiter(leases, waiter, &passing);
			continue;
		}
		due_raw_ns = MIN(due_raw_ns, pass_raw_ns);
		if (waiter->state == WAITER_NEW && !waiter->dir->has_round)
			start_round(leases, waiter->dir);
	}
	leases_unlock(leases);
	answer_all(passing, true);
	return due_raw_ns == INT64_MAX ? -1 : due_raw_ns - now.raw_ns;
}

void gate_init(struct leases *leases)
{
	worker_thread_init(&leases->gatekeeper, keep_gates, leases);
}

void gate_stop(struct leases *leases)
{
	struct gate_waiter *failing = NULL;

	if (!leases->is_enabled)
		return;
	worker_thread_stop(&leases->gatekeeper);
	leases_lock(leases);
	while (leases->waiters != NULL)
		move_waiter(leases, leases->waiters, &failing);
	leases_unlock(leases);
	answer_all(failing, false);
}

void gate_fini(struct leases *leases)
{
	pool_free(leases->rounds);
	leases->rounds = NULL;
}
