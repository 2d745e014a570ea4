/* The two shared pages as raftd uses them. */
#include "raftd/pages.h"

#include <stdlib.h>
#include <string.h>

#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/os/vmclock.h"
#include "shm/clockpage.h"
#include "shm/conspage.h"

struct pages {
	const struct clockpage *clock;
	uint32_t disruptions; /* last read: stays when the page goes */
	int64_t slept_ns;     /* as it was first read since the last suspend */
	int64_t paused_ns;    /* as it was last read */
	uint64_t vm_marker;   /* as it was last read */
	int64_t last_raw_ns;
	struct conspage *consensus;
	struct cons_sample written;
};

struct pages *pages_new(uint32_t node, uint64_t incarnation)
{
	struct pages *pages = calloc(1, sizeof(*pages));

	if (pages == NULL)
		return NULL;
	pages->written.node = node;
	pages->written.incarnation = incarnation;
	pages->slept_ns = clock_suspended_ns();
	pages->paused_ns = clock_paused_ns();
	pages->vm_marker = vmclock_marker();
	return pages;
}

void pages_set_clock(struct pages *pages, int fd)
{
	const void *map;

	page_unmap(pages->clock);
	pages->clock = NULL;
	if (page_map_reader(fd, CLOCKPAGE_MAGIC, CLOCKPAGE_VERSION, &map) !=
	    RFS_ERR_OK) {
		log_warn("pages: no clock page: continuing without cluster "
			 "time");
		return;
	}
	pages->clock = map;
}

enum rfs_err pages_set_consensus(struct pages *pages, int fd)
{
	void *map;
	enum rfs_err err = page_map_writer(fd, CONSPAGE_MAGIC, CONSPAGE_VERSION,
					   &map);

	if (err == RFS_ERR_OK)
		err = page_seal(fd);
	if (err != RFS_ERR_OK) {
		log_error("pages: no consensus page: %s", rfs_err_text(err));
		return err;
	}
	page_unmap(pages->consensus);
	pages->consensus = map;
	conspage_write(pages->consensus, &pages->written);
	return RFS_ERR_OK;
}

static bool clock_read(struct pages *pages, struct clock_sample *sample)
{
	enum rfs_err err;

	if (pages->clock == NULL)
		return false;
	err = clockpage_read(pages->clock, sample);
	/* The writer was caught in the middle. Once more, as the contract
	 * says, then do without. */
	if (err == RFS_ERR_BUSY)
		err = clockpage_read(pages->clock, sample);
	return err == RFS_ERR_OK;
}

/* Between a suspend and its notice by timesyncd the page's line is off by all
 * the time slept. */
static bool is_from_before_suspend(const struct clock_sample *sample,
				   int64_t slept_ns)
{
	return sample->slept_ns != 0 && slept_ns != 0 &&
	       slept_ns - sample->slept_ns > CLOCK_SLEEP_UNSEEN_NS;
}

void pages_now(struct pages *pages, struct raft_now *now)
{
	struct clock_sample sample;
	bool have = clock_read(pages, &sample);

	memset(now, 0, sizeof(*now));
	now->wall_ns = clock_wall_ns();
	now->raw_ns = clock_raw_ns();
	if (now->raw_ns < pages->last_raw_ns)
		now->raw_ns = pages->last_raw_ns;
	pages->last_raw_ns = now->raw_ns;
	/* After the raw clock, see clock_slept_ns(). */
	if (clock_suspended_since(pages->slept_ns))
		pages->slept_ns = clock_suspended_ns();
	const int64_t paused_ns = clock_paused_ns();

	/* A migration is a suspend of unknown length. So is a pause, because a
	 * false alarm must not move cluster time. Any change tells the core. */
	if (paused_ns != pages->paused_ns ||
	    vmclock_moved_since(pages->vm_marker)) {
		pages->paused_ns = paused_ns;
		pages->vm_marker = vmclock_marker();
		pages->slept_ns++;
	}
	now->slept_ns = pages->slept_ns;
	if (have)
		pages->disruptions = sample.disruptions;
	now->disruptions = pages->disruptions;
	if (!have || is_from_before_suspend(&sample, pages->slept_ns))
		return;
	if (clock_paused_since(&sample.pause, now->raw_ns) ||
	    vmclock_moved_since(sample.vm_marker))
		return;
	const struct interval utc = clock_sample_utc_at(&sample, now->raw_ns);

	if (!interval_is_empty(utc))
		now->utc_ns = utc.high_ns;
	now->cluster = clock_sample_at(&sample, now->raw_ns);
	if (interval_is_empty(now->cluster))
		return;
	now->usable = true;
	now->epoch = sample.epoch;
	now->drift_ppb = sample.drift_ppb;
	now->growth_ppb = sample.growth_ppb;
	now->exchange_ns = 2 * sample.part_delay_ns;
}

