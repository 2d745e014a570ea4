/* Chooses the directory for unsent files, and keeps the outcome. */
#include "client/mount/file/unsent.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <time.h>
#include <unistd.h>

#include "client/lib/session.h"
#include "client/mount/base/saved_changes.h"
#include "client/mount/file/unsent_write.h"
#include "common/os/clock.h"
#include "common/units.h"
#include "proto/request_fields.h"

#define BASE_NAME  "raftfs-unsent"
#define LABEL_MAX  32u
#define PLACES_MAX 2u
#define DIR_BYTES  sizeof(mountstate->head.unsent.dir)

#define BRIEF_NS NS_PER_SEC
/* Reads wait up to 12 s for the delegation of a fenced session. */
#define PATIENT_NS (15 * NS_PER_SEC)
#define FETCH_NS   (10 * NS_PER_SEC)

static pthread_mutex_t saving = PTHREAD_MUTEX_INITIALIZER;
static _Atomic uint64_t free_blocks_at_failure;

/* --- the directory --- */

/* In the order of preference. Returns how many there are. */
static size_t list_places(char places[PLACES_MAX][PATH_MAX])
{
	const char *chosen = getenv("RAFTFS_UNSENT_DIR");
	const char *state = getenv("XDG_STATE_HOME"), *home = getenv("HOME");
	size_t count = 0;

	if (chosen != NULL && chosen[0] == '/') {
		snprintf(places[0], PATH_MAX, "%s", chosen);
		return 1;
	}
	if (geteuid() == 0)
		snprintf(places[count++], PATH_MAX, "/var/lib/" BASE_NAME);
	else if (state != NULL && state[0] == '/')
		snprintf(places[count++], PATH_MAX, "%s/" BASE_NAME, state);
	else if (home != NULL && home[0] == '/')
		snprintf(places[count++], PATH_MAX,
			 "%s/.local/state/" BASE_NAME, home);
	snprintf(places[count++], PATH_MAX, "/var/tmp/" BASE_NAME "-%u",
		 (unsigned int)geteuid());
	return count;
}

/* After the unmount, such a path would lead below the next mount. */
static bool is_on_mount(const char *path)
{
	const char *top = mountstate->head.mountpoint;
	const size_t bytes = strlen(top);

	return strncmp(path, top, bytes) == 0 &&
	       (path[bytes] == '/' || path[bytes] == '\0');
}

/* Another user who could rename in it could redirect the saving. */
static int make_place(char *place)
{
	struct stat st;

	for (char *at = place; (at = strchr(at + 1, '/')) != NULL; *at = '/') {
		*at = '\0';
		(void)mkdir(place, 0700);
	}
	if ((mkdir(place, 0700) != 0 && errno != EEXIST) ||
	    lstat(place, &st) != 0)
		return errno;
	if (st.st_uid != geteuid())
		return EPERM;
	if (stat(place, &st) != 0)
		return errno;
	return st.st_uid == geteuid() && (!(st.st_mode & (S_IWGRP | S_IWOTH)) ||
					  (st.st_mode & S_ISVTX))
		       ? 0
		       : EPERM;
}

/* Memory would not outlast a restart, and another mount may stop too. */
static bool is_lasting(const char *place)
{
	struct statfs disk;

	return statfs(place, &disk) == 0 && disk.f_type != TMPFS_MAGIC &&
	       disk.f_type != RAMFS_MAGIC && disk.f_type != FUSE_SUPER_MAGIC;
}

/* The name tells the time and the mount point, and needs no quoting. */
static int make_dir_in(const char *place, char dir[DIR_BYTES])
{
	const time_t now = (time_t)(clock_wall_ns() / NS_PER_SEC);
	const char *name = strrchr(mountstate->head.mountpoint, '/');
	char when[32], label[LABEL_MAX];
	struct tm utc;

	strftime(when, sizeof(when), "%Y%m%dT%H%M%SZ", gmtime_r(&now, &utc));
	snprintf(label, sizeof(label), "%.31s", name != NULL ? name + 1 : "");
	for (char *at = label; *at != '\0'; at++)
		if (!isascii(*at) || !isalnum(*at))
			*at = '_';
	if ((size_t)snprintf(dir, DIR_BYTES, "%s/%s-%s-XXXXXX", place, when,
			     label) >= DIR_BYTES)
		return ENAMETOOLONG;
	return mkdtemp(dir) != NULL ? 0 : errno;
}

