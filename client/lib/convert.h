/* Converts between the public structs and the messages of proto/files.proto. */
#ifndef RAFTFS_CLIENT_LIB_CONVERT_H
#define RAFTFS_CLIENT_LIB_CONVERT_H

#include "client/lib/raftfs.h"
#include "client/lib/wire.h"

/* Converts a file's attributes from a reply into *attr. If `from` is NULL,
 * *attr is zeroed. */
void convert_stat(const DistributedFs__FileAttr *from,
		  struct raftfs_attr *attr);

/* Converts those attributes of *want that a request can set into the request's
 * form. */
DistributedFs__FileAttr convert_wanted(const struct raftfs_attr *want);

/* Checks a file name, and points `field` to it without a copy. Returns
 * NAMETOOLONG if the name is longer than RAFTFS_NAME_MAX, and INVALID if it is
 * empty or contains '/'. */
RFS_MUST_USE enum rfs_err convert_name(const char *name,
				       ProtobufCBinaryData *field);

/* Like convert_name(), for the name of an extended attribute, which may contain
 * '/'. */
RFS_MUST_USE enum rfs_err convert_xattr_name(const char *name,
					     ProtobufCBinaryData *field);

/* Parses a time, in the syntax of when.h, into request->at_ns and
 * request->at_relative. Returns false if the text is not a time. */
bool convert_time(const char *text, DistributedFs__FileRequest *request);

#endif
