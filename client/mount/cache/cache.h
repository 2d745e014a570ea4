/* The mount's cache of the cluster's replies. It repeats a reply only while
 * that is certainly still right (rules M1 and M2, shm/coherence.h). On a remote
 * mount the lease proves that (K14).
 *
 * Kept are attributes, names, absent names, listings, link targets, and
 * extended attributes. Every call answers what the cluster would answer at this
 * moment: when that is not certain, it asks. Nothing has to be dropped after a
 * change: the changed thing gets a mark in the coherence page, and the old
 * answer does not count any more.
 *
 * Data that waits in an open file (files.h) is not looked at. Thread-safe.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CACHE_CACHE_H
#define RAFTFS_CLIENT_MOUNT_CACHE_CACHE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "client/lib/session.h"
#include "client/mount/cache/cachestore.h"
#include "client/mount/cache/nodepages.h"

#define CACHE_BYTES_DEFAULT (64u * 1024 * 1024)

/* An answer rests on an object that must not have changed since a log index. */
struct cache_rest {
	uint64_t ino;  /* the inode, or the directory of the name */
	uint64_t hash; /* common/treehash.h */
	uint64_t index;
};

/* In place of the node's pages, for a remote mount. */
struct cache_judge {
	bool (*proves)(void *ctx, const struct cache_rest *rests, size_t count);
	void *proves_ctx;
	/* Would the node surely allow the asker this, as in access(2)?
	 */
	bool (*allows)(void *ctx, struct raftfs *fs,
		       const struct raftfs_attr *attr, bool has_acl,
		       int wanted);
	void *allows_ctx;
};

struct cache {
	struct cache_judge judge; /* zero: the pages decide */
	/* Set by a delegation, for cache_is_behind(); else NULL. */
	bool (*is_behind)(void *ctx, uint64_t ino);
	void *behind_ctx;
	struct raftfs *fs;
	struct cachestore *store; /* NULL: nothing is kept */
	size_t bytes_max;
	struct nodepages pages;
	_Atomic uint64_t changes; /* made through this mount */
};

/* bytes_max 0: every call asks. So does each when memory is short. */
void cache_init(struct cache *cache, struct raftfs *fs, size_t bytes_max);
void cache_start(struct cache *cache); /* as nodepages_start() */
void cache_fini(struct cache *cache);

struct cache_counts {
	uint64_t hits;	 /* answers given without a question to the node */
	uint64_t misses; /* questions */
	size_t bytes;	 /* of memory in use */
	size_t bytes_max;
};
struct cache_counts cache_count(struct cache *cache);

/* Does the cluster lack changes of this inode that a program has made here?
 * Then no answer about it may be given again. */
static inline bool cache_is_behind(const struct cache *cache, uint64_t ino)
{
	return cache->is_behind != NULL &&
	       cache->is_behind(cache->behind_ctx, ino);
}

/* As the calls of raftfs.h. */
RFS_MUST_USE enum rfs_err cache_lookup(struct cache *cache, struct raftfs *fs,
				       uint64_t parent, const char *name,
				       struct raftfs_attr *attr);
RFS_MUST_USE enum rfs_err cache_getattr(struct cache *cache, struct raftfs *fs,
					uint64_t ino, struct raftfs_attr *attr);
/* cache_lookup() without a question. False: absent, or not known. */
RFS_MUST_USE bool cache_known(struct cache *cache, struct raftfs *fs,
			      uint64_t parent, const char *name,
			      struct raftfs_attr *attr);
/* The same for the name alone; *ino 0: it is absent. */
RFS_MUST_USE bool cache_known_name(struct cache *cache, uint64_t parent,
				   const char *name, uint64_t *ino);
/* Without a question: does the judge allow it? *version: of the inode. */
RFS_MUST_USE bool cache_allows(struct cache *cache, struct raftfs *fs,
			       uint64_t ino, int wanted, uint64_t *version);
/* Without a question: may every user search this directory? */
RFS_MUST_USE bool cache_is_public(struct cache *cache, uint64_t dir);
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

/* A listing as the caller put it, to be freed by him; NULL: not known. */
void *cache_listing(struct cache *cache, struct raftfs *fs, uint64_t dir,
		    size_t *bytes);
/* index: of the answer that began the listing. */
void cache_keep_listing(struct cache *cache, uint64_t dir, uint64_t index,
			const void *listing, size_t bytes);

/* Keep names and attributes of a page that was asked for with attributes. */
void cache_keep_page(struct cache *cache, uint64_t dir,
		     const struct raftfs_page *page);

/* Something was changed through this mount; cache_changed() includes this. */
static inline void cache_count_change(struct cache *cache)
{
	cache->changes++;
}

/* Keep the attributes in the answer to a change through this mount. */
void cache_changed(struct cache *cache, const struct answer *answer);
/* The same, and the name means that inode now; or it is gone. */
void cache_named(struct cache *cache, const struct answer *answer, uint64_t dir,
		 const char *name);
void cache_unnamed(struct cache *cache, const struct answer *answer,
		   uint64_t dir, const char *name);
/* The change was a rename of this name to another one, and put nothing in
 * its place. */
void cache_moved_from(struct cache *cache, const struct answer *answer,
		      uint64_t dir, const char *name);

#endif
