/* Seals, finds, renames and removes the copies of a backup's index. */
#include "client/cli/backup/backup_index.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <isa-l/crc64.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cli/backup/backup_damage.h"
#include "client/cli/backup/backup_label.h"
#include "common/check.h"

#define END_FORMAT                                                             \
	"raftfs-end 1\nmanifest %020" PRIu64 "\nbytes %020" PRIu64             \
	"\ncrc64 %016" PRIx64 "\nmanifest-crc64 %016" PRIx64 "\n"
#define SEAL_START "raftfs-seal 1\n"
#define SEAL_FORMAT(u, x)                                                      \
	SEAL_START "at %" u "\nindex %" u " %" x "\nfirst %" x                 \
		   "\nmanifest %" u " %" x "\narchive %" u " %" x "\n"
/* An archive that has no spare must not be read to its start. */
#define SEARCH_BYTES (UINT64_C(1) << 30)

uint64_t backup_crc64(uint64_t crc64, const void *data, size_t bytes)
{
	return crc64_ecma_refl(crc64, data, bytes);
}

/* --- the end of an archive --- */

void backup_end_format(const struct backup_end *end,
		       char text[BACKUP_END_BYTES])
{
	memset(text, 0, BACKUP_END_BYTES);
	snprintf(text, BACKUP_END_BYTES, END_FORMAT, end->manifest_at,
		 end->bytes, end->crc64, end->manifest_crc64);
}

bool backup_end_parse(const char text[BACKUP_END_BYTES], struct backup_end *end)
{
	char again[BACKUP_END_BYTES];
	char copy[BACKUP_END_BYTES + 1];

	memcpy(copy, text, BACKUP_END_BYTES);
	copy[BACKUP_END_BYTES] = '\0';
	if (sscanf(copy,
		   "raftfs-end 1\nmanifest %" SCNu64 "\nbytes %" SCNu64
		   "\ncrc64 %" SCNx64 "\nmanifest-crc64 %" SCNx64,
		   &end->manifest_at, &end->bytes, &end->crc64,
		   &end->manifest_crc64) != 4)
		return false;
	/* Each byte counts, also those that sscanf() passes over. */
	backup_end_format(end, again);
	return memcmp(again, text, BACKUP_END_BYTES) == 0;
}

/* Never 0, as earlier releases wrote, and never in the future, as tar warns. */
uint32_t backup_end_checksum(const char text[BACKUP_END_BYTES])
{
	return (uint32_t)(backup_crc64(0, text, BACKUP_END_BYTES) >> 34) + 1;
}

/* --- seals --- */

void backup_seal_format(const struct backup_seal *seal,
			char text[BACKUP_SEAL_BYTES])
{
	memset(text, 0, BACKUP_SEAL_BYTES);
	const size_t bytes = (size_t)snprintf(
		text, BACKUP_SEAL_BYTES, SEAL_FORMAT(PRIu64, PRIx64), seal->at,
		seal->index_bytes, seal->index_crc64, seal->first_crc64,
		seal->end.manifest_at, seal->end.manifest_crc64,
		seal->end.bytes, seal->end.crc64);

	snprintf(text + bytes, BACKUP_SEAL_BYTES - bytes, "crc64 %" PRIx64 "\n",
		 backup_crc64(0, text, bytes));
}

/* A saved file may be a backup too. Its seal names another offset. */
bool backup_seal_read(int fd, uint64_t at, struct backup_seal *seal)
{
	char text[BACKUP_SEAL_BYTES + 1] = "", again[BACKUP_SEAL_BYTES];

	if (pread(fd, text, sizeof(again), (off_t)at) != sizeof(again) ||
	    sscanf(text, SEAL_FORMAT(SCNu64, SCNx64), &seal->at,
		   &seal->index_bytes, &seal->index_crc64, &seal->first_crc64,
		   &seal->end.manifest_at, &seal->end.manifest_crc64,
		   &seal->end.bytes, &seal->end.crc64) != 8)
		return false;
	backup_seal_format(seal, again);
	return memcmp(text, again, sizeof(again)) == 0 && seal->at == at &&
	       seal->index_bytes <= at && at < seal->end.bytes &&
	       seal->end.manifest_at < seal->end.bytes;
}

