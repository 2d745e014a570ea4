/* The public reader of the clock page: one seqlock pass, one clock reading. */
#include "shm/rfsclock.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "common/list.h"
#include "common/os/clock.h"
#include "common/os/tsc.h"
#include "common/os/vmclock.h"
#include "common/units.h"
#include "shm/clockpage.h"
#include "shm/clockuse.h"
#include "shm/seqlock.h"

_Static_assert((int)RFSCLOCK_UNSYNCED == (int)CLOCK_UNSYNCED, "same values");
_Static_assert((int)RFSCLOCK_HOLDOVER == (int)CLOCK_HOLDOVER, "same values");
_Static_assert((int)RFSCLOCK_SYNCED == (int)CLOCK_SYNCED, "same values");
_Static_assert((int)RFSCLOCK_DISRUPTED == (int)CLOCK_DISRUPTED, "same values");

#define REOPEN_GAP_NS (100 * NS_PER_MS)
/* timesyncd writes once a second. An older sample may be on a page that no
 * successor could mark, because its file was removed first. */
#define ABANDONED_NS (2 * NS_PER_SEC)
/* A writer that was descheduled half-way gets the processor this often. */
#define BUSY_YIELDS 20
#define NAP_MAX_NS  (50 * NS_PER_MS)
/* Raw and TSC further apart than this: the page is of another raw clock (of
 * another machine or time namespace), and says nothing here. */
#define ALIEN_NS NS_PER_MS
#define CHECK_TRIES 3
/* Looking for a suspend costs more than a reading, so readings that follow one
 * another this closely share a look. That is enough: the kernel stops all
 * processes before it stops the clocks and starts them after, and what it does
 * in between, on the clock that still runs, takes longer. */
#define AWAKE_NS (100 * NS_PER_US)
/* In a virtual machine, readings share only for so long a look at the counter.
 * A pause takes more raw time: the hypervisor hands work from thread to thread
 * several times after it has stopped the guest and before it saves the clock,
 * and again after it has put the clock back. */
#define COUNTED_NS (5 * NS_PER_US)
/* Even the slowest counter needs no more than the shortest pause for these. */
#define AWAKE_CYCLES (PAUSE_GAP_MIN_NS / NS_PER_MS * PAUSE_KHZ_MIN)

/* Pages that were superseded: another thread may still be reading them. */
struct old_page {
	struct old_page *next;
	const struct clockpage *page;
};

/* No sample has this number: theirs have 32 bits. */
#define NO_SEQ UINT64_MAX

struct rfsclock {
	/* Until this process has examined the sample of that number: NO_SEQ.
	 * Both belong to `page`, and are withdrawn before it is replaced. */
	const struct clockpage *_Atomic page;
	_Atomic uint64_t line_seq; /* its TSC line agrees with raw here */
	_Atomic uint64_t raw_seq;  /* it has a bound, on our raw clock */

	_Atomic int64_t kept_asof_ns; /* of `kept` */
	/* The last look that found no suspend and no pause. */
	_Atomic int64_t awake_raw_ns;
	_Atomic uint64_t awake_cycles;
	/* Readings within quiet_ns after quiet_raw_ns need no look at all. */
	_Atomic int64_t quiet_raw_ns;
	uint64_t quiet_ns;
	atomic_bool use_tsc;
	atomic_bool alien;    /* raw is not the page's, says the TSC */
	pthread_mutex_t lock; /* of all below */
	struct clock_sample kept;     /* the last whole sample seen */
	bool has_kept;
	int64_t reopened_ns;
	struct stat file; /* of `page` */
	struct old_page *old;
	char *path;
};

/* -- one reading ---------------------------------------------------------
 *
 * Inlined, because a call or a division costs as much as the work.
 *
 * The clock is read before the page, so that the loads of the page overlap with
 * it. Either order is right: a sample holds for every instant from its asof
 * (its base) on, whenever it was written, and a younger one is turned down. The
 * caller has examined the sample of number `seq` once (quality, line): what
 * does not change while seq stands is not examined again.
 */

