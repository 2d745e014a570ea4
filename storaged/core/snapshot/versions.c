/* Lists the earlier versions of a path, or the names that a directory has lost.
 *
 * When a name or an inode changes, its old value is saved in an "undo record".
 * The search reads the undo records of the path's names and inode, or of the
 * directory's entries. Each record identifies the last past state that has the
 * old value. The next state, or the present, shows what replaced that value.
 */
#include "storaged/core/snapshot/versions.h"

#include <string.h>
#include <sys/param.h>

#include "common/pastino.h"
#include "storaged/core/auth/export.h"
#include "storaged/core/auth/permissions.h"
#include "storaged/core/record/dirent.h"
#include "storaged/core/snapshot/history.h"
#include "storaged/core/snapshot/past_access.h"
#include "storaged/core/snapshot/timetravel.h"

#define NOW_NS INT64_MAX /* The log time that stands for the present. */
#define LIST   (PERMISSIONS_READ | PERMISSIONS_SEARCH)
/* The most reads that the search for one directory's name may take. */
#define NAME_READS_MAX 262144u
#define HINTS	       64u

struct search {
	struct kv kv; /* wraps `below`, and counts the reads */
	struct kv *below;
	uint64_t reads;
	const struct versions_question *question;
	struct meta meta;
	/* True if cluster time was not set back within the retention window. */
	bool has_one_era;
	bool is_full;
};

/* The file tree in a past state, or the present one. The struct points into
 * itself, so it must not be copied. */
struct tree {
	struct kv *kv;
	int64_t ts_ns;
	struct past past; /* not used if ts_ns is NOW_NS */
};

/* --- the search --- */

static struct kv *count_read(void *txn)
{
	struct search *s = txn;

	s->reads++;
	return s->below;
}

static enum rfs_err op_get(void *txn, struct bytes key, struct bytes *value)
{
	return kv_get(count_read(txn), key, value);
}

static enum rfs_err op_seek(void *txn, struct bytes key, struct bytes *found,
			    struct bytes *value)
{
	return kv_seek(count_read(txn), key, found, value);
}

static enum rfs_err op_next(void *txn, struct bytes *found, struct bytes *value)
{
	return kv_next(count_read(txn), found, value);
}

static enum rfs_err begin_search(struct search *s, struct kv *kv,
				 const struct versions_question *question)
{
	static const struct kv_ops ops = {
		.get = op_get,
		.seek = op_seek,
		.next = op_next,
	};

	*s = (struct search){
		.kv = {.ops = &ops, .txn = s},
		.below = kv,
		.question = question,
	};
	const enum rfs_err err = meta_load(kv, &s->meta);

	s->has_one_era =
		moment_after(kv, KEY_WINDOW, s->meta.history.since_ns - 1) >=
		s->meta.history.era_ns;
	return err;
}

static bool goes_on(const struct search *s)
{
	return !s->is_full && !s->kv.failed &&
	       s->reads <= s->question->reads_max;
}

static enum rfs_err end_search(struct search *s, enum rfs_err err)
{
	if (!s->below->failed)
		s->below->failed = s->kv.failed;
	return s->below->failed ? s->below->failed : err;
}

/* --- moments --- */

static bool is_snapshot(const struct moment *moment)
{
	return moment->name[0] && !moment->end_ns;
}

/* Returns the log time of the first snapshot or state of the retention window
 * after ts_ns, or NOW_NS if there is none. */
static int64_t stamp_after(struct search *s, int64_t ts_ns)
{
	const struct meta_history *history = &s->meta.history;
	const int64_t named_ns =
		history->snapshot_count ? moment_after(&s->kv, KEY_NAMED, ts_ns)
					: 0;
	const int64_t step_ns =
		history->window_ns
			? moment_after(&s->kv, KEY_WINDOW,
				       MAX(ts_ns, history->since_ns - 1))
			: 0;

	return MIN(named_ns ? named_ns : NOW_NS, step_ns ? step_ns : NOW_NS);
}

static bool counts(struct search *s, const struct moment *moment)
{
	const struct meta_history *history = &s->meta.history;

	return is_snapshot(moment) ||
	       (history->window_ns && moment->ts_ns >= history->since_ns &&
		(!moment->name[0] ||
		 moment_is_in(&s->kv, KEY_WINDOW, moment->ts_ns)));
}

static void open_moment(struct search *s, const struct moment *moment,
			struct tree *tree)
{
	tree->ts_ns = moment->ts_ns;
	tree->past.moment = *moment;
	tree->kv = past_enter(&tree->past, &s->kv, &s->meta);
}

