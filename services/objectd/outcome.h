/* Interprets the answer of S3 to one HTTP request, or the lack of an answer. */
#ifndef RAFTFS_SERVICES_OBJECTD_OUTCOME_H
#define RAFTFS_SERVICES_OBJECTD_OUTCOME_H

#include "services/objectd/request.h"

/* An encrypted object is stored with this header, so that a reader without a
 * key can tell that the object is encrypted. */
#define OUTCOME_CIPHER_HEADER "x-amz-meta-raftfs-cipher"

enum outcome {
	OUTCOME_FINAL,
	OUTCOME_RETRY, /* repeat the request after a pause */
	/* the page of a listing was empty: go on with document.token */
	OUTCOME_NEXT_PAGE,
};

/* Returns true if the arriving body is the object's content. */
bool outcome_is_content(const struct s3_request *request);

/* Returns true if the answer has the requested range, and not the whole
 * object. */
bool outcome_is_range(const struct s3_request *request);

/* Decides what to do after an HTTP transfer has ended with `result`, and sets
 * request->err and request->reason. It also sets s3->skew_ns if the object
 * store has refused this host's time. request->status and request->document
 * must be set, and the curl handle must still hold the answer's headers. */
enum outcome outcome_judge(struct s3_request *request, CURLcode result);

#endif
