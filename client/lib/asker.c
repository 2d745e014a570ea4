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

#define GROUPS_LINE "Groups:"

uid_t asker_uid(const struct asker *asker)
{
	return asker->is_other ? asker->uid : geteuid();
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

static void write_numbers(struct writer *w, const char *text)
{
	for (unsigned int i = 0; i < WIRE_GROUPS_MAX; i++) {
		char *end;
		const unsigned long number = strtoul(text, &end, 10);

		if (end == text)
			return;
		writer_u32le(w, (uint32_t)number);
		text = end;
	}
}

/* fuse_req_getgroups() needs the request, which its reply frees. */
static void write_groups_of(struct writer *w, pid_t thread)
{
	char path[64], *line = NULL;
	size_t room = 0;

	snprintf(path, sizeof(path), "/proc/%d/task/%d/status", (int)thread,
		 (int)thread);
	FILE *status = fopen(path, "re");

	if (status == NULL)
		return;
	while (getline(&line, &room, status) > 0)
		if (strncmp(line, GROUPS_LINE, strlen(GROUPS_LINE)) == 0) {
			write_numbers(w, line + strlen(GROUPS_LINE));
			break;
		}
	free(line);
	fclose(status);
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

void asker_name(const struct asker *asker, DistributedFs__FileRequest *request)
{
	ProtobufCBinaryData *groups = &request->caller_groups;
	const size_t bytes = WIRE_GROUPS_MAX * sizeof(uint32_t);
	struct writer w;

	request->caller_uid = asker_uid(asker);
	request->caller_gid = asker->is_other ? asker->gid : getegid();
	if (groups->data != NULL || !needs_groups(request))
		return;
	groups->data = malloc(bytes);
	if (groups->data == NULL)
		return;
	writer_init(&w, groups->data, bytes);
	if (!asker->is_other)
		write_own_groups(&w);
	else if (asker->has_groups)
		write_groups_of(&w, asker->thread);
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

static bool executes(const struct asker *asker, const char *path)
{
	char link[32];
	struct statx program;

	snprintf(link, sizeof(link), "/proc/%d/exe", (int)asker->thread);
	return asker->is_other && identify(link, &program) &&
	       is_file(&program, path);
}

bool asker_is_umount(const struct asker *asker)
{
	return executes(asker, ASKER_UMOUNT);
}

bool asker_is_unmounting(const struct asker *asker,
			 const DistributedFs__FileRequest *request,
			 uint64_t root)
{
	if (!asker->is_other || request->ino != root ||
	    (request->op != DISTRIBUTED_FS__FILE_OP__OP_GETATTR &&
	     request->op != DISTRIBUTED_FS__FILE_OP__OP_STATFS))
		return false;
	return asker_is_umount(asker) || executes(asker, "/proc/self/exe");
}
