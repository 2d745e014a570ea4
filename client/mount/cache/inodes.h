/* The inodes that the kernel has, and what the mount remembers about each (M3,
 * MOUNT.md).
 *
 * The kernel counts every reply that gives it an inode (LOOKUP, CREATE, MKNOD,
 * MKDIR, SYMLINK, LINK, an entry of READDIRPLUS), and returns the count with
 * FORGET. The mount counts before it replies (reply.h). So an inode has an
 * entry whenever the kernel has it or a reply with it is under way, and the
 * kernel's inode cache limits the table. The root always has an entry.
 *
 * Thread-safe. The table is divided into parts with their own locks, so that
 * threads seldom contend.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CACHE_INODES_H
#define RAFTFS_CLIENT_MOUNT_CACHE_INODES_H

#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "client/lib/raftfs.h"
#include "client/mount/base/dir_notes.h"
#include "common/pastino.h"
#include "common/table.h"
#include "client/mount/core/appetite.h"
#include "client/mount/core/deleg_core_acquire.h"
#include "client/mount/core/lessee.h"

#define INODES_PARTS 64u

/* A value for inodes_entry.parent. The directory has moved, and the kernel
 * still has it below its former parent. The mount does not know which directory
 * that former parent is. */
#define INODES_FORMER_PARENT PASTINO_OWN_MAX

/* What the kernel has cached of a regular file. page_cache.h maintains these
 * fields. */
struct inodes_pages {
	/* No page in the kernel is older than this version of the file. */
	uint64_t version;
	/* At an open, the mount can tell the kernel to drop the file's pages.
	 * `opener` is the number of the open file description for which it has
	 * done so; 0 if there is none. opened_version is the file's version at
	 * that open. */
	uint64_t opener;
	uint64_t opened_version;
	/* File version at the last page_cache_may_drop(). */
	uint64_t due_version;
	/* The version, size and mtime in the latest reply with attributes. */
	uint64_t told_version;
	uint64_t told_size;
	int64_t told_mtime_ns;
	uint64_t size; /* the file size that the kernel knows */
	/* The kernel's file size as an earlier process of the mount saved
	 * it. */
	uint64_t earlier_size;
	/* The file version at which the size last became smaller. */
	uint64_t cut_version;
	/* The kernel sends a GETXATTR before the WRITE of a buffered append,
	 * which "announces" that append. Until this time, the latest announced
	 * append counts as under way. */
	int64_t append_until_raw_ns;
	/* Until this time, a new read(2) must wait for the buffered append that
	 * is under way; 0 if it need not wait. */
	int64_t turn_until_raw_ns;
	/* Until this time, a read(2) may be under way. */
	int64_t read_until_raw_ns;
	/* Before read(2) and similar calls, the kernel sends a GETATTR and
	 * waits for the reply. This is the time until which the mount assumes
	 * that such a call is waiting. It is 0 once the mount has replied. */
	int64_t asked_until_raw_ns;
	/* Until this time, the kernel may still be processing a reply that
	 * lowers the file's size. */
	int64_t cut_until_raw_ns;
	/* The mount fails a read-ahead that reaches beyond the file's end, and
	 * the kernel may then ask for those pages one by one. This is the
	 * number of such READs that may still come. */
	uint32_t refused_pages;
	/* The thread that makes the latest buffered append; 0 if unknown. */
	pid_t appender;
	/* The thread whose read(2) may be under way; 0 if unknown, or if there
	 * are several. */
	pid_t reader;
	/* A hash of the mode, uid and gid in the latest reply; 0 before the
	 * first reply. */
	uint32_t told_access;
	/* The number of running jobs of page_cache.c that raise the file size
	 * which the kernel knows. */
	uint32_t raises;
	/* Counts the buffered appends that have ended. */
	uint32_t appends;
	/* Counts the READs that fetched the page at the end of the file. */
	uint32_t tail_reads;
	/* The value of tail_reads when the kernel last dropped all its cached
	 * pages of the file. */
	uint32_t dropped_tail_reads;
	/* failed_writes counts the buffered writes that have failed.
	 * dropped_failed_writes is that count when the kernel last dropped all
	 * its cached pages of the file. */
	uint32_t failed_writes;
	uint32_t dropped_failed_writes;
	/* True if the kernel still has pages of an older version than
	 * told_version. The kernel drops its pages only when a reply has a new
	 * size or mtime, and the reply with told_version had neither. */
	bool unnoticed;
	/* True if the kernel will ignore the latest reply with attributes. That
	 * happens if the mount makes the kernel drop the file's pages between
	 * the request and the reply. After such a drop, the kernel ignores the
	 * replies to all earlier requests. */
	bool was_ignored;
	/* The mode or owner has changed, and the kernel may still have the old
	 * values. */
	bool has_new_access;
	/* The kernel got its pages and size from an earlier process of the
	 * mount. */
	bool is_inherited;
	bool has_set_gid;   /* in the latest reply */
	bool is_executable; /* in the latest reply */
	bool is_appended;   /* a buffered append is likely to come */
};

struct inodes_place {
	uint64_t parent;
	char name[];
};

