/* Chooses the words for an error that is shown together with its reason. */
#ifndef RAFTFS_CLIENT_LIB_FAILURE_TEXT_H
#define RAFTFS_CLIENT_LIB_FAILURE_TEXT_H

#include <stdbool.h>
#include <string.h>

#include "common/err.h"

/* Returns the text to show for `err`. `reason` is the explanation that came
 * with the error, and some reasons change the text. For example, a node also
 * answers NO_QUORUM if it cannot reach a peer's disk or the object store,
 * because all clients retry after that error. */
static inline const char *failure_text(enum rfs_err err, const char *reason)
{
	const bool is_about_data = strstr(reason, "the data ") == reason ||
				   strstr(reason, "object store: ") == reason;

	if (err == RFS_ERR_UNKNOWN)
		return "outcome unknown: check whether it was done";
	if (err == RFS_ERR_NOT_OWNER &&
	    strstr(reason, "an administrator ") == reason)
		return "this client is fenced";
	if (err == RFS_ERR_NOSPC &&
	    strstr(reason, "this node's disk ") == reason)
		return "no space left";
	return err == RFS_ERR_NO_QUORUM && is_about_data
		       ? "file data cannot be transferred now"
		       : rfs_err_text(err);
}

/* Returns true if the reason is worth showing beside the text: it is not empty,
 * and does not repeat the text. */
static inline bool failure_reason_adds(const char *text, const char *reason)
{
	return reason[0] != '\0' && strcmp(reason, text) != 0;
}

#endif
