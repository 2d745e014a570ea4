/* Asks for parents and names, level by level, until all paths are known. */
#include "client/cli/who/atlas.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/who/roster.h"
#include "common/check.h"

#define PARENTS_MAX 1024u   /* of one request */
#define INOS_MAX    131072u /* of one search */
#define DEPTH_MAX   4096u   /* renames during the search can make a circle */

/* What is tried next for an inode. */
enum step { FIND_PARENT, SEARCH_DIR, SEARCH_ALL, DONE };

struct spot {
	struct table_link link;
	uint64_t ino;
	uint64_t dir; /* 0: not known */
	char *name;   /* NULL: not known */
	enum step step;
};

static struct spot *spot_of(struct atlas *atlas, uint64_t ino, enum step first)
{
	struct spot *spot = table_find(&atlas->spots, ino);

	if (spot != NULL)
		return spot;
	spot = calloc(1, sizeof(*spot));
	CHECK(spot != NULL);
	spot->ino = ino;
	spot->step = ino == RAFTFS_ROOT_INO ? DONE : first;
	CHECK(table_add(&atlas->spots, spot, &spot->link, &spot->ino));
	return spot;
}

void atlas_add(struct atlas *atlas, uint64_t ino, uint64_t dir,
	       const char *name, bool is_deleted)
{
	struct spot *spot = spot_of(atlas, ino, SEARCH_ALL);

	if (spot->name != NULL || ino == RAFTFS_ROOT_INO)
		return;
	if (dir != 0) {
		spot->dir = dir;
		spot->step = SEARCH_DIR;
		(void)spot_of(atlas, dir, FIND_PARENT);
	}
	if (name[0] != '\0')
		spot->name = strdup(name);
	if (name[0] != '\0' || is_deleted)
		spot->step = DONE;
}

/* --- searching --- */

/* NULL: *err says why. */
static DistributedFs__NameList *ask(struct atlas *atlas,
				    const DistributedFs__NameSearch *search,
				    enum rfs_err *err)
{
	uint8_t *image =
		malloc(distributed_fs__name_search__get_packed_size(search));
	DistributedFs__NameList *list = NULL;
	struct call call;

	CHECK(image != NULL);
	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_FIND_NAMES);
	call.request.data = (ProtobufCBinaryData){
		distributed_fs__name_search__pack(search, image), image};
	*err = session_run(atlas->fs, &call);
	if (!*err)
		list = distributed_fs__name_list__unpack(
			NULL, call.reply->data.len, call.reply->data.data);
	if (!*err && list == NULL)
		*err = RFS_ERR_CORRUPT;
	call_fini(&call);
	free(image);
	return list;
}

static void drop_found(const struct atlas *atlas,
		       DistributedFs__NameSearch *search)
{
	size_t kept = 0;

	for (size_t i = 0; i < search->n_inos; i++) {
		const struct spot *spot =
			table_find(&atlas->spots, search->inos[i]);

		if (spot->name == NULL)
			search->inos[kept++] = spot->ino;
	}
	search->n_inos = kept;
}

static enum rfs_err run_search(struct atlas *atlas,
			       DistributedFs__NameSearch *search)
{
	DistributedFs__NameList *last = NULL;
	enum rfs_err err;

	do {
		DistributedFs__NameList *list = ask(atlas, search, &err);

		distributed_fs__name_list__free_unpacked(last, NULL);
		last = list;
		if (list == NULL)
			return err;
		for (size_t i = 0; i < list->n_names; i++)
			atlas_add(atlas, list->names[i]->ino,
				  list->names[i]->dir, list->names[i]->name,
				  false);
		if (list->n_names > 0)
			drop_found(atlas, search);
		search->cursor = list->cursor;
	} while (search->cursor.len > 0 && search->n_inos > 0);
	distributed_fs__name_list__free_unpacked(last, NULL);
	return RFS_ERR_OK;
}