/* What the mount remembers about a directory. */
struct inodes_dir {
	/* If the directory was removed: its last attributes (orphans.h), which
	 * this entry owns. Otherwise NULL. */
	struct raftfs_attr *removed;
	struct deleg_core_heat heat;
	/* The thread that opened the directory last (0 after its close), with
	 * the handle and time of that open (delegation/deleg_acquire.c). */
	pid_t opener;
	uint64_t opener_handle;
	int64_t opened_raw_ns;
	/* When the mount last sent the kernel the first page of this
	 * directory's listing, and allowed the kernel to cache the entries
	 * (ops/dir.c). */
	int64_t listed_raw_ns;
	struct appetite_dir misses;
	/* Right after a change of the directory, a name that a lookup does not
	 * find is probably about to be created. So the kernel may not cache the
	 * next few "not found" answers (lease/lend.c). absent_left is how many
	 * such answers remain. absent_tick is the counter lessee.tick when the
	 * mount noticed the change. */
	uint64_t absent_tick;
	uint8_t absent_left;
	/* Until this time the kernel may have the directory's own name cached
	 * (lease/lend.c). */
	int64_t name_until_raw_ns;
	/* The kernel was given a second FUSE node id (a proxy) for this
	 * directory. A proxy lets rename(2) find a directory that another host
	 * has moved (ops/dentries.h). */
	bool has_proxy;
	/* The directory's name in its parent, owned by this entry; NULL if
	 * unknown. */
	char *name;
	/* An earlier parent and name under which the kernel may still have the
	 * directory; NULL if there is none. This entry owns the struct. */
	struct inodes_place *left;
	/* The parent is unknown, because an earlier process of the mount did
	 * not save it. */
	bool is_unplaced;
	/* Only used while is_unplaced is set. If the last lookup of the
	 * directory was for a rename(2), this is the thread that made the call;
	 * otherwise 0. */
	pid_t renamer;
	struct mountstate_note *notes[DIR_NOTES_INODE_KINDS];
};

/* An inode that the kernel has. In a new entry, all members after is_dir are
 * zero. */
struct inodes_entry {
	struct table_link in_table;
	uint64_t ino;
	uint64_t lookups;
	/* The entry's record in the shared state; NULL if there is no shared
	 * state. */
	struct mountstate_inode *saved;
	/* The directory in which the kernel last found the inode. */
	uint64_t parent;
	bool is_dir;
	/* These three describe the latest read that sets an access time
	 * (atime.h). read_place is its index in the array atime.waiting,
	 * read_version the file's version at the read, and read_ns the new
	 * access time. */
	uint32_t read_place;
	uint64_t read_version;
	int64_t read_ns;
	/* Not for directories: the inode's name in `parent`, owned by this
	 * entry; NULL if unknown. */
	char *file_name;
	struct lessee_seen seen;
	union {
		struct inodes_pages pages; /* valid unless is_dir */
		struct inodes_dir dir;
	};
};

struct inodes {
	struct inodes_part {
		_Alignas(64) pthread_mutex_t lock;
		struct table entries;
	} parts[INODES_PARTS];
	struct inodes_entry root; /* the mount's root (subdir.h) */
};

void inodes_init(struct inodes *inodes);
void inodes_fini(struct inodes *inodes);
/* Fills the empty table from the shared state. Returns false if memory runs
 * out. */
RFS_MUST_USE bool inodes_resume(struct inodes *inodes);
/* The mount's previous process has saved some members of struct inodes_dir as
 * "notes" (dir_notes.h). This restores one such member. Returns true if the
 * directory's entry now owns the note. Call it after inodes_resume(). */
bool inodes_adopt(struct inodes *inodes, struct mountstate_note *note);

/* Raises the inode's lookup count. Call it before a reply that gives the kernel
 * this inode. `parent` is the directory of the name, or 0 if the inode was
 * reached by a file handle. Returns false if memory runs out. */
RFS_MUST_USE bool inodes_count(struct inodes *inodes, uint64_t ino, bool is_dir,
			       uint64_t parent);
/* Lowers the lookup count, for a FORGET. Also call it with lookups = 1 if the
 * kernel did not take a reply. */
void inodes_forget(struct inodes *inodes, uint64_t ino, uint64_t lookups);

/* Returns the inode's entry, locked; NULL if the kernel does not have the
 * inode. Until inodes_unlock(), do not block and do not lock another entry. */
struct inodes_entry *inodes_lock(struct inodes *inodes, uint64_t ino);
/* These work like inodes_lock(). The first returns NULL unless the inode is a
 * directory, and the second returns NULL if it is one. */
struct inodes_entry *inodes_lock_dir(struct inodes *inodes, uint64_t ino);
struct inodes_entry *inodes_lock_file(struct inodes *inodes, uint64_t ino);
void inodes_unlock(struct inodes *inodes, struct inodes_entry *entry);

/* Copies the member of entry->dir that `kind` names into the shared state. Call
 * it after changing that member, with the entry locked. inodes_unlock() itself
 * saves the parent and the size. */
void inodes_save_dir(struct inodes_entry *entry, enum dir_notes_kind kind);

/* Writes the path below the mount's root by which the kernel last found the
 * inode, in the form of common/path_build.h. Returns false if a name is
 * unknown; `path` is then the path of an ancestor. A restart of the mount
 * forgets the names of files. */
bool inodes_path(struct inodes *inodes, uint64_t ino, char *path, size_t size);

/* Records that a program has removed this directory, but so far only in the
 * mount's local copy (under a delegation).
 *
 * The mount may stop serving before it has sent the removal. The directory then
 * still exists in the cluster. If a remount makes the mount serve again, the
 * kernel must get a new inode for that directory (base/old_opens.h).
 */
void inodes_note_removed(struct inodes *inodes, uint64_t ino);

bool inodes_has(struct inodes *inodes, uint64_t ino);
/* Returns true if some inode of the kernel has `dir` as its parent. This
 * searches the whole table. */
bool inodes_has_child(struct inodes *inodes, uint64_t dir);
/* Sets *inos to an array of all inode numbers, the root first, and returns
 * their count. The caller frees *inos. */
size_t inodes_list(struct inodes *inodes, uint64_t **inos);
/* The number of entries, without the root. */
size_t inodes_total(struct inodes *inodes);

#endif
