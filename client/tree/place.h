/* Resolves a path to open handles of the file and its directory, on this host
 * or in the cluster (STORAGE.md, C1).
 *
 * A path is resolved one name at a time. A symbolic link is followed only if no
 * other user could have put it there. For that, link and directory must belong
 * to the caller or to root. The directory must also be sticky, or not writable
 * by others.
 */
#ifndef RAFTFS_CLIENT_TREE_PLACE_H
#define RAFTFS_CLIENT_TREE_PLACE_H

#include "client/tree/handle.h"

/* The treatment of a symbolic link at the end of the path. */
enum place_link {
	PLACE_FOLLOW,
	PLACE_FOLLOW_SLASH, /* follow it if a slash follows */
	PLACE_KEEP,
};

struct place {
	/* The parent directory and the last name. `dir` is not open, and `name`
	 * is "", if the path ends with no name: "/", ".", "..", or a link of
	 * /proc. */
	struct handle dir;
	char name[RAFTFS_NAME_MAX + 1];
	/* Opened with HANDLE_LOOK; not open if the name does not exist. */
	struct handle file;
	bool wants_dir; /* the path ends with a slash */
};

/* Resolves a path in the cluster, or on this host if fs is NULL. The path's
 * last name need not exist; all others must. A symbolic link that is followed
 * must have an existing target. Returns ACCESS for a link that is unsafe to
 * follow. After an error place_close() is allowed, but not needed.
 * handle_take_cause() explains errors. */
RFS_MUST_USE enum rfs_err place_open(struct raftfs *fs, const char *path,
				     enum place_link last, struct place *place);

/* Closes the two handles. That is not necessary for a path in the cluster,
 * whose handles hold no resources. */
void place_close(struct place *place);

/* Whether no user but root and `owner` can change the names in dir. */
bool place_is_private(const struct handle *dir, uint32_t owner);

/* Whether dir is `top` or lies below it. */
bool place_lies_in(const struct handle *dir, const struct handle *top);

/* Creates a directory and opens it, or opens the directory that already has the
 * name. Returns NOTDIR if anything else has the name, even a link to a
 * directory. *is_new says whether it was created; is_new may be NULL. */
RFS_MUST_USE enum rfs_err place_make_dir(const struct handle *parent,
					 const char *name,
					 const struct raftfs_new *as,
					 struct handle *dir, bool *is_new);

/* Finds the destination as mv(1) and ln(1) do: the last name of `from` inside
 * `to` if `to` is a directory, and otherwise `to` itself. */
RFS_MUST_USE enum rfs_err place_find(struct raftfs *fs, const char *from,
				     const char *to, uint64_t *parent,
				     char name[RAFTFS_NAME_MAX + 1]);

/* Fails with NOENT or NOTDIR unless path is a directory. */
RFS_MUST_USE enum rfs_err place_must_be_dir(struct raftfs *fs,
					    const char *path);

/* Copies the last component of a path, without trailing slashes, to `name`,
 * which has RAFTFS_NAME_MAX + 1 bytes. Returns false if the path ends with no
 * name ("/", ".", ".."). */
bool place_base_name(const char *path, char *name);

#endif
