/* Requests to S3: signed, repeated while that may help, and judged. The errors
 * are those of storaged/bucket/bucket.h. */
#ifndef RAFTFS_SERVICES_OBJECTD_S3_H
#define RAFTFS_SERVICES_OBJECTD_S3_H

#include "services/objectd/request.h"

/* Before a PUT. Slow; any thread. */
void s3_digest(struct s3_request *request);

/* done is called once, from the loop. Call document_clear() afterwards. */
void s3_start(struct s3 *s3, struct s3_request *request);

#endif
