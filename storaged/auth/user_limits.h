/* Counts how much of this node each user takes, and all users together.
 *
 * Counting only; what is refused is decided in admission.h. A user is a uid.
 * Root, which is also the user that storaged runs as, has no limit of its own,
 * and the last eighth of each total is for it alone. So the mounts of a node
 * and its operators go on while other users are at their limits. No other user
 * has more than half of a total.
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
	SHARE_SESSIONS, /* in the whole cluster */
	SHARE_FILES,	/* inodes that those sessions hold open */
	SHARE_KINDS,
};

struct user_limits;
struct share; /* of one user, or of all */

/* Limits are read from config at each decision, so a reload changes them.
 * clients_max is a further limit of all connections. NULL: out of memory. */
struct user_limits *user_limits_new(const struct config *config,
				    uint64_t clients_max);
void user_limits_free(struct user_limits *limits); /* NULL is fine */

/* The user's share, until user_limits_free(): a user who leaves and comes back
 * finds the counts that it left behind. */
struct share *share_of(struct user_limits *limits, uint32_t uid);

/* The same for a remote client, which counts as one user who is not root. */
struct share *share_of_client(struct user_limits *limits, const char *name);

/* The most that this user may have, unless it is root; 0: no limit. */
uint64_t share_limit(const struct share *share, enum share_kind kind);

/* The usage of all users together. Only for reading, and for share_set(). */
struct share *share_of_all(struct user_limits *limits);

/* May the user have so much more of this kind? */
bool share_allows(const struct share *share, enum share_kind kind,
		  uint64_t more);

/* Count it, whether it is allowed or not. Never below 0. */
void share_add(struct share *share, enum share_kind kind, int64_t change);

uint64_t share_count(const struct share *share, enum share_kind kind);

/* Sessions and open files are counted from the state: also those that a user
 * had before, or has through other nodes. From then on share_add() counts what
 * this node hears of. It does not hear of everything that ends, so a count that
 * is too high is worth being made again, but not at each request. */
bool share_is_counted(const struct share *share, enum share_kind kind);
bool share_is_due(const struct share *share, enum share_kind kind,
		  int64_t now_raw_ns);
void share_set(struct share *share, enum share_kind kind, uint64_t count,
	       int64_t now_raw_ns);

/* Count a refusal of so much more, and say which limit it was, whose, and what
 * to do. */
#define SHARE_REASON_BYTES 160
void share_refuse(struct share *share, enum share_kind kind, uint64_t more,
		  char reason[SHARE_REASON_BYTES]);
uint64_t user_limits_refused(const struct user_limits *limits,
			     enum share_kind kind);

#endif
