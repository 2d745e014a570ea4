/* Races of a caller that gets no processor inside the kernel, after the mount
 * has answered it.
 *
 *	racelate RACE HERE THERE lease|nolease SOCKET PID LATE_MS
 *
 * HERE and THERE are one empty directory through two mounts; the word says how
 * HERE is mounted. SOCKET is a node's. A stopped mount PID makes the callers
 * sleep in the kernel. It continues when their processor is taken away for
 * LATE_MS. Prints the stale looks, and the callers that were late so long.
 *
 *	lookup	The callers look up new files, and THERE changes their modes.
 *		PID is HERE.
 *	stopped	The callers fstat files. HERE stops again after its answers, and
 *		THERE changes the modes. PID is HERE.
 *	unlink	The callers remove files. A look is stale if HERE shows a name
 *		that THERE has shown as gone. PID is THERE, which has leases.
 */
#include <semaphore.h>
#include <signal.h>
#include <stdatomic.h>

#include "tests/bench/races.h"

#define CALLERS	  4
#define HOGS	  4
#define SETTLE_US 50000 /* for callers to fall asleep, or a mount to answer */
#define NEW_MODE  0600

static struct caller {
	struct both dir; /* it has "f", which is raced for, and "near" */
	int fd;		 /* of "f" here */
	pthread_t thread, looker;
	bool late;
	bool stale;
} callers[CALLERS];

static void (*call)(const struct caller *caller);
static pthread_t hogs[HOGS];
static sem_t ready, go;
static _Atomic int64_t hog_until_ns;
static int64_t late_ns;
static pid_t mount_pid;
static bool leased;

/* --- taking the processor away --- */

static bool set_policy(int policy, int priority)
{
	const struct sched_param param = {.sched_priority = priority};

	return sched_setscheduler(0, policy, &param) == 0;
}

/* Real-time priorities are exact. Where they are not allowed, a thread of the
 * least weight waits for long behind several of the greatest. */
static void *hog(void *arg)
{
	if (!set_policy(SCHED_FIFO, 2))
		must(setpriority(PRIO_PROCESS, (id_t)gettid(), -20) == 0,
		     "raise a priority");
	stay_on(1);
	while (clock_raw_ns() < hog_until_ns)
		continue;
	return arg;
}

static void *run_caller(void *arg)
{
	struct caller *caller = arg;

	stay_on(1);
	sem_post(&ready);
	sem_wait(&go);
	must(set_policy(SCHED_FIFO, 1) || set_policy(SCHED_IDLE, 0),
	     "lower a priority");
	sem_post(&ready);
	call(caller);
	caller->late = clock_raw_ns() >= hog_until_ns;
	return NULL;
}

static void signal_mount(int signal)
{
	must(kill(mount_pid, signal) == 0, "signal the mount");
}

/* Returns when the mount has had the time to answer the callers. */
static void starve_callers(void (*what)(const struct caller *caller))
{
	call = what;
	signal_mount(SIGSTOP);
	usleep(SETTLE_US / 5);
	for (int i = 0; i < CALLERS; i++)
		sem_post(&go);
	for (int i = 0; i < CALLERS; i++)
		sem_wait(&ready);
	usleep(SETTLE_US);
	hog_until_ns = clock_raw_ns() + late_ns;
	for (int i = 0; i < HOGS; i++)
		hogs[i] = start_thread(hog, NULL);
	usleep(SETTLE_US / 5);
	signal_mount(SIGCONT);
	usleep(SETTLE_US);
}

static void join_callers(void)
{
	for (int i = 0; i < HOGS; i++)
		pthread_join(hogs[i], NULL);
	for (int i = 0; i < CALLERS; i++)
		pthread_join(callers[i].thread, NULL);
}

/* --- steps of the races --- */

static void start_for_each(void *(*run)(void *))
{
	for (int i = 0; i < CALLERS; i++)
		callers[i].looker = start_thread(run, &callers[i]);
}

static void join_each(void)
{
	for (int i = 0; i < CALLERS; i++)
		pthread_join(callers[i].looker, NULL);
}

static void await_all_lent(bool here, const char *path)
{
	int dirs[CALLERS];

	for (int i = 0; i < CALLERS; i++)
		dirs[i] = here ? callers[i].dir.here : callers[i].dir.there;
	await_lent(dirs, CALLERS, path);
}

static bool has_old_mode(const struct caller *caller)
{
	struct stat st;

	must((caller->fd >= 0 ? fstat(caller->fd, &st)
			      : fstatat(caller->dir.here, "f", &st, 0)) == 0,
	     "stat a file");
	return (st.st_mode & 0777) != NEW_MODE;
}

static void call_stat(const struct caller *caller)
{
	(void)has_old_mode(caller);
}

