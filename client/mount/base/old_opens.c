/* Refuses the requests of old descriptions, and keeps their files' generations.
 */
#include "client/mount/base/old_opens.h"

#include <errno.h>
#include <linux/fuse.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "client/mount/base/opens.h"
#include "common/check.h"
#include "common/table.h"

struct old_inode {
	struct table_link in_table;
	uint64_t ino;
	struct mountstate_generation *saved;
};

static struct {
	pthread_mutex_t lock;
	struct table inodes;
	_Atomic size_t count; /* of the table */
	bool keeps_names;
} old = {.lock = PTHREAD_MUTEX_INITIALIZER};

/* --- the table --- */

static struct old_inode *add(uint64_t ino, struct mountstate_generation *saved)
{
	struct old_inode *inode = calloc(1, sizeof(*inode));

	CHECK(inode != NULL && saved != NULL);
	saved->ino = ino;
	inode->ino = ino;
	inode->saved = saved;
	CHECK(table_add(&old.inodes, inode, &inode->in_table, &inode->ino));
	old.count++;
	return inode;
}

static struct mountstate_generation *find_or_add(uint64_t ino)
{
	const struct old_inode *inode = table_find(&old.inodes, ino);

	if (inode == NULL)
		inode = add(ino, mountstate_take(MOUNTSTATE_GENERATION));
	return inode->saved;
}

void old_opens_resume(bool keeps_names)
{
	struct mountstate_generation *record;

	old.keeps_names = keeps_names;
	mountstate_for_each (MOUNTSTATE_GENERATION, record)
		(void)add(record->ino, record);
}

bool old_opens_have_room(void)
{
	const struct mountstate_file *file;
	const struct mountstate_inode *inode;
	size_t count = old.count;

	mountstate_for_each (MOUNTSTATE_FILE, file)
		count++;
	mountstate_for_each (MOUNTSTATE_INODE, inode)
		count += inode->is_dir == MOUNTSTATE_REMOVED_DIR;
	return count <= MOUNTSTATE_GENERATIONS_MAX;
}

/* A crash can leave a count too high, which only costs a generation. */
void old_opens_take_all(void)
{
	struct mountstate_open *open;
	struct mountstate_inode *inode;

	mountstate->head.last_old_handle = opens_last_handle();
	mountstate_for_each (MOUNTSTATE_OPEN, open) {
		if (!open->is_dir)
			find_or_add(open->ino)->old_count++;
		mountstate_give(MOUNTSTATE_OPEN, open);
	}
	mountstate_for_each (MOUNTSTATE_INODE, inode) {
		if (inode->is_dir != MOUNTSTATE_REMOVED_DIR)
			continue;
		find_or_add(inode->ino)->is_removed_dir = true;
		inode->is_dir = true;
	}
}

/* Each further store is harmless if a crash omits it. */
uint32_t old_opens_generation(uint64_t ino)
{
	uint32_t generation = 0;

	if (old.count == 0)
		return 0;
	pthread_mutex_lock(&old.lock);
	const struct old_inode *inode = table_find(&old.inodes, ino);

	if (inode != NULL) {
		struct mountstate_generation *saved = inode->saved;

		if (saved->old_count > 0 || saved->is_removed_dir) {
			saved->generation++;
			saved->last_earlier_handle =
				mountstate->head.last_old_handle;
			saved->old_count = 0;
			saved->is_removed_dir = false;
		}
		generation = saved->generation;
	}
	pthread_mutex_unlock(&old.lock);
	return generation;
}

/* --- requests --- */

struct request {
	struct fuse_in_header head;
	union {
		uint64_t handle; /* most arguments begin with it */
		struct fuse_getattr_in getattr;
		struct fuse_setattr_in setattr;
		struct fuse_copy_file_range_in copy;
		struct fuse_link_in link;
	};
};

static struct request parse(const void *bytes, size_t count)
{
	struct request request = {.head.len = 0};

	memcpy(&request, bytes,
	       count < sizeof(request) ? count : sizeof(request));
	return request;
}

static bool is_old(uint64_t handle)
{
	return handle != 0 && handle <= mountstate->head.last_old_handle;
}

static bool names_old_handle(const struct request *request)
{
	switch (request->head.opcode) {
	case FUSE_GETATTR:
		return (request->getattr.getattr_flags & FUSE_GETATTR_FH) &&
		       is_old(request->getattr.fh);
	case FUSE_SETATTR:
		return (request->setattr.valid & FATTR_FH) &&
		       is_old(request->setattr.fh);
	case FUSE_COPY_FILE_RANGE:
		return is_old(request->copy.fh_in) ||
		       is_old(request->copy.fh_out);
	case FUSE_FALLOCATE:
	case FUSE_FLUSH:
	case FUSE_FSYNC:
	case FUSE_FSYNCDIR:
	case FUSE_GETLK:
	case FUSE_IOCTL:
	case FUSE_LSEEK:
	case FUSE_READ:
	case FUSE_READDIR:
	case FUSE_READDIRPLUS:
	case FUSE_RELEASE:
	case FUSE_RELEASEDIR:
	case FUSE_SETLK:
	case FUSE_SETLKW:
	case FUSE_WRITE:
		return is_old(request->handle);
	default:
		return false;
	}
}

/* Does the kernel's inode still belong to old descriptions? */
static bool names_old_inode(const struct request *request)
{
	const uint32_t opcode = request->head.opcode;

	if (old.count == 0 || opcode == FUSE_FORGET ||
	    opcode == FUSE_NOTIFY_REPLY)
		return false;
	pthread_mutex_lock(&old.lock);
	const struct old_inode *inode = table_find(
		&old.inodes, opcode == FUSE_LINK ? request->link.oldnodeid
						 : request->head.nodeid);
	const bool is_held = inode != NULL && inode->saved->old_count > 0;

	pthread_mutex_unlock(&old.lock);
	return is_held;
}

/* After ESTALE the kernel looks a path up again. */
int old_opens_refusal(const void *bytes, size_t count)
{
	if (mountstate->head.last_old_handle == 0)
		return 0;
	const struct request request = parse(bytes, count);

	if (names_old_handle(&request))
		return EIO;
	if (!names_old_inode(&request))
		return 0;
	return old.keeps_names || request.head.opcode == FUSE_OPEN ? ESTALE
								   : EIO;
}

void old_opens_refused(const void *bytes, size_t count)
{
	const struct request request = parse(bytes, count);

	if (request.head.opcode != FUSE_RELEASE)
		return;
	pthread_mutex_lock(&old.lock);
	struct old_inode *inode = table_find(&old.inodes, request.head.nodeid);

	if (inode != NULL && inode->saved->old_count > 0 &&
	    request.handle > inode->saved->last_earlier_handle &&
	    --inode->saved->old_count == 0 && inode->saved->generation == 0) {
		table_remove(&old.inodes, inode);
		old.count--;
		mountstate_give(MOUNTSTATE_GENERATION, inode->saved);
		free(inode);
	}
	pthread_mutex_unlock(&old.lock);
}
