/* The mount's cache of replies: one kind of value for each kind of request, and
 * the proof that it is still valid. */
#include "client/mount/cache/cache.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/lib/convert.h"
#include "client/lib/session.h"
#include "common/os/log.h"
#include "common/pastino.h"
#include "common/treehash.h"

enum kind {
	KIND_ATTR = 1, /* inode -> struct known_attr */
	KIND_NAME,     /* directory, name -> inode; 0: absent */
	KIND_TARGET,   /* symbolic link -> text */
	KIND_XATTR,    /* inode, name -> value */
	KIND_XATTRS,   /* inode -> names, each ended by NUL */
	KIND_LISTING,  /* directory -> the caller's */
	KIND_EMPTY,    /* directory -> 0: all its names were absent */
};

struct known_attr {
	struct raftfs_attr attr;
	uint32_t xattr_bytes;
	uint32_t traits; /* enum Trait */
};

void cache_init(struct cache *cache, struct raftfs *fs, size_t bytes_max)
{
	cache->fs = fs;
	cache->bytes_max = bytes_max;
	cache->table = bytes_max > 0 ? cachetable_new(bytes_max) : NULL;
	nodepages_init(&cache->pages, fs);
	if (bytes_max > 0 && cache->table == NULL)
		log_warn("out of memory: the mount keeps no answers");
}

void cache_start(struct cache *cache)
{
	if (cache->table != NULL && cache->judge.proves == NULL)
		nodepages_start(&cache->pages);
}

void cache_fini(struct cache *cache)
{
	nodepages_fini(&cache->pages);
	cachetable_free(cache->table);
	cache->table = NULL;
}

struct cache_counts cache_count(struct cache *cache)
{
	struct nodepages_counts counts = nodepages_count(&cache->pages);

	return (struct cache_counts){
		.hits = counts.given,
		.misses = counts.asked,
		.bytes = cache->table != NULL ? cachetable_bytes(cache->table)
					      : 0,
		.bytes_max = cache->bytes_max,
	};
}

/* --- keys and proofs --- */

static struct cachetable_key key_of_inode(enum kind kind, uint64_t ino)
{
	return (struct cachetable_key){
		.kind = kind, .ino = ino, .hash = treehash_inode(ino)};
}

static struct cachetable_key key_of_name(enum kind kind, uint64_t ino,
					 const char *name)
{
	size_t bytes = strlen(name);

	return (struct cachetable_key){.kind = kind,
				       .ino = ino,
				       .name = name,
				       .name_bytes = (uint32_t)bytes,
				       .hash = treehash_name(ino, name, bytes)};
}

/* Rules M1 and M2: may an answer that rests on all these be given now? */
static bool still_right(struct cache *cache, const struct cache_rest *rests,
			size_t count)
{
	struct nodepages_stripe *stripe;
	bool right = true;

	if (cache->judge.proves != NULL) {
		right = cache->judge.proves(cache->judge.proves_ctx, rests,
					    count);
		nodepages_note(&cache->pages, right);
		return right;
	}
	if (!nodepages_begin(&cache->pages, &stripe))
		return false;
	for (size_t i = 0; i < count; i++)
		right = right &&
			nodepages_same(stripe, rests[i].hash, rests[i].index);
	nodepages_end(stripe, right);
	return right;
}

static bool keeps(const struct cache *cache, uint64_t index)
{
	return cache->table != NULL && index > 0;
}

static struct known_attr known_of(const DistributedFs__FileAttr *from)
{
	struct known_attr known = {.xattr_bytes = from->xattr_bytes,
				   .traits = from->traits};

	convert_stat(from, &known.attr);
	return known;
}

/* A directory that was empty once has no name whose mark is not later. So a
 * program that fills a new directory asks nothing before each create. */
static void keep_empty(struct cache *cache, uint64_t index, uint64_t dir)
{
	const struct cachetable_key key = key_of_inode(KIND_EMPTY, dir);
	const uint64_t absent = 0;

	cachetable_put(cache->table, &key, index, &absent, sizeof(absent));
}

/* An inode without a name may end without a mark. */
static void keep_attr(struct cache *cache, uint64_t index,
		      const DistributedFs__FileAttr *from)
{
	const struct cachetable_key key = key_of_inode(KIND_ATTR, from->ino);
	const struct known_attr known = known_of(from);

	if (keeps(cache, index) && from->nlink > 0)
		cachetable_put(cache->table, &key, index, &known,
			       sizeof(known));
	if (keeps(cache, index) && S_ISDIR(from->mode) && from->size == 0)
		keep_empty(cache, index, from->ino);
}

