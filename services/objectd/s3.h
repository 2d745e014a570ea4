/* Signs and sends requests to S3, repeats them while a retry may help, and
 * interprets the answers. The errors are those of storaged/bucket/bucket.h. */
#ifndef RAFTFS_SERVICES_OBJECTD_S3_H
#define RAFTFS_SERVICES_OBJECTD_S3_H

#include "services/objectd/request.h"

/* Computes request->md5. Call it before a PUT. It is slow; any thread may call
 * it. */
void s3_digest(struct s3_request *request);

/* Starts the request. When it has ended, request->done() is called once, from
 * the loop. Afterwards, free request->document with document_clear(). */
void s3_start(struct s3 *s3, struct s3_request *request);

#endif
