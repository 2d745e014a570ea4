/* Work on a directory through the kernel's file calls, for `make bench-fs`.
 *
 *	fsload DIR prepare [WORK...]	make the files of these or all works
 *	fsload DIR WORK SECONDS		prints how often a second it was done
 *	fsload DIR write|read|first MIB	prints MiB a second; first: nothing of
 *					the file is in the cache of this mount
 *
 * WORK: stat list open randread create create8 rename unlink mkdir chmod sync
 * shared.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "common/prng.h"

#define BLOCK_BYTES 4096u
#define MIB_BYTES   (1u << 20)
#define KNOWN_FILES 1000u
#define LISTED	    10000u
#define RANDOM_MIB  64u
#define WARM_PASSES 3
#define WORKERS_MAX 8
#define PATH_BYTES  512

static const char *top;

struct worker {
	pthread_t thread;
	int number;
	int64_t until_ns;
	long done;
	struct prng prng;
	bool is_warming; /* it takes the known files in order */
};

static void die(const char *doing, const char *path)
{
	fprintf(stderr, "fsload: %s %s: %s\n", doing, path, strerror(errno));
	exit(1);
}

static void must(bool done, const char *doing, const char *path)
{
	if (!done)
		die(doing, path);
}

static void make_dir(const char *path)
{
	must(mkdir(path, 0755) == 0 || errno == EEXIST, "mkdir", path);
}

static void make_file(const char *path, size_t bytes)
{
	static const char data[BLOCK_BYTES] = "data";
	int fd = open(path, O_CREAT | O_TRUNC | O_WRONLY, 0644);

	must(fd >= 0, "create", path);
	must(write(fd, data, bytes) == (ssize_t)bytes, "write", path);
	must(close(fd) == 0, "close", path);
}

static void known_path(char path[PATH_BYTES], uint64_t number)
{
	snprintf(path, PATH_BYTES, "%s/known/f%llu", top,
		 (unsigned long long)number);
}

static uint64_t pick_known(struct worker *worker)
{
	return worker->is_warming ? (uint64_t)worker->done % KNOWN_FILES
				  : prng_below(&worker->prng, KNOWN_FILES);
}

/* --- one step of each work; each is an operation that a program waits for ---
 */

static void step_stat(struct worker *worker)
{
	char path[PATH_BYTES];
	struct stat st;

	known_path(path, pick_known(worker));
	must(stat(path, &st) == 0, "stat", path);
}

/* What `ls -l` does. */
static void step_list(struct worker *worker)
{
	char path[PATH_BYTES];
	struct dirent *entry;
	struct stat st;
	unsigned int found = 0;

	(void)worker;
	snprintf(path, sizeof(path), "%s/listed", top);
	DIR *dir = opendir(path);

	must(dir != NULL, "open", path);
	while ((entry = readdir(dir)) != NULL)
		found += fstatat(dirfd(dir), entry->d_name, &st,
				 AT_SYMLINK_NOFOLLOW) == 0;
	closedir(dir);
	must(found == LISTED + 2, "list all of", path);
}

static void step_open(struct worker *worker)
{
	char path[PATH_BYTES], data[BLOCK_BYTES];

	known_path(path, pick_known(worker));
	int fd = open(path, O_RDONLY);

	must(fd >= 0, "open", path);
	must(read(fd, data, sizeof(data)) == (ssize_t)sizeof(data), "read",
	     path);
	must(close(fd) == 0, "close", path);
}

static void step_randread(struct worker *worker)
{
	static int fd = -1;
	char path[PATH_BYTES], data[BLOCK_BYTES];
	off_t at = (off_t)prng_below(&worker->prng, RANDOM_MIB * 256) *
		   BLOCK_BYTES;

	snprintf(path, sizeof(path), "%s/random", top);
	if (fd < 0)
		fd = open(path, O_RDONLY);
	must(fd >= 0, "open", path);
	must(pread(fd, data, sizeof(data), at) == (ssize_t)sizeof(data), "read",
	     path);
}

static void step_create(struct worker *worker)
{
	char path[PATH_BYTES];

	snprintf(path, sizeof(path), "%s/new/%d-w%d-%ld", top, (int)getpid(),
		 worker->number, worker->done);
	make_file(path, BLOCK_BYTES);
}

