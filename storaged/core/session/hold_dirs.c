/* Adds a directory to a delegation ("hold") after checking that it may be
 * taken. Then walks the tree to add nearby directories too. */
#include "storaged/core/session/hold_dirs.h"

#include <stdlib.h>
#include <sys/param.h>

#include "storaged/core/auth/export.h"
#include "storaged/core/auth/permissions.h"
#include "storaged/core/coherence/conflicts.h"
#include "storaged/core/command_fields.h"
#include "storaged/core/record/dirent.h"
#include "storaged/core/record/keys.h"
#include "storaged/core/session/delegations.h"
#include "storaged/core/session/guards.h"
#include "storaged/core/session/hold_paths.h"
#include "storaged/core/session/leases.h"
#include "storaged/core/session/reservations.h"
#include "storaged/core/tree/namespace.h"

#define RUNS_MAX (DELEGATIONS_NAMES_MAX + 1)
/* The most ranges of inode numbers that a command without the flag HOLD_TREE
 * adds to a delegation. With that flag, the limit is RUNS_MAX. */
#define OLD_RUNS_MAX 128u
#define LOOKS_MAX    16384u /* the most names that one walk reads */

static bool has_trait(const struct apply *a, enum hold_trait trait)
{
	return a->command->hold_traits & trait;
}

/* --- one directory --- */

/* The inode numbers that one command adds to a delegation, as ranges ("runs"):
 * a directory and some or all of its files. */
struct takings {
	struct hold_run runs[RUNS_MAX];
	size_t count;
	/* Readdir position of the last name taken; 0 if all names were taken.
	 */
	uint64_t cookie;
};

/* Finds the directory's next name after *cookie, and advances *cookie to it. */
static bool next_name(struct kv *kv, uint64_t dir, uint64_t *cookie,
		      struct dirent_place *place)
{
	struct bytes found, value, name;
	struct key key;

	return kv_seek(kv, key_pair(&key, KEY_COOKIE, dir, *cookie + 1), &found,
		       &value) == RFS_ERR_OK &&
	       key_is_pair(found, KEY_COOKIE, dir, cookie) &&
	       dirent_decode(kv, value, place, &name) == RFS_ERR_OK;
}

/* Adds the file's inode number to *takings. Returns false if that would need
 * more than runs_max ranges. */
static bool add_file(struct takings *takings, uint64_t ino, size_t runs_max)
{
	struct hold_run *last = &takings->runs[takings->count - 1];

	if (ino == last->last + 1) {
		last->last = ino;
		return true;
	}
	if (takings->count == runs_max)
		return false;
	takings->runs[takings->count++] = (struct hold_run){ino, ino};
	return true;
}

/* Collects the directory and its files. Subdirectories are left out, because
 * each is taken separately. */
static void gather_names(struct apply *a, uint64_t dir, uint64_t cookie,
			 struct takings *takings)
{
	const size_t runs_max =
		has_trait(a, HOLD_TREE) ? RUNS_MAX : OLD_RUNS_MAX;
	struct dirent_place place;

	takings->runs[0] = (struct hold_run){dir, dir};
	takings->count = 1;
	takings->cookie = 0;
	for (uint32_t i = 0; i < DELEGATIONS_NAMES_MAX; i++) {
		if (!next_name(a->kv, dir, &cookie, &place)) {
			takings->cookie = 0;
			return;
		}
		if (place.type != INODE_TYPE_DIR &&
		    !add_file(takings, place.ino, runs_max))
			return;
		takings->cookie = cookie;
	}
}

static int compare_runs(const void *a, const void *b)
{
	const struct hold_run *left = a, *right = b;

	return (left->first > right->first) - (left->first < right->first);
}

/* Collects the inode numbers of the directory and its files as ranges. Then
 * sorts the ranges and merges adjacent ones, because each range costs a search
 * in every delegation. A command without HOLD_WALK skips the sorting: for such
 * a command, the order of the directory's entries decides what is recalled. */
static void gather(struct apply *a, uint64_t dir, uint64_t cookie,
		   struct takings *takings)
{
	struct hold_run *runs = takings->runs;
	size_t last = 0;