static bool says_the_same(const struct cons_sample *a,
			  const struct cons_sample *b)
{
	return a->term == b->term && a->role == b->role &&
	       a->leader == b->leader && a->lease_valid == b->lease_valid &&
	       a->lease_disruptions == b->lease_disruptions &&
	       a->lease_until_raw_ns == b->lease_until_raw_ns &&
	       a->lease_slept_ns == b->lease_slept_ns &&
	       a->commit_index == b->commit_index &&
	       a->last_index == b->last_index &&
	       a->limbo_index == b->limbo_index &&
	       a->lease_ns == b->lease_ns && a->epoch == b->epoch &&
	       a->has_clients == b->has_clients &&
	       a->budget_bytes_per_sec == b->budget_bytes_per_sec &&
	       a->budget_slows_writers == b->budget_slows_writers &&
	       a->catching_up == b->catching_up &&
	       a->epoch_raw_ns == b->epoch_raw_ns &&
	       a->epoch_ts_ns == b->epoch_ts_ns;
}

static void write(struct pages *pages, const struct cons_sample *sample)
{
	if (says_the_same(sample, &pages->written))
		return;
	pages->written = *sample;
	if (pages->consensus != NULL)
		conspage_write(pages->consensus, sample);
}

void pages_withdraw(struct pages *pages, const struct raft_view *view)
{
	struct cons_sample sample = pages->written;

	if (!sample.lease_valid || view->lease_valid)
		return;
	sample.lease_valid = false;
	write(pages, &sample);
}

void pages_publish(struct pages *pages, const struct raft_view *view)
{
	struct cons_sample sample = pages->written;

	sample.term = view->term;
	sample.role = (enum conspage_role)view->role;
	sample.leader = view->leader;
	sample.lease_valid = view->lease_valid;
	sample.lease_disruptions = view->lease_disruptions;
	sample.lease_until_raw_ns = view->lease_until_raw_ns;
	sample.lease_slept_ns = view->lease_slept_ns;
	sample.commit_index = view->commit_index;
	sample.last_index = view->received_index;
	sample.limbo_index = view->limbo_index;
	sample.lease_ns = view->lease.duration_ns;
	sample.has_clients = view->has_clients;
	sample.budget_bytes_per_sec = view->budget.bytes_per_sec;
	sample.budget_slows_writers = view->budget.slows_writers;
	sample.catching_up = view->catching_up;
	sample.epoch = view->epoch_hidden ? 0 : view->epoch;
	sample.epoch_raw_ns = view->epoch_raw_ns;
	sample.epoch_ts_ns = view->epoch_ts_ns;
	write(pages, &sample);
}

void pages_retire(struct pages *pages)
{
	struct cons_sample sample = pages->written;

	sample.lease_valid = false;
	sample.role = CONSPAGE_FOLLOWER;
	sample.leader = 0;
	sample.catching_up = false;
	write(pages, &sample);
}

void pages_free(struct pages *pages)
{
	if (pages == NULL)
		return;
	page_unmap(pages->clock);
	page_unmap(pages->consensus);
	free(pages);
}

_Static_assert(RAFT_SLEEP_UNSEEN_NS == CLOCK_SLEEP_UNSEEN_NS, "one limit");
_Static_assert((int)RAFT_LEADER == CONSPAGE_LEADER, "roles are one list");
_Static_assert((int)RAFT_CANDIDATE == CONSPAGE_CANDIDATE, "the same");
_Static_assert((int)RAFT_PRECANDIDATE == CONSPAGE_PRECANDIDATE, "the same");
