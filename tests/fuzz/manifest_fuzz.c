/* Fuzz target: any text as the lines of a backup's manifest. What is accepted
 * can be planned as a restore, and every entry becomes a tar header that
 * libarchive reads. libFuzzer's entry point. */
#include <archive.h>
#include <archive_entry.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/backup/restore_tree.h"
#include "client/cli/backup/tar_head.h"

/* The input begins with further fields of the head. */
#define HEAD "#raftfs-manifest 1\n#cluster=x index=1 time=1 since=0"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes);

static void check_head(const struct manifest_entry *entry)
{
	const struct tar_member member = {.name = entry->path, .entry = entry};
	struct archive *archive = archive_read_new();
	struct archive_entry *read;
	size_t bytes;
	char *head = tar_head_format(&member, &bytes);

	if (head == NULL || bytes % TAR_BLOCK_BYTES != 0 ||
	    !tar_head_is_sound(head + bytes - TAR_BLOCK_BYTES) ||
	    archive_read_support_format_tar(archive) != ARCHIVE_OK ||
	    archive_read_open_memory(archive, head, bytes) != ARCHIVE_OK ||
	    archive_read_next_header(archive, &read) < ARCHIVE_WARN ||
	    strcmp(archive_entry_pathname(read), entry->path) != 0)
		abort();
	archive_read_free(archive);
	free(head);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
	const size_t head_bytes = strlen(HEAD);
	char *text = malloc(head_bytes + bytes);
	struct manifest manifest;
	struct restore_tree tree;

	if (text == NULL)
		abort();
	memcpy(mempcpy(text, HEAD, head_bytes), data, bytes);
	FILE *in = fmemopen(text, head_bytes + bytes, "r");

	if (in == NULL)
		abort();
	enum rfs_err err =
		manifest_read(in, &manifest, manifest_add, &manifest);

	fclose(in);
	free(text);
	if (err != RFS_ERR_OK)
		return 0;
	err = restore_tree_new(&manifest, &tree);
	for (size_t i = 0; i < manifest.count && err == RFS_ERR_OK; i++)
		if (manifest.entries[i].attr.size <= RAFTFS_FILE_BYTES_MAX)
			check_head(&manifest.entries[i]);
	restore_tree_free(&tree);
	manifest_free(&manifest);
	return 0;
}
