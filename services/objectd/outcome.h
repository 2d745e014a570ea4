/* The meaning of one answer of S3, or of its absence. */
#ifndef RAFTFS_SERVICES_OBJECTD_OUTCOME_H
#define RAFTFS_SERVICES_OBJECTD_OUTCOME_H

#include "services/objectd/request.h"

/* Marks an encrypted object, for a reader that has no key. */
#define OUTCOME_CIPHER_HEADER "x-amz-meta-raftfs-cipher"

enum outcome {
	OUTCOME_FINAL,
	OUTCOME_RETRY,	   /* after a pause */
	OUTCOME_NEXT_PAGE, /* an empty page: go on with document.token */
};

/* The body that arrives is the object's content. */
bool outcome_is_content(const struct s3_request *request);

/* It is the range that was asked for, and not the whole object. */
bool outcome_is_range(const struct s3_request *request);

/* Sets err and reason, and the skew if the store has refused our time. Needs
 * the status and the document, and the transfer's handle for its headers. */
enum outcome outcome_judge(struct s3_request *request, CURLcode result);

#endif