#define LIKELY(fact) __builtin_expect((fact), 1)

#define ALWAYS_INLINE static inline __attribute__((always_inline))

/* age * mult / 2^64, rounded down. */
ALWAYS_INLINE int64_t scaled(uint64_t age, uint64_t mult)
{
	return (int64_t)((unsigned __int128)age * mult >> 64);
}

ALWAYS_INLINE int64_t moved(int64_t age, int64_t mult)
{
	return (int64_t)((__int128)age * mult >> 64);
}

ALWAYS_INLINE void fill_rest(const struct clockpage *page,
			     struct rfsclock_interval *now)
{
	now->epoch = SEQLOCK_GET(page->epoch);
	now->quality = SEQLOCK_GET(page->quality);
	now->disruptions = SEQLOCK_GET(page->disruptions);
}

/* Read the line of sample number `seq` at `cycles`. False: *now is
 * undefined; there is another sample, or no line for this instant. */
ALWAYS_INLINE bool read_line(const struct clockpage *page, uint64_t seq,
			     uint64_t cycles, struct rfsclock_interval *now)
{
	if (!LIKELY(SEQLOCK_GET(page->seq) == seq))
		return false;

	uint64_t age = cycles - SEQLOCK_GET(page->tsc_base);
	int64_t middle_ns = SEQLOCK_GET(page->tsc_cluster_ns) +
			    scaled(age, SEQLOCK_GET(page->tsc_mult));
	int64_t half_ns = SEQLOCK_GET(page->tsc_half_ns) +
			  scaled(age, SEQLOCK_GET(page->tsc_growth));

	now->earliest_ns = middle_ns - half_ns;
	now->latest_ns = middle_ns + half_ns;
	fill_rest(page, now);
	/* A counter that went back is as good as one that ran away. */
	return LIKELY(age < SEQLOCK_GET(page->tsc_life)) &&
	       LIKELY(SEQLOCK_GET(page->seq) == seq);
}

/* The same at a reading of CLOCK_MONOTONIC_RAW, of a sample with a bound. */
ALWAYS_INLINE bool read_bounds(const struct clockpage *page, uint64_t seq,
			       const struct timespec *raw,
			       struct rfsclock_interval *now)
{
	/* Seconds are known before nanoseconds: whatever does not need the
	 * latter is put together apart. */
	int64_t second_ns = raw->tv_sec * NS_PER_SEC;
	int64_t rest_ns = raw->tv_nsec;

	if (!LIKELY(SEQLOCK_GET(page->seq) == seq))
		return false;

	int64_t asof_ns = SEQLOCK_GET(page->asof_ns);
	int64_t life_ns = SEQLOCK_GET(page->void_after_ns) - asof_ns;
	int64_t age_ns = second_ns - asof_ns + rest_ns;

	now->earliest_ns = second_ns + SEQLOCK_GET(page->low_ns) + rest_ns +
			   moved(age_ns, SEQLOCK_GET(page->low_mult));
	now->latest_ns = second_ns + SEQLOCK_GET(page->high_ns) + rest_ns +
			 moved(age_ns, SEQLOCK_GET(page->high_mult));
	fill_rest(page, now);
	/* A negative age is beyond any life, too. */
	return LIKELY((uint64_t)age_ns < (uint64_t)life_ns) &&
	       LIKELY(SEQLOCK_GET(page->seq) == seq);
}

/* -- opening and examining a page ---------------------------------------- */

/* EEXIST: the path still names *file. A mapped file keeps its inode number. */
static int map_path(const char *path, struct stat *file,
		    const struct clockpage **page)
{
	const void *map = NULL;
	struct stat found;
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	int err;

	if (fd < 0)
		return errno;
	if (fstat(fd, &found) != 0)
		err = EIO;
	else if (found.st_dev == file->st_dev && found.st_ino == file->st_ino)
		err = EEXIST;
	else
		err = rfs_err_errno(page_map_reader(fd, CLOCKPAGE_MAGIC,
						    CLOCKPAGE_VERSION, &map));
	if (err == 0)
		clockuse_mark(fd);
	close(fd);
	if (err != 0)
		return err;
	vmclock_watch_beside(path);
	*file = found;
	*page = map;
	return 0;
}

