/* The manifest of a backup: what was backed up, when, and every name with all
 * its attributes, in text. It is the last but one member of the archive.
 *
 *	#raftfs-manifest 1
 *	#cluster=ID index=N time=T since=N snapshots=N window=NS,STEP quota=...
 *	. type=dir inode=1 mode=0755 uid=0 gid=0 nlink=3 ...
 *	etc/motd type=file ... size=12 from=N at=N sha256=HEX
 *	etc/motd.old type=link inode=7
 *
 * A directory comes before what is in it. In names and values every byte that
 * is not a printable ASCII character, and space, '\\' and '=', is a backslash
 * and three octal digits. Times are nanoseconds since the epoch.
 *
 * Each quota is INODE,UID,BYTES,FILES, in the order of the inodes; a user's has
 * inode 0. Each `client` is NAME,KEY,SQUASH,UID,GID,ALLOW. `window` is an
 * administrator's window. `default_window` is NS,STEP,LIMIT, if they differ
 * from those of init. Readers ignore fields of that line which they do not
 * know.
 *
 * `from` is the log index of the backup that holds the content, and `at` where
 * that archive member begins: an incremental backup leaves out what an earlier
 * one has. For a file that could not be read, `from` is MANIFEST_NOT_SAVED. No
 * backup has that index, so earlier releases also restore the rest and report
 * the missing file.
 *
 * The manifest of a compact backup has version 2, and only the first two lines.
 * Its names are in the inventory (inventory.h).
 */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_MANIFEST_H
#define RAFTFS_CLIENT_CLI_BACKUP_MANIFEST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "client/lib/raftfs.h"
#include "proto/schedules.h"

#define MANIFEST_START	    "#raftfs-manifest "
#define MANIFEST_HASH_BYTES 32
#define MANIFEST_NOT_SAVED  UINT64_MAX

/* Stands in place of the key of a client that has not joined yet. */
#define MANIFEST_NO_KEY "-"

/* A registered remote client, as a backup saves it. The strings have the syntax
 * of a client section in raftfs.conf. */
struct manifest_client {
	char name[64];
	char key[64];
	char squash[16];
	uint32_t anon_uid;
	uint32_t anon_gid;
	char allow[1024];
};

struct manifest_default_window {
	int64_t window_ns; /* 0 if the backup has no such setting */
	int64_t step_ns;
	uint64_t limit_bytes; /* 0 if there is no limit */
};

struct manifest_settings {
	/* False in backups of earlier releases, which saved no settings. */
	bool are_known;
	uint64_t snapshot_count;
	int64_t window_ns;
	int64_t step_ns;
	struct raftfs_quota *quotas; /* limits only; the usage is not saved */
	size_t quota_count;
	struct manifest_client *clients;
	size_t client_count;
	/* False in backups of earlier releases, which saved no schedules. */
	bool knows_plans;
	/* The backup and snapshot schedules, as one packed protobuf message. */
	uint8_t plans[2 * SCHEDULES_PART_BYTES];
	size_t plans_bytes;
	struct manifest_default_window default_window;
};

/* Offset, size and checksum of the data of one tar member in the archive. */
struct manifest_place {
	uint64_t at;
	uint64_t bytes;
	uint64_t crc64;
};

struct manifest_head {
	char cluster[RAFTFS_CLUSTER_MAX];
	uint64_t index; /* the log index at which the tree was saved */
	int64_t ts_ns;	/* cluster time of that entry */
	/* The time of the log entry `index` on the cluster's internal scale.
	 * That scale rises even if cluster time is set back. */
	int64_t stamp_ns;
	/* Log index of the backup that this one continues; 0 for a full
	 * backup. */
	uint64_t since;
	struct manifest_settings settings;
	bool is_compact;
	/* The archive's CRC, from its end record. It is not in the manifest's
	 * text. */
	uint64_t file_crc64;
	bool is_damaged; /* damage was found while reading this header */
	/* The remaining fields are 0 in backups of earlier releases. */
	/* The file_crc64 of the earlier backup on which this one builds. */
	uint64_t follows_crc64;
	struct manifest_place inventory;
	uint64_t tree_crc64; /* inventory_checksum() of the saved tree */
	uint64_t name_count;
	/* Total size of all files. Data that several files share counts once
	 * for each of them. */
	uint64_t data_bytes;
	uint64_t unsaved_count;
};

/* Returns true if the backup `head` is incremental to the backup `base`. It
 * compares checksums too, because two backups may have the same log index after
 * nodes were reset to disk images. */
bool manifest_follows(const struct manifest_head *head,
		      const struct manifest_head *base);

/* Returns true if the cluster committed nothing between the previous backup and
 * this one. Both backups then have the same log index. So if a file's
 * manifest_entry.from is that index, its content is in the previous backup, not
 * in this one. */
static inline bool manifest_is_unchanged(const struct manifest_head *head)
{
	return head->index == head->since;
}

struct manifest_xattr {
	char *name;
	uint8_t *value;
	size_t bytes;
};

/* One name in the saved tree, with its file's attributes. The entry owns its
 * strings and arrays. */
struct manifest_entry {
	char *path; /* relative; the root is "." */
	/* True if this name is a further hard link to the inode of an earlier
	 * entry. Only attr.ino is set in `attr` then. */
	bool again;
	struct raftfs_attr attr;
	char *target; /* the target, if this is a symbolic link */
	struct manifest_xattr *xattrs;
	size_t xattr_count;
	/* Only for regular files that are not empty: the log index of the
	 * backup that has the content, the content's offset there, and its
	 * hash. */
	uint64_t from;
	uint64_t at;
	uint8_t sha256[MANIFEST_HASH_BYTES];
};

/* Write the manifest's header, or the line of one entry. Errors show in
 * ferror(out). */
void manifest_write_head(FILE *out, const struct manifest_head *head);
void manifest_write(FILE *out, const struct manifest_entry *entry);
/* Returns the manifest's header as a string, which the caller frees. */
char *manifest_head_text(const struct manifest_head *head);

struct manifest {
	struct manifest_head head;
	struct manifest_entry *entries;
	size_t count;
	size_t room;
};

/* Called for each name; returns false to stop. It may take over the entry's
 * content, and must then zero *entry. */
typedef bool manifest_take(void *ctx, struct manifest_entry *entry);
/* A callback for manifest_read() that appends the entry to a struct manifest.
 */
bool manifest_add(void *manifest, struct manifest_entry *entry);

/* Reads manifest->head, and then the names unless take is NULL. Call
 * manifest_free() after success. Returns CORRUPT if the input is no manifest,
 * VERSION if its format is newer, and CLOSED if take returned false. */
RFS_MUST_USE enum rfs_err manifest_read(FILE *in, struct manifest *manifest,
					manifest_take *take, void *ctx);

/* Reads the line of the next name, and passes its entry to take. */
RFS_MUST_USE enum rfs_err manifest_read_name(FILE *in, bool is_root,
					     manifest_take *take, void *ctx);

/* Parses one line without its newline, and modifies the line. Free the entry
 * even after a failure. */
bool manifest_parse_line(char *line, struct manifest_entry *entry);
/* Checks an entry. A restore relies on this check, so that a path never leaves
 * the target directory. */
bool manifest_is_sane(const struct manifest_entry *entry);

void manifest_free(struct manifest *manifest);
void manifest_entry_free(struct manifest_entry *entry);

#endif
