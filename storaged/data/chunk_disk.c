/* Compares the disk's label with the node's copy of it. */
#include "storaged/data/chunk_disk.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/config/chunk_label.h"
#include "common/config/node_dir.h"
#include "common/os/directory.h"
#include "common/os/log.h"
#include "storaged/disk/disk.h"
#include "storaged/disk/packsync.h"

#define STAMP_TICKS  5u /* between two labels, while the disk is written */
#define HUNG_TICKS   30u
#define FAILURES_MAX 3u /* of probes in a row */
#define PATH_BYTES   (CONFIG_PATH_MAX + 64)
#define SEE_MANUAL   "see A DISK FOR LARGE DATA in raftfs(7)"

struct chunk_disk {
	struct work probe; /* first: a work is its disk */
	const struct config *config;
	struct chunks *chunks;
	char own_dir[CONFIG_PATH_MAX + 16]; /* data_dir/storaged */
	const char *dir;		    /* chunk_dir, or else own_dir */
	bool is_watched;		    /* chunk_dir is in use, or hung */
	bool is_probing;
	bool is_doubted;	     /* since the last label */
	bool is_suspected;	     /* until a label is written */
	struct work_pool *hung_pool; /* it was diverted */
	uint32_t probe_ticks;	     /* since the probe began */
	uint32_t stamp_ticks;	     /* since the last label */
	uint32_t failure_count;
	uint64_t stamped_uses; /* chunks_uses() at the last label */
	/* The probe's, while it is under way. */
	struct chunk_label label;
	bool stamps;
	const char *probe_fault; /* NULL: none */

	char fault[2 * PATH_BYTES]; /* "": the disk is in use */
	char next[2 * PATH_BYTES];
	DistributedFs__ChunkDiskStatus status;
};

enum cure {
	CURE_MOUNT,  /* or replace */
	CURE_ACCEPT, /* nothing is wrong but the administrator's word */
	CURE_OTHER_DISK,
	CURE_UNLOCK,
	CURE_MOVE_THERE,
	CURE_MOVE_BACK,
};

static void advise(struct chunk_disk *disk, enum cure cure)
{
	static const char *const before[] = {
		[CURE_MOUNT] = "check and mount that disk, and restart raftfs; "
			       "for a new, mounted disk, first run",
		[CURE_ACCEPT] = "mount the right disk, and restart raftfs; to "
				"use this one, first run",
		[CURE_MOVE_BACK] = "set chunk_dir again, or move the chunks "
				   "back (" SEE_MANUAL ") and run",
	};

	if (cure == CURE_OTHER_DISK)
		strcpy(disk->next, "mount this node's disk or an empty one, "
				   "and restart raftfs");
	else if (cure == CURE_UNLOCK)
		strcpy(disk->next, NODE_DIR_UNLOCK ", and restart raftfs");
	else if (cure == CURE_MOVE_THERE)
		strcpy(disk->next, "move them, or remove chunk_dir from "
				   "raftfs.conf; " SEE_MANUAL);
	else
		snprintf(disk->next, sizeof(disk->next),
			 "%s: touch %s/" CHUNK_LABEL_ACCEPT, before[cure],
			 disk->dir);
}

static void set_fault(struct chunk_disk *disk, enum cure cure,
		      const char *format, ...)
	__attribute__((format(printf, 3, 4)));

static void set_fault(struct chunk_disk *disk, enum cure cure,
		      const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(disk->fault, sizeof(disk->fault), format, args);
	va_end(args);
	advise(disk, cure);
	log_warn("%s; this node goes on without large data; %s", disk->fault,
		 disk->next);
	if (disk->chunks != NULL)
		chunks_set_out(disk->chunks, true);
}

static const char *path_in(const char *dir, const char *name,
			   char path[PATH_BYTES])
{
	snprintf(path, PATH_BYTES, "%s/%s", dir, name);
	return path;
}

/* --- a start --- */