/* The flag makes the kernel ask, as it does when a timeout has ended. */
static void call_getattr(const struct caller *caller)
{
	struct statx st;

	must(statx(caller->fd, "", AT_EMPTY_PATH | AT_STATX_FORCE_SYNC,
		   STATX_BASIC_STATS, &st) == 0,
	     "stat a file");
}

static void call_unlink(const struct caller *caller)
{
	must(unlinkat(caller->dir.here, "f", 0) == 0, "remove a file");
}

static void *change_mode(void *arg)
{
	const struct caller *caller = arg;

	must(fchmodat(caller->dir.there, "f", NEW_MODE, 0) == 0,
	     "change a mode");
	return NULL;
}

static void *look_at_mode(void *arg)
{
	struct caller *caller = arg;

	caller->stale = has_old_mode(caller);
	return NULL;
}

static void *look_at_name(void *arg)
{
	struct caller *caller = arg;
	struct stat st;

	while (fstatat(caller->dir.there, "f", &st, 0) == 0)
		usleep(5000);
	usleep(SETTLE_US);
	caller->stale = fstatat(caller->dir.here, "f", &st, 0) == 0;
	return NULL;
}

/* --- the races --- */

static void race_lookup(void)
{
	if (leased)
		await_all_lent(true, "near");
	starve_callers(call_stat);
	start_for_each(change_mode);
	join_each();
	join_callers();
	start_for_each(look_at_mode);
	join_each();
}

static void race_stopped(void)
{
	for (int i = 0; i < CALLERS; i++)
		callers[i].fd = must_open(callers[i].dir.here, "f", O_PATH);
	if (leased)
		await_all_lent(true, "f");
	starve_callers(call_getattr);
	signal_mount(SIGSTOP);
	start_for_each(change_mode);
	join_each();
	while (clock_raw_ns() < hog_until_ns + SETTLE_US * NS_PER_US)
		usleep(1000);
	start_for_each(look_at_mode);
	usleep(SETTLE_US);
	signal_mount(SIGCONT);
	join_each();
	join_callers();
}

/* A file without another name would fail its GETATTR, whatever the kernel
 * thinks of the name. */
static void race_unlink(void)
{
	for (int i = 0; i < CALLERS; i++)
		must(linkat(callers[i].dir.there, "f", callers[i].dir.there,
			    "other", 0) == 0,
		     "link a file");
	await_all_lent(false, "f");
	if (leased)
		await_all_lent(true, "f");
	starve_callers(call_unlink);
	start_for_each(look_at_name);
	join_each();
	join_callers();
}

static void prepare(const char *here, const char *there, const char *node)
{
	const struct both top = {must_open(AT_FDCWD, here, O_PATH),
				 must_open(AT_FDCWD, there, O_PATH)};
	char name[16];

	begin_block(node, top.there);
	stay_on(0);
	sem_init(&ready, 0, 0);
	sem_init(&go, 0, 0);
	for (int i = 0; i < CALLERS; i++) {
		struct both *dir = &callers[i].dir;

		snprintf(name, sizeof(name), "%d", i);
		must(mkdirat(top.there, name, 0755) == 0, "make a directory");
		dir->there = must_open(top.there, name, O_PATH);
		close(must_open(dir->there, "f", O_CREAT | O_WRONLY));
		close(must_open(dir->there, "near", O_CREAT | O_WRONLY));
	}
	for (int i = 0; i < CALLERS; i++) {
		snprintf(name, sizeof(name), "%d", i);
		callers[i].dir.here = must_open(top.here, name, O_PATH);
		callers[i].fd = -1;
		callers[i].thread = start_thread(run_caller, &callers[i]);
		sem_wait(&ready);
	}
}

int main(int argc, char **argv)
{
	const char *name = argc == 8 ? argv[1] : "";
	void (*race)(void) = strcmp(name, "lookup") == 0    ? race_lookup
			     : strcmp(name, "stopped") == 0 ? race_stopped
			     : strcmp(name, "unlink") == 0  ? race_unlink
							    : NULL;
	int stale = 0, late = 0;

	if (race == NULL || atoi(argv[6]) <= 1 || atoi(argv[7]) <= 0) {
		fputs("usage: racelate lookup|stopped|unlink HERE THERE "
		      "lease|nolease SOCKET PID LATE_MS\n",
		      stderr);
		return 2;
	}
	leased = strcmp(argv[4], "lease") == 0;
	mount_pid = atoi(argv[6]);
	late_ns = atoi(argv[7]) * NS_PER_MS;
	prepare(argv[2], argv[3], argv[5]);
	race();
	for (int i = 0; i < CALLERS; i++) {
		stale += callers[i].stale;
		late += callers[i].late || callers[i].stale;
	}
	printf("%d %d\n", stale, late);
	return 0;
}