struct wanted {
	uint64_t dir;
	uint64_t ino;
};

static int compare_wanted(const void *a, const void *b)
{
	const struct wanted *x = a, *y = b;

	if (x->dir != y->dir)
		return x->dir < y->dir ? -1 : 1;
	return (x->ino > y->ino) - (x->ino < y->ino);
}

/* Moves these spots on to what follows if the step finds nothing. */
static size_t list_wanted(struct atlas *atlas, enum step step,
			  struct wanted *wanted)
{
	struct spot *spot;
	size_t count = 0;

	table_for_each (&atlas->spots, spot) {
		if (spot->step != step)
			continue;
		wanted[count++] = (struct wanted){spot->dir, spot->ino};
		spot->dir = 0;
		spot->step = step == SEARCH_DIR ? SEARCH_ALL : DONE;
	}
	qsort(wanted, count, sizeof(*wanted), compare_wanted);
	return count;
}

/* NOENT: no inode needs this step. */
static enum rfs_err take_step(struct atlas *atlas, enum step step)
{
	const size_t room = table_count(&atlas->spots) + 1;
	const size_t group_max = step == FIND_PARENT ? PARENTS_MAX : INOS_MAX;
	struct wanted *wanted = calloc(room, sizeof(*wanted));
	uint64_t *inos = calloc(room, sizeof(*inos));

	CHECK(wanted != NULL);
	CHECK(inos != NULL);
	const size_t count = list_wanted(atlas, step, wanted);
	enum rfs_err err = count > 0 ? RFS_ERR_OK : RFS_ERR_NOENT;

	for (size_t i = 0; i < count && !err;) {
		DistributedFs__NameSearch search =
			DISTRIBUTED_FS__NAME_SEARCH__INIT;

		search.inos = inos;
		search.only_dir = wanted[i].dir;
		search.wants_parents = step == FIND_PARENT;
		while (i < count && wanted[i].dir == search.only_dir &&
		       search.n_inos < group_max)
			inos[search.n_inos++] = wanted[i++].ino;
		err = run_search(atlas, &search);
	}
	free(wanted);
	free(inos);
	return err;
}

/* Each step may find new directories, and the cheaper steps come first. */
enum rfs_err atlas_complete(struct atlas *atlas)
{
	enum step step = FIND_PARENT;

	while (step != DONE) {
		const enum rfs_err err = take_step(atlas, step);

		if (err && err != RFS_ERR_NOENT)
			return err;
		step = err ? step + 1 : FIND_PARENT;
	}
	return RFS_ERR_OK;
}

/* --- results --- */

char *atlas_path(const struct atlas *atlas, uint64_t ino)
{
	char *path = strdup(ino == RAFTFS_ROOT_INO ? "/" : "");

	CHECK(path != NULL);
	for (uint32_t i = 0; i < DEPTH_MAX && ino > RAFTFS_ROOT_INO; i++) {
		const struct spot *spot = table_find(&atlas->spots, ino);
		char number[32], *rest = path;

		snprintf(number, sizeof(number), "(inode %" PRIu64 ")", ino);
		CHECK(asprintf(&path, "%s%s%s", spot->dir != 0 ? "/" : "",
			       spot->name != NULL ? spot->name : number,
			       rest) >= 0);
		free(rest);
		ino = spot->dir;
	}
	return path;
}

bool atlas_is_within(const struct atlas *atlas, uint64_t ino, uint64_t top)
{
	for (uint32_t i = 0; i < DEPTH_MAX && ino != top && ino != 0; i++) {
		const struct spot *spot = table_find(&atlas->spots, ino);

		ino = spot->dir;
	}
	return ino == top || top == RAFTFS_ROOT_INO;
}

void atlas_fini(struct atlas *atlas)
{
	struct spot *spot;

	while ((spot = table_shift(&atlas->spots)) != NULL) {
		free(spot->name);
		free(spot);
	}
	table_fini(&atlas->spots);
}