int rfsclock_open(const char *path, struct rfsclock **clock)
{
	struct rfsclock *made = calloc(1, sizeof(*made));
	const struct clockpage *page = NULL;
	int err;

	if (made == NULL)
		return ENOMEM;
	made->path = strdup(path);
	err = made->path != NULL ? map_path(path, &made->file, &page) : ENOMEM;
	if (err != 0) {
		free(made->path);
		free(made);
		return err;
	}
	atomic_init(&made->page, page);
	atomic_init(&made->line_seq, NO_SEQ);
	atomic_init(&made->raw_seq, NO_SEQ);
	atomic_init(&made->kept_asof_ns, INT64_MIN);
	atomic_init(&made->awake_raw_ns, INT64_MIN / 2);
	atomic_init(&made->quiet_raw_ns, INT64_MIN / 2);
	made->quiet_ns = clock_sees_pauses() ? COUNTED_NS : AWAKE_NS;
	atomic_init(&made->use_tsc, tsc_is_invariant());
	pthread_mutex_init(&made->lock, NULL);
	*clock = made;
	return 0;
}

void rfsclock_close(struct rfsclock *clock)
{
	if (clock == NULL)
		return;
	page_unmap(atomic_load(&clock->page));
	while (clock->old != NULL) {
		struct old_page *old = clock->old;

		LL_DELETE(clock->old, old);
		page_unmap(old->page);
		free(old);
	}
	pthread_mutex_destroy(&clock->lock);
	free(clock->path);
	free(clock);
}

/* Readings are examined again from here on. */
static void withdraw(struct rfsclock *clock)
{
	atomic_store(&clock->line_seq, NO_SEQ);
	atomic_store(&clock->raw_seq, NO_SEQ);
	atomic_store(&clock->kept_asof_ns, INT64_MIN);
}

static void replace_page(struct rfsclock *clock)
{
	struct old_page *old = malloc(sizeof(*old));
	const struct clockpage *page = NULL;

	if (old == NULL || map_path(clock->path, &clock->file, &page) != 0) {
		free(old);
		return;
	}
	old->page = atomic_load(&clock->page);
	LL_PREPEND(clock->old, old);
	withdraw(clock);
	atomic_store(&clock->page, page);
}

/* timesyncd was restarted. Until its new page is there the old one ages. */
static void reopen(struct rfsclock *clock)
{
	int64_t raw_ns = clock_raw_ns();

	if (pthread_mutex_trylock(&clock->lock) != 0)
		return; /* somebody is at it */
	if (raw_ns - clock->reopened_ns >= REOPEN_GAP_NS) {
		clock->reopened_ns = raw_ns;
		replace_page(clock);
	}
	pthread_mutex_unlock(&clock->lock);
}

/* A sample from the future is of another boot or time namespace. */
static bool is_abandoned(const struct clockpage *page, int64_t raw_ns)
{
	return (uint64_t)raw_ns - (uint64_t)SEQLOCK_GET(page->asof_ns) >
	       ABANDONED_NS;
}

static const struct clockpage *current_page(struct rfsclock *clock)
{
	const struct clockpage *page = atomic_load_explicit(
		&clock->page, memory_order_acquire);

	if (!page_is_superseded(page) && !is_abandoned(page, clock_raw_ns()))
		return page;
	reopen(clock);
	return atomic_load_explicit(&clock->page, memory_order_acquire);
}

/* By how much the line misses raw now; 0: not at all, as far as can be told.
 * raw is read before and after: an interruption only widens what is allowed. */
