/* Copies the file, and has a child process read and write all of the copy. */
#include "storaged/disk/lmdbtrial.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/os/helper.h"
#include "common/os/log.h"
#include "common/os/sectors.h"
#include "common/units.h"
#include "storaged/disk/disk.h"
#include "storaged/disk/lmdbcheck.h"
#include "storaged/disk/lmdbkv.h"

#define IN_MEMORY_BYTES (64 * MIB)
#define BATCH_BYTES	MIB	    /* of records, in one transaction */
#define ROOM_BYTES	(128 * MIB) /* of the map, for one transaction */
/* LMDB reuses a page only two commits after the one that freed it. */
#define FILL_BATCHES_LEAST 3u
/* Processor time after which the child counts as looping. */
#define CPU_LEAST_SEC	  20
#define CPU_BYTES_PER_SEC MIB

enum verdict { SOUND, OLDER, DAMAGED, CRASHED };

struct trial {
	const char *copy_path;
	uint64_t file_bytes;
};

/* --- the child --- */

static enum rfs_err begin_batch(struct lmdbkv *env, struct kv *to)
{
	const enum rfs_err err = lmdbkv_make_room(env, ROOM_BYTES);

	return err ? err : lmdbkv_begin_write(env, to);
}

/* Begins at *from, and leaves the next key there. NOENT: there is none. */
static enum rfs_err rewrite_batch(struct lmdbkv *env, uint8_t *from,
				  size_t *from_bytes)
{
	struct bytes key = {from, *from_bytes}, value;
	struct kv old, to;
	enum rfs_err err = begin_batch(env, &to);

	if (err == RFS_ERR_OK)
		err = lmdbkv_begin_read(env, &old);
	if (err != RFS_ERR_OK)
		return err;
	err = kv_seek(&old, key, &key, &value);
	for (size_t bytes = 0; err == RFS_ERR_OK && bytes < BATCH_BYTES;) {
		bytes += key.bytes + value.bytes;
		kv_put(&to, key, value);
		err = kv_next(&old, &key, &value);
	}
	if (err == RFS_ERR_OK) {
		memcpy(from, key.data, key.bytes);
		*from_bytes = key.bytes;
	}
	lmdbkv_end_read(env, &old);
	const enum rfs_err committed = lmdbkv_commit(env, &to);

	return committed ? committed : err;
}

static enum rfs_err rewrite_records(struct lmdbkv *env)
{
	uint8_t from[KV_KEY_MAX_BYTES] = {0};
	size_t from_bytes = 1;
	enum rfs_err err = RFS_ERR_OK;

	while (err == RFS_ERR_OK)
		err = rewrite_batch(env, from, &from_bytes);
	return err == RFS_ERR_NOENT ? RFS_ERR_OK : err;
}

/* Each new record takes one page. */
static enum rfs_err fill_free_pages(struct lmdbkv *env, uint64_t file_bytes)
{
	static const uint8_t zeros[KV_VALUE_MAX_BYTES];
	const struct lmdbkv_pages pages = lmdbkv_pages(env);
	const struct bytes value = {zeros, pages.page_bytes * 3 / 4};
	const uint64_t batch_count = MAX(BATCH_BYTES / 4 / pages.page_bytes, 1);
	/* The count of free pages may be damaged as well. */
	const uint64_t count =
		MIN(pages.free_count, 2 * file_bytes / pages.page_bytes) +
		FILL_BATCHES_LEAST * batch_count;
	enum rfs_err err = RFS_ERR_OK;
	char key[32];
	struct kv to;

	for (uint64_t done = 0; err == RFS_ERR_OK && done < count;) {
		err = begin_batch(env, &to);
		if (err != RFS_ERR_OK)
			return err;
		for (uint64_t i = 0; i < batch_count; i++) {
			const int bytes =
				snprintf(key, sizeof(key), "%ctrial%016jx",
					 KV_HOST_PREFIX, (uintmax_t)done++);

			kv_put(&to,
			       (struct bytes){(uint8_t *)key, (size_t)bytes},
			       value);
		}
		err = lmdbkv_commit(env, &to);
	}
	return err;
}

static void on_crash(int number)
{
	(void)number;
	_exit(CRASHED);
}

