/* The timeouts of replies under a lease (rules K3, K7 to K9, MOUNT.md).
 *
 * A request calls lend_begin() before its first read. If a later call lends
 * anything, its reply has a deadline (deadline.h).
 */
#ifndef RAFTFS_CLIENT_MOUNT_LEASE_LEND_H
#define RAFTFS_CLIENT_MOUNT_LEASE_LEND_H

#include "client/mount/base/requests.h"
#include "client/mount/lease/deadline.h"
#include "client/mount/lease/leases.h"

/* Of one request; it must live until the reply is written. */
struct lend {
	struct leases *leases;
	struct request_info request;
	enum deadline_kind kind;
	uint64_t tick;
	int64_t deadline_ns; /* 0: nothing is lent yet */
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
	const struct raftfs_attr *attr; /* counted (inodes.h); NULL: absent */
};

/* For LOOKUP, and for an entry of READDIRPLUS. */
struct lend_timeouts lend_entry(struct lend *lend,
				const struct lend_entry *entry);

/* For GETATTR, after gate_pass(). */
double lend_attr(struct lend *lend, const struct raftfs_attr *attr);

struct lend_made {
	struct lent_place place;
	uint64_t ino; /* counted (inodes.h) */
	uint32_t mode;
	uint64_t tick; /* from before the change */
	bool is_delegated;
	bool is_private; /* as in struct lend_entry */
};

/* Under the lock, for the reply that gives the kernel a new inode. */
struct lend_timeouts lend_made(struct lend *lend, const struct lend_made *made);

/* cache_judge.proves of a remote mount, with the leases as ctx. */
bool lend_proves(void *ctx, const struct cache_rest *rests, size_t count);

#endif
