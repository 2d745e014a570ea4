/* The credentials of a request: those of this process, or of a mount's caller.
 */
#include "client/lib/asker.h"

#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/lib/raftfs.h"
#include "client/lib/wire.h"
#include "common/bytes.h"

static _Thread_local struct {
	bool is_set;
	uid_t uid;
	gid_t gid;
	pid_t pid;
	asker_groups *groups; /* NULL: it has none */
	void *groups_ctx;
} other;

void asker_set(uid_t uid, gid_t gid, pid_t pid)
{
	other.is_set = true;
	other.uid = uid;
	other.gid = gid;
	other.pid = pid;
	other.groups = NULL;
}

void asker_set_groups(asker_groups *groups, void *ctx)
{
	other.groups = groups;
	other.groups_ctx = ctx;
}

pid_t asker_thread(void)
{
	return other.pid;
}

uid_t asker_uid(void)
{
	return other.is_set ? other.uid : geteuid();
}

static void write_own_groups(struct writer *w)
{
	int count = getgroups(0, NULL);
	gid_t *groups =
		count > 0 ? calloc((size_t)count, sizeof(*groups)) : NULL;

	count = groups != NULL ? getgroups(count, groups) : 0;
	for (int i = 0; i < count && i < (int)WIRE_GROUPS_MAX; i++)
		writer_u32le(w, groups[i]);
	free(groups);
}

static void write_other_groups(struct writer *w)
{
	gid_t groups[WIRE_GROUPS_MAX];
	const int count = other.groups != NULL
				  ? other.groups(other.groups_ctx,
						 WIRE_GROUPS_MAX, groups)
				  : 0;

	for (int i = 0; i < count && i < (int)WIRE_GROUPS_MAX; i++)
		writer_u32le(w, groups[i]);
}

static bool needs_groups(const DistributedFs__FileRequest *request)
{
	switch (request->op) {
	case DISTRIBUTED_FS__FILE_OP__OP_GETATTR:
		return request->wanted != 0;
	case DISTRIBUTED_FS__FILE_OP__OP_READ:
	case DISTRIBUTED_FS__FILE_OP__OP_WRITE:
	case DISTRIBUTED_FS__FILE_OP__OP_WRITE_RANGES:
	case DISTRIBUTED_FS__FILE_OP__OP_HOLD_FILE:
		return !request->mounted;
	default:
		return true;
	}
}

void asker_name(DistributedFs__FileRequest *request)
{
	ProtobufCBinaryData *groups = &request->caller_groups;
	const size_t bytes = WIRE_GROUPS_MAX * sizeof(uint32_t);
	struct writer w;

	request->caller_uid = asker_uid();
	request->caller_gid = other.is_set ? other.gid : getegid();
	if (groups->data != NULL || !needs_groups(request))
		return;
	groups->data = malloc(bytes);
	if (groups->data == NULL)
		return;
	writer_init(&w, groups->data, bytes);
	if (other.is_set)
		write_other_groups(&w);
	else
		write_own_groups(&w);
	groups->len = writer_bytes(&w);
}

/* The program may lie in this very mount, so the kernel must not ask it. */
static bool identify(const char *path, struct statx *file)
{
	return statx(AT_FDCWD, path, AT_STATX_DONT_SYNC, STATX_INO, file) == 0;
}

static bool is_file(const struct statx *file, const char *path)
{
	struct statx other_file;

	return identify(path, &other_file) &&
	       file->stx_ino == other_file.stx_ino &&
	       file->stx_dev_major == other_file.stx_dev_major &&
	       file->stx_dev_minor == other_file.stx_dev_minor;
}

static bool executes(const char *path)
{
	char link[32];
	struct statx program;

	snprintf(link, sizeof(link), "/proc/%d/exe", (int)other.pid);
	return other.is_set && identify(link, &program) &&
	       is_file(&program, path);
}

bool asker_is_umount(void)
{
	return executes(ASKER_UMOUNT);
}

bool asker_is_unmounting(const DistributedFs__FileRequest *request,
			 uint64_t root)
{
	if (!other.is_set || request->ino != root ||
	    (request->op != DISTRIBUTED_FS__FILE_OP__OP_GETATTR &&
	     request->op != DISTRIBUTED_FS__FILE_OP__OP_STATFS))
		return false;
	return asker_is_umount() || executes("/proc/self/exe");
}
