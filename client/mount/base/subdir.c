/* Finds the mount's root, and translates its node id. */
#include "client/mount/base/subdir.h"

#include <limits.h>
#include <stdio.h>
#include <linux/fuse.h>
#include <string.h>
#include <sys/stat.h>

#include "client/lib/session.h"

static struct {
	char path[PATH_MAX];
	bool is_whole;
} given;

static uint64_t root = RAFTFS_ROOT_INO;

/* No lookup leads to the root again, so its ticket must stay. */
static void set_root(struct raftfs *fs, uint64_t ticket)
{
	raftfs_set_root(fs, root);
	tickets_pin(&fs->shared->tickets, root, ticket);
}

enum rfs_err subdir_enter(struct raftfs *fs, const char *path)
{
	struct raftfs_attr attr;
	enum rfs_err err = raftfs_walk(fs, path, true, &attr);

	if (err != RFS_ERR_OK)
		return err;
	if (!S_ISDIR(attr.mode))
		return RFS_ERR_NOTDIR;
	root = attr.ino;
	set_root(fs, tickets_get(&fs->shared->tickets, root));
	return RFS_ERR_OK;
}

void subdir_resume(struct raftfs *fs, uint64_t ino)
{
	root = ino;
	set_root(fs, tickets_get(&fs->shared->tickets, root));
}

void subdir_set_path(const char *path, bool is_whole)
{
	snprintf(given.path, sizeof(given.path), "%s",
		 path + strspn(path, "/"));
	given.is_whole = is_whole;
}

void subdir_path(struct raftfs *fs, char *path, size_t bytes)
{
	const char *above = given.is_whole ? "" : session_export_path(fs);

	snprintf(path, bytes, "%s/%s", strcmp(above, "/") == 0 ? "" : above,
		 given.path);
}

void subdir_share(struct raftfs *from, struct raftfs *to)
{
	set_root(to, tickets_get(&from->shared->tickets, root));
}

uint64_t subdir_root(void)
{
	return root;
}

uint64_t subdir_node_id(uint64_t ino)
{
	return ino == root ? FUSE_ROOT_ID : ino;
}

static void translate_at(char *request, size_t bytes, size_t offset)
{
	const uint64_t node_id = FUSE_ROOT_ID;

	if (bytes >= offset + sizeof(root) &&
	    memcmp(request + offset, &node_id, sizeof(node_id)) == 0)
		memcpy(request + offset, &root, sizeof(root));
}

_Static_assert(offsetof(struct fuse_rename_in, newdir) == 0, "rename");
_Static_assert(offsetof(struct fuse_rename2_in, newdir) == 0, "rename2");

/* Only a rename names a second directory. A batch of FORGETs may name the root,
 * but the inode table does not count it. */
void subdir_translate_request(void *request, size_t bytes)
{
	struct fuse_in_header head;

	if (root == FUSE_ROOT_ID || bytes < sizeof(head))
		return;
	memcpy(&head, request, sizeof(head));
	translate_at(request, bytes, offsetof(struct fuse_in_header, nodeid));
	if (head.opcode == FUSE_RENAME || head.opcode == FUSE_RENAME2)
		translate_at(request, bytes, sizeof(head));
}
