/* Finds the requests that Linux sends under the locks of a move. */
#include "client/mount/base/dir_locks.h"

#include <linux/fuse.h>
#include <unistd.h>

#include "client/mount/base/caller.h"
#include "client/mount/base/requests.h"
#include "client/mount/base/subdir.h"
#include "common/os/clock.h"
#include "common/units.h"

#define WAIT_NS	   (2 * NS_PER_SEC)
#define LOOK_US	   500u
#define LISTED_MAX 64u
/* A program that changes names without a pause cannot be outwaited. */
#define REQUESTS_MAX 16u
/* After the reply, a holder needs a processor to unlock. */
#define RUNNING_LOOKS_MAX 200u

struct move {
	uint64_t old_node_id;
	/* False if the mover's own call changes names. Two such lookups would
	 * wait for each other. */
	bool awaits_lookups;
};

static bool is_locked_lookup(const struct move *move,
			     const struct fuse_in_header *head)
{
	const enum caller_naming naming = caller_naming((pid_t)head->pid);

	return naming == CALLER_RENAMES || (naming == CALLER_NAMES_ONE &&
					    head->nodeid == move->old_node_id);
}

static bool may_hinder(const struct move *move,
		       const struct fuse_in_header *head)
{
	switch (head->opcode) {
	case FUSE_RENAME:
	case FUSE_RENAME2:
		return true;
	case FUSE_CREATE:
	case FUSE_FSYNCDIR:
	case FUSE_LINK:
	case FUSE_MKDIR:
	case FUSE_MKNOD:
	case FUSE_REMOVEXATTR:
	case FUSE_RMDIR:
	case FUSE_SETATTR:
	case FUSE_SETXATTR:
	case FUSE_SYMLINK:
	case FUSE_UNLINK:
		return head->nodeid == move->old_node_id;
	case FUSE_GETATTR:
	case FUSE_LOOKUP:
		return move->awaits_lookups && is_locked_lookup(move, head);
	default:
		return false;
	}
}

static bool find_hindrance(const struct move *move,
			   struct fuse_in_header *found)
{
	struct fuse_in_header heads[LISTED_MAX];
	const size_t count = requests_list(heads, LISTED_MAX);

	for (size_t i = 0; i < count; i++)
		if (may_hinder(move, &heads[i])) {
			*found = heads[i];
			return true;
		}
	return false;
}

void dir_locks_outwait(uint64_t old_parent, pid_t thread)
{
	const int64_t until_raw_ns = clock_raw_ns() + WAIT_NS;
	struct move move = {.old_node_id = subdir_node_id(old_parent)};
	struct fuse_in_header last = {.unique = 0}, found;
	unsigned int request_count = 0, running_looks = 0;

	while (request_count < REQUESTS_MAX && clock_raw_ns() < until_raw_ns) {
		const enum caller_naming own = caller_naming(thread);

		move.awaits_lookups =
			own == CALLER_RUNS || own == CALLER_NAMES_NOTHING;
		if (find_hindrance(&move, &found)) {
			request_count += found.unique != last.unique;
			last = found;
		} else if (caller_naming((pid_t)last.pid) ==
				   CALLER_NAMES_NOTHING ||
			   ++running_looks > RUNNING_LOOKS_MAX) {
			return;
		}
		usleep(LOOK_US);
	}
}