static void step_rename(struct worker *worker)
{
	char from[PATH_BYTES], to[PATH_BYTES];

	snprintf(from, sizeof(from), "%s/name%ld", top, worker->done % 2);
	snprintf(to, sizeof(to), "%s/name%ld", top, (worker->done + 1) % 2);
	if (worker->done == 0)
		make_file(from, 0);
	must(rename(from, to) == 0, "rename", from);
}

static void step_mkdir(struct worker *worker)
{
	char path[PATH_BYTES];

	snprintf(path, sizeof(path), "%s/new/d%d-%ld", top, (int)getpid(),
		 worker->done);
	must(mkdir(path, 0755) == 0, "mkdir", path);
}

static void step_chmod(struct worker *worker)
{
	char path[PATH_BYTES];

	known_path(path, (uint64_t)worker->done % KNOWN_FILES);
	must(chmod(path, worker->done / KNOWN_FILES % 2 ? 0644 : 0600) == 0,
	     "chmod", path);
}

/* Changes and looks in a directory that a second process changes too. */
static void step_shared(struct worker *worker)
{
	char path[PATH_BYTES];
	struct stat st;

	(void)worker;
	snprintf(path, sizeof(path), "%s/shared/f%d", top, (int)getpid());
	make_file(path, 0);
	must(stat(path, &st) == 0, "stat", path);
	must(unlink(path) == 0, "unlink", path);
}

static void step_sync(struct worker *worker)
{
	static int fd = -1;
	char path[PATH_BYTES], data[BLOCK_BYTES] = "x";
	off_t at = (off_t)prng_below(&worker->prng, 4096) * BLOCK_BYTES;

	snprintf(path, sizeof(path), "%s/random", top);
	if (fd < 0)
		fd = open(path, O_WRONLY);
	must(fd >= 0, "open", path);
	must(pwrite(fd, data, sizeof(data), at) == (ssize_t)sizeof(data),
	     "write", path);
	must(fsync(fd) == 0, "fsync", path);
}

/* --- timing --- */

struct work {
	const char *name;
	void (*step)(struct worker *worker);
	int workers;
};

static const struct work works[] = {
	{"stat", step_stat, 1},	    {"list", step_list, 1},
	{"open", step_open, 1},	    {"randread", step_randread, 1},
	{"create", step_create, 1}, {"create8", step_create, 8},
	{"rename", step_rename, 1}, {"mkdir", step_mkdir, 1},
	{"chmod", step_chmod, 1},   {"sync", step_sync, 1},
	{"shared", step_shared, 1},
};

static void (*step)(struct worker *worker);

static void *run_worker(void *arg)
{
	struct worker *worker = arg;

	prng_seed(&worker->prng, (uint64_t)worker->number + 1);
	while (clock_raw_ns() < worker->until_ns) {
		step(worker);
		worker->done++;
	}
	return NULL;
}

/* A mount leases a file after the first look, and lends it at a later one. */
static void warm_up(const struct work *work)
{
	const bool takes_known =
		work->step == step_stat || work->step == step_open;
	const long pass = takes_known ? KNOWN_FILES : work->step == step_list;
	struct worker worker = {.is_warming = true};

	for (; worker.done < WARM_PASSES * pass; worker.done++)
		work->step(&worker);
}

static double rate_of(const struct work *work, double seconds)
{
	static struct worker pool[WORKERS_MAX];

	warm_up(work);
	int64_t start_ns = clock_raw_ns();
	long total = 0;

	step = work->step;
	for (int i = 0; i < work->workers; i++) {
		pool[i].number = i;
		pool[i].until_ns = start_ns + (int64_t)(seconds * 1e9);
		must(pthread_create(&pool[i].thread, NULL, run_worker,
				    &pool[i]) == 0,
		     "start a worker in", top);
	}
	for (int i = 0; i < work->workers; i++) {
		pthread_join(pool[i].thread, NULL);
		total += pool[i].done;
	}
	return (double)total * 1e9 / (double)(clock_raw_ns() - start_ns);
}

/* Files are made first, outside the time. */
static double unlink_rate(double seconds)
{
	char path[PATH_BYTES];
	int64_t spent_ns = 0;
	long done = 0;

	while ((double)spent_ns < seconds * 1e9) {
		for (int i = 0; i < 100; i++) {
			snprintf(path, sizeof(path), "%s/new/u%d", top, i);
			make_file(path, 0);
		}
		int64_t start_ns = clock_raw_ns();

		for (int i = 0; i < 100; i++) {
			snprintf(path, sizeof(path), "%s/new/u%d", top, i);
			must(unlink(path) == 0, "unlink", path);
		}
		spent_ns += clock_raw_ns() - start_ns;
		done += 100;
	}
	return (double)done * 1e9 / (double)spent_ns;
}

