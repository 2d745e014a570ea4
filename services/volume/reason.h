/* The text of a failure of the volume code, for the user of a driver. */
#ifndef RAFTFS_SERVICES_VOLUME_REASON_H
#define RAFTFS_SERVICES_VOLUME_REASON_H

#include "common/err.h"

#define VOLUME_REASON_BYTES 1024

/* Says what this thread's last failed call of pool.h or host.h failed on, and
 * why. Never NULL. */
const char *volume_reason(void);

/* Sets volume_reason(), which may be one of the arguments. Returns err. */
enum rfs_err volume_fail(enum rfs_err err, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* Like volume_fail(), after a call of libraftfs. Appends the library's
 * reason. */
enum rfs_err volume_fail_cluster(enum rfs_err err, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* Like volume_fail(), after a system call. Appends the text of errno, and
 * returns IO. */
enum rfs_err volume_fail_errno(const char *format, ...)
	__attribute__((format(printf, 1, 2)));

#endif
