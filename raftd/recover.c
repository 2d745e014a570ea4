/* Writes a snapshot's note and a hard state; the first start adds the log. */
#include "raftd/recover.h"

#include <errno.h>
#include <sodium.h>
#include <sys/stat.h>

#include "common/os/directory.h"
#include "common/os/keys.h"
#include "common/os/log.h"
#include "proto/archive.h"
#include "raftd/roster.h"
#include "raftd/disk/hardstate.h"
#include "raftd/disk/snapfile.h"

#define DIR "./raftd"

static enum rfs_err write_note(const struct archive *archive,
			       const struct config_node *self)
{
	struct raft_membership alone = {.last_id = self->id, .count = 1};
	struct snapfile_meta note = {
		.at = {.index = archive->index,
		       .term = archive->term,
		       .stamp = {.epoch = archive->epoch,
				 .ts_ns = archive->ts_ns}},
		.bytes = archive->state_bytes,
	};

	roster_about(self, &alone.members[0]);
	alone.members[0].voter = true;
	note.membership_bytes = raft_membership_encode(&alone, note.membership);
	memcpy(note.sha256, archive->state_sha256, sizeof(note.sha256));
	return snapfile_save_meta(DIR "/snapshot.meta", &note);
}

static enum rfs_err write_hardstate(const struct archive *archive)
{
	struct hardstate_file *file = NULL;
	struct hardstate state;
	enum rfs_err err = hardstate_open(DIR "/hardstate", &file, &state);

	if (err != RFS_ERR_OK)
		return err;
	keys_init();
	state.term = archive->term;
	state.founding.phase = RAFT_FOUNDED;
	while (state.founding.lineage == 0)
		randombytes_buf(&state.founding.lineage,
				sizeof(state.founding.lineage));
	err = hardstate_write(file, &state);
	hardstate_close(file);
	return err;
}

enum rfs_err recover_log(const struct config *config, FILE *in)
{
	struct archive archive;
	enum rfs_err err = archive_read(in, &archive);

	if (!err && (mkdir(DIR, 0700) != 0 || directory_sync_of(DIR) != 0))
		err = rfs_err_from_errno(errno);
	if (err == RFS_ERR_OK)
		err = write_note(&archive, config_self(config));
	if (err == RFS_ERR_OK)
		err = write_hardstate(&archive);
	if (err != RFS_ERR_OK)
		log_error("cannot begin the log: %s", rfs_err_text(err));
	return err;
}
