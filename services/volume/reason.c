/* Each thread's text of its last failure. */
#include "services/volume/reason.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "client/lib/raftfs.h"

static _Thread_local char reason[VOLUME_REASON_BYTES];

const char *volume_reason(void)
{
	return reason;
}

__attribute__((format(printf, 2, 0))) static void
set_reason(const char *cause, const char *format, va_list args)
{
	char text[VOLUME_REASON_BYTES];
	size_t used;

	vsnprintf(text, sizeof(text), format, args);
	used = strlen(text);
	if (cause != NULL)
		snprintf(text + used, sizeof(text) - used, ": %s", cause);
	memcpy(reason, text, strlen(text) + 1);
}

enum rfs_err volume_fail(enum rfs_err err, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	set_reason(NULL, format, args);
	va_end(args);
	return err;
}

enum rfs_err volume_fail_cluster(enum rfs_err err, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	set_reason(raftfs_reason()[0] ? raftfs_reason() : rfs_err_text(err),
		   format, args);
	va_end(args);
	return err;
}

enum rfs_err volume_fail_errno(const char *format, ...)
{
	char buffer[128];
	const char *cause = strerror_r(errno, buffer, sizeof(buffer));
	va_list args;

	va_start(args, format);
	set_reason(cause, format, args);
	va_end(args);
	return RFS_ERR_IO;
}