static double sequential_mib_s(const char *name, const char *work, long mib)
{
	const bool writing = strcmp(work, "write") == 0;
	char path[PATH_BYTES];
	char *data = malloc(MIB_BYTES);
	struct prng prng;

	snprintf(path, sizeof(path), "%s/%s", top, name);
	must(data != NULL, "get memory for", path);
	prng_seed(&prng, 1);
	for (size_t at = 0; at < MIB_BYTES; at += sizeof(uint64_t))
		*(uint64_t *)(void *)(data + at) = prng_next(&prng);
	int64_t start_ns = clock_raw_ns();
	int fd = open(path, writing ? O_CREAT | O_TRUNC | O_WRONLY : O_RDONLY,
		      0644);

	must(fd >= 0, "open", path);
	if (strcmp(work, "first") == 0) {
		must(posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED) == 0,
		     "drop pages of", path);
		start_ns = clock_raw_ns();
	}
	for (long i = 0; i < mib; i++) {
		ssize_t bytes = writing ? write(fd, data, MIB_BYTES)
					: read(fd, data, MIB_BYTES);

		must(bytes == MIB_BYTES, writing ? "write" : "read", path);
	}
	must(!writing || fsync(fd) == 0, "fsync", path);
	must(close(fd) == 0, "close", path);
	free(data);
	return (double)mib * 1e9 / (double)(clock_raw_ns() - start_ns);
}

/* `asked` ends with NULL; if it is empty, all works are asked for. */
static bool is_asked(char **asked, const char *work)
{
	for (char **name = asked; *name; name++)
		if (strcmp(*name, work) == 0)
			return true;
	return !*asked;
}

static bool exists(const char *name)
{
	char path[PATH_BYTES];

	snprintf(path, sizeof(path), "%s/%s", top, name);
	return access(path, F_OK) == 0;
}

static void fill_dir(const char *name, unsigned int files, size_t bytes)
{
	char path[PATH_BYTES];

	if (exists(name))
		return;
	snprintf(path, sizeof(path), "%s/%s", top, name);
	make_dir(path);
	for (unsigned int i = 0; i < files; i++) {
		snprintf(path, sizeof(path), "%s/%s/f%u", top, name, i);
		make_file(path, bytes);
	}
}

static void prepare(char **asked)
{
	make_dir(top);
	fill_dir("new", 0, 0);
	fill_dir("shared", 0, 0);
	if (is_asked(asked, "stat") || is_asked(asked, "open") ||
	    is_asked(asked, "chmod"))
		fill_dir("known", KNOWN_FILES, BLOCK_BYTES);
	if (is_asked(asked, "list"))
		fill_dir("listed", LISTED, 0);
	if ((is_asked(asked, "randread") || is_asked(asked, "sync")) &&
	    !exists("random"))
		(void)sequential_mib_s("random", "write", RANDOM_MIB);
}

int main(int argc, char **argv)
{
	double amount = argc == 4 ? atof(argv[3]) : 0;
	const char *name = argc > 2 ? argv[2] : "";
	double value = 0;

	if (argc > 1)
		top = argv[1];
	if (strcmp(name, "prepare") == 0) {
		prepare(argv + 3);
		return 0;
	}
	if (amount > 0 && strcmp(name, "unlink") == 0)
		value = unlink_rate(amount);
	else if (amount > 0 &&
		 (strcmp(name, "write") == 0 || strcmp(name, "read") == 0 ||
		  strcmp(name, "first") == 0))
		value = sequential_mib_s("large", name, (long)amount);
	for (size_t i = 0; i < sizeof(works) / sizeof(works[0]); i++)
		if (amount > 0 && strcmp(name, works[i].name) == 0)
			value = rate_of(&works[i], amount);
	if (value <= 0) {
		fprintf(stderr,
			"usage: fsload DIR prepare [WORK...] | DIR WORK "
			"SECONDS | DIR write|read|first MIB\n");
		return 2;
	}
	printf("%.2f\n", value);
	return 0;
}
