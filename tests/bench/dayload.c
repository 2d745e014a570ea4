/* Makes a tree, and gives it the past of a busy day in a few minutes.
 *
 *	dayload CLUSTER FILES MOMENTS UID
 *
 * /tree has FILES small files of this user, 20 in each directory, three levels
 * deep. Before each moment, /tree/log grows and an editor saves a random file
 * by rename(2). Before every fourth one, a file is deleted and another is made.
 * At noon, /tree/old with a further FILES / 10 files is removed, over 1/100 of
 * the day. Setting the default window begins a moment, so no clock has to run.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "client/lib/snapshot.h"
#include "common/check.h"
#include "common/prng.h"
#include "common/units.h"

#define FANOUT	   20u
#define NAME_BYTES 24

struct tree {
	uint64_t *dirs; /* of each FANOUT files */
	uint64_t *names;
	uint64_t file_count;
};

static struct raftfs *fs;
static struct raftfs_new as_file = {.mode = 0644}, as_dir = {.mode = 0755};
static const struct raftfs_who root;

static const char *name_of(uint64_t number, char name[NAME_BYTES])
{
	snprintf(name, NAME_BYTES, "%" PRIu64, number);
	return name;
}

static uint64_t put(uint64_t dir, const char *name)
{
	struct raftfs_attr attr;

	CHECK(raftfs_put(fs, dir, name, "some text\n", 10, &as_file, &attr) ==
	      RFS_ERR_OK);
	return attr.ino;
}

static uint64_t make_dir(uint64_t parent, const char *name)
{
	struct raftfs_attr attr;

	CHECK(raftfs_mkdir(fs, parent, name, &as_dir, &attr) == RFS_ERR_OK);
	return attr.ino;
}

static void make_tree(struct tree *tree, uint64_t top, uint64_t file_count)
{
	uint64_t levels[4] = {top};
	char name[NAME_BYTES];

	tree->file_count = file_count;
	tree->dirs = calloc(file_count / FANOUT + 1, sizeof(*tree->dirs));
	tree->names = calloc(file_count, sizeof(*tree->names));
	CHECK(tree->dirs != NULL && tree->names != NULL);
	for (uint64_t i = 0; i < file_count; i++) {
		uint64_t span = (uint64_t)FANOUT * FANOUT * FANOUT;

		for (int level = 1; level <= 3; level++, span /= FANOUT)
			if (i % span == 0)
				levels[level] = make_dir(
					levels[level - 1],
					name_of(i / span % FANOUT, name));
		tree->dirs[i / FANOUT] = levels[3];
		tree->names[i] = i;
		put(levels[3], name_of(i, name));
	}
}

static void remove_file(const struct tree *tree, uint64_t i)
{
	char name[NAME_BYTES];

	CHECK(raftfs_unlink(fs, root, tree->dirs[i / FANOUT],
			    name_of(tree->names[i], name)) == RFS_ERR_OK);
}

/* The directories below, which have no files any more. */
static void remove_dirs(uint64_t parent, const char *own_name)
{
	struct raftfs_attr dir;
	char name[NAME_BYTES];

	if (raftfs_lookup(fs, parent, own_name, &dir) != RFS_ERR_OK)
		return;
	for (uint64_t i = 0; dir.nlink > 2 && i < FANOUT; i++)
		remove_dirs(dir.ino, name_of(i, name));
	CHECK(raftfs_rmdir(fs, root, parent, own_name) == RFS_ERR_OK);
}

static void work(struct tree *tree, struct prng *prng, uint64_t moment)
{
	uint64_t i = prng_below(prng, tree->file_count);
	const uint64_t dir = tree->dirs[i / FANOUT];
	char name[NAME_BYTES];

	put(dir, "saved");
	CHECK(raftfs_rename(fs, root, dir, "saved", dir,
			    name_of(tree->names[i], name), 0) == RFS_ERR_OK);
	if (moment % 4 != 0)
		return;
	i = prng_below(prng, tree->file_count);
	remove_file(tree, i);
	tree->names[i] = tree->file_count + moment;
	put(tree->dirs[i / FANOUT], name_of(tree->names[i], name));
}

int main(int argc, char **argv)
{
	const uint64_t files = argc == 5 ? strtoull(argv[2], NULL, 10) : 0;
	const uint64_t moments = argc == 5 ? strtoull(argv[3], NULL, 10) : 0;
	struct tree tree, old;
	struct prng prng;

	if (files < 10 || files > 160000 || moments < 100) {
		fprintf(stderr, "usage: dayload CLUSTER FILES MOMENTS UID; 10 "
				"to 160000 files, and 100 moments or more\n");
		return 2;
	}
	as_file.who.uid = as_dir.who.uid = (uint32_t)strtoul(argv[4], NULL, 10);
	prng_seed(&prng, 1);
	CHECK(raftfs_open(argv[1], &fs) == RFS_ERR_OK);
	const uint64_t top = make_dir(RAFTFS_ROOT_INO, "tree");
	const uint64_t log = put(top, "log");

	make_tree(&tree, top, files);
	make_tree(&old, make_dir(top, "old"), files / 10);
	for (uint64_t moment = 0, removed = 0; moment < moments; moment++) {
		CHECK(snapshot_window_set_default(fs, 86400 * NS_PER_SEC,
						  NS_PER_SEC, 0) == RFS_ERR_OK);
		CHECK(raftfs_append(fs, root, log, "line\n", 5) == RFS_ERR_OK);
		work(&tree, &prng, moment);
		while (moment > moments / 2 && removed < old.file_count &&
		       removed * moments <
			       (moment - moments / 2) * 100 * old.file_count) {
			remove_file(&old, removed++);
			if (removed == old.file_count)
				remove_dirs(top, "old");
		}
	}
	raftfs_close(fs);
	return 0;
}
