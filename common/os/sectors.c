/* Repeats a failed read sector by sector, and replaces a sector by writing it
 * whole. */
#include "common/os/sectors.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/os/log.h"

#define FOLIO_MAX_BYTES ((off_t)2 << 20)
#define PLACES_MAX	1024u

/* An unreadable sector, or a folio whose bad sector is not known. */
struct place {
	dev_t device;
	ino_t inode;
	off_t offset;
	bool is_sector;
};

static pthread_mutex_t places_mutex = PTHREAD_MUTEX_INITIALIZER;
static struct place places[PLACES_MAX]; /* the latest ones */
static _Atomic uint64_t place_count;

uint64_t sectors_bad_count(void)
{
	return place_count;
}

static off_t sector_of(off_t offset)
{
	return offset - offset % SECTORS_BYTES;
}

static bool may_be_same(const struct place *a, const struct place *b)
{
	return a->device == b->device && a->inode == b->inode &&
	       (a->is_sector && b->is_sector
			? a->offset == b->offset
			: a->offset / FOLIO_MAX_BYTES ==
				  b->offset / FOLIO_MAX_BYTES);
}

/* Keeps errno. */
static void note_place(int fd, off_t offset, bool is_sector)
{
	const int saved = errno;
	struct stat st = {.st_ino = 0};
	size_t i = 0;

	(void)fstat(fd, &st);
	const struct place place = {st.st_dev, st.st_ino, sector_of(offset),
				    is_sector};

	pthread_mutex_lock(&places_mutex);
	const size_t count = MIN(place_count, PLACES_MAX);

	while (i < count && !may_be_same(&places[i], &place))
		i++;
	if (i == count)
		places[place_count++ % PLACES_MAX] = place;
	else if (is_sector)
		places[i] = place;
	pthread_mutex_unlock(&places_mutex);
	errno = saved;
}

void sectors_note_bad(int fd, off_t offset)
{
	note_place(fd, offset, true);
}

void sectors_drop_cache(int fd)
{
	(void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
}

/* Linux keeps a page that lies in the range only in part. */
void sectors_drop_range(int fd, off_t offset, off_t bytes)
{
	const off_t page_bytes = getpagesize();
	const off_t in_page = offset % page_bytes;

	(void)posix_fadvise(fd, offset - in_page,
			    roundup(in_page + bytes, page_bytes),
			    POSIX_FADV_DONTNEED);
}

/* Reads the sound sectors of a failed page past the cache, up to the first bad
 * one. The file is opened again, because other threads share the flags of fd.
 */
static ssize_t read_in_bad_page(int fd, uint8_t *data, size_t bytes,
				off_t offset)
{
	_Alignas(SECTORS_BYTES) uint8_t sector[SECTORS_BYTES];
	char path[32];
	size_t done = 0;

	snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	const int direct = open(path, O_RDONLY | O_DIRECT | O_CLOEXEC);

	bytes = MIN(bytes, (size_t)(getpagesize() - offset % getpagesize()));
	while (direct >= 0 && done < bytes) {
		const off_t at = offset + (off_t)done;
		const ssize_t skip = at % SECTORS_BYTES;
		const ssize_t got =
			pread(direct, sector, SECTORS_BYTES, sector_of(at));

		if (got <= skip)
			break;
		const size_t part = MIN((size_t)(got - skip), bytes - done);

		memcpy(data + done, sector + skip, part);
		done += part;
	}
	if (direct >= 0)
		close(direct);
	errno = EIO;
	return done > 0 ? (ssize_t)done : -1;
}

ssize_t sectors_pread(int fd, void *data, size_t bytes, off_t offset)
{
	ssize_t got = pread(fd, data, bytes, offset);

	if (got >= 0 || errno != EIO)
		return got;
	/* Without read-ahead, each page gets a folio of its own. */
	(void)posix_fadvise(fd, 0, 0, POSIX_FADV_RANDOM);
	(void)posix_fadvise(fd, offset - offset % FOLIO_MAX_BYTES,
			    FOLIO_MAX_BYTES, POSIX_FADV_DONTNEED);
	got = pread(fd, data, bytes, offset);
	if (got < 0 && errno == EIO && getpagesize() > SECTORS_BYTES)
		got = read_in_bad_page(fd, data, bytes, offset);
	note_place(fd, offset, got < 0);
	return got;
}

ssize_t sectors_read_remains(int fd, void *data, size_t bytes, off_t offset,
			     uint32_t *bad_count)
{
	size_t done = 0;

	while (done < bytes) {
		const off_t at = offset + (off_t)done;
		uint8_t *to = (uint8_t *)data + done;
		ssize_t got = sectors_pread(fd, to, bytes - done, at);

		if (got == 0)
			break;
		if (got < 0 && errno == EINTR)
			continue;
		if (got < 0 && errno != EIO)
			return -1;
		if (got < 0) {
			got = MIN((ssize_t)(bytes - done),
				  SECTORS_BYTES - at % SECTORS_BYTES);
			memset(to, 0xff, (size_t)got);
			(*bad_count)++;
		}
		done += (size_t)got;
	}
	return (ssize_t)done;
}

static bool is_unreadable(int fd, off_t sector)
{
	uint8_t byte;

	return sectors_pread(fd, &byte, 1, sector) < 0 && errno == EIO;
}

/* The file keeps its length. False: errno is EIO. */
static bool replace_if_unreadable(int fd, off_t sector)
{
	/* A second thread must not erase what the first has written since. */
	static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
	static const uint8_t zeros[SECTORS_BYTES];
	struct stat st;

	pthread_mutex_lock(&mutex);
	const bool is_replaced =
		is_unreadable(fd, sector) && fstat(fd, &st) == 0 &&
		pwrite(fd, zeros, SECTORS_BYTES, sector) == SECTORS_BYTES &&
		(st.st_size >= sector + SECTORS_BYTES ||
		 ftruncate(fd, st.st_size) == 0);

	pthread_mutex_unlock(&mutex);
	if (is_replaced)
		log_warn("disk: the sector at offset %jd of inode %ju was "
			 "unreadable, and is overwritten; check the disk",
			 (intmax_t)sector, (uintmax_t)st.st_ino);
	errno = EIO;
	return is_replaced;
}

ssize_t sectors_pwrite(int fd, const void *data, size_t bytes, off_t offset)
{
	const off_t last = sector_of(offset + (off_t)bytes - 1);
	ssize_t written = pwrite(fd, data, bytes, offset);

	if (written >= 0 || errno != EIO)
		return written;
	/* A short write makes the last sector the first of the next call. */
	if (last > offset && is_unreadable(fd, last)) {
		bytes = (size_t)(last - offset);
		written = pwrite(fd, data, bytes, offset);
	}
	if (written < 0 && replace_if_unreadable(fd, sector_of(offset)))
		written = pwrite(fd, data, bytes, offset);
	return written;
}

/* The check comes first: ext4 aborts its journal if it cannot read the sector.
 */
int sectors_ftruncate(int fd, off_t bytes)
{
	const off_t sector = sector_of(bytes);

	if (sector < bytes && is_unreadable(fd, sector) &&
	    !replace_if_unreadable(fd, sector))
		return -1;
	return ftruncate(fd, bytes);
}
