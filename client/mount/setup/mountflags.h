/* The options that mount(8) has for every file system, as flags of mount(2).
 *
 * libfuse refuses some of them, and which ones depends on its version. So all
 * are parsed here, and libfuse gets only those that every version takes.
 */
#ifndef RAFTFS_CLIENT_MOUNT_SETUP_MOUNTFLAGS_H
#define RAFTFS_CLIENT_MOUNT_SETUP_MOUNTFLAGS_H

#include <stdbool.h>
#include <sys/mount.h>

#include "client/mount/file/atime.h"

#define MOUNTFLAGS_DEFAULT    ((unsigned long)(MS_NOSUID | MS_NODEV))
#define MOUNTFLAGS_TEXT_BYTES 64u

/* Applies one option to *flags; a later option overrides an earlier one.
 * Returns false if it is not one of mount(8)'s generic options. */
bool mountflags_take(unsigned long *flags, const char *option);

/* Returns true if the option sets or clears a flag of the mount; false for
 * "remount". */
bool mountflags_is_flag(const char *option);

/* Returns the flags that a remount with `wanted` would change on a mount that
 * has the flags `shown`. */
unsigned long mountflags_changed(unsigned long shown, unsigned long wanted);

/* Returns the mount(2) flags for a mount's list of options in
 * /proc/self/mountinfo. */
unsigned long mountflags_shown(const char *options);

/* Writes the flags as an argument for libfuse, such as "-oro,nosuid". */
void mountflags_for_libfuse(unsigned long flags,
			    char text[MOUNTFLAGS_TEXT_BYTES]);

/* After libfuse has mounted, sets the flags that libfuse was not given. Returns
 * false, with errno set, if nosymfollow is among them and could not be set. */
bool mountflags_complete(unsigned long flags, const char *mountpoint);

enum atime_rule mountflags_access_rule(unsigned long flags);

#endif
