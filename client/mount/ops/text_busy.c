/* Finds a request's use of an executable file, and begins that use. */
#include "client/mount/ops/text_busy.h"

#include <fcntl.h>

enum program_use text_busy_use_of(struct mount *mount, uint64_t ino, int flags)
{
	const bool only_reads =
		(flags & O_ACCMODE) == O_RDONLY && !(flags & O_TRUNC);

	return program_use_of(
		ino, flags,
		!only_reads &&
			page_cache_belief(&mount->pages, ino).is_executable);
}

bool text_busy_begin(fuse_req_t req, uint64_t ino, enum program_use use)
{
	if (use == PROGRAM_UNUSED)
		return true;
	struct mount *mount = mount_of(req);
	struct raftfs fs = mount_fs(req);

	return programs_begin(&mount->programs, &fs, ino, use,
			      deleg_is_unsent(&mount->deleg, ino));
}
