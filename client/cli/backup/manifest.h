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
 * inode 0. Each `client` is NAME,KEY,SQUASH,UID,GID,ALLOW. Readers ignore
 * fields of that line which they do not know.
 *
 * `from` is the log index of the backup that holds the content, and `at` where
 * that archive member begins: an incremental backup leaves out what an earlier
 * one has. A file that could not be read is from MANIFEST_NOT_SAVED. No backup
 * has that index, so earlier releases also restore the rest and name the file.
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

#define MANIFEST_NO_KEY "-" /* the client has not joined */

/* The texts are those of a client section of raftfs.conf. */
struct manifest_client {
	char name[64];
	char key[64];
	char squash[16];
	uint32_t anon_uid;
	uint32_t anon_gid;
	char allow[1024];
};

struct manifest_settings {
	bool are_known; /* earlier releases did not save them */
	uint64_t snapshot_count;
	int64_t window_ns;
	int64_t step_ns;
	struct raftfs_quota *quotas; /* without their usage */
	size_t quota_count;
	struct manifest_client *clients;
	size_t client_count;
	bool knows_plans; /* earlier releases did not save them */
	/* The field `plans`: those of both schedules, as one packed message. */
	uint8_t plans[2 * SCHEDULES_PART_BYTES];
	size_t plans_bytes;
};

/* The data of a member of the archive. */
struct manifest_place {
	uint64_t at;
	uint64_t bytes;
	uint64_t crc64;
};

struct manifest_head {
	char cluster[RAFTFS_CLUSTER_MAX];
	uint64_t index;	  /* of the log */
	int64_t ts_ns;	  /* cluster time of that entry */
	int64_t stamp_ns; /* its stamp, which rises even if that time goes back
			   */
	uint64_t since; /* index of the backup that this one continues; 0: full
			 */
	struct manifest_settings settings;
	bool is_compact;
	uint64_t file_crc64; /* from the end of its file; not in the text */
	bool is_damaged; /* its file, as far as reading the head has shown */
	/* The rest is 0 in backups of earlier releases. */
	uint64_t follows_crc64; /* file_crc64 of the backup that it continues */
	struct manifest_place inventory;
	uint64_t tree_crc64; /* inventory_checksum() */
	uint64_t name_count;
	uint64_t data_bytes; /* of all files, shared or not */
	uint64_t unsaved_count;
};

/* After nodes went back to images, two backups may have one index. Only the
 * checksum tells them apart. */
bool manifest_follows(const struct manifest_head *head,
		      const struct manifest_head *base);

/* Nothing was committed since the backup before: contents `from` this index are
 * in that one. */
static inline bool manifest_is_unchanged(const struct manifest_head *head)
{
	return head->index == head->since;
}

struct manifest_xattr {
	char *name;
	uint8_t *value;
	size_t bytes;
};

/* One name. Strings and arrays are owned by the entry. */
struct manifest_entry {
	char *path; /* relative; the root is "." */
	bool again; /* another name of an inode before; only attr.ino is set */
	struct raftfs_attr attr;
	char *target; /* symbolic links */
	struct manifest_xattr *xattrs;
	size_t xattr_count;
	/* Regular files that are not empty: */
	uint64_t from;
	uint64_t at;
	uint8_t sha256[MANIFEST_HASH_BYTES];
};

/* Errors show in ferror(out). */
void manifest_write_head(FILE *out, const struct manifest_head *head);
void manifest_write(FILE *out, const struct manifest_entry *entry);
/* The head as a string, which the caller frees. */
char *manifest_head_text(const struct manifest_head *head);

struct manifest {
	struct manifest_head head;
	struct manifest_entry *entries;
	size_t count;
	size_t room;
};

/* Gets each name. It may keep the entry, if it leaves zeros there. False: stop.
 */
typedef bool manifest_take(void *ctx, struct manifest_entry *entry);
/* One that appends to a struct manifest. */
bool manifest_add(void *manifest, struct manifest_entry *entry);

/* Read manifest->head, and then the names unless take is NULL. manifest_free()
 * follows success. CORRUPT: not a manifest; VERSION: of a newer format; CLOSED:
 * take has stopped it. */
RFS_MUST_USE enum rfs_err manifest_read(FILE *in, struct manifest *manifest,
					manifest_take *take, void *ctx);

/* The next line of names. */
RFS_MUST_USE enum rfs_err manifest_read_name(FILE *in, bool is_root,
					     manifest_take *take, void *ctx);

/* One line without its end, which is changed. Free the entry in either case. */
bool manifest_parse_line(char *line, struct manifest_entry *entry);
/* A restore relies on this: a path never leaves the target directory. */
bool manifest_is_sane(const struct manifest_entry *entry);

void manifest_free(struct manifest *manifest);
void manifest_entry_free(struct manifest_entry *entry);

#endif
