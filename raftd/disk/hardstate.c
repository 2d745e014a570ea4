/* Term and vote on disk: two pages of one small file. */
#include "raftd/disk/hardstate.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/bytes.h"
#include "common/check.h"
#include "common/crc32c.h"
#include "common/os/directory.h"
#include "common/os/diskerr.h"
#include "common/os/log.h"
#include "common/os/sectors.h"

#define MAGIC	     0x48534652u /* "RFSH" */
#define VERSION	     4u
#define VERSION_OLD  3u /* without founding */
#define COPY_COUNT   2
#define PAGE_BYTES   4096u
#define RECORD_BYTES 128u

struct hardstate_file {
	char path[512];
	int fd;
	pthread_mutex_t mutex; /* of writes */
	struct hardstate written;
	uint64_t write_count;
	_Atomic uint64_t sync_count; /* read by another thread */
};

static void encode(const struct hardstate *state, uint64_t write_count,
		   uint8_t image[RECORD_BYTES])
{
	struct writer w;

	memset(image, 0, RECORD_BYTES);
	writer_init(&w, image, RECORD_BYTES);
	writer_u32le(&w, MAGIC);
	writer_u32le(&w, VERSION);
	writer_u64le(&w, write_count);
	writer_u64le(&w, state->log_id);
	writer_u64le(&w, state->term);
	writer_u32le(&w, state->voted_for);
	writer_u32le(&w, state->node);
	writer_u64le(&w, state->supported_term);
	writer_u64le(&w, state->floor.index);
	writer_u64le(&w, state->floor.term);
	writer_u64le(&w, state->founding.lineage);
	writer_u32le(&w, state->founding.phase);
	writer_u32le(&w, crc32c(0, image, writer_bytes(&w)));
	CHECK(!w.bad);
}

static enum rfs_err decode(const uint8_t image[RECORD_BYTES],
			   struct hardstate *state, uint64_t *write_count)
{
	struct reader r;
	uint32_t version, sum, phase = RAFT_FOUNDED;

	reader_init(&r, image, RECORD_BYTES);
	if (reader_u32le(&r) != MAGIC)
		return RFS_ERR_CORRUPT;
	version = reader_u32le(&r);
	*write_count = reader_u64le(&r);
	state->log_id = reader_u64le(&r);
	state->term = reader_u64le(&r);
	state->voted_for = reader_u32le(&r);
	state->node = reader_u32le(&r);
	state->supported_term = reader_u64le(&r);
	state->floor.index = reader_u64le(&r);
	state->floor.term = reader_u64le(&r);
	state->founding.lineage = 0;
	if (version != VERSION_OLD) {
		state->founding.lineage = reader_u64le(&r);
		phase = reader_u32le(&r);
	}
	state->founding.phase = (enum raft_founding_phase)phase;
	sum = crc32c(0, image, (size_t)(r.at - image));
	if (reader_u32le(&r) != sum)
		return RFS_ERR_CORRUPT;
	if (version != VERSION && version != VERSION_OLD)
		return RFS_ERR_VERSION;
	return phase <= RAFT_PHASE_LAST ? RFS_ERR_OK : RFS_ERR_CORRUPT;
}

static enum rfs_err write_copies(struct hardstate_file *file,
				 const struct hardstate *state)
{
	uint8_t image[RECORD_BYTES];

	file->written = *state;
	encode(state, ++file->write_count, image);
	errno = 0; /* a short write does not set it */
	for (unsigned int i = 0; i < COPY_COUNT; i++) {
		if (sectors_pwrite(file->fd, image, sizeof(image), i * PAGE_BYTES) !=
		    (ssize_t)sizeof(image))
			return diskerr();
	}
	file->sync_count++;
	return fdatasync(file->fd) == 0 ? RFS_ERR_OK : diskerr();
}

enum rfs_err hardstate_write(struct hardstate_file *file,
			     const struct hardstate *state)
{
	pthread_mutex_lock(&file->mutex);
	enum rfs_err err = write_copies(file, state);

	pthread_mutex_unlock(&file->mutex);
	if (err == RFS_ERR_IO)
		log_errno("hardstate: writing %s failed; what is on the disk "
			  "is unknown",
			  file->path);
	return err;
}

static enum rfs_err read_copy(const struct hardstate_file *file, unsigned int i,
			      struct hardstate *state, uint64_t *write_count)
{
	uint8_t image[RECORD_BYTES];
	enum rfs_err err = RFS_ERR_CORRUPT;

