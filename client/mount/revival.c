/* Checks that a stopped mount can go on, and empties its shared state. */
#include "client/mount/revival.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "client/mount/base/old_opens.h"
#include "client/mount/exclusive.h"
#include "client/mount/file/unsent.h"
#include "common/os/clock.h"
#include "common/os/log.h"

/* It outlasts an election, and the doubt about another cluster (M10). */
#define CLUSTER_NS (BELONGING_DOUBT_NS + 5 * NS_PER_SEC)
#define STEPS_NS   (30 * NS_PER_SEC)
#define LOOK_US	   20000u

#define AGAIN "unmount and mount again"
#define OTHER_CLUSTER                                                          \
	"its cluster was replaced or has lost changes, so its inodes may be "  \
	"other files now"

/* --- the process that has stopped --- */

static bool refuse(char reply[MOUNTCTL_TEXT_BYTES], const char *reason,
		   const char *advice)
{
	snprintf(reply, MOUNTCTL_TEXT_BYTES, MOUNTCTL_FAILED "%s; %s", reason,
		 advice);
	return false;
}

/* A driver relies on the stop of its mount (F40), and replaces that itself. */
static bool is_revivable(char reply[MOUNTCTL_TEXT_BYTES])
{
	const struct mountstate_head *head = &mountstate->head;

	if (head->ownership.note_id != 0)
		return refuse(reply, "a volume's driver manages it",
			      "restart the containers that use the volume");
	if (head->ownership.is_cluster_lost)
		return refuse(reply, OTHER_CLUSTER, AGAIN);
	if (!old_opens_have_room())
		return refuse(reply, "too many files are open",
			      "end the programs that have them, or " AGAIN);
	return true;
}

static bool has_root(struct raftfs *fs, char reply[MOUNTCTL_TEXT_BYTES])
{
	struct raftfs_attr attr;
	struct raftfs passing = session_past_guards(fs);
	const enum rfs_err err = raftfs_getattr(&passing, subdir_root(), &attr);

	if (err == RFS_ERR_OTHER_CLUSTER)
		return refuse(reply, OTHER_CLUSTER, AGAIN);
	if (err == RFS_ERR_NOENT || err == RFS_ERR_STALE ||
	    (err == RFS_ERR_OK && attr.nlink == 0))
		return refuse(reply, "its directory no longer exists", AGAIN);
	if (err == RFS_ERR_OK)
		return true;
	snprintf(reply, MOUNTCTL_TEXT_BYTES,
		 MOUNTCTL_FAILED "cannot reach the cluster: %s; see \"raftfs "
				 "status\", and remount again",
		 *raftfs_reason() ? raftfs_reason() : rfs_err_text(err));
	return false;
}

/* No change of the old session arrives after its end. */
static bool await_steps(const struct stopped *stopped,
			char reply[MOUNTCTL_TEXT_BYTES])
{
	const int64_t end_raw_ns = clock_raw_ns() + STEPS_NS;

	while (!stopped->has_ended_sessions && clock_raw_ns() < end_raw_ns)
		usleep(LOOK_US);
	return stopped->has_ended_sessions ||
	       refuse(reply,
		      stopped->has_dropped_caches
			      ? "it cannot end its old session"
			      : "it has not finished stopping",
		      "see its log, and remount again");
}

/* The next process discards the unsent changes. */
static bool has_saved(const struct stopped *stopped,
		      char reply[MOUNTCTL_TEXT_BYTES])
{
	char unsent[UNSENT_TEXT_BYTES];

	if (unsent_save(stopped->mount->fs, &stopped->mount->files))
		return true;
	unsent_describe(unsent);
	return refuse(reply, unsent + strlen("; "),
		      "remount again when they are saved");
}

