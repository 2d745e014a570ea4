/* Requests about quotas: setting them, showing them, and the space that is left
 * in a directory that has one. The rules are in core/tree/quota.h. */
#ifndef RAFTFS_STORAGED_SERVER_QUOTAS_H
#define RAFTFS_STORAGED_SERVER_QUOTAS_H

#include <stdint.h>

#include "storaged/core/record/kv.h"
#include "storaged/request/request.h"

struct quotas_deps {
	struct submit *submit;
};

/* Answers OP_SET_QUOTA. All users but root get PERM. The answer is NOTSUP until
 * every node of the cluster is known to apply the command. */
void quotas_set(const struct quotas_deps *deps, struct request *request);

/* Answers OP_QUOTAS from the state `kv`. If it returns an error, it has sent no
 * answer. A user other than root sees that user's own quota, and the quotas of
 * the directories that the request names.
 *
 * A remote client is shown the quota of the user who asks, and the quotas
 * inside its export. It is also shown the quota that applies to the export's
 * root, as if that root had the quota itself. A list of all quotas leaves out
 * the directories that the user cannot list (STORAGE.md X12).
 */
RFS_MUST_USE enum rfs_err quotas_list(struct request *request, struct kv *kv);

/* Lowers the space figures in a STATFS reply to what the quota of the request's
 * inode allows. */
void quotas_narrow(const struct request *request, struct kv *kv,
		   DistributedFs__FileReply *reply);

#endif