/* A crash is an answer here, so it leaves no core dump. */
static void expect_crashes(uint64_t file_bytes)
{
	static const int numbers[] = {SIGABRT, SIGBUS,	SIGFPE,
				      SIGILL,  SIGSEGV, SIGXCPU};
	struct rlimit cpu;

	for (size_t i = 0; i < sizeof(numbers) / sizeof(*numbers); i++)
		signal(numbers[i], on_crash);
	if (getrlimit(RLIMIT_CPU, &cpu) != 0)
		return;
	cpu.rlim_cur = MIN(cpu.rlim_cur,
			   CPU_LEAST_SEC + file_bytes / CPU_BYTES_PER_SEC);
	(void)setrlimit(RLIMIT_CPU, &cpu);
}

/* The process ends afterwards, so nothing is closed. */
static int try_copy(const void *ctx)
{
	const struct trial *trial = ctx;
	struct lmdbkv *env;

	expect_crashes(trial->file_bytes);
	const enum rfs_err err = lmdbcheck_file(trial->copy_path, NULL);

	if (err == RFS_ERR_VERSION)
		return OLDER;
	if (err || lmdbkv_open_scratch(trial->copy_path, &env) ||
	    rewrite_records(env) || fill_free_pages(env, trial->file_bytes) ||
	    lmdbcheck_file(trial->copy_path, NULL))
		return DAMAGED;
	return SOUND;
}

/* --- the parent --- */

/* An unreadable sector becomes wrong bytes, which matter only if they are used.
 */
static bool copy_file(int from, int to)
{
	uint8_t piece[64 * KIB];
	uint32_t bad_count = 0;

	for (off_t at = 0;;) {
		const ssize_t got = sectors_read_remains(
			from, piece, sizeof(piece), at, &bad_count);
		const ssize_t put =
			got > 0 ? write(to, piece, (size_t)got) : got;

		if (put <= 0)
			return put == 0;
		at += put;
	}
}

static enum rfs_err ask_child(const char *path, const struct trial *trial)
{
	struct helper child;

	if (!helper_start(&child, "raftfs-trial", SOCK_STREAM, try_copy,
			  trial)) {
		log_errno("state: cannot start a process to try %s", path);
		return RFS_ERR_NOMEM;
	}
	switch (helper_end(&child)) {
	case SOUND:
		return RFS_ERR_OK;
	case OLDER:
		return RFS_ERR_VERSION;
	case DAMAGED:
		log_error("state: %s has failed its check", path);
		return RFS_ERR_CORRUPT;
	case CRASHED:
		log_error("state: %s is damaged: LMDB crashes on it", path);
		return RFS_ERR_CORRUPT;
	default:
		log_error("state: the process that tried %s was killed; the "
			  "host may lack memory",
			  path);
		return RFS_ERR_NOMEM;
	}
}

static enum rfs_err try_file(int fd, const char *path, const char *spare_path)
{
	struct stat st = {.st_size = 0};
	char memory_path[32];

	if (fstat(fd, &st) == 0 && st.st_size == 0) {
		log_error("state: %s is damaged: it is empty", path);
		return RFS_ERR_CORRUPT;
	}
	const uint64_t bytes = (uint64_t)st.st_size;
	const bool is_on_disk =
		bytes > IN_MEMORY_BYTES && disk_free_bytes(fd) > 3 * bytes;
	const int copy =
		is_on_disk ? open(spare_path,
				  O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600)
			   : memfd_create("trial", MFD_CLOEXEC);
	const struct trial trial = {is_on_disk ? spare_path : memory_path,
				    bytes};
	enum rfs_err err;

	snprintf(memory_path, sizeof(memory_path), "/proc/self/fd/%d", copy);
	if (copy >= 0 && copy_file(fd, copy)) {
		err = ask_child(path, &trial);
	} else {
		err = rfs_err_from_errno(errno);
		log_errno("state: cannot copy %s to try it", path);
	}
	if (copy >= 0)
		close(copy);
	if (is_on_disk)
		unlink(spare_path);
	return err;
}

enum rfs_err lmdbtrial_file(const char *path, const char *spare_path)
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0 && errno == ENOENT)
		return RFS_ERR_NOENT;
	if (fd < 0) {
		log_errno("state: open %s", path);
		return RFS_ERR_CORRUPT;
	}
	const enum rfs_err err = try_file(fd, path, spare_path);

	close(fd);
	return err;
}