static bool sum_copy(int fd, const struct backup_seal *seal, uint64_t *crc64)
{
	char block[16384];

	for (uint64_t at = seal->at - seal->index_bytes; at < seal->at;) {
		const ssize_t got =
			pread(fd, block, MIN(sizeof(block), seal->at - at),
			      (off_t)at);

		if (got <= 0)
			return false;
		*crc64 = backup_crc64(*crc64, block, (size_t)got);
		at += (uint64_t)got;
	}
	return true;
}

bool backup_index_is_sound(int fd, const struct backup_seal *seal)
{
	uint64_t crc64 = 0;

	return sum_copy(fd, seal, &crc64) && crc64 == seal->index_crc64;
}

/* The archive goes on with the seal, zeros, and the same index again. */
static bool complete_crc64(int fd, struct backup_seal *seal)
{
	const uint64_t index_at = seal->end.bytes - seal->index_bytes;
	char block[BACKUP_SEAL_BYTES];

	if (index_at - seal->at > SEARCH_BYTES)
		return false;
	backup_seal_format(seal, block);
	for (uint64_t at = seal->at; at < index_at; at += sizeof(block)) {
		seal->end.crc64 =
			backup_crc64(seal->end.crc64, block, sizeof(block));
		memset(block, 0, sizeof(block));
	}
	return sum_copy(fd, seal, &seal->end.crc64);
}

bool backup_index_find_spare(int fd, uint64_t size, struct backup_seal *seal)
{
	const uint64_t stretch_bytes = 1u << 20;

	for (uint64_t at = size - size % BACKUP_SEAL_BYTES;
	     at > 0 && size - at < SEARCH_BYTES; at -= BACKUP_SEAL_BYTES) {
		/* Linux does not read ahead backwards. */
		if (at % stretch_bytes == 0)
			(void)posix_fadvise(fd, (off_t)(at - stretch_bytes),
					    (off_t)stretch_bytes,
					    POSIX_FADV_WILLNEED);
		if (backup_seal_read(fd, at, seal))
			return backup_index_is_sound(fd, seal) &&
			       complete_crc64(fd, seal);
	}
	return false;
}

/* --- the file beside the archive --- */

static const struct naming {
	const char *prefix;
	const char *suffix;
} visible = {"index-", ".idx"}, hidden = {".", ".index"};

static char *path_by(const struct naming *naming, const char *archive)
{
	const char *name = basename(archive);
	char *path;

	CHECK(asprintf(&path, "%.*s%s%s%s", (int)(name - archive), archive,
		       naming->prefix, name, naming->suffix) > 0);
	return path;
}

static char *archive_by(const struct naming *naming, const char *path)
{
	const char *name = basename(path);
	const size_t before = strlen(naming->prefix);
	const size_t after = strlen(naming->suffix);
	const size_t bytes = strlen(name);
	char *archive;

	if (bytes <= before + after ||
	    strncmp(name, naming->prefix, before) != 0 ||
	    strcmp(name + bytes - after, naming->suffix) != 0)
		return NULL;
	CHECK(asprintf(&archive, "%.*s%.*s", (int)(name - path), path,
		       (int)(bytes - before - after), name + before) > 0);
	return archive;
}

/* A hidden one is the newer: this release leaves none beside a visible one. */
static const struct naming *naming_at(int dir_fd, const char *archive)
{
	char *path = path_by(&hidden, archive);
	const bool is_hidden = faccessat(dir_fd, path, F_OK, 0) == 0;

	free(path);
	return is_hidden ? &hidden : &visible;
}

char *backup_index_path(const char *archive)
{
	return path_by(naming_at(AT_FDCWD, archive), archive);
}

char *backup_index_new_path(const char *archive)
{
	return path_by(&visible, archive);
}

char *backup_index_archive(const char *path)
{
	char *archive = archive_by(&visible, path);

	return archive != NULL ? archive : archive_by(&hidden, path);
}

static bool copy_spare(int from, int to)
{
	char block[16384];
	struct backup_seal seal;
	struct stat archive;

	if (fstat(from, &archive) != 0 ||
	    !backup_index_find_spare(from, (uint64_t)archive.st_size, &seal))
		return false;
	const uint64_t start = seal.at - seal.index_bytes;

	for (uint64_t at = 0; at < seal.index_bytes; at += sizeof(block)) {
		const size_t bytes = MIN(sizeof(block), seal.index_bytes - at);

		if (pread(from, block, bytes, (off_t)(start + at)) !=
			    (ssize_t)bytes ||
		    pwrite(to, block, bytes, (off_t)at) != (ssize_t)bytes)
			return false;
	}
	seal.at = seal.index_bytes;
	backup_seal_format(&seal, block);
	return pwrite(to, block, BACKUP_SEAL_BYTES, (off_t)seal.at) ==
		       BACKUP_SEAL_BYTES &&
	       ftruncate(to, (off_t)(seal.at + BACKUP_SEAL_BYTES)) == 0 &&
	       fsync(to) == 0;
}

