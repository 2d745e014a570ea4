/* Empties the kernel's caches, ends the session, saves, and tells of a stop. */
#include "client/mount/stopped.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <stdlib.h>
#include <unistd.h>

#include "client/lib/core/lockcall.h"
#include "client/mount/base/fuse_compat.h"
#include "client/mount/base/saved_changes.h"
#include "client/mount/base/sync_page.h"
#include "client/mount/file/unsent.h"
#include "client/mount/file/unsent_tree.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/units.h"

#define REQUEST_NS (2 * NS_PER_SEC)
#define RETRY_NS   NS_PER_SEC
#define LOOK_US	   10000u

#define PLAIN_LETTERS                                                          \
	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-"

static const char *fault_of(const struct stopped *stopped)
{
	return owner_fault(&stopped->mount->fs->shared->owner);
}

static bool save(const struct stopped *stopped)
{
	return unsent_save(stopped->mount->fs, &stopped->mount->files);
}

/* For a mount that has no fault, or has told of its stop already. */
static void log_saving(void)
{
	char unsent[UNSENT_TEXT_BYTES];

	unsent_describe(unsent);
	if (unsent[0] != '\0')
		log_error("this mount cannot send all changes%s", unsent);
}

/* The caller frees it. NULL: no remount helps, or out of memory. */
static char *advise(void)
{
	const char *path = mountstate->head.mountpoint;
	char *text = NULL;
	size_t bytes;
	FILE *out = stop_reports_repair() == REQUEST_REPAIR_REMOUNT
			    ? open_memstream(&text, &bytes)
			    : NULL;

	if (out == NULL)
		return NULL;
	fprintf(out, "; run: %s -o remount",
		geteuid() == 0 ? "mount" : "raftfs-mount");
	if (path[strspn(path, PLAIN_LETTERS)] == '\0')
		fprintf(out, " %s", path);
	else
		unsent_tree_quote(out, path);
	(void)fclose(out);
	return text;
}

static void tell(struct stopped *stopped)
{
	char unsent[UNSENT_TEXT_BYTES];

	if (fault_of(stopped) == NULL) {
		log_saving();
		return;
	}
	char *advice = advise();

	unsent_describe(unsent);
	log_error(
		"this mount has stopped, and all calls fail with EIO until it "
		"is mounted again: %s%s%s",
		fault_of(stopped), unsent, advice != NULL ? advice : "");
	free(advice);
}

/* Cached names need no drop. The kernel checks the permissions of a directory
 * before it uses a name, and must now ask for them. To drop a name would also
 * detach the mounts on it. */
static void drop_caches(struct stopped *stopped)
{
	struct mount *mount = stopped->mount;
	uint64_t *inos;
	const size_t count = inodes_list(&mount->inodes, &inos);

	/* Attributes come first, because a drop of pages can wait. */
	for (size_t i = 0; i < count && !stopped->thread.stopping; i++)
		(void)fuse_compat_drop_attributes(mount->session, inos[i],
						  NULL);
	for (size_t i = 0; i < count && !stopped->thread.stopping; i++)
		fuse_compat_drop_pages(mount->session, inos[i], 0, 0);
	free(inos);
}

static bool end_sessions(const struct stopped *stopped)
{
	return owner_end_last_sessions(&stopped->mount->fs->shared->owner,
				       clock_raw_ns() + REQUEST_NS) ==
	       RFS_ERR_OK;
}

/* The lease ends with the session, so the kernel must have nothing by then. The
 * saving needs the dirty pages, and its reads would wait for the delegation. */
static int64_t follow_stop(void *ctx)
{
	struct stopped *stopped = ctx;
	const bool is_first = !stopped->has_dropped_caches;
	const bool is_told_early = is_first && !saved_changes_exist();

	if (is_first) {
		sync_page_dirty();
		if (is_told_early)
			tell(stopped);
		if (fault_of(stopped) != NULL)
			stop_reports_tell_stop(&stopped->mount->stop_reports);
		locks_fail_waits(&stopped->mount->locks);
		drop_caches(stopped);
		stopped->has_dropped_caches = true;
	}
	if (!stopped->has_ended_sessions && !stopped->thread.stopping)
		stopped->has_ended_sessions = end_sessions(stopped);
	const bool tries = is_first || unsent_may_retry();
	const bool has_saved = tries && save(stopped);

	if (is_first && !is_told_early)
		tell(stopped);
	else if (is_first || has_saved)
		log_saving();
	if (tries)
		(void)worker_thread_wake(&stopped->mount->stop_reports.thread);
	return stopped->has_ended_sessions && !unsent_has_failed() ? -1
								   : RETRY_NS;
}

