/* Gets the node's shared pages, and reads them in the order that the lease
 * check needs. */
#include "client/mount/cache/nodepages.h"

#include <errno.h>
#include <poll.h>
#include <sched.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "client/lib/pages.h"
#include "client/lib/session.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/os/vmclock.h"
#include "common/units.h"
#include "shm/lease.h"

#define RETRY_MIN_MS 5
#define RETRY_MAX_MS 2000

void nodepages_init(struct nodepages *pages, struct raftfs *fs)
{
	memset(pages, 0, sizeof(*pages));
	pages->fs = fs;
	pages->wake_fd = -1;
	pthread_mutex_init(&pages->replacing, NULL);
	for (size_t i = 0; i <= NODEPAGES_STRIPES; i++)
		pthread_mutex_init(&pages->stripes[i].lock, NULL);
}

/* --- readers --- */

static struct nodepages_stripe *nearest_stripe(struct nodepages *pages)
{
	return &pages->stripes[(unsigned int)sched_getcpu() %
			       NODEPAGES_STRIPES];
}

static void want(struct nodepages *pages)
{
	const uint64_t one = 1;

	if (!atomic_exchange(&pages->wanted, true) && pages->wake_fd >= 0)
		(void)!write(pages->wake_fd, &one, sizeof(one));
}

/* raftd renews a lease while storaged asks for it, and storaged does so for its
 * readers (rule G6). So in the second half of a lease, a question now and then
 * goes to storaged though the answer is known. */
static bool must_renew(struct nodepages *pages, const struct lease_point *lease)
{
	if (lease->left_ns > lease->whole_ns / 2)
		return false;
	int64_t now_ns = clock_raw_ns();
	int64_t due_ns = pages->renew_raw_ns;

	return now_ns >= due_ns &&
	       atomic_compare_exchange_strong(&pages->renew_raw_ns, &due_ns,
					      now_ns + lease->whole_ns / 8);
}

static bool is_current(struct nodepages *pages, const struct nodepages_set *set)
{
	struct lease_point lease;

	/* It also fails if the node has a VMClock that this process lacks. */
	if (!lease_check(set->cons, set->clock, &lease)) {
		vmclock_retry();
		return false;
	}
	if (must_renew(pages, &lease))
		return false;
	return coherence_covers(set->coherence, lease.term, lease.read_index);
}

static bool is_replaced(const struct nodepages_set *set)
{
	return set->cons == NULL || page_is_superseded(set->cons) ||
	       page_is_superseded(set->clock);
}

bool nodepages_begin(struct nodepages *pages, struct nodepages_stripe **stripe)
{
	struct nodepages_stripe *mine = nearest_stripe(pages);

	pthread_mutex_lock(&mine->lock);
	if (mine->set.cons != NULL && is_current(pages, &mine->set)) {
		*stripe = mine;
		return true;
	}
	if (is_replaced(&mine->set))
		want(pages);
	nodepages_end(mine, false);
	return false;
}

void nodepages_end(struct nodepages_stripe *stripe, bool given)
{
	if (given)
		stripe->given++;
	else
		stripe->asked++;
	pthread_mutex_unlock(&stripe->lock);
}

void nodepages_note(struct nodepages *pages, bool given)
{
	struct nodepages_stripe *mine = nearest_stripe(pages);

	pthread_mutex_lock(&mine->lock);
	nodepages_end(mine, given);
}

struct nodepages_counts nodepages_count(struct nodepages *pages)
{
	struct nodepages_counts counts = {.given = 0};

	for (size_t i = 0; i < NODEPAGES_STRIPES; i++) {
		struct nodepages_stripe *stripe = &pages->stripes[i];

		pthread_mutex_lock(&stripe->lock);
		counts.given += stripe->given;
		counts.asked += stripe->asked;
		pthread_mutex_unlock(&stripe->lock);
	}
	return counts;
}

/* --- following the marks --- */

