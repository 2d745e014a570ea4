/* Turns on the limits on the work of one log entry, and the stricter counting
 * of quotas (bounds.h). */
#include "storaged/core/bounds.h"

#include "storaged/core/tree/quota.h"

enum rfs_err bounds_adopt(struct apply *a)
{
	if (a->meta.bounded)
		return RFS_ERR_OK;
	a->meta.bounded = true;
	quota_begin_recount(a);
	return RFS_ERR_OK;
}
