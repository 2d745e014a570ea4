/* Two races in a directory like /tmp, between root and an ordinary user.
 *
 *	sticky WHERE ROUNDS
 *
 * The user's change is on its way, and was allowed when it began, while root
 * puts a file of its own in that place. Root's file must stay as it is. WHERE
 * is as for raftfs_open().
 */
#include <errno.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "client/lib/raftfs.h"
#include "common/check.h"
#include "common/os/log.h"

#define USER 65534u

/* Shared by both processes: each step is begun by root and ended by the user.
 */
struct steps {
	atomic_uint begun;
	atomic_uint ended;
	enum rfs_err err; /* of the user's last change */
};

static const struct raftfs_who root = {0, 0};
static const struct raftfs_who user = {USER, USER};
static char content[RAFTFS_WINDOW_BYTES];

static void must(enum rfs_err err, const char *doing)
{
	if (err == RFS_ERR_OK)
		return;
	fprintf(stderr, "sticky: %s: %s %s\n", doing, rfs_err_text(err),
		raftfs_reason());
	exit(2);
}

static void await(atomic_uint *count, unsigned int value)
{
	while (atomic_load(count) < value)
		usleep(20);
}

static const char *numbered(char name[32], const char *what, unsigned int i)
{
	snprintf(name, 32, "%s-%u", what, i);
	return name;
}

/* ---- the user ----------------------------------------------------------- */

static void end_step(struct steps *steps, unsigned int *step, enum rfs_err err)
{
	steps->err = err;
	atomic_store(&steps->ended, ++*step);
}

static void be_user(const char *where, unsigned int rounds, struct steps *steps)
{
	const struct raftfs_new mine = {.who = user, .mode = 0644};
	struct raftfs_attr tmp, attr;
	unsigned int step = 0;
	struct raftfs *fs;
	char name[32];

	CHECK(setresgid(USER, USER, USER) == 0 &&
	      setresuid(USER, USER, USER) == 0);
	must(raftfs_open(where, &fs), "open as a user");
	must(raftfs_lookup(fs, RAFTFS_ROOT_INO, "sticky", &tmp), "lookup");
	for (unsigned int i = 0; i < rounds; i++) {
		await(&steps->begun, step + 1);
		end_step(steps, &step,
			 raftfs_put(fs, tmp.ino, numbered(name, "put", i),
				    content, sizeof(content), &mine, &attr));
	}
	for (unsigned int i = 0; i < rounds; i++) {
		await(&steps->begun, step + 1);
		end_step(steps, &step,
			 raftfs_create(fs, tmp.ino, numbered(name, "own", i),
				       &mine, &attr));
		await(&steps->begun, step + 1);
		end_step(steps, &step,
			 raftfs_unlink(fs, user, tmp.ino,
				       numbered(name, "own", i)));
	}
	raftfs_close(fs);
	exit(0);
}

/* ---- root --------------------------------------------------------------- */

static void end_round(struct steps *steps, unsigned int step)
{
	await(&steps->ended, step);
}

static bool puts_replace_nothing(struct raftfs *fs, uint64_t tmp,
				 unsigned int rounds, struct steps *steps,
				 unsigned int *step)
{
	const struct raftfs_new secret = {.mode = 0600, .exclusive = true};
	unsigned int met = 0, replaced = 0;
	char name[32];

	for (unsigned int i = 0; i < rounds; i++) {
		struct raftfs_attr made, now;

		atomic_store(&steps->begun, ++*step);
		enum rfs_err err = raftfs_create(
			fs, tmp, numbered(name, "put", i), &secret, &made);

		end_round(steps, *step);
		if (err == RFS_ERR_EXIST) /* the put was faster */
			continue;
		must(err, "create as root");
		must(raftfs_getattr(fs, made.ino, &now), "getattr");
		met++;
		replaced += now.size != 0 || steps->err == RFS_ERR_OK;
	}
	fprintf(stderr, "%u files made during a put, %u replaced by it\n", met,
		replaced);
	return met > 0 && replaced == 0;
}

static bool unlinks_remove_nothing(struct raftfs *fs, uint64_t tmp,
				   unsigned int rounds, struct steps *steps,
				   unsigned int *step)
{
	const struct raftfs_new secret = {.mode = 0600};
	char from[32], to[32];
	unsigned int removed = 0;

	for (unsigned int i = 0; i < rounds; i++) {
		struct raftfs_attr made, now;

		atomic_store(&steps->begun, ++*step);
		end_round(steps, *step);
		must(steps->err, "create as a user");
		must(raftfs_create(fs, tmp, numbered(from, "root", i), &secret,
				   &made),
		     "create as root");
		atomic_store(&steps->begun, ++*step);
		must(raftfs_rename(fs, root, tmp, from, tmp,
				   numbered(to, "own", i), 0),
		     "rename");
		end_round(steps, *step);
		removed += raftfs_lookup(fs, tmp, to, &now) != RFS_ERR_OK;
	}
	fprintf(stderr, "%u of %u renamed files removed\n", removed, rounds);
	return removed == 0;
}

static void say(bool held, const char *property)
{
	printf("%s: %s\n", held ? "ok" : "not ok", property);
}

int main(int argc, char **argv)
{
	const struct raftfs_new open_to_all = {.mode = 01777};
	unsigned int rounds = argc == 3 ? (unsigned int)atoi(argv[2]) : 0;
	unsigned int step = 0;
	struct raftfs_attr tmp;
	struct raftfs *fs;
	int status;

	if (rounds == 0) {
		fprintf(stderr, "usage: sticky WHERE ROUNDS\n");
		return 2;
	}
	log_init("sticky", NULL);
	struct steps *steps = mmap(NULL, sizeof(*steps), PROT_READ | PROT_WRITE,
				   MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	CHECK(steps != MAP_FAILED);
	must(raftfs_open(argv[1], &fs), "open");
	must(raftfs_mkdir(fs, RAFTFS_ROOT_INO, "sticky", &open_to_all, &tmp),
	     "mkdir");
	pid_t child = fork();

	CHECK(child >= 0);
	if (child == 0)
		be_user(argv[1], rounds, steps);
	say(puts_replace_nothing(fs, tmp.ino, rounds, steps, &step),
	    "a put under way does not replace a file that root made meanwhile");
	say(unlinks_remove_nothing(fs, tmp.ino, rounds, steps, &step),
	    "an unlink does not remove a file that root renamed there "
	    "meanwhile");
	raftfs_close(fs);
	CHECK(waitpid(child, &status, 0) == child);
	return status != 0;
}