static int64_t apart_ns(const struct clock_tsc *tsc)
{
	int64_t least_ns = INT64_MAX;

	for (int i = 0; i < CHECK_TRIES && least_ns > 0; i++) {
		int64_t low_ns = clock_raw_ns() - tsc->error_ns;
		uint64_t age = (tsc_read() << tsc->shift) - tsc->base;
		int64_t high_ns = clock_raw_ns() + tsc->error_ns;
		int64_t at_ns = tsc->raw_ns + scaled(age, tsc->raw_mult);
		int64_t miss_ns = at_ns < low_ns  ? low_ns - at_ns :
				  at_ns > high_ns ? at_ns - high_ns :
						    0;

		if (age >= tsc->life)
			return INT64_MAX;
		if (miss_ns < least_ns)
			least_ns = miss_ns;
	}
	return least_ns;
}

/* A line is believed by this process once its own two clocks agree on it. */
static bool line_agrees(struct rfsclock *clock, const struct clock_tsc *tsc)
{
	int64_t miss_ns;

	if (tsc->life == 0 || !atomic_load(&clock->use_tsc))
		return false;
	miss_ns = apart_ns(tsc);
	if (miss_ns == INT64_MAX)
		return false; /* too old to tell anything */
	atomic_store(&clock->alien, miss_ns > ALIEN_NS);
	return miss_ns == 0;
}

static void examine(struct rfsclock *clock, const struct clock_sample *sample,
		    uint32_t seq)
{
	bool agrees = line_agrees(clock, &sample->tsc);
	bool bound = (sample->quality == CLOCK_SYNCED ||
		      sample->quality == CLOCK_HOLDOVER) &&
		     sample->void_after_ns > sample->asof_ns;
	bool alien = atomic_load(&clock->alien);

	atomic_store(&clock->line_seq, agrees && bound ? seq : NO_SEQ);
	atomic_store(&clock->raw_seq, bound && !alien ? seq : NO_SEQ);
}

/* Once per change of the page, not once per reading. */
static void keep(struct rfsclock *clock, const struct clockpage *page)
{
	struct clock_sample sample;
	uint32_t seq = SEQLOCK_GET(page->seq);

	if (pthread_mutex_trylock(&clock->lock) != 0)
		return;
	if (page == atomic_load(&clock->page) &&
	    clockpage_read(page, &sample) == RFS_ERR_OK &&
	    seqlock_read_end(&page->seq, seq)) {
		clock->kept = sample;
		clock->has_kept = true;
		atomic_store(&clock->kept_asof_ns, sample.asof_ns);
		examine(clock, &sample, seq);
	}
	pthread_mutex_unlock(&clock->lock);
}

static bool is_kept(struct rfsclock *clock, int64_t asof_ns)
{
	return atomic_load_explicit(&clock->kept_asof_ns,
				    memory_order_relaxed) == asof_ns;
}

/* The page cannot be read: its writer stands, or died, inside an update. */
static int last_kept(struct rfsclock *clock, const struct clockpage *page,
		     struct clock_sample *sample)
{
	int err = EAGAIN;

	for (int i = 0; i < BUSY_YIELDS; i++) {
		sched_yield();
		if (clockpage_read(page, sample) == RFS_ERR_OK)
			return 0;
	}
	pthread_mutex_lock(&clock->lock);
	if (clock->has_kept) {
		*sample = clock->kept;
		err = 0;
	}
	pthread_mutex_unlock(&clock->lock);
	return err;
}

static int read_sample(struct rfsclock *clock, struct clock_sample *sample)
{
	const struct clockpage *page = current_page(clock);
	enum rfs_err err = clockpage_read(page, sample);

	if (err == RFS_ERR_OK) {
		if (!is_kept(clock, sample->asof_ns))
			keep(clock, page);
		return 0;
	}
	return err == RFS_ERR_BUSY ? last_kept(clock, page, sample) :
				     rfs_err_errno(err);
}

