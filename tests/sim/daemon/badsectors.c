/* A sector is bad while it holds a pattern. So no call that frees or replaces
 * it needs to be watched. */
#include "tests/sim/daemon/badsectors.h"

#include <errno.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/check.h"
#include "common/os/sectors.h"
#include "tests/sim/daemon/daemons.h"
#include "tests/sim/daemon/replace.h"

static const char pattern[] = "unreadable";
static bool has_any; /* each seed has a process of its own */

REPLACE(pread, read_until_bad);
ORIGINAL(pread, real_pread);

void badsectors_add(int fd, off_t offset)
{
	char sector[SECTORS_BYTES] = "";
	struct stat st;

	CHECK(fstat(fd, &st) == 0);
	offset -= offset % SECTORS_BYTES;
	const off_t bytes = MIN(st.st_size - offset, SECTORS_BYTES);

	memcpy(sector, pattern, sizeof(pattern));
	CHECK(pwrite(fd, sector, (size_t)bytes, offset) == bytes);
	has_any = true;
}

static bool is_on_bad_disk(void)
{
	const struct task *task = task_current();

	return has_any && task && task->node == task->world->daemons->unlucky;
}

static bool is_bad(int fd, off_t offset)
{
	char found[sizeof(pattern)];

	return real_pread(fd, found, sizeof(found),
			  offset - offset % SECTORS_BYTES) == sizeof(found) &&
	       memcmp(found, pattern, sizeof(found)) == 0;
}

ssize_t read_until_bad(int fd, void *data, size_t bytes, off_t offset)
{
	const ssize_t got = real_pread(fd, data, bytes, offset);

	for (off_t at = offset; is_on_bad_disk() && at < offset + got;
	     at += SECTORS_BYTES - at % SECTORS_BYTES) {
		if (!is_bad(fd, at))
			continue;
		world_cover(task_current()->world, COVER_SECTOR_READS);
		errno = EIO;
		return at > offset ? at - offset : -1;
	}
	return got;
}

bool badsectors_refuse_write(int fd, size_t bytes, off_t offset)
{
	const off_t end = offset + (off_t)bytes;

	if (!is_on_bad_disk() ||
	    !((offset % SECTORS_BYTES != 0 && is_bad(fd, offset)) ||
	      (end % SECTORS_BYTES != 0 && is_bad(fd, end))))
		return false;
	world_cover(task_current()->world, COVER_SECTOR_WRITES);
	errno = EIO;
	return true;
}
