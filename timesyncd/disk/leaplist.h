/* TAI minus UTC, from the list of leap seconds that tzdata installs. */
#ifndef RAFTFS_TIMESYNCD_DISK_LEAPLIST_H
#define RAFTFS_TIMESYNCD_DISK_LEAPLIST_H

#include <stdbool.h>
#include <stdint.h>

#include "timesyncd/core/timesync.h"

#define LEAPLIST_DIR	  "/usr/share/zoneinfo"
#define LEAPLIST_PATH	  LEAPLIST_DIR "/leap-seconds.list"
#define LEAPLIST_ROWS_MAX 64

struct leaplist {
	uint32_t count; /* 0 if no list is loaded */
	/* The list's expiry as Unix time; 0 if the file states none, or is cut
	 * short. */
	int64_t expires_s;
	struct {
		int64_t since_s; /* Unix time, ascending */
		int32_t tai_s;	 /* TAI minus UTC from since_s on */
	} rows[LEAPLIST_ROWS_MAX];
};

/* Returns false, and leaves *list unchanged, if the file is missing or
 * damaged. */
bool leaplist_load(const char *path, struct leaplist *list);

/* Returns TAI minus UTC when a clock on TAI shows tai_s. *leap is the leap
 * second at the end of that day. The list must have a row. */
int32_t leaplist_at_tai(const struct leaplist *list, int64_t tai_s,
			enum timesync_leap *leap);

/* Returns the TAI offset in seconds that the kernel should have at unix_s, if
 * its offset is kernel_s now. An expired list may lack a leap second that the
 * kernel has counted, so such a list replaces only an offset of 0. The list may
 * be empty. */
int32_t leaplist_for_kernel(const struct leaplist *list, int64_t unix_s,
			    int32_t kernel_s);

#endif
