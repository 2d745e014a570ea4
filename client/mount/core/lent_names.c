/* Records the names that the kernel may cache ("lent" names) by directory.
 * Decides whether a GETATTR of a directory must wait until those names are
 * checked. */
#include "client/mount/core/lent_names.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/list.h"
#include "common/treehash.h"
#include "storaged/core/record/inode.h"

/* The kernel starts the cache timeout of a name only when the calling thread
 * runs again, which may be late. So the mount keeps the name's record for this
 * time after it should have expired. If the name changes in that time, the
 * mount still makes the kernel drop it. */
#define GRACE_NS LEASES_TIMEOUT_NS

/* An inode number that no name in the cluster has, so that a comparison always
 * finds a difference. */
#define NO_INO UINT64_MAX

/* --- records --- */

struct name_key {
	uint64_t dir;
	char text[INODE_NAME_MAX];
};

static struct lent_name *find(const struct lent_names *lent,
			      struct lent_place place)
{
	struct name_key key;
	const size_t length = strnlen(place.name, sizeof(key.text));
	const size_t bytes = sizeof(key.dir) + length;

	key.dir = place.dir;
	memcpy(key.text, place.name, length);
	return table_find_key(&lent->names, &key, bytes,
			      lent->hash(&key, bytes));
}

static void free_if_unused(struct lent_names *lent, struct lent_dir *dir)
{
	if (dir->count > 0 || dir->users > 0 || dir->shut_until_raw_ns != 0)
		return;
	table_remove(&lent->dirs, dir);
	free(dir);
}

void lent_names_leave(struct lent_names *lent, struct lent_dir *dir)
{
	dir->users--;
	free_if_unused(lent, dir);
}

static void remove_name(struct lent_names *lent, struct lent_name *name)
{
	struct lent_dir *dir = name->dir;

	table_remove(&lent->names, name);
	DL_DELETE(dir->names, name);
	free(name);
	dir->count--;
	free_if_unused(lent, dir);
}

static void expire(struct lent_names *lent, int64_t now_raw_ns)
{
	struct lent_name *name;

	while ((name = table_first(&lent->names)) != NULL &&
	       name->until_raw_ns + GRACE_NS <= now_raw_ns)
		remove_name(lent, name);
}

/* Examines the next two directory records, and frees those that are no longer
 * needed. It is called after each change of names. A record with
 * shut_until_raw_ns set is kept even without names, so it must be freed here
 * once that time has passed. */
static void sweep(struct lent_names *lent, int64_t now_raw_ns)
{
	for (int i = 0; i < 2 && table_count(&lent->dirs) > 0; i++) {
		struct lent_dir *dir = table_first(&lent->dirs);

		table_move_last(&lent->dirs, dir);
		if (dir->shut_until_raw_ns <= now_raw_ns)
			dir->shut_until_raw_ns = 0;
		free_if_unused(lent, dir);
	}
}

size_t lent_names_count(struct lent_names *lent, int64_t now_raw_ns)
{
	expire(lent, now_raw_ns);
	return table_count(&lent->names);
}

void lent_names_fini(struct lent_names *lent)
{
	void *item;

	table_for_each (&lent->names, item)
		free(item);
	table_for_each (&lent->dirs, item)
		free(item);
	table_fini(&lent->names);
	table_fini(&lent->dirs);
}

static struct lent_dir *need_dir(struct lent_names *lent, uint64_t ino)
{
	struct lent_dir *dir = table_find(&lent->dirs, ino);

	if (dir != NULL || (dir = calloc(1, sizeof(*dir))) == NULL)
		return dir;
	dir->ino = ino;
	if (table_add(&lent->dirs, dir, &dir->in_table, &dir->ino))
		return dir;
	free(dir);
	return NULL;
}

