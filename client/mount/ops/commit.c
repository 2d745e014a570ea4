/* Flushes the whole mount: the delegation first, because file data waits for
 * it. */
#include "client/mount/ops/commit.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "client/lib/session.h"
#include "client/mount/base/saved_changes.h"
#include "common/os/log.h"
#include "common/units.h"

#define SLEEP_NS    (5 * NS_PER_SEC)
#define LAST_TRY_NS (10 * NS_PER_MS) /* when no node has answered */

struct missing {
	uint64_t lost_changes;
	unsigned int lost_files;
	bool waiting; /* no node has answered; the mount still tries */
};

/* False: something is missing. */
static bool describe(const struct missing *missing, const char *success,
		     char reply[MOUNTCTL_TEXT_BYTES])
{
	char changes[96] = "";
	char files[96] = "";
	char all[MOUNTCTL_TEXT_BYTES / 2];

	if (missing->lost_changes > 0)
		snprintf(changes, sizeof(changes),
			 "; the last %" PRIu64
			 " changes under a hold may be lost",
			 missing->lost_changes);
	if (missing->lost_files > 0)
		snprintf(files, sizeof(files),
			 "; the last writes to %u files may be lost",
			 missing->lost_files);
	snprintf(all, sizeof(all), "%s%s%s", changes, files,
		 missing->waiting ? "; " MOUNTCTL_WAITING
				    " or another host (see: raftfs locks)"
				  : "");
	if (all[0] == '\0')
		snprintf(reply, MOUNTCTL_TEXT_BYTES, "%s", success);
	else
		snprintf(reply, MOUNTCTL_TEXT_BYTES,
			 MOUNTCTL_FAILED "not everything is committed:%s",
			 all + 1);
	return all[0] == '\0';
}

/* The delegation must end as well: without the node, programs would go on
 * filling it with changes that nobody takes. Losses are left for fsync and
 * unmount to report. */
static int64_t commit_for_node(void *ctx)
{
	struct mount *mount = ctx;

	if (mount->fs->shared->channel.node_stops &&
	    deleg_give_up(&mount->deleg, mount->fs) &&
	    files_commit(&mount->files, mount->fs, NULL))
		session_flushed(mount->fs);
	return -1;
}

static void wake_committer(void *ctx)
{
	struct mount *mount = ctx;

	worker_thread_wake(&mount->committer);
}

void commit_when_node_stops(struct mount *mount)
{
	worker_thread_init(&mount->committer, commit_for_node, mount);
	if (!mount->remote || mount->deleg.is_enabled)
		channel_buffers(&mount->fs->shared->channel, wake_committer,
				mount);
}

enum rfs_err commit_unsent(struct mount *mount, struct raftfs *fs)
{
	const enum rfs_err err = deleg_sync(&mount->deleg, fs);

	return err != RFS_ERR_OK ? err : files_sync(&mount->files, fs);
}

enum rfs_err commit_before_unlock(struct mount *mount, struct raftfs *fs)
{
	return mount->deleg.is_enabled ? commit_unsent(mount, fs) : RFS_ERR_OK;
}

/* A host that sleeps answers no recall, so its delegation ends too. */
void commit_before_sleep(struct mount *mount)
{
	struct raftfs brief = session_within(mount->fs, SLEEP_NS);

	if (!deleg_give_up(&mount->deleg, &brief) ||
	    files_sync(&mount->files, &brief) != RFS_ERR_OK)
		log_warn("the host suspends with unsent changes, because no "
			 "node answers; they are sent when it resumes");
}

void commit_now(struct mount *mount, char reply[MOUNTCTL_TEXT_BYTES])
{
	struct missing missing = {.lost_files = 0};

	missing.waiting =
		!deleg_give_up(&mount->deleg, mount->fs) ||
		!files_commit(&mount->files, mount->fs, &missing.lost_files);
	missing.lost_changes = deleg_take_lost(&mount->deleg);
	(void)describe(&missing, MOUNTCTL_COMMITTED, reply);
}

void commit_last(struct mount *mount, char reply[MOUNTCTL_TEXT_BYTES])
{
	struct missing missing = {.waiting = false};

	if (!deleg_finish(&mount->deleg) ||
	    !files_commit(&mount->files, mount->fs, NULL)) {
		saved_changes_keep();
		raftfs_set_timeout(mount->fs, LAST_TRY_NS);
	}
	missing.lost_changes = deleg_take_lost(&mount->deleg);
	missing.lost_files = files_drain_all(&mount->files, mount->fs);
	if (!describe(&missing, MOUNTCTL_ENDED, reply))
		log_error("the mount ends, and %s",
			  reply + strlen(MOUNTCTL_FAILED));
}
