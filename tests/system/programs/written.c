/* Checks how a mount treats written data that the cluster does not have yet.
 *
 *	written HERE THERE		HERE is a folder of a mount, THERE the
 *					same one through another node
 *	written HERE THERE records	only those about appends
 *	written HERE THERE segments	only the last two of those
 *	written HERE THERE sync_dio	both mounts have that option
 *	written HERE THERE full		while most disks are full
 *	written HERE THERE full-fast	the same for a mount with commit=
 *
 * Prints one line a property; exit 0 if all held.
 */
#include <errno.h>
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/syscall.h>
#include <sys/uio.h>

#include "tests/system/programs/property.h"

#define RECORDS 12
#define LOOKS	1200 /* of 50 ms, before something counts as never seen */

static int at(const char *folder, const char *name, int flags)
{
	char path[4096];

	snprintf(path, sizeof(path), "%s/%s", folder, name);
	return open(path, flags | O_CLOEXEC, 0644);
}

static off_t size_at(const char *folder, const char *name)
{
	char path[4096];
	struct stat st;

	snprintf(path, sizeof(path), "%s/%s", folder, name);
	return stat(path, &st) == 0 ? st.st_size : -1;
}

/* --- written back in time --- */

static bool seen_while_open(const char *there)
{
	int fd = at(".", "log", O_WRONLY | O_CREAT | O_APPEND);
	int looks = 0;

	if (write(fd, "line\n", 5) != 5)
		return false;
	while (size_at(there, "log") != 5 && ++looks < LOOKS)
		usleep(50000);
	return looks < LOOKS && close(fd) == 0;
}

static bool seen_while_writing(const char *there)
{
	int fd = at(".", "log", O_WRONLY | O_CREAT | O_APPEND);
	int looks = 0;

	while (size_at(there, "log") <= 0 && ++looks < LOOKS) {
		if (write(fd, "line\n", 5) != 5)
			return false;
		usleep(50000);
	}
	return looks < LOOKS && close(fd) == 0;
}

/* --- appended as a whole --- */

#define SEGMENTS 1000

static bool scattered; /* records are written by writev(2) */
static bool buffered;  /* only fcntl(2) sets O_APPEND, so no direct_io */
static int more_flags; /* of the writers' open(2) */

static ssize_t write_record(int fd, char *record, size_t bytes)
{
	struct iovec segments[SEGMENTS];

	if (!scattered)
		return write(fd, record, bytes);
	for (size_t i = 0; i < SEGMENTS; i++)
		segments[i] = (struct iovec){record + i * (bytes / SEGMENTS),
					     bytes / SEGMENTS};
	return writev(fd, segments, SEGMENTS);
}

/* Records of one writer, each of its letter and ended by a newline. */
static void append_records(const char *folder, char letter, size_t bytes,
			   int count)
{
	int fd = at(folder, "log",
		    buffered ? O_RDWR : O_WRONLY | O_APPEND | more_flags);
	char *record = aligned_alloc(4096, (bytes + 4095) / 4096 * 4096);
	bool well = fcntl(fd, F_SETFL, O_APPEND | more_flags) == 0;

	memset(record, letter, bytes - 1);
	record[bytes - 1] = '\n';
	for (int i = 0; i < count; i++)
		well &= write_record(fd, record, bytes) == (ssize_t)bytes;
	_exit(!well || close(fd) != 0);
}

static bool are_whole(size_t bytes, int count)
{
	FILE *log = fopen("log", "re");
	char *record = malloc(bytes);
	int found = 0;

	while (fread(record, 1, bytes, log) == bytes) {
		/* One letter and its end, or another writer came between. */
		if (record[bytes - 1] != '\n' ||
		    memcmp(record, record + 1, bytes - 2) != 0)
			return false;
		found++;
	}
	free(record);
	fclose(log);
	return found == count;
}

