/* Sorts the errors of a write-back into temporary and final ones. */
#include "client/mount/core/resend.h"

#include "client/lib/core/lockcall.h"
#include "common/check.h"

/* Returns true for a temporary error, which is not caused by the data
 * itself. */
static bool is_passing(enum rfs_err err)
{
	return lockcall_is_outage(err) || err == RFS_ERR_BUSY ||
	       err == RFS_ERR_NO_SESSION || err == RFS_ERR_NOT_STORED ||
	       err == RFS_ERR_NOMEM;
}

/* Returns true for an error that concerns the whole file, so that dividing the
 * command would not help. */
static bool concerns_file(enum rfs_err err)
{
	return err == RFS_ERR_IO || err == RFS_ERR_HOLD_LOST ||
	       err == RFS_ERR_NOENT || err == RFS_ERR_STALE ||
	       err == RFS_ERR_CHANGED;
}

enum resend_verdict resend_judge(struct resend_attempt attempt)
{
	if (attempt.err == RFS_ERR_OK)
		return RESEND_DONE;
	if (attempt.err == RFS_ERR_UNKNOWN && attempt.is_append)
		return RESEND_LOST;
	if (attempt.err == RFS_ERR_CHANGED && attempt.may_merge)
		return RESEND_AGAIN;
	if (is_passing(attempt.err))
		return RESEND_AGAIN;
	if (attempt.is_divisible && !concerns_file(attempt.err))
		return RESEND_DIVIDED;
	/* LIMIT may mean that a command is too large. This command cannot be
	 * divided further, so LIMIT means that the node has too many requests,
	 * which is temporary. */
	return attempt.err == RFS_ERR_LIMIT ? RESEND_AGAIN : RESEND_LOST;
}

/* The error IO comes either from a node's disk, or from the mount itself after
 * a lock was lost. Only the disk's error counts as a refusal by the cluster. */
bool resend_is_refusal(enum rfs_err err, enum rfs_err node_err)
{
	CHECK(err != RFS_ERR_OK);
	if (err == RFS_ERR_IO)
		return node_err == RFS_ERR_IO;
	return !is_passing(err) && err != RFS_ERR_HOLD_LOST &&
	       err != RFS_ERR_NOT_OWNER;
}

bool resend_allows(uint64_t fence, uint64_t session)
{
	return fence == 0 || fence == session;
}

bool resend_is_overtaken(struct resend_file file)
{
	return file.version > file.known_index &&
	       file.version > file.last_index;
}