bool nodepages_is_marked(struct nodepages *pages, uint64_t hash, uint64_t since)
{
	struct nodepages_stripe *mine = nearest_stripe(pages);

	pthread_mutex_lock(&mine->lock);
	bool marked = mine->set.coherence != NULL &&
		      !coherence_same(mine->set.coherence, hash, since);

	pthread_mutex_unlock(&mine->lock);
	return marked;
}

bool nodepages_wait(struct nodepages *pages, uint32_t *turns,
		    int64_t timeout_ns)
{
	struct nodepages_stripe *last = &pages->stripes[NODEPAGES_STRIPES];
	uint32_t before = *turns;

	pthread_mutex_lock(&pages->replacing);
	pthread_mutex_lock(&last->lock);
	pthread_mutex_unlock(&pages->replacing);
	const struct coherence_page *page = last->set.coherence;

	if (page != NULL) {
		coherence_wait(page, before, timeout_ns);
		*turns = page->turns;
	}
	pthread_mutex_unlock(&last->lock);
	if (page == NULL)
		usleep((useconds_t)(timeout_ns / NS_PER_US));
	return *turns != before;
}

uint64_t nodepages_complete(struct nodepages *pages)
{
	struct nodepages_stripe *mine = nearest_stripe(pages);

	pthread_mutex_lock(&mine->lock);
	const struct coherence_page *page = mine->set.coherence;
	uint64_t index = page != NULL ? page->complete : 0;

	pthread_mutex_unlock(&mine->lock);
	return index;
}

int64_t nodepages_file_ns(struct nodepages *pages)
{
	struct nodepages_stripe *mine = nearest_stripe(pages);
	struct interval now = {.low_ns = 1, .high_ns = 0};
	struct clock_sample sample;
	int64_t file_ns = 0;

	pthread_mutex_lock(&mine->lock);
	if (mine->set.clock != NULL &&
	    clockpage_read(mine->set.clock, &sample) == RFS_ERR_OK &&
	    !vmclock_moved_since(sample.vm_marker)) {
		const int64_t raw_ns = clock_raw_ns();

		if (!clock_suspended_since(sample.slept_ns) &&
		    !clock_paused_since(&sample.pause, raw_ns))
			now = clock_sample_at(&sample, raw_ns);
	}
	if (!interval_is_empty(now) && mine->set.coherence != NULL)
		file_ns = coherence_file_ns(mine->set.coherence, now.high_ns);
	pthread_mutex_unlock(&mine->lock);
	return file_ns;
}

/* --- replacing them --- */

static void unmap(const struct nodepages_set *set)
{
	page_unmap(set->clock);
	page_unmap(set->cons);
	if (set->coherence != NULL)
		coherence_unmap(set->coherence);
}

void nodepages_use(struct nodepages *pages, const struct nodepages_set *set)
{
	struct nodepages_set old = pages->stripes[0].set;

	pthread_mutex_lock(&pages->replacing);
	for (size_t i = 0; i <= NODEPAGES_STRIPES; i++) {
		pthread_mutex_lock(&pages->stripes[i].lock);
		pages->stripes[i].set = *set;
		pthread_mutex_unlock(&pages->stripes[i].lock);
	}
	pthread_mutex_unlock(&pages->replacing);
	unmap(&old);
}

static enum rfs_err map(const struct pages *asked, struct nodepages_set *set)
{
	const int *fds = asked->fds;
	const void *clock = NULL;
	const void *cons = NULL;
	enum rfs_err err =
		page_map_reader(fds[DISTRIBUTED_FS__PAGE_KIND__PAGE_CLOCK],
				CLOCKPAGE_MAGIC, CLOCKPAGE_VERSION, &clock);

	if (err == RFS_ERR_OK)
		err = page_map_reader(
			fds[DISTRIBUTED_FS__PAGE_KIND__PAGE_CONSENSUS],
			CONSPAGE_MAGIC, CONSPAGE_VERSION, &cons);
	*set = (struct nodepages_set){.clock = clock, .cons = cons};
	if (err == RFS_ERR_OK)
		err = coherence_map(
			fds[DISTRIBUTED_FS__PAGE_KIND__PAGE_COHERENCE],
			&set->coherence);
	if (err != RFS_ERR_OK)
		unmap(set);
	return err;
}

