/* Restores an earlier tree by walking it beside the present one. */
#include "client/cli/files/rollback.h"

#include <inttypes.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/lib/session.h"
#include "client/tree/content.h"
#include "client/tree/draft.h"
#include "client/tree/put_file.h"
#include "client/cli/copy/transfer.h"
#include "client/cli/files/rollback_guard.h"
#include "client/cli/files/rollback_quota.h"
#include "client/cli/files/rollback_reach.h"
#include "client/cli/question.h"
#include "client/tree/walk.h"
#include "common/check.h"
#include "common/output/quote.h"
#include "common/pastino.h"
#include "common/volume_layout.h"
#include "storaged/core/auth/acl.h"

#define THREADS 32u /* their changes share commits */
/* The second pass shrinks files, and the third grows others. The limit is for
 * a tree that other programs keep changing. */
#define PASSES_MAX 32u
/* A replaced file counts for its quota until all mounts have said that they do
 * not have it open. */
#define IDLE_PASSES_MAX 10u
#define IDLE_S		1u

struct rollback {
	const struct rollback_order *order;
	struct transfer transfer;
	struct rollback_undo undo;
	struct rollback_guard guard;
	struct rollback_reach reach;
	bool only_counts; /* a dry run that names no files */
	bool has_stopped;
	_Atomic bool lacks_moment;
	_Atomic bool lacks_rights;
	unsigned int pass;	/* from 1 */
	pthread_mutex_t links;	/* one file with several names at a time */
	pthread_mutex_t lock;	/* the three below */
	void *notes;		/* struct note, a tree of tsearch(3) */
	void *reported;		/* paths, likewise */
	struct listing blocked; /* paths that found no room in this pass */
	_Atomic uint64_t restored, removed, unchanged, skipped;
	_Atomic uint64_t replaced, dirs_made, dirs_changed;
};

/* Facts about an inode, earlier or present: their numbers differ. */
struct note {
	uint64_t ino;
	uint64_t twin; /* earlier: the present inode that stands for it */
	struct rollback_ways ways;   /* earlier: to the names of a directory */
	enum rollback_rights rights; /* earlier: of a directory */
	bool has_leftover; /* earlier: a present file stays in the directory */
	/* earlier: the last pass in which a quota has kept such a file there */
	unsigned int blocked_pass;
	bool is_twin;	     /* the rest is for present inodes */
	bool is_inside;	     /* all its names are to be replaced */
	bool is_overwritten; /* by this restore */
	unsigned int pass;
	uint32_t blocked_names; /* in that pass */
	bool lacks_quota;	/* a directory, which is to get these limits */
	uint64_t bytes_max, files_max;
};

static int by_ino(const void *a, const void *b)
{
	const struct note *left = a, *right = b;

	return (left->ino > right->ino) - (left->ino < right->ino);
}

static struct note read_note(struct rollback *r, uint64_t ino)
{
	struct note note = {.ino = ino};

	pthread_mutex_lock(&r->lock);
	struct note **found = tfind(&note, &r->notes, by_ino);

	if (found != NULL)
		note = **found;
	pthread_mutex_unlock(&r->lock);
	return note;
}

/* The caller has the lock. */
static struct note *edit_note(struct rollback *r, uint64_t ino)
{
	struct note *note = calloc(1, sizeof(*note));

	CHECK(note != NULL);
	note->ino = ino;
	struct note **found = tsearch(note, &r->notes, by_ino);

	CHECK(found != NULL);
	if (*found != note)
		free(note);
	return *found;
}

static void note_twin(struct rollback *r, uint64_t then, uint64_t now)
{
	pthread_mutex_lock(&r->lock);
	edit_note(r, then)->twin = now;
	edit_note(r, now)->is_twin = true;
	pthread_mutex_unlock(&r->lock);
}

static bool is_dry(const struct rollback *r)
{
	return r->only_counts || r->transfer.cli->is_dry;
}

static bool only_tells(const struct rollback *r, const char *action,
		       const struct walk_item *item)
{
	return r->only_counts ||
	       cli_skips(r->transfer.cli, action, item->to_path);
}

/* --- failures --- */

static void note_blocked(struct rollback *r, const struct walk_item *item)
{
	CHECK(listing_add(&r->blocked, item->to_path, &item->to.attr) ==
	      RFS_ERR_OK);
	if (!handle_is_open(&item->to))
		return;
	struct note *note = edit_note(r, item->to.attr.ino);

	if (note->pass != r->pass)
		note->blocked_names = 0;
	note->pass = r->pass;
	note->is_inside |= S_ISDIR(item->to.attr.mode) ||
			   ++note->blocked_names >= item->to.attr.nlink;
}

static int by_text(const void *a, const void *b)
{
	return strcmp(a, b);
}