static void open_tree(struct search *s, int64_t ts_ns, struct tree *tree)
{
	struct moment moment;

	tree->ts_ns = NOW_NS;
	tree->kv = &s->kv;
	if (ts_ns != NOW_NS &&
	    moment_load(&s->kv, ts_ns, &moment) == RFS_ERR_OK)
		open_moment(s, &moment, tree);
}

/* Opens the last snapshot or state of the retention window at or before ts_ns.
 * Returns false if there is none. After the window was turned off, millions of
 * its states may still await deletion. A binary search skips them. */
static bool open_last(struct search *s, int64_t ts_ns, struct tree *tree)
{
	struct moment moment;
	int64_t low_ns = 0;

	if (moment_up_to(&s->kv, ts_ns, &moment) != RFS_ERR_OK)
		return false;
	if (counts(s, &moment)) {
		open_moment(s, &moment, tree);
		return true;
	}
	for (int64_t high_ns = moment.ts_ns;
	     stamp_after(s, low_ns) <= high_ns;) {
		const int64_t middle_ns = low_ns + (high_ns - low_ns) / 2;
		const int64_t next_ns = stamp_after(s, middle_ns);

		if (next_ns <= high_ns)
			low_ns = next_ns;
		else
			high_ns = middle_ns;
	}
	open_tree(s, low_ns ? low_ns : NOW_NS, tree);
	return tree->ts_ns != NOW_NS;
}

/* Returns the log time up to which later states have the same value for this
 * key as `tree` has; NOW_NS if it is still the same. */
static int64_t same_until_ns(struct search *s, const struct tree *tree,
			     struct bytes key)
{
	const int64_t ts_ns =
		tree->ts_ns == NOW_NS
			? 0
			: undo_after(&s->kv, key, tree->ts_ns - 1);

	return ts_ns ? ts_ns : NOW_NS;
}

/* Returns true if a search for the time moment->time_ns finds this same past
 * state. After a step of the clock, the search may find another state. `next`
 * is the following state, or NULL if the caller has not loaded it. */
static bool is_found_by_time(struct search *s, const struct moment *moment,
			     const struct tree *next)
{
	const struct timetravel_question question = {.at_ns = moment->time_ns,
						     .had_entry = true};
	struct timetravel_answer answer;

	if (s->has_one_era && next && next->ts_ns != NOW_NS &&
	    next->past.moment.time_ns > moment->time_ns &&
	    !next->past.moment.stepped_from_ns)
		return true;
	/* Cluster time was set back to before this past state's time. It will
	 * reach that time again, so the time does not identify the state. */
	if (moment->era_ns != s->meta.history.era_ns &&
	    moment->time_ns >= history_time_ns(&s->meta))
		return false;
	const enum rfs_err err =
		timetravel_find(&s->kv, &s->meta, &question, &answer);

	/* BUSY means that the last log entry made this state. A search by time
	 * will find it after the next entry. */
	return err ? err == RFS_ERR_BUSY : answer.moment.tag == moment->tag;
}

/* --- rights --- */

static bool is_dir(const struct inode *inode)
{
	return inode_is(inode, INODE_TYPE_DIR);
}

/* Loads an inode that another record refers to. Returns false if it is missing,
 * which means that the state is damaged. */
static bool load(struct search *s, struct tree *tree, uint64_t ino,
		 struct inode *inode)
{
	if (inode_load(tree->kv, ino, inode) == RFS_ERR_OK)
		return true;
	kv_corrupt(&s->kv);
	return false;
}

static bool sees_everything(const struct search *s)
{
	return s->question->user.uid == 0 && s->question->root == INODE_ROOT;
}

static bool may(struct search *s, struct tree *tree, const struct inode *dir,
		uint32_t wanted)
{
	const struct command_user *user = &s->question->user;

	return !permissions_allow(tree->kv, user, dir, wanted) &&
	       (tree->ts_ns == NOW_NS ||
		!past_access_allow(&tree->past, user, dir, wanted));
}

/* Returns true if the user may see this name. In past states that the cluster
 * keeps by default, some names are hidden even from a user who may list the
 * directory (past_access.h). */
static bool sees_name(struct search *s, struct tree *tree, uint64_t dir_ino,
		      struct bytes name, uint64_t ino)
{
	const struct command_user *user = &s->question->user;
	struct inode dir;

	return tree->ts_ns == NOW_NS ||
	       !past_access_limits(&tree->past, user) ||
	       (load(s, tree, dir_ino, &dir) &&
		past_access_shows(&tree->past, user, &dir, name, ino));
}

/* Returns true if the user can walk from the root to this directory, and has
 * the `wanted` bits there. */