static struct lent_name *add_name(struct lent_names *lent, struct lent_dir *dir,
				  const char *text)
{
	const size_t length = strnlen(text, INODE_NAME_MAX);
	struct lent_name *name = calloc(1, sizeof(*name) + length + 1);

	if (name == NULL)
		return NULL;
	name->dir = dir;
	name->dir_ino = dir->ino;
	name->key_bytes = sizeof(name->dir_ino) + length;
	memcpy(name->text, text, length);
	if (!table_add_key(&lent->names, name, &name->in_table, &name->dir_ino,
			   name->key_bytes,
			   lent->hash(&name->dir_ino, name->key_bytes))) {
		free(name);
		return NULL;
	}
	DL_APPEND(dir->names, name);
	dir->count++;
	return name;
}

/* Records the name, and returns its directory; NULL if memory runs out. */
static struct lent_dir *record(struct lent_names *lent, struct lent_place place,
			       uint64_t ino, int64_t until_raw_ns)
{
	struct lent_name *name = find(lent, place);
	struct lent_dir *dir =
		name != NULL ? name->dir : need_dir(lent, place.dir);

	if (dir == NULL)
		return NULL;
	if (name != NULL) {
		table_move_last(&lent->names, name);
	} else if ((name = add_name(lent, dir, place.name)) == NULL) {
		free_if_unused(lent, dir);
		return NULL;
	}
	name->ino = ino;
	name->number = ++lent->numbers;
	name->until_raw_ns = MAX(name->until_raw_ns, until_raw_ns);
	dir->until_raw_ns = MAX(dir->until_raw_ns, until_raw_ns);
	return dir;
}

/* --- the state of a directory --- */

static bool is_guarded(const struct lent_names *lent,
		       const struct lent_dir *dir, struct lent_now now)
{
	return dir->was_leased &&
	       lessee_has_kept(lent->lessee, dir->ino, dir->tick, now.lease_ns);
}

/* Returns true if the kernel may have cached wrong names in this directory. The
 * names are certainly right if the mount has had the directory's lease since
 * they were last checked, or if the directory's version is the same as then.
 * The version proves nothing after lessee_reset(), because the kernel may then
 * have names that the cluster never had. */
static bool is_in_doubt(const struct lent_names *lent,
			const struct lent_dir *dir, uint64_t version,
			struct lent_now now)
{
	return dir->count > 0 && !is_guarded(lent, dir, now) &&
	       (version == 0 || version != dir->version ||
		dir->tick < lent->lessee->reset_tick);
}

static void are_right(const struct lent_names *lent, struct lent_dir *dir,
		      const struct lessee_look *look)
{
	dir->tick = look->tick;
	dir->version = look->version;
	dir->was_leased = lessee_left_ns(lent->lessee, dir->ino, look->tick,
					 look->now_ns) > 0;
}

static void cast_doubt(const struct lent_names *lent, struct lent_dir *dir)
{
	dir->doubt_number = lent->numbers;
	dir->was_leased = false;
	dir->version = 0;
}

/* --- letting the kernel cache names (K9) --- */

int64_t lent_names_lend(struct lent_names *lent,
			const struct lent_lookup *lookup, int64_t *until_raw_ns)
{
	const struct lent_place place = {lookup->dir, lookup->name};
	const uint64_t hash =
		treehash_name(place.dir, place.name, strlen(place.name));
	const int64_t left_ns = lessee_left_ns(
		lent->lessee, place.dir, lookup->tick, lookup->now.lease_ns);

	if (left_ns == 0 ||
	    !lessee_is_unchanged(lent->lessee, hash, lookup->tick))
		return 0;
	expire(lent, lookup->now.raw_ns);
	struct lent_dir *dir = table_find(&lent->dirs, place.dir);
	const bool is_first = dir == NULL || dir->count == 0;

	if (table_count(&lent->names) >= LENT_NAMES_MAX ||
	    (!is_first && !is_guarded(lent, dir, lookup->now)))
		return 0;
	*until_raw_ns = lookup->now.raw_ns + left_ns + LEASES_MARGIN_NS;
	if ((dir = record(lent, place, lookup->ino, *until_raw_ns)) == NULL)
		return 0;
	if (is_first)
		are_right(
			lent, dir,
			&(struct lessee_look){.tick = lookup->tick,
					      .version = lookup->dir_version,
					      .now_ns = lookup->now.lease_ns});
	return left_ns;
}

