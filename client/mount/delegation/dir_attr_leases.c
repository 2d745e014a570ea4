/* Marks directories whose attributes the kernel has, and revokes them. */
#include "client/mount/delegation/dir_attr_leases.h"

/* Returns whether it was lent before. */
static bool mark(const struct dir_attr_leases *lent, uint64_t ino, bool is_lent)
{
	struct inodes_entry *entry = inodes_lock_dir(lent->inodes, ino);

	if (entry == NULL)
		return false;
	const bool was_lent = entry->dir.lent;

	entry->dir.lent = is_lent;
	entry->dir.may_renew = is_lent;
	inodes_unlock(lent->inodes, entry);
	return was_lent;
}

static struct inodes_dir look(const struct dir_attr_leases *lent, uint64_t ino)
{
	struct inodes_entry *entry = inodes_lock_dir(lent->inodes, ino);
	struct inodes_dir dir = {.lent = false};

	if (entry != NULL) {
		dir = entry->dir;
		inodes_unlock(lent->inodes, entry);
	}
	return dir;
}

static void take_back(const struct dir_attr_leases *lent, uint64_t ino)
{
	if (mark(lent, ino, false))
		lent->drop(lent->ctx, ino);
}

void dir_attr_leases_lend(struct dir_attr_leases *lent, uint64_t ino)
{
	if (lent->count == DIR_ATTR_LEASES_MAX && !look(lent, ino).lent)
		dir_attr_leases_take_back(lent);
	if (!mark(lent, ino, true))
		lent->inos[lent->count++] = ino;
}

bool dir_attr_leases_may_renew(const struct dir_attr_leases *lent, uint64_t ino)
{
	return look(lent, ino).may_renew;
}

void dir_attr_leases_changed(const struct dir_attr_leases *lent, uint64_t ino)
{
	if (look(lent, ino).lent)
		lent->drop(lent->ctx, ino);
}

void dir_attr_leases_take_back(struct dir_attr_leases *lent)
{
	while (lent->count > 0)
		take_back(lent, lent->inos[--lent->count]);
}
