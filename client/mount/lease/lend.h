/* The timeouts of replies under a lease (rules K3, K7 to K9, MOUNT.md).
 *
 * A request calls lend_begin() before its first read. If a later call "lends"
 * anything, by returning a timeout above 0, the reply has a deadline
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
	/* The reply must be written by this time; 0 while nothing is lent. */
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
	/* NULL if the name does not exist. Otherwise inodes_count() must have
	 * been called for the inode. */
	const struct raftfs_attr *attr;
};

/* Returns the timeouts for a reply to LOOKUP, or for an entry of
 * READDIRPLUS. */
struct lend_timeouts lend_entry(struct lend *lend,
				const struct lend_entry *entry);

/* Returns the timeout in seconds for a reply to GETATTR. Call it after
 * gate_pass(). */
double lend_attr(struct lend *lend, const struct raftfs_attr *attr);

struct lend_made {
	struct lent_place place;
	uint64_t ino; /* inodes_count() must have been called for it */
	uint32_t mode;
	uint64_t tick; /* the lessee's tick from before the change */
	bool is_delegated;
	bool is_private; /* as in struct lend_entry */
};

/* Returns the timeouts for a reply that gives the kernel a newly created inode.
 * Call it with leases->lock held. */
struct lend_timeouts lend_made(struct lend *lend, const struct lend_made *made);

/* Implements cache_judge.proves for a remote mount. `ctx` is the struct
 * leases. */
bool lend_proves(void *ctx, const struct cache_rest *rests, size_t count);

#endif
