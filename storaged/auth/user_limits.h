/* Counts the resources that each user takes, and that all users take together:
 * connections, memory, sessions and open files. A user is a uid. This module
 * only counts; admission.h decides what is refused.
 *
 * Root has no limit of its own, and the user that storaged runs as counts as
 * root. The last eighth of each total is reserved for root. So the mounts of a
 * node and its operators go on while other users are at their limits. No other
 * user may have more than half of a total.
 */
#ifndef RAFTFS_STORAGED_AUTH_USER_LIMITS_H
#define RAFTFS_STORAGED_AUTH_USER_LIMITS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/config/config.h"

enum share_kind {
	SHARE_CLIENTS, /* connections to this node */
	SHARE_FLIGHT,  /* bytes of requests and answers in this node's memory */
	SHARE_SESSIONS, /* sessions in the whole cluster */
	SHARE_FILES,	/* inodes that those sessions hold open */
	SHARE_KINDS,
};

struct user_limits;
struct share; /* the counts of one user, or of all users */

/* Limits are read from config at each decision, so a reload changes them.
 * clients_max is a further limit of all connections. Returns NULL if out of
 * memory. */
struct user_limits *user_limits_new(const struct config *config,
				    uint64_t clients_max);
void user_limits_free(struct user_limits *limits); /* NULL is fine */

/* Returns the user's counters (a share), which are valid until
 * user_limits_free(). A user who disconnects and comes back gets the same
 * counters, with their old values. */
struct share *share_of(struct user_limits *limits, uint32_t uid);

/* Like share_of(), for a remote client, which counts as one user who is not
 * root. */
struct share *share_of_client(struct user_limits *limits, const char *name);

/* Returns the most that this user may have, or 0 if there is no limit. The
 * limit does not apply to root. */
uint64_t share_limit(const struct share *share, enum share_kind kind);

/* Returns the counters for all users together. Use them only for reading, and
 * for share_set(). */
struct share *share_of_all(struct user_limits *limits);

/* Returns true if the user's count of this kind may grow by `more`. */
bool share_allows(const struct share *share, enum share_kind kind,
		  uint64_t more);

/* Adds `change` to the count, even beyond the limit. The count never falls
 * below 0. */
void share_add(struct share *share, enum share_kind kind, int64_t change);

uint64_t share_count(const struct share *share, enum share_kind kind);

/* The replicated state has a user's sessions and open files, including those
 * opened earlier or through other nodes. The caller counts them there, and
 * stores the count with share_set(). share_add() then follows the changes that
 * this node hears of. The node does not hear of everything that ends, so the
 * count can become too high, and the caller must count again.
 *
 * share_is_counted() returns true after the first share_set(). share_is_due()
 * returns true if it is time to count again.
 */
bool share_is_counted(const struct share *share, enum share_kind kind);
bool share_is_due(const struct share *share, enum share_kind kind,
		  int64_t now_raw_ns);
void share_set(struct share *share, enum share_kind kind, uint64_t count,
	       int64_t now_raw_ns);

/* share_refuse() counts the refusal of a request for `more`. It writes a reason
 * that says which limit was reached, whose limit it is, and what to do. */
#define SHARE_REASON_BYTES 160
void share_refuse(struct share *share, enum share_kind kind, uint64_t more,
		  char reason[SHARE_REASON_BYTES]);
uint64_t user_limits_refused(const struct user_limits *limits,
			     enum share_kind kind);

#endif