	gather_names(a, dir, cookie, takings);
	if (!has_trait(a, HOLD_WALK))
		return;
	qsort(runs, takings->count, sizeof(*runs), compare_runs);
	for (size_t i = 1; i < takings->count; i++)
		if (runs[i].first > runs[last].last + 1)
			runs[++last] = runs[i];
		else
			runs[last].last = MAX(runs[last].last, runs[i].last);
	takings->count = last + 1;
}

/* Returns true if another session's delegation includes any of the inodes, even
 * a broken one that still guards them. That delegation is not recalled: a
 * delegation only pays for a session that works alone in the directory. */
static bool is_taken(struct apply *a, const struct takings *takings)
{
	for (size_t i = 0; i < takings->count; i++)
		if (delegations_in_way(a->kv, a->command->session,
				       &takings->runs[i]) ||
		    guards_in_way(a->kv, a->command->session,
				  &takings->runs[i]))
			return true;
	return false;
}

static void add_to_hold(struct apply *a, uint64_t hold, const struct inode *dir,
			const struct takings *takings)
{
	if (has_trait(a, HOLD_WHOLE))
		hold_paths_add(a, hold, dir);
	for (size_t i = 0; i < takings->count; i++)
		(void)hold_records_add(a, hold, takings->runs[i]);
}

/* The directory's owner needs no write permission, because the owner could add
 * it with chmod. */
enum rfs_err hold_dirs_permit(struct kv *kv, const struct command_user *user,
			      const struct inode *dir)
{
	const uint32_t write = user->uid == dir->uid ? 0 : PERMISSIONS_WRITE;

	return permissions_allow(kv, user, dir,
				 PERMISSIONS_READ | PERMISSIONS_SEARCH | write);
}

bool hold_dirs_has(struct kv *kv, uint64_t hold, const struct inode *dir)
{
	struct dirent_place place;
	uint64_t cookie = 0;

	if (dir->nlink == 0 || dir->size_bytes > DELEGATIONS_NAMES_MAX ||
	    !delegations_have(kv, hold, dir->ino))
		return false;
	while (next_name(kv, dir->ino, &cookie, &place))
		if (place.type != INODE_TYPE_DIR &&
		    !delegations_have(kv, hold, place.ino))
			return false;
	return !reservations_has_foreign_file(kv, dir, 0) && !kv->failed;
}

/* --- reads by the mount that has the delegation (H16) --- */

static bool has_named(struct kv *kv, uint64_t hold,
		      const struct conflicts_query *query)
{
	struct inode named;
	const enum rfs_err err =
		query_lookup(kv, query->ino, query->name, &named);

	return err == RFS_ERR_OK ? delegations_have(kv, hold, named.ino)
				 : err == RFS_ERR_NOENT;
}

static bool has_listed(struct kv *kv, uint64_t hold,
		       const struct conflicts_query *query)
{
	struct dirent_place place;
	uint64_t cookie = query->cookie;

	for (uint32_t i = 0;
	     i < query->count && next_name(kv, query->ino, &cookie, &place);
	     i++)
		if (!delegations_have(kv, hold, place.ino))
			return false;
	return !kv->failed;
}

bool hold_dirs_cover(struct kv *kv, const struct hold_reader *reader,
		     const struct conflicts_query *query)
{
	const uint64_t hold = reader->hold;
	struct meta meta;
	uint64_t done;

	if (meta_load(kv, &meta) != RFS_ERR_OK ||
	    meta.applied_index < reader->known_index ||
	    delegations_check(kv, hold, reader->session, &done) != RFS_ERR_OK ||
	    !delegations_have(kv, hold, query->ino))
		return false;
	if (query->look == CONFLICTS_LOOKUP)
		return has_named(kv, hold, query);
	if (query->look == CONFLICTS_READDIR && query->with_attr)
		return has_listed(kv, hold, query);
	return true;
}

/* --- taking further directories in advance (H15) --- */

struct walk {
	struct apply *a;
	uint64_t hold;
	bool only_recalls;
	uint64_t names_left;
	uint32_t looks_left;
	/* also search below directories that the delegation has already */
	bool is_thorough;
	/* the walk met a directory that is delegated to another session */
	bool has_neighbour;
};

/* Adds a directory to the delegation before a program needs it ("ahead"), if
 * possible. If another session has a lease there, the lease is only recalled,
 * so that a later log entry can take the directory. */