/* D15. This must be durable before the labels agree again. */
static enum rfs_err doubt_all(const struct chunk_disk *disk)
{
	struct packsync_mark mark;
	char path[PATH_BYTES];
	enum rfs_err err = RFS_ERR_OK;
	const int fd = open(path_in(disk->own_dir, "packs", path),
			    O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd < 0)
		return errno == ENOENT ? RFS_ERR_OK : RFS_ERR_IO;
	/* Any other note proves nothing already. */
	if (packsync_load(fd, &mark) && mark.has_rest && !mark.is_damaged) {
		id_spans_add_all(&mark.note.unproven);
		mark.note.chunk_file_bytes = 0;
		mark.note.swept_wall_ns = 0;
		err = packsync_store(fd, &mark);
	}
	close(fd);
	return err;
}

static enum rfs_err remove_durably(const char *dir, const char *name)
{
	char path[PATH_BYTES];

	if (unlink(path_in(dir, name, path)) != 0 && errno == ENOENT)
		return RFS_ERR_OK;
	return access(path, F_OK) != 0 && directory_sync_of(path) == 0
		       ? RFS_ERR_OK
		       : RFS_ERR_IO;
}

static bool stop_at_first(void *found, uint64_t id, uint64_t file_bytes)
{
	(void)id;
	(void)file_bytes;
	*(bool *)found = true;
	return false;
}

/* A folder that cannot be opened counts as having chunks. */
static bool has_chunks(const char *dir)
{
	char path[PATH_BYTES];
	struct chunks *chunks;
	bool found = false;

	if (!chunk_label_dir_has(dir, CHUNK_LABEL_CHUNKS))
		return false;
	if (chunks_open(path_in(dir, CHUNK_LABEL_CHUNKS, path), &chunks))
		return true;
	chunks_each(chunks, stop_at_first, &found);
	chunks_close(chunks);
	return found;
}

static enum rfs_err open_in_data_dir(struct chunk_disk *disk)
{
	const char *dir = disk->own_dir;
	char path[PATH_BYTES];
	enum rfs_err err = RFS_ERR_OK;

	if (chunk_label_dir_has(dir, CHUNK_LABEL_ACCEPT)) {
		err = doubt_all(disk);
		if (err == RFS_ERR_OK)
			err = remove_durably(dir, CHUNK_LABEL_COPY);
		if (err == RFS_ERR_OK)
			err = remove_durably(dir, CHUNK_LABEL_ACCEPT);
	}
	if (err != RFS_ERR_OK)
		return err;
	if (!chunk_label_dir_has(dir, CHUNK_LABEL_COPY))
		return chunks_open(path_in(dir, CHUNK_LABEL_CHUNKS, path),
				   &disk->chunks);
	set_fault(disk, CURE_MOVE_BACK,
		  "its large data is in a chunk_dir, but that option is not "
		  "set");
	return RFS_ERR_OK;
}

struct found {
	enum rfs_err label_err, copy_err;
	struct chunk_label label, copy;
	bool is_accepted;
};

static bool is_foreign(const struct chunk_disk *disk, const struct found *found)
{
	if (found->label_err != RFS_ERR_OK)
		return false;
	return found->copy_err == RFS_ERR_OK
		       ? found->label.owner != found->copy.owner
		       : !chunk_label_names(&found->label, disk->config);
}

/* A decayed copy must not need the administrator. */
static bool is_known(const struct found *found)
{
	return found->copy_err == RFS_ERR_OK
		       ? found->label.disk == found->copy.disk
		       : found->copy_err == RFS_ERR_CORRUPT;
}