static void keep_name(struct cache *cache, uint64_t index, uint64_t dir,
		      const char *name, uint64_t ino)
{
	if (!keeps(cache, index))
		return;
	const struct cachetable_key key = key_of_name(KIND_NAME, dir, name);

	cachetable_put(cache->table, &key, index, &ino, sizeof(ino));
}

static bool find_attr(struct cache *cache, uint64_t ino,
		      struct known_attr *known, struct cache_rest *rest)
{
	const struct cachetable_key key = key_of_inode(KIND_ATTR, ino);

	rest->ino = ino;
	rest->hash = key.hash;
	return cachetable_get(cache->table, &key, &rest->index, known,
			      sizeof(*known));
}

static bool find_name(struct cache *cache, const struct cachetable_key *key,
		      uint64_t *ino, uint64_t *index)
{
	const struct cachetable_key empty = key_of_inode(KIND_EMPTY, key->ino);
	const char *name = key->name;

	if (cachetable_get(cache->table, key, index, ino, sizeof(*ino)))
		return true;
	/* The node has other answers for these names, which are not stored. */
	return key->name_bytes <= RAFTFS_NAME_MAX && strcmp(name, ".") != 0 &&
	       strcmp(name, "..") != 0 && strcmp(name, PASTINO_TOP_NAME) != 0 &&
	       cachetable_get(cache->table, &empty, index, ino, sizeof(*ino));
}

/* --- names and attributes --- */

static bool attr_known(struct cache *cache, uint64_t ino,
		       struct known_attr *known)
{
	struct cache_rest rest;

	if (cache->table == NULL || cache_is_behind(cache, ino))
		return false;
	if (!find_attr(cache, ino, known, &rest)) {
		nodepages_note(&cache->pages, false);
		return false;
	}
	return still_right(cache, &rest, 1);
}

static bool is_allowed(struct cache *cache, struct raftfs *fs,
		       const struct known_attr *known, int wanted)
{
	return cache->judge.allows == NULL ||
	       cache->judge.allows(cache->judge.allows_ctx, fs, &known->attr,
				   known->traits &
					   DISTRIBUTED_FS__TRAIT__TRAIT_ACL,
				   wanted);
}

bool cache_allows(struct cache *cache, struct raftfs *fs, uint64_t ino,
		  int wanted, uint64_t *version)
{
	struct known_attr known;

	if (!attr_known(cache, ino, &known) ||
	    !is_allowed(cache, fs, &known, wanted))
		return false;
	*version = known.attr.version;
	return true;
}

bool cache_is_public(struct cache *cache, uint64_t dir)
{
	struct known_attr known;

	return attr_known(cache, dir, &known) &&
	       (known.attr.mode & 0111) == 0111 &&
	       !(known.traits & DISTRIBUTED_FS__TRAIT__TRAIT_ACL);
}

bool cache_may_be_locked(struct cache *cache, uint64_t dir)
{
	struct known_attr known;
	struct cache_rest rest;

	return cache->table == NULL ||
	       (find_attr(cache, dir, &known, &rest) &&
		(known.traits & DISTRIBUTED_FS__TRAIT__TRAIT_LOCKED));
}

bool cache_known_name(struct cache *cache, uint64_t parent, const char *name,
		      uint64_t *ino)
{
	const struct cachetable_key key = key_of_name(KIND_NAME, parent, name);
	struct cache_rest rest = {.ino = parent, .hash = key.hash};

	return cache->table != NULL && !cache_is_behind(cache, parent) &&
	       find_name(cache, &key, ino, &rest.index) &&
	       still_right(cache, &rest, 1);
}

static bool lookup_known(struct cache *cache, struct raftfs *fs,
			 uint64_t parent, const char *name,
			 struct raftfs_attr *attr, enum rfs_err *err)
{
	const struct cachetable_key key = key_of_name(KIND_NAME, parent, name);
	struct cache_rest rests[2] = {{.ino = parent, .hash = key.hash}};
	struct known_attr known;
	uint64_t ino;

	if (!find_name(cache, &key, &ino, &rests[0].index) ||
	    (ino != 0 && !find_attr(cache, ino, &known, &rests[1]))) {
		nodepages_note(&cache->pages, false);
		return false;
	}
	if (!still_right(cache, rests, ino != 0 ? 2 : 1) ||
	    (cache->judge.allows != NULL &&
	     !cache_allows(cache, fs, parent, X_OK, &(uint64_t){0})))
		return false;
	if (ino != 0)
		*attr = known.attr;
	*err = ino != 0 ? RFS_ERR_OK : RFS_ERR_NOENT;
	return true;
}

enum rfs_err cache_lookup(struct cache *cache, struct raftfs *fs,
			  uint64_t parent, const char *name,
			  struct raftfs_attr *attr)
{
	enum rfs_err err;

