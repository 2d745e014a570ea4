/* Checks that a mount, which keeps the pages of files it has read, never shows
 * them after the file was changed through another node.
 *
 *	reread HERE THERE	HERE is a folder of a mount, THERE the same one
 *				through another node
 *
 * Each change sets the modification time back and leaves the size as it was, so
 * that only the version of the file tells. Prints one line a property; exit 0
 * if all held.
 */
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "tests/system/programs/property.h"

#define BYTES	    (300u * 1024)
#define GENERATIONS 300u

static int at(const char *folder, const char *name, int flags)
{
	char path[4096];

	snprintf(path, sizeof(path), "%s/%s", folder, name);
	return open(path, flags | O_CLOEXEC, 0644);
}

static bool set_back(int fd)
{
	const struct timespec times[2] = {{.tv_sec = 1000}, {.tv_sec = 1000}};

	return futimens(fd, times) == 0;
}

static bool fill(const char *folder, const char *name, char letter)
{
	char *data = malloc(BYTES);
	int fd = at(folder, name, O_WRONLY | O_CREAT);

	memset(data, letter, BYTES);
	bool well = pwrite(fd, data, BYTES, 0) == (ssize_t)BYTES &&
		    set_back(fd) && close(fd) == 0;

	free(data);
	return well;
}

static bool is_all(const char *data, char letter)
{
	return data[0] == letter && memcmp(data, data + 1, BYTES - 1) == 0;
}

static bool reads(const char *folder, const char *name, char letter)
{
	char *data = malloc(BYTES);
	int fd = at(folder, name, O_RDONLY);
	bool well = read(fd, data, BYTES) == (ssize_t)BYTES &&
		    is_all(data, letter) && close(fd) == 0;

	free(data);
	return well;
}

/* Twice: the second time from the pages of the first. */
static bool keeps(const char *name, char letter)
{
	return reads(".", name, letter) && reads(".", name, letter);
}

static bool overwritten(const char *there)
{
	return fill(there, "f", 'a') && keeps("f", 'a') &&
	       fill(there, "f", 'b') && keeps("f", 'b') &&
	       fill(".", "f", 'c') && keeps("f", 'c') &&
	       fill(there, "f", 'd') && reads(".", "f", 'd');
}

static bool read_while_open(const char *there)
{
	char *data = malloc(BYTES);

	if (!fill(there, "f", 'a') || !keeps("f", 'a'))
		return false;
	int mine = at(".", "f", O_RDONLY);
	int theirs = at(there, "f", O_WRONLY);

	memset(data, 'b', BYTES);
	bool well = pwrite(theirs, data, BYTES, 0) == (ssize_t)BYTES &&
		    fsync(theirs) == 0 &&
		    pread(mine, data, BYTES, 0) == (ssize_t)BYTES &&
		    is_all(data, 'b');

	free(data);
	/* Both versions were read through the descriptor. */
	return well && set_back(theirs) && close(theirs) == 0 &&
	       close(mine) == 0 && keeps("f", 'b');
}

static bool mapped(const char *there)
{
	for (char letter = 'a'; letter < 'e'; letter++) {
		if (!fill(there, "f", letter))
			return false;
		int fd = at(".", "f", O_RDONLY);
		char *data = mmap(NULL, BYTES, PROT_READ, MAP_SHARED, fd, 0);

		if (data == MAP_FAILED || !is_all(data, letter) ||
		    munmap(data, BYTES) != 0 || close(fd) != 0)
			return false;
	}
	return true;
}

static bool truncated(const char *there)
{
	if (!fill(there, "f", 'a') || !keeps("f", 'a'))
		return false;
	int fd = at(there, "f", O_WRONLY | O_TRUNC);

	return ftruncate(fd, BYTES) == 0 && set_back(fd) && close(fd) == 0 &&
	       keeps("f", '\0');
}

static bool replaced(const char *there)
{
	char from[4096], to[4096];

	snprintf(from, sizeof(from), "%s/new", there);
	snprintf(to, sizeof(to), "%s/f", there);
	if (!fill(there, "f", 'a') || !keeps("f", 'a') ||
	    !fill(there, "new", 'b') || !keeps("new", 'b') ||
	    rename(from, to) != 0)
		return false;
	outwait_kernel();
	return keeps("f", 'b');
}

/* Part of it is written here, part of it there. */
static bool written_on_both(const char *there)
{
	char got[3] = "";

	if (!fill(".", "f", 'a') || !keeps("f", 'a'))
		return false;
	int mine = at(".", "f", O_RDWR);
	int theirs = at(there, "f", O_RDWR);

	if (pwrite(mine, "m", 1, 0) != 1 || fsync(mine) != 0 ||
	    pwrite(theirs, "t", 1, 8192) != 1 || !set_back(theirs) ||
	    close(theirs) != 0 || !set_back(mine) || close(mine) != 0)
		return false;
	mine = at(".", "f", O_RDONLY);
	return pread(mine, got, 1, 0) == 1 &&
	       pread(mine, got + 1, 1, 8192) == 1 && strcmp(got, "mt") == 0 &&
	       close(mine) == 0;
}

/* One node writes numbers, again and again over the whole file; what it has
 * finished is what the other one finds at least. */
struct race {
	_Atomic uint32_t written;
	_Atomic uint32_t ended;
};

static void write_numbers(const char *there, struct race *race)
{
	uint32_t numbers[2048];

	for (uint32_t number = 1; number <= GENERATIONS; number++) {
		int fd = at(there, "f", O_WRONLY | O_CREAT);

		for (size_t i = 0; i < 2048; i++)
			numbers[i] = number;
		if (pwrite(fd, numbers, sizeof(numbers), 0) !=
			    (ssize_t)sizeof(numbers) ||
		    !set_back(fd) || close(fd) != 0)
			_exit(1);
		race->written = number;
	}
	race->ended = 1;
	_exit(0);
}

static bool never_older(const char *there)
{
	struct race *race = mmap(NULL, sizeof(*race), PROT_READ | PROT_WRITE,
				 MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	uint32_t numbers[2048];
	bool well = true;

	if (fork() == 0)
		write_numbers(there, race);
	while (race->written == 0 && !race->ended)
		usleep(1000);
	while (well && !race->ended) {
		const uint32_t least = race->written;
		int fd = at(".", "f", O_RDONLY);

		well = read(fd, numbers, sizeof(numbers)) ==
			       (ssize_t)sizeof(numbers) &&
		       numbers[0] >= least && numbers[2047] >= least &&
		       close(fd) == 0;
	}
	return all_exit_well(1) && well;
}

static const struct property properties[] = {
	{"a file that was read shows what another node wrote since",
	 overwritten},
	{"also while it stays open", read_while_open},
	{"also through a mapping", mapped},
	{"also when it was truncated and is as long again", truncated},
	{"also when another file took its name", replaced},
	{"also when both nodes wrote", written_on_both},
	{"no read finds less than what was written before it began",
	 never_older},
};

int main(int argc, char **argv)
{
	if (argc != 3)
		return 2;
	return properties_check(properties,
				sizeof(properties) / sizeof(properties[0]),
				argv[1], argv[2]);
}