	if (sectors_pread(file->fd, image, sizeof(image), i * PAGE_BYTES) ==
	    (ssize_t)sizeof(image))
		err = decode(image, state, write_count);
	if (err == RFS_ERR_CORRUPT)
		log_warn("hardstate: %s: copy %u at offset %u is bad",
			 file->path, i, i * PAGE_BYTES);
	return err;
}

/* The reads take no lock, so that no vote waits for them. */
enum rfs_err hardstate_scrub(struct hardstate_file *file, bool *was_bad)
{
	struct hardstate copy;
	uint64_t write_count;

	sectors_drop_cache(file->fd);
	*was_bad = false;
	for (unsigned int i = 0; i < COPY_COUNT; i++)
		*was_bad |= read_copy(file, i, &copy, &write_count) != RFS_ERR_OK;
	return *was_bad ? hardstate_write(file, &file->written) : RFS_ERR_OK;
}

/* The newer good copy; a bad one is reported and made good again. */
static enum rfs_err read_copies(struct hardstate_file *file,
				struct hardstate *state)
{
	unsigned int good_count = 0;

	for (unsigned int i = 0; i < COPY_COUNT; i++) {
		struct hardstate copy;
		uint64_t write_count;
		const enum rfs_err err = read_copy(file, i, &copy, &write_count);

		if (err == RFS_ERR_VERSION) {
			log_error("hardstate: %s was written by another "
				  "version",
				  file->path);
			return err;
		}
		if (err != RFS_ERR_OK)
			continue;
		if (good_count++ == 0 || write_count > file->write_count) {
			file->write_count = write_count;
			*state = copy;
		}
	}
	if (good_count == 0) {
		log_error("hardstate: both copies in %s are bad: this node no "
			  "longer knows how it voted and will not start: see "
			  "DAMAGE in raftfs-raftd(8)",
			  file->path);
		return RFS_ERR_CORRUPT;
	}
	/* A crash may have left the name unsynced, or the last record. */
	if (directory_sync_of(file->path) != 0) {
		log_errno("hardstate: syncing the directory of %s", file->path);
		return RFS_ERR_IO;
	}
	return hardstate_write(file, state);
}

/* A new file is complete under another name before it gets its own. */
static enum rfs_err create(struct hardstate_file *file)
{
	static const uint8_t zeros[COPY_COUNT * PAGE_BYTES];
	const struct hardstate none = { 0 };
	char temporary[sizeof(file->path) + 8];

	snprintf(temporary, sizeof(temporary), "%s.tmp", file->path);
	file->fd = open(temporary, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC,
			0600);
	if (file->fd < 0 ||
	    write(file->fd, zeros, sizeof(zeros)) != (ssize_t)sizeof(zeros) ||
	    write_copies(file, &none) != RFS_ERR_OK || fsync(file->fd) != 0 ||
	    rename(temporary, file->path) != 0 ||
	    directory_sync_of(file->path) != 0) {
		log_errno("hardstate: creating %s", file->path);
		return diskerr();
	}
	return RFS_ERR_OK;
}

enum rfs_err hardstate_open(const char *path, struct hardstate_file **opened,
			    struct hardstate *state)
{
	struct hardstate_file *file = calloc(1, sizeof(*file));
	struct hardstate found = { 0 };
	enum rfs_err err;

	if (file == NULL)
		return RFS_ERR_NOMEM;
	pthread_mutex_init(&file->mutex, NULL);
	snprintf(file->path, sizeof(file->path), "%s", path);
	file->fd = open(path, O_RDWR | O_CLOEXEC);
	if (file->fd >= 0) {
		err = read_copies(file, &found);
	} else if (errno == ENOENT) {
		err = create(file);
	} else {
		log_errno("hardstate: opening %s", path);
		err = RFS_ERR_IO;
	}
	if (err != RFS_ERR_OK) {
		hardstate_close(file);
		return err;
	}
	*opened = file;
	*state = found;
	return RFS_ERR_OK;
}

uint64_t hardstate_syncs(const struct hardstate_file *file)
{
	return file->sync_count;
}

void hardstate_close(struct hardstate_file *file)
{
	if (file == NULL)
		return;
	if (file->fd >= 0)
		close(file->fd);
	pthread_mutex_destroy(&file->mutex);
	free(file);
}
