/* The options that mount(8) has for every file system, as flags of mount(2).
 *
 * libfuse refuses some of them, and each version others. So all are read here,
 * and libfuse gets only those that every version takes. */
#ifndef RAFTFS_CLIENT_MOUNT_SETUP_MOUNTFLAGS_H
#define RAFTFS_CLIENT_MOUNT_SETUP_MOUNTFLAGS_H

#include <stdbool.h>
#include <sys/mount.h>

#include "client/mount/file/atime.h"

#define MOUNTFLAGS_DEFAULT    ((unsigned long)(MS_NOSUID | MS_NODEV))
#define MOUNTFLAGS_TEXT_BYTES 64u

/* Apply one option to *flags; the last one counts. False: it is not generic. */
bool mountflags_take(unsigned long *flags, const char *option);

/* Does the option choose a flag of the mount? "remount" does not. */
bool mountflags_is_flag(const char *option);

/* The flags that a remount with `wanted` would change. */
unsigned long mountflags_changed(unsigned long shown, unsigned long wanted);

/* The flags of a list of options, as mountinfo.h gives it. */
unsigned long mountflags_shown(const char *options);

/* "-oro,nosuid,...". */
void mountflags_for_libfuse(unsigned long flags,
			    char text[MOUNTFLAGS_TEXT_BYTES]);

/* After libfuse has mounted: set the flags that it was not given. False:
 * nosymfollow is among them and could not be set; errno says why. */
bool mountflags_complete(unsigned long flags, const char *mountpoint);

enum atime_rule mountflags_access_rule(unsigned long flags);

#endif