/* A later pass meets the same errors again. */
static bool is_first_report(struct rollback *r, const char *path)
{
	if (tfind(path, &r->reported, by_text) != NULL)
		return false;
	char *copy = strdup(path);

	CHECK(copy != NULL && tsearch(copy, &r->reported, by_text) != NULL);
	return true;
}

/* The caller has the lock. */
static void note_leftover(struct rollback *r, const struct walk_item *item,
			  bool is_blocked)
{
	while ((item = item->parent) != NULL) {
		if (!handle_is_open(&item->from))
			continue;
		struct note *note = edit_note(r, item->from.attr.ino);

		if (is_blocked)
			note->blocked_pass = r->pass;
		else
			note->has_leftover = true;
	}
}

static bool is_failure(struct walk *walk, const struct walk_item *item,
		       enum rfs_err err)
{
	struct rollback *r = walk->ctx;

	/* Without the cluster or the moment, all that follows would fail too.
	 */
	if (err == RFS_ERR_NO_QUORUM || err == RFS_ERR_CLOSED ||
	    err == RFS_ERR_TIMEDOUT || err == RFS_ERR_UNKNOWN ||
	    err == RFS_ERR_STALE)
		walk->is_stopped = true;
	if (err == RFS_ERR_STALE)
		r->lacks_moment = true;
	if (err == RFS_ERR_ACCESS || err == RFS_ERR_PERM)
		r->lacks_rights = true;
	pthread_mutex_lock(&r->lock);
	if (err == RFS_ERR_DQUOT)
		note_blocked(r, item);
	if (handle_is_open(&item->to))
		note_leftover(r, item, err == RFS_ERR_DQUOT);
	const bool is_reported =
		err != RFS_ERR_DQUOT && is_first_report(r, item->to_path);

	pthread_mutex_unlock(&r->lock);
	r->skipped += is_reported && err == ROLLBACK_SKIPPED;
	return is_reported && (!r->only_counts || walk->is_stopped);
}

/* --- attributes --- */

static bool is_unchanged(const struct walk_item *item)
{
	return handle_is_open(&item->to) &&
	       item->to.attr.ino == pastino_own(item->from.attr.ino) &&
	       item->to.attr.version == item->from.attr.version;
}

/* As with cp -p, users other than root keep what they cannot give away. */
static enum rfs_err restore_owner(const struct raftfs_attr *then,
				  struct handle *now)
{
	if (now->attr.uid == then->uid && now->attr.gid == then->gid)
		return RFS_ERR_OK;
	enum rfs_err err =
		now->ops->set(now, then, RAFTFS_SET_UID | RAFTFS_SET_GID);

	if (err == RFS_ERR_PERM)
		err = now->ops->set(now, then, RAFTFS_SET_GID);
	return err == RFS_ERR_PERM ? RFS_ERR_OK : err;
}

/* A second undelete leaves a file alone, so root needs other commands. */
static void report_owner(struct raftfs *fs, const char *path,
			 const struct raftfs_attr *then)
{
	char *word = cli_word_on_node(fs, path);

	fprintf(stderr,
		"raftfs: an owner or group is not restored; as root on a node: "
		"raftfs chown %" PRIu32 ":%" PRIu32 " %s",
		then->uid, then->gid, word);
	if (!S_ISLNK(then->mode))
		fprintf(stderr, " && raftfs chmod %o %s", then->mode & ALLPERMS,
			word);
	fputc('\n', stderr);
	free(word);
}

/* The file never has the saved ACL, not even for an instant. */
static enum rfs_err restore_xattrs_with(const struct reach_gate *gate,
					const struct handle *then,
					const struct handle *now)
{
	enum rfs_err err = handle_match_xattrs_but(then, now, ACL_ACCESS_NAME);

	if (err == RFS_ERR_OK)
		err = now->ops->setxattr(now, ACL_ACCESS_NAME,
					 gate->acl_bytes > 0 ? gate->acl : NULL,
					 gate->acl_bytes);
	return err == RFS_ERR_NODATA ? RFS_ERR_OK : err;
}

/* The owner comes first, because a change of it removes privileges. */
static enum rfs_err restore_attributes(struct rollback *r,
				       const struct walk_item *item,
				       struct handle *now)
{
	const struct handle *then = &item->from;
	const bool is_undelete = r->order->choice != NULL;
	struct gates *gates = &r->reach.gates;
	/* Set only if the file cannot have its saved permissions. */
	struct reach_gate *gate = item->depth == 0 ? r->reach.narrowed : NULL;
	struct raftfs_attr want = then->attr;

	if (gate != NULL)
		want.uid = gate->uid;
	enum rfs_err err = restore_owner(&want, now);

