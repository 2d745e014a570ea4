/* Selects the records of the change journal that one watching client may see.
 * It finds each change's path by climbing from the changed name to the watched
 * directory. */
#include "storaged/core/journal/journal_filter.h"

#include "storaged/core/auth/acl.h"
#include "storaged/core/record/dirent.h"
#include "storaged/core/tree/namespace.h"
#include "storaged/core/auth/permissions.h"

/* The most steps in the index of names (nameindex.h) that the search for a
 * changed file's path may take. Without a limit, a file with thousands of hard
 * links deep in the tree would take too long. */
#define STEPS_MAX (4u * 1024 * 1024)

static int compare_names(struct bytes a, struct bytes b)
{
	if (a.bytes != b.bytes)
		return a.bytes < b.bytes ? -1 : 1;
	return memcmp(a.data, b.data, a.bytes);
}

/* --- rights --- */

static uint32_t rights_needed(const struct journal_filter *sight)
{
	return sight->name.bytes ? PERMISSIONS_SEARCH
				 : PERMISSIONS_READ | PERMISSIONS_SEARCH;
}

static bool allows(const struct journal_filter *sight, const struct acl *acl,
		   const struct inode *dir, uint32_t wanted)
{
	if (sight->user->uid == 0)
		return true;
	return sight->users
		       ? export_could_open_by(acl, sight->users, dir, wanted)
		       : permissions_allow_by(acl, sight->user, dir, wanted);
}

static bool is_allowed(const struct journal_filter *sight,
		       const struct inode *dir, uint32_t wanted)
{
	struct acl acl;

	return !acl_load(sight->kv, dir, INODE_HAS_ACL, &acl) &&
	       allows(sight, &acl, dir, wanted);
}

static bool was_allowed(const struct journal_filter *sight, uint64_t dir,
			uint64_t position, uint32_t wanted)
{
	const struct journal_record *then =
		nameindex_rights(sight->index, dir, position);
	struct inode inode;
	struct acl acl;

	if (!then)
		return !inode_load(sight->kv, dir, &inode) &&
		       is_allowed(sight, &inode, wanted);
	inode = (struct inode){
		.mode = then->mode, .uid = then->uid, .gid = then->gid};
	return !acl_decode(journal_name(then), &acl) &&
	       allows(sight, &acl, &inode, wanted);
}

/* Returns the parent that `dir` had just before the change at this journal
 * position, or 0 if it is unknown. sight->index knows every directory that was
 * moved or removed since then. For any other directory, the present parent is
 * right. */
static uint64_t parent_at(const struct journal_filter *sight, uint64_t dir,
			  uint64_t position)
{
	struct nameindex_name name = {0};
	struct inode inode;

	if (nameindex_next(sight->index, dir, position, &name))
		return name.dir;
	return inode_load(sight->kv, dir, &inode) ? 0 : inode.parent;
}

static bool was_reachable(const struct journal_filter *sight, uint64_t position)
{
	const uint64_t top = sight->root ? sight->root : INODE_ROOT;
	uint64_t dir = sight->dir;

	for (uint32_t i = 0; dir != top && i < JOURNAL_FILTER_LEVELS_MAX; i++) {
		dir = parent_at(sight, dir, position);
		if (!was_allowed(sight, dir, position, PERMISSIONS_SEARCH))
			return false;
	}
	return dir == top;
}

/* Returns the position whose permissions and parent count as the present ones
 * of `dir`. For a directory that is gone, that is the position of its removal.
 */
static uint64_t latest_position(const struct journal_filter *sight,
				uint64_t dir)
{
	struct inode inode;

	if (!inode_load(sight->kv, dir, &inode) && inode.nlink > 0)
		return UINT64_MAX;
	const struct journal_record *last =
		nameindex_last_rights(sight->index, dir);

	return last ? last->position : UINT64_MAX;
}

/* Returns true if the user may now search all directories above `dir`. The
 * directory may have left the export since the change. */
static bool is_reachable(const struct journal_filter *sight, uint64_t dir)
{
	uint64_t position = latest_position(sight, dir);

	for (uint32_t i = 0; dir != sight->root && dir != INODE_ROOT; i++) {
		dir = parent_at(sight, dir, position);
		position = latest_position(sight, dir);
		if (i == JOURNAL_FILTER_LEVELS_MAX ||
		    !was_allowed(sight, dir, position, PERMISSIONS_SEARCH))
			return false;
	}
	return true;
}

/* Returns true if the present permissions let the user list each directory of
 * the path, wherever that directory is now. */
static bool is_listable(const struct journal_filter *sight,
			const struct journal_filter_path *path)
{
	for (uint32_t i = 0; i < path->count; i++) {
		const uint64_t dir = path->steps[i].dir;
		const uint64_t position = latest_position(sight, dir);
		const bool has_moved = i + 1 < path->count &&
				       parent_at(sight, dir, position) !=
					       path->steps[i + 1].dir;

		if (!was_allowed(sight, dir, position, rights_needed(sight)) ||
		    (has_moved && !is_reachable(sight, dir)))
			return false;
	}
	return is_reachable(sight, sight->dir);
}

/* --- exports --- */

static bool is_confined(const struct journal_filter *sight)
{
	return sight->root > INODE_ROOT;
}

static bool was_inside(const struct journal_filter *sight, uint64_t dir,
		       uint64_t position)
{
	for (uint32_t i = 0; dir > INODE_ROOT && dir != sight->root &&
			     i < JOURNAL_FILTER_LEVELS_MAX;
	     i++)
		dir = parent_at(sight, dir, position);
	return dir == sight->root;
}

static bool was_named(const struct journal_filter *sight, uint64_t dir,
		      struct bytes name, uint64_t position)
{
	struct nameindex_name then = {0};
	struct dirent_place now;