/* Two nodes append while somebody looks at the file again and again. */
static bool appends_stay_whole(const char *there, size_t bytes, int count)
{
	pid_t looker;

	close(at(".", "log", O_WRONLY | O_CREAT));
	for (int i = 0; i < 2; i++)
		if (fork() == 0)
			append_records(i ? there : ".", (char)('a' + i), bytes,
				       count);
	looker = fork();
	while (looker == 0)
		(void)size_at(".", "log");
	bool well = all_exit_well(2);

	kill(looker, SIGKILL);
	waitpid(looker, NULL, 0);
	outwait_kernel();
	return well && are_whole(bytes, 2 * count);
}

static bool small_records(const char *there)
{
	return appends_stay_whole(there, 1001, 4000);
}

static bool large_records(const char *there)
{
	return appends_stay_whole(there, 2500001, RECORDS);
}

static bool scattered_records(const char *there)
{
	scattered = true;
	const bool whole = appends_stay_whole(there, 30 * SEGMENTS, 100);

	scattered = false;
	return whole;
}

static bool scattered_synced_records(const char *there)
{
	more_flags = O_DSYNC;
	scattered = true;
	const bool whole = appends_stay_whole(there, SEGMENTS, RECORDS);

	scattered = false;
	more_flags = 0;
	return whole;
}

static bool buffered_records(const char *there)
{
	buffered = true;
	const bool whole = scattered_records(there);

	buffered = false;
	return whole;
}

static bool durable_records(const char *there)
{
	more_flags = O_DIRECT | O_DSYNC;
	const bool whole = appends_stay_whole(there, 3 << 20, RECORDS);

	more_flags = 0;
	return whole;
}

/* The kernel sends the parts of such a write all at once if it may. */
static bool unbuffered_append(const char *there)
{
	const size_t part = 1 << 20, parts = 8;
	int fd = at(".", "log", O_WRONLY | O_CREAT | O_APPEND | O_DIRECT);
	char *record = aligned_alloc(4096, parts * part);
	char got = 0;

	(void)there;
	for (size_t i = 0; i < parts; i++)
		memset(record + i * part, (int)('a' + i), part);
	if (write(fd, record, parts * part) != (ssize_t)(parts * part) ||
	    close(fd) != 0)
		return false;
	free(record);
	fd = at(".", "log", O_RDONLY);
	for (size_t i = 0; i < parts; i++)
		if (pread(fd, &got, 1, (off_t)(i * part)) != 1 ||
		    got != (char)('a' + i))
			return false;
	return close(fd) == 0;
}

/* --- durable when the write completes --- */

static _Alignas(4096) char page[4096];

static bool write_asynchronously(int fd)
{
	struct iocb request = {.aio_fildes = (uint32_t)fd,
			       .aio_lio_opcode = IOCB_CMD_PWRITE,
			       .aio_buf = (uintptr_t)page,
			       .aio_nbytes = sizeof(page)};
	struct iocb *requests[] = {&request};
	struct io_event event;
	aio_context_t context = 0;

	return syscall(SYS_io_setup, 1, &context) == 0 &&
	       syscall(SYS_io_submit, context, 1, requests) == 1 &&
	       syscall(SYS_io_getevents, context, 1, 1, &event, NULL) == 1 &&
	       event.res == sizeof(page);
}

/* Another node can see only what is committed. */
static bool page_is_seen(const char *there, off_t offset)
{
	int fd = at(there, "f", O_RDONLY);
	char got = 0;
	const bool seen = pread(fd, &got, 1, offset) == 1 && got == page[0];

	return close(fd) == 0 && seen;
}

static bool synchronous_writes(const char *there)
{
	const int how = O_WRONLY | O_CREAT | O_DIRECT;
	int fd = at(".", "f", how | O_DSYNC);
	int appending = at(".", "f", how | O_APPEND);
	const struct iovec one = {page, sizeof(page)};

	page[0] = 'a';
	if (ftruncate(fd, sizeof(page)) != 0 || fsync(fd) != 0 ||
	    !write_asynchronously(fd) || !page_is_seen(there, 0))
		return false;
	page[0] = 'b';
	return pwritev2(appending, &one, 1, -1, RWF_DSYNC) == sizeof(page) &&
	       page_is_seen(there, sizeof(page)) && close(fd) == 0 &&
	       close(appending) == 0;
}

