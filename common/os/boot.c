/* Hashes the boot id. */
#include "common/os/boot.h"

#include <fcntl.h>
#include <unistd.h>

#include "common/crc32c.h"

static uint32_t hash_file(uint32_t crc, const char *path)
{
	char text[256];
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t bytes;

	if (fd < 0)
		return crc;
	bytes = read(fd, text, sizeof(text));
	close(fd);
	return bytes > 0 ? crc32c(crc, text, (size_t)bytes) : crc;
}

uint32_t boot_hash(void)
{
	uint32_t crc = hash_file(0, "/proc/sys/kernel/random/boot_id");

	return crc != 0 ? hash_file(crc, "/proc/self/timens_offsets") : 0;
}