	if (err != RFS_ERR_OK)
		return err;
	if (want.uid != now->attr.uid || want.gid != now->attr.gid) {
		flockfile(stderr);
		if (is_undelete)
			report_owner(now->fs, item->to_path, &then->attr);
		else
			r->lacks_rights = true;
		funlockfile(stderr);
	}
	if (want.gid != now->attr.gid && !S_ISLNK(want.mode)) {
		if (gate == NULL)
			err = gates_read(gates, then, NULL, &gate);
		if (err != RFS_ERR_OK)
			return err;
		reach_change_group(gate, now->attr.gid, gates->caller_uid);
	}
	if (gate != NULL)
		want.mode = gate->mode;
	want.mode = put_file_mode(&want, &now->attr);
	want.uid = now->attr.uid;
	want.gid = now->attr.gid;
	err = gate != NULL ? restore_xattrs_with(gate, then, now)
			   : handle_match_xattrs(then, now, true);
	if (err == RFS_ERR_OK)
		err = now->ops->refresh(now);
	return err == RFS_ERR_OK ? handle_match_attr(now, &want) : err;
}

/* Closes a directory that exists to all but its earlier owner. */
static enum rfs_err make_unfinished(struct walk_item *item)
{
	struct handle *now = &item->to;
	const struct raftfs_attr want = {
		.mode = ROLLBACK_UNFINISHED_MODE | (now->attr.mode & S_ISGID),
		.uid = item->from.attr.uid,
		.gid = now->attr.gid,
	};
	const enum rfs_err err = now->ops->set(now, &want, RAFTFS_SET_MODE);

	return err == RFS_ERR_OK ? restore_owner(&want, now) : err;
}

/* --- who can reach the files --- */

static struct rollback_ways ways_to(struct rollback *r,
				    const struct walk_item *item)
{
	return item->parent != NULL
		       ? read_note(r, item->parent->from.attr.ino).ways
		       : r->reach.top;
}

static enum rfs_err enter_ways(struct rollback *r, struct walk_item *item)
{
	struct rollback_ways inner;
	enum rollback_rights rights;
	const enum rfs_err err = rollback_reach_enter(
		&r->reach, item, ways_to(r, item),
		rollback_guard_may_set(&r->guard, item), &inner, &rights);

	if (err != RFS_ERR_OK)
		return err;
	pthread_mutex_lock(&r->lock);
	struct note *note = edit_note(r, item->from.attr.ino);

	/* In a later pass, the directory holds the files of the first one. */
	if (note->rights == ROLLBACK_RIGHTS_KEPT) {
		rights = ROLLBACK_RIGHTS_KEPT;
	} else {
		note->ways = inner;
		note->rights = rights;
	}
	pthread_mutex_unlock(&r->lock);
	if (rights == ROLLBACK_RIGHTS_KEPT && r->pass == 1 && !r->only_counts)
		gates_say_kept(item->to_path, &item->to.attr, inner.then);
	if (rights == ROLLBACK_RIGHTS_FIRST && !is_dry(r))
		return restore_attributes(r, item, &item->to);
	return rights == ROLLBACK_RIGHTS_CLOSED && !is_dry(r)
		       ? make_unfinished(item)
		       : RFS_ERR_OK;
}

/* --- files --- */

static enum rfs_err check_kept(struct rollback *r, const struct walk_item *item)
{
	return handle_is_open(&item->to) &&
			       read_note(r, item->to.attr.ino).is_overwritten
		       ? RFS_ERR_OK
		       : rollback_guard_kept(&r->guard, item);
}

static enum rfs_err remove_present(struct rollback *r, struct walk_item *item)
{
	const bool is_tree = S_ISDIR(item->to.attr.mode);
	enum rfs_err err = is_tree ? rollback_guard_leave(&r->guard, item)
				   : rollback_guard_rights(&r->guard, item);

	if (err == RFS_ERR_OK)
		err = check_kept(r, item);
	if (err == RFS_ERR_OK && !only_tells(r, "remove", item))
		err = item->dir->ops->remove(item->dir, item->name, is_tree);
	if (err == RFS_ERR_OK) {
		handle_close(&item->to);
		r->removed++;
	}
	return err;
}

static enum rfs_err make_copy(struct rollback *r, const struct walk_item *item,
			      struct draft *draft)
{
	const struct handle *then = &item->from;
	const struct raftfs_new as = {
		.who = then->who,
		.mode = (then->attr.mode & S_IFMT) | S_IRUSR | S_IWUSR,
		.rdev = then->attr.rdev,
	};
	enum rfs_err err = RFS_ERR_OK;
	char *target = NULL;

	if (S_ISLNK(as.mode))
		err = then->ops->readlink(then, &target);
	if (err == RFS_ERR_OK)
		err = draft_begin(draft, item->dir, &as, target);
	free(target);
	if (err == RFS_ERR_OK && S_ISREG(as.mode))
		err = content_copy_file(then, &draft->file, true);
	return err == RFS_ERR_OK ? restore_attributes(r, item, &draft->file)
				 : err;
}

