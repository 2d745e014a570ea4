/* The check that every recovery makes: no file may become reachable for a user
 * who could not reach it before (STORAGE.md, B15).
 *
 * A *gate* is the owner, group, mode and access ACL of a file or directory. A
 * *way* is the list of the gates from a directory up to the root. A user
 * reaches a file if every gate of its way grants search, and the file's own
 * gate grants some right. An owner passes a gate whatever its mode is, because
 * the owner can change the mode.
 *
 * The members of groups are not known. So the functions consider every user
 * with every set of groups. They leave out root, and the caller of the
 * recovery, who can read the saved files anyway. No function does I/O.
 */
#ifndef RAFTFS_COMMON_REACH_H
#define RAFTFS_COMMON_REACH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define REACH_READ   4u
#define REACH_WRITE  2u
#define REACH_SEARCH 1u
/* The rights that count when a directory is called wider than another. */
#define REACH_LOOK (REACH_READ | REACH_SEARCH)
#define REACH_ANY  (REACH_READ | REACH_WRITE | REACH_SEARCH)

struct reach_gate {
	const struct reach_gate *above; /* NULL at the root */
	uint32_t uid, gid, mode;
	/* The owner is known to have worked in the directory that this one
	 * replaces. So the owner counts as a member of the groups that this
	 * needed. */
	bool trusts_owner;
	/* The value of system.posix_acl_access, if acl_bytes is not 0. The mode
	 * overrides its mask and its entry for others. */
	uint8_t *acl;
	size_t acl_bytes;
};

struct reach_move {
	/* The way on which the file lay, and the way on which it will lie. */
	const struct reach_gate *then, *now;
	/* The gate of the file or directory; its `above` is ignored. Its owner
	 * counts as a member of the groups that `then` needed. With NULL, the
	 * result holds for every file. */
	const struct reach_gate *file;
	uint32_t caller_uid;
};

/* Returns a gate of move->then that kept out a user who would reach the file on
 * move->now. Returns NULL if there is no such user. */
const struct reach_gate *reach_find_lost(const struct reach_move *move);

/* Takes rights away from *gate until reach_find_lost() finds nothing: first the
 * ACL and the rights of others, then those of the group. At last the caller
 * becomes the owner. `gate` must be move->file, or lie on move->now. */
void reach_narrow(const struct reach_move *move, struct reach_gate *gate);

/* Returns true if `gate` grants some user one of `rights` that `other` denies.
 * The gates above them do not count. */
bool reach_is_wider(const struct reach_gate *gate,
		    const struct reach_gate *other, uint32_t rights,
		    uint32_t caller_uid);

/* Gives the gate another group, and takes away the rights that some user would
 * gain by that. It may change the bytes of the ACL. */
void reach_change_group(struct reach_gate *gate, uint32_t gid,
			uint32_t caller_uid);

/* `made` is a directory that its owner has made in the place of the directory
 * `saved`. Returns true if that user could certainly write to `saved`. The
 * proof is the group of `made`, and the rights that it took to make it. */
bool reach_shows_writer(const struct reach_gate *made,
			const struct reach_gate *saved);

#endif
