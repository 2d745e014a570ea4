/* Parses points in time as people write them, such as 2026-11-22 or -5min. */
#ifndef RAFTFS_CLIENT_LIB_WHEN_H
#define RAFTFS_CLIENT_LIB_WHEN_H

#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"

struct when {
	bool relative; /* ns is relative to the caller's present time */
	int64_t ns;    /* since 1970; if relative, 0 or less */
};

#define WHEN_FORMS                                                             \
	"a time that exists, such as 2026-11-22T14:03:05Z, "                   \
	"'2026-11-22 14:03:05 +0100', 2026-11-22, -5min or now"

/* Parses a time in a form of raftfs(7), VALUES. Returns RFS_ERR_INVALID if the
 * text has another form, if the calendar has no such day, or if the year is not
 * from 1970 to 2262. */
RFS_MUST_USE enum rfs_err when_parse(const char *text, struct when *when);

#endif
