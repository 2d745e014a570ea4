/* Copies an answer out of its reply. */
#include "client/lib/answer.h"

void answer_take(struct answer *answer, const DistributedFs__FileReply *reply)
{
	answer->index = 0;
	answer->err = RFS_ERR_OK;
	answer->previous_version = 0;
	answer->has_attr = false;
	answer->dir_count = 0;
	if (reply == NULL)
		return;
	answer->index = answer_index_of(reply);
	answer->err = (enum rfs_err)reply->err;
	answer->previous_version = reply->previous_version;
	answer->has_attr = reply->attr != NULL;
	if (answer->has_attr)
		answer->attr = *reply->attr;
	while (answer->dir_count < reply->n_dirs &&
	       answer->dir_count < ANSWER_DIRS_MAX) {
		answer->dirs[answer->dir_count] =
			*reply->dirs[answer->dir_count];
		answer->dir_count++;
	}
}