static bool synchronous_append(const char *there)
{
	int fd = at(".", "f", O_WRONLY | O_CREAT | O_APPEND | O_DSYNC);

	page[0] = 'c';
	return write(fd, page, sizeof(page)) == sizeof(page) &&
	       page_is_seen(there, 0) && close(fd) == 0;
}

static bool append_drops_set_id(const char *there)
{
	int fd = at(".", "f", O_WRONLY | O_CREAT | O_APPEND | more_flags);
	struct stat here, other;

	if (fchmod(fd, 06777) != 0)
		return false;
	if (fork() == 0)
		_exit(setuid(65534) != 0 ||
		      write(fd, page, sizeof(page)) != sizeof(page));
	if (!all_exit_well(1) || fstat(fd, &here) != 0 || close(fd) != 0)
		return false;
	fd = at(there, "f", O_RDONLY);
	return fstat(fd, &other) == 0 && (here.st_mode & 07777) == 0777 &&
	       other.st_mode == here.st_mode && close(fd) == 0;
}

static bool direct_append_drops_set_id(const char *there)
{
	more_flags = O_DIRECT;
	const bool drops = append_drops_set_id(there);

	more_flags = 0;
	return drops;
}

/* --- failures --- */

static bool too_large(const char *there)
{
	const off_t end = (off_t)1 << 50;
	int fd = at(".", "f", O_RDWR | O_CREAT);

	(void)there;
	return pwrite(fd, "x", 1, end + 5) == -1 && errno == EFBIG &&
	       fsync(fd) == 0 && size_at(".", "f") == 0 && close(fd) == 0;
}

static bool syncs(int fd, int expected)
{
	errno = 0;
	return fsync(fd) == (expected ? -1 : 0) && errno == expected;
}

/* Remounts the disks $DISK_A and $DISK_B with $SMALL or $LARGE. A command could
 * not do that: its exec would close the descriptors, and so send their data. */
static bool resize_disks(const char *size_name)
{
	const char *a = getenv("DISK_A"), *b = getenv("DISK_B");
	const char *size = getenv(size_name);

	return a && b && mount(NULL, a, NULL, MS_REMOUNT, size) == 0 &&
	       mount(NULL, b, NULL, MS_REMOUNT, size) == 0 &&
	       usleep(10000) == 0;
}

/* Of two descriptors; a child that ends closes its copies before they ask. */
static bool each_is_told(const char *there)
{
	int one = at(".", "f", O_RDWR | O_CREAT);
	int other = at(".", "f", O_RDWR);
	static char block[100000];
	char first = 'x';

	(void)there;
	memset(block, 'n', sizeof(block));
	if (pwrite(one, block, sizeof(block), 0) != sizeof(block) ||
	    !resize_disks("SMALL"))
		return false;
	if (fork() == 0)
		_exit(0);
	if (!all_exit_well(1) || !syncs(one, ENOSPC) || !syncs(one, ENOSPC) ||
	    !syncs(other, ENOSPC))
		return false;
	/* Not shown as written, either. */
	return pread(one, &first, 1, 0) == -1 && size_at(".", "f") == 0 &&
	       close(one) == -1 && close(other) == -1;
}

/* The disks have shrunk suddenly, and the node asks its peers once a second.
 * Until it knows, close(2) tells. No delegation takes so large a write. */
static bool next_write_fails_itself(const char *there)
{
	static char block[600000];
	char name[16];

	(void)there;
	memset(block, 'n', sizeof(block));
	if (!resize_disks("SMALL"))
		return false;
	for (int i = 0; i < 100; i++) {
		snprintf(name, sizeof(name), "f%d", i);
		const int fd = at(".", name, O_WRONLY | O_CREAT);

		if (write(fd, block, sizeof(block)) == -1)
			return errno == ENOSPC && close(fd) == 0;
		if (close(fd) == 0 || errno != ENOSPC)
			return false;
		usleep(100000);
	}
	return false;
}