static bool reaches(struct search *s, struct tree *tree, uint64_t ino,
		    uint32_t wanted)
{
	const struct versions_question *question = s->question;
	struct inode dir = {.parent = ino};

	if (tree->ts_ns != NOW_NS &&
	    past_access_precedes(&tree->past, question->admitted_index))
		return false;
	if (sees_everything(s))
		return true;
	for (uint32_t level = 0; dir.ino != question->root; level++)
		if (level > EXPORT_LEVELS_MAX || dir.ino == INODE_ROOT ||
		    inode_load(tree->kv, dir.parent, &dir) != RFS_ERR_OK ||
		    !may(s, tree, &dir, level ? PERMISSIONS_SEARCH : wanted))
			return false;
	return export_is_at(tree->kv, question->root_path, question->root);
}

/* --- answers --- */

static uint32_t links_of(struct kv *kv, uint64_t ino)
{
	struct inode inode;

	return inode_load(kv, ino, &inode) == RFS_ERR_OK ? inode.nlink : 0;
}

/* Returns what became of the inode between one state and the next. `heir` is
 * what the tree `next` has under the inode's name; heir->ino is 0 if it has
 * nothing there. */
static enum version_fate fate_of(const struct inode *inode, struct tree *next,
				 const struct dirent_place *heir)
{
	if (heir->ino == inode->ino)
		return VERSION_CHANGED;
	if (links_of(next->kv, inode->ino) >=
	    (is_dir(inode) ? 1 : inode->nlink))
		return VERSION_MOVED;
	return heir->ino && heir->type != INODE_TYPE_DIR && !is_dir(inode)
		       ? VERSION_REPLACED
		       : VERSION_DELETED;
}

/* Sets in *found the earliest and the latest time at which a version of a file
 * may have ended. `last` is the last past state that shows the version, and
 * `next` is the state after it. `witness` is an inode whose ctime changed when
 * the version ended, such as the directory of a deleted file; 0 if there is
 * none. That ctime is a closer bound than the time of `next`. */
static void date_end(struct search *s, const struct tree *last,
		     struct tree *next, uint64_t witness,
		     struct versions_found *found)
{
	const struct moment *moment = &last->past.moment;
	int64_t by_ns = next->ts_ns == NOW_NS ? history_time_ns(&s->meta)
					      : next->past.moment.time_ns;
	struct inode inode;

	if (witness && inode_load(next->kv, witness, &inode) == RFS_ERR_OK)
		by_ns = MIN(by_ns, inode.ctime_ns);
	found->ended_after_ns = MAX(moment->time_ns, moment->changed_ns);
	found->ended_by_ns = MAX(by_ns, found->ended_after_ns);
}

static void give(struct search *s, const struct tree *tree,
		 const struct tree *next, struct versions_found *found)
{
	const struct versions_question *question = s->question;

	if (tree->ts_ns != NOW_NS) {
		found->moment = &tree->past.moment;
		found->is_found_by_time =
			is_snapshot(found->moment) ||
			is_found_by_time(s, found->moment, next);
	}
	found->inode_exists = links_of(&s->kv, found->inode.ino) > 0;
	if (!s->kv.failed)
		s->is_full = !question->take(question->ctx, found);
}

/* --- the versions of a path --- */

/* What a path leads to in one tree. */
struct target {
	uint64_t dir;
	struct bytes name;
	/* place.ino is 0 if the path leads nowhere */
	struct dirent_place place;
	struct inode inode;
	/* States up to this log time resolve the path to the same `place`. */
	int64_t names_until_ns;
	/* States up to this log time have the same version of the file. */
	int64_t until_ns;
};

/* Takes the first name off the path. Returns false if no name is left. */
static bool next_name(struct bytes *path, struct bytes *name)
{
	size_t start = 0, end;

	while (start < path->bytes && path->data[start] == '/')
		start++;
	for (end = start; end < path->bytes && path->data[end] != '/';)
		end++;
	if (end == start)
		return false;
	*name = (struct bytes){path->data + start, end - start};
	*path = (struct bytes){path->data + end, path->bytes - end};
	return true;
}

static enum rfs_err check_path(struct bytes path)
{
	struct bytes name;

	if (path.bytes >= VERSIONS_PATH_BYTES)
		return RFS_ERR_NAMETOOLONG;
	while (next_name(&path, &name)) {
		if (name.bytes > INODE_NAME_MAX)
			return RFS_ERR_NAMETOOLONG;
		if (memchr(name.data, 0, name.bytes) ||
		    (name.bytes <= 2 && !memcmp(name.data, "..", name.bytes)))
			return RFS_ERR_INVALID;
	}
	return RFS_ERR_OK;
}

static void descend(struct search *s, struct tree *tree, struct bytes path,
		    struct target *target)
{
	struct dirent_place *place = &target->place;
	struct bytes name;
	struct key key;

