/* Reading and replacing the epoch file. */
#include "timesyncd/disk/epochfile.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/os/directory.h"
#include "common/os/log.h"

#define FORMAT	   "raftfs-epoch 1\n%" PRIu64 "\n"
#define TEXT_BYTES 64

uint64_t epochfile_load(const char *path)
{
	char text[TEXT_BYTES] = "", again[TEXT_BYTES];
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	uint64_t epoch = 0;
	ssize_t bytes;

	if (fd < 0) {
		if (errno != ENOENT)
			log_errno("epoch file %s", path);
		return 0;
	}
	bytes = read(fd, text, sizeof(text) - 1);
	close(fd);
	if (bytes > 0)
		(void)sscanf(text, FORMAT, &epoch);
	/* Nothing but what is written below. */
	snprintf(again, sizeof(again), FORMAT, epoch);
	if (strcmp(text, again) == 0)
		return epoch;
	log_warn("%s is not an epoch file; ignored", path);
	return 0;
}

enum rfs_err epochfile_save(const char *path, uint64_t epoch)
{
	char text[TEXT_BYTES];
	int bytes = snprintf(text, sizeof(text), FORMAT, epoch);

	if (directory_replace_file(path, text, (size_t)bytes) == 0)
		return RFS_ERR_OK;
	log_errno("epoch file %s", path);
	return RFS_ERR_IO;
}