static void take_ahead(struct walk *walk, const struct inode *dir)
{
	struct apply *a = walk->a;
	struct takings takings;

	if (dir->size_bytes > DELEGATIONS_NAMES_MAX ||
	    delegations_have(a->kv, walk->hold, dir->ino))
		return;
	if (dir->size_bytes >= walk->names_left) {
		walk->looks_left = 0;
		return;
	}
	walk->names_left -= dir->size_bytes + 1;
	gather(a, dir->ino, 0, &takings);
	if (walk->only_recalls) {
		if (!is_taken(a, &takings))
			(void)leases_hold_up(a, takings.runs, takings.count);
		return;
	}
	if (has_trait(a, HOLD_WALK))
		leases_let_pass(a, takings.runs, takings.count);
	if (!is_taken(a, &takings) &&
	    !leases_claim(a, takings.runs, takings.count, NULL))
		add_to_hold(a, walk->hold, dir, &takings);
}

static bool may_enter(struct walk *walk, uint64_t ino, struct inode *dir)
{
	const struct apply *a = walk->a;

	if (delegations_in_way(a->kv, a->command->session,
			       &(struct hold_run){ino, ino})) {
		walk->has_neighbour = true;
		return false;
	}
	return inode_load(a->kv, ino, dir) == RFS_ERR_OK &&
	       hold_dirs_permit(a->kv, &a->command->user, dir) == RFS_ERR_OK;
}

/* Adds the directories below `top` to the delegation. The walk is depth first,
 * so that few subtrees are incomplete when it reaches its limit. The subtree
 * `done` is skipped, because the walk has been there. */
static void take_below(struct walk *walk, uint64_t top, uint64_t done)
{
	struct level {
		uint64_t dir;
		uint64_t cookie;
	} levels[HOLD_DIRS_AHEAD_DEPTH] = {{top, 0}};
	struct kv *kv = walk->a->kv;
	struct dirent_place place;
	struct inode dir;
	size_t depth = 1;

	while (depth > 0 && walk->looks_left > 0) {
		struct level *level = &levels[depth - 1];

		walk->looks_left--;
		if (!next_name(kv, level->dir, &level->cookie, &place)) {
			depth--;
		} else if (place.type == INODE_TYPE_DIR && place.ino != done &&
			   (walk->is_thorough ||
			    !delegations_have(kv, walk->hold, place.ino)) &&
			   may_enter(walk, place.ino, &dir)) {
			take_ahead(walk, &dir);
			if (dir.nlink > 2 && depth < HOLD_DIRS_AHEAD_DEPTH)
				levels[depth++] = (struct level){dir.ino, 0};
		}
	}
}

/* A program that removes the tree `top` will finally change the tree's parent.
 * The parent is not added to the delegation, but leases on it are recalled
 * together with those in the tree. */
static void free_parent(struct walk *walk, const struct inode *top)
{
	const struct hold_run parent = {top->parent, top->parent};

	if (walk->only_recalls)
		(void)leases_hold_up(walk->a, &parent, 1);
	else if (has_trait(walk->a, HOLD_WALK))
		leases_let_pass(walk->a, &parent, 1);
}

/* Walks upwards from dir, and adds each ancestor and its subtrees to the
 * delegation. After meeting another session's delegation it adds no more
 * ancestors, because that session's paths lead through them. */
static void climb(struct walk *walk, struct inode dir)
{
	const struct command_reach reach = command_reach(walk->a->command);
	uint64_t done = 0;

	for (uint32_t level = 1; walk->looks_left > 0; level++) {
		take_below(walk, dir.ino, done);
		if (!walk->has_neighbour)
			take_ahead(walk, &dir);
		done = dir.ino;
		if (level == reach.levels && dir.ino != reach.root)
			free_parent(walk, &dir);
		if (level == reach.levels || dir.ino == reach.root ||
		    !may_enter(walk, dir.parent, &dir))
			return;
	}
}

/* Adds the directories around `dir` to the delegation, in two rounds. The first
 * round skips the subtrees of directories that are in the delegation already,
 * because most of those subtrees probably are too. The second round searches
 * them as well. */
