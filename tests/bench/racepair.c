/* Races between programs that look at one file at the same time.
 *
 *	racepair RACE HERE THERE lease|nolease SOCKET SECONDS
 *
 * HERE and THERE are one empty directory through two mounts; the word says how
 * HERE is mounted. SOCKET is a node's. With leases, each pass over the files
 * begins when the kernel knows them. Prints the changes after which a look was
 * stale, and all changes.
 *
 *	aimed	THERE changes a file. Then a second fstat is aimed at the moment
 *		when the kernel stores the answer to the first.
 *	stat	Threads call fstat all the time, while THERE changes the file.
 *	read	The same with pread.
 *	write	HERE writes. A look is stale if THERE then lacks what a pread
 *		on HERE has shown.
 */
#include <semaphore.h>
#include <stdatomic.h>

#include "common/prng.h"
#include "tests/bench/races.h"

#define FILES_AIMED   800 /* they are changed within the kernel's timeout */
#define FILES_APART   100
#define WRITERS	      8
#define LOOKERS	      3
#define LOOKS_AFTER   2 /* of each looker, after the change has returned */
#define SPAN_FIRST_NS 50000

struct race {
	const char *name;
	void (*pass)(void);
	void (*change)(int file);
	bool (*is_stale)(int file);
};

static const struct race *race;
static int here[FILES_AIMED], there[FILES_AIMED], file_count;
static long number; /* that this pass stores */
static long stale_count, change_count;

/* --- changes and looks --- */

static void chown_there(int file)
{
	must(fchown(there[file], (uid_t)number, (gid_t)-1) == 0,
	     "change an owner");
}

static void store(int fd)
{
	must(pwrite(fd, &number, sizeof(number), 0) == sizeof(number) &&
		     fsync(fd) == 0,
	     "write");
}

static void write_there(int file)
{
	store(there[file]);
}

static void write_here(int file)
{
	store(here[file]);
}

static bool has_old_owner(int file)
{
	struct stat st;

	must(fstat(here[file], &st) == 0, "stat a file");
	return st.st_uid != number;
}

static bool has_old_data(int fd)
{
	long shown;

	must(pread(fd, &shown, sizeof(shown), 0) == sizeof(shown), "read");
	return shown != number;
}

static _Atomic bool returned; /* the change of the present file */

static bool stat_is_stale(int file)
{
	const bool due = returned;

	return has_old_owner(file) && due;
}

static bool read_is_stale(int file)
{
	const bool due = returned;

	return has_old_data(here[file]) && due;
}

static bool there_is_behind(int file)
{
	return !has_old_data(here[file]) && has_old_data(there[file]);
}

/* --- looks that overlap by chance --- */

static _Atomic bool found;
static sem_t started;

static void *keep_looking(void *arg)
{
	const int file = *(const int *)arg;

	(void)race->is_stale(file);
	sem_post(&started);
	for (int left = LOOKS_AFTER; left > 0; sched_yield()) {
		left -= returned;
		if (race->is_stale(file))
			found = true;
	}
	return NULL;
}

static void pass_overlapping(void)
{
	pthread_t lookers[LOOKERS];

	for (int file = 0; file < file_count; file++) {
		returned = found = false;
		for (int i = 0; i < LOOKERS; i++)
			lookers[i] = start_thread(keep_looking, &file);
		for (int i = 0; i < LOOKERS; i++)
			sem_wait(&started);
		race->change(file);
		returned = true;
		for (int i = 0; i < LOOKERS; i++)
			pthread_join(lookers[i], NULL);
		stale_count += found;
	}
}

/* --- aimed looks --- */

static _Atomic int next_file, second_ready, first_began, second_done;
static _Atomic int64_t span_ns = SPAN_FIRST_NS; /* the median of first looks */

static void *change_files(void *arg)
{
	for (int file; (file = next_file++) < file_count;)
		race->change(file);
	return arg;
}

static void *look_second(void *arg)
{
	struct prng prng;

	prng_seed(&prng, (uint64_t)number);
	stay_on(1);
	for (int file = 0; file < file_count; file++) {
		const int64_t wait_ns =
			span_ns - (int64_t)prng_below(&prng, span_ns / 4 + 1);

		second_ready = file;
		while (first_began != file)
			continue;
		for (int64_t at = clock_raw_ns() + wait_ns;
		     clock_raw_ns() < at;)
			continue;
		stale_count += race->is_stale(file);
		second_done = file;
	}
	return arg;
}

static void pass_aimed(void)
{
	pthread_t writers[WRITERS], second;
	long first_stale = 0;

	stay_on(0);
	next_file = 0;
	for (int i = 0; i < WRITERS; i++)
		writers[i] = start_thread(change_files, NULL);
	for (int i = 0; i < WRITERS; i++)
		pthread_join(writers[i], NULL);
	second_ready = first_began = second_done = -1;
	second = start_thread(look_second, NULL);
	for (int file = 0; file < file_count; file++) {
		while (second_ready != file)
			sched_yield();
		const int64_t began_ns = clock_raw_ns();

		first_began = file;
		first_stale += race->is_stale(file);
		span_ns += clock_raw_ns() - began_ns > span_ns ? span_ns / 64
							       : -span_ns / 64;
		while (second_done < file)
			sched_yield();
	}
	pthread_join(second, NULL);
	stale_count += first_stale;
}

/* --- around them --- */

static const struct race races[] = {
	{"aimed", pass_aimed, chown_there, has_old_owner},
	{"stat", pass_overlapping, chown_there, stat_is_stale},
	{"read", pass_overlapping, write_there, read_is_stale},
	{"write", pass_overlapping, write_here, there_is_behind},
};

static void prepare(struct both top, const char *node)
{
	const bool apart = race->pass == pass_overlapping;
	struct rlimit files;
	char name[16];

	getrlimit(RLIMIT_NOFILE, &files);
	files.rlim_cur = files.rlim_max;
	setrlimit(RLIMIT_NOFILE, &files);
	sem_init(&started, 0, 0);
	file_count = apart ? FILES_APART : FILES_AIMED;
	for (int file = 0; file < file_count; file++) {
		snprintf(name, sizeof(name), "%d", file);
		if (apart || file == 0)
			begin_block(node, top.there);
		there[file] = must_open(top.there, name, O_CREAT | O_RDWR);
		if (apart)
			store(there[file]);
	}
	for (int file = 0; file < file_count; file++) {
		snprintf(name, sizeof(name), "%d", file);
		here[file] = must_open(top.here, name,
				       race->change == chown_there ? O_PATH
								   : O_RDWR);
	}
}

int main(int argc, char **argv)
{
	for (size_t i = 0; i < sizeof(races) / sizeof(races[0]); i++)
		if (argc == 7 && strcmp(argv[1], races[i].name) == 0)
			race = &races[i];
	if (race == NULL || atoi(argv[6]) <= 0) {
		fputs("usage: racepair aimed|stat|read|write HERE THERE "
		      "lease|nolease SOCKET SECONDS\n",
		      stderr);
		return 2;
	}
	prepare((struct both){must_open(AT_FDCWD, argv[2], O_PATH),
			      must_open(AT_FDCWD, argv[3], O_PATH)},
		argv[5]);
	const int64_t until_ns = clock_raw_ns() + atoi(argv[6]) * NS_PER_SEC;

	while (clock_raw_ns() < until_ns) {
		if (strcmp(argv[4], "lease") == 0)
			await_lent(here, file_count, "");
		number++;
		race->pass();
		change_count += file_count;
	}
	printf("%ld %ld\n", stale_count, change_count);
	return 0;
}