bool lent_names_note(struct lent_names *lent, const struct lent_lookup *lookup,
		     int64_t until_raw_ns)
{
	const struct lent_place place = {lookup->dir, lookup->name};
	const struct lent_name *name = find(lent, place);

	if (name != NULL && name->ino == lookup->ino &&
	    name->until_raw_ns >= until_raw_ns)
		return true;
	/* A later lookup with another result has overtaken this one, as lookups
	 * run in parallel (M9). The kernel may end up with either answer, so
	 * the next check of the directory must make it drop the name. */
	const bool is_overtaken = name != NULL && name->ino != lookup->ino &&
				  name->dir->tick > lookup->tick;
	struct lent_dir *dir = record(
		lent, place, is_overtaken ? NO_INO : lookup->ino, until_raw_ns);

	if (dir != NULL)
		cast_doubt(lent, dir);
	return dir != NULL;
}

/* --- the gate, at which a directory's GETATTR waits (K10, K11) --- */

/* Returns true while the kernel may not have processed the reply to a change of
 * the directory's names. If the thread that made the change sends a new
 * request, the kernel has processed that reply. */
static bool is_shut(struct lent_dir *dir, int32_t caller, struct lent_now now)
{
	if (dir->shut_until_raw_ns <= now.raw_ns ||
	    (caller != 0 && caller == dir->changer))
		dir->shut_until_raw_ns = 0;
	return dir->shut_until_raw_ns != 0;
}

struct lent_dir *lent_names_gate(struct lent_names *lent,
				 const struct lessee_look *look, int32_t caller,
				 struct lent_now now)
{
	expire(lent, now.raw_ns);
	struct lent_dir *dir = table_find(&lent->dirs, look->ino);

	if (dir == NULL)
		return NULL;
	if (is_shut(dir, caller, now) ||
	    is_in_doubt(lent, dir, look->version, now))
		return dir;
	if (lessee_left_ns(lent->lessee, look->ino, look->tick, now.lease_ns) >
	    0)
		are_right(lent, dir, look);
	free_if_unused(lent, dir);
	return NULL;
}

struct lent_waiter lent_names_wait(const struct lent_names *lent,
				   struct lent_dir *dir,
				   const struct lessee_look *look,
				   struct lent_now now)
{
	dir->users++;
	return (struct lent_waiter){
		.look = *look,
		.doubts = is_in_doubt(lent, dir, look->version, now),
		.change_count = dir->change_count,
		.doubt_number = dir->doubt_number,
		.reset_tick = lent->lessee->reset_tick,
		.expired_raw_ns = MAX(dir->until_raw_ns,
				      now.raw_ns + LENT_NAMES_CALLER_NS),
	};
}

bool lent_names_wait_anew(const struct lent_names *lent,
			  const struct lent_dir *dir,
			  struct lent_waiter *waiter)
{
	if (waiter->doubt_number == dir->doubt_number &&
	    waiter->reset_tick == lent->lessee->reset_tick)
		return false;
	waiter->doubt_number = dir->doubt_number;
	waiter->reset_tick = lent->lessee->reset_tick;
	waiter->doubts = true;
	waiter->expired_raw_ns = MAX(waiter->expired_raw_ns, dir->until_raw_ns);
	return true;
}

/* A directory's GETATTR may have to wait until the kernel has finished a change
 * of the directory's names. That wait is over once a later change has begun.
 * The kernel locks the directory for each change, so it must have finished the
 * earlier one. */
