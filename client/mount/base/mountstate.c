/* Maps the shared state, and hands out its records. */
#include "client/mount/base/mountstate.h"

#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/os/log.h"

#define MAGIC UINT64_C(0x746e756f6d736672) /* "rfsmount" */

#define HAS_SIZE(type, bytes)                                                  \
	_Static_assert(sizeof(struct type) == (bytes), #type)
#define IS_AT(member, offset)                                                  \
	_Static_assert(offsetof(struct mountstate, member) == (offset), #member)

HAS_SIZE(mountstate_request, 512);
HAS_SIZE(mountstate_progress, 40);
HAS_SIZE(mountstate_change, 176);
HAS_SIZE(saved_session, 32);
HAS_SIZE(mountstate_open, 80);
HAS_SIZE(mountstate_file, 32);
HAS_SIZE(mountstate_lockfile, 32);
HAS_SIZE(mountstate_lock, 64);
HAS_SIZE(mountstate_inode, 24);
HAS_SIZE(mountstate_note, 64);
HAS_SIZE(mountstate_generation, 32);
HAS_SIZE(mountstate_sync, 144);
HAS_SIZE(succession, 48);
HAS_SIZE(tickets_copy, 12582928);
HAS_SIZE(losses_copy, 2883704);
HAS_SIZE(holders, 2097160);
HAS_SIZE(loss_writers, 65544);
IS_AT(head.is_handed_over, 80);
IS_AT(head.crash_raw_ns, 112);
IS_AT(head.session, 224);
IS_AT(head.init, 288);
IS_AT(head.arguments, 15140);
IS_AT(head.upgraded_raw_ns, 47912);
IS_AT(head.ownership, 47920);
IS_AT(requests, 65536);
IS_AT(tickets, 1510014976);
IS_AT(progress, 1525481608);
IS_AT(segments, (size_t)24022 * 65536);

struct mountstate *mountstate;

/* The first two words of every record. The second one counts only while the
 * record is free. */
struct any_record {
	_Atomic uint64_t key;
	struct any_record *next_free;
};

#define ARRAY_OF(member)                                                       \
	{                                                                      \
		.offset = offsetof(struct mountstate, member),                 \
		.record_bytes = sizeof(mountstate->member[0]),                 \
		.count_max = sizeof(mountstate->member) /                      \
			     sizeof(mountstate->member[0]),                    \
		.lock = PTHREAD_MUTEX_INITIALIZER,                             \
	}

static struct array {
	size_t offset;
	size_t record_bytes;
	size_t count_max;
	pthread_mutex_t lock;
	struct any_record *free;
} arrays[MOUNTSTATE_KINDS] = {
	[MOUNTSTATE_REQUEST] = ARRAY_OF(requests),
	[MOUNTSTATE_OPEN] = ARRAY_OF(opens),
	[MOUNTSTATE_FILE] = ARRAY_OF(files),
	[MOUNTSTATE_LOCKFILE] = ARRAY_OF(lockfiles),
	[MOUNTSTATE_LOCK] = ARRAY_OF(locks),
	[MOUNTSTATE_INODE] = ARRAY_OF(inodes),
	[MOUNTSTATE_CHANGE] = ARRAY_OF(changes),
	[MOUNTSTATE_NOTE] = ARRAY_OF(notes),
	[MOUNTSTATE_GENERATION] = ARRAY_OF(generations),
};

/* --- the file --- */

/* fd -1: private memory. */
static enum rfs_err map(int fd)
{
	const int sharing = fd >= 0 ? MAP_SHARED : MAP_PRIVATE | MAP_ANONYMOUS;
	void *memory = mmap(NULL, sizeof(*mountstate), PROT_READ | PROT_WRITE,
			    sharing | MAP_NORESERVE, fd, 0);

	if (memory == MAP_FAILED)
		return RFS_ERR_NOMEM;
	/* A core dump would fill in the holes. */
	(void)madvise(memory, sizeof(*mountstate), MADV_DONTDUMP);
	mountstate = memory;
	return RFS_ERR_OK;
}

/* Beyond the limit, ftruncate(2) would send SIGXFSZ. */
static bool set_size(int fd)
{
	struct rlimit limit;

	return getrlimit(RLIMIT_FSIZE, &limit) == 0 &&
	       limit.rlim_cur >= sizeof(*mountstate) &&
	       ftruncate(fd, sizeof(*mountstate)) == 0;
}

static int make_file(void)
{
	char number[16];
	const int fd = memfd_create("raftfs-mount", 0);

	if (fd < 0)
		return -1;
	snprintf(number, sizeof(number), "%d", fd);
	if (set_size(fd) && setenv(MOUNTSTATE_VARIABLE, number, true) == 0)
		return fd;
	close(fd);
	return -1;
}

enum rfs_err mountstate_create(void)
{
	const int fd = make_file();
	const enum rfs_err err = map(fd);

	if (err != RFS_ERR_OK)
		return err;
	struct mountstate_head *head = &mountstate->head;

	head->magic = MAGIC;
	head->version = MOUNTSTATE_VERSION;
	head->fuse_fd = head->control_fd = head->abort_fd = -1;
	head->is_incomplete = fd < 0;
	if (fd < 0)
		log_warn("this mount can be neither upgraded nor restarted, "
			 "because it cannot make a sparse file of 2 GiB in "
			 "memory; see \"ulimit -f\"");
	return RFS_ERR_OK;
}

int mountstate_fd(void)
{
	const char *number = getenv(MOUNTSTATE_VARIABLE);

	return number != NULL ? (int)strtol(number, NULL, 10) : -1;
}

enum rfs_err mountstate_attach(void)
{
	const int fd = mountstate_fd();
	struct {
		uint64_t magic;
		uint32_t version;
	} start;
	struct stat st;

	if (fd < 0)
		return RFS_ERR_NOENT;
	if (pread(fd, &start, sizeof(start), 0) != sizeof(start) ||
	    start.magic != MAGIC)
		return RFS_ERR_INVALID;
	if (start.version > MOUNTSTATE_VERSION)
		return RFS_ERR_NOTSUP;
	if (fstat(fd, &st) != 0 || (size_t)st.st_size < sizeof(*mountstate))
		return RFS_ERR_INVALID;
	return map(fd);
}

void mountstate_detach(void)
{
	(void)munmap(mountstate, sizeof(*mountstate));
	mountstate = NULL;
	for (size_t kind = 0; kind < MOUNTSTATE_KINDS; kind++)
		arrays[kind].free = NULL;
}

/* --- records --- */

static struct any_record *record_at(const struct array *array, size_t index)
{
	return (void *)((char *)mountstate + array->offset +
			index * array->record_bytes);
}

static void add_free(struct array *array, struct any_record *record)
{
	record->next_free = array->free;
	array->free = record;
}

void mountstate_resume(void)
{
	mountstate->head.version = MOUNTSTATE_VERSION;
	for (size_t kind = 0; kind < MOUNTSTATE_KINDS; kind++) {
		struct array *array = &arrays[kind];

		for (size_t i = mountstate->head.used[kind]; i-- > 0;)
			if (record_at(array, i)->key == 0)
				add_free(array, record_at(array, i));
	}
}

void *mountstate_take(enum mountstate_kind kind)
{
	struct array *array = &arrays[kind];

	if (mountstate == NULL)
		return NULL;
	_Atomic uint32_t *used = &mountstate->head.used[kind];

	pthread_mutex_lock(&array->lock);
	struct any_record *record = array->free;

	if (record != NULL)
		array->free = record->next_free;
	else if (*used < array->count_max)
		record = record_at(array, (*used)++);
	pthread_mutex_unlock(&array->lock);
	if (record != NULL)
		memset(&record->next_free, 0,
		       array->record_bytes - sizeof(record->key));
	else
		mountstate->head.is_incomplete = true;
	return record;
}

void mountstate_give(enum mountstate_kind kind, void *record)
{
	struct array *array = &arrays[kind];
	struct any_record *freed = record;

	if (freed == NULL)
		return;
	freed->key = 0;
	pthread_mutex_lock(&array->lock);
	add_free(array, freed);
	pthread_mutex_unlock(&array->lock);
}

void *mountstate_next(enum mountstate_kind kind, const void *after)
{
	const struct array *array = &arrays[kind];
	const char *first = (const char *)record_at(array, 0);
	size_t index = 0;

	if (after != NULL)
		index = (size_t)((const char *)after - first) /
				array->record_bytes +
			1;
	for (; index < mountstate->head.used[kind]; index++)
		if (record_at(array, index)->key != 0)
			return record_at(array, index);
	return NULL;
}

/* --- the command line --- */

void mountstate_set_arguments(int argc, char **argv)
{
	struct mountstate_head *head = &mountstate->head;
	size_t used = 0;

	for (int i = 0; i < argc; i++) {
		const size_t bytes = strlen(argv[i]) + 1;

		if (bytes > sizeof(head->arguments) - used) {
			head->is_incomplete = true;
			return;
		}
		memcpy(head->arguments + used, argv[i], bytes);
		used += bytes;
	}
	head->argument_count = (uint32_t)argc;
}

char **mountstate_arguments(void)
{
	struct mountstate_head *head = &mountstate->head;
	char **argv = calloc(head->argument_count + 1, sizeof(*argv));
	char *next = head->arguments;

	for (size_t i = 0; argv != NULL && i < head->argument_count; i++) {
		argv[i] = next;
		next += strlen(next) + 1;
	}
	return argv;
}
