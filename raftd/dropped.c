/* The file `dropped`, one line of text, and the removal of a log. */
#include "raftd/dropped.h"

#include <dirent.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sysexits.h>
#include <unistd.h>

#include "common/check.h"
#include "common/os/clock.h"
#include "common/config/config.h"
#include "common/os/directory.h"
#include "common/os/log.h"
#include "raftd/disk/snapfile.h"

#define PATH_BYTES (CONFIG_PATH_MAX + 64)
#define NOTE_BYTES 80

void dropped_load(const char *dir, struct dropped *dropped)
{
	char path[PATH_BYTES], text[NOTE_BYTES];
	char *at = text;

	*dropped = (struct dropped){0};
	snprintf(path, sizeof(path), "%s/dropped", dir);
	FILE *file = fopen(path, "re");

	if (file == NULL)
		return;
	if (fgets(text, sizeof(text), file) != NULL) {
		dropped->index = strtoull(at, &at, 10);
		dropped->leader = (uint32_t)strtoul(at, &at, 10);
		dropped->wall_ns = strtoll(at, &at, 10);
		if (*at != '\n' || dropped->wall_ns <= 0)
			*dropped = (struct dropped){0};
	}
	fclose(file);
}

void dropped_note(const char *dir, struct dropped *dropped, uint64_t index,
		  uint32_t leader)
{
	char path[PATH_BYTES], text[NOTE_BYTES];

	*dropped = (struct dropped){index, leader, clock_wall_ns()};
	snprintf(path, sizeof(path), "%s/dropped", dir);
	const int bytes =
		snprintf(text, sizeof(text), "%" PRIu64 " %u %" PRId64 "\n",
			 index, leader, dropped->wall_ns);

	log_error("log: the cluster has dropped entries that were committed "
		  "here, up to %" PRIu64 "; acknowledged writes may be lost: "
		  "see WRITES_LOST in raftfs(7)",
		  index);
	if (directory_replace_file(path, text, (size_t)bytes) != 0)
		log_errno("writing %s", path);
}

void dropped_give_up_log(struct hardstate_file *file, struct hardstate state)
{
	CHECK(state.floor.index != 0);
	state.log_id = 0;
	/* After a failure the next start meets the contradiction again. */
	if (hardstate_write(file, &state) == RFS_ERR_OK)
		log_warn("log: given up; restarting to take the leader's");
	_exit(EX_TEMPFAIL);
}

bool dropped_has_given_up(const struct hardstate *state)
{
	return state->log_id == 0 && state->floor.index != 0;
}

static bool empty_directory(const char *path)
{
	DIR *dir = opendir(path);
	const struct dirent *entry;
	bool done = true;

	if (dir == NULL)
		return false;
	while (done && (entry = readdir(dir)) != NULL)
		done = entry->d_name[0] == '.' ||
		       unlinkat(dirfd(dir), entry->d_name, 0) == 0;
	done = done && fsync(dirfd(dir)) == 0;
	closedir(dir);
	return done;
}

enum rfs_err dropped_remove_log(const char *dir)
{
	char wal[PATH_BYTES], note[PATH_BYTES];

	snprintf(wal, sizeof(wal), "%s/wal", dir);
	snprintf(note, sizeof(note), "%s/snapshot.meta", dir);
	if (empty_directory(wal) && snapfile_remove_meta(note) == 0)
		return RFS_ERR_OK;
	log_errno("%s: removing the log that was given up", dir);
	return RFS_ERR_IO;
}