static enum rfs_err replace(struct rollback *r, struct walk_item *item,
			    uint64_t twin)
{
	const struct handle *dir = item->dir;
	const struct handle linked = handle_of_inode(
		dir->fs, dir->who, &(struct raftfs_attr){.ino = twin});
	struct draft draft = {.dir = dir};
	enum rfs_err err = twin != 0 ? draft_begin_link(&draft, dir, &linked)
				     : make_copy(r, item, &draft);

	if (err == RFS_ERR_OK && handle_is_open(&item->to))
		err = check_kept(r, item);
	if (err == RFS_ERR_OK)
		err = draft_publish(&draft, item->name,
				    handle_is_open(&item->to));
	if (err == RFS_ERR_OK)
		note_twin(r, item->from.attr.ino, draft.file.attr.ino);
	draft_end(&draft);
	return err;
}

/* Present data may lie where the earlier file has none. It counts for the quota
 * while the earlier data arrives, unless the file is emptied first. */
static bool has_data_in_holes(const struct walk_item *item)
{
	const struct raftfs_attr *then = &item->from.attr;

	return then->blocks * S_BLKSIZE < then->size ||
	       item->to.attr.size > then->size;
}

static enum rfs_err overwrite(struct rollback *r, struct walk_item *item)
{
	const struct raftfs_attr empty = {.size = 0};
	const struct raftfs_attr writable = {.mode = S_IRUSR | S_IWUSR};
	struct handle *now = &item->to;
	enum rfs_err err = RFS_ERR_OK;

	pthread_mutex_lock(&r->lock);
	edit_note(r, now->attr.ino)->is_overwritten = true;
	pthread_mutex_unlock(&r->lock);
	if (!(now->attr.mode & S_IWUSR) ||
	    now->attr.mode != item->from.attr.mode ||
	    now->attr.gid != item->from.attr.gid)
		err = now->ops->set(now, &writable, RAFTFS_SET_MODE);
	if (err == RFS_ERR_OK)
		err = put_file_overwrite(&item->from, now);
	if (err == RFS_ERR_DQUOT && has_data_in_holes(item) &&
	    now->ops->set(now, &empty, RAFTFS_SET_SIZE) == RFS_ERR_OK)
		err = put_file_overwrite(&item->from, now);
	if (err == RFS_ERR_OK)
		err = restore_attributes(r, item, now);
	if (err == RFS_ERR_OK)
		note_twin(r, item->from.attr.ino, now->attr.ino);
	return err;
}

/* The present file gives its room to the earlier one. That must not change a
 * file that has a name outside of the restored tree. */
static enum rfs_err replace_without_room(struct rollback *r,
					 struct walk_item *item)
{
	const struct raftfs_attr *then = &item->from.attr;
	const struct handle *now = &item->to;
	const struct note note = read_note(r, now->attr.ino);

	if (!note.is_inside || note.is_twin ||
	    now->ops->reserve(now, &item->from) != RFS_ERR_OK)
		return RFS_ERR_DQUOT;
	enum rfs_err err = check_kept(r, item);

	if (err != RFS_ERR_OK)
		return err;
	if (S_ISREG(then->mode) && S_ISREG(now->attr.mode) &&
	    then->uid == now->attr.uid &&
	    (now->who.uid == 0 || now->who.uid == then->uid))
		return overwrite(r, item);
	err = item->dir->ops->remove(item->dir, item->name, false);
	if (err != RFS_ERR_OK)
		return err;
	handle_close(&item->to);
	return replace(r, item, 0);
}

static enum rfs_err restore_name(struct rollback *r, struct walk_item *item)
{
	const uint64_t twin = read_note(r, item->from.attr.ino).twin;
	const bool exists = handle_is_open(&item->to);

	if (twin != 0 ? exists && item->to.attr.ino == twin
		      : is_unchanged(item)) {
		r->unchanged += r->pass == 1;
		if (item->from.attr.nlink > 1)
			note_twin(r, item->from.attr.ino, item->to.attr.ino);
		return RFS_ERR_OK;
	}
	enum rfs_err err = rollback_guard_rights(&r->guard, item);

	if (err == RFS_ERR_OK)
		err = rollback_reach_check(&r->reach, item, ways_to(r, item));
	if (err == RFS_ERR_OK &&
	    !only_tells(r, exists ? "replace" : "create", item))
		err = replace(r, item, twin);
	if (err == RFS_ERR_DQUOT && r->pass > 1 && exists && twin == 0)
		err = replace_without_room(r, item);
	r->restored += err == RFS_ERR_OK;
	r->replaced += err == RFS_ERR_OK && exists;
	return err;
}

static enum rfs_err restore_file(struct rollback *r, struct walk_item *item)
{
	if (item->from.attr.nlink < 2)
		return restore_name(r, item);
	pthread_mutex_lock(&r->links);
	enum rfs_err err = restore_name(r, item);

	pthread_mutex_unlock(&r->links);
	return err;
}

/* --- quotas --- */

