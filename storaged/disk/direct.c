/* Staging buffers, and one write with O_DIRECT. */
#include "storaged/disk/direct.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/statfs.h>
#include <unistd.h>

static uint8_t *take_stage(struct direct *direct)
{
	uint8_t *stage = NULL;

	for (int i = 0; i < DIRECT_KEPT && !stage; i++)
		stage = atomic_exchange(&direct->kept[i], NULL);
	if (stage)
		return stage;
	stage = aligned_alloc(DIRECT_MAX_BYTES, DIRECT_MAX_BYTES);
	if (stage)
		(void)madvise(stage, DIRECT_MAX_BYTES, MADV_HUGEPAGE);
	return stage;
}

static void give_stage(struct direct *direct, uint8_t *stage)
{
	for (int i = 0; i < DIRECT_KEPT && stage; i++)
		stage = atomic_exchange(&direct->kept[i], stage);
	free(stage);
}

/* Btrfs compresses only what passes the page cache. A remount or a property
 * can turn compression on at any time, so no write is direct there. */
void direct_init(struct direct *direct, int dir_fd)
{
	struct statfs fs;

	*direct = (struct direct){.is_unwanted = fstatfs(dir_fd, &fs) == 0 &&
						 (uint32_t)fs.f_type ==
							 BTRFS_SUPER_MAGIC};
}

void direct_fini(struct direct *direct)
{
	for (int i = 0; i < DIRECT_KEPT; i++)
		free(atomic_exchange(&direct->kept[i], NULL));
}

/* A file system refuses the flag, or a write that is not aligned to its blocks,
 * with EINVAL. The rest of a short write need not be aligned either. */
static enum rfs_err write_staged(int fd, const uint8_t *stage, size_t bytes,
				 uint64_t offset)
{
	const int flags = fcntl(fd, F_GETFL);

	if (flags < 0 || fcntl(fd, F_SETFL, flags | O_DIRECT) != 0)
		return RFS_ERR_NOTSUP;
	const ssize_t written = pwrite(fd, stage, bytes, (off_t)offset);
	const int eno = errno;

	if (fcntl(fd, F_SETFL, flags) != 0)
		return RFS_ERR_IO;
	if (written < 0 && eno != EINVAL && eno != EINTR)
		return rfs_err_from_errno(eno);
	return written == (ssize_t)bytes ? RFS_ERR_OK : RFS_ERR_NOTSUP;
}

enum rfs_err direct_write(struct direct *direct, int fd, struct bytes head,
			  struct bytes body, uint64_t offset)
{
	const size_t bytes = head.bytes + body.bytes;

	if (direct->is_unwanted || bytes < DIRECT_MIN_BYTES ||
	    bytes > DIRECT_MAX_BYTES || bytes % DIRECT_ALIGN_BYTES != 0)
		return RFS_ERR_NOTSUP;
	uint8_t *stage = take_stage(direct);

	if (!stage)
		return RFS_ERR_NOTSUP;
	memcpy(stage, head.data, head.bytes);
	memcpy(stage + head.bytes, body.data, body.bytes);
	const enum rfs_err err = write_staged(fd, stage, bytes, offset);

	give_stage(direct, stage);
	return err;
}
