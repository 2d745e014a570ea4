/* Keeps a sorted map in an LMDB file that is never synced. */
#include "client/cli/backup/scratch.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <lmdb.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysinfo.h>
#include <unistd.h>

#include "common/check.h"

/* A commit frees the changed pages, and a new mapping drops those that were
 * read. Linux maps 64 KiB for each fault, so these limits bound the memory. */
#define BATCH_CALLS 384u
#define BATCH_BYTES (4u << 20)
#define SPARE_BYTES ((size_t)256 << 20) /* of address space, for one batch */
/* A failed commit would lose its batch, so a file leaves its disk in time. */
#define LEAST_FREE_BYTES (64u << 20)
#define MEMORY_SHARE	 8u

struct spool {
	int fd;
	bool is_in_memory;
};

struct scratch {
	pthread_mutex_t lock;
	struct spool spool;
	MDB_env *env;
	MDB_txn *txn; /* NULL: between two batches */
	MDB_cursor *cursor;
	unsigned int batch_calls;
	size_t batch_bytes;
	atomic_bool has_failed;
};

const char *scratch_directory(void)
{
	const char *dir = getenv("TMPDIR");

	return dir != NULL && dir[0] != '\0' ? dir : "/var/tmp";
}

void scratch_say(int error)
{
	fprintf(stderr,
		"raftfs: temporary file in %s: %s; set TMPDIR to a directory "
		"with 2 KiB of room for each file\n",
		scratch_directory(), mdb_strerror(error));
}

/* --- the file; results are values of errno --- */

static bool fits_into_memory(off_t bytes)
{
	struct sysinfo host;

	return sysinfo(&host) == 0 &&
	       (uint64_t)bytes <=
		       (uint64_t)host.totalram * host.mem_unit / MEMORY_SHARE;
}

static int move_to_memory(struct spool *spool, off_t bytes)
{
	const int fd = memfd_create("scratch", MFD_CLOEXEC);
	const off_t position = lseek(spool->fd, 0, SEEK_CUR);

	if (fd < 0)
		return ENOSPC;
	for (off_t at = 0; at < bytes;)
		if (sendfile(fd, spool->fd, &at, (size_t)(bytes - at)) <= 0) {
			close(fd);
			return ENOSPC;
		}
	if (spool->fd >= 0) {
		lseek(fd, position, SEEK_SET);
		close(spool->fd);
	}
	*spool = (struct spool){fd, true};
	return 0;
}

/* Call it before a write. A file that is too large for memory may use the rest
 * of its disk. */
static int make_room(struct spool *spool)
{
	struct statvfs disk;
	struct stat file;

	if (!spool->is_in_memory &&
	    (fstatvfs(spool->fd, &disk) != 0 || disk.f_blocks == 0 ||
	     (uint64_t)disk.f_bavail * disk.f_frsize >= LEAST_FREE_BYTES))
		return 0;
	if (fstat(spool->fd, &file) != 0)
		return errno;
	if (!fits_into_memory(file.st_size))
		return spool->is_in_memory ? ENOSPC : 0;
	return spool->is_in_memory ? 0 : move_to_memory(spool, file.st_size);
}

int scratch_open_on_disk(void)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/raftfs.XXXXXX", scratch_directory());
	const int fd = mkostemp(path, O_CLOEXEC);

	if (fd >= 0)
		unlink(path);
	return fd;
}

static int open_spool(struct spool *spool)
{
	*spool = (struct spool){.fd = scratch_open_on_disk()};
	if (spool->fd >= 0)
		return 0;
	return errno == ENOSPC || errno == EDQUOT || errno == EROFS
		       ? move_to_memory(spool, 0)
		       : errno;
}

/* --- streams --- */

static ssize_t read_stream(void *cookie, char *data, size_t bytes)
{
	return read(((struct spool *)cookie)->fd, data, bytes);
}

static ssize_t write_stream(void *cookie, const char *data, size_t bytes)
{
	struct spool *spool = cookie;
	const int error = make_room(spool);
	size_t done = 0;
	ssize_t part;

	if (error != 0) {
		errno = error;
		return 0;
	}
	while (done < bytes &&
	       (part = write(spool->fd, data + done, bytes - done)) > 0)
		done += (size_t)part;
	return (ssize_t)done;
}

static int seek_stream(void *cookie, off64_t *offset, int whence)
{
	*offset = lseek(((struct spool *)cookie)->fd, *offset, whence);
	return *offset < 0 ? -1 : 0;
}

static int close_stream(void *cookie)
{
	const int result = close(((struct spool *)cookie)->fd);

	free(cookie);
	return result;
}

FILE *scratch_open_file(void)
{
	const cookie_io_functions_t calls = {read_stream, write_stream,
					     seek_stream, close_stream};
	struct spool *spool = malloc(sizeof(*spool));

	CHECK(spool != NULL);
	const int error = open_spool(spool);

	if (error != 0) {
		scratch_say(error);
		free(spool);
		return NULL;
	}
	FILE *file = fopencookie(spool, "w+", calls);

	CHECK(file != NULL);
	return file;
}

/* --- the map --- */

static bool succeeds(struct scratch *scratch, int error)
{
	if (error != 0 && error != MDB_NOTFOUND &&
	    !atomic_exchange(&scratch->has_failed, true))
		scratch_say(error);
	return error == 0;
}