	while (place->ino && next_name(&path, &name)) {
		if (place->type != INODE_TYPE_DIR) {
			place->ino = 0;
			return;
		}
		target->dir = place->ino;
		target->name = name;
		const int64_t until_ns = same_until_ns(
			s, tree, key_named(&key, KEY_NAME, target->dir, name));

		target->names_until_ns = MIN(target->names_until_ns, until_ns);
		if (dirent_find(tree->kv, target->dir, name, place))
			place->ino = 0;
	}
}

/* Resolves the path in this tree. On entry, *target is the result for an
 * earlier tree, or all zero. */
static void resolve(struct search *s, struct tree *tree, struct bytes path,
		    struct target *target)
{
	const char *root_path = s->question->root_path;
	struct key key;

	if (tree->ts_ns > target->names_until_ns) {
		*target = (struct target){
			.place = {.ino = INODE_ROOT, .type = INODE_TYPE_DIR},
			.names_until_ns = NOW_NS,
		};
		descend(s, tree,
			(struct bytes){(const uint8_t *)root_path,
				       strlen(root_path)},
			target);
		if (target->place.ino != s->question->root)
			target->place.ino = 0;
		target->dir = target->place.ino;
		descend(s, tree, path, target);
	}
	target->until_ns = target->names_until_ns;
	if (!target->place.ino ||
	    !load(s, tree, target->place.ino, &target->inode) ||
	    is_dir(&target->inode))
		return;
	const int64_t until_ns = same_until_ns(
		s, tree, key_number(&key, KEY_INODE, target->place.ino));

	target->until_ns = MIN(target->until_ns, until_ns);
}

static bool is_same_version(const struct target *a, const struct target *b)
{
	return a->place.ino == b->place.ino &&
	       (!a->place.ino || is_dir(&a->inode) ||
		a->inode.version == b->inode.version);
}

/* Passes the file's version in this tree to the caller's callback. Returns
 * false if the user may not see it there. */
static bool offer(struct search *s, struct tree *tree, const struct tree *next,
		  const struct target *target, struct versions_found *found)
{
	const uint64_t ino = target->place.ino;

	if (!reaches(s, tree, target->dir, PERMISSIONS_SEARCH) ||
	    !load(s, tree, ino, &found->inode))
		return false;
	if (is_dir(&found->inode)
		    ? ino != target->dir && !sees_name(s, tree, target->dir,
						       target->name, ino)
		    : tree->ts_ns != NOW_NS &&
			      !past_access_owns(&tree->past, &s->question->user,
						&found->inode))
		return false;
	give(s, tree, next, found);
	return true;
}

/* Reports the file's version as the first snapshot in (since_ns, last_ns] shows
 * it. The path is resolved again in that snapshot, because since_ns comes from
 * the client and is not trusted. */
static bool offer_snapshot(struct search *s, struct bytes path,
			   int64_t since_ns, int64_t last_ns,
			   const struct target *target,
			   struct versions_found *found)
{
	const int64_t ts_ns =
		s->meta.history.snapshot_count
			? moment_after(&s->kv, KEY_NAMED, since_ns)
			: 0;
	struct target then = {.dir = 0};
	struct tree tree;

	if (!ts_ns || ts_ns > last_ns)
		return false;
	open_tree(s, ts_ns, &tree);
	resolve(s, &tree, path, &then);
	return is_same_version(&then, target) &&
	       offer(s, &tree, NULL, &then, found);
}

/* Reports one version of a file. The past states in (since_ns, last->ts_ns]
 * show this version. If only the present shows it, `last` is the present.
 * `heir` is what the tree `next` has at the path, or NULL if the version is
 * current. */
static void give_version(struct search *s, struct bytes path, int64_t since_ns,
			 struct tree *last, struct tree *next,
			 const struct target *target, const struct target *heir)
{
	struct versions_found found = {.fate = VERSION_CURRENT};
	const bool prefers_last = is_dir(&target->inode);
	struct target now = {.dir = 0};

	if (heir) {
		found.fate = fate_of(&target->inode, next, &heir->place);
		date_end(s, last, next,
			 found.fate == VERSION_CHANGED ? target->place.ino
			 : found.fate == VERSION_MOVED ? 0
						       : target->dir,
			 &found);
	}
	if (last->ts_ns != NOW_NS &&
	    ((prefers_last && offer(s, last, next, target, &found)) ||
	     offer_snapshot(s, path, since_ns, last->ts_ns, target, &found) ||
	     (!prefers_last && offer(s, last, next, target, &found))))
		return;
	if (heir)
		return;
	resolve(s, next, path, &now);
	offer(s, next, NULL, &now, &found);
}

