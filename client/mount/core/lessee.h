/* The mount's side of a lease (storaged/core/session/leases.h): which inodes it
 * has, what it may lend to the kernel, and what it asks of the cluster next.
 * The rules K2 to K5, K8 and K12 are in MOUNT.md.
 *
 *	wanted -> asked -> leased -> lent      each is a bit for each inode
 *	       ASK      CHECK     a reply
 *
 * RETURN clears all four, for the block of the inode that is recalled, and for
 * others that a writer waits for.
 *
 * The tick orders events. It advances with each grant, return and own change. A
 * *look* is the tick from before a read began: its answer is still right if the
 * inode has been leased since then, and was not changed here.
 *
 * Pure: client/mount/lease and the simulator drive it. Times are of a clock
 * that counts suspends.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_LESSEE_H
#define RAFTFS_CLIENT_MOUNT_CORE_LESSEE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/table.h"
#include "common/units.h"
#include "storaged/core/session/leases.h"

#define LESSEE_BLOCK	  LEASES_BLOCK
#define LESSEE_WORDS	  (LESSEE_BLOCK / 64)
#define LESSEE_BLOCKS_MAX 16384u /* then the lease ends, and begins anew */
#define LESSEE_SLOTS	  16384u

/* A reply is written so soon after lessee_lend(), or lends nothing (K7). */
#define LESSEE_REPLY_NS (LEASES_MARGIN_NS / 5)
/* An inode is quiet if no other session has changed it for so long (K2). */
#define LESSEE_QUIET_NS NS_PER_SEC

struct lessee_block {
	struct table_link in_table;
	uint64_t number;
	uint64_t wanted[LESSEE_WORDS];
	uint64_t asked[LESSEE_WORDS]; /* the cluster may count them as leased */
	uint64_t leased[LESSEE_WORDS];
	uint64_t lent[LESSEE_WORDS];
	uint64_t granted_tick;
	uint64_t returned_tick;

	/* Of the latest recall. recalled_ino 0: there was none. */
	uint64_t recalled_ino;
	uint64_t returned_index;
	int64_t recalled_ns;
	/* lessee_hurry() has asked again before the change came; and how often
	 * that has happened in a row. */
	bool turn_is_missed;
	unsigned int missed_turns;
};

/* Changes of the inodes and names that share a hash (common/treehash.h). */
struct lessee_slot {
	uint32_t changing; /* these three: of own changes */
	uint64_t tick;	   /* when the last one ended */
	uint64_t index;	   /* of the log; none is later */
	/* No other session has changed such an inode since, while it is leased.
	 */
	uint64_t since_index;
};

/* The host keeps one for each inode that the kernel has. Zero at first. */
struct lessee_seen {
	bool is_known;
	bool is_mapped;
	uint64_t version;   /* of the latest look */
	int64_t foreign_ns; /* when it showed a change of another session */
	uint64_t told_version;
	int64_t told_ns;     /* when the kernel got told_version */
	int32_t told_caller; /* by a GETATTR of this thread; -1: it has taken it
			      */
	int64_t lent_ns;
	int32_t lent_caller; /* of all replies that may be under way; 0: several
			      */
};

enum lessee_kind {
	LESSEE_WAIT,
	LESSEE_ASK,    /* OP_LEASE of the runs */
	LESSEE_CHECK,  /* OP_LEASES of the runs */
	LESSEE_RETURN, /* take back what is lent of the runs; OP_LEASE_RETURN */
	LESSEE_END,    /* take back all that is lent; the same with HOLD_END */
};

struct lessee_step {
	enum lessee_kind kind;
	int64_t until_ns;      /* WAIT; INT64_MAX: until something happens */
	uint64_t recalled_ino; /* RETURN; 0: the inodes are not in use */
	size_t run_count;
	struct hold_run runs[COMMAND_RUNS_MAX];
	int64_t began_ns;
	uint64_t began_tick;
};

struct lessee {
	bool singly; /* a remote client needs a ticket for each inode */
	struct table blocks;
	uint64_t tick;
	uint64_t reset_tick;
	bool may_have;	 /* the cluster may have a lease of this session */
	uint64_t number; /* of that lease; 0: not known */
	bool must_end;
	bool must_check;
	uint64_t recalled_ino;
	uint64_t awaited[LEASES_AWAITED_MAX]; /* as told with that recall */
	size_t awaited_count;
	bool wants, hurries;
	int64_t passed_ns;    /* of lessee_want_passed() */
	int64_t confirmed_ns; /* start of the last read that showed no recall */
	int64_t checked_ns, asked_ns, used_ns, resting_until_ns;
	int64_t held_until_ns; /* programs work under a directory delegation */
	uint32_t want_count;   /* looks that the next ASK would have saved */
	bool wants_block;
	bool is_idle; /* all that is not open has been returned */

	/* The runs of the last ASK wait for their CHECK until the changes of
	 * names that began before its answer have ended. */
	size_t granted_count;
	struct hold_run granted[COMMAND_RUNS_MAX];
	uint32_t naming[2];
	unsigned int phase;

	uint64_t newest_index; /* of an own change */
	uint64_t floor_index;  /* own changes of anything are not later */
	struct lessee_slot slots[LESSEE_SLOTS];
};

/* NULL: out of memory. */
struct lessee *lessee_new(bool singly);
void lessee_free(struct lessee *lessee); /* may be NULL */

/* --- looks: lessee.c --- */

/* Attributes from a linearizable read. */
struct lessee_look {
	uint64_t tick;
	uint64_t ino;
	uint64_t version; /* 0: the inode is held by this session */
	bool is_getattr;  /* the kernel certainly takes the values */
	int32_t caller;	  /* the thread that asks; 0: not known */
	int64_t now_ns;
};

