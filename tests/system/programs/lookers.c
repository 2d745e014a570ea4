/* Finds stale looks on mounts whose kernels keep names and attributes.
 *
 *	lookers plant DIR [SOCKET]	make the subjects of subjects.h in DIR;
 *					with a node, far apart in inode numbers
 *	lookers watch DIR...		the same directory on several mounts
 *
 * "watch" has a thread for each subject and mount. It looks ten times a second,
 * more often during a change, and at once after it. A look is stale if it shows
 * less than a change that had returned before the look began. A script gives
 * commands on standard input, and gets one line for each. M counts from 0.
 *
 *	warm M		wait until that kernel answers for all subjects by
 *			itself: "warm", or "cold:" and subjects
 *	change M	change all subjects through that mount, at the same
 *			time: "changed", or "failed" and subjects
 *	judge M		wait until all changes were looked at there: "N looks",
 *			then "stale:SUBJECT" and "error:SUBJECT:ERRNO" for each
 *			finding since the last judgement
 */
#include <pthread.h>
#include <sys/mman.h>

#include "common/os/clock.h"
#include "common/units.h"
#include "tests/system/programs/blocks.h"
#include "tests/system/programs/kernelknows.h"
#include "tests/system/programs/subjects.h"

#define SUBJECTS     (sizeof(subjects) / sizeof(subjects[0]))
#define MOUNTS_MAX   8
#define PAUSE_MIN_NS (500 * NS_PER_US)
#define PAUSE_MAX_NS (100 * NS_PER_MS)
#define PATIENCE_NS  (40 * NS_PER_SEC)

struct looker {
	pthread_t thread;
	struct tally *tally;
	struct view view;
	bool warm;	/* since the latest change */
	long looked_at; /* `done` at the start of its latest look */
	long looks, stale;
	int error;
};