/* Between two batches. The environment follows its file into memory. */
static int open_with_room(struct scratch *scratch)
{
	const bool was_in_memory = scratch->spool.is_in_memory;
	const int error = make_room(&scratch->spool);
	char path[32];

	if (error != 0 || (scratch->env != NULL &&
			   scratch->spool.is_in_memory == was_in_memory))
		return error;
	mdb_env_close(scratch->env);
	CHECK(mdb_env_create(&scratch->env) == 0);
	snprintf(path, sizeof(path), "/proc/self/fd/%d", scratch->spool.fd);
	return mdb_env_open(
		scratch->env, path,
		MDB_NOSUBDIR | MDB_NOLOCK | MDB_NOSYNC | MDB_NORDAHEAD, 0600);
}

struct scratch *scratch_new(void)
{
	struct scratch *scratch = calloc(1, sizeof(*scratch));

	CHECK(scratch != NULL);
	pthread_mutex_init(&scratch->lock, NULL);
	if (succeeds(scratch, open_spool(&scratch->spool)) &&
	    succeeds(scratch, open_with_room(scratch)))
		return scratch;
	scratch_free(scratch);
	return NULL;
}

void scratch_free(struct scratch *scratch)
{
	if (scratch == NULL)
		return;
	if (scratch->txn != NULL)
		mdb_txn_abort(scratch->txn);
	mdb_env_close(scratch->env);
	if (scratch->spool.fd >= 0)
		close(scratch->spool.fd);
	pthread_mutex_destroy(&scratch->lock);
	free(scratch);
}

bool scratch_has_failed(const struct scratch *scratch)
{
	return scratch->has_failed;
}

static int begin_batch(struct scratch *scratch)
{
	int error = scratch->txn != NULL ? mdb_txn_commit(scratch->txn) : 0;
	MDB_envinfo info;
	MDB_stat stat;
	MDB_dbi dbi = 0;

	scratch->txn = NULL;
	scratch->batch_calls = 0;
	scratch->batch_bytes = 0;
	if (error == 0)
		error = open_with_room(scratch);
	if (error != 0)
		return error;
	mdb_env_info(scratch->env, &info);
	mdb_env_stat(scratch->env, &stat);
	error = mdb_env_set_mapsize(
		scratch->env, info.me_last_pgno * stat.ms_psize + SPARE_BYTES);
	if (error == 0)
		error = mdb_txn_begin(scratch->env, NULL, 0, &scratch->txn);
	if (error == 0)
		error = mdb_dbi_open(scratch->txn, NULL, 0, &dbi);
	return error != 0
		       ? error
		       : mdb_cursor_open(scratch->txn, dbi, &scratch->cursor);
}

static bool is_ready(struct scratch *scratch)
{
	if (scratch->has_failed)
		return false;
	if (scratch->txn != NULL && ++scratch->batch_calls < BATCH_CALLS &&
	    scratch->batch_bytes < BATCH_BYTES)
		return true;
	return succeeds(scratch, begin_batch(scratch));
}

void scratch_key_add(struct scratch_key *key, const void *data, size_t bytes)
{
	CHECK(bytes <= SCRATCH_KEY_MAX - key->bytes);
	memcpy(key->data + key->bytes, data, bytes);
	key->bytes += bytes;
}

void scratch_key_add_number(struct scratch_key *key, uint64_t number)
{
	number = htobe64(number);
	scratch_key_add(key, &number, sizeof(number));
}

struct scratch_key scratch_key_of(char table, uint64_t number)
{
	struct scratch_key key = {1, {(uint8_t)table}};

	scratch_key_add_number(&key, number);
	return key;
}

static int change(MDB_cursor *cursor, MDB_val key, MDB_val value)
{
	if (value.mv_size > 0)
		return mdb_cursor_put(cursor, &key, &value, 0);
	const int error = mdb_cursor_get(cursor, &key, &value, MDB_SET);

	return error != 0 ? error : mdb_cursor_del(cursor, 0);
}

void scratch_put(struct scratch *scratch, const struct scratch_key *key,
		 const void *value, size_t bytes)
{
	pthread_mutex_lock(&scratch->lock);
	if (is_ready(scratch))
		succeeds(scratch,
			 change(scratch->cursor,
				(MDB_val){key->bytes, (void *)key->data},
				(MDB_val){bytes, (void *)value}));
	scratch->batch_bytes += bytes;
	pthread_mutex_unlock(&scratch->lock);
}

static bool find(struct scratch *scratch, struct scratch_record *record,
		 size_t prefix_bytes, MDB_cursor_op op)
{
	/* A key with a NUL appended is the smallest larger one. */
	uint8_t wanted[SCRATCH_KEY_MAX + 1] = {0};
	MDB_val key = {record->key.bytes + (op == MDB_SET_RANGE), wanted};
	MDB_val value;

	memcpy(wanted, record->key.data, record->key.bytes);
	pthread_mutex_lock(&scratch->lock);
	const bool is_found =
		is_ready(scratch) &&
		succeeds(scratch,
			 mdb_cursor_get(scratch->cursor, &key, &value, op)) &&
		key.mv_size >= prefix_bytes &&
		memcmp(key.mv_data, wanted, prefix_bytes) == 0;

	if (is_found) {
		record->key.bytes = 0;
		scratch_key_add(&record->key, key.mv_data, key.mv_size);
		free(record->value);
		record->value = calloc(1, value.mv_size + 1);
		CHECK(record->value != NULL);
		memcpy(record->value, value.mv_data, value.mv_size);
		record->bytes = value.mv_size;
		scratch->batch_bytes += value.mv_size;
	}
	pthread_mutex_unlock(&scratch->lock);
	return is_found;
}

bool scratch_get(struct scratch *scratch, struct scratch_record *record)
{
	return find(scratch, record, 0, MDB_SET);
}

bool scratch_next(struct scratch *scratch, struct scratch_record *record,
		  size_t prefix_bytes)
{
	return find(scratch, record, prefix_bytes, MDB_SET_RANGE);
}
