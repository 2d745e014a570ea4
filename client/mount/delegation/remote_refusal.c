/* A table of the refusals that only a remote client gets. */
#include "client/mount/delegation/remote_refusal.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <stddef.h>

#include "common/os/log.h"

static const struct {
	enum rfs_err err;
	const char *why;
} reasons[] = {
	{RFS_ERR_PERM,
	 "the node runs a release before 0.5.0; upgrade all nodes"},
	{RFS_ERR_ROFS, "the nodes allow this client only to read"},
	{RFS_ERR_ACCESS, "the user may not read, write and search it"},
	{RFS_ERR_LIMIT, "too many mounts with this client's key hold "
			"directories; give each host a key of its own"},
	{RFS_ERR_NOSPC, "the node's disk is full"},
	{RFS_ERR_NOTSUP,
	 "it has extended attributes or too many names, there are quotas, or "
	 "a node is down or runs an earlier release"},
};

#define REASON_COUNT (sizeof(reasons) / sizeof(reasons[0]))

void remote_refusal_log(uint64_t dir, enum rfs_err err)
{
	static atomic_bool is_logged[REASON_COUNT];

	for (size_t i = 0; i < REASON_COUNT; i++)
		if (reasons[i].err == err &&
		    !atomic_exchange(&is_logged[i], true))
			log_notice("commit= has no effect in directory %" PRIu64
				   ": %s; this reason is logged once",
				   dir, reasons[i].why);
}
