/* Remounting: checks the options, then changes the flags between two commits.
 */
#include "client/mount/setup/remount.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/mount/setup/mountctl.h"
#include "client/mount/setup/mountflags.h"

#define AGAIN "; unmount and mount again"

static bool refuse(const char *path, const char *reason, const char *detail)
{
	fprintf(stderr, "raftfs-mount: %s: remount: %s%s\n", path, reason,
		detail);
	return false;
}

static bool ask(const char *path, const struct mountctl_link *link,
		const char *request)
{
	char reply[MOUNTCTL_TEXT_BYTES];

	if (!mountctl_ask(link, request, reply))
		return refuse(path, "the mount's process does not answer", "");
	if (strncmp(reply, MOUNTCTL_FAILED, strlen(MOUNTCTL_FAILED)) == 0)
		return refuse(path, reply + strlen(MOUNTCTL_FAILED), "");
	return true;
}

static bool keeps_settings(const struct mountinfo *info,
			   const struct mountctl_link *link,
			   const char *settings)
{
	char list[MOUNTCTL_TEXT_BYTES];
	char *next = list;

	snprintf(list, sizeof(list), "%s", settings);
	for (const char *option; (option = strsep(&next, ",")) != NULL;)
		if (*option != '\0' &&
		    !mountinfo_lists(link->settings, option) &&
		    !mountinfo_lists(info->options, option))
			return refuse(info->path, option,
				      " cannot be set while mounted" AGAIN);
	return true;
}

static bool allows_flags(const struct mountinfo *info,
			 const struct mountctl_link *link, unsigned long flags)
{
	/* The kernel would ignore it. */
	if ((flags & MS_DIRSYNC) && !mountinfo_lists(info->options, "dirsync"))
		return refuse(info->path,
			      "dirsync cannot be set while mounted" AGAIN, "");
	if ((flags & MS_RDONLY) && mountinfo_lists(link->settings, "inotify"))
		return refuse(info->path, "ro cannot be combined with inotify",
			      "");
	return true;
}

static bool set_flags(const char *path, unsigned long flags)
{
	if (mount(NULL, path, NULL, flags, NULL) == 0)
		return true;
	if (errno == EBUSY)
		return refuse(path, "files are open for writing; see fuser -vm",
			      "");
	return refuse(path, strerror(errno),
		      errno == EPERM ? "; only root can remount" : "");
}

/* The kernel keeps the rule for access times if the flags name none. */
static bool tell_flags(const char *path, const struct mountctl_link *link)
{
	char request[MOUNTCTL_TEXT_BYTES];
	struct mountinfo now;

	if (!mountinfo_find(path, &now))
		return refuse(path, "unmounted meanwhile", "");
	snprintf(request, sizeof(request), MOUNTCTL_FLAGS "%lu",
		 mountflags_shown(now.options));
	return ask(path, link, request);
}

/* The first commit leaves the mount as it is if no node answers. The second one
 * is for what programs did in between. */
static bool change(const char *path, const struct mountctl_link *link,
		   unsigned long flags)
{
	const bool commits = (flags & MS_RDONLY) != 0;

	return (!commits || ask(path, link, MOUNTCTL_COMMIT)) &&
	       set_flags(path, flags) && tell_flags(path, link) &&
	       (!commits || ask(path, link, MOUNTCTL_COMMIT));
}

int remount_run(const char *mountpoint, unsigned long flags,
		const char *settings)
{
	struct mountinfo info;
	struct mountctl_link link;
	bool done;

	if (!mountinfo_find(mountpoint, &info)) {
		done = refuse(mountpoint, "not a mount of raftfs", "");
	} else if (mountctl_connect(&info, &link) != MOUNTCTL_ANSWERS) {
		done = refuse(info.path,
			      "cannot reach the mount's process: it is dead, "
			      "older, or another user's",
			      AGAIN);
	} else {
		done = keeps_settings(&info, &link, settings) &&
		       allows_flags(&info, &link, flags) &&
		       change(info.path, &link, flags);
		close(link.fd);
	}
	return done ? EXIT_SUCCESS : EXIT_FAILURE;
}