/* Reports versions of the path until the reply is full. Returns true if no
 * version is left. The two log times are the position of the search, and are
 * advanced. The version being examined began after *since_ns, and the past
 * states up to *done_ns have been examined. */
static bool follow_path(struct search *s, struct bytes path, int64_t *since_ns,
			int64_t *done_ns)
{
	struct target target = {.dir = 0};
	struct tree last, next;

	open_tree(s, stamp_after(s, *done_ns), &next);
	resolve(s, &next, path, &target);
	if (next.ts_ns == NOW_NS) {
		if (target.place.ino)
			give_version(s, path, *since_ns, &next, &next, &target,
				     NULL);
		return true;
	}
	do {
		struct target heir = target;

		if (!open_last(s, target.until_ns, &last))
			return true;
		open_tree(s, stamp_after(s, last.ts_ns), &next);
		resolve(s, &next, path, &heir);
		const bool lasts = is_same_version(&target, &heir);

		if (target.place.ino && (!lasts || next.ts_ns == NOW_NS))
			give_version(s, path, *since_ns, &last, &next, &target,
				     lasts ? NULL : &heir);
		if (!lasts)
			*since_ns = last.ts_ns;
		*done_ns = last.ts_ns;
		target = heir;
		if (next.ts_ns == NOW_NS)
			return lasts || !heir.place.ino ||
			       (goes_on(s) &&
				follow_path(s, path, since_ns, done_ns));
	} while (goes_on(s));
	return false;
}

enum rfs_err versions_find_of_path(struct kv *kv,
				   const struct versions_question *question,
				   struct bytes path,
				   struct versions_page *page)
{
	int64_t since_ns = 0, done_ns = 0;
	struct search s;
	struct reader r;
	struct writer w;
	enum rfs_err err = check_path(path);

	if (question->position.bytes) {
		reader_init(&r, question->position.data,
			    question->position.bytes);
		since_ns = (int64_t)reader_u64le(&r);
		done_ns = (int64_t)reader_u64le(&r);
		if (r.bad || reader_left(&r) || since_ns < 0 ||
		    since_ns > done_ns || done_ns == NOW_NS)
			return RFS_ERR_INVALID;
	}
	if (err || (err = begin_search(&s, kv, question)))
		return err;
	writer_init(&w, page->position, sizeof(page->position));
	if (!follow_path(&s, path, &since_ns, &done_ns)) {
		writer_u64le(&w, (uint64_t)since_ns);
		writer_u64le(&w, (uint64_t)done_ns);
	}
	page->position_bytes = writer_bytes(&w);
	page->skipped_dirs = 0;
	return end_search(&s, RFS_ERR_OK);
}

/* --- the paths of directories --- */

struct name {
	uint64_t ino;
	size_t bytes;
	uint8_t data[INODE_NAME_MAX];
};

/* The state of a depth-first search for lost names. In each directory it reads
 * the saved old entries (undo records), and then the present entries, both in
 * the order of readdir cookies. The position at which a client continues
 * contains no names, because the user may not be allowed to see some of them.
 */
struct walk {
	struct search s;
	bool deleted_only;
	/* True if the user may list the search's top directory in the present
	 * tree. */
	bool is_listed;
	uint64_t skipped_dirs;

	uint32_t depth;
	struct level {
		uint64_t cookie; /* of this directory's entry in its parent */
		struct name dir;
	} levels[VERSIONS_DEPTH_MAX + 1];
	uint64_t cookie; /* cookie of the next entry in the deepest level */
	/* The log time up to which the search has examined the saved old values
	 * of the entry at `cookie`. NOW_NS once it has examined the old values
	 * of all entries in the directory. */
	int64_t done_ns;

	struct name hints[HINTS]; /* cached results of find_name() */
	/* A cache of the last path that was built: its directory, and the log
	 * times between which the path is valid. */
	uint64_t path_dir;
	int64_t path_from_ns, path_until_ns;
	size_t path_start;
	uint8_t path[VERSIONS_PATH_BYTES];
};

static void set_name(struct name *to, uint64_t ino, struct bytes name)
{
	to->ino = ino;
	to->bytes = MIN(name.bytes, sizeof(to->data));
	memcpy(to->data, name.data, to->bytes);
}

static struct bytes view_name(const struct name *name)
{
	return (struct bytes){name->data, name->bytes};
}

/* Returns false if the tree has no entry with this cookie. */
static bool read_entry(struct kv *kv, uint64_t dir, uint64_t cookie,
		       struct dirent_place *place, struct name *name)
{
	struct bytes value, text;
	struct key key;

