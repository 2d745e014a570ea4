/* Lets the restore script use the check of common/reach.h. It has the saved
 * permissions of each path as text, and calls this program with them:
 *
 *	raftfs-mount --reach put|renew|set PATH WAY
 *
 *	put	succeeds if the saved file at PATH would be exposed to nobody
 *	renew	succeeds if the saved permissions would not open the directory
 *		at PATH wider
 *	set	gives PATH its saved mode and ACL, or narrower ones if it has
 *		another group
 *
 * PATH is "./DIR/NAME" in the working directory, which is the mount point. WAY
 * has one gate for each of these components, with slashes between them. A gate
 * is "UID:GID:MODE:ACL", with the mode in octal and the ACL in hexadecimal. If
 * the mount did not know the permissions, it is "i" and the inode's number.
 *
 * Saved scripts outlive upgrades, so later releases must accept these forms.
 */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_UNSENT_REACH_H
#define RAFTFS_CLIENT_MOUNT_FILE_UNSENT_REACH_H

#include "client/mount/file/unsent_tree.h"

/* Prints the WAY of a name. It needs no quoting in a shell. */
void unsent_reach_print(FILE *out, const struct unsent_name *name);

/* argv[0] is "--reach". Returns 0 for yes, 1 for no or after an error, and 2
 * for a wrong usage. It prints only errors. */
int unsent_reach_main(int argc, char **argv);

#endif
