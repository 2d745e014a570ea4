/* The mount's side of a lease (storaged/core/session/leases.h): which inodes it
 * has, what it may "lend" (let the kernel cache, by a timeout in a reply), and
 * what it asks of the cluster next. The rules K2 to K5, K8 and K12 are in
 * MOUNT.md.
 *
 *	wanted -> asked -> leased -> lent      each is a bit for each inode
 *	       ASK      CHECK     a reply
 *
 * RETURN clears all four, for the block of the inode that is recalled, and for
 * others that a writer waits for. A remote mount remembers the inodes whose
 * lease has ended as "dormant", and asks for them together at the next use
 * (K17).
 *
 * The tick is a counter that orders events. It advances with each grant, each
 * return, and each change through this mount (an "own change"). A "look" is a
 * read of attributes, with the tick from before the read began. Its answer is
 * still right if the inode has been leased since that tick, and has had no own
 * change.
 *
 * No I/O: client/mount/lease and the simulator drive it. Times are of a clock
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

#define LESSEE_BLOCK LEASES_BLOCK
#define LESSEE_WORDS (LESSEE_BLOCK / 64)
/* The most blocks that the mount tracks; a block is LESSEE_BLOCK consecutive
 * inode numbers. At this limit, the mount ends the lease and takes a new one.
 */
#define LESSEE_BLOCKS_MAX 16384u
#define LESSEE_SLOTS	  16384u

/* A reply must be written within this time after lessee_lend(). A later reply
 * gets timeouts of 0 (K7). */
#define LESSEE_REPLY_NS (LEASES_MARGIN_NS / 5)
/* Another session recalls leased inodes when it wants to change one. After
 * giving them back, the mount does not request them again for this time. That
 * lets the other session make its change, which it retries within 100 ms. */
#define LESSEE_TURN_NS (150 * NS_PER_MS)
/* After a recall, the mount requests leases cautiously in the whole block of
 * inode numbers around the recalled inode. It requests an inode of that block
 * only if no other session has changed the inode for this long (K2). */
#define LESSEE_QUIET_NS NS_PER_SEC

struct lessee_block {
	struct table_link in_table;
	uint64_t number;
	uint64_t wanted[LESSEE_WORDS];
	/* One bit for each inode that was requested, so that the cluster may
	 * count it as leased. */
	uint64_t asked[LESSEE_WORDS];
	uint64_t leased[LESSEE_WORDS];
	uint64_t lent[LESSEE_WORDS];
	uint64_t dormant[LESSEE_WORDS];
	int64_t used_ns; /* when a program last used an inode of this block */
	uint64_t granted_tick;
	uint64_t returned_tick;

	/* These three fields describe the latest recall of an inode of this
	 * block. recalled_ino is the inode that another session wanted; 0 if
	 * there was no recall. returned_index is the log index at which the
	 * mount gave the lease back; UINT64_MAX until that index is known. */
	uint64_t recalled_ino;
	uint64_t returned_index;
	int64_t recalled_ns;
	bool is_busy; /* that recall came soon after another one */
	/* After a recall, the other session needs some time to make its change.
	 * turn_is_missed is true if lessee_hurry() has requested the recalled
	 * inode again before that change. missed_turns counts how often that
	 * has happened in a row. */
	bool turn_is_missed;
	unsigned int missed_turns;
};

/* Tracks the changes of all inodes and names whose hash (common/treehash.h)
 * maps to this slot. */
struct lessee_slot {
	uint32_t changing; /* the number of this mount's changes under way */
	uint64_t tick;	   /* lessee.tick when the last such change ended. */
	/* No change that this mount has made in this slot has a higher log
	 * index than this. */
	uint64_t index;
	/* No other session has changed a leased inode of this slot after this
	 * log index. */
	uint64_t since_index;
};

/* What the mount has seen of one inode's attributes, and has told the kernel.
 * The driver keeps this struct for each inode that the kernel has, initially
 * all zero. */
