/* Merges changes of attributes; the latest value of each counts. */
#include "client/mount/file/lateattr.h"

#include <sys/stat.h>

#define MAY_WAIT                                                               \
	(RAFTFS_SET_MODE | RAFTFS_SET_UID | RAFTFS_SET_GID |                   \
	 RAFTFS_SET_ATIME | RAFTFS_SET_MTIME)

void lateattr_apply(const struct change_set *late, struct raftfs_attr *attr)
{
	if (late->set & RAFTFS_SET_MODE)
		attr->mode =
			(attr->mode & S_IFMT) | (late->want.mode & ALLPERMS);
	if (late->set & RAFTFS_SET_UID)
		attr->uid = late->want.uid;
	if (late->set & RAFTFS_SET_GID)
		attr->gid = late->want.gid;
	if (late->set & RAFTFS_SET_ATIME)
		attr->atime_ns = late->want.atime_ns;
	if (late->set & RAFTFS_SET_MTIME)
		attr->mtime_ns = late->want.mtime_ns;
}

bool lateattr_add(struct change_set *late, const struct change_set *change,
		  const struct raftfs_attr *stored)
{
	struct raftfs_attr after = *stored;

	lateattr_apply(change, &after);
	/* A later chown would clear the set-id bits. */
	if (change->set == 0 || (change->set & ~(uint32_t)MAY_WAIT) ||
	    ((stored->mode | after.mode) & (S_ISUID | S_ISGID)))
		return false;
	if (late->set != 0 && (late->who.uid != change->who.uid ||
			       late->who.gid != change->who.gid))
		return false;
	lateattr_apply(change, &late->want);
	late->who = change->who;
	late->set |= change->set;
	return true;
}