/* Returns an errno. The state then names the first place. */
static int make_dir(struct mountstate_unsent *state)
{
	char places[PLACES_MAX][PATH_MAX], dir[DIR_BYTES];
	const size_t count = list_places(places);
	int first_eno = 0;

	for (size_t i = 0; i < 2 * count; i++) {
		char *place = places[i < count ? i : i - count];
		int eno = is_on_mount(place) ? EXDEV : make_place(place);

		if (eno == 0 && i < count && !is_lasting(place))
			continue;
		if (eno == 0 && (eno = make_dir_in(place, dir)) == 0) {
			memcpy(state->dir, dir, DIR_BYTES);
			state->has_dir = true;
			return 0;
		}
		if (first_eno == 0)
			first_eno = eno;
	}
	snprintf(state->dir, DIR_BYTES, "%.*s", (int)DIR_BYTES - 1, places[0]);
	return first_eno;
}

/* The user may have moved the directory of a failed attempt away. */
static int open_dir(struct mountstate_unsent *state, int *fd)
{
	const int flags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;

	if (state->has_dir && (*fd = open(state->dir, flags)) >= 0)
		return 0;
	state->has_dir = false;
	const int eno = make_dir(state);

	if (eno != 0)
		return eno;
	*fd = open(state->dir, flags);
	return *fd >= 0 ? 0 : errno;
}

/* --- saving --- */

static uint64_t free_blocks(const struct mountstate_unsent *state)
{
	struct statfs disk;

	return statfs(state->dir, &disk) == 0 ? disk.f_bfree + disk.f_ffree : 0;
}

static bool cluster_answers(struct raftfs *fs)
{
	struct raftfs brief = session_within(fs, BRIEF_NS);
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_SYNC_POINT);
	call.first = call.is_for_status = true;
	const enum rfs_err err = session_run(&brief, &call);

	call_fini(&call);
	return err == RFS_ERR_OK;
}

/* The cluster can be slow to answer, so the unsent bytes reach the disk in a
 * first round that hardly waits for it. */
static int save(struct mountstate_unsent *state, struct raftfs *fs,
		struct files *files)
{
	struct unsent_tree tree;
	int fd = -1;
	int eno = open_dir(state, &fd);

	if (eno != 0)
		return eno;
	const bool asks = cluster_answers(fs);

	unsent_tree_build(&tree, fs, files, asks ? BRIEF_NS : 0);
	eno = unsent_write(&tree, fd);
	if (eno == 0 && asks && tree.has_timed_out) {
		unsent_tree_fini(&tree);
		unsent_tree_build(&tree, fs, files, PATIENT_NS);
		eno = unsent_write(&tree, fd);
	}
	tree.ask_until_raw_ns = asks ? clock_raw_ns() + FETCH_NS : 0;
	if (eno == 0)
		eno = unsent_write_finish(&tree, fd);
	unsent_tree_fini(&tree);
	close(fd);
	return eno;
}

bool unsent_save(struct raftfs *fs, struct files *files)
{
	struct mountstate_unsent *state = &mountstate->head.unsent;

	pthread_mutex_lock(&saving);
	if (!state->is_saved && saved_changes_are_kept() &&
	    saved_changes_exist()) {
		/* The guard in the way may be this mount's own. */
		struct raftfs passing = session_past_guards(fs);

		state->eno = save(state, &passing, files);
		state->is_saved = state->eno == 0;
		free_blocks_at_failure = free_blocks(state);
	}
	const bool is_safe = state->eno == 0;

	pthread_mutex_unlock(&saving);
	return is_safe;
}

bool unsent_has_failed(void)
{
	return mountstate->head.unsent.eno != 0;
}

bool unsent_may_retry(void)
{
	const struct mountstate_unsent *state = &mountstate->head.unsent;

	return unsent_has_failed() &&
	       (!state->has_dir ||
		free_blocks(state) > free_blocks_at_failure ||
		access(state->dir, F_OK) != 0);
}

bool unsent_is_pending(void)
{
	const struct mountstate_unsent *state = &mountstate->head.unsent;

	return !state->is_saved && state->eno == 0 &&
	       saved_changes_are_kept() && saved_changes_exist();
}

void unsent_describe(char text[UNSENT_TEXT_BYTES])
{
	const struct mountstate_unsent *state = &mountstate->head.unsent;
	const int eno = state->eno;

	text[0] = '\0';
	if (eno != 0)
		snprintf(text, UNSENT_TEXT_BYTES,
			 REQUEST_STOPS_UNSENT "are NOT all saved in %s: %s; an "
					      "unmount loses the rest",
			 state->dir,
			 eno == ENOSPC || eno == EDQUOT
				 ? "the local disk is full"
			 : eno == EXDEV ? "that is on the mount itself"
					: strerror(eno));
	else if (state->is_saved)
		snprintf(text, UNSENT_TEXT_BYTES,
			 REQUEST_STOPS_UNSENT "are saved in %s%s", state->dir,
			 state->lacks_changes ? " but lack some writes" : "");
	else if (unsent_is_pending())
		snprintf(text, UNSENT_TEXT_BYTES,
			 REQUEST_STOPS_UNSENT "are being saved");
}
