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

#include "client/lib/wire.h"
#include "common/bytes.h"

#define GROUPS_LINE "Groups:"
#define GENERATOR   "/lib/systemd/system-generators/systemd-fstab-generator"

uid_t asker_uid(const struct asker *asker)
{
	return asker->is_other ? asker->uid : geteuid();
}

static int own_groups(gid_t **groups)
{
	const int count = getgroups(0, NULL);

	if (count <= 0)
		return count;
	*groups = calloc((size_t)count, sizeof(**groups));
	return *groups != NULL ? getgroups(count, *groups) : -1;
}

static int parse_groups(const char *text, gid_t **groups)
{
	*groups = calloc(strlen(text) / 2 + 1, sizeof(**groups));
	if (*groups == NULL)
		return -1;
	for (int count = 0;; count++) {
		char *end;
		const unsigned long number = strtoul(text, &end, 10);

		if (end == text)
			return count;
		(*groups)[count] = (gid_t)number;
		text = end;
	}
}

static int read_groups(pid_t thread, gid_t **groups)
{
	char path[64], *line = NULL;
	size_t line_bytes = 0;
	int count = -1;

	snprintf(path, sizeof(path), "/proc/%d/task/%d/status", (int)thread,
		 (int)thread);
	FILE *status = fopen(path, "re");

	if (status == NULL)
		return -1;
	while (count < 0 && getline(&line, &line_bytes, status) > 0)
		if (strncmp(line, GROUPS_LINE, strlen(GROUPS_LINE)) == 0)
			count = parse_groups(line + strlen(GROUPS_LINE),
					     groups);
	free(line);
	fclose(status);
	return count;
}

int asker_groups(const struct asker *asker, gid_t **groups)
{
	*groups = NULL;
	if (!asker->is_other)
		return own_groups(groups);
	return asker->has_groups ? read_groups(asker->thread, groups) : -1;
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
	gid_t *ids;

	request->caller_uid = asker_uid(asker);
	request->caller_gid = asker->is_other ? asker->gid : getegid();
	if (groups->data != NULL || !needs_groups(request))
		return;
	groups->data = malloc(bytes);
	if (groups->data == NULL)
		return;
	writer_init(&w, groups->data, bytes);
	const int count = asker_groups(asker, &ids);

	for (int i = 0; i < count && i < (int)WIRE_GROUPS_MAX; i++)
		writer_u32le(&w, ids[i]);
	free(ids);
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

bool asker_cannot_wait(const struct asker *asker,
		       const DistributedFs__FileRequest *request, uint64_t root)
{
	if (!asker->is_other || request->ino != root ||
	    (request->op != DISTRIBUTED_FS__FILE_OP__OP_GETATTR &&
	     request->op != DISTRIBUTED_FS__FILE_OP__OP_STATFS))
		return false;
	return asker_is_umount(asker) || executes(asker, "/proc/self/exe") ||
	       executes(asker, GENERATOR);
}
