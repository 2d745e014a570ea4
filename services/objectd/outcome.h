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

/* Returns true if the arriving body is the object's content. */
bool outcome_is_content(const struct s3_request *request);

/* Returns true if the answer has the requested range, and not the whole
 * object. */
bool outcome_is_range(const struct s3_request *request);

/* Sets request->err and request->reason. Also sets s3->skew_ns if the object
 * store has refused this host's time. The request's status and document must be
 * set, and its transfer's handle must still hold the headers. */
enum outcome outcome_judge(struct s3_request *request, CURLcode result);

#endif
