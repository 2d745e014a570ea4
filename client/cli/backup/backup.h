/* Opens, makes and verifies backups, for the commands `backup` and `restore`.
 */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_H

#include "client/cli/backup/backup_file.h"
#include "client/cli/backup/manifest.h"
#include "client/cli/cli.h"

/* Opened backups that belong together: a full backup and its incremental ones,
 * oldest first. */
struct backup_set {
	struct backup_in **files;
	struct manifest *manifests;
	size_t count;
	/* The saved tree's records of names, inodes and data (inventory.h),
	 * once backup_set_load_inventory() has loaded them. */
	struct scratch *map;
};

static inline const struct manifest_head *
backup_set_head(const struct backup_set *set)
{
	return &set->manifests[set->count - 1].head;
}

/* Opens the files and reads the heads of their manifests. Prints the error and
 * returns false on failure. Call backup_set_free() in either case. */
bool backup_set_open(struct backup_set *set, char **paths, size_t count);
void backup_set_free(struct backup_set *set);

/* Opens the backup `path` and all earlier backups on which it builds, as
 * backup_set_open() does. The earlier ones are found in the same directory by
 * their checksums, whatever their names. */
bool backup_set_open_chain(struct backup_set *set, const char *path);

/* Like backup_set_open(), for damaged backups from which to recover as much as
 * possible. If an archive is missing, its index file (a separate copy of its
 * metadata) is opened instead. */
bool backup_set_open_damaged(struct backup_set *set, char **paths,
			     size_t count);

/* `chain` is a full backup with its incremental ones. This function opens all
 * other scheduled backups in the same directory, as the set *others. From each
 * it loads only the list of the chunk ranges that the backup contains.
 * others->map stays NULL if there are no other backups. */
void backup_set_open_others(struct backup_set *others,
			    const struct backup_set *chain);

/* Reports the damage that was found while opening and loading. Returns false if
 * there is none. */
bool backup_set_say_damage(const struct backup_set *set);

/* Both look for the base: the earlier backup, in the same directory, on which
 * this incremental backup builds. They return its path, which the caller frees,
 * or NULL. backup_find_lost_base() finds only a base whose archive is gone, but
 * whose index file (a separate copy of its metadata) is left. */
char *backup_find_base(const char *path, const struct manifest_head *head);
char *backup_find_lost_base(const char *path, const struct manifest_head *head);

/* Loads the inventory (the records of names, inodes and data) of the set's last
 * backup. For a backup in the compact format, the set must have all backups on
 * which it builds. No file data is read. Prints the error and returns false on
 * failure. */
bool backup_set_load_inventory(struct backup_set *set);

/* Calls take for each file name in the set's last backup. Call it once, after
 * backup_set_load_inventory(). Returns false after printing an error, or if
 * take returned false. */
bool backup_set_walk(const struct backup_set *set, manifest_take *take,
		     void *ctx);

/* Returns true if the first backup is full and each other backup continues the
 * one before it. Otherwise it prints an error with the right order. */
bool backup_set_is_chain(const struct backup_set *set);

/* backup_when() writes "index 1234 of 2026-12-18 15:04:05 UTC" into text, and
 * returns text. */
#define BACKUP_WHEN_BYTES 80
const char *backup_when(const struct manifest_head *head,
			char text[BACKUP_WHEN_BYTES]);

enum backup_form {
	/* Use the format of the previous backup, or the plain format for a full
	 * backup. */
	BACKUP_AS_BEFORE,
	BACKUP_COMPACT,
	/* Use the compact format. Make a full backup if the earlier backups
	 * (`before`) cannot be continued. */
	BACKUP_COMPACT_OR_FULL,
};

struct backup_outcome {
	uint64_t bytes;	 /* size of the archive, as far as it was written */
	bool lacks_room; /* the destination disk is full */
	/* The saved tree's total file size and number of names. */
	uint64_t data_bytes, name_count;
};

/* Writes a backup to `path`. It is incremental to the backups in `before`, or a
 * full backup if `before` is empty. Returns the exit code. If some files could
 * not be read, the code is a failure but the backup is kept. */
int backup_make(struct cli *cli, const char *path,
		const struct backup_set *before, enum backup_form form,
		struct backup_outcome *outcome);

/* Finds the cluster name that a backup of this cluster would record. This is
 * slow, because a node must write a checkpoint. Prints the error and returns
 * false on failure. */
bool backup_find_cluster(const struct cli *cli, char name[RAFTFS_CLUSTER_MAX]);

/* Records in the cluster that a backup which began at began_ns has completed.
 * If that fails, the error is only printed, because the backup is still good.
 */
void backup_note(struct cli *cli, int64_t began_ns);

/* Reads every byte of a backup. Prints the fault and returns false if the
 * backup is damaged or lacks files. */
bool backup_file_is_whole(char *path);

/* Reads a backup, and returns true if a restore would get all its files. Unlike
 * backup_file_is_whole(), it ignores damage that loses no file. */
bool backup_file_has_contents(char *path);

/* Returns true if the backup's index (its names and the places of their data)
 * can be read. Otherwise it prints the damage. */
bool backup_file_has_index(char *path);

/* Reads the head of a backup's manifest, without the settings. On failure it
 * prints the error, leaves *head unchanged and returns false. */
bool backup_head_of(char *path, struct manifest_head *head);

/* Where backup_verify() expects the earlier backups on which the first named
 * file builds. They may be anywhere, must be in the same directory, or must be
 * among the named files. */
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