/* The changes of one subject. */
struct tally {
	const struct subject *subject;
	pthread_cond_t moved;
	long begun, done;
	pthread_t writer;
	const struct view *through;
	int64_t took_ns;
	int error;
	struct looker lookers[MOUNTS_MAX];
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* of all tallies */
static struct tally tallies[SUBJECTS];

static void must(bool done, const char *doing, const char *what)
{
	if (done)
		return;
	fprintf(stderr, "lookers: cannot %s %s: %s\n", doing, what,
		strerror(errno));
	exit(2);
}

static int open_dir(int at, const char *path)
{
	int fd = openat(at, path, O_PATH | O_DIRECTORY);

	must(fd >= 0, "open", path);
	return fd;
}

/* --- planting --- */

/* In a shared block, the recall for one subject would hide a missing recall for
 * another. */
static void leave_block(struct raftfs *fs, uint64_t empty_dir)
{
	must(fs == NULL || blocks_skip(fs, empty_dir), "skip", "inode numbers");
}

static void plant(int top, const char *node)
{
	struct raftfs *fs = NULL;
	struct stat empty = {0};

	must(mkdirat(top, "empty", 0755) == 0 &&
		     fstatat(top, "empty", &empty, 0) == 0,
	     "make", "a directory");
	must(node == NULL || raftfs_open(node, &fs) == RFS_ERR_OK, "reach",
	     "the node");
	for (size_t i = 0; i < SUBJECTS; i++) {
		const char *name = subjects[i].name;

		leave_block(fs, empty.st_ino);
		must(mkdirat(top, name, 0755) == 0, "make", name);
		int dir = open_dir(top, name);

		leave_block(fs, empty.st_ino);
		must(mkdirat(dir, "d", 0755) == 0 &&
			     mkdirat(dir, "e", 0755) == 0 &&
			     make_sized(dir, "f", 0) &&
			     make_sized(dir, "d/f", 0) &&
			     make_sized(dir, "e/f", 1) &&
			     make_sized(dir, "count", sizeof(long)) &&
			     symlinkat("0", dir, "link") == 0,
		     "fill", name);
		close(dir);
	}
	leave_block(fs, empty.st_ino);
	if (fs != NULL)
		raftfs_close(fs);
}

/* --- looking and changing --- */

/* Is there a number from `least` to `most` that a look would show so? */
static bool is_between(long shown, long least, long most, long period)
{
	return least + ((shown - least) % period + period) % period <= most;
}

/* Called with the lock. */
static void look_once(struct looker *looker)
{
	const struct tally *tally = looker->tally;
	const struct subject *subject = tally->subject;
	const long done = tally->done;
	const bool quiet = tally->begun == done;

	pthread_mutex_unlock(&lock);
	const long shown = subject->look(&looker->view);
	const int error = errno;

	pthread_mutex_lock(&lock);
	looker->looks++;
	if (shown < 0)
		looker->error = error ? error : ENODATA;
	else if (!is_between(shown, done, tally->begun, subject->period))
		looker->stale++;
	looker->looked_at = done;
	if (!quiet || tally->begun != done)
		return;
	pthread_mutex_unlock(&lock);
	const bool warm = kernel_knows(looker->view.dir, subject->lent);

	pthread_mutex_lock(&lock);
	looker->warm |= warm && tally->begun == done;
}

static void *keep_looking(void *arg)
{
	struct looker *looker = arg;
	struct tally *tally = looker->tally;
	int64_t pause_ns = PAUSE_MAX_NS;

	pthread_mutex_lock(&lock);
	for (;;) {
		const long steps = tally->begun + tally->done;

		look_once(looker);
		const int64_t until_ns = clock_monotonic_ns() + pause_ns;
		const struct timespec until = {until_ns / NS_PER_SEC,
					       until_ns % NS_PER_SEC};

		if (tally->begun + tally->done == steps)
			pthread_cond_clockwait(&tally->moved, &lock,
					       CLOCK_MONOTONIC, &until);
		pause_ns = tally->begun + tally->done != steps ? PAUSE_MIN_NS
							       : pause_ns * 4;
		if (pause_ns > PAUSE_MAX_NS)
			pause_ns = PAUSE_MAX_NS;
	}
	return NULL;
}

static void *change_once(void *arg)
{
	struct tally *tally = arg;

	pthread_mutex_lock(&lock);
	const long number = ++tally->begun;

	for (int m = 0; m < MOUNTS_MAX; m++)
		tally->lookers[m].warm = false;
	pthread_cond_broadcast(&tally->moved);
	pthread_mutex_unlock(&lock);
	const int64_t began_ns = clock_raw_ns();

	tally->error =
		tally->subject->change(tally->through, number) ? 0 : errno;
	tally->took_ns = clock_raw_ns() - began_ns;
	pthread_mutex_lock(&lock);
	tally->done += tally->error == 0;
	pthread_cond_broadcast(&tally->moved);
	pthread_mutex_unlock(&lock);
	return NULL;
}

/* --- commands --- */

static bool is_warm(const struct looker *looker)
{
	return looker->warm;
}

static bool has_looked(const struct looker *looker)
{
	return looker->looked_at == looker->tally->done;
}

/* Returns with the lock. */
static bool await_all(int mount, bool (*reached)(const struct looker *))
{
	const int64_t until_ns = clock_raw_ns() + PATIENCE_NS;

	for (;; usleep(5000)) {
		bool all = true;

		pthread_mutex_lock(&lock);
		for (size_t i = 0; i < SUBJECTS; i++)
			all &= reached(&tallies[i].lookers[mount]);
		if (all || clock_raw_ns() > until_ns)
			return all;
		pthread_mutex_unlock(&lock);
	}
}

static void warm(int mount)
{
	printf(await_all(mount, is_warm) ? "warm" : "cold:");
	for (size_t i = 0; i < SUBJECTS; i++)
		if (!is_warm(&tallies[i].lookers[mount]))
			printf(" %s", subjects[i].name);
	pthread_mutex_unlock(&lock);
}

static void change(int mount)
{
	const struct tally *slowest = tallies;
	bool well = true;

	for (struct tally *t = tallies; t < tallies + SUBJECTS; t++) {
		t->through = &t->lookers[mount].view;
		must(pthread_create(&t->writer, NULL, change_once, t) == 0,
		     "start a writer of", t->subject->name);
	}
	for (struct tally *t = tallies; t < tallies + SUBJECTS; t++) {
		pthread_join(t->writer, NULL);
		well &= t->error == 0;
		if (t->took_ns > slowest->took_ns)
			slowest = t;
	}
	printf("%s, %s last after %lld ms", well ? "changed" : "failed",
	       slowest->subject->name,
	       (long long)(slowest->took_ns / NS_PER_MS));
	for (struct tally *t = tallies; t < tallies + SUBJECTS; t++)
		if (t->error)
			printf(" %s:%s", t->subject->name,
			       strerrorname_np(t->error));
}

static void judge(int mount)
{
	long looks = 0;

	(void)await_all(mount, has_looked);
	for (size_t i = 0; i < SUBJECTS; i++)
		looks += tallies[i].lookers[mount].looks;
	printf("%ld looks", looks);
	for (size_t i = 0; i < SUBJECTS; i++) {
		struct looker *looker = &tallies[i].lookers[mount];

		if (looker->stale)
			printf(" stale:%s", subjects[i].name);
		if (looker->error)
			printf(" error:%s:%s", subjects[i].name,
			       strerrorname_np(looker->error));
		if (!has_looked(looker))
			printf(" hangs:%s", subjects[i].name);
		looker->looks = looker->stale = looker->error = 0;
	}
	pthread_mutex_unlock(&lock);
}

static void start_looker(struct tally *tally, struct looker *looker, int top)
{
	const struct subject *subject = tally->subject;
	struct view *view = &looker->view;

	looker->tally = tally;
	looker->looked_at = -1;
	view->dir = open_dir(top, subject->name);
	view->count_fd = -1;
	if (subject->count_flags != CLOSED) {
		view->count_fd =
			openat(view->dir, "count", subject->count_flags);
		must(view->count_fd >= 0, "open the file of", subject->name);
	}
	if (subject->count_flags == MAPPED) {
		view->count_map = mmap(NULL, sizeof(long), PROT_READ,
				       MAP_SHARED, view->count_fd, 0);
		must(view->count_map != MAP_FAILED, "map the file of",
		     subject->name);
	}
	must(pthread_create(&looker->thread, NULL, keep_looking, looker) == 0,
	     "start a looker of", subject->name);
}

static void obey(const char *line, int mounts)
{
	static const struct {
		const char *word;
		void (*run)(int mount);
	} commands[] = {{"warm", warm}, {"change", change}, {"judge", judge}};
	char word[16];
	int mount;

	if (sscanf(line, "%15s %d", word, &mount) != 2 || mount < 0 ||
	    mount >= mounts) {
		printf("no such mount");
		return;
	}
	for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++)
		if (strcmp(word, commands[i].word) == 0) {
			commands[i].run(mount);
			return;
		}
	printf("no such command");
}

static void watch(int mounts, char **dirs)
{
	char line[64];

	for (size_t i = 0; i < SUBJECTS; i++) {
		tallies[i].subject = &subjects[i];
		pthread_cond_init(&tallies[i].moved, NULL);
	}
	for (int m = 0; m < mounts; m++) {
		int top = open_dir(AT_FDCWD, dirs[m]);

		for (size_t i = 0; i < SUBJECTS; i++)
			start_looker(&tallies[i], &tallies[i].lookers[m], top);
		close(top);
	}
	while (fgets(line, sizeof(line), stdin)) {
		obey(line, mounts);
		putchar('\n');
		fflush(stdout);
	}
}

int main(int argc, char **argv)
{
	umask(022);
	if ((argc == 3 || argc == 4) && strcmp(argv[1], "plant") == 0) {
		plant(open_dir(AT_FDCWD, argv[2]), argv[3]);
	} else if (argc > 2 && argc <= 2 + MOUNTS_MAX &&
		   strcmp(argv[1], "watch") == 0) {
		watch(argc - 2, argv + 2);
	} else {
		fputs("usage: lookers plant DIR [SOCKET] | watch DIR...\n",
		      stderr);
		return 2;
	}
	return 0;
}
