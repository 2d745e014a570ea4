/* Computes AWS Signature Version 4 for a request whose time is not that of this
 * host's clock. That is needed when the object store's clock differs too much.
 *
 * libcurl signs all other requests. libcurl can take the time from a header,
 * but version 7.88 then sends that header twice, which spoils the signature.
 */
#ifndef RAFTFS_SERVICES_OBJECTD_SIGN_H
#define RAFTFS_SERVICES_OBJECTD_SIGN_H

#include "services/objectd/request.h"

/* Returns the value of Authorization, which the caller frees.
 *
 *   url      its query is sorted and encoded
 *   headers  all "name: value" that are signed: in lower case, and sorted
 *   stamp    the value of x-amz-date
 */
char *sign_request(const struct s3 *s3, const char *method, const char *url,
		   const struct curl_slist *headers, const char *stamp);

#endif
