/* Structs to messages and back. */
#include "client/lib/convert.h"

#include <string.h>

#include "client/lib/when.h"

#include "client/lib/session.h"

void convert_stat(const DistributedFs__FileAttr *from, struct raftfs_attr *attr)
{
	memset(attr, 0, sizeof(*attr));
	if (from == NULL)
		return;
	attr->ino = from->ino;
	attr->mode = from->mode;
	attr->nlink = from->nlink;
	attr->uid = from->uid;
	attr->gid = from->gid;
	attr->rdev = from->rdev;
	attr->size = from->size;
	attr->blocks = from->blocks;
	attr->atime_ns = from->atime_ns;
	attr->mtime_ns = from->mtime_ns;
	attr->ctime_ns = from->ctime_ns;
	attr->version = from->version;
}

enum rfs_err convert_xattr_name(const char *name, ProtobufCBinaryData *field)
{
	size_t bytes = strlen(name);

	session_set_reason("");
	if (bytes > RAFTFS_NAME_MAX)
		return RFS_ERR_NAMETOOLONG;
	if (bytes == 0)
		return RFS_ERR_INVALID;
	field->data = (uint8_t *)name;
	field->len = bytes;
	return RFS_ERR_OK;
}

enum rfs_err convert_name(const char *name, ProtobufCBinaryData *field)
{
	const enum rfs_err err = convert_xattr_name(name, field);

	return err == RFS_ERR_OK && strchr(name, '/') != NULL ? RFS_ERR_INVALID
							      : err;
}

bool convert_time(const char *text, DistributedFs__FileRequest *request)
{
	struct when when;

	if (when_parse(text, &when) != RFS_ERR_OK)
		return false;
	request->at_ns = when.ns;
	request->at_relative = when.relative;
	return true;
}

DistributedFs__FileAttr convert_wanted(const struct raftfs_attr *want)
{
	DistributedFs__FileAttr to = DISTRIBUTED_FS__FILE_ATTR__INIT;

	to.mode = want->mode;
	to.uid = want->uid;
	to.gid = want->gid;
	to.size = want->size;
	to.atime_ns = want->atime_ns;
	to.mtime_ns = want->mtime_ns;
	return to;
}
