/* The path of the log comes from /proc, so no option has to repeat it. */
#include "common/os/logfile.h"

#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/os/log.h"

static char path[PATH_MAX]; /* "": the log is not a file */

static bool is_log(const struct stat *file)
{
	struct stat log;

	return fstat(STDERR_FILENO, &log) == 0 && log.st_dev == file->st_dev &&
	       log.st_ino == file->st_ino;
}

void logfile_remember(void)
{
	struct stat file;

	if (realpath("/proc/self/fd/2", path) == NULL ||
	    stat(path, &file) != 0 || !S_ISREG(file.st_mode) || !is_log(&file))
		path[0] = '\0';
}

bool logfile_reopen(void)
{
	struct stat file;
	int fd;

	if (path[0] == '\0' || (stat(path, &file) == 0 && is_log(&file)))
		return false;
	/* Others may be able to put a link or a FIFO into that directory. */
	fd = open(path,
		  O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW | O_NONBLOCK |
			  O_CLOEXEC,
		  0600);
	if (fd < 0) {
		log_errno("the log stays in this file: cannot open %s", path);
		return false;
	}
	logfile_adopt(fd);
	close(fd);
	return true;
}

void logfile_adopt(int fd)
{
	struct stat out;
	bool both = fstat(STDOUT_FILENO, &out) == 0 && is_log(&out);

	if (dup3(fd, STDERR_FILENO, 0) < 0 ||
	    (both && dup3(fd, STDOUT_FILENO, 0) < 0))
		log_errno("cannot change to the new log file");
}