static enum rfs_err begin_quota(struct rollback *r,
				const struct walk_item *item)
{
	struct raftfs_quota due;
	const enum rfs_err err =
		rollback_quota_begin(&item->from, &item->to, &due);

	if (err != RFS_ERR_OK || due.ino == 0)
		return err;
	pthread_mutex_lock(&r->lock);
	struct note *note = edit_note(r, due.ino);

	note->lacks_quota = true;
	note->pass = r->pass;
	note->bytes_max = due.bytes_max;
	note->files_max = due.files_max;
	pthread_mutex_unlock(&r->lock);
	return RFS_ERR_OK;
}

static enum rfs_err end_quota(struct rollback *r, const struct walk_item *item)
{
	const struct note note = read_note(r, item->to.attr.ino);
	const struct raftfs_quota due = {.ino = note.ino,
					 .bytes_max = note.bytes_max,
					 .files_max = note.files_max};

	return note.lacks_quota && note.pass == r->pass
		       ? rollback_quota_end(item->to.fs, item->to_path, &due)
		       : RFS_ERR_OK;
}

/* --- volumes --- */

static bool is_owned_by_root(struct raftfs *fs, uint64_t dir, const char *name)
{
	struct raftfs_attr attr;

	return raftfs_lookup(fs, dir, name, &attr) == RFS_ERR_OK &&
	       attr.uid == 0;
}

/* Claims say which hosts mount a volume now, so they are not rolled back. */
static bool holds_claims(const struct walk_item *item)
{
	struct raftfs *fs = item->from.fs;
	struct raftfs_attr root;

	if (item->depth == 0 || !handle_is_open(&item->from) ||
	    strcmp(item->name, POOL_CLAIMS) != 0 ||
	    !S_ISDIR(item->from.attr.mode))
		return false;
	const uint64_t volume = item->parent->from.attr.ino;

	return is_owned_by_root(fs, volume, POOL_RECORD) &&
	       raftfs_lookup(fs, volume, "..", &root) == RFS_ERR_OK &&
	       is_owned_by_root(fs, root.ino, POOL_WORK);
}

/* --- the walk --- */

static bool is_dir(const struct handle *file)
{
	return handle_is_open(file) && S_ISDIR(file->attr.mode);
}

static enum rfs_err prepare_dir(struct rollback *r, struct walk_item *item)
{
	const bool is_first =
		is_dir(&item->from) && (r->pass == 1 || item->is_new);
	enum rfs_err err = RFS_ERR_OK;

	if (is_first && r->undo.source != NULL)
		err = rollback_quota_undo(&item->from, &item->to);
	if (err == RFS_ERR_OK && is_first && !is_unchanged(item))
		err = begin_quota(r, item);
	return err == RFS_ERR_OK ? walk_make_writable(&item->to) : err;
}

static enum rfs_err finish_dir(struct rollback *r, struct walk_item *item)
{
	if (!handle_is_open(&item->to)) /* a dry run has not made it */
		return RFS_ERR_OK;
	enum rfs_err err = end_quota(r, item);

	if (err == RFS_ERR_OK)
		err = item->to.ops->refresh(&item->to);
	if (err != RFS_ERR_OK || is_unchanged(item))
		return err;
	const struct note note = read_note(r, item->from.attr.ino);
	const bool would_uncover =
		(note.has_leftover || note.blocked_pass == r->pass) &&
		(note.rights == ROLLBACK_RIGHTS_OPENED ||
		 note.rights == ROLLBACK_RIGHTS_CLOSED);

	/* A further pass may still replace a file that a quota has kept. */
	if (would_uncover && note.has_leftover && !r->only_counts)
		gates_say_kept(item->to_path, &item->to.attr, note.ways.then);
	if (would_uncover || note.rights == ROLLBACK_RIGHTS_KEPT)
		return RFS_ERR_OK;
	err = rollback_guard_leave(&r->guard, item);
	r->dirs_changed += err == RFS_ERR_OK;
	if (err != RFS_ERR_OK || only_tells(r, "change", item))
		return err;
	return restore_attributes(r, item, &item->to);
}

static enum rfs_err enter_dir(struct walk *walk, struct walk_item *item)
{
	const struct raftfs_new as = {.who = item->from.who,
				      .mode = ROLLBACK_UNFINISHED_MODE};
	struct rollback *r = walk->ctx;
	enum rfs_err err = rollback_guard_enter(&r->guard, item);

	if (err == RFS_ERR_OK && is_dir(&item->from))
		err = enter_ways(r, item);
	if (err == RFS_ERR_OK && handle_is_open(&item->to) &&
	    !is_dir(&item->to))
		err = remove_present(r, item);
	if (r->only_counts)
		item->is_new = !handle_is_open(&item->to);
	else if (err == RFS_ERR_OK && !handle_is_open(&item->to))
		err = transfer_make_dir(&r->transfer, item, &as);
	r->dirs_made += item->is_new;
	if (err == RFS_ERR_OK && !is_dry(r))
		err = prepare_dir(r, item);
	if (err != RFS_ERR_OK)
		return err;
	return holds_claims(item) ? finish_dir(r, item)
				  : walk_descend(walk, item);
}

