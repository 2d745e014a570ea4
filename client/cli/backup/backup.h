/* Commands on backups that more than one file of client/cli needs. */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_H

#include "client/cli/backup/backup_file.h"
#include "client/cli/backup/manifest.h"
#include "client/cli/cli.h"

/* Some backups that belong together: a full one and its incremental ones. */
struct backup_set {
	struct backup_in **files;
	struct manifest *manifests;
	size_t count;
	struct scratch *map; /* the inventory, once it is loaded */
};

static inline const struct manifest_head *
backup_set_head(const struct backup_set *set)
{
	return &set->manifests[set->count - 1].head;
}

/* Open files and read the heads of their manifests. False: said.
 * backup_set_free() follows in either case. */
bool backup_set_open(struct backup_set *set, char **paths, size_t count);
void backup_set_free(struct backup_set *set);

/* The same for one backup and those that it continues. They are found in its
 * directory by their checksums, whatever their names. */
bool backup_set_open_chain(struct backup_set *set, const char *path);

/* The same for the files of a chain that is to give all that is left. Index
 * files fill its gaps. */
bool backup_set_open_damaged(struct backup_set *set, char **paths,
			     size_t count);

/* Open the other scheduled backups in the directory of a chain, and load only
 * their spans. others->map stays NULL if there are none. */
void backup_set_open_others(struct backup_set *others,
			    const struct backup_set *chain);

/* Report the damage that opening and loading have shown. False: there is none.
 */
bool backup_set_say_damage(const struct backup_set *set);

/* The backup in the same directory that this one continues, or NULL. The caller
 * frees the path. Of a lost one, only the index file is left. */
char *backup_find_base(const char *path, const struct manifest_head *head);
char *backup_find_lost_base(const char *path, const struct manifest_head *head);

/* Load the inventory of the last backup, which needs its chain if it is
 * compact. No file data is read. False: said. */
bool backup_set_load_inventory(struct backup_set *set);

/* After that, once: give the names of the last backup to take. False: said, or
 * take refused. */
bool backup_set_walk(const struct backup_set *set, manifest_take *take,
		     void *ctx);

/* The first is a full backup, and each other one continues the one before it.
 * False: said, with the order they would have to be in. */
bool backup_set_is_chain(const struct backup_set *set);

/* "index 1234 of 2026-12-18 15:04:05 UTC" into text, returned. */
#define BACKUP_WHEN_BYTES 80
const char *backup_when(const struct manifest_head *head,
			char text[BACKUP_WHEN_BYTES]);

enum backup_form {
	BACKUP_AS_BEFORE, /* a full backup is plain */
	BACKUP_COMPACT,
	BACKUP_COMPACT_OR_FULL, /* full if `before` cannot be continued */
};

struct backup_outcome {
	uint64_t bytes;	 /* of the archive, as far as it was made */
	bool lacks_room; /* the disk that it goes to is full */
	uint64_t data_bytes, name_count; /* of the tree */
};

/* Write a backup; a full one if `before` is empty. Returns the exit code. A
 * backup that lacks unreadable files fails, and is kept. */
int backup_make(struct cli *cli, const char *path,
		const struct backup_set *before, enum backup_form form,
		struct backup_outcome *outcome);

/* The name that a backup of this cluster would have. It costs a checkpoint.
 * False: the error is reported. */
bool backup_find_cluster(const struct cli *cli, char name[RAFTFS_CLUSTER_MAX]);

/* Tell the cluster that a complete backup began at this time. A failure is only
 * reported: the backup is good all the same. */
void backup_note(struct cli *cli, int64_t began_ns);

/* Read every byte. False: it is damaged or lacks files, which is reported. */
bool backup_file_is_whole(char *path);

/* The same, but damage that costs a restore nothing does not count. */
bool backup_file_has_contents(char *path);

/* Can its names and places be read? False: the damage is reported. */
bool backup_file_has_index(char *path);

/* The head without its settings. False: the error is reported, and *head is
 * unchanged. */
bool backup_head_of(char *path, struct manifest_head *head);

/* The place where the files before the first named one of a chain must be. */
enum backup_bases {
	BACKUP_BASES_ANYWHERE,
	BACKUP_BASES_BESIDE,
	BACKUP_BASES_NAMED,
};

/* raftfs backup verify FILE...; returns the exit code. */
int backup_verify(char **paths, size_t count, enum backup_bases bases);

/* raftfs backup export FROM... TO; returns the exit code. */
int backup_export(char **from, size_t count, const char *to);

#endif
