/* The snapshot goes among the snapshots, and the chunks into their stores. The
 * first start then restores the state, as it does after a power cut. */
#include "storaged/objects/unpack.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/os/directory.h"
#include "common/os/log.h"
#include "proto/archive.h"
#include "storaged/core/record/chunkmap.h"
#include "storaged/disk/chunks.h"
#include "storaged/disk/disk.h"
#include "storaged/disk/packs.h"
#include "storaged/disk/snapshot.h"

#define DIR	 "storaged"
#define ARRIVING DIR "/arriving"

struct unpack {
	FILE *in;
	struct archive archive;
	struct snapshots *snapshots;
	struct chunks *chunks;
	struct packs *packs;
	struct lmdbkv *env;
	uint8_t data[CHUNKFILE_DATA_MAX];
};

static enum rfs_err take(struct unpack *unpack, size_t bytes)
{
	return fread(unpack->data, 1, bytes, unpack->in) == bytes
		       ? RFS_ERR_OK
		       : RFS_ERR_CORRUPT;
}

static enum rfs_err take_state(struct unpack *unpack)
{
	const struct archive *archive = &unpack->archive;
	struct snapshot_meta meta = {
		.index = archive->index,
		.term = archive->term,
		.epoch = archive->epoch,
		.ts_ns = archive->ts_ns,
		.bytes = archive->state_bytes,
	};
	const int fd =
		open(ARRIVING, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	enum rfs_err err = RFS_ERR_OK;

	if (fd < 0)
		return rfs_err_from_errno(errno);
	(void)unlink(ARRIVING);
	memcpy(meta.sha256, archive->state_sha256, HASH_BYTES);
	for (uint64_t at = 0; err == RFS_ERR_OK && at < meta.bytes;) {
		const size_t bytes = MIN(meta.bytes - at, sizeof(unpack->data));

		err = take(unpack, bytes);
		if (err == RFS_ERR_OK)
			err = disk_write(fd, unpack->data, bytes, at);
		at += bytes;
	}
	if (err == RFS_ERR_OK)
		err = snapshots_receive(unpack->snapshots, fd, &meta);
	close(fd);
	return err ? err
		   : snapshots_open_env(unpack->snapshots, &meta, &unpack->env);
}

static enum rfs_err keep(struct unpack *unpack, uint64_t chunk, uint32_t bytes)
{
	struct chunk_put put = {
		.id = chunk,
		.data = unpack->data,
		.bytes = bytes,
		.uncached = true,
	};
	struct chunk_put *const puts[] = {&put};

	if (chunk & MACHINE_CHUNK_INLINE)
		return packs_put(unpack->packs, chunk, unpack->data, bytes);
	chunks_put(unpack->chunks, puts, 1);
	return put.err;
}

/* *last: the chunk before it. Ids ascend, so none can stand in for another. */
static enum rfs_err take_chunk(struct unpack *unpack, struct kv *kv,
			       uint64_t *last)
{
	uint8_t sha256[HASH_BYTES];
	struct query_chunk record;
	struct reader r;

	if (take(unpack, ARCHIVE_CHUNK_HEAD_BYTES) != RFS_ERR_OK)
		return RFS_ERR_CORRUPT;
	reader_init(&r, unpack->data, ARCHIVE_CHUNK_HEAD_BYTES);
	const uint64_t chunk = reader_u64le(&r);
	const uint32_t bytes = reader_u32le(&r);
	const size_t most = chunk & MACHINE_CHUNK_INLINE ? PACKS_RECORD_MAX
							 : sizeof(unpack->data);

	if (chunk <= *last || bytes == 0 || bytes > most ||
	    chunkmap_chunk(kv, chunk, &record) != RFS_ERR_OK ||
	    bytes != record.bytes || take(unpack, bytes) != RFS_ERR_OK)
		return RFS_ERR_CORRUPT;
	hash_bytes(unpack->data, bytes, sha256);
	if (memcmp(sha256, record.sha256, HASH_BYTES) != 0)
		return RFS_ERR_CORRUPT;
	*last = chunk;
	return keep(unpack, chunk, bytes);
}

static enum rfs_err take_chunks(struct unpack *unpack)
{
	uint64_t last = 0;
	struct kv kv;
	enum rfs_err err = lmdbkv_begin_read(unpack->env, &kv);

	if (err != RFS_ERR_OK)
		return err;
	for (uint64_t i = 0; !err && i < unpack->archive.chunk_count; i++)
		err = take_chunk(unpack, &kv, &last);
	lmdbkv_end_read(unpack->env, &kv);
	if (err == RFS_ERR_OK && fgetc(unpack->in) != EOF)
		err = RFS_ERR_CORRUPT;
	return err;
}

static enum rfs_err sync_packs(struct packs *packs)
{
	struct packs_sync *sync = packs_sync_begin(packs);

	if (sync == NULL)
		return RFS_ERR_NOMEM;
	const enum rfs_err err = packs_sync_run(sync);

	packs_sync_end(packs, sync, err);
	return err;
}

static enum rfs_err open_stores(struct unpack *unpack)
{
	if (mkdir(DIR, 0700) != 0 || directory_sync_of("./" DIR) != 0)
		return rfs_err_from_errno(errno);
	enum rfs_err err = snapshots_open(DIR "/snapshots", &unpack->snapshots);

	if (err == RFS_ERR_OK)
		err = chunks_open(DIR "/chunks", &unpack->chunks);
	return err ? err
		   : packs_open(DIR "/packs", PACKS_FULL_BYTES, &unpack->packs);
}

enum rfs_err unpack_archive(FILE *in)
{
	struct unpack *unpack = calloc(1, sizeof(*unpack));

	if (unpack == NULL)
		return RFS_ERR_NOMEM;
	unpack->in = in;
	enum rfs_err err = archive_read(in, &unpack->archive);

	if (err == RFS_ERR_OK)
		err = open_stores(unpack);
	if (err == RFS_ERR_OK)
		err = take_state(unpack);
	if (err == RFS_ERR_OK)
		err = take_chunks(unpack);
	if (err == RFS_ERR_OK)
		err = sync_packs(unpack->packs);
	if (err != RFS_ERR_OK && err != RFS_ERR_CORRUPT)
		log_error("cannot unpack the checkpoint: %s",
			  rfs_err_text(err));
	lmdbkv_close(unpack->env);
	packs_close(unpack->packs);
	chunks_close(unpack->chunks);
	snapshots_close(unpack->snapshots);
	free(unpack);
	return err;
}
