/* Inode numbers do not lead around closed directories.
 *
 *	numbers ROOTS USERS
 *
 * Root prepares files through ROOTS; an ordinary user works through USERS. Both
 * are as for raftfs_open(). Prints "ready" once the user has looked up what it
 * may reach; a line on standard input lets it go on with the same numbers, by
 * then perhaps through another node.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "client/lib/raftfs.h"
#include "common/check.h"
#include "common/os/log.h"

#define USER 65534u

static const struct raftfs_who user = {USER, USER};

static void must(enum rfs_err err, const char *doing)
{
	if (err == RFS_ERR_OK)
		return;
	fprintf(stderr, "numbers: %s: %s %s\n", doing, rfs_err_text(err),
		raftfs_reason());
	exit(2);
}

static int say(bool held, const char *property)
{
	printf("%s: %s\n", held ? "ok" : "not ok", property);
	fflush(stdout);
	return !held;
}

static uint64_t make(struct raftfs *fs, uint64_t parent, const char *name,
		     uint32_t mode)
{
	const struct raftfs_new as = {.mode = mode & 0777};
	struct raftfs_attr attr;

	must(S_ISDIR(mode) ? raftfs_mkdir(fs, parent, name, &as, &attr)
			   : raftfs_create(fs, parent, name, &as, &attr),
	     name);
	return attr.ino;
}

/* By its number alone, the user gets nothing out of the file, nor into it. */
static bool is_closed(struct raftfs *fs, uint64_t ino, uint64_t public)
{
	struct raftfs_attr attr;
	char byte;
	size_t got;

	return raftfs_getattr(fs, ino, &attr) == RFS_ERR_STALE &&
	       raftfs_read(fs, ino, 0, &byte, 1, &got) == RFS_ERR_STALE &&
	       raftfs_write(fs, user, ino, 0, "x", 1) == RFS_ERR_STALE &&
	       raftfs_pin(fs, ino) == RFS_ERR_STALE &&
	       raftfs_link(fs, user, ino, public, "own", &attr) ==
		       RFS_ERR_STALE;
}

static bool is_open(struct raftfs *fs, uint64_t ino, uint64_t made)
{
	struct raftfs_attr attr;
	char byte;
	size_t got;

	return raftfs_getattr(fs, ino, &attr) == RFS_ERR_OK &&
	       raftfs_read(fs, ino, 0, &byte, 1, &got) == RFS_ERR_OK &&
	       raftfs_write(fs, user, ino, 0, "x", 1) == RFS_ERR_OK &&
	       raftfs_write(fs, user, made, 0, "x", 1) == RFS_ERR_OK;
}

static int be_user(const char *where, uint64_t secret)
{
	const struct raftfs_new read_only = {.who = user, .mode = 0444};
	struct raftfs_attr public, file, made;
	struct raftfs_page page;
	struct raftfs *fs;
	char line[8];
	int broken = 0;

	CHECK(setresgid(USER, USER, USER) == 0 &&
	      setresuid(USER, USER, USER) == 0);
	must(raftfs_open(where, &fs), "open as a user");
	must(raftfs_walk(fs, "/public", true, &public), "walk");
	must(raftfs_walk(fs, "/public/file", true, &file), "walk");
	broken += say(is_closed(fs, secret, public.ino),
		      "a user cannot address a file below a closed directory");
	must(raftfs_create(fs, public.ino, "made", &read_only, &made),
	     "create");
	broken += say(is_open(fs, file.ino, made.ino),
		      "a user addresses what it looked up, and writes to the "
		      "read-only file that it made");
	must(raftfs_readdir(fs, public.ino, 0, true, &page), "readdir");
	broken += say(page.count > 0 && raftfs_getattr(fs, page.entries[0].ino,
						       &file) == RFS_ERR_OK,
		      "and what it listed");
	raftfs_page_free(&page);
	must(raftfs_walk(fs, "/public/file", true, &file), "walk");
	printf("ready\n");
	fflush(stdout);
	CHECK(fgets(line, sizeof(line), stdin) != NULL);
	broken += say(is_open(fs, file.ino, made.ino),
		      "the same numbers serve through another node");
	broken += say(is_closed(fs, secret, public.ino),
		      "which does not open closed directories either");
	raftfs_close(fs);
	return broken > 0;
}

int main(int argc, char **argv)
{
	struct raftfs *fs;
	int status;

	if (argc != 3) {
		fprintf(stderr, "usage: numbers ROOTS USERS\n");
		return 2;
	}
	log_init("numbers", NULL);
	must(raftfs_open(argv[1], &fs), "open");
	uint64_t closed = make(fs, RAFTFS_ROOT_INO, "closed", S_IFDIR | 0700);
	uint64_t secret = make(fs, closed, "file", 0666);
	uint64_t public = make(fs, RAFTFS_ROOT_INO, "public", S_IFDIR | 0777);

	must(raftfs_write(fs, (struct raftfs_who){0, 0},
			  make(fs, public, "file", 0666), 0, "x", 1),
	     "write");
	raftfs_close(fs);
	pid_t child = fork();

	CHECK(child >= 0);
	if (child == 0)
		exit(be_user(argv[2], secret));
	CHECK(waitpid(child, &status, 0) == child);
	return status != 0;
}