int64_t lent_names_pass_raw_ns(const struct lent_names *lent,
			       const struct lent_dir *dir,
			       const struct lent_waiter *waiter,
			       struct lent_now now)
{
	const bool doubts = waiter->doubts &&
			    is_in_doubt(lent, dir, waiter->look.version, now);
	const int64_t shut_raw_ns = dir->change_count == waiter->change_count
					    ? dir->shut_until_raw_ns
					    : 0;

	return MAX(doubts ? waiter->expired_raw_ns : 0, shut_raw_ns);
}

void lent_names_was_free(struct lent_dir *dir, uint64_t numbers)
{
	if (dir->change_number <= numbers)
		dir->shut_until_raw_ns = 0;
}

void lent_names_dropped(struct lent_names *lent, uint64_t dir, const char *name,
			uint64_t number)
{
	struct lent_name *found = find(lent, (struct lent_place){dir, name});

	if (found != NULL && found->number == number)
		remove_name(lent, found);
}

/* Call it after the directory's cached names were compared with the cluster.
 * They now count as right, unless a name was added during the comparison. Such
 * a name was not compared. */
void lent_names_checked(struct lent_names *lent, struct lent_dir *dir,
			const struct lessee_look *look, uint64_t numbers)
{
	const struct lent_name *name;

	DL_FOREACH (dir->names, name)
		if (name->number > numbers)
			return;
	are_right(lent, dir, look);
}

/* --- changes through this mount (K12) --- */

static void shut(struct lent_names *lent, struct lent_dir *dir, int32_t changer)
{
	dir->shut_until_raw_ns = INT64_MAX;
	dir->changer = changer;
	dir->change_number = ++lent->numbers;
}

void lent_names_change_begin(struct lent_names *lent, struct lent_place place,
			     int32_t changer)
{
	struct lent_name *name = find(lent, place);

	if (name == NULL)
		return;
	name->dir->change_count++;
	shut(lent, name->dir, changer);
}

void lent_names_forget(struct lent_names *lent, struct lent_place place)
{
	struct lent_name *name = find(lent, place);

	if (name != NULL)
		remove_name(lent, name);
}

struct carried {
	bool is_lent, is_sure;
	uint64_t ino;
	int64_t until_raw_ns;
};

static struct carried pick_up(struct lent_names *lent, struct lent_place place,
			      struct lent_now now)
{
	struct lent_name *name = find(lent, place);

	if (name == NULL)
		return (struct carried){.is_lent = false};
	const struct carried carried = {
		.is_lent = true,
		.is_sure = is_guarded(lent, name->dir, now),
		.ino = name->ino,
		.until_raw_ns = name->until_raw_ns,
	};

	remove_name(lent, name);
	return carried;
}

static bool put_down(struct lent_names *lent, struct lent_place place,
		     const struct carried *carried, int32_t changer)
{
	if (!carried->is_lent)
		return true;
	struct lent_dir *dir =
		record(lent, place, carried->ino, carried->until_raw_ns);

	if (dir == NULL)
		return false;
	if (!carried->is_sure)
		cast_doubt(lent, dir);
	dir->version = 0;
	shut(lent, dir, changer);
	return true;
}

bool lent_names_move(struct lent_names *lent, struct lent_place from,
		     struct lent_place to, bool exchange, int32_t changer,
		     struct lent_now now)
{
	const struct carried moved = pick_up(lent, from, now);
	const struct carried replaced = pick_up(lent, to, now);
	const bool done = put_down(lent, to, &moved, changer);

	return (!exchange || put_down(lent, from, &replaced, changer)) && done;
}

void lent_names_change_end(struct lent_names *lent, uint64_t dir,
			   uint64_t numbers, int64_t now_raw_ns)
{
	struct lent_dir *found = table_find(&lent->dirs, dir);

	if (found != NULL && found->shut_until_raw_ns == INT64_MAX &&
	    found->change_number <= numbers)
		found->shut_until_raw_ns = now_raw_ns + LENT_NAMES_CALLER_NS;
	sweep(lent, now_raw_ns);
}
