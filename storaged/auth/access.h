/* Identifies local users, and decides what users other than root may read.
 *
 * Root may act as any user: the mount does so after the kernel has checked the
 * caller. So may the user that storaged runs as, who can read its files anyway.
 * Other users act as themselves. Whether they may change something is decided
 * when the entry is applied (core/auth/permissions.h); access_change() only
 * refuses hopeless changes early.
 */
#ifndef RAFTFS_STORAGED_AUTH_ACCESS_H
#define RAFTFS_STORAGED_AUTH_ACCESS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"
#include "proto/files.pb-c.h"
#include "storaged/core/command.h"
#include "storaged/core/record/kv.h"

/* The peer of a connected unix socket; uid 0, and no groups, also for the user
 * this process runs as. Of more than COMMAND_GROUPS_MAX groups those with the
 * lowest numbers count. DENIED: the kernel does not say. */
RFS_MUST_USE enum rfs_err access_identify(int fd, struct command_user *who);
void access_forget(struct command_user *who);

/* Whether the user is in the group of the daemons, which may add clients. */
bool access_is_operator(const struct command_user *who);

/* The user for whom `who` asks: a root mount names its caller in requests for
 * the past. The groups are borrowed. */
struct command_user access_reader(const struct command_user *who,
				  const DistributedFs__FileRequest *request);

/* Whether a private moment lets the user read this (past_access.h): OK, ACCESS,
 * or NODATA for a hidden attribute. request->ino is the inode's own number. */
struct past;
RFS_MUST_USE enum rfs_err
access_read_past(struct past *past, const struct command_user *who,
		 const DistributedFs__FileRequest *request);

/* Kernels need the ACLs of the past for their checks, whoever asks. */
bool access_is_acl(struct bytes name);

/* Whether the user may read this, by this state: OK, ACCESS; NODATA: the
 * attribute is hidden from the user. OK also if it does not exist: the
 * operation itself reports that. */
RFS_MUST_USE enum rfs_err
access_read(struct kv *kv, const struct command_user *who,
	    const DistributedFs__FileRequest *request);

/* Whether a change may succeed. DENIED: the uid or session of another user;
 * NO_SESSION; ACCESS, PERM: as machine_foresee(). */
RFS_MUST_USE enum rfs_err access_change(struct kv *kv,
					const struct command_user *who,
					const char *label,
					const struct command *command);

/* OK; NO_SESSION; NOT_OWNER: it is fenced; DENIED: it has another label. */
RFS_MUST_USE enum rfs_err access_owns_session(struct kv *kv, const char *label,
					      uint64_t session);

/* The same for a command, which may ask for an answer of an expired session. */
RFS_MUST_USE enum rfs_err
access_may_name_session(struct kv *kv, const char *label, uint64_t session);

/* May an inode of its type have the attribute that command sets? For root, too,
 * and true for an inode that this state does not know. */
bool access_type_fits(struct kv *kv, const struct command *command);

/* The label of a session that who opens; access_change() reads it back. */
#define ACCESS_LABEL_BYTES COMMAND_LABEL_MAX
void access_label(const struct command_user *who,
		  char label[ACCESS_LABEL_BYTES]);

#endif
