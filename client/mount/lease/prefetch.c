/* Chooses the inodes of a round, and sends its requests. */
#include "client/mount/lease/prefetch.h"

#include <stdlib.h>

#include "client/mount/base/condwait.h"

#define OP(name) DISTRIBUTED_FS__FILE_OP__OP_##name

#define ROUND_NS    (2 * NS_PER_SEC)
#define LOOKS_MAX   (APPETITE_ROUND_MAX * APPETITE_LOOKS)
#define REPLY_BYTES 128u /* besides the value */

static const DistributedFs__FileOp ops[PREFETCH_KINDS] = {
	[PREFETCH_FILES] = OP(READ),
	[PREFETCH_TARGETS] = OP(READLINK),
	[PREFETCH_XATTR_LISTS] = OP(LISTXATTR),
	[PREFETCH_XATTRS] = OP(GETXATTR),
};

struct round {
	struct leases *leases;
	struct raftfs fs;
	struct look_question question;
	size_t count_max, bytes_max;
	/* The kernel probably still has the files that it has read after this
	 * time. */
	int64_t kept_raw_ns;
	size_t looked, count, bytes;
	uint64_t inos[LOOKS_MAX];
	struct call calls[APPETITE_ROUND_MAX];
};

void prefetch_init(struct prefetch *prefetch, struct leases *leases)
{
	*prefetch = (struct prefetch){.leases = leases,
				      .lock = PTHREAD_MUTEX_INITIALIZER,
				      .ended = PTHREAD_COND_INITIALIZER};
}

static bool has_room(const struct round *round)
{
	return round->count < round->count_max &&
	       round->bytes < round->bytes_max &&
	       round->looked < round->count_max * APPETITE_LOOKS;
}

/* A leased inode is in no other session's delegation, so the request recalls
 * nothing. Nor does it wait for the object store. */
static void ask(struct round *round, uint64_t ino)
{
	const struct cache_prospect prospect = cache_prospect(
		round->leases->deps.cache, &round->fs, &round->question, ino);
	struct call *call = &round->calls[round->count];

	round->looked++;
	if (!prospect.is_wanted || prospect.is_kept ||
	    prospect.read_raw_ns > round->kept_raw_ns)
		return;
	const enum rfs_err err = look_prepare(&round->question, ino, call);

	call->takes_busy = true;
	if (round->question.op == OP(READ)) {
		call->request.length = prospect.bytes;
		call->request.no_wait = true;
	}
	if (err != RFS_ERR_OK ||
	    session_begin(&round->fs, call) != RFS_ERR_OK) {
		call_fini(call);
		return;
	}
	round->count++;
	round->bytes += prospect.bytes + REPLY_BYTES;
}

/* A snapshot has no lease, so all numbers next to the inode's are tried. */
static size_t find_beside(struct round *round, uint64_t ino, bool is_forward)
{
	size_t count = 0;

	if (pastino_is(ino)) {
		for (; count < LOOKS_MAX; count++)
			round->inos[count] = is_forward ? ++ino : --ino;
		return count;
	}
	leases_lock(round->leases);
	count = lessee_leased_beside(round->leases->lessee, ino, is_forward,
				     round->inos, LOOKS_MAX);
	leases_unlock(round->leases);
	return count;
}

static void ask_beside(struct round *round, uint64_t ino, bool is_forward)
{
	const size_t count =
		has_room(round) ? find_beside(round, ino, is_forward) : 0;

	for (size_t i = 0; i < count && has_room(round); i++)
		ask(round, round->inos[i]);
}

static void run_round(struct round *round, uint64_t ino)
{
	ask(round, ino);
	ask_beside(round, ino, true);
	ask_beside(round, ino, false);
	for (size_t i = 0; i < round->count; i++) {
		struct call *call = &round->calls[i];
		const enum rfs_err err = session_end(&round->fs, call);

		if (err == RFS_ERR_OK || err == RFS_ERR_NODATA)
			cache_keep_answer(round->leases->deps.cache, &round->fs,
					  &round->question, call);
		call_fini(call);
	}
}

/* Under the lock, which is given up meanwhile. If the kernel asks again for a
 * file that it once had, it has probably lost the file's neighbours too. */
static void fetch(struct prefetch *prefetch, struct appetite *appetite,
		  struct raftfs *fs, const struct look_question *question,
		  uint64_t ino, bool was_read)
{
	struct leases *leases = prefetch->leases;
	const int64_t began_raw_ns = clock_raw_ns();
	struct round *round = malloc(sizeof(*round));

	if (round == NULL)
		return;
	round->leases = leases;
	round->fs = session_within(fs, ROUND_NS);
	round->question = *question;
	round->count_max = appetite_round(appetite);
	round->bytes_max = appetite_link_bytes(&prefetch->link,
					       leases->deps.cache->bytes_max);
	round->kept_raw_ns = was_read ? appetite->began_ns : 0;
	round->looked = round->count = round->bytes = 0;
	prefetch->has_round = true;
	pthread_mutex_unlock(&prefetch->lock);
	run_round(round, ino);
	pthread_mutex_lock(&prefetch->lock);
	prefetch->has_round = false;
	pthread_cond_broadcast(&prefetch->ended);
	appetite_spend(appetite, round->looked, round->count);
	appetite_link_measure(&prefetch->link, round->bytes,
			      clock_raw_ns() - began_raw_ns, leases->trip_ns);
	free(round);
}

/* Returns true if a round was running. It may have brought the answer. */
static bool await_round(struct prefetch *prefetch)
{
	pthread_mutex_lock(&prefetch->lock);
	const bool had_round = prefetch->has_round &&
			       condwait_until(&prefetch->ended, &prefetch->lock,
					      clock_raw_ns() + ROUND_NS);

	pthread_mutex_unlock(&prefetch->lock);
	return had_round;
}

bool prefetch_values(struct prefetch *prefetch, struct raftfs *fs,
		     enum prefetch_kind kind, uint64_t ino, const char *name)
{
	const struct look_question question = {ops[kind], name};
	struct appetite *appetite = &prefetch->appetites[kind];

	if (prefetch->leases == NULL)
		return false;
	struct cache *cache = prefetch->leases->deps.cache;
	struct cache_prospect prospect =
		cache_prospect(cache, fs, &question, ino);

	if (prospect.is_wanted && !prospect.is_kept && await_round(prefetch))
		prospect = cache_prospect(cache, fs, &question, ino);
	if (!prospect.is_wanted)
		return false;
	pthread_mutex_lock(&prefetch->lock);
	appetite_note(appetite, ino, prospect.is_kept,
		      prefetch->leases->trip_ns, clock_raw_ns());
	const bool fetches = !prospect.is_kept && !prefetch->has_round &&
			     appetite_round(appetite) > 0;

	if (fetches)
		fetch(prefetch, appetite, fs, &question, ino,
		      prospect.read_raw_ns != 0);
	pthread_mutex_unlock(&prefetch->lock);
	return prospect.is_kept || fetches;
}
