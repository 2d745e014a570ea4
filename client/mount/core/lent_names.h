/* The names that the kernel may keep, and the gate of their directories (rules
 * K9 to K12, MOUNT.md).
 *
 * A recall drops no names, because that needs the directory's lock. It drops
 * the directory's attributes, for which the kernel then asks at each step of a
 * path. That request waits at the gate until the names are right again:
 *
 *	guarded      the directory has been leased since its names were right
 *	unguarded    but it has the version at which they were right
 *	in doubt     a round compares them with the cluster's, and drops the
 *	             changed ones. The gate also opens when they have expired
 *
 * An own change of a lent name shuts the gate until the kernel has taken the
 * reply, because other hosts see the change before that.
 *
 * Pure. Names expire by the raw clock, which like the kernel's stands still in
 * a suspend.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_LENT_NAMES_H
#define RAFTFS_CLIENT_MOUNT_CORE_LENT_NAMES_H

#include "client/mount/core/lessee.h"

/* With so many, no more are lent. */
#define LENT_NAMES_MAX 1048576u

/* A caller is given so long to take a reply that was written to the kernel. */
#define LENT_NAMES_CALLER_NS (10 * NS_PER_MS)

struct lent_name {
	struct table_link in_table;
	struct lent_name *prev, *next; /* of its directory */
	struct lent_dir *dir;
	uint64_t ino; /* 0: absent */
	int64_t until_raw_ns;
	uint64_t number; /* a new one whenever it is lent or moved */
	size_t key_bytes;
	uint64_t dir_ino; /* the key: this and the text */
	char text[];
};

struct lent_dir {
	struct table_link in_table;
	uint64_t ino;
	struct lent_name *names;
	size_t count;
	int64_t until_raw_ns; /* of the name that lasts longest */

	/* The names were right at this tick, and at this version unless it is
	 * 0. */
	uint64_t tick;
	uint64_t version;
	bool was_leased;       /* at that tick */
	uint64_t doubt_number; /* of the last name that came in doubt */

	/* An own change: INT64_MAX until its reply is written. 0: none. */
	int64_t shut_until_raw_ns;
	int32_t changer;	/* its thread */
	uint64_t change_number; /* of lent_names.numbers */
	uint64_t change_count;	/* begun; a rename shuts the gate twice */

	unsigned int users; /* the host's; it keeps the record */
	bool has_round;	    /* the host's */
};

struct lent_names {
	const struct lessee *lessee;
	/* Of the key of a name, unpredictable for users. */
	uint64_t (*hash)(const void *key, size_t bytes);
	struct table names; /* the oldest first */
	struct table dirs;
	uint64_t numbers;
};

/* The moment of a call, by both clocks. */
struct lent_now {
	int64_t lease_ns; /* as in lessee.h */
	int64_t raw_ns;
};

void lent_names_fini(struct lent_names *lent);

/* Forgets the names that have expired, and counts the others. */
size_t lent_names_count(struct lent_names *lent, int64_t now_raw_ns);

struct lent_lookup {
	uint64_t tick; /* the look */
	uint64_t dir;
	uint64_t dir_version; /* of any earlier look; 0: not known */
	const char *name;
	uint64_t ino; /* 0: absent */
	struct lent_now now;
};

/* The timeout for a reply with this name. If it is not 0, the name is recorded
 * until *until_raw_ns. */
int64_t lent_names_lend(struct lent_names *lent,
			const struct lent_lookup *lookup,
			int64_t *until_raw_ns);

/* The kernel may have this name until then, though it was not lent: it moves
 * the one entry of a directory to where it finds it. False: out of memory. */
RFS_MUST_USE bool lent_names_note(struct lent_names *lent,
				  const struct lent_lookup *lookup,
				  int64_t until_raw_ns);

/* For a reply with the attributes of a directory. caller: the thread that has
 * sent a GETATTR, or 0. NULL: the gate is open. Otherwise nothing may be lent,
 * and a GETATTR must wait for a round. */
struct lent_dir *lent_names_gate(struct lent_names *lent,
				 const struct lessee_look *look, int32_t caller,
				 struct lent_now now);

/* A request at a shut gate. */
struct lent_waiter {
	struct lessee_look look;
	bool doubts; /* a round must compare the names, not only wait for the
			lock */
	uint64_t change_count;
	uint64_t doubt_number;
	uint64_t reset_tick;
	int64_t expired_raw_ns;
};

/* It counts as a user of the directory. */
struct lent_waiter lent_names_wait(const struct lent_names *lent,
				   struct lent_dir *dir,
				   const struct lessee_look *look,
				   struct lent_now now);

/* Call before each decision about a waiter. True: a rename has brought a name
 * in doubt, or the change that it waits for has an unknown outcome. So no round
 * that has begun until now lets it pass. */
RFS_MUST_USE bool lent_names_wait_anew(const struct lent_names *lent,
				       const struct lent_dir *dir,
				       struct lent_waiter *waiter);

/* When it passes, unless a round that began after it came ends earlier. */
int64_t lent_names_pass_raw_ns(const struct lent_names *lent,
			       const struct lent_dir *dir,
			       const struct lent_waiter *waiter,
			       struct lent_now now);

/* The directory's lock was free at a moment after lent->numbers had this value.
 */
void lent_names_was_free(struct lent_dir *dir, uint64_t numbers);

/* The kernel has dropped the name that had this number. */
void lent_names_dropped(struct lent_names *lent, uint64_t dir, const char *name,
			uint64_t number);

/* A round has ended. look: of the directory, from before the comparison.
 * numbers: lent->numbers at that time. */
void lent_names_checked(struct lent_names *lent, struct lent_dir *dir,
			const struct lessee_look *look, uint64_t numbers);

/* A user has left. The record may be gone afterwards. */
void lent_names_leave(struct lent_names *lent, struct lent_dir *dir);

/* --- own changes; the kernel has the lock of the directory --- */

struct lent_place {
	uint64_t dir;
	const char *name;
};

void lent_names_change_begin(struct lent_names *lent, struct lent_place place,
			     int32_t changer);
/* Both before the reply. The first if the name is made, removed or replaced. */
void lent_names_forget(struct lent_names *lent, struct lent_place place);
/* The kernel carries the timeout to the new name. False: out of memory. */
RFS_MUST_USE bool lent_names_move(struct lent_names *lent,
				  struct lent_place from, struct lent_place to,
				  bool exchange, int32_t changer,
				  struct lent_now now);
/* After the reply is written. numbers: lent->numbers from before that. */
void lent_names_change_end(struct lent_names *lent, uint64_t dir,
			   uint64_t numbers, int64_t now_raw_ns);

#endif
