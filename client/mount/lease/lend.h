/* Decides for how long the kernel may cache the names and attributes in a
 * reply, with -o lease (rules K3, K7 to K9, MOUNT.md). To "lend" them is to
 * give them a cache timeout above 0.
 *
 * Call lend_begin() for a request before reading anything for its reply. If a
 * later call lends anything, the reply must be written before a deadline
 * (deadline.h).
 */
#ifndef RAFTFS_CLIENT_MOUNT_LEASE_LEND_H
#define RAFTFS_CLIENT_MOUNT_LEASE_LEND_H

#include "client/mount/base/requests.h"
#include "client/mount/lease/deadline.h"
#include "client/mount/lease/leases.h"

/* The state of one request. It must stay valid until the reply is written. */
struct lend {
	struct leases *leases;
	struct request_info request;
	enum deadline_kind kind;
	uint64_t tick;
	/* The reply must be written by this time of clock_boot_ns(). It is 0
	 * while the reply lets the kernel cache nothing. */
	int64_t deadline_ns;
};

void lend_begin(struct lend *lend, struct leases *leases,
		const struct request_info *request, enum deadline_kind kind);

struct lend_timeouts {
	double attr_s;
	double name_s;
};

struct lend_entry {
	uint64_t dir;
	const char *name;
	bool is_private; /* the node would not show the name to every user */
	/* The attributes of the name's inode; NULL if the name does not exist.
	 * The caller must have raised the inode's lookup count with
	 * inodes_count(). */
	const struct raftfs_attr *attr;
};

/* Returns for how long the kernel may cache the name and its attributes, for a
 * reply to LOOKUP or an entry of READDIRPLUS. */
struct lend_timeouts lend_entry(struct lend *lend,
				const struct lend_entry *entry);

/* Returns for how many seconds the kernel may cache the attributes in a reply
 * to GETATTR. Call it after gate_pass(). */
double lend_attr(struct lend *lend, const struct raftfs_attr *attr);

/* Call before the reply to a change, if that reply has attributes (K8). */
void lend_note_told(const struct lend *lend, const struct raftfs_attr *attr);

struct lend_made {
	struct lent_place place;
	/* The new inode. Its lookup count must have been raised with
	 * inodes_count(). */
	uint64_t ino;
	uint32_t mode;
	/* The value of the event counter lessee.tick before the inode was
	 * created. */
	uint64_t tick;
	bool is_delegated;
	bool is_private; /* the node would not show the name to every user */
};

/* Returns the timeouts for a reply that gives the kernel a newly created inode.
 * Call it with leases->lock held. */
struct lend_timeouts lend_made(struct lend *lend, const struct lend_made *made);

/* Returns true if the mount's lease proves that a cached answer is still right.
 * `rests` lists what the answer depends on, and `ctx` is the struct leases. A
 * remote mount uses this as cache_judge.proves. */
bool lend_proves(void *ctx, const struct cache_rest *rests, size_t count);

#endif
