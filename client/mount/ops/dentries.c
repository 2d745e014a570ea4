/* Follows directories that moved elsewhere, and refuses lookups without harm.
 */
#include "client/mount/ops/dentries.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>

#include "client/mount/base/caller.h"
#include "client/mount/base/dir_locks.h"
#include "client/mount/base/fuse_compat.h"
#include "client/mount/ops/earlier.h"
#include "common/pastino.h"

/* No inode of the present has this bit. */
#define PROXY_BIT (UINT64_C(1) << 62)

#define DROP_WAIT_SEC 2

/* From this release on, Linux keeps a name whose lookup is refused. */
#define KEEPS_REFUSED_NAMES "7.3"

uint64_t dentries_ino(fuse_ino_t node_id)
{
	return (node_id & ~PASTINO_OWN_MAX) == PROXY_BIT ? node_id ^ PROXY_BIT
							 : node_id;
}

/* A delegated directory knows only its stored names, and /.raftfs is not one.
 */
static enum rfs_err lookup_unlisted(struct mount *mount, struct raftfs *fs,
				    uint64_t parent, const char *name,
				    struct raftfs_attr *attr)
{
	if (parent != RAFTFS_ROOT_INO || strcmp(name, PASTINO_TOP_NAME) != 0)
		return RFS_ERR_NOENT;
	enum rfs_err err = deleg_sync(&mount->deleg, fs);

	return err != RFS_ERR_OK ? err : raftfs_lookup(fs, parent, name, attr);
}

enum rfs_err dentries_find(struct mount *mount, struct raftfs *fs,
			   uint64_t parent, const char *name,
			   struct raftfs_attr *attr)
{
	enum rfs_err err;

	if (earlier_limits_names(mount, parent))
		return earlier_look_up(&mount->cache, fs, parent, name, attr);
	if (!deleg_lookup(&mount->deleg, fs, parent, name, attr, &err))
		err = cache_lookup(&mount->cache, fs, parent, name, attr);
	else if (err == RFS_ERR_NOENT)
		err = lookup_unlisted(mount, fs, parent, name, attr);
	return err == RFS_ERR_OK ? mount_fresh(mount, fs, attr) : err;
}

/* --- dropping an old name --- */

struct drop {
	struct fuse_session *session;
	struct inodes_place *place;
};

static void *run_drop(void *ctx)
{
	struct drop *drop = ctx;

	fuse_compat_drop_name(drop->session, drop->place->parent,
			      drop->place->name);
	free(drop->place);
	free(drop);
	return NULL;
}

/* Could the kernel have this name rightly by now? */
static bool may_be_current(struct mount *mount, struct raftfs *fs,
			   const struct inodes_place *place)
{
	struct raftfs_attr attr;
	const enum rfs_err err =
		dentries_find(mount, fs, place->parent, place->name, &attr);

	return err == RFS_ERR_OK ? inodes_has(&mount->inodes, attr.ino)
				 : err != RFS_ERR_NOENT;
}

/* Frees the place. The drop needs the old parent's lock, whose holder may wait
 * for this lookup. So another thread drops, and the wait is limited. */
static void drop_old_name(struct mount *mount, struct raftfs *fs,
			  struct inodes_place *place)
{
	struct drop *drop =
		may_be_current(mount, fs, place) ? NULL : malloc(sizeof(*drop));
	struct timespec until;
	pthread_t thread;

	if (drop != NULL)
		*drop = (struct drop){mount->session, place};
	if (drop == NULL ||
	    pthread_create(&thread, NULL, run_drop, drop) != 0) {
		free(drop);
		free(place);
		return;
	}
	clock_gettime(CLOCK_REALTIME, &until);
	until.tv_sec += DROP_WAIT_SEC;
	if (pthread_timedjoin_np(thread, NULL, &until) != 0)
		pthread_detach(thread);
}

/* --- directories that have moved --- */

static bool is_elsewhere(const struct inodes_entry *entry, uint64_t parent)
{
	return entry->parent != 0 && entry->parent != parent;
}

/* NULL: not known, or out of memory. */
static struct inodes_place *place_of(const struct inodes_entry *entry)
{
	if (entry->dir.name == NULL || entry->parent == INODES_FORMER_PARENT)
		return NULL;
	const size_t bytes = strlen(entry->dir.name) + 1;
	struct inodes_place *place = malloc(sizeof(*place) + bytes);

	if (place != NULL) {
		place->parent = entry->parent;
		memcpy(place->name, entry->dir.name, bytes);
	}
	return place;
}

static bool may_have_moved(struct inodes *inodes, uint64_t ino, uint64_t parent)
{
	struct inodes_entry *entry = inodes_lock_dir(inodes, ino);

	if (entry == NULL)
		return false;
	const bool moved = is_elsewhere(entry, parent) ||
			   entry->dir.left != NULL || entry->dir.is_unplaced;

	inodes_unlock(inodes, entry);
	return moved;
}