	if (nameindex_next(sight->index, dir, position, &then))
		return compare_names(then.name, name) == 0;
	return !dirent_find(sight->kv, parent_at(sight, dir, position), name,
			    &now) &&
	       now.ino == dir;
}

/* A remote client may see only its export, a directory that is given by a path.
 * Returns true if sight->root had that path just before the change at this
 * journal position. Compares name by name, from the end of the path. */
static bool was_exported(const struct journal_filter *sight, uint64_t position)
{
	const uint8_t *path = (const uint8_t *)sight->root_path;
	size_t end = strlen(sight->root_path);
	uint64_t dir = sight->root;

	for (size_t at = end; at-- > 0;) {
		const struct bytes name = {path + at + 1, end - at - 1};

		if (path[at] != '/')
			continue;
		end = at;
		if (name.bytes == 0)
			continue;
		if (!was_named(sight, dir, name, position))
			return false;
		dir = parent_at(sight, dir, position);
	}
	return dir == INODE_ROOT;
}

void journal_filter_confine(const struct journal_filter *sight,
			    struct journal_record *change,
			    struct journal_filter_path *path,
			    struct journal_filter_path *to)
{
	const bool exchanges = change->kind == JOURNAL_EXCHANGE;

	if (!is_confined(sight) || !change->to_dir ||
	    (was_inside(sight, change->dir, change->position) &&
	     was_inside(sight, change->to_dir, change->position)))
		return;
	/* The rename crosses the border of the client's exported directory, so
	 * the client sees only one of the two names. If the rename puts an
	 * inode at that name, report a creation; otherwise report a removal. If
	 * that name is the watched directory itself, always report a removal.
	 */
	const bool arrives =
		to->seen ? to->count > 0 : exchanges && path->count > 0;

	if (arrives != to->seen) {
		change->ino = change->other;
		change->mode = change->other_mode;
	}
	if (to->seen) {
		path->count = to->count;
		memcpy(path->steps, to->steps, to->count * sizeof(*to->steps));
	}
	change->kind = arrives ? JOURNAL_CREATE : JOURNAL_REMOVE;
	change->other = change->other_mode = 0;
	path->seen = true;
	to->seen = false;
}

/* --- visibility --- */

static bool was_visible(const struct journal_filter *sight,
			const struct journal_filter_path *path,
			uint64_t position)
{
	if (is_confined(sight) && !(was_inside(sight, sight->dir, position) &&
				    was_exported(sight, position)))
		return false;
	if (sight->user->uid == 0)
		return true;
	if (!is_listable(sight, path))
		return false;
	for (uint32_t i = 0; i < path->count; i++)
		if (!was_allowed(sight, path->steps[i].dir, position,
				 rights_needed(sight)))
			return false;
	return was_reachable(sight, position);
}

enum rfs_err journal_filter_check(const struct journal_filter *sight)
{
	struct inode dir;
	enum rfs_err err = namespace_load_dir(sight->kv, sight->dir, &dir);

	if (err)
		return err;
	if (is_confined(sight) &&
	    !export_contains(sight->kv, sight->root, &dir))
		return RFS_ERR_NOENT;
	return is_allowed(sight, &dir, rights_needed(sight)) ? RFS_ERR_OK
							     : RFS_ERR_ACCESS;
}

/* --- paths --- */

static bool see_name(const struct journal_filter *sight, uint64_t dir,
		     struct bytes name, uint64_t position,
		     struct journal_filter_path *path)
{
	struct nameindex_name step = {.dir = dir, .name = name};

	if (sight->name.bytes &&
	    (dir != sight->dir || compare_names(name, sight->name) != 0))
		return false;
	path->count = 0;
	do {
		path->steps[path->count++] = step;
		if (step.dir == sight->dir)
			return was_visible(sight, path, position);
		step.cursor = NULL;
	} while (path->count < JOURNAL_FILTER_LEVELS_MAX &&
		 nameindex_next(sight->index, step.dir, position, &step));
	return false;
}

static bool precedes(const struct nameindex_name *a,
		     const struct nameindex_name *b)
{
	return a->dir != b->dir ? a->dir < b->dir
				: compare_names(a->name, b->name) < 0;
}

static bool see_inode(const struct journal_filter *sight, uint64_t ino,
		      uint64_t position, struct journal_filter_path *path)
{
	const uint64_t steps_end = nameindex_steps(sight->index) + STEPS_MAX;
	struct nameindex_name name = {0}, best = {0};

	while (nameindex_steps(sight->index) < steps_end &&
	       nameindex_next(sight->index, ino, position, &name))
		if ((!best.dir || precedes(&name, &best)) &&
		    see_name(sight, name.dir, name.name, position, path))
			best = name;
	return best.dir && see_name(sight, best.dir, best.name, position, path);
}

bool journal_filter_see(const struct journal_filter *sight,
			const struct journal_record *record,
			struct journal_filter_path *path,
			struct journal_filter_path *to)
{
	const uint64_t position = record->position;

	path->count = to->count = 0;
	path->seen = to->seen = false;
	if (record->kind == JOURNAL_RIGHTS)
		return false;
	if (!sight->name.bytes && record->ino == sight->dir)
		path->seen = was_visible(sight, path, position);
	else if (record->dir)
		path->seen = see_name(sight, record->dir, journal_name(record),
				      position, path);
	else
		path->seen = see_inode(sight, record->ino, position, path);
	if (!sight->name.bytes && record->other == sight->dir)
		to->seen = was_visible(sight, to, position);
	else if (record->to_dir)
		to->seen = see_name(sight, record->to_dir,
				    journal_to_name(record), position, to);
	return path->seen || to->seen;
}
