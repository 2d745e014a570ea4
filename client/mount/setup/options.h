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

struct options {
	char *where;	  /* for raftfs_open(), after read_source() */
	char *typed;	  /* a source that names hosts; else NULL */
	char *config;	  /* for such a source */
	char *mountpoint; /* canonical after mountpoint_find() */
	char *timeout;
	char *session;
	char *cache;
	char *commit;
	char *subdir; /* NULL: the root that the connection sees */
	char *attr_timeout;
	char *fsname, *subtype, *max_read; /* libfuse gets them too */
	int foreground;
	int help;
	int version;
	int debug;
	int inotify;
	int sync_dio;
	int lease; /* 1: lease; -1: nolease; 0: neither was given */
	int hard;  /* 1: hard; -1: soft; 0: neither was given */
	int fast;  /* gives lease and commit other defaults */
	int nosuspend;
	int exclusive;
	int wait;	     /* for a node that is still starting */
	unsigned long flags; /* of mount(2) */
	bool names_flags;    /* `flags` are not only the defaults */
	char *others;	     /* options for libfuse, with commas between */

	struct fuse_args args; /* for libfuse */

	/* Of the texts above. */
	int64_t timeout_ns;
	bool is_timeout_zero; /* so timeout_ns is the default */
	int64_t session_ns;   /* 0: the cluster's session_timeout */
	uint64_t cache_bytes;
	int64_t commit_ns;
	double attr_timeout_s;
	struct hostsource source; /* of `typed` */
};

/* False: the program ends with *status, and has said why. Call options_free()
 * in any case. */
RFS_MUST_USE bool options_parse(int argc, char **argv, struct options *options,
				int *status);
void options_free(struct options *options);

/* False: a mount with these values would fail later; the reason is said. A
 * mount that runs is not asked, so that it can be upgraded. */
RFS_MUST_USE bool options_suit_new_mount(const struct options *options);

/* The source for /proc/mounts. `mount -a` compares it with that of fstab. */
void options_name_source(const struct options *options, char text[PATH_MAX]);

/* Completes options->args, once the source is known. False: out of memory. */
RFS_MUST_USE bool options_add_defaults(struct options *options, bool anonymous);

/* The options that a remount cannot change, each in one spelling. all: also
 * those that were not given. */
void options_list_settings(const struct options *options, bool all,
			   char text[MOUNTCTL_TEXT_BYTES]);

#endif