/* Sets a fault unless the node may use the disk. */
static void judge(struct chunk_disk *disk, struct found *found)
{
	const char *dir = disk->dir;

	found->copy_err =
		chunk_label_load(disk->own_dir, CHUNK_LABEL_COPY, &found->copy);
	found->is_accepted = chunk_label_dir_has(dir, CHUNK_LABEL_ACCEPT);
	found->label_err =
		chunk_label_load(dir, CHUNK_LABEL_FILE, &found->label);
	if (found->label_err == RFS_ERR_IO)
		set_fault(disk, CURE_MOUNT, "cannot read chunk_dir %s: %s", dir,
			  strerror(errno));
	else if (found->label_err == RFS_ERR_NOENT && node_dir_is_locked(dir))
		set_fault(disk, CURE_UNLOCK, "chunk_dir %s " NODE_DIR_LOCKED,
			  dir);
	else if (is_foreign(disk, found))
		set_fault(disk, CURE_OTHER_DISK,
			  "chunk_dir %s belongs to another node: %s (id %u) of "
			  "the cluster %s",
			  dir, found->label.name, found->label.node,
			  found->label.cluster);
	else if (found->copy_err == RFS_ERR_NOENT && has_chunks(disk->own_dir))
		set_fault(disk, CURE_MOVE_THERE,
			  "chunk_dir is set, but its chunks are still in "
			  "%s/" CHUNK_LABEL_CHUNKS,
			  disk->own_dir);
	else if (found->is_accepted)
		return;
	else if (found->label_err == RFS_ERR_NOENT)
		set_fault(disk, CURE_MOUNT,
			  "chunk_dir %s has no label: its disk is not mounted, "
			  "or is new",
			  dir);
	else if (found->label_err != RFS_ERR_OK)
		set_fault(disk, CURE_ACCEPT,
			  "the label in chunk_dir %s is damaged", dir);
	else if (!is_known(found))
		set_fault(disk, CURE_ACCEPT,
			  "chunk_dir %s is an earlier disk of this node", dir);
}

static struct chunk_label next_label(const struct chunk_disk *disk,
				     const struct found *found)
{
	struct chunk_label label = found->label;

	if (found->copy_err == RFS_ERR_OK)
		label.owner = found->copy.owner;
	else if (found->label_err != RFS_ERR_OK)
		randombytes_buf(&label.owner, sizeof(label.owner));
	if (found->is_accepted)
		randombytes_buf(&label.disk, sizeof(label.disk));
	label.serial = MAX(label.serial, found->copy.serial) + 1;
	label.node = config_self(disk->config)->id;
	strcpy(label.cluster, disk->config->cluster_id);
	strcpy(label.name, disk->config->self);
	return label;
}

/* If either disk has gone back, the note of the packs describes other chunks.
 */
static enum rfs_err open_in_chunk_dir(struct chunk_disk *disk)
{
	struct found found = {0};
	char path[PATH_BYTES];

	judge(disk, &found);
	if (disk->fault[0] != '\0')
		return RFS_ERR_OK;
	const bool is_paired =
		!found.is_accepted && found.copy_err == RFS_ERR_OK;
	const bool is_current =
		is_paired && found.label.serial == found.copy.serial;
	enum rfs_err err = is_current ? RFS_ERR_OK : doubt_all(disk);

	if (err != RFS_ERR_OK)
		return err;
	if (!is_current)
		log_notice("chunk_dir %s is new, or one of the two disks may "
			   "have older content; looking for all chunks",
			   disk->dir);
	disk->label = next_label(disk, &found);
	err = chunk_label_store(disk->dir, CHUNK_LABEL_FILE, &disk->label);
	/* A full disk that copies on write must start, to delete chunks. */
	const bool keeps_label = err == RFS_ERR_NOSPC && is_paired;

	if (err == RFS_ERR_OK || keeps_label)
		err = chunks_open(path_in(disk->dir, CHUNK_LABEL_CHUNKS, path),
				  &disk->chunks);
	if (err != RFS_ERR_OK) {
		set_fault(disk, CURE_MOUNT, "cannot write to chunk_dir %s: %s",
			  disk->dir, strerror(errno));
		return RFS_ERR_OK;
	}
	if (!keeps_label)
		err = chunk_label_store(disk->own_dir, CHUNK_LABEL_COPY,
					&disk->label);
	if (err == RFS_ERR_OK && remove_durably(disk->dir, CHUNK_LABEL_ACCEPT))
		log_errno("remove %s/" CHUNK_LABEL_ACCEPT, disk->dir);
	disk->is_watched = true;
	return is_current ? RFS_ERR_OK : err;
}

struct move {
	struct chunks *from, *to;
	uint8_t *data;
	enum rfs_err err;
};

