/* The mount's cache of the cluster's replies. It repeats a reply only while
 * that is certainly still right (rules M1 and M2, shm/coherence.h). A remote
 * mount, which does not run on a node, proves that by its lease on the inode
 * (K14). Snapshots need neither proof (snapshots.h).
 *
 * The cache keeps attributes, names, absent names, listings, link targets,
 * extended attributes, and small files that were fetched ahead. Every call
 * returns what the cluster would answer at this moment, and asks the node if
 * that is not certain. Nothing has to be dropped after a change: the node marks
 * the changed inode or name in the coherence page, which makes the cached reply
 * invalid.
 *
 * The cache ignores unsent data of open files (files.h). Thread-safe.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CACHE_CACHE_H
#define RAFTFS_CLIENT_MOUNT_CACHE_CACHE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "client/lib/look.h"
#include "client/mount/cache/cachetable.h"
#include "client/mount/cache/nodepages.h"
#include "client/mount/cache/snapshots.h"
#include "common/pastino.h"

#define CACHE_BYTES_DEFAULT (64u * 1024 * 1024)
/* The largest file whose content is kept. */
#define CACHE_FILE_BYTES_MAX (256u * 1024)

/* Decides whether cached replies are valid on a remote mount, which cannot read
 * the node's shared pages. */
struct cache_judge {
	bool (*proves)(void *ctx, const struct cache_rest *rests, size_t count);
	void *proves_ctx;
	/* Returns true if the node would certainly grant the caller of `fs` the
	 * access `wanted`, which is a mode of access(2). */
	bool (*allows)(void *ctx, struct raftfs *fs,
		       const struct raftfs_attr *attr, bool has_acl,
		       int wanted);
	void *allows_ctx;
};

struct cache {
	/* All zero if the mount runs on a node. Such a mount checks its cached
	 * replies against the node's shared memory instead. */
	struct cache_judge judge;
	/* Returns true if the mount has changed the inode locally, under a
	 * directory delegation, and the cluster does not have that change yet.
	 * NULL if the mount takes no directory delegations. */
	bool (*is_behind)(void *ctx, uint64_t ino);
	void *behind_ctx;
	struct raftfs *fs;
	struct cachetable *table; /* NULL if nothing is cached */
	size_t bytes_max;
	struct nodepages pages;
	struct snapshots snapshots;
	/* True on a remote mount without a lease, which could not prove any
	 * answer about the present tree. */
	bool keeps_only_snapshots;
	_Atomic uint64_t changes; /* counts changes through this mount */
};

/* If bytes_max is 0, or memory runs out, nothing is cached and every call asks
 * the node. */
void cache_init(struct cache *cache, struct raftfs *fs, size_t bytes_max);
/* Starts the thread that fetches the node's shared pages, so call it only after
 * fork(2). */
void cache_start(struct cache *cache);
void cache_fini(struct cache *cache);

struct cache_counts {
	uint64_t hits;	 /* calls answered without asking the node */
	uint64_t misses; /* calls that asked the node */
	size_t bytes;	 /* memory in use */
	size_t bytes_max;
};
struct cache_counts cache_count(struct cache *cache);

/* Returns true if the mount has changed the inode locally, under a directory
 * delegation, and the cluster does not have that change yet. No cached reply
 * about the inode may be used then. */
static inline bool cache_is_behind(const struct cache *cache, uint64_t ino)
{
	return cache->is_behind != NULL &&
	       cache->is_behind(cache->behind_ctx, ino);
}

/* Returns true if the cache may keep answers about this inode. */
static inline bool cache_keeps(const struct cache *cache, uint64_t ino)
{
	return cache->table != NULL &&
	       (pastino_is(ino) || !cache->keeps_only_snapshots);
}

/* These work like raftfs_lookup() and raftfs_getattr(), but answer from the
 * cache if they can. */
RFS_MUST_USE enum rfs_err cache_lookup(struct cache *cache, struct raftfs *fs,
				       uint64_t parent, const char *name,
				       struct raftfs_attr *attr);
RFS_MUST_USE enum rfs_err cache_getattr(struct cache *cache, struct raftfs *fs,
					uint64_t ino, struct raftfs_attr *attr);
/* Caches the node's answer to a successful lookup that bypassed the cache. */
void cache_keep_lookup(struct cache *cache, const struct answer *answer,
		       uint64_t parent, const char *name);
/* Like cache_lookup(), but never asks the node. Returns false if the name does
 * not exist, or is not cached. */
RFS_MUST_USE bool cache_known(struct cache *cache, struct raftfs *fs,
			      uint64_t parent, const char *name,
			      struct raftfs_attr *attr);
/* Returns true if cache_lookup() would not have to ask the node. */
RFS_MUST_USE bool cache_knows_name(struct cache *cache, struct raftfs *fs,
				   uint64_t parent, const char *name);