static void fill_interval(struct rfsclock *clock, struct rfsclock_interval *now,
			  const struct clock_sample *sample, int64_t raw_ns)
{
	struct interval at = clock_sample_at(sample, raw_ns);
	bool slept = clock_suspended_since(sample->slept_ns) ||
		     clock_paused_since(&sample->pause, raw_ns) ||
		     vmclock_moved_since(sample->vm_marker);
	bool usable = !interval_is_empty(at) && !atomic_load(&clock->alien) &&
		      !slept;

	now->earliest_ns = usable ? at.low_ns : INT64_MIN;
	now->latest_ns = usable ? at.high_ns : INT64_MAX;
	now->epoch = sample->epoch;
	now->disruptions = sample->disruptions;
	/* A sample past its void_after still says SYNCED, and so does one from
	 * before a suspend or pause that timesyncd has not noticed yet. */
	if (slept)
		now->quality = RFSCLOCK_DISRUPTED;
	else if (usable || sample->quality == CLOCK_DISRUPTED)
		now->quality = (uint32_t)sample->quality;
	else
		now->quality = RFSCLOCK_UNSYNCED;
}

/* Whatever the page is like. */
static __attribute__((noinline)) int now_slowly(struct rfsclock *clock,
						struct rfsclock_interval *now)
{
	struct clock_sample sample = { .quality = CLOCK_UNSYNCED };
	int err = read_sample(clock, &sample);

	/* The page first: raw read afterwards is never before its asof. */
	fill_interval(clock, now, &sample, clock_raw_ns());
	return err;
}

/* The mark was of this page: neither was exchanged in between. */
static inline bool still(const struct rfsclock *clock,
			 const struct clockpage *page)
{
	return LIKELY(SEQLOCK_GET(clock->page) == page) &&
	       LIKELY(!SEQLOCK_GET(page->head.superseded));
}

static bool look_for_sleep(struct rfsclock *clock, const struct clockpage *page,
			   uint64_t seq, int64_t raw_ns, uint64_t cycles)
{
	const int64_t slept_ns = SEQLOCK_GET(page->slept_ns);
	const struct pause_mark mark = {
		.cycles = SEQLOCK_GET(page->pause_cycles),
		.raw_ns = SEQLOCK_GET(page->pause_raw_ns),
		.khz = SEQLOCK_GET(page->pause_khz),
	};

	/* Both must belong to the sample that was read. */
	if (SEQLOCK_GET(page->seq) != seq || clock_suspended_since(slept_ns) ||
	    clock_paused_since(&mark, raw_ns))
		return false;
	/* The portable reading has no other place for rare work. */
	if (is_abandoned(page, raw_ns) && current_page(clock) != page)
		return false;
	atomic_store_explicit(&clock->awake_raw_ns, raw_ns,
			      memory_order_relaxed);
	atomic_store_explicit(&clock->awake_cycles, cycles,
			      memory_order_relaxed);
	return true;
}

static __attribute__((noinline)) bool is_awake(struct rfsclock *clock,
					       const struct clockpage *page,
					       uint64_t seq, int64_t raw_ns)
{
	const uint64_t cycles = clock_sees_pauses() ? tsc_read_unordered() : 0;
	const bool has_looked =
		(uint64_t)(raw_ns - SEQLOCK_GET(clock->awake_raw_ns)) <
			AWAKE_NS &&
		cycles - SEQLOCK_GET(clock->awake_cycles) < AWAKE_CYCLES;

	if (!has_looked && !look_for_sleep(clock, page, seq, raw_ns, cycles))
		return false;
	atomic_store_explicit(&clock->quiet_raw_ns, raw_ns,
			      memory_order_relaxed);
	return true;
}

/* Raw stood still during a suspend or a pause: an age on it would be too short.
 * (The TSC either went on, and is right, or started again, and is beyond the
 * line.) */
static inline bool was_awake(struct rfsclock *clock,
			     const struct clockpage *page, uint64_t seq,
			     const struct timespec *raw)
{
	int64_t raw_ns = raw->tv_sec * NS_PER_SEC + raw->tv_nsec;
	int64_t looked_ns = SEQLOCK_GET(clock->quiet_raw_ns);

	return LIKELY((uint64_t)(raw_ns - looked_ns) < clock->quiet_ns) ||
	       is_awake(clock, page, seq, raw_ns);
}

static __attribute__((noinline)) int
confirm_marker(struct rfsclock *clock, const struct clockpage *page,
	       uint64_t seq, struct rfsclock_interval *now)
{
	/* The marker must belong to the sample that was read. */
	if (!vmclock_moved_since(SEQLOCK_GET(page->vm_marker)) &&
	    seqlock_read_end(&page->seq, (uint32_t)seq))
		return 0;
	return now_slowly(clock, now);
}