/* An unreadable chunk stays, and the backfill reports it as missing. */
static bool move_chunk(void *ctx, uint64_t id, uint64_t file_bytes)
{
	struct move *move = ctx;
	struct chunk_put put = {.id = id, .data = move->data};

	(void)file_bytes;
	if (chunks_stat(move->from, id, &put.bytes, put.sha256) ||
	    chunks_read(move->from, id, NULL, 0, put.bytes, move->data))
		return true;
	chunks_put(move->to, &(struct chunk_put *){&put}, 1);
	move->err = put.err;
	if (put.err == RFS_ERR_OK)
		chunks_delete(move->from, id);
	return put.err == RFS_ERR_OK;
}

static int remove_if_empty(const char *path, const struct stat *st, int kind,
			   struct FTW *walk)
{
	(void)st;
	(void)walk;
	return kind == FTW_DP ? unlinkat(AT_FDCWD, path, AT_REMOVEDIR) : 0;
}

/* A checkpoint in the object store holds the chunks that had no object yet, and
 * a recovery unpacks them in data_dir. */
static void move_recovered(struct chunk_disk *disk)
{
	struct move move = {.to = disk->chunks,
			    .data = malloc(CHUNKFILE_DATA_MAX)};
	char path[PATH_BYTES];

	path_in(disk->own_dir, CHUNK_LABEL_MOVING, path);
	move.err = move.data ? chunks_open(path, &move.from) : RFS_ERR_NOMEM;
	if (move.err == RFS_ERR_OK)
		chunks_each(move.from, move_chunk, &move);
	chunks_close(move.from);
	free(move.data);
	if (move.err != RFS_ERR_OK) {
		disk->is_watched = false;
		set_fault(disk, CURE_MOUNT,
			  "cannot move the chunks in %s to chunk_dir %s: %s",
			  path, disk->dir, rfs_err_text(move.err));
	} else if (nftw(path, remove_if_empty, 4, FTW_DEPTH | FTW_PHYS) != 0) {
		log_errno("remove %s", path);
	}
}

enum rfs_err chunk_disk_open(const struct config *config,
			     struct chunk_disk **out, struct chunks **chunks)
{
	struct chunk_disk *disk = calloc(1, sizeof(*disk));
	const bool is_apart = config->chunk_dir[0] != '\0';

	if (disk == NULL)
		return RFS_ERR_NOMEM;
	disk->config = config;
	snprintf(disk->own_dir, sizeof(disk->own_dir), "%s/storaged",
		 config->data_dir);
	disk->dir = is_apart ? config->chunk_dir : disk->own_dir;
	enum rfs_err err =
		is_apart ? open_in_chunk_dir(disk) : open_in_data_dir(disk);

	if (err == RFS_ERR_OK && disk->is_watched &&
	    chunk_label_dir_has(disk->own_dir, CHUNK_LABEL_MOVING))
		move_recovered(disk);
	if (err == RFS_ERR_OK && disk->chunks == NULL)
		err = chunks_open(NULL, &disk->chunks);
	if (err != RFS_ERR_OK) {
		chunks_close(disk->chunks);
		free(disk);
		return err;
	}
	*out = disk;
	*chunks = disk->chunks;
	return RFS_ERR_OK;
}

/* --- watching --- */

/* An idle disk is only read, from the page cache, so that it can sleep. The
 * path finds a disk that was unmounted lazily. */
static void run_probe(struct work *work)
{
	struct chunk_disk *disk = (struct chunk_disk *)work;
	struct chunk_label label;
	enum rfs_err err =
		chunk_label_load(disk->dir, CHUNK_LABEL_FILE, &label);

	disk->probe_fault = NULL;
	if (err == RFS_ERR_NOENT ||
	    (err == RFS_ERR_OK && label.disk != disk->label.disk))
		disk->probe_fault = "its label is gone";
	else if (err == RFS_ERR_IO)
		disk->probe_fault = "its label cannot be read";
	else if (!chunk_label_dir_has(disk->dir, CHUNK_LABEL_CHUNKS "/tmp"))
		disk->probe_fault = "its directory \"chunks\" is gone";
	if (disk->probe_fault != NULL || (err == RFS_ERR_OK && !disk->stamps))
		return;
	disk->label.serial++;
	err = chunk_label_store(disk->dir, CHUNK_LABEL_FILE, &disk->label);
	if (err == RFS_ERR_IO)
		disk->probe_fault = "its label cannot be written";
	if (err == RFS_ERR_OK &&
	    chunk_label_store(disk->own_dir, CHUNK_LABEL_COPY, &disk->label))
		log_errno("write %s/" CHUNK_LABEL_COPY, disk->own_dir);
}

