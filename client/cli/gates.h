/* Reads the gates of files and directories in the cluster, for the check of
 * common/reach.h. A gate is an owner, a group, a mode and an access ACL.
 *
 * Any thread may add gates. They all live until gates_free(). Errors come from
 * the cluster, with their cause recorded as in handle.h.
 */
#ifndef RAFTFS_CLIENT_CLI_GATES_H
#define RAFTFS_CLIENT_CLI_GATES_H

#include "client/tree/place.h"
#include "common/reach.h"

struct gates {
	uint32_t caller_uid; /* the user for whom the node takes the caller */
	struct gates_item *_Atomic items;
};

void gates_init(struct gates *gates, struct raftfs *fs, struct raftfs_who who);
void gates_free(struct gates *gates);

/* Returns a copy of the gate and its ACL. */
struct reach_gate *gates_add(struct gates *gates,
			     const struct reach_gate *gate);

/* Reads the gate of a file that lies on the way `above`. */
RFS_MUST_USE enum rfs_err gates_read(struct gates *gates,
				     const struct handle *file,
				     const struct reach_gate *above,
				     struct reach_gate **gate);

/* Reads the gates from the directory that holds a place up to the root of its
 * tree, which may be an earlier tree. *way is NULL if the place is that root.
 */
RFS_MUST_USE enum rfs_err gates_read_way(struct gates *gates,
					 const struct place *place,
					 const struct reach_gate **way);

/* Sets *lost to reach_find_lost() for a saved file that moves from the way
 * `then` to the way `now`. It reads the file's ACL only if that matters. */
RFS_MUST_USE enum rfs_err gates_find_lost(struct gates *gates,
					  const struct handle *file,
					  const struct reach_gate *then,
					  const struct reach_gate *now,
					  const struct reach_gate **lost);

/* Returns true if the caller may change the owner or mode of the file. */
bool gates_may_change(const struct gates *gates,
		      const struct raftfs_attr *attr);

/* Returns true if the directory holds no file at any depth, as after
 * `mkdir -p`. Returns false after an error. */
bool gates_is_hollow(const struct handle *dir);

/* Records why a name is not restored, and returns PERM. `then` is the way of
 * the earlier directory `dir`, and has the gate `lost`. `advice` names another
 * command that gets the file. */
enum rfs_err gates_refuse(const char *dir, const struct reach_gate *then,
			  const struct reach_gate *lost, const char *advice);

/* The same for the way `then` to the name at `path`. */
enum rfs_err gates_refuse_name(const char *path, const struct reach_gate *then,
			       const struct reach_gate *lost,
			       const char *advice);

/* Prints that a directory is left as it is `now`, because the permissions of
 * `saved` would open it wider. */
void gates_say_kept(const char *path, const struct raftfs_attr *now,
		    const struct reach_gate *saved);

#endif