	if (kv_get(kv, key_pair(&key, KEY_COOKIE, dir, cookie), &value) ||
	    dirent_decode(kv, value, place, &text))
		return false;
	set_name(name, place->ino, text);
	return true;
}

/* Advances *cookie to the directory's next entry that has a saved old value.
 * Returns false if there is no such entry. */
static bool seek_changed(struct search *s, uint64_t dir, uint64_t *cookie)
{
	struct bytes found;
	struct key key;

	return undo_seek(&s->kv, key_pair(&key, KEY_COOKIE, dir, *cookie),
			 &found) == RFS_ERR_OK &&
	       key_is_pair(found, KEY_COOKIE, dir, cookie);
}

static bool is_name_of(struct tree *tree, const struct inode *dir,
		       const struct name *name)
{
	struct dirent_place place;

	return name->ino == dir->ino && name->bytes &&
	       !dirent_find(tree->kv, dir->parent, view_name(name), &place) &&
	       place.ino == dir->ino;
}

struct name_search {
	const struct search *s;
	uint64_t ino, reads_max;
	struct name *name;
};

static bool is_other_name(void *ctx, uint64_t dir, struct bytes name,
			  uint64_t ino)
{
	const struct name_search *search = ctx;

	(void)dir;
	if (ino == search->ino)
		set_name(search->name, ino, name);
	return ino != search->ino && search->s->reads < search->reads_max;
}

/* Searches the parent for the directory's name, because no record leads from a
 * directory to its name. The entry is either a present one, or has an undo
 * record. Returns NULL if the search took too many reads. */
static const struct name *find_name(struct walk *w, struct tree *tree,
				    const struct inode *dir)
{
	struct search *s = &w->s;
	struct name *hint = &w->hints[dir->ino % HINTS];
	struct name_search search = {s, dir->ino, s->reads + NAME_READS_MAX,
				     hint};
	struct dirent_scan scan = {.only_dir = dir->parent, .dir = dir->parent};
	struct dirent_place place;

	for (uint32_t i = w->depth; i > 0; i--)
		if (is_name_of(tree, dir, &w->levels[i].dir))
			return &w->levels[i].dir;
	if (is_name_of(tree, dir, hint) ||
	    (!dirent_scan(&s->kv, &scan, is_other_name, &search) &&
	     is_name_of(tree, dir, hint)))
		return hint;
	for (uint64_t cookie = 0; s->reads < search.reads_max &&
				  seek_changed(s, dir->parent, &cookie);
	     cookie++)
		if (read_entry(tree->kv, dir->parent, cookie, &place, hint) &&
		    place.ino == dir->ino)
			return hint;
	return NULL;
}

static void make_path(struct walk *w, struct tree *tree, uint64_t ino)
{
	struct inode dir = {.parent = ino};
	struct key key;

	w->path_dir = ino;
	w->path_from_ns = tree->ts_ns;
	w->path_until_ns = NOW_NS;
	w->path_start = sizeof(w->path);
	for (;;) {
		w->path[--w->path_start] = '/';
		if (dir.parent == w->s.question->root)
			return;
		const struct name *name = load(&w->s, tree, dir.parent, &dir)
						  ? find_name(w, tree, &dir)
						  : NULL;

		if (!name || name->bytes >= w->path_start) {
			w->path_start = sizeof(w->path);
			w->path_until_ns = tree->ts_ns;
			return;
		}
		w->path_start -= name->bytes;
		memcpy(w->path + w->path_start, name->data, name->bytes);
		const int64_t until_ns = same_until_ns(
			&w->s, tree,
			key_named(&key, KEY_NAME, dir.parent, view_name(name)));

		w->path_until_ns = MIN(w->path_until_ns, until_ns);
	}
}

static struct bytes path_of(struct walk *w, struct tree *tree, uint64_t dir)
{
	if (dir != w->path_dir || tree->ts_ns < w->path_from_ns ||
	    tree->ts_ns > w->path_until_ns)
		make_path(w, tree, dir);
	return (struct bytes){w->path + w->path_start,
			      sizeof(w->path) - w->path_start};
}

/* --- lost names --- */

/* The directory entry at w->cookie changed between the past state `last` and
 * the next state. Reports the entry if its name stopped leading to the same
 * inode. */