static enum rfs_err visit(struct walk *walk, struct walk_item *item)
{
	struct rollback *r = walk->ctx;
	const bool existed = handle_is_open(&item->from);

	rollback_undo_keep(r->transfer.cli, &r->undo);
	if (r->order->keeps_new && !existed)
		return RFS_ERR_OK;
	if (r->order->keeps_new && handle_is_open(&item->to) &&
	    is_dir(&item->from) != is_dir(&item->to))
		return RFS_ERR_EXIST;
	if (is_dir(&item->from) || is_dir(&item->to))
		return enter_dir(walk, item);
	return existed ? restore_file(r, item) : remove_present(r, item);
}

static enum rfs_err leave(struct walk *walk, struct walk_item *item)
{
	struct rollback *r = walk->ctx;

	if (is_dir(&item->from))
		return finish_dir(r, item);
	const enum rfs_err err = remove_present(r, item);

	if (err != RFS_ERR_OK || !handle_is_open(&item->from))
		return err;
	return restore_file(r, item);
}

/* --- the walk of an undelete --- */

static struct rollback_present find_present(const struct rollback *r,
					    const struct walk_item *item)
{
	const struct rollback_choice *choice = r->order->choice;

	/* The source may be a present directory, which was removed meanwhile.
	 */
	const bool is_earlier = pastino_is(item->from.attr.ino);

	return item->is_new
		       ? (struct rollback_present){item->to.attr.ino,
						   is_earlier, is_earlier}
		       : choice->find_present(choice->ctx, item->from.attr.ino);
}

static enum rfs_err choose_names(struct walk *walk, const struct walk_item *dir,
				 struct listing *names)
{
	const struct rollback *r = walk->ctx;
	const struct rollback_choice *choice = r->order->choice;

	return choice->list(choice->ctx, dir->from.attr.ino, false, names);
}

/* A hard link cannot cross the border of a quota, and a user may be unable to
 * reach the other name. The name then gets a copy. */
static enum rfs_err add_name(struct rollback *r, struct walk_item *item)
{
	const struct rollback_choice *choice = r->order->choice;
	const uint64_t then = item->from.attr.ino;
	uint64_t twin = read_note(r, then).twin;

	if (twin == 0)
		twin = choice->find_twin(choice->ctx, then);
	if (twin != 0 && replace(r, item, twin) == RFS_ERR_OK)
		return RFS_ERR_OK;
	return replace(r, item, 0);
}

static enum rfs_err add_file(struct rollback *r, struct walk_item *item)
{
	const bool has_links = item->from.attr.nlink > 1;
	enum rfs_err err = RFS_ERR_OK;

	if (has_links)
		pthread_mutex_lock(&r->links);
	if (!only_tells(r, "create", item))
		err = add_name(r, item);
	if (has_links)
		pthread_mutex_unlock(&r->links);
	r->restored += err == RFS_ERR_OK;
	return err;
}

static enum rfs_err visit_chosen(struct walk *walk, struct walk_item *item)
{
	const struct raftfs_new as = {.who = item->from.who,
				      .mode = ROLLBACK_UNFINISHED_MODE};
	struct rollback *r = walk->ctx;
	enum rfs_err err = RFS_ERR_OK;

	/* A program has taken the name since the choice was made. */
	if (handle_is_open(&item->to) &&
	    !(is_dir(&item->from) && is_dir(&item->to)))
		return RFS_ERR_EXIST;
	if (!is_dir(&item->from))
		return add_file(r, item);
	if (!handle_is_open(&item->to))
		err = transfer_make_dir(&r->transfer, item, &as);
	if (err != RFS_ERR_OK)
		return err;
	const struct rollback_present present = find_present(r, item);

	if (present.ino != item->to.attr.ino)
		return handle_refuse(RFS_ERR_EXIST,
				     "a program has made this directory "
				     "meanwhile; repeat this command");
	r->dirs_made += present.gets_attributes || item->is_new;
	if (present.gets_attributes && !item->is_new &&
	    !only_tells(r, "change", item))
		err = make_unfinished(item);
	if (err == RFS_ERR_OK && !is_dry(r) && present.gets_quota)
		err = begin_quota(r, item);
	return err == RFS_ERR_OK ? walk_descend(walk, item) : err;
}

