/* Is what a crash leaves a prefix of what a program did?
 *
 *	ordered run DIR STEPS	one change after the other, below DIR;
 *				"synced N" after an fsync. Ends early when
 *				a call fails.
 *	ordered check DIR MIN	prints "prefix N" and exits 0 if the tree is
 *				as it was after N steps, for some N >= MIN.
 *
 * A step is one system call that changes something. What it does follows from
 * its number and from what is there.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/prng.h"

#define DIRS	   3
#define FILES	   8 /* in each */
#define SYNC_EVERY 1009u
#define TEXT	   12
#define STEPS_MAX  2000000u

struct file {
	bool there;
	mode_t mode;
	char text[TEXT + 1]; /* "" as long as nothing was written */
};

struct tree {
	bool dirs[DIRS];
	struct file files[DIRS][FILES];
};

struct step {
	enum { MKDIR, CREATE, WRITE, RENAME, UNLINK, CHMOD, RMDIR } what;
	int dir, file;	     /* the file, or the directory alone */
	int to_dir, to_file; /* RENAME */
	char text[TEXT + 1];
};

/* --- the model --- */

static bool is_empty(const struct tree *tree, int dir)
{
	for (int i = 0; i < FILES; i++)
		if (tree->files[dir][i].there)
			return false;
	return true;
}

static void choose(const struct tree *tree, uint64_t number, struct step *step)
{
	struct prng prng;

	prng_seed(&prng, number);
	*step = (struct step){
		.dir = (int)prng_below(&prng, DIRS),
		.file = (int)prng_below(&prng, FILES),
		.to_dir = (int)prng_below(&prng, DIRS),
		.to_file = (int)prng_below(&prng, FILES),
	};
	(void)snprintf(step->text, sizeof(step->text), "%012llu",
		       (unsigned long long)number);
	const struct file *file = &tree->files[step->dir][step->file];
	uint64_t drawn = prng_below(&prng, 10);

	if (!tree->dirs[step->dir])
		step->what = MKDIR;
	else if (!file->there)
		step->what = drawn == 0 && is_empty(tree, step->dir) ? RMDIR
								     : CREATE;
	else if (drawn < 5 || file->text[0] == '\0')
		step->what = WRITE;
	else if (drawn < 8 && tree->dirs[step->to_dir])
		step->what = RENAME;
	else
		step->what = drawn == 8 ? CHMOD : UNLINK;
}

static void model(struct tree *tree, const struct step *step)
{
	struct file *file = &tree->files[step->dir][step->file];
	struct file *to = &tree->files[step->to_dir][step->to_file];

	switch (step->what) {
	case MKDIR:
	case RMDIR:
		tree->dirs[step->dir] = step->what == MKDIR;
		return;
	case CREATE:
		*file = (struct file){.there = true, .mode = 0644};
		return;
	case WRITE:
		memcpy(file->text, step->text, sizeof(file->text));
		return;
	case RENAME:
		if (to == file)
			return;
		*to = *file;
		file->there = false;
		return;
	case UNLINK:
		file->there = false;
		return;
	case CHMOD:
		file->mode ^= 0111;
		return;
	}
}

/* --- the real tree --- */

static void path_of(int dir, int file, char path[32])
{
	if (file < 0)
		(void)snprintf(path, 32, "d%d", dir);
	else
		(void)snprintf(path, 32, "d%d/f%d", dir, file);
}

static int write_text(const char *path, const char *text)
{
	int fd = open(path, O_WRONLY);

	if (fd < 0)
		return -1;
	ssize_t written = pwrite(fd, text, TEXT, 0);

	return close(fd) == 0 && written == TEXT ? 0 : -1;
}

static int create(const char *path)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL, 0644);

	return fd < 0 ? -1 : close(fd);
}

static int perform(const struct tree *tree, const struct step *step)
{
	const struct file *file = &tree->files[step->dir][step->file];
	char path[32], to[32], dir[32];

	path_of(step->dir, step->file, path);
	path_of(step->to_dir, step->to_file, to);
	path_of(step->dir, -1, dir);
	switch (step->what) {
	case MKDIR:
		return mkdir(dir, 0755);
	case RMDIR:
		return rmdir(dir);
	case CREATE:
		return create(path);
	case WRITE:
		return write_text(path, step->text);
	case RENAME:
		return rename(path, to);
	case UNLINK:
		return unlink(path);
	case CHMOD:
		return chmod(path, file->mode ^ 0111);
	}
	return -1;
}

static int sync_all(void)
{
	int fd = open(".", O_RDONLY | O_DIRECTORY);
	int result = fd < 0 ? -1 : fsync(fd);

	if (fd >= 0)
		close(fd);
	return result;
}

static int run(uint64_t steps)
{
	struct tree tree = {.dirs = {false}};
	struct step step;

	for (uint64_t i = 1; i <= steps; i++) {
		choose(&tree, i, &step);
		if (perform(&tree, &step) != 0) {
			printf("step %llu: %s\n", (unsigned long long)i,
			       strerror(errno));
			return 1;
		}
		model(&tree, &step);
		if ((i % SYNC_EVERY == 0 || i == steps) && sync_all() == 0)
			printf("synced %llu\n", (unsigned long long)i);
	}
	return 0;
}

/* --- checking --- */

static void look_at(struct file *file, const char *path)
{
	struct stat st;
	int fd = open(path, O_RDONLY);

	if (fd < 0 && errno != ENOENT)
		printf("%s: %s\n", path, strerror(errno));
	if (fd < 0)
		return;
	file->there = fstat(fd, &st) == 0;
	file->mode = st.st_mode & 07777;
	if (pread(fd, file->text, TEXT, 0) < 0)
		printf("%s: %s\n", path, strerror(errno));
	close(fd);
}

static void look(struct tree *tree)
{
	char path[32];
	struct stat st;

	for (int d = 0; d < DIRS; d++) {
		path_of(d, -1, path);
		tree->dirs[d] = stat(path, &st) == 0;
		for (int f = 0; f < FILES; f++) {
			path_of(d, f, path);
			look_at(&tree->files[d][f], path);
		}
	}
}

static bool is_same_file(const struct file *a, const struct file *b)
{
	return a->there == b->there &&
	       (!a->there ||
		(a->mode == b->mode && strcmp(a->text, b->text) == 0));
}

static bool is_same(const struct tree *a, const struct tree *b)
{
	for (int d = 0; d < DIRS; d++) {
		if (a->dirs[d] != b->dirs[d])
			return false;
		for (int f = 0; f < FILES; f++)
			if (!is_same_file(&a->files[d][f], &b->files[d][f]))
				return false;
	}
	return true;
}

static int check(uint64_t least)
{
	struct tree tree = {.dirs = {false}};
	struct tree found = {.dirs = {false}};
	struct step step;

	look(&found);
	for (uint64_t i = 0; i < STEPS_MAX; i++) {
		if (i >= least && is_same(&tree, &found)) {
			printf("prefix %llu\n", (unsigned long long)i);
			return 0;
		}
		choose(&tree, i + 1, &step);
		model(&tree, &step);
	}
	printf("no prefix of at least %llu steps\n", (unsigned long long)least);
	return 1;
}

int main(int argc, char **argv)
{
	if (argc != 4 || chdir(argv[2]) != 0) {
		fprintf(stderr, "usage: ordered run|check DIR NUMBER\n");
		return 2;
	}
	setvbuf(stdout, NULL, _IOLBF, 0);
	uint64_t number = strtoull(argv[3], NULL, 10);

	return strcmp(argv[1], "run") == 0 ? run(number) : check(number);
}
