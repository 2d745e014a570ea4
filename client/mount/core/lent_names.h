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

/* No further name is lent while this many are recorded. */
#define LENT_NAMES_MAX 1048576u

/* The time allowed for a calling thread to process a reply that was written to
 * the kernel. */
#define LENT_NAMES_CALLER_NS (10 * NS_PER_MS)

struct lent_name {
	struct table_link in_table;
	struct lent_name *prev, *next; /* in the list of its directory */
	struct lent_dir *dir;
	uint64_t ino; /* 0 if the name was lent as not existing */
	int64_t until_raw_ns;
	/* A new value of lent_names.numbers each time that the name is lent or
	 * moved. */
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

	/* The lent names were last known to be right at this tick of the
	 * lessee, and at this version of the directory. The version is 0 if
	 * unknown. */
	uint64_t tick;
	uint64_t version;
	bool was_leased; /* the directory was leased at that tick */
	/* The value of lent_names.numbers when a name that may be wrong was
	 * last recorded. */
	uint64_t doubt_number;

	/* A change through this mount keeps the gate shut until this time.
	 * INT64_MAX until its reply is written; 0 if there is no such
	 * change. */
	int64_t shut_until_raw_ns;
	int32_t changer; /* the thread that makes that change */
	/* The value of lent_names.numbers when that change shut the gate. */
	uint64_t change_number;
	/* Counts the changes that have begun. change_number cannot do that,
	 * because a rename shuts the gate twice. */
	uint64_t change_count;

	/* References by waiting requests and rounds. The record stays while
	 * there are any. */
	unsigned int users;
	/* Set by the driver while a round checks this directory's names. */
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

/* The moment of a call, by both clocks. */
struct lent_now {
	int64_t lease_ns; /* by the clock of lessee.h, which counts suspends */
	int64_t raw_ns;
};

void lent_names_fini(struct lent_names *lent);

/* Forgets the names that have expired, and counts the others. */
size_t lent_names_count(struct lent_names *lent, int64_t now_raw_ns);

struct lent_lookup {
	uint64_t tick; /* the lessee's tick before the lookup began */
	uint64_t dir;
	/* The directory's version from any earlier read; 0 if unknown. */
	uint64_t dir_version;
	const char *name;
	uint64_t ino; /* 0 if the name does not exist */
	struct lent_now now;
};

/* Returns the timeout for a reply with this name. If the timeout is not 0, the
 * name is recorded as lent, and *until_raw_ns is set to when it expires. */
int64_t lent_names_lend(struct lent_names *lent,
			const struct lent_lookup *lookup,
			int64_t *until_raw_ns);

/* Records a name that was not lent, but that the kernel may keep until
 * until_raw_ns. That happens with a moved directory: the kernel moves its only
 * dentry, with the old timeout, to the new name. Returns false if memory runs
 * out. */
RFS_MUST_USE bool lent_names_note(struct lent_names *lent,
				  const struct lent_lookup *lookup,
				  int64_t until_raw_ns);

/* Call before a reply with the attributes of a directory. `caller` is the
 * thread that sent the GETATTR, or 0. Returns NULL if the gate is open.
 * Otherwise it returns the directory's record; the reply may then lend nothing,
 * and a GETATTR must wait until a round has checked the names. */
struct lent_dir *lent_names_gate(struct lent_names *lent,
				 const struct lessee_look *look, int32_t caller,
				 struct lent_now now);

/* A request that waits at a directory's shut gate. */
struct lent_waiter {
	struct lessee_look look;
	/* The names are in doubt, so a round must compare them with the
	 * cluster's. Otherwise the round only waits for the directory's
	 * lock. */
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
 * reason for doubt: a rename has brought in a name that may be wrong, or a
 * change has had an unknown outcome. The waiter then needs a round that begins
 * after this call. */
RFS_MUST_USE bool lent_names_wait_anew(const struct lent_names *lent,
				       const struct lent_dir *dir,
				       struct lent_waiter *waiter);

/* Returns the raw time at which the waiter may pass. It may pass earlier if a
 * round that began after its arrival ends. */
int64_t lent_names_pass_raw_ns(const struct lent_names *lent,
			       const struct lent_dir *dir,
			       const struct lent_waiter *waiter,
			       struct lent_now now);

/* Reports that the directory's lock was free at some time after
 * lent_names.numbers had the value `numbers`. A change that began before then
 * is over. */
void lent_names_was_free(struct lent_dir *dir, uint64_t numbers);

/* Reports that the kernel has dropped the name. Does nothing if the name's
 * number is no longer `number`. */
void lent_names_dropped(struct lent_names *lent, uint64_t dir, const char *name,
			uint64_t number);

/* Reports the end of a round. `look` has the directory's attributes from before
 * the comparison, and `numbers` is lent->numbers at that time. */
void lent_names_checked(struct lent_names *lent, struct lent_dir *dir,
			const struct lessee_look *look, uint64_t numbers);

/* Drops a reference to `dir`, which may free it. */
void lent_names_leave(struct lent_names *lent, struct lent_dir *dir);

/* --- own changes; the kernel has the lock of the directory --- */

struct lent_place {
	uint64_t dir;
	const char *name;
};

void lent_names_change_begin(struct lent_names *lent, struct lent_place place,
			     int32_t changer);
/* Call before the reply to a change that creates, removes or replaces the
 * name. */
void lent_names_forget(struct lent_names *lent, struct lent_place place);
/* Call before the reply to a rename, because the kernel carries the timeout
 * over to the new name. Returns false if memory runs out. */
RFS_MUST_USE bool lent_names_move(struct lent_names *lent,
				  struct lent_place from, struct lent_place to,
				  bool exchange, int32_t changer,
				  struct lent_now now);
/* Call after the reply to a change is written. `numbers` is lent->numbers from
 * before the reply. */
void lent_names_change_end(struct lent_names *lent, uint64_t dir,
			   uint64_t numbers, int64_t now_raw_ns);

#endif
