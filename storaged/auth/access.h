/* Identifies local users, and decides what users other than root may read.
 *
 * Root may act as any user: the mount does so after the kernel has checked the
 * caller. The user that storaged runs as has the same right, because that user
 * can read storaged's files anyway. Other users act as themselves. Whether they
 * may change something is decided when the entry is applied
 * (core/auth/permissions.h); access_change() only refuses hopeless changes
 * early.
 */
#ifndef RAFTFS_STORAGED_AUTH_ACCESS_H
#define RAFTFS_STORAGED_AUTH_ACCESS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"
#include "proto/files.pb-c.h"
#include "storaged/core/command.h"
#include "storaged/core/record/kv.h"

/* Identifies the peer of a connected unix socket. The user that this process
 * runs as gets uid 0 and no groups, like root. If the peer has more than
 * COMMAND_GROUPS_MAX groups, only those with the lowest numbers count. Returns
 * DENIED if the kernel does not identify the peer. */
RFS_MUST_USE enum rfs_err access_identify(int fd, struct command_user *who);
void access_forget(struct command_user *who);

/* Returns true if the user is in the daemons' group, whose members may add
 * clients. */
bool access_is_operator(const struct command_user *who);

/* Returns the user whose permissions apply to this request from `who`. That is
 * normally `who` itself. But a mount that runs as root names the calling user
 * when it reads snapshots or other past states. The result's groups are
 * borrowed. */
struct command_user access_reader(const struct command_user *who,
				  const DistributedFs__FileRequest *request);

/* Checks whether the user may make this read in a past state of the tree, such
 * as a snapshot. It is for past states that are marked private (past_access.h).
 * Returns OK, ACCESS, or NODATA for an attribute that is hidden from the user.
 * request->ino must be the number that the inode has in the present tree. */
struct past;
RFS_MUST_USE enum rfs_err
access_read_past(struct past *past, const struct command_user *who,
		 const DistributedFs__FileRequest *request);

/* Returns true if `name` is the extended attribute of a POSIX ACL. Any user may
 * read ACLs in snapshots and other past states, because kernels need them for
 * permission checks. */
bool access_is_acl(struct bytes name);

/* Checks by the state `kv` whether the user may make this read. Returns OK,
 * ACCESS, or NODATA for an attribute that is hidden from the user. Returns OK
 * also if the target does not exist; the operation itself reports that. */
RFS_MUST_USE enum rfs_err
access_read(struct kv *kv, const struct command_user *who,
	    const DistributedFs__FileRequest *request);

/* Checks a change before it goes to the log, and returns OK if it may succeed.
 * Returns DENIED if the command names the uid or session of another user, and
 * NO_SESSION if its session does not exist. ACCESS and PERM come from
 * machine_foresee(), which predicts the permission check. */
RFS_MUST_USE enum rfs_err access_change(struct kv *kv,
					const struct command_user *who,
					const char *label,
					const struct command *command);

/* Returns OK if the session belongs to the user that `label` identifies
 * (access_label()). Errors: NO_SESSION; NOT_OWNER if an administrator has
 * banned (fenced) the session; DENIED if it has another label. */
RFS_MUST_USE enum rfs_err access_owns_session(struct kv *kv, const char *label,
					      uint64_t session);

/* Like access_owns_session(), but also accepts an expired session of the same
 * user. That is needed because a command may ask for the result of a request of
 * the expired session. */
RFS_MUST_USE enum rfs_err
access_may_name_session(struct kv *kv, const char *label, uint64_t session);

/* Returns true if the inode's file type allows the extended attribute that
 * `command` sets, or if the state `kv` does not have the inode. The check also
 * applies to root. */
bool access_type_fits(struct kv *kv, const struct command *command);

/* access_label() writes the label that is stored with each session of `who`,
 * and that identifies this user. access_change() later compares it to recognize
 * the session's owner. */
#define ACCESS_LABEL_BYTES COMMAND_LABEL_MAX
void access_label(const struct command_user *who,
		  char label[ACCESS_LABEL_BYTES]);

#endif
