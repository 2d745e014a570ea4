/* The table of FUSE operations. */
#include "client/mount/mount.h"

#include <string.h>

/* The only ioctl is that of the broker. A request that an earlier process has
 * left may have taken effect, so it must not get ENOKEY. */
static void serve_ioctl(fuse_req_t req, fuse_ino_t ino, unsigned int command,
			void *address, struct fuse_file_info *fi,
			unsigned int flags, const void *in, size_t in_bytes,
			size_t out_bytes)
{
	const struct request_info *request = mount_request(req);
	struct broker_packet packet;
	size_t bytes = 0;
	int eno = ENOSYS;

	(void)ino;
	(void)address;
	(void)fi;
	(void)flags;
	if (command == BROKER_IOCTL && in_bytes == sizeof(packet) &&
	    out_bytes == sizeof(packet)) {
		memcpy(&packet, in, sizeof(packet));
		eno = requests_was_unanswered(request->id)
			      ? EIO
			      : broker_serve(&mount_of(req)->broker,
					     &request->caller, &packet, &bytes);
	}
	if (eno == 0)
		fuse_reply_ioctl(req, 0, &packet, bytes);
	else
		fuse_reply_err(req, eno);
}

const struct fuse_lowlevel_ops mount_ops = {
	.init = mount_init,
	.destroy = mount_destroy,
	.lookup = names_lookup,
	.access = remotemount_access,
	.getattr = attr_getattr,
	.setattr = attr_setattr,
	.readlink = names_readlink,
	.mknod = names_mknod,
	.mkdir = names_mkdir,
	.unlink = names_unlink,
	.rmdir = names_rmdir,
	.symlink = names_symlink,
	.rename = names_rename,
	.link = names_link,
	.open = data_open,
	.read = data_read,
	.write = data_write,
	.flush = data_flush,
	.release = data_release,
	.fsync = data_fsync,
	.opendir = dir_open,
	.readdir = dir_read,
	.readdirplus = dir_readplus,
	.releasedir = dir_release,
	.fsyncdir = dir_fsync,
	.statfs = attr_statfs,
	.setxattr = xattr_set,
	.getxattr = xattr_get,
	.listxattr = xattr_list,
	.removexattr = xattr_remove,
	.create = data_create,
#if FUSE_VERSION >= FUSE_MAKE_VERSION(3, 17)
	.tmpfile = data_tmpfile,
#endif
	.fallocate = data_fallocate,
	.lseek = ranges_seek,
	.copy_file_range = ranges_copy,
	.forget = attr_forget,
	.forget_multi = attr_forget_multi,
	.getlk = lockops_getlk,
	.setlk = lockops_setlk,
	.flock = lockops_flock,
	.ioctl = serve_ioctl,
};
