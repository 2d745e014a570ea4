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

/* A file of a schedule that has not passed its check. No list has it. */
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
	const char *name;     /* the end of path */
	unsigned long number; /* in the name that a schedule gave it; or 0 */
	int64_t named_sec;    /* the time in that name */
	bool is_touched;      /* its mtime is not that time */
	bool is_full;
	uint64_t bytes;
	enum backup_list_state state;
	struct manifest_head head;     /* index 0: only its times are set */
	struct backup_list_item *base; /* NULL: it needs none, or lacks it */
};

struct backup_list {
	struct backup_list_item *items; /* oldest first */
	size_t count;
	int64_t packed_ns; /* of the newest compressed backup that is no item */
	char *incomplete;  /* the path of BACKUP_LIST_INCOMPLETE, or NULL */
	char *const *operands; /* borrowed */
	size_t operand_count;
};

enum backup_list_scope {
	BACKUP_LIST_ALL, /* but those that a schedule keeps apart */
	BACKUP_LIST_SCHEDULED,
	BACKUP_LIST_WITH_INCOMPLETE,
};

/* A directory stands for its files *.tar. False: the error is reported.
 * backup_list_free() follows in either case. */
bool backup_list_read(struct backup_list *list, char *const *paths,
		      size_t count, enum backup_list_scope scope);
void backup_list_free(struct backup_list *list);

/* Count the files with recorded damage as damaged. With `rereads`, those that
 * have changed since are read instead. A restore judges for itself. */
void backup_list_apply_marks(struct backup_list *list, bool rereads);

/* The clusters are the same, or one has continued the other's directory. */
bool backup_list_relates(const struct backup_list *list, const char *cluster,
			 const char *other);

/* True, and reported: a backup after `chosen` is compressed or encrypted. */
bool backup_list_has_packed(const struct backup_list *list,
			    const struct backup_list_item *chosen,
			    int64_t until_ns);

/* Has a schedule given the file its name? */
bool backup_list_is_scheduled(const char *path);

/* Does a schedule keep it apart, because it lacks files or is a drill's? */
static inline bool backup_list_is_apart(const char *path)
{
	const char *slash = strrchr(path, '/');
	const char *name = slash != NULL ? slash + 1 : path;

	return strcmp(name, BACKUP_LIST_INCOMPLETE) == 0 ||
	       strcmp(name, BACKUP_LIST_EARLIER) == 0 ||
	       backup_aside_kind_of(name) != BACKUP_ASIDE_NONE;
}

/* An archive without a head and a number may be of another program. */
static inline bool backup_list_is_foreign(const struct backup_list_item *item)
{
	return item->head.index == 0 && item->number == 0;
}

/* The paths of its bases, oldest first, and its own. The caller frees the
 * array. */
char **backup_list_chain(const struct backup_list_item *item, size_t *count);

/* The heads of its whole chain were read, from the archives or their copies. */
bool backup_list_has_heads(const struct backup_list_item *item);

/* The number of files that a restore of this backup needs. 0: one of them is
 * missing, or is known to be damaged. */
size_t backup_list_chain_length(const struct backup_list_item *item);

/* Read every byte of this file, or of all that it needs. No file is read twice.
 * False: the damage is reported. */
bool backup_list_verify_file(struct backup_list_item *item);
bool backup_list_verify_chain(struct backup_list_item *item);

/* For a restore: a chain also passes if its damage is between the contents. */
bool backup_list_verify_contents(struct backup_list_item *item);

/* raftfs backup list; returns the exit code. */
int backup_list_show(const struct cli *cli, char *const *paths, size_t count);

#endif
