/* Text of the node sections, replaced only when it differs. */
#include "raftd/membersfile.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/config/members_sum.h"
#include "common/crc32c.h"
#include "common/os/directory.h"
#include "common/os/diskerr.h"
#include "common/os/log.h"

static bool is_superseded(const struct config_members *members, uint32_t i)
{
	for (uint32_t k = 0; k < members->count; k++) {
		if (members->nodes[k].id > members->nodes[i].id &&
		    config_node_clash(&members->nodes[k],
				      &members->nodes[i]) != NULL)
			return true;
	}
	return false;
}

void membersfile_settle(struct config_members *members)
{
	static struct config_members all;
	uint32_t kept = 0;

	all = *members;
	for (uint32_t i = 0; i < all.count; i++) {
		if (!is_superseded(&all, i))
			members->nodes[kept++] = all.nodes[i];
	}
	members->count = kept;
}

/* The whole text, the caller's to free; NULL: out of memory. */
static char *make_text(uint64_t index, const struct config_members *members,
		       size_t *bytes)
{
	char *text = NULL;
	FILE *out = open_memstream(&text, bytes);

	if (out == NULL)
		return NULL;
	fprintf(out,
		"# The members of the cluster as of log entry %" PRIu64 ".\n"
		"# Written by raftfs-raftd; stands for the node sections of\n"
		"# raftfs.conf. Changed by: raftfs members\n",
		index);
	config_print_members(members->nodes, members->count, out);
	if (fflush(out) == 0)
		fprintf(out, MEMBERS_SUM_PREFIX "%08" PRIx32 "\n", crc32c(0, text, *bytes));
	if (fclose(out) == 0)
		return text;
	free(text);
	return NULL;
}

static bool says_already(const char *path, const char *text, size_t bytes)
{
	char *there = malloc(bytes + 1);
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	bool same = there != NULL && fd >= 0 &&
		    read(fd, there, bytes + 1) == (ssize_t)bytes &&
		    memcmp(there, text, bytes) == 0;

	if (fd >= 0)
		close(fd);
	free(there);
	return same;
}

enum rfs_err membersfile_save(const char *path, uint64_t index,
			      const struct config_members *members)
{
	size_t bytes;
	char *text = make_text(index, members, &bytes);
	enum rfs_err err = RFS_ERR_OK;

	if (text == NULL)
		return RFS_ERR_NOMEM;
	if (!says_already(path, text, bytes)) {
		if (directory_replace_file(path, text, bytes) != 0) {
			err = diskerr();
			log_errno("members: writing %s", path);
		}
	} else if (directory_sync_of(path) != 0) {
		/* A crash may have left the name unsynced. */
		log_errno("members: syncing the directory of %s", path);
		err = RFS_ERR_IO;
	}
	free(text);
	return err;
}
