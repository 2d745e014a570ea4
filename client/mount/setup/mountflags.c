/* A table of the options in "Filesystem-independent mount options" of mount(8).
 */
#include "client/mount/setup/mountflags.h"

#include <stdio.h>
#include <string.h>

#include "client/lib/mountinfo.h"

#define ATIME_MODES (MS_NOATIME | MS_RELATIME | MS_STRICTATIME)
#define NOT_LIBFUSE (MS_NODIRATIME | MS_STRICTATIME | MS_NOSYMFOLLOW)
#define COUNT(a)    (sizeof(a) / sizeof((a)[0]))

static const struct {
	const char *name;
	unsigned long clears;
	unsigned long sets;
} table[] = {
	{"ro", 0, MS_RDONLY},
	{"rw", MS_RDONLY, 0},
	{"nosuid", 0, MS_NOSUID},
	{"suid", MS_NOSUID, 0},
	{"nodev", 0, MS_NODEV},
	{"dev", MS_NODEV, 0},
	{"noexec", 0, MS_NOEXEC},
	{"exec", MS_NOEXEC, 0},
	{"sync", 0, MS_SYNCHRONOUS},
	{"async", MS_SYNCHRONOUS, 0},
	{"dirsync", 0, MS_DIRSYNC},
	{"nosymfollow", 0, MS_NOSYMFOLLOW},
	{"symfollow", MS_NOSYMFOLLOW, 0},
	{"noatime", ATIME_MODES, MS_NOATIME},
	{"relatime", ATIME_MODES, MS_RELATIME},
	{"strictatime", ATIME_MODES, MS_STRICTATIME},
	{"atime", MS_NOATIME, MS_RELATIME},
	{"nostrictatime", MS_STRICTATIME, MS_RELATIME},
	{"nodiratime", 0, MS_NODIRATIME},
	{"diratime", MS_NODIRATIME, MS_RELATIME},
	{"remount", 0, MS_REMOUNT},
};

/* They are for mount(8) and systemd, are always so, or mean nothing to FUSE. */
static const char *const without_effect[] = {
	"",	    "defaults",	  "auto",	"noauto",   "nofail",
	"user",	    "nouser",	  "users",	"nousers",  "owner",
	"noowner",  "group",	  "nogroup",	"acl",	    "user_xattr",
	"lazytime", "nolazytime", "norelatime", "iversion", "noiversion",
	"mand",	    "nomand",	  "silent",	"loud",
};
static const char *const prefixes_without_effect[] = {
	"x-", "X-", "comment=", "user=", "helper=", "uhelper=",
};

bool mountflags_take(unsigned long *flags, const char *option)
{
	for (size_t i = 0; i < COUNT(table); i++) {
		if (strcmp(option, table[i].name) != 0)
			continue;
		*flags = (*flags & ~table[i].clears) | table[i].sets;
		return true;
	}
	for (size_t i = 0; i < COUNT(without_effect); i++)
		if (strcmp(option, without_effect[i]) == 0)
			return true;
	for (size_t i = 0; i < COUNT(prefixes_without_effect); i++)
		if (strncmp(option, prefixes_without_effect[i],
			    strlen(prefixes_without_effect[i])) == 0)
			return true;
	return false;
}

bool mountflags_is_flag(const char *option)
{
	for (size_t i = 0; i < COUNT(table); i++)
		if (strcmp(option, table[i].name) == 0)
			return table[i].sets != MS_REMOUNT;
	return false;
}

/* The kernel keeps dirsync, and the rule for access times unless one is named.
 */
unsigned long mountflags_changed(unsigned long shown, unsigned long wanted)
{
	const unsigned long atime = ATIME_MODES | MS_NODIRATIME;

	if (!(wanted & atime))
		wanted |= shown & atime;
	if (!(wanted & ATIME_MODES))
		wanted |= MS_RELATIME;
	return (shown ^ wanted) & ~(unsigned long)(MS_REMOUNT | MS_DIRSYNC);
}

unsigned long mountflags_shown(const char *options)
{
	unsigned long flags = 0;

	for (size_t i = 0; i < COUNT(table); i++)
		if (mountinfo_lists(options, table[i].name))
			flags |= table[i].sets;
	/* The kernel has no word for it. */
	return flags & ATIME_MODES ? flags : flags | MS_STRICTATIME;
}

void mountflags_for_libfuse(unsigned long flags,
			    char text[MOUNTFLAGS_TEXT_BYTES])
{
	snprintf(text, MOUNTFLAGS_TEXT_BYTES, "-o%s%s%s%s%s%s%s",
		 flags & MS_RDONLY ? "ro" : "rw",
		 flags & MS_NOSUID ? ",nosuid" : ",suid",
		 flags & MS_NODEV ? ",nodev" : ",dev",
		 flags & MS_NOEXEC ? ",noexec" : "",
		 flags & MS_SYNCHRONOUS ? ",sync" : "",
		 flags & MS_DIRSYNC ? ",dirsync" : "",
		 flags & MS_NOATIME ? ",noatime" : "");
}

/* Only root may. Access times work without it, because the process sets them.
 * With MS_BIND the kernel sends no request, which nobody would answer yet. */
bool mountflags_complete(unsigned long flags, const char *mountpoint)
{
	return !(flags & NOT_LIBFUSE) ||
	       mount(NULL, mountpoint, NULL, MS_REMOUNT | MS_BIND | flags,
		     NULL) == 0 ||
	       !(flags & MS_NOSYMFOLLOW);
}

enum atime_rule mountflags_access_rule(unsigned long flags)
{
	if (flags & (MS_RDONLY | MS_NOATIME))
		return ATIME_NEVER;
	if (flags & MS_STRICTATIME)
		return flags & MS_NODIRATIME ? ATIME_FILES_ALWAYS
					     : ATIME_ALWAYS;
	return flags & MS_NODIRATIME ? ATIME_FILES : ATIME_RELATIVE;
}