static void add_late_file(struct walk *walk, const struct walk_item *dir,
			  const struct listing_entry *entry)
{
	struct rollback *r = walk->ctx;
	struct walk_item item = {
		.from = handle_of_inode(dir->from.fs, dir->from.who,
					&entry->attr),
		.dir = &dir->to,
		.name = entry->name,
	};
	char *path;

	CHECK(asprintf(&path, "%s/%s", dir->depth > 0 ? dir->to_path : "",
		       entry->name) > 0);
	item.to_path = path;
	const enum rfs_err err = add_file(r, &item);

	if (err != RFS_ERR_OK && is_failure(walk, &item, err))
		transfer_fail_handle(&r->transfer, path, err);
	free(path);
}

static enum rfs_err leave_chosen(struct walk *walk, struct walk_item *item)
{
	struct rollback *r = walk->ctx;
	const struct rollback_choice *choice = r->order->choice;
	struct listing late = {.count = 0};
	enum rfs_err err =
		choice->list(choice->ctx, item->from.attr.ino, true, &late);

	for (size_t i = 0; i < late.count && !walk->is_stopped; i++)
		add_late_file(walk, item, &late.entries[i]);
	listing_free(&late);
	if (err != RFS_ERR_OK || walk->is_stopped || is_dry(r))
		return err;
	err = end_quota(r, item);
	if (err != RFS_ERR_OK || !find_present(r, item).gets_attributes)
		return err;
	err = item->to.ops->refresh(&item->to);
	return err == RFS_ERR_OK ? restore_attributes(r, item, &item->to) : err;
}

/* --- passes --- */

/* The root has no name, and needs none as long as it stays a directory. */
static enum rfs_err locate(const struct rollback *r, struct place *place)
{
	const struct rollback_order *order = r->order;
	enum rfs_err err =
		place_open(order->source.fs, order->path, PLACE_KEEP, place);

	if (err != RFS_ERR_OK)
		return err;
	if (order->must_be_new && r->pass == 1 && handle_is_open(&place->file))
		return RFS_ERR_EXIST;
	return handle_is_open(&place->dir) || is_dir(&order->source)
		       ? RFS_ERR_OK
		       : RFS_ERR_INVALID;
}

static bool prepare_undo(struct rollback *r, const struct place *place)
{
	struct cli *cli = r->transfer.cli;
	const char *path = r->order->path;
	enum rfs_err err = RFS_ERR_OK;

	if (r->pass > 1 || r->order->choice != NULL)
		return true;
	if (!is_dry(r))
		r->transfer.status = rollback_undo_begin(
			cli, path, handle_is_open(&place->file), &r->undo);
	if (r->transfer.status == CLI_OK && r->undo.life_ns != 0)
		err = rollback_guard_begin(&r->guard, cli->fs, r->undo.point,
					   path);
	if (err != RFS_ERR_OK)
		transfer_fail_handle(&r->transfer, path, err);
	r->transfer.quiet = r->transfer.status != CLI_OK;
	return !r->transfer.quiet;
}

/* False: the pass did not get through. Later passes have one thread, so that
 * the room which a file has found is still there when it is used. */
static bool run_pass(struct rollback *r)
{
	const char *path = r->order->path;
	const struct walk_verb verb = {
		.threads = r->pass == 1 ? THREADS : 1,
		.visits_extra = true,
		.visit = visit,
		.leave = leave,
		.is_failure = is_failure,
	};
	static const struct walk_verb adds_chosen = {
		.threads = THREADS,
		.visit = visit_chosen,
		.choose = choose_names,
		.leave = leave_chosen,
		.is_failure = is_failure,
	};
	struct handle source = r->order->source;
	struct place place;
	struct walk walk;
	enum rfs_err err = locate(r, &place);

	if (err == RFS_ERR_OK && r->pass == 1 && r->order->choice == NULL)
		err = rollback_reach_begin(&r->reach, &place);
	if (err != RFS_ERR_OK) {
		transfer_fail_handle(&r->transfer, path, err);
		if (err == RFS_ERR_NOENT)
			fprintf(stderr, "raftfs: make or restore its directory "
					"first\n");
		r->transfer.quiet = true;
		return false;
	}
	if (!prepare_undo(r, &place) ||
	    !walk_begin(&walk, r->order->choice != NULL ? &adds_chosen : &verb,
			&r->transfer.report, r))
		return false;
	walk_add(&walk, &source, path, &place, path);
	walk_end(&walk);
	r->has_stopped = walk.is_stopped;
	return !r->has_stopped;
}

static uint64_t count_changes(const struct rollback *r)
{
	return r->restored + r->removed + r->dirs_made;
}

