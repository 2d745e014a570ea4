/* Records the names that are "lent": given to the kernel with a timeout, so
 * that it may cache them. Also decides about the "gate", at which a GETATTR of
 * their directory waits (rules K9 to K12, MOUNT.md).
 *
 * A recall drops no names, because that needs the directory's lock. It drops
 * the directory's attributes, for which the kernel then asks at each step of a
 * path. That request waits at the gate until the lent names are right again. A
 * directory is in one of three states:
 *
 *	guarded      the directory has been leased since its names were right
 *	unguarded    but it has the version at which they were right
 *	in doubt     a round compares them with the cluster's, and drops the
 *	             changed ones. The gate also opens when they have expired
 *
 * A change of a lent name through this mount shuts the gate until the kernel
 * has taken the reply, because other hosts see the change before that.
 *
 * No I/O. Names expire by the raw clock, which like the kernel's stands still
 * in a suspend.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_LENT_NAMES_H
#define RAFTFS_CLIENT_MOUNT_CORE_LENT_NAMES_H

#include "client/mount/core/lessee.h"

/* While this many names are recorded, the kernel may cache no further name. */
#define LENT_NAMES_MAX 1048576u

/* The time allowed for a calling thread to process a reply that was written to
 * the kernel. */
#define LENT_NAMES_CALLER_NS (10 * NS_PER_MS)

struct lent_name {
	struct table_link in_table;
	struct lent_name *prev, *next; /* in the list of its directory */
	struct lent_dir *dir;
	uint64_t ino; /* 0 if the kernel caches that the name does not exist. */
	int64_t until_raw_ns;
	/* The value of the counter lent_names.numbers when the name was last
	 * given to the kernel or moved. */
	uint64_t number;
	size_t key_bytes;
	uint64_t dir_ino; /* dir_ino and `text` together are the table's key */
	char text[];
};

struct lent_dir {
	struct table_link in_table;
	uint64_t ino;
	struct lent_name *names;
	size_t count;
	int64_t until_raw_ns; /* when the last of its names expires */

	/* These two record when the names that the kernel caches in this
	 * directory were last known to be right. `tick` is the value that the
	 * event counter lessee.tick had then. `version` is the directory's
	 * version then, or 0 if unknown. */
	uint64_t tick;
	uint64_t version;
	bool was_leased; /* the directory was leased at that tick */
	/* Tells when the kernel last got a name in this directory that may be
	 * wrong, as a value of the counter lent_names.numbers. */
	uint64_t doubt_number;

	/* Until this time, a GETATTR of the directory waits because this mount
	 * is changing one of its names. INT64_MAX until the reply to that
	 * change is written; 0 if there is no such change. */
	int64_t shut_until_raw_ns;
	int32_t changer; /* the thread that makes that change */
	/* Orders this mount's latest change of a name in the directory among
	 * other events. It is the value of the counter lent_names.numbers when
	 * that change set shut_until_raw_ns. */
	uint64_t change_number;
	/* Counts the changes of names that have begun. change_number cannot do
	 * that, because a rename sets it twice. */
	uint64_t change_count;

	/* The number of waiting requests and running checks that refer to this
	 * record. The record stays while there are any. */
	unsigned int users;
	/* True while the mount compares the names that the kernel caches in
	 * this directory with the cluster's. One such check is a "round". */
	bool has_round;
};

struct lent_names {
	const struct lessee *lessee;
	/* Hashes the key of a name. Users must not be able to predict the
	 * result. */
	uint64_t (*hash)(const void *key, size_t bytes);
	struct table names; /* the oldest first */
	struct table dirs;
	uint64_t numbers;
};

/* The present time, by two clocks. */
struct lent_now {
	/* By the clock of lessee.h, which keeps running in a suspend. */
	int64_t lease_ns;
	int64_t raw_ns;
};

void lent_names_fini(struct lent_names *lent);

/* Forgets the names that have expired, and counts the others. */
size_t lent_names_count(struct lent_names *lent, int64_t now_raw_ns);

struct lent_lookup {
	/* The event counter lessee.tick before the lookup began. */
	uint64_t tick;
	uint64_t dir;
	/* The directory's version from any earlier read; 0 if unknown. */
	uint64_t dir_version;
	const char *name;
	uint64_t ino; /* 0 if the name does not exist */
	struct lent_now now;
};

/* Returns for how many ns the kernel may cache the name in this reply. If the
 * timeout is not 0, the name is recorded as lent, and *until_raw_ns is set to
 * when it expires. */
int64_t lent_names_lend(struct lent_names *lent,
			const struct lent_lookup *lookup,
			int64_t *until_raw_ns);