/* A needless proxy would detach the directory from the programs and mounts in
 * it. So with an unknown parent, only the second try of a rename proves a move.
 * renamer 0: the lookup is for another call. */
static void learn_place(struct inodes_entry *entry, bool changes, pid_t renamer)
{
	const bool is_second_try =
		renamer != 0 && renamer == entry->dir.renamer;

	if (is_second_try)
		entry->parent = INODES_FORMER_PARENT;
	entry->dir.renamer = renamer;
	entry->dir.is_unplaced = changes && !is_second_try;
}

bool dentries_prepare(fuse_req_t req, uint64_t parent, const char *name,
		      const struct raftfs_attr *attr)
{
	struct mount *mount = fuse_req_userdata(req);
	struct raftfs fs = mount_fs(req);

	if (!S_ISDIR(attr->mode) || attr->ino > PASTINO_OWN_MAX ||
	    !may_have_moved(&mount->inodes, attr->ino, parent))
		return false;
	const pid_t thread = fs.asker.thread;
	const bool changes = caller_changes_name(thread, name);
	const bool renames = changes && caller_renames(thread);
	struct inodes_entry *entry = inodes_lock_dir(&mount->inodes, attr->ino);
	struct fuse_entry_param proxy = {.ino = attr->ino | PROXY_BIT};
	struct inodes_place *left = NULL;
	uint64_t old_parent = 0;

	if (entry == NULL)
		return false;
	if (entry->dir.is_unplaced)
		learn_place(entry, changes, renames ? thread : 0);
	const bool needs_proxy = changes && is_elsewhere(entry, parent);

	entry->dir.has_proxy = needs_proxy;
	inodes_save_dir(entry, DIR_NOTES_PROXY);
	if (!changes) {
		left = entry->dir.left;
		if (is_elsewhere(entry, parent))
			old_parent = entry->parent;
		else if (left != NULL)
			old_parent = left->parent;
		entry->dir.left =
			is_elsewhere(entry, parent) ? place_of(entry) : NULL;
		inodes_save_dir(entry, DIR_NOTES_LEFT);
	}
	inodes_unlock(&mount->inodes, entry);
	if (left != NULL)
		drop_old_name(mount, &fs, left);
	if (old_parent != 0)
		dir_locks_outwait(old_parent, thread);
	if (!needs_proxy)
		return false;
	raftfs_attr_stat(attr, &proxy.attr);
	fuse_reply_entry(req, &proxy);
	return true;
}

/* The name was also earlier in a path of the call. At ESTALE the kernel walks
 * that path again, and then gets the real node id. */
bool dentries_leave_proxy(fuse_req_t req, fuse_ino_t parent)
{
	struct mount *mount = fuse_req_userdata(req);
	const uint64_t ino = dentries_ino(parent);

	if (ino == parent)
		return false;
	struct inodes_entry *entry = inodes_lock_dir(&mount->inodes, ino);

	if (entry != NULL) {
		entry->parent = 0;
		inodes_unlock(&mount->inodes, entry);
	}
	fuse_reply_err(req, ESTALE);
	return true;
}

static void set_name(struct inodes_entry *entry, const char *name)
{
	char **known = entry->is_dir ? &entry->dir.name : &entry->file_name;

	if (*known != NULL && strcmp(*known, name) == 0)
		return;
	free(*known);
	*known = strdup(name);
	if (entry->is_dir)
		inodes_save_dir(entry, DIR_NOTES_NAME);
}

void dentries_note_name(struct mount *mount, uint64_t ino, const char *name)
{
	struct inodes_entry *entry = inodes_lock(&mount->inodes, ino);

	if (entry == NULL)
		return;
	set_name(entry, name);
	inodes_unlock(&mount->inodes, entry);
}

void dentries_note_move(struct mount *mount, uint64_t ino, uint64_t parent,
			const char *name)
{
	struct inodes_entry *entry = inodes_lock(&mount->inodes, ino);

	if (entry == NULL)
		return;
	if (!entry->is_dir || !entry->dir.has_proxy) {
		entry->parent = parent;
		set_name(entry, name);
	}
	if (entry->is_dir && !entry->dir.has_proxy)
		entry->dir.is_unplaced = false;
	inodes_unlock(&mount->inodes, entry);
}

/* --- refusals --- */

static bool keeps_refused_names(void)
{
	struct utsname system;

	return uname(&system) == 0 &&
	       strverscmp(system.release, KEEPS_REFUSED_NAMES) >= 0;
}

/* The error must not depend on the name, which the caller may not learn of. */
void dentries_refuse(fuse_req_t req, uint64_t parent)
{
	struct mount *mount = fuse_req_userdata(req);
	const bool would_drop = !keeps_refused_names() &&
				inodes_has_child(&mount->inodes, parent);

	fuse_reply_err(req, would_drop ? ENOMEM : EACCES);
}