/* Gets only the inode number of a name, without asking the node. Returns false
 * if the name is not cached. Sets *ino to 0 if the name is known not to
 * exist. */
RFS_MUST_USE bool cache_known_name(struct cache *cache, uint64_t parent,
				   const char *name, uint64_t *ino);
/* Returns true if the inode's attributes are cached, and cache->judge (if set)
 * allows the caller the access `wanted`, a mode of access(2). Also sets
 * *version to the inode's version. Never asks the node. */
RFS_MUST_USE bool cache_allows(struct cache *cache, struct raftfs *fs,
			       uint64_t ino, int wanted, uint64_t *version);
/* Returns true if the cache shows that every user may search this directory.
 * Never asks the node. */
RFS_MUST_USE bool cache_is_public(struct cache *cache, uint64_t dir);
/* Returns true if the directory had locks when its attributes were last cached,
 * or if nothing is ever cached. Never asks the node. */
bool cache_may_be_locked(struct cache *cache, uint64_t dir);
/* Returns the size that the inode had when its attributes were last cached, or
 * 0. Never asks the node. */
uint64_t cache_last_size(struct cache *cache, uint64_t ino);
RFS_MUST_USE enum rfs_err cache_readlink(struct cache *cache, struct raftfs *fs,
					 uint64_t ino, char **target);
RFS_MUST_USE enum rfs_err cache_getxattr(struct cache *cache, struct raftfs *fs,
					 uint64_t ino, const char *name,
					 void *value, size_t bytes,
					 size_t *got);
RFS_MUST_USE enum rfs_err cache_listxattr(struct cache *cache,
					  struct raftfs *fs, uint64_t ino,
					  char *names, size_t bytes,
					  size_t *got);

/* Like raftfs_next_data(), for a program that has the file open. */
RFS_MUST_USE enum rfs_err cache_next_data(struct cache *cache,
					  struct raftfs *fs, uint64_t ino,
					  uint64_t offset,
					  struct raftfs_stretch *next);

/* The cache's state for one question that a program may ask about an inode. */
struct cache_prospect {
	/* The inode's attributes are proven, and do not answer the question.
	 * The other fields are 0 unless this is true. */
	bool is_wanted;
	bool is_kept;
	size_t bytes; /* the answer has at most so many */
	/* When cache_read() gave this content to the kernel; 0 if it has not.
	 */
	int64_t read_raw_ns;
};

/* Never asks the node. */
struct cache_prospect cache_prospect(struct cache *cache, struct raftfs *fs,
				     const struct look_question *question,
				     uint64_t ino);
/* Caches the answer in an ended call of look_prepare(), if there is one. */
void cache_keep_answer(struct cache *cache, struct raftfs *fs,
		       const struct look_question *question,
		       const struct call *call);
/* Copies up to *bytes of a file's current content, if that is cached, and sets
 * *bytes and *version. The content is dropped once its end has been read. Never
 * asks the node, and checks no permission. */
RFS_MUST_USE bool cache_read(struct cache *cache, struct raftfs *fs,
			     uint64_t ino, uint64_t offset, void *to,
			     size_t *bytes, uint64_t *version);

/* Records that `dir` had no other names than these `count` at the log index
 * `index`. Each name ends with NUL. */
void cache_keep_names(struct cache *cache, uint64_t dir, uint64_t index,
		      const char *names, size_t count);

/* Returns a copy of the listing that was given to cache_keep_listing(); the
 * caller frees it. Returns NULL if no valid listing is cached. */
void *cache_listing(struct cache *cache, struct raftfs *fs, uint64_t dir,
		    size_t *bytes);
/* Caches a copy of the listing of `dir`. `index` is the log index in the first
 * of the replies from which the listing was built. */
void cache_keep_listing(struct cache *cache, uint64_t dir, uint64_t index,
			const void *listing, size_t bytes);

/* Caches the names and attributes in one page of the listing of `dir`. The page
 * must have been requested with attributes. */
void cache_keep_page(struct cache *cache, uint64_t dir,
		     const struct raftfs_page *page);

/* Counts one change that was made through this mount. A caller of
 * cache_changed() need not call this too. */
static inline void cache_count_change(struct cache *cache)
{
	cache->changes++;
}

/* Caches the attributes in the cluster's answer to a change through this mount.
 */
void cache_changed(struct cache *cache, const struct answer *answer);
/* Like cache_changed(). cache_named() also records that the name now refers to
 * the answer's inode, and cache_unnamed() that the name is gone. */
void cache_named(struct cache *cache, const struct answer *answer, uint64_t dir,
		 const char *name);
void cache_unnamed(struct cache *cache, const struct answer *answer,
		   uint64_t dir, const char *name);
/* Records that a rename has moved this name away, and has put nothing in its
 * place. */
void cache_moved_from(struct cache *cache, const struct answer *answer,
		      uint64_t dir, const char *name);

#endif