static void forget_link(int *link)
{
	if (*link >= 0)
		close(*link);
	*link = -1;
}

/* *link: see pages_ask(); the old one is closed. */
static enum rfs_err fetch(struct nodepages *pages, int *link)
{
	struct nodepages_set set;
	struct pages asked;
	const struct belonging_mark mark =
		channel_mark(&pages->fs->shared->channel);
	enum rfs_err err = pages_ask(raftfs_endpoint(pages->fs), &mark, &asked);

	if (err != RFS_ERR_OK)
		return err;
	err = map(&asked, &set);
	if (err == RFS_ERR_OK && is_replaced(&set)) {
		unmap(&set);
		err = RFS_ERR_BUSY;
	}
	if (err == RFS_ERR_OK) {
		nodepages_use(pages, &set);
		forget_link(link);
		*link = asked.link;
		asked.link = -1;
	}
	pages_close(&asked);
	return err;
}

static void report(enum rfs_err err, enum rfs_err *reported)
{
	if (err == *reported)
		return;
	*reported = err;
	if (err == RFS_ERR_PERM)
		log_info("only root gets the node's shared pages: every look "
			 "asks the cluster");
}

/* Sleep until a reader wants other pages, or storaged has ended (true). */
static bool sleep_until_wanted(struct nodepages *pages, int link)
{
	struct pollfd fds[2] = {
		{.fd = pages->wake_fd, .events = POLLIN},
		{.fd = link, .events = POLLIN},
	};
	uint64_t count;

	while (!pages->wanted && !pages->stopping) {
		if (poll(fds, 2, -1) < 0 && errno != EINTR)
			return false;
		if (fds[0].revents & POLLIN)
			(void)!read(pages->wake_fd, &count, sizeof(count));
		if (fds[1].revents != 0)
			return true;
	}
	return false;
}

/* An idle mount asks nobody: after a failure, the next reader that wants pages
 * causes the next try. */
static void *run(void *arg)
{
	const struct nodepages_set none = {.clock = NULL};
	struct nodepages *pages = arg;
	enum rfs_err reported = RFS_ERR_OK;
	int retry_ms = RETRY_MIN_MS;
	int link = -1;

	while (!pages->stopping) {
		struct pollfd stop = {.fd = pages->wake_fd, .events = POLLIN};
		enum rfs_err err = fetch(pages, &link);

		report(err, &reported);
		if (err == RFS_ERR_OK) {
			retry_ms = RETRY_MIN_MS;
		} else {
			(void)poll(&stop, 1, retry_ms);
			retry_ms = 2 * retry_ms < RETRY_MAX_MS ? 2 * retry_ms
							       : RETRY_MAX_MS;
		}
		pages->wanted = false;
		if (sleep_until_wanted(pages, link)) {
			nodepages_use(pages, &none);
			forget_link(&link);
		}
	}
	forget_link(&link);
	return NULL;
}

void nodepages_start(struct nodepages *pages)
{
	pages->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (pages->wake_fd >= 0)
		pages->started =
			pthread_create(&pages->thread, NULL, run, pages) == 0;
	if (!pages->started)
		log_warn("cannot start a thread: every look asks the cluster");
}

void nodepages_fini(struct nodepages *pages)
{
	const struct nodepages_set none = {.clock = NULL};

	pages->stopping = true;
	pages->wanted = false;
	want(pages);
	if (pages->started)
		pthread_join(pages->thread, NULL);
	if (pages->wake_fd >= 0)
		close(pages->wake_fd);
	nodepages_use(pages, &none);
	for (size_t i = 0; i <= NODEPAGES_STRIPES; i++)
		pthread_mutex_destroy(&pages->stripes[i].lock);
	pthread_mutex_destroy(&pages->replacing);
}