struct lessee_seen {
	bool is_known;
	bool is_mapped;
	uint64_t version; /* the version in the latest read */
	/* When a read last showed a change by another session; 0 if none
	 * has. */
	int64_t foreign_ns;
	/* The attributes in the last reply that the kernel must take. */
	uint64_t told_digest;
	int64_t told_ns; /* when that reply was made */
	/* The thread that got that reply. It becomes -1 once the kernel has
	 * certainly processed the reply. */
	int32_t told_caller;
	int64_t lent_ns;
	/* The thread that got the latest replies that let the kernel cache the
	 * attributes; 0 if several threads got such replies. It matters because
	 * the kernel processes a reply only when the calling thread runs again.
	 */
	int32_t lent_caller;
};

enum lessee_kind {
	LESSEE_WAIT,
	/* Request a lease: send OP_LEASE for the inodes in step->runs. */
	LESSEE_ASK,
	/* Read the lease's state: send OP_LEASES for the inodes in step->runs.
	 */
	LESSEE_CHECK,
	/* Make the kernel drop its cached attributes of the inodes in
	 * step->runs; then send OP_LEASE_RETURN. */
	LESSEE_RETURN,
	/* Make the kernel drop all attributes that it caches under the lease;
	 * then send OP_LEASE_RETURN with HOLD_END. */
	LESSEE_END,
};

struct lessee_step {
	enum lessee_kind kind;
	/* For LESSEE_WAIT: when to call again; INT64_MAX to wait for an
	 * event. */
	int64_t until_ns;
	/* For LESSEE_RETURN: the recalled inode; 0 if the inodes are returned
	 * because the mount is idle. */
	uint64_t recalled_ino;
	size_t run_count;
	struct hold_run runs[COMMAND_RUNS_MAX];
	int64_t began_ns;
	uint64_t began_tick;
};

struct lessee {
	/* True if the mount requests single inodes, and not whole blocks. A
	 * remote client does so, because it must prove its access to each inode
	 * by a ticket. */
	bool singly;
	struct table blocks;
	uint64_t tick;
	uint64_t reset_tick;
	bool may_have;	 /* the cluster may have a lease of this session */
	uint64_t number; /* identifies that lease; 0 if unknown */
	bool must_end;
	bool must_check;
	uint64_t recalled_ino;
	/* Further inodes that writers wait for, as reported with the recall. */
	uint64_t awaited[LEASES_AWAITED_MAX];
	size_t awaited_count;
	bool wants, hurries;
	/* When lessee_want_passed() last requested a directory. */
	int64_t passed_ns;
	/* When the mount began its last LESSEE_CHECK that showed no recall. The
	 * lease is trusted for LEASES_TIMEOUT_NS from then. */
	int64_t confirmed_ns;
	int64_t checked_ns, asked_ns, used_ns, resting_until_ns;
	/* The mount assumes until this time that programs work in a directory
	 * that is delegated to it. It then requests leases less often. */
	int64_t held_until_ns;
	/* Counts the reads of attributes that found their inode without a
	 * lease, since the last LESSEE_ASK. */
	uint32_t want_count;
	bool wants_block; /* a whole block is wanted for the first time */
	bool is_idle;	  /* all inodes but the open ones have been returned */

	/* `granted` has the inode ranges that the cluster granted at the last
	 * LESSEE_ASK. The mount must still confirm them by a LESSEE_CHECK.
	 * Before that, it waits for those of its changes of names that began
	 * before the grant arrived.
	 *
	 * naming[] counts the changes of names under way. A change is counted
	 * at the index that `phase` had when the change began. Each answer to
	 * an ASK flips `phase` between 0 and 1.
	 */
	size_t granted_count;
	struct hold_run granted[COMMAND_RUNS_MAX];
	uint32_t naming[2];
	unsigned int phase;

	/* The highest log index of a change through this mount. */
	uint64_t newest_index;
	/* The tick at which the last directory delegation ended. A change that
	 * has ended later may still be in the outbox. */
	uint64_t sent_tick;
	struct lessee_slot slots[LESSEE_SLOTS];
};

/* Returns NULL if memory runs out. */
struct lessee *lessee_new(bool singly);
void lessee_free(struct lessee *lessee); /* may be NULL */

/* --- reads of attributes: lessee.c --- */

