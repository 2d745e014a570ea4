/* A cache of inherited descriptors, by process. */
#include "client/mount/lock/dir_heirs.h"

#include <sys/param.h>

#include "client/mount/base/kin.h"
#include "common/os/clock.h"
#include "common/units.h"

#define VALID_NS  NS_PER_SEC /* process ids are used again */
#define SCAN_REST 20	     /* scans take a twentieth of the time at most */

struct search {
	const struct dir_heirs *heirs;
	struct dir_heir *heir;
};

static struct dir_heir *slot_of(struct dir_heirs *heirs, pid_t process)
{
	return &heirs->known[(size_t)process % DIR_HEIRS_PROCESSES];
}

static void add(struct dir_heir *heir, struct dir_heirs_fd fd)
{
	for (unsigned int i = 0; i < heir->fd_count; i++)
		if (heir->fds[i].ino == fd.ino &&
		    heir->fds[i].fd.number == fd.fd.number)
			return;
	if (heir->fd_count < DIR_HEIRS_FDS)
		heir->fds[heir->fd_count++] = fd;
}

static void add_own(void *ctx, int number, uint64_t ino)
{
	const struct search *search = ctx;
	const pid_t process = search->heir->process;

	if (!search->heirs->has_opened(search->heirs->ctx, process, ino))
		add(search->heir,
		    (struct dir_heirs_fd){process, {.number = number}, ino});
}

/* `parent` may be NULL, and may have the slot of the process. */
static struct dir_heir *scan(struct dir_heirs *heirs, pid_t process,
			     const struct dir_heir *parent)
{
	const int64_t begun_raw_ns = clock_raw_ns();
	struct dir_heir heir = {.process = process};

	(void)flock_probe_scan(process, add_own,
			       &(struct search){heirs, &heir});
	for (unsigned int i = 0; parent != NULL && i < parent->fd_count; i++)
		add(&heir, parent->fds[i]);
	const int64_t rest_ns = SCAN_REST * (clock_raw_ns() - begun_raw_ns);

	heir.until_raw_ns = begun_raw_ns + MAX(VALID_NS, rest_ns);
	*slot_of(heirs, process) = heir;
	return slot_of(heirs, process);
}

struct dir_heir *dir_heirs_find(struct dir_heirs *heirs, pid_t process)
{
	const int64_t now_ns = clock_raw_ns();
	pid_t unknown[KIN_GENERATIONS];
	struct dir_heir *found = NULL;
	size_t count = 0;

	do {
		struct dir_heir *slot = slot_of(heirs, process);

		if (slot->process == process && now_ns < slot->until_raw_ns)
			found = slot;
		else
			unknown[count++] = process;
	} while (found == NULL && count < KIN_GENERATIONS &&
		 (process = kin_parent(process)) > 1);
	while (count > 0)
		found = scan(heirs, unknown[--count], found);
	return found;
}
