/* A program that has files open while others remove and replace them.
 *
 *	holder FOLDER
 *
 * Opens FOLDER/read and FOLDER/written, and maps FOLDER/mapped without keeping
 * a descriptor; each must be BYTES of 'x'. Says "ready"; then for each line on
 * standard input looks at a part that it has not touched yet, and says "ok" or
 * what is wrong. Ends at the line "end".
 */
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define PARTS	   8u
#define PART_BYTES (512u * 1024)
#define BYTES	   (PARTS * PART_BYTES)

static int read_fd, written_fd;
static const char *mapped;

static bool all_are(const char *data, size_t bytes, char expected)
{
	for (size_t i = 0; i < bytes; i++)
		if (data[i] != expected)
			return false;
	return true;
}

/* Without read-ahead, so that a part comes from the cluster when it is due. */
static int open_file(const char *name, int flags)
{
	int fd = open(name, flags | O_CLOEXEC);

	if (fd < 0 || lseek(fd, 0, SEEK_END) != BYTES ||
	    posix_fadvise(fd, 0, 0, POSIX_FADV_RANDOM) != 0) {
		perror(name);
		return -1;
	}
	return fd;
}

static bool begin(void)
{
	int fd = open_file("mapped", O_RDONLY);

	read_fd = open_file("read", O_RDONLY);
	written_fd = open_file("written", O_RDWR);
	if (fd < 0 || read_fd < 0 || written_fd < 0)
		return false;
	mapped = mmap(NULL, BYTES, PROT_READ, MAP_SHARED, fd, 0);
	close(fd);
	return mapped != MAP_FAILED &&
	       madvise((void *)mapped, BYTES, MADV_RANDOM) == 0;
}

static const char *look(unsigned int part)
{
	static char data[PART_BYTES];
	const off_t at = (off_t)part * PART_BYTES;
	char mine = (char)('a' + part);

	errno = 0;
	if (pread(read_fd, data, sizeof(data), at) != (ssize_t)sizeof(data))
		return errno != 0 ? strerror(errno) : "cut short";
	if (!all_are(data, sizeof(data), 'x'))
		return "other data";
	if (pwrite(written_fd, &mine, 1, at) != 1 || fsync(written_fd) != 0 ||
	    pread(written_fd, data, 1, at) != 1)
		return strerror(errno);
	if (data[0] != mine)
		return "a write is lost";
	return all_are(mapped + at, PART_BYTES, 'x') ? "ok" : "other pages";
}

int main(int argc, char **argv)
{
	char line[16];

	if (argc != 2 || chdir(argv[1]) != 0 || !begin())
		return 2;
	puts("ready");
	fflush(stdout);
	for (unsigned int part = 0;
	     part < PARTS && fgets(line, sizeof(line), stdin) != NULL &&
	     strcmp(line, "end\n") != 0;
	     part++) {
		puts(look(part));
		fflush(stdout);
	}
	return 0;
}
