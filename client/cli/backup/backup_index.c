/* Seals, finds, renames and removes the copies of a backup's index. */
#include "client/cli/backup/backup_index.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <isa-l/crc64.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "client/cli/backup/backup_damage.h"
#include "common/check.h"

#define END_FORMAT                                                             \
	"raftfs-end 1\nmanifest %020" PRIu64 "\nbytes %020" PRIu64             \
	"\ncrc64 %016" PRIx64 "\nmanifest-crc64 %016" PRIx64 "\n"
#define SUFFIX	   ".index"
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

char *backup_index_path(const char *archive)
{
	const char *slash = strrchr(archive, '/');
	const char *name = slash != NULL ? slash + 1 : archive;
	char *path;

	CHECK(asprintf(&path, "%.*s.%s" SUFFIX, (int)(name - archive), archive,
		       name) > 0);
	return path;
}

char *backup_index_archive(const char *name)
{
	if (fnmatch(".?*" SUFFIX, name, 0) != 0)
		return NULL;
	char *archive = strndup(name + 1, strlen(name) - sizeof(SUFFIX));

	CHECK(archive != NULL);
	return archive;
}

/* In both functions, a crash leaves no index file under the name of a backup
 * whose archive is absent. That would count as a lost backup. */
int backup_file_rename(int dir_fd, const char *name, const char *new_name)
{
	char *from = backup_index_path(name), *to = backup_index_path(new_name);
	int result = renameat(dir_fd, name, dir_fd, new_name);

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
	char *index = backup_index_path(path);
	const bool is_gone = unlink(index) == 0 || errno == ENOENT;

	free(index);
	return is_gone ? unlink(path) : -1;
}
