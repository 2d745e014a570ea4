/* Reads the table with libmount. */
#include "common/os/mounts.h"

#include <libmount/libmount.h>
#include <string.h>

bool mounts_open(struct mounts *mounts, const char *file)
{
	*mounts = (struct mounts){mnt_new_table_from_file(file),
				  mnt_new_iter(MNT_ITER_FORWARD)};
	if (mounts->table == NULL || mounts->place == NULL)
		mounts_close(mounts);
	return mounts->table != NULL;
}

static const char *or_empty(const char *text)
{
	return text != NULL ? text : "";
}

bool mounts_next(struct mounts *mounts, struct mounts_entry *entry)
{
	struct libmnt_fs *fs;

	if (mounts->table == NULL ||
	    mnt_table_next_fs(mounts->table, mounts->place, &fs) != 0)
		return false;
	*entry = (struct mounts_entry){
		.device = mnt_fs_get_devno(fs),
		.root = or_empty(mnt_fs_get_root(fs)),
		.path = or_empty(mnt_fs_get_target(fs)),
		.flags = or_empty(mnt_fs_get_vfs_options(fs)),
		.type = or_empty(mnt_fs_get_fstype(fs)),
		.source = or_empty(mnt_fs_get_source(fs)),
		.options = or_empty(mnt_fs_get_fs_options(fs)),
	};
	return true;
}

bool mounts_is_raftfs(const struct mounts_entry *entry)
{
	return strcmp(entry->type, MOUNTS_RAFTFS) == 0 ||
	       strcmp(entry->type, MOUNTS_RAFTFS_BLOCK) == 0;
}

/* The first entry of a device carries the mark. */
bool mounts_is_new_device(struct mounts *mounts,
			  const struct mounts_entry *entry)
{
	struct libmnt_fs *first = mnt_table_find_devno(
		mounts->table, entry->device, MNT_ITER_FORWARD);

	return mnt_fs_get_userdata(first) == NULL &&
	       mnt_fs_set_userdata(first, first) == 0;
}

void mounts_close(struct mounts *mounts)
{
	mnt_unref_table(mounts->table);
	mnt_free_iter(mounts->place);
	*mounts = (struct mounts){NULL, NULL};
}
