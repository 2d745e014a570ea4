/* Sets the modules of a mount up, and connects them. */
#include "client/mount/modules.h"

void modules_init_tables(struct mount *mount)
{
	inodes_init(&mount->inodes);
	files_init(&mount->files, &mount->inodes);
	data_init(mount);
	chunk_fds_init(&mount->chunk_fds);
}

void modules_init(struct mount *mount, size_t cache_bytes, int64_t commit_ns)
{
	cache_init(&mount->cache, mount->fs, cache_bytes);
	recall_listener_init(&mount->recalls, mount->fs);
	deleg_init(&mount->deleg, &mount->cache, &mount->files, &mount->recalls,
		   commit_ns);
	overlay_init(&mount->overlay, mount->fs, &mount->files,
		     &mount->recalls);
	lockops_init(mount);
	roll_call_init(&mount->roll_call, &mount->locks, &mount->files);
	stop_reports_init(&mount->stop_reports, mount->fs, &mount->files);
	atime_init(&mount->atime, &mount->cache, &mount->files);
	mount->files.stops_mount = commit_ns != 0;
	mount->files.forget_pages = data_forget_pages;
	mount->files.forget_ctx = mount;
	mount->deleg.inodes = &mount->inodes;
}