/* Ends each fast reading. After a migration neither raw nor the TSC is right. */
ALWAYS_INLINE int confirm(struct rfsclock *clock, const struct clockpage *page,
			  uint64_t seq, struct rfsclock_interval *now)
{
	return LIKELY(!vmclock_is_watched())
		       ? 0
		       : confirm_marker(clock, page, seq, now);
}

static int now_by_raw(struct rfsclock *clock, struct rfsclock_interval *now)
{
	struct timespec raw;

	clock_gettime(CLOCK_MONOTONIC_RAW, &raw);

	const struct clockpage *page = SEQLOCK_GET(clock->page);
	uint64_t seq = SEQLOCK_GET(clock->raw_seq);

	if (read_bounds(page, seq, &raw, now) && still(clock, page) &&
	    was_awake(clock, page, seq, &raw))
		return confirm(clock, page, seq, now);
	return now_slowly(clock, now);
}

/* Unshifted, a slow counter lies before the base of its line and comes here. So
 * the usual counters do not pay for the shift. */
static __attribute__((noinline)) int
now_by_slow_tsc(struct rfsclock *clock, uint64_t cycles,
		struct rfsclock_interval *now)
{
	const struct clockpage *page = SEQLOCK_GET(clock->page);
	uint64_t seq = SEQLOCK_GET(clock->line_seq);

	cycles <<= SEQLOCK_GET(page->tsc_shift) % 64;
	if (read_line(page, seq, cycles, now) && still(clock, page))
		return confirm(clock, page, seq, now);
	return now_by_raw(clock, now);
}

static inline __attribute__((always_inline)) int
now_at_once(struct rfsclock *clock, struct rfsclock_interval *now)
{
	if (SEQLOCK_GET(clock->line_seq) == NO_SEQ)
		return now_by_raw(clock, now);

	uint64_t cycles = tsc_read();
	const struct clockpage *page = SEQLOCK_GET(clock->page);
	uint64_t seq = SEQLOCK_GET(clock->line_seq);

	if (read_line(page, seq, cycles, now) && still(clock, page))
		return confirm(clock, page, seq, now);
	return now_by_slow_tsc(clock, cycles, now);
}

int rfsclock_now(struct rfsclock *clock, struct rfsclock_interval *now)
{
	return now_at_once(clock, now);
}

int rfsclock_ends(struct rfsclock *clock, struct rfsclock_interval *now)
{
	struct clock_sample sample = {.quality = CLOCK_UNSYNCED};
	int err = read_sample(clock, &sample);
	int64_t raw_ns = clock_raw_ns();
	struct interval ends = clock_sample_ends_at(&sample, raw_ns);

	fill_interval(clock, now, &sample, raw_ns);
	if (now->earliest_ns != INT64_MIN) {
		now->earliest_ns = ends.low_ns;
		now->latest_ns = ends.high_ns;
	}
	return err;
}

int rfsclock_utc(struct rfsclock *clock, struct rfsclock_interval *now)
{
	struct clock_sample sample = {.quality = CLOCK_UNSYNCED};
	int err = read_sample(clock, &sample);
	int64_t raw_ns = clock_raw_ns();
	struct interval utc = clock_sample_utc_at(&sample, raw_ns);

	fill_interval(clock, now, &sample, raw_ns);
	if (now->earliest_ns == INT64_MIN)
		return err;
	bool bounded = !interval_is_empty(utc);

	now->earliest_ns = bounded ? utc.low_ns : INT64_MIN;
	now->latest_ns = bounded ? utc.high_ns : INT64_MAX;
	now->quality = bounded ? (uint32_t)sample.utc.quality : RFSCLOCK_UNSYNCED;
	return err;
}