	if (cache->table != NULL && !cache_is_behind(cache, parent) &&
	    lookup_known(cache, fs, parent, name, attr, &err))
		return err;
	struct answer answer;
	struct raftfs noting = session_noting(fs, &answer);

	err = raftfs_lookup(&noting, parent, name, attr);
	if (err == RFS_ERR_OK) {
		keep_attr(cache, answer.index, &answer.attr);
		keep_name(cache, answer.index, parent, name, attr->ino);
	} else if (err == RFS_ERR_NOENT) {
		keep_name(cache, answer.index, parent, name, 0);
	}
	return err;
}

static enum rfs_err look_at(struct cache *cache, struct raftfs *fs,
			    uint64_t ino, struct known_attr *known)
{
	struct raftfs_attr attr;

	if (attr_known(cache, ino, known))
		return RFS_ERR_OK;
	struct answer answer;
	struct raftfs noting = session_noting(fs, &answer);
	enum rfs_err err = raftfs_getattr(&noting, ino, &attr);

	if (err != RFS_ERR_OK)
		return err;
	*known = known_of(&answer.attr);
	keep_attr(cache, answer.index, &answer.attr);
	return RFS_ERR_OK;
}

enum rfs_err cache_getattr(struct cache *cache, struct raftfs *fs, uint64_t ino,
			   struct raftfs_attr *attr)
{
	struct known_attr known;
	enum rfs_err err = look_at(cache, fs, ino, &known);

	if (err == RFS_ERR_OK)
		*attr = known.attr;
	return err;
}

bool cache_known(struct cache *cache, struct raftfs *fs, uint64_t parent,
		 const char *name, struct raftfs_attr *attr)
{
	enum rfs_err err;

	return cache->table != NULL &&
	       lookup_known(cache, fs, parent, name, attr, &err) &&
	       err == RFS_ERR_OK;
}

/* --- values --- */

/* A copy of what is kept under the key if it is right; NULL: ask. Attributes
 * that are right as well prove that the inode has a name: see keep_attr(). */
static void *value_known(struct cache *cache, struct raftfs *fs,
			 const struct cachetable_key *key, size_t *bytes)
{
	struct cache_rest rests[2] = {
		{.ino = key->ino, .hash = treehash_inode(key->ino)}};
	struct known_attr known;

	if (cache->table == NULL || cache_is_behind(cache, key->ino))
		return NULL;
	void *value =
		cachetable_copy(cache->table, key, &rests[0].index, bytes);

	if (value == NULL || !find_attr(cache, key->ino, &known, &rests[1])) {
		nodepages_note(&cache->pages, false);
		free(value);
		return NULL;
	}
	if (is_allowed(cache, fs, &known, R_OK) && still_right(cache, rests, 2))
		return value;
	free(value);
	return NULL;
}

static void keep_value(struct cache *cache, const struct cachetable_key *key,
		       uint64_t index, const void *value, size_t bytes)
{

	if (keeps(cache, index))
		cachetable_put(cache->table, key, index, value, bytes);
}

enum rfs_err cache_readlink(struct cache *cache, struct raftfs *fs,
			    uint64_t ino, char **target)
{
	const struct cachetable_key key = key_of_inode(KIND_TARGET, ino);
	size_t bytes;

	*target = value_known(cache, fs, &key, &bytes);
	if (*target != NULL)
		return RFS_ERR_OK;
	struct answer answer;
	struct raftfs noting = session_noting(fs, &answer);
	enum rfs_err err = raftfs_readlink(&noting, ino, target);

	if (err == RFS_ERR_OK)
		keep_value(cache, &key, answer.index, *target,
			   strlen(*target) + 1);
	return err;
}

/* As getxattr(2): bytes 0 asks for the size. */
static enum rfs_err give(const void *value, size_t value_bytes, void *to,
			 size_t bytes, size_t *got)
{
	if (bytes > 0 && value_bytes > bytes)
		return RFS_ERR_RANGE;
	*got = value_bytes;
	if (bytes > 0 && value_bytes > 0)
		memcpy(to, value, value_bytes);
	return RFS_ERR_OK;
}

/* The attributes say whether there are ACLs and file capabilities. The kernel
 * asks for those often, and most files have none. */
static const struct {
	const char *name;
	uint32_t trait;
} privileges[] = {
	{"system.posix_acl_access", DISTRIBUTED_FS__TRAIT__TRAIT_ACL},
	{"system.posix_acl_default", DISTRIBUTED_FS__TRAIT__TRAIT_DEFAULT_ACL},
	{"security.capability", DISTRIBUTED_FS__TRAIT__TRAIT_CAPS},
};

static uint32_t trait_of(const char *name)
{
	for (size_t i = 0; i < sizeof(privileges) / sizeof(privileges[0]); i++)
		if (strcmp(name, privileges[i].name) == 0)
			return privileges[i].trait;
	return 0;
}