static void give_if_lost(struct walk *w, uint64_t dir, struct tree *last)
{
	struct search *s = &w->s;
	struct versions_found found = {.fate = VERSION_DELETED};
	struct dirent_place place, heir;
	struct tree next;
	struct name name;

	if (!read_entry(last->kv, dir, w->cookie, &place, &name))
		return;
	found.name = view_name(&name);
	open_tree(s, stamp_after(s, last->ts_ns), &next);
	if (dirent_find(next.kv, dir, found.name, &heir))
		heir.ino = 0;
	if (heir.ino == place.ino || !load(s, last, place.ino, &found.inode))
		return;
	found.fate = fate_of(&found.inode, &next, &heir);
	if ((w->deleted_only && found.fate != VERSION_DELETED) ||
	    !reaches(s, last, dir, LIST) ||
	    !sees_name(s, last, dir, found.name, place.ino))
		return;
	date_end(s, last, &next, dir, &found);
	found.name_exists = w->is_listed && dirent_find(&s->kv, dir, found.name,
							&heir) == RFS_ERR_OK;
	found.dir_path = path_of(w, last, dir);
	give(s, last, &next, &found);
}

static bool is_entry_of_file(struct kv *kv, struct bytes value)
{
	struct dirent_place place;
	struct bytes name;

	return !dirent_decode(kv, value, &place, &name) &&
	       place.type != INODE_TYPE_DIR;
}

/* Returns the log time until which the directory entry at w->cookie always
 * named a file, though perhaps not the same one. The search starts at `record`,
 * a saved old value of that entry. Returns NOW_NS if the entry still names a
 * file, and 0 if `record` names none.
 *
 * An editor's save replaces the file in an entry, which is no deletion. Such
 * changes are the most frequent, and the result lets the caller skip them
 * without opening each past state.
 */
static int64_t has_files_until_ns(struct walk *w, uint64_t dir,
				  struct undo_record record)
{
	struct kv *kv = &w->s.kv;
	struct bytes value;
	struct key key;
	uint64_t cookie;
	int64_t until_ns = 0;

	do {
		if (!record.has_value || !is_entry_of_file(kv, record.value))
			return until_ns;
		until_ns = record.ts_ns;
		if (!goes_on(&w->s))
			return until_ns;
	} while (!undo_next_record(kv, &record) &&
		 key_is_pair(record.key, KEY_COOKIE, dir, &cookie) &&
		 cookie == w->cookie);
	return !kv_get(kv, key_pair(&key, KEY_COOKIE, dir, w->cookie),
		       &value) &&
			       is_entry_of_file(kv, value)
		       ? NOW_NS
		       : until_ns;
}

static void pass_undo_record(struct walk *w)
{
	const uint64_t dir = w->levels[w->depth].dir.ino;
	struct undo_record record;
	struct tree last;
	struct key key;
	uint64_t cookie;

	if (undo_seek_record(&w->s.kv,
			     key_pair(&key, KEY_COOKIE, dir, w->cookie),
			     w->done_ns + 1, &record) ||
	    !key_is_pair(record.key, KEY_COOKIE, dir, &cookie)) {
		w->cookie = 0;
		w->done_ns = NOW_NS;
		return;
	}
	if (cookie != w->cookie)
		w->done_ns = 0;
	w->cookie = cookie;
	const int64_t files_ns =
		w->deleted_only ? has_files_until_ns(w, dir, record) : 0;
	const int64_t ts_ns = MAX(record.ts_ns, files_ns);

	if (ts_ns == NOW_NS)
		w->cookie++;
	else if (open_last(&w->s, ts_ns, &last) && last.ts_ns > w->done_ns)
		give_if_lost(w, dir, &last);
	w->done_ns = ts_ns == NOW_NS ? 0 : ts_ns;
}

/* Enters the subdirectory that has this cookie. Returns false if it is gone,
 * lies too deep, or the user may not list it. */
static bool enter(struct walk *w, uint64_t cookie)
{
	struct level *level = &w->levels[w->depth + 1];
	struct tree now = {.kv = &w->s.kv, .ts_ns = NOW_NS};
	struct dirent_place place;
	struct inode dir;

	if (w->depth == VERSIONS_DEPTH_MAX ||
	    !read_entry(now.kv, w->levels[w->depth].dir.ino, cookie, &place,
			&level->dir) ||
	    place.type != INODE_TYPE_DIR ||
	    !load(&w->s, &now, place.ino, &dir) ||
	    !may(&w->s, &now, &dir, LIST))
		return false;
	level->cookie = cookie;
	w->depth++;
	return true;
}

/* Advances w->cookie to the next subdirectory. Returns NOENT if there is none,
 * and BUSY if question->reads_max was reached first. */
static enum rfs_err seek_subdir(struct walk *w)
{
	const uint64_t dir = w->levels[w->depth].dir.ino;
	struct kv *kv = &w->s.kv;
	struct bytes found, value, name;
	struct dirent_place place;
	struct key key;