static void run_passes(struct rollback *r)
{
	unsigned int idle_passes = 0;

	for (r->pass = 1; r->pass <= PASSES_MAX; r->pass++) {
		const uint64_t before = count_changes(r);

		listing_free(&r->blocked);
		/* An undelete frees no room that a further pass could use. */
		if (!run_pass(r) || r->blocked.count == 0 ||
		    r->order->choice != NULL)
			break;
		if (r->pass == 1 || count_changes(r) > before) {
			idle_passes = 0;
			continue;
		}
		if (before == 0 || ++idle_passes > IDLE_PASSES_MAX)
			break;
		sleep(IDLE_S);
	}
	listing_sort(&r->blocked);
	for (size_t i = 0; i < r->blocked.count; i++)
		transfer_fail_handle(&r->transfer, r->blocked.entries[i].name,
				     RFS_ERR_DQUOT);
	if (r->blocked.count > 0)
		fprintf(stderr,
			"raftfs: raise the quota, or end the programs that "
			"keep deleted files open there (see: raftfs locks); "
			"then repeat this command%s\n",
			r->undo.source != NULL ? " before the undo point ends"
					       : "");
	listing_free(&r->blocked);
}

/* On a node, a remote client's path would mean another directory. */
static void refer_to_root(struct raftfs *fs)
{
	fputs("raftfs: some files or owners are not restored; root on a node "
	      "can restore them",
	      stderr);
	if (session_is_remote(fs)) {
		fputs(", but there this client's / is ", stderr);
		quote_print(stderr, session_export_path(fs));
	}
	fputc('\n', stderr);
}

static void print_summary(const struct rollback *r)
{
	const char *point = r->undo.point[0] != '\0' ? r->undo.point : NULL;

	result_print(is_dry(r) ? "dry-run" : "restored",
		     is_dry(r) ? "{restored} to restore, {removed} to remove, "
				 "{unchanged} unchanged"
			       : "{restored} restored, {removed} removed, "
				 "{unchanged} unchanged",
		     result_uint("restored", r->restored),
		     result_uint("removed", r->removed),
		     result_uint("unchanged", r->unchanged),
		     result_uint("skipped", r->skipped),
		     result_text("undo_point", point),
		     result_text("undo", r->undo.command));
	if (r->lacks_rights)
		refer_to_root(r->transfer.cli->fs);
	if (r->skipped > 0)
		fprintf(stderr,
			"raftfs: %" PRIu64 " skipped, which an undo could not "
			"bring back; to restore without an undo, add "
			"--undo-for 0\n",
			(uint64_t)r->skipped);
}

static void print_additions(const struct rollback *r)
{
	result_print(is_dry(r) ? "dry-run" : "restored",
		     is_dry(r) ? "to bring back: files {files}, directories "
				 "{directories}"
			       : "brought back: files {files}, directories "
				 "{directories}",
		     result_uint("files", r->restored),
		     result_uint("directories", r->dirs_made));
	if (r->lacks_rights)
		refer_to_root(r->transfer.cli->fs);
	if (r->has_stopped)
		fprintf(stderr,
			"raftfs: %s; repeat this command for the rest\n",
			r->lacks_moment
				? "a part of the deletion is no longer kept, "
				  "or the tree has changed meanwhile"
				: "the undelete has stopped");
}

static void run(struct rollback *r, struct cli *cli)
{
	pthread_mutex_init(&r->links, NULL);
	pthread_mutex_init(&r->lock, NULL);
	transfer_begin(&r->transfer, cli, "snapshot restore");
	r->transfer.progress = false;
	r->reach = (struct rollback_reach){
		.source = {.dir = r->order->source_dir,
			   .file = r->order->source},
		.path = r->order->path,
		.is_new_path = r->order->must_be_new,
		.keeps_new = r->order->keeps_new,
		.is_undo = r->order->undo.source != NULL,
	};
	gates_init(&r->reach.gates, cli->fs, cli->who);
	run_passes(r);
	gates_free(&r->reach.gates);
	tdestroy(r->notes, free);
	tdestroy(r->reported, free);
}

int rollback_ask(struct cli *cli, const struct rollback_order *order)
{
	struct rollback r = {
		.order = order, .undo = order->undo, .only_counts = true};

	if (!question_is_possible(cli))
		return CLI_OK;
	fputs("raftfs: without a path, the whole tree is restored; counting "
	      "the changes\n",
	      stderr);
	run(&r, cli);
	if (r.transfer.status != CLI_OK)
		return r.transfer.status;
	return question_ask(cli,
			    "%" PRIu64 " to remove, %" PRIu64
			    " to replace, %" PRIu64 " to create, %" PRIu64
			    " to skip; directories to change: %" PRIu64
			    ". Restore the whole tree?",
			    (uint64_t)r.removed, (uint64_t)r.replaced,
			    r.restored - r.replaced + r.dirs_made,
			    (uint64_t)r.skipped, (uint64_t)r.dirs_changed);
}

int rollback_run(struct cli *cli, const struct rollback_order *order)
{
	struct rollback r = {.order = order, .undo = order->undo};

	run(&r, cli);
	if (!r.transfer.quiet && order->choice != NULL) {
		print_additions(&r);
	} else if (!r.transfer.quiet) {
		rollback_undo_end(cli, &r.undo, !r.has_stopped);
		print_summary(&r);
	}
	free(r.undo.command);
	return r.transfer.status;
}
