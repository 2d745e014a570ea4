/* The command line of a mount. */
#ifndef RAFTFS_CLIENT_MOUNT_SETUP_OPTIONS_H
#define RAFTFS_CLIENT_MOUNT_SETUP_OPTIONS_H

#include <fuse3/fuse_opt.h>
#include <stdbool.h>
#include <stdint.h>

#include "client/mount/setup/hostsource.h"
#include "client/lib/mountctl.h"

#define EXIT_USAGE	 2
#define EXIT_UNREACHABLE 4

/* The line of --version has the release between these two texts. They must not
 * change, because the next release looks for them in this program's file. */
#define OPTIONS_BEFORE_RELEASE "raftfs-mount "
#define OPTIONS_AFTER_RELEASE  ", libfuse "

struct options {
	/* The argument for raftfs_open(); valid after read_source(). */
	char *where;
	/* The mount's source as the user typed it, if it has the form
	 * HOSTS:/DIR; otherwise NULL. */
	char *typed;
	/* The configuration file for a source of the form HOSTS:/DIR. */
	char *config;
	char *mountpoint; /* canonical after mountpoint_find() */
	char *timeout;
	char *session;
	char *cache;
	char *commit;
	/* The subdirectory to mount; NULL to mount the client's whole tree. */
	char *subdir;
	char *attr_timeout;
	char *fsname, *subtype, *max_read; /* these are passed to libfuse too */
	int foreground;
	int help;
	int version;
	int debug;
	int inotify;
	int sync_dio;
	int window;
	int lease; /* 1: lease; -1: nolease; 0: neither was given */
	int hard;  /* 1: hard; -1: soft; 0: neither was given */
	int fast;  /* -o fast turns `lease` and `commit` on by default */
	int nosuspend;
	int exclusive;
	int wait;	     /* wait for a node that is still starting */
	unsigned long flags; /* the flags for mount(2) */
	/* At least one option has set or cleared a bit of `flags`. */
	bool names_flags;
	char *others; /* options for libfuse, with commas between */

	struct fuse_args args; /* for libfuse */

	/* The values parsed from the strings above. */
	int64_t timeout_ns;
	/* The user gave timeout=0. timeout_ns then has the default value. */
	bool is_timeout_zero;
	int64_t session_ns; /* 0 to use the cluster's session_timeout */
	uint64_t cache_bytes;
	int64_t commit_ns;
	double attr_timeout_s;
	struct hostsource source; /* parsed from `typed` */
};

/* Returns false if the program must exit with *status; the reason has been
 * printed. Call options_free() in any case. */
RFS_MUST_USE bool options_parse(int argc, char **argv, struct options *options,
				int *status);
void options_free(struct options *options);

/* Returns false, and prints why, if a new mount with these values would fail
 * later. A running mount is not checked, so that it can still be upgraded. */
RFS_MUST_USE bool options_suit_new_mount(const struct options *options);

/* Writes the text that /proc/mounts shows as the mount's source. `mount -a`
 * compares it with the source in fstab. */
void options_name_source(const struct options *options, char text[PATH_MAX]);

/* Completes options->args, once the source is known. Returns false if memory
 * runs out. */
RFS_MUST_USE bool options_add_defaults(struct options *options, bool anonymous);

/* Writes the options that a remount cannot change, each in a canonical
 * spelling. With `all`, it includes those that were not given. */
void options_list_settings(const struct options *options, bool all,
			   char text[MOUNTCTL_TEXT_BYTES]);

#endif
