/* Header fields of gRPC over HTTP/2, as values. Pure. */
#ifndef RAFTFS_SERVICES_GRPC_FIELDS_H
#define RAFTFS_SERVICES_GRPC_FIELDS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

/* Parses grpc-timeout: one to eight digits and one of H M S m u n. Returns
 * INVALID for any other text. */
RFS_MUST_USE enum rfs_err fields_timeout(const char *value,
					 int64_t *timeout_ns);

/* Returns true if the content-type is that of gRPC with protobuf. */
bool fields_is_grpc(const char *content_type);

/* Percent-encodes `text` for grpc-message into encoded[size]. If the result
 * does not fit, it is cut, but never inside an escape. Returns the length of
 * the result. */
size_t fields_percent(const char *text, char *encoded, size_t size);

#endif
