/* Is every change seen through every mount as soon as it returned?
 *
 *	visible SECONDS DIR DIR...	the same directory on several mounts
 *
 * One change at a time is made through one of the mounts, in turn: a file is
 * written, renamed over another, removed, truncated, its mode changed. Then all
 * mounts are looked at, at the same time, as they were before the change, so
 * that anything they kept is old. Each must show exactly what the changes led
 * to: names, attributes, content, listing.
 *
 * A change that failed may have happened or not: the first look tells, and the
 * others must agree. Prints "changes N looks M". Exit 0 only if all agreed.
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
#include "common/units.h"
#include "tests/system/programs/property.h"

#define FILES	   4
#define MOUNTS_MAX 9
#define PATH_BYTES 512

/* What one mount shows. */
struct sight {
	struct {
		bool there;
		struct stat st;
		char text[32];
	} files[FILES];
	uint32_t listed; /* a bit for each name */
	int error;
};

struct looker {
	const char *dir;
	pthread_t thread;
	struct sight sight;
};

static struct looker lookers[MOUNTS_MAX];
static int mounts;
static pthread_barrier_t begin, end;
static bool stopping;

static void path_of(char path[PATH_BYTES], const char *dir, int file)
{
	snprintf(path, PATH_BYTES, "%s/f%d", dir, file);
}

static void look_at_file(struct sight *sight, const char *dir, int file)
{
	char path[PATH_BYTES];

	path_of(path, dir, file);
	sight->files[file].there = stat(path, &sight->files[file].st) == 0;
	if (!sight->files[file].there) {
		if (errno != ENOENT)
			sight->error = errno;
		return;
	}
	int fd = open(path, O_RDONLY);

	if (fd < 0 || read(fd, sight->files[file].text,
			   sizeof(sight->files[file].text)) < 0)
		sight->error = errno;
	if (fd >= 0)
		close(fd);
	sight->files[file].st.st_atim = (struct timespec){0};
	sight->files[file].st.st_dev = 0;
}

static void look(struct looker *looker)
{
	struct sight *sight = &looker->sight;
	struct dirent *entry;

	memset(sight, 0, sizeof(*sight));
	for (int i = 0; i < FILES; i++)
		look_at_file(sight, looker->dir, i);
	DIR *dir = opendir(looker->dir);

	while (dir != NULL && (entry = readdir(dir)) != NULL)
		if (entry->d_name[0] == 'f')
			sight->listed |= 1u << (entry->d_name[1] - '0');
	if (dir == NULL)
		sight->error = errno;
	else
		closedir(dir);
}

static void *look_when_asked(void *arg)
{
	for (;;) {
		pthread_barrier_wait(&begin);
		if (stopping)
			return NULL;
		look(arg);
		pthread_barrier_wait(&end);
	}
}

static void look_everywhere(void)
{
	pthread_barrier_wait(&begin);
	pthread_barrier_wait(&end);
}

/* --- changes --- */

static bool write_file(const char *path, long number)
{
	char text[32];
	int length = snprintf(text, sizeof(text), "change %ld", number);
	int fd = open(path, O_CREAT | O_TRUNC | O_WRONLY, 0644);
	bool done = fd >= 0 && write(fd, text, (size_t)length) == length;

	return fd >= 0 && close(fd) == 0 && done;
}

static const char *change(const char *dir, struct prng *prng, long number)
{
	char path[PATH_BYTES], other[PATH_BYTES];
	int file = (int)prng_below(prng, FILES);

	path_of(path, dir, file);
	path_of(other, dir, (file + 1) % FILES);
	switch (prng_below(prng, 6)) {
	case 0:
		(void)!chmod(path, (mode_t)(0400 + prng_below(prng, 0100)));
		return "chmod";
	case 1:
		(void)!unlink(path);
		return "unlink";
	case 2:
	case 3:
		(void)!rename(path, other);
		return "rename";
	case 4:
		(void)!truncate(path, (off_t)prng_below(prng, 10));
		return "truncate";
	default:
		(void)!write_file(path, number);
		return "write";
	}
}

/* --- judging --- */

static bool same_file(const struct sight *a, const struct sight *b, int file)
{
	return a->files[file].there == b->files[file].there &&
	       memcmp(&a->files[file].st, &b->files[file].st,
		      sizeof(struct stat)) == 0 &&
	       strcmp(a->files[file].text, b->files[file].text) == 0;
}

static void tell(const char *dir, const struct sight *sight, int file)
{
	const struct stat *st = &sight->files[file].st;

	printf("\t%s/f%d: %s inode %ju mode %o size %jd ctime %jd.%09ld "
	       "\"%s\"\n",
	       dir, file, sight->files[file].there ? "there" : "absent",
	       (uintmax_t)st->st_ino, (unsigned int)st->st_mode,
	       (intmax_t)st->st_size, (intmax_t)st->st_ctim.tv_sec,
	       st->st_ctim.tv_nsec, sight->files[file].text);
}

static int judge(const struct sight *truth, const char *after, long number)
{
	int faults = 0;

	for (int m = 0; m < mounts; m++) {
		const struct sight *sight = &lookers[m].sight;
		uint32_t there = 0;

		for (int i = 0; i < FILES; i++) {
			there |= (uint32_t)truth->files[i].there << i;
			if (same_file(truth, sight, i))
				continue;
			faults++;
			printf("change %ld (%s):\n", number, after);
			tell("truth", truth, i);
			tell(lookers[m].dir, sight, i);
		}
		if (sight->listed != there || sight->error != 0) {
			faults++;
			printf("change %ld (%s): %s lists %x, not %x; %s\n",
			       number, after, lookers[m].dir, sight->listed,
			       there, strerror(sight->error));
		}
	}
	return faults;
}

int main(int argc, char **argv)
{
	struct looker truth = {0};
	struct prng prng;
	long number = 0;
	int faults = 0;

	if (argc < 3 || argc > 2 + MOUNTS_MAX)
		return 2;
	mounts = argc - 2;
	pthread_barrier_init(&begin, NULL, (unsigned int)mounts + 1);
	pthread_barrier_init(&end, NULL, (unsigned int)mounts + 1);
	for (int m = 0; m < mounts; m++) {
		lookers[m].dir = argv[2 + m];
		if (pthread_create(&lookers[m].thread, NULL, look_when_asked,
				   &lookers[m]) != 0)
			return 2;
	}
	prng_seed(&prng, (uint64_t)clock_raw_ns());
	const int64_t until_ns = clock_raw_ns() + atoll(argv[1]) * NS_PER_SEC;

	look_everywhere();
	while (clock_raw_ns() < until_ns && faults == 0) {
		int m = (int)(++number % mounts);
		const char *what = change(lookers[m].dir, &prng, number);

		outwait_kernel();
		look_everywhere();
		/* Nothing changes now, so a later look is no older. */
		truth.dir = lookers[m].dir;
		look(&truth);
		faults += judge(&truth.sight, what, number);
	}
	stopping = true;
	pthread_barrier_wait(&begin);
	for (int m = 0; m < mounts; m++)
		pthread_join(lookers[m].thread, NULL);
	printf("changes %ld looks %ld\n", number, (number + 1) * mounts);
	return faults > 0 || number == 0;
}
