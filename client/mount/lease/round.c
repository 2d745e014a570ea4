/* Compares names by the cache, by lookups or by a listing, whichever is
 * cheapest.
 */
#include "client/mount/lease/round.h"

#include <stdlib.h>
#include <string.h>

#include "client/lib/asker.h"
#include "client/lib/session.h"
#include "client/mount/delegation/deleg.h"
#include "client/mount/base/fuse_compat.h"
#include "common/list.h"

/* A lookup costs as much as so many names of a listing. */
#define LOOKUP_COST 64u
/* No file has this name, so its drop only waits for the directory's lock. */
#define NO_NAME "/"

struct suspect {
	const char *name;
	uint64_t ino; /* in the kernel; 0: absent */
	uint64_t number;
	bool is_known;
	uint64_t true_ino;
};

struct suspects {
	uint64_t dir;
	struct suspect *all; /* followed by the texts */
	size_t count;
	size_t unknown_count;
};

/* Under the lock. False: out of memory. */
static bool gather(const struct lent_dir *dir, struct suspects *suspects)
{
	const struct lent_name *name;
	size_t bytes = (dir->count + 1) * sizeof(*suspects->all);

	DL_FOREACH (dir->names, name)
		bytes += strlen(name->text) + 1;
	suspects->all = malloc(bytes);
	if (suspects->all == NULL)
		return false;
	char *text = (char *)&suspects->all[dir->count];

	DL_FOREACH (dir->names, name) {
		suspects->all[suspects->count++] = (struct suspect){
			.name = text, .ino = name->ino, .number = name->number};
		text = stpcpy(text, name->text) + 1;
	}
	suspects->unknown_count = suspects->count;
	return true;
}

static void learn(struct suspects *suspects, struct suspect *suspect,
		  uint64_t ino)
{
	suspect->is_known = true;
	suspect->true_ino = ino;
	suspects->unknown_count--;
}

static void recall_known(struct leases *leases, struct suspects *suspects)
{
	for (size_t i = 0; i < suspects->count; i++) {
		uint64_t ino;

		if (cache_known_name(leases->deps.cache, suspects->dir,
				     suspects->all[i].name, &ino))
			learn(suspects, &suspects->all[i], ino);
	}
}

static enum rfs_err look_up(struct leases *leases, struct suspects *suspects)
{
	for (size_t i = 0; i < suspects->count; i++) {
		struct suspect *suspect = &suspects->all[i];
		struct raftfs_attr attr;
		enum rfs_err err;

		if (suspect->is_known)
			continue;
		if (!deleg_lookup(leases->deps.deleg, suspects->dir,
				  suspect->name, &attr, &err))
			err = cache_lookup(leases->deps.cache, suspects->dir,
					   suspect->name, &attr);
		if (err != RFS_ERR_OK && err != RFS_ERR_NOENT)
			return err;
		learn(suspects, suspect, err == RFS_ERR_OK ? attr.ino : 0);
	}
	return RFS_ERR_OK;
}

static int name_order(const void *a, const void *b)
{
	return strcmp(((const struct suspect *)a)->name,
		      ((const struct suspect *)b)->name);
}

/* Learns only the names that are listed. One that is renamed meanwhile may be
 * missing, so the others still need a lookup. */
static enum rfs_err list(struct leases *leases, struct suspects *suspects)
{
	struct raftfs_page page = {.end = false};
	uint64_t cookie = 0;

	qsort(suspects->all, suspects->count, sizeof(*suspects->all),
	      name_order);
	for (bool end = false; !end; raftfs_page_free(&page)) {
		const enum rfs_err err = raftfs_readdir(
			leases->deps.fs, suspects->dir, cookie, false, &page);

		if (err != RFS_ERR_OK)
			return err;
		for (size_t i = 0; i < page.count; i++) {
			const struct suspect key = {
				.name = page.entries[i].name};
			struct suspect *found =
				bsearch(&key, suspects->all, suspects->count,
					sizeof(key), name_order);

			if (found != NULL && !found->is_known)
				learn(suspects, found, page.entries[i].ino);
			cookie = page.entries[i].cookie;
		}
		end = page.end;
	}
	return RFS_ERR_OK;
}

static bool compare(struct leases *leases, struct suspects *suspects,
		    uint64_t name_count)
{
	const bool is_held = deleg_has(leases->deps.deleg, suspects->dir);

	if (!is_held)
		recall_known(leases, suspects);
	if (!is_held && suspects->unknown_count > 1 + name_count / LOOKUP_COST)
		(void)list(leases, suspects);
	return look_up(leases, suspects) == RFS_ERR_OK;
}

static void drop_changed(struct leases *leases, const struct suspects *suspects)
{
	for (size_t i = 0; i < suspects->count; i++) {
		const struct suspect *suspect = &suspects->all[i];

		if (!suspect->is_known || suspect->true_ino == suspect->ino)
			continue;
		fuse_compat_drop_name(leases->deps.session, suspects->dir,
				      suspect->name);
		leases_lock(leases);
		lent_names_dropped(&leases->names, suspects->dir, suspect->name,
				   suspect->number);
		leases_unlock(leases);
	}
}

bool round_run(struct leases *leases, struct lent_dir *dir,
	       const struct round *round)
{
	struct suspects suspects = {.dir = dir->ino};

	session_limit(LEASES_BREAK_NS);
	leases_lock(leases);
	const uint64_t numbers = leases->names.numbers;
	const bool is_shut = dir->shut_until_raw_ns != 0;
	bool done = !round->compares || gather(dir, &suspects);

	leases_unlock(leases);
	if (is_shut)
		fuse_compat_drop_name(leases->deps.session, dir->ino, NO_NAME);
	if (round->compares && done) {
		done = compare(leases, &suspects, round->name_count);
		drop_changed(leases, &suspects);
	}
	free(suspects.all);
	leases_lock(leases);
	lent_names_was_free(dir, numbers);
	if (round->compares && done)
		lent_names_checked(&leases->names, dir, &round->look, numbers);
	leases_unlock(leases);
	return done;
}
