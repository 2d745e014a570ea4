/* Copies the backups that arrive as streams into temporary files. */
#include "client/cli/backup/backup_stream.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "client/cli/backup/scratch.h"
#include "client/cli/cli.h"
#include "common/check.h"
#include "common/list.h"
#include "common/output/quote.h"

#define BUFFER_BYTES (64u * 1024)

struct stream {
	struct stream *prev, *next;
	const char *operand;
	char path[sizeof("/proc/self/fd/2147483647")];
};

static struct stream *streams;

bool backup_stream_is(const char *operand)
{
	struct statfs space;

	return strcmp(operand, "-") == 0 ||
	       (statfs(operand, &space) == 0 && space.f_type == PIPEFS_MAGIC);
}

const char *backup_stream_path(const char *operand)
{
	const struct stream *stream;

	DL_FOREACH (streams, stream)
		if (strcmp(stream->operand, operand) == 0)
			return stream->path;
	return operand;
}

static bool say_no_copy(const char *operand)
{
	const char *reason = strerror(errno);

	fprintf(stderr, "raftfs: %s: cannot copy this stream to ", operand);
	quote_print(stderr, scratch_directory());
	fprintf(stderr,
		": %s; set TMPDIR to a directory with room for the whole "
		"backup\n",
		reason);
	return false;
}

static bool copy(const char *operand, int from, int to)
{
	char data[BUFFER_BYTES];
	ssize_t got, put;

	while ((got = TEMP_FAILURE_RETRY(read(from, data, sizeof(data)))) > 0)
		for (ssize_t done = 0; done < got; done += put)
			if ((put = write(to, data + done,
					 (size_t)(got - done))) < 0)
				return say_no_copy(operand);
	return got == 0 || cli_fail_errno(operand) == CLI_OK;
}

/* Returns a regular file with the content of `from`, or -1. */
static int make_seekable(const char *operand, int from)
{
	struct stat file;

	if (fstat(from, &file) == 0 && S_ISREG(file.st_mode) &&
	    lseek(from, 0, SEEK_CUR) == 0)
		return from;
	const int to = scratch_open_on_disk();

	if (to >= 0 ? copy(operand, from, to) : say_no_copy(operand))
		return to;
	if (to >= 0)
		close(to);
	return -1;
}

bool backup_stream_save(const char *operand)
{
	if (backup_stream_path(operand) != operand)
		return true;
	const int from = strcmp(operand, "-") == 0
				 ? fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0)
				 : open(operand, O_RDONLY | O_CLOEXEC);
	int fd = -1;

	if (from < 0)
		return cli_fail_errno(operand) == CLI_OK;
	if (isatty(from))
		fprintf(stderr, "raftfs: -: standard input is a terminal; "
				"pipe a backup into it, or name a file\n");
	else
		fd = make_seekable(operand, from);
	if (fd != from)
		close(from);
	if (fd < 0)
		return false;
	struct stream *stream = calloc(1, sizeof(*stream));

	CHECK(stream != NULL);
	stream->operand = operand;
	snprintf(stream->path, sizeof(stream->path), "/proc/self/fd/%d", fd);
	DL_PREPEND(streams, stream);
	return true;
}