int rfsclock_timeline(struct rfsclock *clock, struct rfsclock_interval *now)
{
	struct clock_sample sample = {.quality = CLOCK_UNSYNCED};
	int err = read_sample(clock, &sample);

	sample = clock_sample_second(&sample);
	fill_interval(clock, now, &sample, clock_raw_ns());
	return err;
}

int rfsclock_use_tsc(struct rfsclock *clock, bool use)
{
	if (use && !tsc_is_invariant())
		return ENOTSUP;
	pthread_mutex_lock(&clock->lock);
	atomic_store(&clock->use_tsc, use);
	atomic_store(&clock->alien, false);
	withdraw(clock);
	pthread_mutex_unlock(&clock->lock);
	return 0;
}

bool rfsclock_after(struct rfsclock *clock, int64_t ts_ns)
{
	struct rfsclock_interval now;

	(void)now_at_once(clock, &now);
	return now.earliest_ns > ts_ns;
}

bool rfsclock_before(struct rfsclock *clock, int64_t ts_ns)
{
	struct rfsclock_interval now;

	(void)now_at_once(clock, &now);
	return now.latest_ns < ts_ns;
}

static void nap(int64_t for_ns)
{
	int64_t ns = for_ns < NAP_MAX_NS ? for_ns : NAP_MAX_NS;
	struct timespec pause = { .tv_nsec = ns > 1000 ? ns : 1000 };

	nanosleep(&pause, NULL);
}

static int wait_by(int (*reading)(struct rfsclock *, struct rfsclock_interval *),
		   struct rfsclock *clock, int64_t ts_ns, int64_t timeout_ns)
{
	int64_t start_ns = clock_raw_ns();

	for (;;) {
		struct rfsclock_interval now;
		int64_t left_ns = NAP_MAX_NS;
		int64_t waited_ns = clock_raw_ns() - start_ns;

		(void)reading(clock, &now);
		if (now.earliest_ns > ts_ns)
			return 0;
		if (timeout_ns >= 0 && waited_ns >= timeout_ns)
			return ETIMEDOUT;
		if (now.earliest_ns != INT64_MIN &&
		    __builtin_sub_overflow(ts_ns, now.earliest_ns, &left_ns))
			left_ns = NAP_MAX_NS;
		if (timeout_ns >= 0 && left_ns > timeout_ns - waited_ns)
			left_ns = timeout_ns - waited_ns;
		nap(left_ns);
	}
}

int rfsclock_wait_until_past(struct rfsclock *clock, int64_t ts_ns,
			     int64_t timeout_ns)
{
	return wait_by(rfsclock_now, clock, ts_ns, timeout_ns);
}

int rfsclock_timeline_wait_until_past(struct rfsclock *clock, int64_t ts_ns,
				      int64_t timeout_ns)
{
	return wait_by(rfsclock_timeline, clock, ts_ns, timeout_ns);
}

static bool reads_tsc(struct rfsclock *clock, const struct clock_tsc *tsc)
{
	return atomic_load(&clock->line_seq) != NO_SEQ &&
	       (tsc_read() << tsc->shift) - tsc->base < tsc->life;
}

int rfsclock_status(struct rfsclock *clock, struct rfsclock_status *status)
{
	struct clock_sample sample = { .quality = CLOCK_UNSYNCED };
	int err = read_sample(clock, &sample);

	*status = (struct rfsclock_status){
		.raw_ns = clock_raw_ns(),
		.offset_ns = sample.offset_ns,
		.bound_ns = sample.bound_ns,
		.growth_ppb = sample.growth_ppb,
		.drift_ppb = sample.drift_ppb,
		.part_delay_ns = sample.part_delay_ns,
		.part_dispersion_ns = sample.part_dispersion_ns,
		.part_drift_ns = sample.part_drift_ns,
		.part_unslewed_ns = sample.part_unslewed_ns,
		.generation = atomic_load(&clock->page)->head.generation,
		.tsc_error_ns = reads_tsc(clock, &sample.tsc) ?
					sample.tsc.error_ns :
					-1,
	};
	status->age_ns = status->raw_ns - sample.asof_ns;
	fill_interval(clock, &status->now, &sample, status->raw_ns);
	return err;
}