static void wake(void *ctx)
{
	struct stopped *stopped = ctx;

	(void)worker_thread_wake(&stopped->thread);
}

void stopped_watch(struct stopped *stopped, struct mount *mount)
{
	*stopped = (struct stopped){.mount = mount};
	worker_thread_init(&stopped->thread, follow_stop, stopped);
	owner_watch(&mount->fs->shared->owner, wake, stopped);
}

void stopped_fini(struct stopped *stopped)
{
	worker_thread_stop(&stopped->thread);
	if (owner_is_stopped(&stopped->mount->fs->shared->owner) &&
	    !stopped->has_ended_sessions)
		(void)end_sessions(stopped);
}

void stopped_answer(const struct stopped *stopped,
		    char reply[MOUNTCTL_TEXT_BYTES])
{
	char unsent[UNSENT_TEXT_BYTES];

	unsent_describe(unsent);
	if (fault_of(stopped) == NULL)
		snprintf(reply, MOUNTCTL_TEXT_BYTES, MOUNTCTL_DONE);
	else
		snprintf(reply, MOUNTCTL_TEXT_BYTES, MOUNTCTL_STOPPED " %s%s",
			 fault_of(stopped), unsent);
}

static bool cluster_answers(struct raftfs *fs)
{
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_SYNC_POINT);
	call.deadline_ns = clock_raw_ns() + MOUNTCTL_CHECK_NS;
	const enum rfs_err err = session_run_plain(fs, &call);

	call_fini(&call);
	return !lockcall_is_outage(err);
}

/* A doubt ends with an answer from the mount's own cluster, or with a stop. */
void stopped_check(const struct stopped *stopped,
		   char reply[MOUNTCTL_TEXT_BYTES])
{
	struct raftfs *fs = stopped->mount->fs;
	struct channel *channel = &fs->shared->channel;
	const int64_t end_raw_ns =
		clock_raw_ns() + BELONGING_DOUBT_NS + NS_PER_SEC;
	bool answers = cluster_answers(fs);

	while (!answers && channel_doubts_cluster(channel) &&
	       clock_raw_ns() < end_raw_ns)
		answers = cluster_answers(fs);
	if (fault_of(stopped) != NULL)
		stopped_answer(stopped, reply);
	else
		snprintf(reply, MOUNTCTL_TEXT_BYTES, "%s%" PRIx64,
			 answers ? MOUNTCTL_SERVES : MOUNTCTL_UNANSWERED,
			 channel_mark(channel).lineage);
}

void stopped_amend(const struct stopped *stopped,
		   char reply[MOUNTCTL_TEXT_BYTES])
{
	const int64_t end_raw_ns = clock_raw_ns() + REQUEST_NS;
	char unsent[UNSENT_TEXT_BYTES];

	while (owner_is_stopped(&stopped->mount->fs->shared->owner) &&
	       !stopped->has_dropped_caches && clock_raw_ns() < end_raw_ns)
		usleep(LOOK_US);
	const bool was_due = unsent_is_pending() || unsent_has_failed();

	(void)save(stopped);
	if (was_due)
		log_saving();
	unsent_describe(unsent);
	const bool has_failed =
		strncmp(reply, MOUNTCTL_FAILED, strlen(MOUNTCTL_FAILED)) == 0;

	if (has_failed)
		snprintf(reply + strlen(reply),
			 MOUNTCTL_TEXT_BYTES - strlen(reply), "%s", unsent);
	else if (fault_of(stopped) != NULL)
		snprintf(reply, MOUNTCTL_TEXT_BYTES,
			 MOUNTCTL_FAILED "the mount has stopped: %s%s",
			 fault_of(stopped),
			 unsent[0] != '\0' ? unsent
					   : "; changes that it had not "
					     "committed are lost");
}
