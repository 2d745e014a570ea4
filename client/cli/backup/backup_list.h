/* The backups in some directories or files, and the chains that they form.
 *
 * A chain is a full backup with the incremental ones that continue it. Making
 * the list reads only the head of each file. It needs no cluster.
 */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_LIST_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_LIST_H

#include <string.h>

#include "client/cli/backup/backup_aside.h"
#include "client/cli/backup/manifest.h"
#include "client/cli/cli.h"

/* The temporary name of a new scheduled backup, until it has been verified.
 * Lists leave this file out. */
#define BACKUP_LIST_NEXT "next.tar"
/* The names of scheduled backups that lack some files because those could not
 * be read. The first is the newest such backup; the second is an earlier one
 * that lacks fewer files. */
#define BACKUP_LIST_INCOMPLETE "incomplete.tar"
#define BACKUP_LIST_EARLIER    "incomplete-earlier.tar"

enum backup_list_state {
	/* only the backup's header was read; it is not verified */
	BACKUP_LIST_UNREAD,
	BACKUP_LIST_WHOLE,
	BACKUP_LIST_DAMAGED,
};

struct backup_list_item {
	char *path;
	const char *name; /* points to the last component of path */
	/* The serial number in the file name of a scheduled backup; 0 for other
	 * names. */
	unsigned long number;
	int64_t named_sec; /* the time in that file name */
	bool is_touched;   /* the file's mtime differs from named_sec */
	bool is_full;
	uint64_t bytes;
	enum backup_list_state state;
	/* The header of the backup's manifest. If head.index is 0, the header
	 * could not be read, and only the times in `head` are set. */
	struct manifest_head head;
	/* The earlier backup on which this incremental one builds. It is NULL
	 * if this backup needs none, or if that backup is missing. */
	struct backup_list_item *base;
};

struct backup_list {
	struct backup_list_item *items; /* oldest first */
	size_t count;
	/* The mtime of the newest backup that the user has compressed, and that
	 * is therefore missing from `items`. */
	int64_t packed_ns;
	char *incomplete; /* the path of BACKUP_LIST_INCOMPLETE, or NULL */
	/* The paths given to backup_list_read(); borrowed. */
	char *const *operands;
	size_t operand_count;
};

enum backup_list_scope {
	/* All backups, except those that a schedule has set aside because they
	 * lack files or come from a test restore (backup_list_is_apart()). */
	BACKUP_LIST_ALL,
	BACKUP_LIST_SCHEDULED,
	BACKUP_LIST_WITH_INCOMPLETE,
};

/* Makes the list. A directory in `paths` stands for its files *.tar. Prints the
 * error and returns false on failure. Call backup_list_free() in either
 * case. */
bool backup_list_read(struct backup_list *list, char *const *paths,
		      size_t count, enum backup_list_scope scope);
void backup_list_free(struct backup_list *list);

/* Sets the state to BACKUP_LIST_DAMAGED for each backup that an earlier reader
 * has marked as damaged (backup_damage.h). With `rereads`, a file that has
 * changed since it was marked is verified instead. A restore ignores the marks,
 * because they may be out of date. */
void backup_list_apply_marks(struct backup_list *list, bool rereads);

/* Returns true if the two cluster names are the same, or if one cluster has
 * taken over the other's backup directory. */
bool backup_list_relates(const struct backup_list *list, const char *cluster,
			 const char *other);

/* Returns true, and prints a message, if a backup that is newer than `chosen`
 * cannot be read because the user has compressed or encrypted it. Backups that
 * are newer than until_ns are ignored. */
bool backup_list_has_packed(const struct backup_list *list,
			    const struct backup_list_item *chosen,
			    int64_t until_ns);

/* Returns true if the file's name has the form that the backup schedule uses.
 */
bool backup_list_is_scheduled(const char *path);

/* Returns true if a schedule keeps this backup outside its numbered series,
 * because it lacks files or comes from a drill (a test restore). */
static inline bool backup_list_is_apart(const char *path)
{
	const char *slash = strrchr(path, '/');
	const char *name = slash != NULL ? slash + 1 : path;

	return strcmp(name, BACKUP_LIST_INCOMPLETE) == 0 ||
	       strcmp(name, BACKUP_LIST_EARLIER) == 0 ||
	       backup_aside_kind_of(name) != BACKUP_ASIDE_NONE;
}

/* Returns true if the archive may belong to another program: it has no readable
 * raftfs manifest, and no name of a scheduled backup. */
static inline bool backup_list_is_foreign(const struct backup_list_item *item)
{
	return item->head.index == 0 && item->number == 0;
}

/* Returns the paths of the item's chain, from the full backup to the item
 * itself. The caller frees the array. */
char **backup_list_chain(const struct backup_list_item *item, size_t *count);

/* Returns true if the manifest headers of this backup, and of all backups on
 * which it builds, could be read. Each may come from the archive or from a copy
 * of its index. */
bool backup_list_has_heads(const struct backup_list_item *item);

/* Returns the number of files that a restore of this backup needs, or 0 if one
 * of them is missing or known to be damaged. */
size_t backup_list_chain_length(const struct backup_list_item *item);

/* Verify every byte of this backup, or of this backup and all on which it
 * builds. No file is read twice. Both print any damage and then return false.
 */
bool backup_list_verify_file(struct backup_list_item *item);
bool backup_list_verify_chain(struct backup_list_item *item);

/* Verifies this backup and all on which it builds, before a restore. Unlike
 * backup_list_verify_chain(), it ignores damage outside the contents of files.
 */
bool backup_list_verify_contents(struct backup_list_item *item);

/* raftfs backup list; returns the exit code. */
int backup_list_show(const struct cli *cli, char *const *paths, size_t count);

#endif