static void take_around(struct apply *a, uint64_t hold, const struct inode *dir,
			bool only_recalls)
{
	const struct command_reach reach = command_reach(a->command);
	struct walk walk = {.a = a,
			    .hold = hold,
			    .only_recalls = only_recalls,
			    .names_left = HOLD_DIRS_AHEAD_NAMES,
			    .looks_left = LOOKS_MAX};

	if (reach.levels == 0 || !export_contains(a->kv, reach.root, dir))
		return;
	climb(&walk, *dir);
	if (only_recalls)
		return;
	walk.is_thorough = true;
	climb(&walk, *dir);
}

/* --- the command --- */

static enum rfs_err check_taker(struct apply *a, const struct inode *dir)
{
	const struct command *command = a->command;
	uint64_t done;

	/* Only a mount that sets HOLD_RESERVING can handle quotas and default
	 * ACLs under a delegation. */
	if (!has_trait(a, HOLD_RESERVING) &&
	    (a->meta.quota_count > 0 || dir->xattr_bytes > 0 ||
	     dir->size_bytes > DELEGATIONS_DIR_MAX))
		return RFS_ERR_NOTSUP;
	if (command->user.uid != 0 && !has_trait(a, HOLD_TREE))
		return RFS_ERR_NOTSUP;
	if (hold_dirs_permit(a->kv, &command->user, dir) != RFS_ERR_OK)
		return RFS_ERR_ACCESS;
	return command->target ? delegations_check(a->kv, command->target,
						   command->session, &done)
			       : RFS_ERR_OK;
}

/* Checks whether other sessions have delegations or leases on these inodes. If
 * the command has HOLD_TREE, it waits until those leases are returned. While it
 * waits, nobody gets a new lease on these inodes (K16). */
static enum rfs_err make_way(struct apply *a, const struct takings *takings)
{
	const bool is_locked = is_taken(a, takings);

	if (has_trait(a, HOLD_TREE)) {
		if (!is_locked &&
		    leases_hold_up(a, takings->runs, takings->count))
			return apply_wait(a, MACHINE_WAIT_LEASE);
		leases_let_pass(a, takings->runs, takings->count);
	} else if (!is_locked &&
		   leases_claim(a, takings->runs, takings->count, NULL)) {
		a->result->value = DELEGATIONS_LEASED;
		return RFS_ERR_LOCKED;
	}
	return is_locked ? RFS_ERR_LOCKED : RFS_ERR_OK;
}

static uint64_t begin_hold(struct apply *a, uint32_t traits)
{
	const struct hold hold = {
		.number = a->index,
		.session = a->command->session,
		.leased = traits & HOLD_LEASED,
		.lapses = traits & HOLD_LAPSING,
		.is_whole = traits & HOLD_WHOLE,
		.guards = traits & HOLD_GUARDING,
		.began_file_ns = traits & HOLD_TIMED ? a->file_ns : 0,
	};

	a->meta.hold_count++;
	hold_records_save(a, &hold);
	return hold.number;
}

enum rfs_err hold_dirs_take(struct apply *a)
{
	const struct command *command = a->command;
	struct takings takings;
	struct inode dir;
	enum rfs_err err = has_trait(a, HOLD_RESERVING)
				   ? reservations_admit_hold(a)
				   : RFS_ERR_OK;

	if (!err)
		err = namespace_load_dir(a->kv, command->ino, &dir);
	if (!err)
		err = check_taker(a, &dir);
	if (err)
		return err;
	gather(a, dir.ino, command_cookie(command), &takings);
	err = a->kv->failed;
	if (!err && a->meta.hold_count)
		err = make_way(a, &takings);
	if (a->result->wait && has_trait(a, HOLD_WALK) && takings.cookie == 0)
		take_around(a, command->target, &dir, true);
	if (err)
		return err;
	const uint64_t hold = command->target
				      ? command->target
				      : begin_hold(a, command->hold_traits);

	add_to_hold(a, hold, &dir, &takings);
	if (has_trait(a, HOLD_TREE) && takings.cookie == 0)
		take_around(a, hold, &dir, false);
	a->effects->changed_all = true;
	a->result->value = takings.cookie;
	apply_answer(a, &dir);
	return RFS_ERR_OK;
}

enum rfs_err hold_dirs_begin_empty(struct apply *a)
{
	const bool guards = a->command->flags & COMMAND_HOLD_GUARDS;

	(void)begin_hold(a, HOLD_UP_TO(guards ? HOLD_GUARDING : HOLD_TIMED));
	return RFS_ERR_OK;
}