/* Attributes from a linearizable read. */
struct lessee_look {
	uint64_t tick;
	uint64_t ino;
	/* The inode's version; 0 if the inode is under this session's directory
	 * delegation. */
	uint64_t version;
	uint64_t digest; /* a hash of the values that stat(2) would show */
	/* The reply is to a GETATTR, so the kernel certainly takes the
	 * values. */
	bool is_getattr;
	/* Programs have been paying round trips for listed inodes. */
	bool is_missed;
	int32_t caller; /* the requesting thread; 0 if unknown */
	int64_t now_ns;
};

/* Records a read of attributes, and marks the inode as wanted if a lease is
 * worthwhile. Returns false if the reply must have no timeout, because the
 * kernel may still have older attributes (K8). */
bool lessee_see(struct lessee *lessee, const struct lessee_look *look,
		struct lessee_seen *seen);

/* Records that the reply to a change gives the kernel these attributes. The
 * kernel takes them in any case, as it does those of a GETATTR (K8). */
void lessee_note_told(const struct lessee_look *look, struct lessee_seen *seen);

/* Requests the inode's lease at once, because a program waits for it. If
 * another session has just recalled the inode, the mount first leaves that
 * session some time for its change. The mount doubles that time whenever it was
 * too short. Otherwise a few mounts could lease the inode in turn, and the
 * writer could never change it. */
void lessee_hurry(struct lessee *lessee, const struct lessee_look *look);

/* Marks an inode from a listing to be requested. Returns false if the inode is
 * leased already, or not worth requesting. */
bool lessee_want_listed(struct lessee *lessee, const struct lessee_look *look,
			const struct lessee_seen *seen);
/* Call this for each directory on the path above many listed inodes. It
 * requests the directory's lease, even if the directory has just changed. At
 * most one path is requested each second. Calls with the same look->now_ns
 * belong to one path. */
void lessee_want_passed(struct lessee *lessee, const struct lessee_look *look);
/* Requests all wanted inodes at once, because a program waits for them. */
void lessee_hurry_wanted(struct lessee *lessee);

/* Reports that new inodes from this number on will be used soon, so that their
 * block is leased early. */
void lessee_expect(struct lessee *lessee, uint64_t ino, int64_t now_ns);

/* Returns for how many more ns the lease keeps other sessions from changing the
 * inode. `tick` is an earlier value of the event counter lessee->tick. The
 * result is 0 unless the inode has been leased ever since then. */
int64_t lessee_left_ns(const struct lessee *lessee, uint64_t ino, uint64_t tick,
		       int64_t now_ns);
/* Returns true if the mount has had the inode's lease without interruption
 * since the event counter lessee->tick had the value `tick`. The inode must
 * have been leased at that time. */
bool lessee_has_kept(const struct lessee *lessee, uint64_t ino, uint64_t tick,
		     int64_t now_ns);
/* Returns true if this mount has had no change of an inode or name under way
 * since the event counter lessee->tick had the value `tick`. `hash` identifies
 * that inode or name. */
bool lessee_is_unchanged(const struct lessee *lessee, uint64_t hash,
			 uint64_t tick);

/* Returns for how many ns the kernel may cache the attributes that were read in
 * `look`. The result is 0 unless the inode was leased before that read, and
 * still is (K3). After any other result, the attributes count as "lent": a
 * recall must make the kernel drop them. */
int64_t lessee_lend(struct lessee *lessee, const struct lessee_look *look);

/* Records that the reply to this read lets the kernel cache the attributes. */
void lessee_note_lent(const struct lessee_look *look, struct lessee_seen *seen);

/* Call when thread `caller` changes the inode. Returns true if the kernel has
 * processed every reply that let it cache the attributes. The kernel then
 * notices the change by itself. */
bool lessee_is_taken(const struct lessee_seen *seen, int32_t caller,
		     int64_t now_ns);

/* Returns true if the lease proves that a cached answer, read at log index
 * `index`, is still right (K14). `hash` identifies the inode or name that the
 * answer is about. `ino` is an inode that must change whenever the answer does,
 * so that its lease protects the answer. */
bool lessee_proves(struct lessee *lessee, uint64_t ino, uint64_t hash,
		   uint64_t index, int64_t now_ns);

/* Returns the number of blocks (of LESSEE_BLOCK inode numbers) that have a
 * leased inode. */
size_t lessee_leased_blocks(const struct lessee *lessee);

/* Fills `inos` with up to `max` leased inodes, beginning with the nearest after
 * `ino`, or before it if !is_forward. Returns their count. */
