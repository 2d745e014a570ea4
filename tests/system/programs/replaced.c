/* A name that always exists is found by every program, however often what it
 * names is replaced.
 *
 *	replaced HERE THERE COUNT
 *
 * HERE is a folder of a mount, THERE the same one through another node. In each
 * of them one process replaces a file, a link and a program by rename(2), COUNT
 * times in all, while others open, read, stat, follow and run them. Prints one
 * line for each of these; exit 0 if none ever failed.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <sys/xattr.h>
#include <unistd.h>

#define BYTES	20000
#define PROGRAM "/bin/true"
#define MODE	0755
#define SHOWN	3 /* failures of each kind */

enum look { OPENS, STATS, FOLLOWS, RUNS, CHANGES, LOOKS };

/* Shared by all processes. */
struct tally {
	_Atomic int writers; /* still at it */
	_Atomic long done[LOOKS];
	_Atomic long failed[LOOKS];
};

static const char *const properties[LOOKS] = {
	[OPENS] = "a replaced file can be opened at any time, and is whole",
	[STATS] = "its attributes can be read at any time",
	[FOLLOWS] = "a replaced link can be read at any time",
	[RUNS] = "a replaced program can be started at any time",
	[CHANGES] = "mode and times of a replaced file can be set at any time",
};

static char program[1 << 20];
static size_t program_bytes;

/* --- replacing --- */

static bool put(const char *name, const char *data, size_t bytes)
{
	int fd = open(name, O_CREAT | O_EXCL | O_WRONLY | O_CLOEXEC, MODE);
	bool well = fd >= 0 && write(fd, data, bytes) == (ssize_t)bytes;

	return close(fd) == 0 && well;
}

static bool replace(int writer, int turn)
{
	char temporary[32], data[BYTES];

	snprintf(temporary, sizeof(temporary), "new.%d", writer);
	if (turn % 4 == 0)
		return symlink("file", temporary) == 0 &&
		       rename(temporary, "link") == 0;
	if (turn % 4 == 1)
		return put(temporary, program, program_bytes) &&
		       rename(temporary, "program") == 0;
	memset(data, 'a' + turn % 26, sizeof(data));
	return put(temporary, data, sizeof(data)) &&
	       rename(temporary, "file") == 0;
}

static void write_all(struct tally *tally, int writer, int count)
{
	for (int turn = 0; turn < count; turn++) {
		if (replace(writer, turn))
			continue;
		perror("replace");
		tally->failed[OPENS]++;
		break;
	}
	tally->writers--;
}

/* --- looking --- */

static bool look_at_content(void)
{
	char data[BYTES + 1];
	size_t got = 0;
	ssize_t part = 1;
	int fd = open("file", O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return false;
	while (part > 0 && got < sizeof(data)) {
		part = read(fd, data + got, sizeof(data) - got);
		got += part > 0 ? (size_t)part : 0;
	}
	if (part == 0)
		errno = ENODATA;
	close(fd);
	return part == 0 && got == BYTES && memchr(data, data[0], 1) != NULL &&
	       memcmp(data, data + 1, BYTES - 1) == 0;
}

static bool run_program(void)
{
	int status = 0;
	pid_t child = fork();

	if (child == 0) {
		execl("program", "program", (char *)NULL);
		_exit(errno);
	}
	waitpid(child, &status, 0);
	errno = WIFEXITED(status) ? WEXITSTATUS(status) : EFAULT;
	return status == 0;
}

static bool look(enum look what)
{
	char target[16], value[16];
	struct stat st;

	switch (what) {
	case OPENS:
		return look_at_content();
	case STATS:
		return stat("file", &st) == 0 && st.st_size == BYTES &&
		       access("file", X_OK) == 0 &&
		       listxattr("file", value, sizeof(value)) == 0;
	case FOLLOWS:
		return readlink("link", target, sizeof(target)) == 4 &&
		       stat("link", &st) == 0;
	case RUNS:
		return run_program();
	case CHANGES:
		return chmod("file", MODE) == 0 &&
		       utimensat(AT_FDCWD, "file", NULL, 0) == 0;
	default:
		return false;
	}
}

static void look_on(struct tally *tally, enum look what)
{
	while (tally->writers > 0) {
		tally->done[what]++;
		if (look(what))
			continue;
		if (tally->failed[what]++ < SHOWN)
			printf("# %s: %s\n", properties[what], strerror(errno));
		fflush(stdout);
	}
}

/* --- all of them --- */

/* Looks and writers are processes: a program cannot be started while any child
 * of a thread that is writing it still has it open. */
static void start(struct tally *tally, const char *folder, int what, int writer,
		  int count)
{
	if (fork() != 0)
		return;
	if (chdir(folder) != 0)
		perror(folder);
	else if (what == LOOKS)
		write_all(tally, writer, count);
	else
		look_on(tally, (enum look)what);
	_exit(0);
}

static bool load_program(void)
{
	int fd = open(PROGRAM, O_RDONLY | O_CLOEXEC);
	ssize_t bytes = fd < 0 ? -1 : read(fd, program, sizeof(program));

	close(fd);
	program_bytes = bytes > 0 ? (size_t)bytes : 0;
	return bytes > 0;
}

static int report(const struct tally *tally)
{
	int bad = 0;

	for (int what = 0; what < LOOKS; what++) {
		bool well = tally->failed[what] == 0 && tally->done[what] > 0;

		printf("%s: %s (%ld of %ld failed)\n", well ? "ok" : "not ok",
		       properties[what], tally->failed[what],
		       tally->done[what]);
		bad += !well;
	}
	return bad != 0;
}

int main(int argc, char **argv)
{
	struct tally *tally = mmap(NULL, sizeof(*tally), PROT_READ | PROT_WRITE,
				   MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	if (argc != 4 || tally == MAP_FAILED || !load_program() ||
	    chdir(argv[1]) != 0) {
		fprintf(stderr, "usage: replaced HERE THERE COUNT\n");
		return 2;
	}
	for (int turn = 0; turn < 3; turn++)
		if (!replace(0, turn)) {
			perror("replace");
			return 2;
		}
	tally->writers = 2;
	for (int side = 0; side < 2; side++) {
		for (int what = 0; what < LOOKS; what++)
			start(tally, argv[1 + side], what, 0, 0);
		start(tally, argv[1 + side], LOOKS, 1 + side,
		      atoi(argv[3]) / 2);
	}
	while (wait(NULL) > 0)
		;
	return report(tally);
}
