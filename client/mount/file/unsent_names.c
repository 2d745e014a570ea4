/* Asks the inode table, the forgotten names, or the cluster. */
#include "client/mount/file/unsent_names.h"

#include <stdio.h>

#include "client/lib/session.h"
#include "client/mount/cache/forgotten.h"

#define PAGES_MAX    256u /* of a directory that is searched for a name */
#define PAGE_ENTRIES 1024u

uint64_t unsent_names_find(struct inodes *inodes, uint64_t ino,
			   char name[NAME_MAX + 1])
{
	struct inodes_entry *entry = inodes_lock(inodes, ino);

	name[0] = '\0';
	if (entry == NULL)
		return forgotten_find(ino, name);
	const uint64_t parent = entry->parent;
	const char *known = entry->is_dir ? entry->dir.name : entry->file_name;

	if (known != NULL)
		snprintf(name, NAME_MAX + 1, "%s", known);
	inodes_unlock(inodes, entry);
	return parent;
}

enum rfs_err unsent_names_list(struct raftfs *fs, uint64_t dir,
			       bool (*visit)(void *ctx, uint64_t ino,
					     const char *name),
			       void *ctx)
{
	enum rfs_err err = RFS_ERR_OK;
	uint64_t cookie = 0;
	bool is_done = false;
	struct call call;

	for (unsigned int n = 0; n < PAGES_MAX && !is_done; n++) {
		call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_READDIR);
		call.first = call.is_for_status = true;
		call.request.ino = dir;
		call.request.cookie = cookie;
		call.request.count = PAGE_ENTRIES;
		err = session_run(fs, &call);
		const bool is_read = err == RFS_ERR_OK;

		is_done = !is_read || call.reply->end;
		for (size_t i = 0; is_read && i < call.reply->n_entries; i++) {
			const DistributedFs__DirEntry *entry =
				call.reply->entries[i];

			cookie = entry->cookie;
			if (!visit(ctx, entry->ino, entry->name))
				is_done = true;
		}
		call_fini(&call);
	}
	return err;
}

struct search {
	uint64_t ino;
	char *name;
};

static bool match(void *ctx, uint64_t ino, const char *name)
{
	const struct search *search = ctx;

	if (ino == search->ino)
		snprintf(search->name, NAME_MAX + 1, "%s", name);
	return ino != search->ino;
}

enum rfs_err unsent_names_search(struct raftfs *fs, uint64_t dir, uint64_t ino,
				 char name[NAME_MAX + 1])
{
	return unsent_names_list(fs, dir, match, &(struct search){ino, name});
}
