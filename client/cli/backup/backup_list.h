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

/* A schedule's new backup, until it has passed its check. Lists leave it
 * out. */
#define BACKUP_LIST_NEXT "next.tar"
/* Backups of a schedule that lack unreadable files: the newest one, and an
 * earlier one that lacks fewer. */
#define BACKUP_LIST_INCOMPLETE "incomplete.tar"
#define BACKUP_LIST_EARLIER    "incomplete-earlier.tar"

enum backup_list_state {
	BACKUP_LIST_UNREAD, /* only its head was read */
	BACKUP_LIST_WHOLE,
	BACKUP_LIST_DAMAGED,
};

struct backup_list_item {
	char *path;
	const char *name; /* points to the last component of path */
	/* The number in the name that a schedule gave the file; 0 for other
	 * names. */
	unsigned long number;
	int64_t named_sec; /* the time in that name */
	bool is_touched;   /* the file's mtime differs from named_sec */
	bool is_full;
	uint64_t bytes;
	enum backup_list_state state;
	/* If head.index is 0, the head could not be read and only its times are
	 * set. */
	struct manifest_head head;
	/* The backup that this one continues; NULL if it needs none or that
	 * backup is missing. */
	struct backup_list_item *base;
};

struct backup_list {
	struct backup_list_item *items; /* oldest first */
	size_t count;
	/* The mtime of the newest compressed backup that is not among the
	 * items. */
	int64_t packed_ns;
	char *incomplete; /* the path of BACKUP_LIST_INCOMPLETE, or NULL */
	/* The paths given to backup_list_read(); borrowed. */
	char *const *operands;
	size_t operand_count;
};

enum backup_list_scope {
	/* All, except those for which backup_list_is_apart() is true. */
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

/* Sets the state of each file with a damage mark (backup_damage.h) to damaged.
 * With `rereads`, a file that changed after its mark is verified instead. A
 * restore ignores marks, because they may be out of date. */
void backup_list_apply_marks(struct backup_list *list, bool rereads);

/* Returns true if both clusters are the same, or if one has continued the
 * other's directory. */
bool backup_list_relates(const struct backup_list *list, const char *cluster,
			 const char *other);

/* Returns true, and prints a message, if a backup after `chosen` and up to
 * until_ns is compressed or encrypted. */
bool backup_list_has_packed(const struct backup_list *list,
			    const struct backup_list_item *chosen,
			    int64_t until_ns);

/* Has a schedule given the file its name? */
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

/* An archive with neither a manifest head nor a schedule's number may belong to
 * another program. */
static inline bool backup_list_is_foreign(const struct backup_list_item *item)
{
	return item->head.index == 0 && item->number == 0;
}

/* Returns the paths of the item's chain, from the full backup to the item
 * itself. The caller frees the array. */
char **backup_list_chain(const struct backup_list_item *item, size_t *count);

/* Returns true if the manifest heads of the item's whole chain were read, from
 * the archives or from the copies of their indexes. */
bool backup_list_has_heads(const struct backup_list_item *item);

/* Returns the number of files that a restore of this backup needs, or 0 if one
 * of them is missing or known to be damaged. */
size_t backup_list_chain_length(const struct backup_list_item *item);

/* Read every byte of this file, or of its whole chain. No file is read twice.
 * Both print any damage and then return false. */
bool backup_list_verify_file(struct backup_list_item *item);
bool backup_list_verify_chain(struct backup_list_item *item);

/* Like backup_list_verify_chain(), but ignores damage outside the contents of
 * files. For a restore. */
bool backup_list_verify_contents(struct backup_list_item *item);

/* raftfs backup list; returns the exit code. */
int backup_list_show(const struct cli *cli, char *const *paths, size_t count);

#endif
