/* Rebuilds the tables of a mount, and ends the session of a dead process. */
#include "client/mount/resume.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "client/lib/core/lockcall.h"
#include "client/lib/session.h"
#include "client/mount/base/opens.h"
#include "client/mount/base/saved_changes.h"
#include "client/mount/setup/upgrade.h"
#include "client/mount/setup/watcher.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/version.h"

#define REQUEST_NS (2 * NS_PER_SEC)
#define AGAIN_NS   (100 * NS_PER_MS)

bool resume_begin(struct resume *resume, struct mount *mount)
{
	struct mountstate_head *head = &mountstate->head;

	*resume = (struct resume){
		.mount = mount,
		.is_restart = head->watcher_pid == getpid(),
		.has_crashed = !head->is_handed_over,
	};
	(void)prctl(PR_SET_NAME, "raftfs-mount");
	if (!resume->is_restart)
		return head->server_pid == getpid();
	requests_distrust(head->server_pid, head->echo_thread);
	head->has_restarted = true;
	watcher_start();
	return true;
}

/* --- the session of a dead process (P7) --- */

static enum rfs_err pin_if_unnamed(struct mount *mount, uint64_t ino)
{
	bool is_unnamed = false;
	enum rfs_err err = succession_is_unnamed(mount->fs, ino, &is_unnamed);

	if (is_unnamed)
		err = files_pin(&mount->files, mount->fs, ino);
	if (err == RFS_ERR_OK || err == RFS_ERR_BUSY || lockcall_is_outage(err))
		return err;
	log_warn("inode %" PRIu64 " is open, but the restarted mount cannot "
		 "keep it: %s",
		 ino, rfs_err_text(err));
	return RFS_ERR_OK;
}

/* The old session keeps the files that have lost their names so far, and the
 * new one is asked about all later ones (F14). */
static enum rfs_err replace_session(struct mount *mount)
{
	uint64_t session;
	uint64_t *inos;
	enum rfs_err err = session_open(mount->fs, &session);
	const size_t count = files_list(&mount->files, &inos);

	if (inos == NULL)
		return RFS_ERR_NOMEM;
	for (size_t i = 0; i < count && err == RFS_ERR_OK; i++)
		err = pin_if_unnamed(mount, inos[i]);
	free(inos);
	return err != RFS_ERR_OK ? err : succession_end(mount->fs);
}

static int64_t succeed(void *mount)
{
	session_limit(REQUEST_NS);
	return replace_session(mount) == RFS_ERR_OK ? -1 : AGAIN_NS;
}

/* --- the tables --- */

static bool adopt_note(void *inodes, struct mountstate_note *note)
{
	return note->kind == DIR_NOTES_LISTING ? dir_adopt(note)
					       : inodes_adopt(inodes, note);
}

static void restore_descriptions(struct resume *resume)
{
	struct mount *mount = resume->mount;
	struct mountstate_open *record;

	opens_resume();
	resume->lost_files =
		files_resume(&mount->files, mount->fs, !resume->has_crashed);
	mountstate_for_each (MOUNTSTATE_OPEN, record) {
		if (record->is_dir)
			dir_resume(record);
		else
			data_resume(mount, record);
	}
	dir_notes_resume(adopt_note, &mount->inodes);
}

/* From here on this program uses the session, so its death is a crash. */
static void take_over(const struct resume *resume)
{
	struct mountstate_head *head = &mountstate->head;

	head->is_upgrading = false;
	head->is_handed_over = false;
	alarm(0);
	if (resume->has_crashed)
		succession_replace(resume->mount->fs);
	else
		succession_adopt(resume->mount->fs);
	if (resume->is_restart)
		return;
	watcher_start_with_fallback();
	head->failure[0] = '\0';
	(void)upgrade_own_program(head->program);
}

bool resume_restore(struct resume *resume)
{
	struct mount *mount = resume->mount;

	mountstate_resume();
	resume->requests =
		requests_resume(mountstate->head.fuse_fd, resume->has_crashed);
	saved_changes_resume(resume->has_crashed);
	if (!inodes_resume(&mount->inodes))
		return false;
	stops_attach(&mount->files.stops);
	resume->lost_changes = deleg_attach(&mount->deleg, resume->has_crashed);
	restore_descriptions(resume);
	(void)saved_changes_end_resume();
	take_over(resume);
	/* Mappings may show old data: nobody knows what the kernel has seen. */
	mount->invalidate.looks_again = true;
	return true;
}

/* --- starting --- */

/* Until then the kernel may have names that only the dead process knew (K11).
 */
static void outwait_lease(void)
{
	const int64_t until_raw_ns =
		mountstate->head.crash_raw_ns[0] + LEASES_BREAK_NS;
	int64_t left_ns;

	while ((left_ns = until_raw_ns - clock_raw_ns()) > 0)
		usleep((useconds_t)(left_ns / NS_PER_US + 1));
}

static void report(const struct resume *resume, unsigned int locked_files)
{
	if (resume->has_crashed)
		log_error("the mount's process had died, and was restarted. "
			  "Lost: the last writes to %u open files, %" PRIu64
			  " delegated changes, the locks of %u files. %u "
			  "changes were under way and have failed with EIO",
			  resume->lost_files, resume->lost_changes,
			  locked_files, resume->requests.failed);
	else if (resume->is_restart)
		log_error("the new program has failed; release " RAFTFS_VERSION
			  " goes on, and nothing is lost");
	else
		log_notice("release " RAFTFS_VERSION " has taken over");
}

void resume_finish(struct resume *resume)
{
	struct mount *mount = resume->mount;
	struct mountstate_head *head = &mountstate->head;
	const struct fuse_buf init = {.size = head->init_bytes,
				      .mem = head->init};

	if (init.size > 0)
		fuse_session_process_buf(mount->session, &init);
	deleg_resume(&mount->deleg);
	report(resume, locks_resume(&mount->locks));
	files_end_resume(&mount->files);
	worker_thread_init(&resume->succession, succeed, mount);
	if (head->session.predecessor != 0)
		(void)worker_thread_wake(&resume->succession);
	if (!resume->has_crashed) {
		leases_reset(&mount->leases);
		overlay_resume(&mount->overlay);
	} else if (mount->leases.is_enabled) {
		outwait_lease();
	}
}

void resume_stop(struct resume *resume)
{
	if (resume->succession.turn != NULL)
		worker_thread_stop(&resume->succession);
}