/* Records a name whose reply does not allow caching, but which the kernel may
 * still cache until until_raw_ns. That happens with a moved directory: the
 * kernel moves the directory's dentry to the new name, and keeps its old
 * timeout. Returns false if memory runs out. */
RFS_MUST_USE bool lent_names_note(struct lent_names *lent,
				  const struct lent_lookup *lookup,
				  int64_t until_raw_ns);

/* Call before a reply with the attributes of a directory. `caller` is the
 * thread that sent the GETATTR, or 0. Returns NULL if the names that the kernel
 * caches in that directory are right. Otherwise it returns the directory's
 * record. The reply must then have no timeout, and a GETATTR must wait until
 * the driver has checked the names. */
struct lent_dir *lent_names_gate(struct lent_names *lent,
				 const struct lessee_look *look, int32_t caller,
				 struct lent_now now);

/* A GETATTR of a directory that waits until the names which the kernel caches
 * there are right again. */
struct lent_waiter {
	struct lessee_look look;
	/* True if the names may be wrong, so that the driver must compare them
	 * with the cluster's. Otherwise the driver only waits for the kernel's
	 * lock of the directory. */
	bool doubts;
	uint64_t change_count;
	uint64_t doubt_number;
	uint64_t reset_tick;
	int64_t expired_raw_ns;
};

/* Returns a new waiter. It holds a reference to `dir` until
 * lent_names_leave(). */
struct lent_waiter lent_names_wait(const struct lent_names *lent,
				   struct lent_dir *dir,
				   const struct lessee_look *look,
				   struct lent_now now);

/* Call before each decision about a waiter. Returns true if there is a new
 * reason to doubt the directory's cached names: a rename has brought in a name
 * that may be wrong, or a change has had an unknown outcome. The waiter then
 * needs a check of the names that begins after this call. */
RFS_MUST_USE bool lent_names_wait_anew(const struct lent_names *lent,
				       const struct lent_dir *dir,
				       struct lent_waiter *waiter);

/* Returns the raw time until which the GETATTR must wait at most. The wait ends
 * earlier when a check of the directory's names ends, if that check began after
 * the GETATTR arrived. */
int64_t lent_names_pass_raw_ns(const struct lent_names *lent,
			       const struct lent_dir *dir,
			       const struct lent_waiter *waiter,
			       struct lent_now now);

/* Reports that the kernel's lock of the directory was seen to be free.
 * `numbers` is a value that the counter lent_names.numbers had before that. The
 * kernel holds the lock during each change of a name, so all changes that began
 * before `numbers` are over. */
void lent_names_was_free(struct lent_dir *dir, uint64_t numbers);

/* Reports that the kernel has dropped the name, and removes its record. Does
 * nothing if lent_name.number is no longer `number`, because the kernel has got
 * the name again. */
void lent_names_dropped(struct lent_names *lent, uint64_t dir, const char *name,
			uint64_t number);

/* Reports that the driver has compared the directory's names with the
 * cluster's, and has dropped the changed ones. `look` has the directory's
 * attributes from before the comparison, and `numbers` is lent->numbers at that
 * time. */
void lent_names_checked(struct lent_names *lent, struct lent_dir *dir,
			const struct lessee_look *look, uint64_t numbers);

/* Drops a reference to `dir`, which may free it. */
void lent_names_leave(struct lent_names *lent, struct lent_dir *dir);

/* --- changes through this mount; the kernel has locked the directory --- */

struct lent_place {
	uint64_t dir;
	const char *name;
};

void lent_names_change_begin(struct lent_names *lent, struct lent_place place,
			     int32_t changer);
/* Removes the name's record. Call it before the reply to a change that creates,
 * removes or replaces the name. */
void lent_names_forget(struct lent_names *lent, struct lent_place place);
/* Moves the record of a renamed name. Call it before the reply to the rename,
 * because the kernel carries the timeout over to the new name. Returns false if
 * memory runs out. */
RFS_MUST_USE bool lent_names_move(struct lent_names *lent,
				  struct lent_place from, struct lent_place to,
				  bool exchange, int32_t changer,
				  struct lent_now now);
/* Call it after writing the reply to a request that changed a name in `dir`.
 * GETATTRs of `dir` wait for such a change, and from now on they wait at most
 * LENT_NAMES_CALLER_NS. Pass in `numbers` the value that lent->numbers had
 * before the reply. */
void lent_names_change_end(struct lent_names *lent, uint64_t dir,
			   uint64_t numbers, int64_t now_raw_ns);

#endif
