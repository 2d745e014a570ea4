/* Encodes and decodes the fields of the request OP_SET_QUOTA.
 *
 * A request may ask to leave one of the two limits unchanged. Such a request
 * has its directory or user in other fields than usual.
 */
#ifndef RAFTFS_PROTO_QUOTA_REQUEST_H
#define RAFTFS_PROTO_QUOTA_REQUEST_H

#include <stdbool.h>
#include <stdint.h>

#include "proto/files.pb-c.h"

#define QUOTA_REQUEST_KEEP_BYTES (1u << 0)
#define QUOTA_REQUEST_KEEP_FILES (1u << 1)

struct quota_request {
	uint64_t ino; /* the directory; 0 for the quota of the user `uid` */
	uint32_t uid;
	uint64_t bytes_max, files_max; /* 0 for no limit */
	bool keeps_bytes, keeps_files;
};

static inline void quota_request_write(const struct quota_request *quota,
				       DistributedFs__FileRequest *to)
{
	to->flags = (quota->keeps_bytes ? QUOTA_REQUEST_KEEP_BYTES : 0) |
		    (quota->keeps_files ? QUOTA_REQUEST_KEEP_FILES : 0);
	*(to->flags ? &to->target_ino : &to->ino) = quota->ino;
	*(to->flags ? &to->count : &to->uid) = quota->uid;
	to->offset = quota->keeps_bytes ? 0 : quota->bytes_max;
	to->length = quota->keeps_files ? 0 : quota->files_max;
}

static inline struct quota_request
quota_request_read(const DistributedFs__FileRequest *from)
{
	return (struct quota_request){
		.ino = from->flags ? from->target_ino : from->ino,
		.uid = from->flags ? from->count : from->uid,
		.bytes_max = from->offset,
		.files_max = from->length,
		.keeps_bytes = from->flags & QUOTA_REQUEST_KEEP_BYTES,
		.keeps_files = from->flags & QUOTA_REQUEST_KEEP_FILES,
	};
}

#endif
