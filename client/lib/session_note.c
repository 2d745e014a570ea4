/* Reads and writes the note of a session. */
#include "client/lib/session_note.h"

#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PATH_BYTES (PATH_MAX + 16)

/* Words of 64 bits in the host's byte order. Later releases may append some. */
enum note_word {
	NOTE_ID,
	NOTE_SESSION,
	NOTE_IS_REVOKED,
	NOTE_LINEAGE,
	NOTE_WORDS,
};

static const char *path_of(const char *mountpoint, char path[PATH_BYTES])
{
	const char *name = basename(mountpoint);

	snprintf(path, PATH_BYTES, "%.*s.%s.session", (int)(name - mountpoint),
		 mountpoint, name);
	return path;
}

/* In a directory such as /tmp, another user could name any session. */
static int open_note(const char *mountpoint, int flags)
{
	char path[PATH_BYTES];
	struct stat st;
	const int fd = open(path_of(mountpoint, path),
			    flags | O_RDWR | O_NOFOLLOW | O_CLOEXEC, 0600);

	if (fd < 0 || (fstat(fd, &st) == 0 && st.st_uid == geteuid()))
		return fd;
	close(fd);
	errno = EPERM;
	return -1;
}

/* Words that a crash has left out are 0. */
static bool read_words(int fd, uint64_t words[NOTE_WORDS])
{
	memset(words, 0, NOTE_WORDS * sizeof(*words));
	return pread(fd, words, NOTE_WORDS * sizeof(*words), 0) >= 0;
}

/* The sync is for a power cut: the host's log may keep a change, and commit it
 * after the boot. */
static bool write_word(int fd, enum note_word word, uint64_t value)
{
	return pwrite(fd, &value, sizeof(value),
		      (off_t)(word * sizeof(value))) == sizeof(value) &&
	       fdatasync(fd) == 0;
}

static enum rfs_err keep_if_ok(enum rfs_err err, int opened, int *fd)
{
	if (err == RFS_ERR_OK)
		*fd = opened;
	else
		close(opened);
	return err;
}

enum rfs_err session_note_write(int fd, uint64_t session,
				struct belonging_mark mark)
{
	uint64_t words[NOTE_WORDS];

	if (!read_words(fd, words) ||
	    (words[NOTE_LINEAGE] != mark.lineage &&
	     !write_word(fd, NOTE_LINEAGE, mark.lineage)) ||
	    !write_word(fd, NOTE_SESSION, session) || !read_words(fd, words))
		return RFS_ERR_IO;
	return words[NOTE_IS_REVOKED] ? RFS_ERR_NOT_OWNER : RFS_ERR_OK;
}

enum rfs_err session_note_create(const char *mountpoint, uint64_t id,
				 uint64_t session, struct belonging_mark mark,
				 int *fd)
{
	session_note_remove(mountpoint);
	const int opened = open_note(mountpoint, O_CREAT | O_EXCL);

	if (opened < 0)
		return RFS_ERR_IO;
	return keep_if_ok(write_word(opened, NOTE_ID, id)
				  ? session_note_write(opened, session, mark)
				  : RFS_ERR_IO,
			  opened, fd);
}

enum rfs_err session_note_open(const char *mountpoint, uint64_t id, int *fd)
{
	const int opened = open_note(mountpoint, 0);
	enum rfs_err err = RFS_ERR_OK;
	uint64_t words[NOTE_WORDS];

	if (opened < 0)
		return errno == ENOENT ? RFS_ERR_NOT_OWNER : RFS_ERR_IO;
	if (!read_words(opened, words))
		err = RFS_ERR_IO;
	else if (words[NOTE_ID] != id || words[NOTE_IS_REVOKED])
		err = RFS_ERR_NOT_OWNER;
	return keep_if_ok(err, opened, fd);
}

uint64_t session_note_read(const char *mountpoint, struct belonging_mark reader)
{
	const int fd = open_note(mountpoint, 0);
	uint64_t words[NOTE_WORDS];

	if (fd < 0)
		return 0;
	const bool has_read = read_words(fd, words);

	close(fd);
	return has_read && !belonging_excludes(&reader, words[NOTE_LINEAGE])
		       ? words[NOTE_SESSION]
		       : 0;
}

enum rfs_err session_note_revoke(const char *mountpoint, uint64_t *session,
				 struct belonging_mark *mark)
{
	const int fd = open_note(mountpoint, 0);
	uint64_t words[NOTE_WORDS];

	if (fd < 0)
		return errno == ENOENT || errno == ENOTDIR ? RFS_ERR_NOENT
							   : RFS_ERR_IO;
	const bool is_done =
		write_word(fd, NOTE_IS_REVOKED, 1) && read_words(fd, words);

	close(fd);
	if (!is_done)
		return RFS_ERR_IO;
	*session = words[NOTE_SESSION];
	*mark = (struct belonging_mark){.lineage = words[NOTE_LINEAGE]};
	return RFS_ERR_OK;
}

void session_note_remove(const char *mountpoint)
{
	char path[PATH_BYTES];

	(void)unlink(path_of(mountpoint, path));
}
