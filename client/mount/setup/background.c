/* Detaches the mount's process, and sends libfuse's messages to syslog. libfuse
 * reports by fuse_log() and by perror(3). */
#include "client/mount/setup/background.h"

#define FUSE_USE_VERSION 312

#include <fuse3/fuse_lowlevel.h>
#include <stdio.h>
#include <string.h>

#include "common/os/log.h"

/* libfuse's priorities are those of syslog; ours begin at its LOG_ERR. */
__attribute__((format(printf, 2, 0))) static void
log_for_libfuse(enum fuse_log_level priority, const char *format, va_list args)
{
	const int level = (int)priority - FUSE_LOG_ERR;
	char text[512];

	vsnprintf(text, sizeof(text), format, args);
	text[strcspn(text, "\n")] = '\0';
	log_line(level < 0 ? LOG_LEVEL_ERROR : (enum log_level)level, "%s",
		 text);
}

static ssize_t log_for_stderr(void *cookie, const char *line, size_t bytes)
{
	(void)cookie;
	if (bytes > 0)
		log_error("%.*s", (int)bytes - (line[bytes - 1] == '\n'), line);
	return (ssize_t)bytes;
}

void background_log(const char *mountpoint)
{
	log_set_node(mountpoint);
	log_use_syslog();
	fuse_set_log_func(log_for_libfuse);
	FILE *errors = fopencookie(
		NULL, "w", (cookie_io_functions_t){.write = log_for_stderr});

	if (errors != NULL) {
		setlinebuf(errors);
		stderr = errors;
	}
}

bool background_enter(const char *mountpoint)
{
	if (fuse_daemonize(false) != 0)
		return false;
	background_log(mountpoint);
	return true;
}
