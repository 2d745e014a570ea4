/* Writes and reads the marks of damaged backups. */
#include "client/cli/backup/backup_damage.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/check.h"
#include "common/list.h"
#include "common/output/quote.h"
#include "common/units.h"

struct note {
	struct note *prev, *next;
	enum backup_damage damage;
	char path[];
};

static struct note *notes; /* newest first */
static bool leaves_marks;

/* False: no list of a directory would have this file. */
static bool name_mark(const char *path, char mark[PATH_MAX])
{
	const char *slash = strrchr(path, '/');
	const char *name = slash != NULL ? slash + 1 : path;

	return fnmatch("*.tar", name, FNM_PERIOD) == 0 &&
	       snprintf(mark, PATH_MAX, "%.*s.%s.damaged", (int)(name - path),
			path, name) < PATH_MAX;
}

static enum backup_damage recall(const char *real)
{
	const struct note *note;

	DL_FOREACH (notes, note)
		if (strcmp(note->path, real) == 0)
			return note->damage;
	return BACKUP_DAMAGE_UNKNOWN;
}

enum backup_damage backup_damage_of(const char *path)
{
	char real[PATH_MAX], mark[PATH_MAX];
	struct stat file, marked;

	if (realpath(path, real) == NULL)
		return BACKUP_DAMAGE_UNKNOWN;
	if (recall(real) != BACKUP_DAMAGE_UNKNOWN)
		return recall(real);
	if (!name_mark(path, mark) || lstat(mark, &marked) != 0 ||
	    stat(path, &file) != 0)
		return BACKUP_DAMAGE_UNKNOWN;
	return units_from_timespec(file.st_ctim) <
			       units_from_timespec(marked.st_mtim)
		       ? BACKUP_DAMAGE_FOUND
		       : BACKUP_DAMAGE_CHANGED;
}

static bool write_mark(const char *mark)
{
	const int fd =
		open(mark, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	if (fd >= 0) {
		(void)fsync(fd);
		return close(fd) == 0;
	}
	if (errno != EEXIST)
		return false;
	/* If this fails, the backup is only read more often. */
	(void)utimensat(AT_FDCWD, mark, NULL, AT_SYMLINK_NOFOLLOW);
	return true;
}

static void say_failure(const char *path, const char *what)
{
	const char *reason = strerror(errno);

	fputs("raftfs: warning: ", stderr);
	quote_print(stderr, path);
	fprintf(stderr, ": cannot %s: %s\n", what, reason);
}

void backup_damage_note(const char *path, bool is_whole)
{
	char real[PATH_MAX], mark[PATH_MAX];

	if (!name_mark(path, mark) || realpath(path, real) == NULL ||
	    (!is_whole && recall(real) == BACKUP_DAMAGE_FOUND))
		return;
	const size_t bytes = strlen(real) + 1;
	struct note *note = calloc(1, sizeof(*note) + bytes);

	CHECK(note != NULL);
	memcpy(note->path, real, bytes);
	note->damage = is_whole ? BACKUP_DAMAGE_NONE : BACKUP_DAMAGE_FOUND;
	if (is_whole && access(mark, F_OK) == 0)
		note->damage = BACKUP_DAMAGE_MENDED;
	DL_PREPEND(notes, note);
	if (leaves_marks)
		return;
	if (!is_whole && !write_mark(mark))
		say_failure(path, "mark it as damaged for \"backup list\"");
	if (note->damage == BACKUP_DAMAGE_MENDED && unlink(mark) != 0)
		say_failure(mark, "remove this outdated mark");
}

void backup_damage_forget(const char *path)
{
	char mark[PATH_MAX];

	if (name_mark(path, mark))
		(void)unlink(mark);
}

bool backup_damage_has_notes(const char *dir)
{
	const size_t bytes = strlen(dir);
	const struct note *note;

	DL_FOREACH (notes, note)
		if (strncmp(note->path, dir, bytes) == 0 &&
		    note->path[bytes] == '/')
			return true;
	return false;
}

void backup_damage_leave_marks(void)
{
	leaves_marks = true;
}

bool backup_damage_leaves_marks(void)
{
	return leaves_marks;
}