static bool owns_root(struct raftfs *fs, char reply[MOUNTCTL_TEXT_BYTES])
{
	if (mountstate->head.ownership.token == 0)
		return true;
	const enum rfs_err err = exclusive_take_again(fs);

	if (err != RFS_ERR_OK)
		snprintf(reply, MOUNTCTL_TEXT_BYTES,
			 MOUNTCTL_FAILED "cannot mount exclusively: %s%s",
			 raftfs_reason(),
			 err == RFS_ERR_LOCKED ? "; unmount it there first"
					       : "");
	return err == RFS_ERR_OK;
}

/* The mount's own connection refuses all calls, so another one asks. */
static bool cluster_admits(const struct stopped *stopped,
			   char reply[MOUNTCTL_TEXT_BYTES])
{
	struct raftfs *own = stopped->mount->fs;
	struct raftfs *fs;

	if (open_with_failover(mountstate->head.source, &fs) != RFS_ERR_OK)
		return refuse(reply, raftfs_reason(),
			      "repair that, and remount again");
	channel_set_hosts(&fs->shared->channel,
			  &own->shared->channel.endpoints.known.hosts);
	channel_set_mark(&fs->shared->channel,
			 channel_mark(&own->shared->channel));
	subdir_share(own, fs);
	fs->shared->mounted = own->shared->mounted;
	fs->shared->kernel_checked = own->shared->kernel_checked;
	fs->shared->wanted_life_ns = own->shared->wanted_life_ns;
	raftfs_set_timeout(fs, CLUSTER_NS);
	const bool admits = has_root(fs, reply) &&
			    await_steps(stopped, reply) &&
			    has_saved(stopped, reply) && owns_root(fs, reply);

	if (admits)
		deleg_return_lost(&stopped->mount->deleg, fs);
	raftfs_close(fs);
	return admits;
}

void revival_answer(struct stopped *stopped, struct handover *handover,
		    char reply[MOUNTCTL_TEXT_BYTES])
{
	static pthread_mutex_t one_at_a_time = PTHREAD_MUTEX_INITIALIZER;

	snprintf(reply, MOUNTCTL_TEXT_BYTES, MOUNTCTL_DONE);
	if (owner_fault(&stopped->mount->fs->shared->owner) == NULL)
		return;
	pthread_mutex_lock(&one_at_a_time);
	if (is_revivable(reply) && cluster_admits(stopped, reply))
		handover_revive(handover, reply);
	pthread_mutex_unlock(&one_at_a_time);
	log_warn("a remount leaves this mount stopped: %s",
		 reply + strlen(MOUNTCTL_FAILED));
}

/* --- the next process --- */

static void give_all(enum mountstate_kind kind)
{
	void *record;

	mountstate_for_each (kind, record)
		mountstate_give(kind, record);
}

/* The inodes and the tickets stay, because the kernel keeps its inodes. The
 * hand-over has left neither a session nor saved changes that count. */
static void forget_old_session(struct mountstate_head *head)
{
	old_opens_take_all();
	give_all(MOUNTSTATE_FILE);
	give_all(MOUNTSTATE_LOCKFILE);
	give_all(MOUNTSTATE_LOCK);
	memset(mountstate->losses.images, 0, sizeof(mountstate->losses.images));
	memset(&mountstate->loss_writers, 0, sizeof(mountstate->loss_writers));
	memset(mountstate->holders.list, 0,
	       mountstate->holders.used * sizeof(struct holder));
	mountstate->holders.used = 0;
	memset(&head->unsent, 0, sizeof(head->unsent));
	head->ownership.session = 0;
	head->ownership.is_quiet = false;
}

/* The order comes last, so the process after a crash repeats all of this. */
bool revival_resume(const struct mount *mount)
{
	struct mountstate_head *head = &mountstate->head;
	const bool revives = head->is_reviving && head->ownership.note_id == 0;

	old_opens_resume(mount->attr_timeout_s > 0);
	if (revives) {
		forget_old_session(head);
		head->ownership.is_stopped = false;
	}
	head->is_reviving = false;
	return revives;
}
