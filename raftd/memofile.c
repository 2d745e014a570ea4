/* Keeps the reckoning of cluster time across restarts of raftd. */
#include "raftd/memofile.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/bytes.h"
#include "common/check.h"
#include "common/crc32c.h"
#include "common/os/boot.h"
#include "common/config/config.h"
#include "common/os/log.h"
#include "common/os/sectors.h"
#include "common/units.h"

#define MEMO_MAGIC   0x4d544652u /* "RFTM" */
#define MEMO_VERSION 1u
#define MEMO_BYTES   72
#define GAP_FIRST_NS NS_PER_SEC
#define GAP_MAX_NS   (64 * NS_PER_SEC)

struct memofile {
	struct work work; /* first: the callbacks cast it */
	struct work_pool *worker;
	char path[CONFIG_PATH_MAX + 32];
	int fd;
	uint32_t boot; /* 0: unknown */
	uint8_t image[MEMO_BYTES];
	bool writing;
	int error; /* of the last write */
	bool complained;
	uint64_t epoch;
	int64_t due_raw_ns, gap_ns;
};

static void encode(struct memofile *file, const struct raft *raft)
{
	struct raft_memo memo;
	struct writer w;

	raft_memo(raft, &memo);
	writer_init(&w, file->image, MEMO_BYTES);
	writer_u32le(&w, MEMO_MAGIC);
	writer_u32le(&w, MEMO_VERSION);
	writer_u32le(&w, file->boot);
	writer_u32le(&w, memo.known.trust);
	writer_u32le(&w, memo.known.carried);
	writer_u64le(&w, memo.known.epoch);
	writer_u64le(&w, (uint64_t)memo.known.steady_ns);
	writer_u64le(&w, (uint64_t)memo.known.time.low_ns);
	writer_u64le(&w, (uint64_t)memo.known.time.high_ns);
	writer_u64le(&w, (uint64_t)memo.known.age_ns);
	writer_u64le(&w, 0); /* reserved */
	writer_u32le(&w, crc32c(0, file->image, MEMO_BYTES - 4));
	CHECK(!w.bad);
}

static bool decode(const struct memofile *file, struct raft_restart *restart)
{
	struct raft_memo memo = {0};
	struct reader r;
	uint32_t boot;

	reader_init(&r, file->image, MEMO_BYTES);
	if (reader_u32le(&r) != MEMO_MAGIC || reader_u32le(&r) != MEMO_VERSION)
		return false;
	boot = reader_u32le(&r);
	memo.known.trust = (enum raft_trust)reader_u32le(&r);
	memo.known.carried = reader_u32le(&r) != 0;
	memo.known.epoch = reader_u64le(&r);
	memo.known.steady_ns = (int64_t)reader_u64le(&r);
	memo.known.time.low_ns = (int64_t)reader_u64le(&r);
	memo.known.time.high_ns = (int64_t)reader_u64le(&r);
	memo.known.age_ns = (int64_t)reader_u64le(&r);
	(void)reader_u64le(&r);
	if (reader_u32le(&r) != crc32c(0, file->image, MEMO_BYTES - 4))
		return false;
	restart->memo = memo;
	restart->same_boot = boot != 0 && boot == file->boot;
	return true;
}

static void write_image(struct work *work)
{
	struct memofile *file = (struct memofile *)work;
	ssize_t bytes = sectors_pwrite(file->fd, file->image, MEMO_BYTES, 0);

	file->error = bytes < 0 ? errno : 0;
}

static void note_result(struct work *work)
{
	struct memofile *file = (struct memofile *)work;

	file->writing = false;
	if (file->error != 0 && !file->complained)
		log_warn("cannot write %s: %s; after a restart, cluster time "
			 "comes from other nodes or the log",
			 file->path, strerror(file->error));
	file->complained = file->error != 0;
}

struct memofile *memofile_open(const char *dir, struct work_pool *worker,
			       struct raft_restart *restart)
{
	struct memofile *file = calloc(1, sizeof(*file));
	ssize_t bytes;

	if (file == NULL)
		return NULL;
	file->work = (struct work){.run = write_image, .done = note_result};
	file->worker = worker;
	file->boot = boot_hash();
	snprintf(file->path, sizeof(file->path), "%s/time", dir);
	file->fd = open(file->path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (file->fd < 0) {
		file->error = errno;
		note_result(&file->work);
		return file;
	}
	bytes = read(file->fd, file->image, MEMO_BYTES);
	if (bytes != 0 && (bytes != MEMO_BYTES || !decode(file, restart)))
		log_warn("%s is damaged; ignored", file->path);
	return file;
}

void memofile_follow(struct memofile *file, const struct raft *raft,
		     const struct raft_view *view, int64_t raw_ns)
{
	if (file->fd < 0 || file->writing || view->reckoned_epoch == 0)
		return;
	if (view->reckoned_epoch != file->epoch)
		file->gap_ns = GAP_FIRST_NS;
	else if (raw_ns < file->due_raw_ns)
		return;
	else if (file->gap_ns < GAP_MAX_NS)
		file->gap_ns *= 2;
	file->epoch = view->reckoned_epoch;
	file->due_raw_ns = raw_ns + file->gap_ns;
	file->writing = true;
	encode(file, raft);
	work_submit(file->worker, &file->work);
}

void memofile_close(struct memofile *file, const struct raft *raft)
{
	if (file == NULL)
		return;
	if (file->fd >= 0 && file->epoch != 0 && raft != NULL) {
		encode(file, raft);
		write_image(&file->work);
		note_result(&file->work);
	}
	if (file->fd >= 0)
		close(file->fd);
	free(file);
}