	if (!w->deleted_only || !w->is_listed ||
	    (w->cookie == 0 && links_of(kv, dir) <= 2))
		return RFS_ERR_NOENT;
	for (enum rfs_err err =
		     kv_seek(kv, key_pair(&key, KEY_COOKIE, dir, w->cookie),
			     &found, &value);
	     !err && key_is_pair(found, KEY_COOKIE, dir, &w->cookie) &&
	     !dirent_decode(kv, value, &place, &name);
	     err = kv_next(kv, &found, &value)) {
		if (place.type == INODE_TYPE_DIR)
			return RFS_ERR_OK;
		w->cookie++;
		if (!goes_on(&w->s))
			return RFS_ERR_BUSY;
	}
	return RFS_ERR_NOENT;
}

static bool is_delegated(const struct walk *w)
{
	const struct versions_question *question = w->s.question;

	return w->is_listed && question->is_delegated &&
	       question->is_delegated(question->ctx,
				      w->levels[w->depth].dir.ino);
}

/* Does one step of the search. Returns NOENT if the search has ended. Returns
 * BUSY if it meets a directory that is delegated to another client, which may
 * have unsent changes. */
static enum rfs_err step(struct walk *w)
{
	if (w->done_ns != NOW_NS) {
		pass_undo_record(w);
		return RFS_ERR_OK;
	}
	const enum rfs_err err = seek_subdir(w);

	if (err == RFS_ERR_BUSY)
		return RFS_ERR_OK;
	if (err && w->depth == 0)
		return RFS_ERR_NOENT;
	if (err) {
		w->cookie = w->levels[w->depth--].cookie + 1;
		return RFS_ERR_OK;
	}
	if (!enter(w, w->cookie)) {
		w->skipped_dirs++;
		w->cookie++;
		return RFS_ERR_OK;
	}
	w->cookie = 0;
	w->done_ns = 0;
	return is_delegated(w) ? RFS_ERR_BUSY : RFS_ERR_OK;
}

/* Restores the walk from a position. If a directory on the way has gone, the
 * walk continues with the entry after it. */
static enum rfs_err resume(struct walk *w, struct bytes position)
{
	struct reader r;

	if (!position.bytes)
		return is_delegated(w) ? RFS_ERR_BUSY : RFS_ERR_OK;
	reader_init(&r, position.data, position.bytes);
	w->cookie = reader_u64le(&r);
	w->done_ns = (int64_t)reader_u64le(&r);
	if (r.bad || w->done_ns < 0 || position.bytes % sizeof(uint64_t) ||
	    (reader_left(&r) && !w->deleted_only))
		return RFS_ERR_INVALID;
	while (reader_left(&r)) {
		const uint64_t cookie = reader_u64le(&r);

		if (!w->is_listed || !enter(w, cookie)) {
			w->cookie = cookie + 1;
			w->done_ns = NOW_NS;
			break;
		}
	}
	return RFS_ERR_OK;
}

static size_t write_position(const struct walk *w, struct versions_page *page)
{
	struct writer to;

	writer_init(&to, page->position, sizeof(page->position));
	writer_u64le(&to, w->cookie);
	writer_u64le(&to, (uint64_t)w->done_ns);
	for (uint32_t i = 1; i <= w->depth; i++)
		writer_u64le(&to, w->levels[i].cookie);
	return writer_bytes(&to);
}

static enum rfs_err begin_walk(struct walk *w, uint64_t ino)
{
	struct tree now = {.kv = &w->s.kv, .ts_ns = NOW_NS};
	struct inode dir;
	enum rfs_err err = inode_load(now.kv, pastino_own(ino), &dir);

	if (!err && !is_dir(&dir))
		return RFS_ERR_NOTDIR;
	if (!err && dir.nlink == 0)
		err = RFS_ERR_NOENT;
	if (!err && !reaches(&w->s, &now, dir.ino, LIST))
		err = RFS_ERR_ACCESS;
	w->levels[0].dir.ino = pastino_own(ino);
	w->is_listed = !err;
	return pastino_is(ino) ? RFS_ERR_OK : err;
}

enum rfs_err versions_find_lost(struct kv *kv,
				const struct versions_question *question,
				uint64_t dir, bool deleted_below,
				struct versions_page *page)
{
	struct walk w = {.deleted_only = deleted_below};
	enum rfs_err err = begin_search(&w.s, kv, question);

	if (err)
		return err;
	if ((err = begin_walk(&w, dir)) ||
	    (err = resume(&w, question->position)))
		return end_search(&w.s, err);
	do
		err = step(&w);
	while (!err && goes_on(&w.s));
	page->position_bytes = err ? 0 : write_position(&w, page);
	page->skipped_dirs = w.skipped_dirs;
	return end_search(&w.s, err == RFS_ERR_NOENT ? RFS_ERR_OK : err);
}