size_t lessee_leased_beside(const struct lessee *lessee, uint64_t ino,
			    bool is_forward, uint64_t *inos, size_t max);

/* --- making the kernel drop cached attributes (K5) --- */

/* Returns the first inode in the range `run` whose attributes the kernel may
 * have cached; 0 if there is none. */
uint64_t lessee_first_lent(const struct lessee *lessee, struct hold_run run);
void lessee_taken_back(struct lessee *lessee, uint64_t ino);
/* Returns the time at which all attributes that the kernel caches under the
 * lease have expired. After that time, the mount should not tell the kernel to
 * drop them. That would be useless, and could make the kernel ignore a reply
 * with new values. */
int64_t lessee_lapse_ns(const struct lessee *lessee);
/* Sets *run to the inode numbers of the next block in which the kernel may have
 * cached attributes. Returns false if there is no such block. */
bool lessee_lent_block(struct lessee *lessee, struct hold_run *run);

/* --- changes through this mount (K12) --- */

/* Call for each inode and name that a change through this mount concerns. Make
 * the kernel drop the attributes of those inodes before the change is sent. */
void lessee_change_begin(struct lessee *lessee, uint64_t hash);
/* Ends a change that lessee_change_begin() has begun. `index` is the log index
 * of the change; 0 if that is unknown, or if the change made no entry. */
void lessee_change_end(struct lessee *lessee, uint64_t hash, uint64_t index);
/* Reports that a batch of delegated changes has this log index. The batch may
 * contain any change since the last delegation ended. is_last: the batch has
 * ended its delegation. */
void lessee_sent_batch(struct lessee *lessee, uint64_t index, bool is_last);
/* Reports that a program works under a directory delegation. The mount then
 * asks for leases less often. */
void lessee_note_held(struct lessee *lessee, int64_t now_ns);

/* Call these around a change of names, beginning before its names are looked
 * up. Pass the result of the first function to the second. */
unsigned int lessee_naming_begin(struct lessee *lessee);
void lessee_naming_end(struct lessee *lessee, unsigned int phase);

/* Ends the lease, so that a new one is taken. Call it when the mount cannot
 * trust what the kernel has cached: a change with an unknown outcome may take
 * effect later, or a change that programs have seen is lost. */
void lessee_reset(struct lessee *lessee);

/* --- steps: lessee_steps.c --- */

/* The inodes that programs have open. When the mount gives back the lease of a
 * block of inodes, it keeps the open ones. Another session must then recall
 * such an inode before changing it, so the mount can first make the kernel drop
 * the inode's pages. */
struct lessee_open {
	const uint64_t *inos;
	size_t count;
};

/* Call when the poll for recalls has reported a recall of the lease. */
void lessee_heard(struct lessee *lessee);

/* Call before a remote mount looks into its cache for a program. Returns true
 * if the next steps will probably let the lease prove the inode's cached
 * answers again. A dormant inode is requested, and the other dormant ones with
 * it. */
bool lessee_regain(struct lessee *lessee, uint64_t ino, int64_t now_ns);

/* Returns when the next step is due; INT64_MAX if only a new event can make one
 * due. */
int64_t lessee_due_ns(const struct lessee *lessee);

/* Fills in *step with the driver's next step. Only one step may be under way.
 * The driver must bind a step's command to its session (call.fence), so that no
 * earlier command can take effect after it. */
void lessee_next(struct lessee *lessee, int64_t now_ns, struct lessee_open open,
		 struct lessee_step *step);

struct lessee_answer {
	enum rfs_err err;
	uint64_t index;
	/* The remaining fields are the answer to a LESSEE_CHECK, copied from
	 * the reply to OP_LEASES (files.proto). */
	uint64_t number;
	bool recalled;
	uint64_t wanted;
	const uint64_t *awaited;
	size_t awaited_count;
	size_t count;
	const uint64_t *stretches;
	const uint64_t *versions;
};

/* Returns true if the error means that the cluster grants this session no
 * lease. */
static inline bool lessee_is_refusal(enum rfs_err err)
{
	return err == RFS_ERR_NOTSUP;
}

void lessee_done(struct lessee *lessee, const struct lessee_step *step,
		 const struct lessee_answer *answer, int64_t now_ns);

#endif
