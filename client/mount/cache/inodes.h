/* The inodes that the kernel has, and what the mount remembers about each (M3,
 * MOUNT.md).
 *
 * The kernel counts every reply that gives it an inode (LOOKUP, CREATE, MKNOD,
 * MKDIR, SYMLINK, LINK, an entry of READDIRPLUS), and returns the count with
 * FORGET. The mount counts before it replies (reply.h). So an inode has an
 * entry whenever the kernel has it or a reply with it is under way, and the
 * kernel's inode cache limits the table. The root always has an entry.
 *
 * Thread-safe. The table is divided, so that threads seldom meet at one lock.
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
#include "client/mount/core/deleg_core_acquire.h"
#include "client/mount/core/lessee.h"

#define INODES_PARTS 64u

/* In place of a parent that is not known, and is not the true one any more. */
#define INODES_FORMER_PARENT PASTINO_OWN_MAX

/* Of a regular file: page_cache.h. */
struct inodes_pages {
	uint64_t version; /* no page in the kernel is older */
	uint64_t opener;  /* the description whose open drops them; 0: none */
	uint64_t opened_version;
	uint64_t
		due_version; /* page_cache_may_drop() put the drop off for it */
	uint64_t told_version; /* these three: of the latest reply */
	uint64_t told_size;
	int64_t told_mtime_ns;
	uint64_t size;	       /* that the kernel has */
	uint64_t earlier_size; /* the same, as an earlier process knew it */
	uint64_t cut_version;  /* with which that size last became smaller */
	int64_t append_until_raw_ns; /* an announced append is under way */
	int64_t turn_until_raw_ns;   /* new readers wait for it */
	int64_t read_until_raw_ns;   /* a read(2) may be under way */
	int64_t asked_until_raw_ns;  /* a GETATTR has no reply yet */
	int64_t cut_until_raw_ns; /* a reply with a smaller size is under way */
	uint32_t refused_pages;	  /* that the kernel may now read one by one */
	pid_t appender;		  /* 0: unknown */
	pid_t reader;		  /* 0: unknown, or several */
	uint32_t told_access;	  /* a hash of mode and owners; 0: no reply */
	uint32_t raises;	  /* of the size, whose jobs have not ended */
	uint32_t appends;	  /* that have ended */
	uint32_t tail_reads;	  /* READs that reached the size */
	uint32_t dropped_tail_reads; /* those whose pages are gone */
	uint32_t failed_writes;	     /* buffered ones */
	uint32_t dropped_failed_writes;
	bool unnoticed;	  /* the kernel cannot tell that told_version is new */
	bool was_ignored; /* a drop overtakes the latest reply */
	bool has_new_access; /* the kernel may lack told_access */
	bool is_inherited;   /* the kernel has pages and a size from an earlier
				process */
	bool is_appended;    /* a buffered append is likely to come */
};

struct inodes_place {
	uint64_t parent;
	char name[];
};

/* Of a directory. */
struct inodes_dir {
	struct raftfs_attr *removed; /* its last attributes, owned: orphans.h */
	struct deleg_core_heat heat;
	pid_t opener; /* these three: delegation/deleg_acquire.c */
	uint64_t opener_handle;
	int64_t opened_raw_ns;
	int64_t listed_raw_ns; /* its entries were lent: ops/dir.c */
	uint64_t absent_tick;  /* these two: lease/lend.c */
	uint8_t absent_left;
	int64_t name_until_raw_ns; /* its name is lent: lease/lend.c */
	bool has_proxy;		   /* these three: ops/dentries.h */
	char *name;		   /* in parent, owned; NULL: not known */
	struct inodes_place
		*left;	  /* owned; the kernel may still have it there */
	bool is_unplaced; /* an earlier process has not saved its parent */
	pid_t renamer;	  /* this thread's rename has looked it up since */
	struct mountstate_note *notes[DIR_NOTES_INODE_KINDS];
};

/* A new entry is zero, but for the first six members. */
struct inodes_entry {
	struct table_link in_table;
	uint64_t ino;
	uint64_t lookups;
	struct mountstate_inode *saved; /* NULL: there is no shared state */
	uint64_t parent; /* the directory in which the kernel got it last */
	bool is_dir;
	uint32_t read_place; /* these three: atime.h */
	uint64_t read_version;
	int64_t read_ns;
	char *file_name; /* unless is_dir: in parent, owned; NULL: not known */
	struct lessee_seen seen;
	union {
		struct inodes_pages pages; /* unless is_dir */
		struct inodes_dir dir;
	};
};

struct inodes {
	struct inodes_part {
		_Alignas(64) pthread_mutex_t lock;
		struct table entries;
	} parts[INODES_PARTS];
	struct inodes_entry root; /* of the mount: subdir.h */
};

void inodes_init(struct inodes *inodes);
void inodes_fini(struct inodes *inodes);
/* Fills the empty table from the shared state. False: out of memory. */
RFS_MUST_USE bool inodes_resume(struct inodes *inodes);
/* Afterwards, as dir_notes_adopt. */
bool inodes_adopt(struct inodes *inodes, struct mountstate_note *note);

/* Call before a reply that gives the kernel this inode, by a name in `parent`,
 * or with 0 by a file handle. False: out of memory. */
RFS_MUST_USE bool inodes_count(struct inodes *inodes, uint64_t ino, bool is_dir,
			       uint64_t parent);
/* For a FORGET, and with 1 for a reply that the kernel did not take. */
void inodes_forget(struct inodes *inodes, uint64_t ino, uint64_t lookups);

/* The entry, locked; NULL: the kernel does not have the inode. Until the
 * unlock, do not block and do not lock another entry. */
struct inodes_entry *inodes_lock(struct inodes *inodes, uint64_t ino);
/* The same, but NULL unless it is of that kind. */
struct inodes_entry *inodes_lock_dir(struct inodes *inodes, uint64_t ino);
struct inodes_entry *inodes_lock_file(struct inodes *inodes, uint64_t ino);
void inodes_unlock(struct inodes *inodes, struct inodes_entry *entry);

/* Call it after a change of that member of a locked directory. The unlock saves
 * an entry's parent and size. */
void inodes_save_dir(struct inodes_entry *entry, enum dir_notes_kind kind);

/* The path below the mount's root by which the kernel got the inode last, as
 * common/path_build.h writes it. False: a name is not known, so it is that of
 * an ancestor. A restart of the mount forgets the names of files. */
bool inodes_path(struct inodes *inodes, uint64_t ino, char *path, size_t size);

/* The mount has removed this directory under a delegation. If that change is
 * lost, a revival must give the directory a new inode (base/old_opens.h). */
void inodes_note_removed(struct inodes *inodes, uint64_t ino);

bool inodes_has(struct inodes *inodes, uint64_t ino);
/* Does the kernel have an inode in this directory? It searches the whole table.
 */
bool inodes_has_child(struct inodes *inodes, uint64_t dir);
/* All inodes, the root first. The caller frees *inos. */
size_t inodes_list(struct inodes *inodes, uint64_t **inos);
/* The number of entries, without the root. */
size_t inodes_total(struct inodes *inodes);

#endif