/* Note the look, and ask for the inode if that is worthwhile. False: the kernel
 * may still have older values, so nothing may be lent (K8). */
bool lessee_see(struct lessee *lessee, const struct lessee_look *look,
		struct lessee_seen *seen);

/* A program waits for this inode. It is asked for at once, unless the change
 * that recalled it has not had its turn. The turn doubles each time that it is
 * missed: otherwise a few mounts could keep a writer out in turns. */
void lessee_hurry(struct lessee *lessee, const struct lessee_look *look);

/* A listing has shown the inode. False: it is leased, or not worth asking for.
 */
bool lessee_want_listed(struct lessee *lessee, const struct lessee_look *look,
			const struct lessee_seen *seen);
/* The paths of many listed inodes lead through this directory. It is asked for
 * even if it has just changed, but only for one path in a second. All
 * directories of that path have the same look->now_ns. */
void lessee_want_passed(struct lessee *lessee, const struct lessee_look *look);
/* A program waits for all that is wanted. */
void lessee_hurry_wanted(struct lessee *lessee);

/* New inodes from this number on will be in use soon. */
void lessee_expect(struct lessee *lessee, uint64_t ino, int64_t now_ns);

/* For how long no other session can change the inode, if it has been leased
 * since `tick`. 0: it has not. */
int64_t lessee_left_ns(const struct lessee *lessee, uint64_t ino, uint64_t tick,
		       int64_t now_ns);
/* It was leased at `tick`. Is it still, without a break? */
bool lessee_has_kept(const struct lessee *lessee, uint64_t ino, uint64_t tick,
		     int64_t now_ns);
/* Has no own change of the object been under way since `tick`? */
bool lessee_is_unchanged(const struct lessee *lessee, uint64_t hash,
			 uint64_t tick);

/* The timeout for a reply with these attributes (K3). If it is not 0, they
 * count as lent. */
int64_t lessee_lend(struct lessee *lessee, const struct lessee_look *look);

/* A reply to this look lends the attributes. */
void lessee_note_lent(const struct lessee_look *look, struct lessee_seen *seen);

/* Has the kernel taken every reply that lent them, when `caller` changes the
 * inode? Then it notes that change by itself. */
bool lessee_is_taken(const struct lessee_seen *seen, int32_t caller,
		     int64_t now_ns);

/* Is an answer from the state at `index` still right? It is about an object
 * with this hash, which changes only together with the inode (K14). */
bool lessee_proves(struct lessee *lessee, uint64_t ino, uint64_t hash,
		   uint64_t index, int64_t now_ns);

/* The number of blocks with a leased inode. */
size_t lessee_leased_blocks(const struct lessee *lessee);

/* --- taking back (K5) --- */

/* The first inode of the run that is lent; 0: none. */
uint64_t lessee_first_lent(const struct lessee *lessee, struct hold_run run);
void lessee_taken_back(struct lessee *lessee, uint64_t ino);
/* At this time all timeouts are over. Later, taking back could only void a
 * reply with new values. */
int64_t lessee_lapse_ns(const struct lessee *lessee);
/* The inodes of the next block that has lent ones. False: none has. */
bool lessee_lent_block(struct lessee *lessee, struct hold_run *run);

/* --- own changes (K12) --- */

/* Call for each inode and name that the change concerns. Take the inodes back
 * before it is sent. */
void lessee_change_begin(struct lessee *lessee, uint64_t hash);
/* index: of its entry; 0: not known, or it has none. */
void lessee_change_end(struct lessee *lessee, uint64_t hash, uint64_t index);
/* Changes of any inode have entered the log up to this index. */
void lessee_changed_all(struct lessee *lessee, uint64_t index);

/* Around a change that concerns what a name means, from before its lookup. The
 * first returns the argument of the second. */
unsigned int lessee_naming_begin(struct lessee *lessee);
void lessee_naming_end(struct lessee *lessee, unsigned int phase);

/* Nothing is certain any more: an own change may take effect later, or a change
 * that programs have seen is lost. The lease ends, and begins anew. */
void lessee_reset(struct lessee *lessee);

/* --- steps: lessee_steps.c --- */

/* The inodes that are open. They stay leased unless they are wanted themselves,
 * so that their pages are dropped before they change. */
struct lessee_open {
	const uint64_t *inos;
	size_t count;
};

/* The poll has reported a recall. */
void lessee_heard(struct lessee *lessee);

/* When the next step is due. INT64_MAX: not before something happens. */
int64_t lessee_due_ns(const struct lessee *lessee);

/* Begin the next step. One is under way at a time. Commands must be fenced
 * (client/lib/core/inflight.h), so that no earlier one overtakes them. */
void lessee_next(struct lessee *lessee, int64_t now_ns, struct lessee_open open,
		 struct lessee_step *step);

struct lessee_answer {
	enum rfs_err err;
	uint64_t index;
	/* Of a CHECK, as in files.proto. */
	uint64_t number;
	bool recalled;
	uint64_t wanted;
	const uint64_t *awaited;
	size_t awaited_count;
	size_t count;
	const uint64_t *stretches;
	const uint64_t *versions;
};

/* The cluster grants this session no lease. */
static inline bool lessee_is_refusal(enum rfs_err err)
{
	return err == RFS_ERR_NOTSUP;
}

void lessee_done(struct lessee *lessee, const struct lessee_step *step,
		 const struct lessee_answer *answer, int64_t now_ns);

#endif