/* NODATA if the inode certainly has no such attribute. */
static enum rfs_err may_have_xattr(struct cache *cache, struct raftfs *fs,
				   uint64_t ino, const char *name)
{
	const uint32_t trait = trait_of(name);
	struct known_attr known;

	if (trait == 0)
		return attr_known(cache, ino, &known) && known.xattr_bytes == 0
			       ? RFS_ERR_NODATA
			       : RFS_ERR_OK;
	enum rfs_err err = look_at(cache, fs, ino, &known);

	if (err != RFS_ERR_OK)
		return err;
	return known.traits & trait ? RFS_ERR_OK : RFS_ERR_NODATA;
}

enum rfs_err cache_getxattr(struct cache *cache, struct raftfs *fs,
			    uint64_t ino, const char *name, void *value,
			    size_t bytes, size_t *got)
{
	const struct cachetable_key key = key_of_name(KIND_XATTR, ino, name);
	size_t kept_bytes;
	enum rfs_err err = may_have_xattr(cache, fs, ino, name);

	if (err != RFS_ERR_OK)
		return err;
	void *kept = value_known(cache, fs, &key, &kept_bytes);

	if (kept != NULL) {
		err = give(kept, kept_bytes, value, bytes, got);
		free(kept);
		return err;
	}
	struct answer answer;
	struct raftfs noting = session_noting(fs, &answer);

	err = raftfs_getxattr(&noting, ino, name, value, bytes, got);
	if (err == RFS_ERR_OK && bytes > 0)
		keep_value(cache, &key, answer.index, value, *got);
	return err;
}

enum rfs_err cache_listxattr(struct cache *cache, struct raftfs *fs,
			     uint64_t ino, char *names, size_t bytes,
			     size_t *got)
{
	const struct cachetable_key key = key_of_inode(KIND_XATTRS, ino);
	struct known_attr known;
	size_t kept_bytes;

	if (attr_known(cache, ino, &known) && known.xattr_bytes == 0)
		return give(NULL, 0, names, bytes, got);
	void *kept = value_known(cache, fs, &key, &kept_bytes);

	if (kept != NULL) {
		enum rfs_err err = give(kept, kept_bytes, names, bytes, got);

		free(kept);
		return err;
	}
	struct answer answer;
	struct raftfs noting = session_noting(fs, &answer);
	enum rfs_err err = raftfs_listxattr(&noting, ino, names, bytes, got);

	if (err == RFS_ERR_OK && bytes > 0)
		keep_value(cache, &key, answer.index, names, *got);
	return err;
}

/* --- listings --- */

void *cache_listing(struct cache *cache, struct raftfs *fs, uint64_t dir,
		    size_t *bytes)
{
	const struct cachetable_key key = key_of_inode(KIND_LISTING, dir);

	return value_known(cache, fs, &key, bytes);
}

void cache_keep_listing(struct cache *cache, uint64_t dir, uint64_t index,
			const void *listing, size_t bytes)
{
	const struct cachetable_key key = key_of_inode(KIND_LISTING, dir);

	keep_value(cache, &key, index, listing, bytes);
}

void cache_keep_page(struct cache *cache, uint64_t dir,
		     const struct raftfs_page *page)
{
	const DistributedFs__FileReply *reply = page->reply;
	const uint64_t index = reply->raft_index;

	for (size_t i = 0; i < page->count && keeps(cache, index); i++) {
		const struct raftfs_entry *entry = &page->entries[i];

		if (entry->attr.version == 0)
			continue;
		keep_attr(cache, index, reply->entries[i]->attr);
		keep_name(cache, index, dir, entry->name, entry->ino);
	}
}

/* --- changes made through this mount --- */

void cache_changed(struct cache *cache, const struct answer *answer)
{
	cache_count_change(cache);
	if (answer->has_attr)
		keep_attr(cache, answer->index, &answer->attr);
	for (size_t i = 0; i < answer->dir_count; i++)
		keep_attr(cache, answer->index, &answer->dirs[i]);
}

void cache_named(struct cache *cache, const struct answer *answer, uint64_t dir,
		 const char *name)
{
	if (answer->has_attr)
		keep_name(cache, answer->index, dir, name, answer->attr.ino);
	cache_changed(cache, answer);
}

void cache_unnamed(struct cache *cache, const struct answer *answer,
		   uint64_t dir, const char *name)
{
	keep_name(cache, answer->index, dir, name, 0);
	cache_changed(cache, answer);
}

/* If both names were links to one file, rename(2) has left both. */
void cache_moved_from(struct cache *cache, const struct answer *answer,
		      uint64_t dir, const char *name)
{
	if (answer->has_attr && answer->attr.nlink == 1)
		keep_name(cache, answer->index, dir, name, 0);
}
