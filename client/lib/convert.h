/* Converts between the public structs and the messages of proto/files.proto. */
#ifndef RAFTFS_CLIENT_LIB_CONVERT_H
#define RAFTFS_CLIENT_LIB_CONVERT_H

#include "client/lib/raftfs.h"
#include "client/lib/wire.h"

/* If `from` is NULL, *attr is zeroed. */
void convert_stat(const DistributedFs__FileAttr *from,
		  struct raftfs_attr *attr);

/* The attributes that a request can set. */
DistributedFs__FileAttr convert_wanted(const struct raftfs_attr *want);

/* Makes `field` borrow name. Returns NAMETOOLONG if the name is longer than
 * RAFTFS_NAME_MAX, and INVALID if it is empty or contains '/'. */
RFS_MUST_USE enum rfs_err convert_name(const char *name,
				       ProtobufCBinaryData *field);

/* The same for an extended attribute, whose name may contain '/'. */
RFS_MUST_USE enum rfs_err convert_xattr_name(const char *name,
					     ProtobufCBinaryData *field);

/* Sets request->at_ns and at_relative. Returns false if the text is not a time
 * (when.h). */
bool convert_time(const char *text, DistributedFs__FileRequest *request);

#endif
