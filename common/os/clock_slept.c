/* The time that the raw clock has missed: the kernel's count of suspends, and
 * this process's watch for pauses of the virtual machine (common/pause.h). */
#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "common/os/clock.h"
#include "common/os/tsc.h"

/* The watch takes a reading at most this often. In between, a counter that has
 * advanced by less proves by itself that there was no pause. */
#define LOOK_EVERY_MS 20
/* A reading that took longer was interrupted. At the slowest rate, two of them
 * are still far below PAUSE_GAP_MIN_NS. */
#define WIDTH_MAX_CYCLES 100'000
#define TRIES_MAX	 100
/* A rate is measured over so many times the width of its two readings. That
 * takes some tens of microseconds, and errs by 0.2 % at most. */
#define RATE_WIDTHS	  256
#define RATE_READINGS_MAX 2000
#define RATE_TRIES	  5
/* The watch ends if so many looks in a row find no rate. */
#define FAILURES_MAX 3

enum watching { WATCHING_UNKNOWN, WATCHING_OFF, WATCHING_ON };

static _Atomic enum watching watching;

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* of these two */
static struct pause_watch watch;
static int failure_count;

/* Copies for readers without the lock. looked_cycles is stored last. */
static _Atomic int64_t paused_ns;
static _Atomic uint64_t quiet_cycles;
static _Atomic uint64_t looked_cycles;

/* Reads the counter around the raw clock. Returns the cycles between, or
 * UINT64_MAX if every try was interrupted. */
static uint64_t read_pair(struct pause_reading *now)
{
	for (int i = 0; i < TRIES_MAX; i++) {
		now->cpu = sched_getcpu();
		const uint64_t before = tsc_read_unordered();

		now->raw_ns = clock_raw_ns();
		const uint64_t width = tsc_read_unordered() - before;

		now->cycles = before + width / 2;
		if (width <= WIDTH_MAX_CYCLES && sched_getcpu() == now->cpu)
			return width;
	}
	return UINT64_MAX;
}

/* 0: the clock does not follow the counter, as a simulated one does not. */
static uint32_t try_rate(void)
{
	struct pause_reading first, second;

	(void)read_pair(&first); /* fills the caches */
	const uint64_t first_width = read_pair(&first);

	for (int i = 0; i < RATE_READINGS_MAX; i++) {
		const uint64_t width = read_pair(&second);

		if (first_width == UINT64_MAX || width == UINT64_MAX)
			return 0;
		if (second.cycles - first.cycles >
		    RATE_WIDTHS * (first_width + width))
			return pause_rate_khz(&first, &second);
	}
	return 0;
}

static uint32_t measure_khz(void)
{
	uint32_t khz = 0;

	for (int i = 0; i < RATE_TRIES && khz == 0; i++)
		khz = try_rate();
	return khz;
}

static void share_watch(void)
{
	paused_ns = watch.paused_ns;
	quiet_cycles = (uint64_t)watch.khz * LOOK_EVERY_MS;
	looked_cycles = watch.last.cycles;
}

static void lock_watch(void)
{
	pthread_mutex_lock(&lock);
}

static void unlock_watch(void)
{
	pthread_mutex_unlock(&lock);
}

static bool start_watch(void)
{
	struct pause_reading now = {.suspended_ns = clock_suspended_ns()};

	if (now.suspended_ns == 0 || !tsc_shows_pauses())
		return false;
	const uint32_t khz = measure_khz();

	if (khz == 0 || read_pair(&now) == UINT64_MAX ||
	    pthread_atfork(lock_watch, unlock_watch, unlock_watch) != 0)
		return false;
	pause_watch_init(&watch, &now, khz);
	share_watch();
	return true;
}

static void decide_watching(void)
{
	watching = start_watch() ? WATCHING_ON : WATCHING_OFF;
}

bool clock_sees_pauses(void)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	if (watching == WATCHING_UNKNOWN)
		pthread_once(&once, decide_watching);
	return watching == WATCHING_ON;
}

/* Under the lock. False: there was no usable reading. */
static bool look(void)
{
	struct pause_reading now = {.suspended_ns = watch.last.suspended_ns};

	if (read_pair(&now) == UINT64_MAX)
		return false;
	const int64_t suspended_ns = clock_suspended_ns();
	const uint32_t khz =
		pause_watch_fits(&watch, &now) ? watch.khz : measure_khz();

	failure_count = khz == 0 ? failure_count + 1 : 0;
	if (failure_count >= FAILURES_MAX)
		watching = WATCHING_OFF;
	if (llabs(suspended_ns - now.suspended_ns) > CLOCK_SLEEP_UNSEEN_NS)
		now.suspended_ns = suspended_ns;
	pause_watch_look(&watch, &now, khz != 0 ? khz : watch.khz);
	share_watch();
	return true;
}

int64_t clock_paused_ns(void)
{
	if (clock_sees_pauses() &&
	    tsc_read_unordered() - looked_cycles >= quiet_cycles) {
		lock_watch();
		(void)look();
		unlock_watch();
	}
	return paused_ns;
}

struct pause_mark clock_pause_mark(void)
{
	if (!clock_sees_pauses())
		return (struct pause_mark){.khz = 0};
	lock_watch();
	(void)look();
	const struct pause_mark mark = pause_watch_mark(&watch);

	unlock_watch();
	return mark;
}

bool clock_paused_since(const struct pause_mark *mark, int64_t raw_ns)
{
	if (mark->khz == 0 || !clock_sees_pauses() ||
	    !pause_shows(mark, tsc_read_unordered(), raw_ns))
		return false;
	lock_watch();
	const bool paused = !look() || pause_watch_since(&watch, mark);

	unlock_watch();
	return paused;
}

int64_t clock_slept_ns(void)
{
	return clock_suspended_ns() + clock_paused_ns();
}

bool clock_slept_since(int64_t slept_ns)
{
	if (slept_ns == 0)
		return false;
	const int64_t suspended_ns = slept_ns - clock_paused_ns();

	return clock_suspended_since(suspended_ns != 0 ? suspended_ns : 1);
}

int64_t clock_slept_steady_ns(void)
{
	static _Atomic int64_t known_ns = INT64_MIN;
	int64_t was_ns = known_ns;

	if (was_ns != INT64_MIN && !clock_slept_since(was_ns))
		return was_ns;
	const int64_t slept_ns = clock_slept_ns();

	while (was_ns < slept_ns &&
	       !atomic_compare_exchange_weak(&known_ns, &was_ns, slept_ns))
		continue;
	return known_ns;
}