/* In place, because that keeps its owner and needs no room. */
bool backup_index_mend(const char *archive)
{
	char *path = backup_index_path(archive);
	const int from =
		open(archive, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	const int to =
		open(path, O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	struct stat source, file;
	const bool ok = from >= 0 && to >= 0 && fstat(from, &source) == 0 &&
			fstat(to, &file) == 0 && S_ISREG(file.st_mode) &&
			file.st_nlink == 1 && file.st_uid == source.st_uid &&
			copy_spare(from, to);

	if (from >= 0)
		close(from);
	if (to >= 0)
		close(to);
	free(path);
	return ok;
}

static bool is_beside_archives(const char *path)
{
	char *archive = backup_index_archive(path);
	const bool is_index = archive != NULL;

	free(archive);
	return is_index || strcmp(basename(path), BACKUP_LABEL_NAME) == 0 ||
	       strcmp(basename(path), "lost+found") == 0;
}

size_t backup_index_filter(char **paths, size_t count)
{
	size_t kept = 0;

	for (size_t i = 0; i < count; i++)
		if (!is_beside_archives(paths[i]))
			paths[kept++] = paths[i];
	if (kept > 0)
		return kept;
	for (size_t i = 0; i < count; i++) {
		char *archive = backup_index_archive(paths[i]);

		if (archive != NULL)
			paths[kept++] =
				memcpy(paths[i], archive, strlen(archive) + 1);
		free(archive);
	}
	return kept > 0 ? kept : count;
}

static bool is_own_index(int dir_fd, const char *name, uid_t uid)
{
	struct backup_seal seal;
	struct stat file;

	if (fstatat(dir_fd, name, &file, AT_SYMLINK_NOFOLLOW) != 0 ||
	    !S_ISREG(file.st_mode) || file.st_uid != uid)
		return false;
	const int fd = openat(dir_fd, name,
			      O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);

	if (fd < 0)
		return false;
	const bool is_sealed = backup_seal_read(
		fd, (uint64_t)file.st_size - BACKUP_SEAL_BYTES, &seal);

	close(fd);
	return is_sealed;
}

void backup_index_unhide(int dir_fd, uid_t uid)
{
	struct dirent **files = NULL;
	const int count = scandirat(dir_fd, ".", &files, NULL, NULL);

	for (int i = 0; i < count; i++) {
		const char *name = files[i]->d_name;
		char *archive = archive_by(&hidden, name);

		if (archive != NULL && is_own_index(dir_fd, name, uid)) {
			char *to = path_by(&visible, archive);

			(void)renameat(dir_fd, name, dir_fd, to);
			free(to);
		}
		free(archive);
		free(files[i]);
	}
	free(files);
}

static int remove_by(const struct naming *naming, int dir_fd,
		     const char *archive)
{
	char *path = path_by(naming, archive);
	const bool is_gone = unlinkat(dir_fd, path, 0) == 0 ||
			     errno == ENOENT || errno == ENAMETOOLONG;

	free(path);
	return is_gone ? 0 : -1;
}

int backup_index_remove(int dir_fd, const char *archive)
{
	return remove_by(&visible, dir_fd, archive) == 0
		       ? remove_by(&hidden, dir_fd, archive)
		       : -1;
}

/* In both functions, a crash leaves no index file under the name of a backup
 * whose archive is absent. That would count as a lost backup. */
int backup_file_rename(int dir_fd, const char *name, const char *new_name)
{
	char *from = path_by(naming_at(dir_fd, name), name);
	char *to = path_by(&visible, new_name);
	int result = renameat(dir_fd, name, dir_fd, new_name);

	if (result == 0)
		result = backup_index_remove(dir_fd, new_name);
	if (result == 0 && renameat(dir_fd, from, dir_fd, to) != 0 &&
	    errno != ENOENT)
		result = -1;
	free(from);
	free(to);
	return result;
}

int backup_file_remove(const char *path)
{
	backup_damage_forget(path);
	return backup_index_remove(AT_FDCWD, path) == 0 ? unlink(path) : -1;
}