static void on_probed(struct work *work)
{
	struct chunk_disk *disk = (struct chunk_disk *)work;

	disk->is_probing = false;
	disk->failure_count = disk->probe_fault ? disk->failure_count + 1 : 0;
	if (disk->stamps && disk->failure_count == 0)
		disk->is_suspected = false;
	if (disk->failure_count == FAILURES_MAX) {
		disk->is_watched = false;
		set_fault(disk, CURE_MOUNT,
			  "the disk of chunk_dir %s has failed: %s", disk->dir,
			  disk->probe_fault);
	} else if (disk->failure_count == 0 && disk->fault[0] != '\0') {
		log_notice("chunk_dir %s answers again", disk->dir);
		disk->fault[0] = disk->next[0] = '\0';
		work_pool_divert(disk->hung_pool, NULL);
		chunks_set_out(disk->chunks, false);
	}
}

static void start_probe(struct chunk_disk *disk, struct work_pool *pool)
{
	const uint64_t uses = chunks_uses(disk->chunks);

	disk->stamp_ticks++;
	disk->stamps = disk->failure_count > 0 || disk->is_suspected ||
		       ((uses != disk->stamped_uses || disk->is_doubted) &&
			disk->stamp_ticks >= STAMP_TICKS);
	if (disk->stamps) {
		disk->is_doubted = false;
		disk->stamp_ticks = 0;
		disk->stamped_uses = uses;
	}
	disk->is_probing = true;
	disk->probe_ticks = 0;
	disk->probe = (struct work){.run = run_probe, .done = on_probed};
	work_submit(pool, &disk->probe);
}

void chunk_disk_tick(struct chunk_disk *disk, struct work_pool *chunk_pool,
		     struct work_pool *state_pool, struct state *state)
{
	if (disk->is_watched && !disk->is_probing) {
		start_probe(disk, state_pool);
	} else if (disk->is_watched && ++disk->probe_ticks == HUNG_TICKS) {
		set_fault(disk, CURE_MOUNT,
			  "the disk of chunk_dir %s has not answered for %u s",
			  disk->dir, HUNG_TICKS);
		disk->hung_pool = chunk_pool;
		work_pool_divert(chunk_pool, state_pool);
	}
	if (disk->dir != disk->own_dir)
		state_set_chunk_dir(state, chunks_dir_fd(disk->chunks));
}

void chunk_disk_doubt(struct chunk_disk *disk)
{
	disk->is_doubted = true;
}

void chunk_disk_suspect(struct chunk_disk *disk)
{
	disk->is_suspected = true;
}

bool chunk_disk_is_suspected(const struct chunk_disk *disk)
{
	return disk->is_suspected && disk->is_watched && disk->fault[0] == '\0';
}

void chunk_disk_close(struct chunk_disk *disk)
{
	if (disk != NULL && disk->is_watched && disk->fault[0] == '\0') {
		disk->stamps = true;
		run_probe(&disk->probe);
	}
	free(disk);
}

void chunk_disk_report(struct chunk_disk *disk, int data_dir_fd,
		       DistributedFs__StorageStatus *status)
{
	DistributedFs__ChunkDiskStatus *report = &disk->status;

	if (disk->dir == disk->own_dir && disk->fault[0] == '\0')
		return;
	distributed_fs__chunk_disk_status__init(report);
	report->dir = (char *)disk->config->chunk_dir;
	report->fault = disk->fault;
	report->next = disk->next;
	report->total_bytes = disk_total_bytes(chunks_dir_fd(disk->chunks));
	report->free_bytes = disk_free_bytes(chunks_dir_fd(disk->chunks));
	report->data_dir_total_bytes = disk_total_bytes(data_dir_fd);
	report->data_dir_free_bytes = disk_free_bytes(data_dir_fd);
	status->chunk_disk = report;
}