/* The nodes refuse a deposit for a while. Leaves the disks full. */
static bool arrives_with_room(int folder, const char *there, off_t size)
{
	return sleep(2) == 0 && resize_disks("LARGE") && fsync(folder) == 0 &&
	       size_at(there, "f") == size && resize_disks("SMALL");
}

/* close(2) waits for the write cache, and reports its loss. It does not wait
 * for a deposit, which is never refused for good (H18). */
static bool loss_stops_one_file(const char *there)
{
	static char block[600000];
	const int folder = at(".", ".", O_RDONLY);
	const int fd = at(".", "f", O_WRONLY | O_CREAT);

	memset(block, 'n', sizeof(block));
	if (!resize_disks("SMALL"))
		return false;
	if (write(fd, block, sizeof(block)) == -1)
		return errno == ENOSPC && close(fd) == 0;
	if (close(fd) == 0)
		return arrives_with_room(folder, there, sizeof(block));
	return errno == ENOSPC && rename("f", "g") == -1 && errno == ENOSPC &&
	       unlink("f") == 0;
}

static const struct property properties_of_records[] = {
	{"small records that two nodes append stay whole", small_records},
	{"so do records of several MiB", large_records},
	{"and records of many segments", scattered_records},
	{"also with O_DSYNC", scattered_synced_records},
	{"also if fcntl has set O_APPEND", buffered_records},
};

static const struct property properties[] = {
	{"a line is seen on another node while its file stays open",
	 seen_while_open},
	{"also while its program goes on writing", seen_while_writing},
	{"an O_DIRECT write with O_DSYNC is committed when it completes",
	 synchronous_writes},
	{"so is an append with O_DSYNC", synchronous_append},
	{"another user's append removes set-id bits", append_drops_set_id},
	{"another user's O_DIRECT append removes set-id bits",
	 direct_append_drops_set_id},
	{"a large append with O_DIRECT keeps its order", unbuffered_append},
	{"a write beyond the largest file is refused at once", too_large},
};

static const struct property properties_of_sync_dio[] = {
	{"with sync_dio, large O_DIRECT appends with O_DSYNC stay whole",
	 durable_records},
	{"with sync_dio, O_DSYNC writes are committed when they complete",
	 synchronous_writes},
	{"with sync_dio, an O_DIRECT append removes set-id bits",
	 direct_append_drops_set_id},
};

static const struct property properties_when_full[] = {
	{"each descriptor fails after data was lost", each_is_told},
	{"after that, write itself fails", next_write_fails_itself},
};

static const struct property properties_when_full_and_fast[] = {
	{"write or close fails, or the data waits for room; the mount goes on",
	 loss_stops_one_file},
};

#define COUNT(list) (sizeof(list) / sizeof((list)[0]))

int main(int argc, char **argv)
{
	if (argc == 3)
		return properties_check(properties, COUNT(properties), argv[1],
					argv[2]);
	if (argc == 4 && strcmp(argv[3], "records") == 0)
		return properties_check(properties_of_records,
					COUNT(properties_of_records), argv[1],
					argv[2]);
	if (argc == 4 && strcmp(argv[3], "segments") == 0)
		return properties_check(properties_of_records +
						COUNT(properties_of_records) -
						2,
					2, argv[1], argv[2]);
	if (argc == 4 && strcmp(argv[3], "sync_dio") == 0)
		return properties_check(properties_of_sync_dio,
					COUNT(properties_of_sync_dio), argv[1],
					argv[2]);
	if (argc == 4 && strcmp(argv[3], "full") == 0)
		return properties_check(properties_when_full,
					COUNT(properties_when_full), argv[1],
					argv[2]);
	if (argc == 4 && strcmp(argv[3], "full-fast") == 0)
		return properties_check(properties_when_full_and_fast,
					COUNT(properties_when_full_and_fast),
					argv[1], argv[2]);
	return 2;
}
