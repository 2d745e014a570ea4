/* A fixed list of names, whose states change atomically. */
#include "storaged/disk/blanks.h"

#include <fcntl.h>
#include <stdatomic.h>
#include <stdio.h>
#include <unistd.h>

#include "storaged/disk/disk.h"

void blanks_init(struct blanks *blanks, int dir_fd)
{
	blanks->dir_fd = dir_fd;
	for (uint32_t i = 0; i < BLANKS; i++)
		snprintf(blanks->list[i].name, sizeof(blanks->list[i].name),
			 BLANK_NAME "%u", i);
}

uint32_t blanks_in(const struct blanks *blanks, enum blank_state state)
{
	uint32_t bits = 0;

	for (uint32_t i = 0; i < BLANKS; i++)
		bits |= (uint32_t)(blanks->list[i].state == state) << i;
	return bits;
}

static bool make_file(const struct blanks *blanks, const struct blank *blank)
{
	const int fd = openat(blanks->dir_fd, blank->name,
			      O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	if (fd >= 0)
		close(fd);
	return fd >= 0;
}

void blanks_make(struct blanks *blanks)
{
	uint32_t made = 0;

	if (!disk_has_spare_inodes(blanks->dir_fd))
		return;
	for (uint32_t i = 0; i < BLANKS; i++)
		if (blanks->list[i].state == BLANK_ABSENT &&
		    make_file(blanks, &blanks->list[i]))
			made |= 1u << i;
	const bool are_durable = made != 0 && fsync(blanks->dir_fd) == 0;

	for (uint32_t i = 0; i < BLANKS; i++)
		if (made >> i & 1 && are_durable)
			blanks->list[i].state = BLANK_READY;
		else if (made >> i & 1)
			blanks_remove(blanks, &blanks->list[i]);
}

struct blank *blanks_take(struct blanks *blanks, int *fd)
{
	for (uint32_t i = 0; i < BLANKS; i++) {
		struct blank *blank = &blanks->list[i];
		enum blank_state ready = BLANK_READY;

		if (!atomic_compare_exchange_strong(&blank->state, &ready,
						    BLANK_TAKEN))
			continue;
		blank->named = 0;
		*fd = openat(blanks->dir_fd, blank->name, O_RDWR | O_CLOEXEC);
		if (*fd >= 0)
			return blank;
		blanks_remove(blanks, blank);
	}
	return NULL;
}

void blanks_remove(const struct blanks *blanks, struct blank *blank)
{
	unlinkat(blanks->dir_fd, blank->name, 0);
	blank->state = BLANK_ABSENT;
}
