/* The mount's cache of replies: one kind of value for each kind of request, and
 * the proof that it is still valid. */
#include "client/mount/cache/cache.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "client/lib/convert.h"
#include "client/lib/session.h"
#include "client/lib/view.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/pastino.h"
#include "common/treehash.h"

enum kind {
	KIND_ATTR = 1,	/* inode -> struct known_attr */
	KIND_NAME,	/* directory, name -> inode; 0: absent */
	KIND_LISTING,	/* directory -> the caller's */
	KIND_STRETCHES, /* file -> struct view_stretches, under its version */
	KIND_FILTER, /* directory -> a bit for the hash of each of its names */
	/* Plus twice the op of a question, plus 1 if root has asked:
	 * inode, name -> the value, and then an enum mark as one byte. */
	KIND_VALUE,
};

/* MARK_PRESENT also ends a text. */
enum mark { MARK_PRESENT = 0, MARK_ABSENT };

/* One absent name in 32 finds its bit set, and is asked for. Each lookup of an
 * absent name copies the filter, so large directories get none. */
#define FILTER_BYTES_PER_NAME 4u
#define FILTER_NAMES_MAX      4096u

#define OP(name) DISTRIBUTED_FS__FILE_OP__OP_##name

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
	snapshots_init(&cache->snapshots, fs, &cache->pages);
	if (bytes_max > 0 && cache->table == NULL)
		log_warn("out of memory: the mount keeps no answers");
}

void cache_start(struct cache *cache)
{
	if (cache_keeps(cache, RAFTFS_ROOT_INO) && cache->judge.proves == NULL)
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

	for (; count > 0 && pastino_is(rests[count - 1].ino); count--)
		if (!snapshots_prove(&cache->snapshots, &rests[count - 1]))
			return false;
	if (count == 0)
		return true;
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

static bool keeps(const struct cache *cache, uint64_t ino, uint64_t index)
{
	return cache_keeps(cache, ino) && index > 0;
}

static struct known_attr known_of(const DistributedFs__FileAttr *from)
{
	struct known_attr known = {.xattr_bytes = from->xattr_bytes,
				   .traits = from->traits};

	convert_stat(from, &known.attr);
	return known;
}

static size_t filter_bit(uint64_t name_hash, size_t filter_bytes)
{
	return name_hash % (filter_bytes * 8);
}

/* A name that a directory lacked once is absent until that name is marked. So a
 * program that fills a new directory asks nothing before each create, and a
 * search for a file nothing in each listed directory. */
void cache_keep_names(struct cache *cache, uint64_t dir, uint64_t index,
		      const char *names, size_t count)
{
	const struct cachetable_key key = key_of_inode(KIND_FILTER, dir);
	const size_t bytes = count * FILTER_BYTES_PER_NAME + 1;
	uint8_t *filter = keeps(cache, dir, index) && !pastino_is_fixed(dir) &&
					  count <= FILTER_NAMES_MAX
				  ? calloc(1, bytes)
				  : NULL;

	if (filter == NULL)
		return;
	for (size_t i = 0; i < count; i++, names += strlen(names) + 1) {
		const size_t bit = filter_bit(
			treehash_name(dir, names, strlen(names)), bytes);

		filter[bit / 8] |= (uint8_t)(1u << bit % 8);
	}
	cachetable_put(cache->table, &key, index, filter, bytes);
	free(filter);
}

/* An inode without a name may end without a mark. */
static void keep_attr(struct cache *cache, uint64_t index,
		      const DistributedFs__FileAttr *from)
{
	const struct cachetable_key key = key_of_inode(KIND_ATTR, from->ino);
	const struct known_attr known = known_of(from);

	if (keeps(cache, from->ino, index) && from->nlink > 0)
		cachetable_put(cache->table, &key, index, &known,
			       sizeof(known));
	if (S_ISDIR(from->mode) && from->size == 0)
		cache_keep_names(cache, from->ino, index, NULL, 0);
}

static void keep_name(struct cache *cache, uint64_t index, uint64_t dir,
		      const char *name, uint64_t ino)
{
	if (!keeps(cache, dir, index))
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

/* Returns the log index at which the directory's filter lacks the name, or 0.
 */
static uint64_t find_absence(struct cache *cache,
			     const struct cachetable_key *key)
{
	const struct cachetable_key of_dir =
		key_of_inode(KIND_FILTER, key->ino);
	const char *name = key->name;
	uint64_t index;
	size_t bytes;

	/* The node has other answers for these names, which are not stored. */
	if (key->name_bytes > RAFTFS_NAME_MAX || strcmp(name, ".") == 0 ||
	    strcmp(name, "..") == 0 || strcmp(name, PASTINO_TOP_NAME) == 0)
		return 0;
	uint8_t *filter =
		cachetable_copy(cache->table, &of_dir, &index, &bytes);

	if (filter == NULL)
		return 0;
	const size_t bit = filter_bit(key->hash, bytes);
	const bool has = filter[bit / 8] >> bit % 8 & 1;

	free(filter);
	return has ? 0 : index;
}

static bool find_name(struct cache *cache, const struct cachetable_key *key,
		      uint64_t *ino, uint64_t *index)
{
	*ino = *index = 0;
	if (cachetable_get(cache->table, key, index, ino, sizeof(*ino)) &&
	    *ino != 0)
		return true;
	const uint64_t absent_index = find_absence(cache, key);

	*index = MAX(*index, absent_index);
	return *index != 0;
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

	return !cache_keeps(cache, dir) ||
	       (find_attr(cache, dir, &known, &rest) &&
		(known.traits & DISTRIBUTED_FS__TRAIT__TRAIT_LOCKED));
}

uint64_t cache_last_size(struct cache *cache, uint64_t ino)
{
	struct known_attr known;
	struct cache_rest rest;

	return cache->table != NULL && find_attr(cache, ino, &known, &rest)
		       ? known.attr.size
		       : 0;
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

void cache_keep_lookup(struct cache *cache, const struct answer *answer,
		       uint64_t parent, const char *name)
{
	keep_attr(cache, answer->index, &answer->attr);
	keep_name(cache, answer->index, parent, name, answer->attr.ino);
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

bool cache_knows_name(struct cache *cache, struct raftfs *fs, uint64_t parent,
		      const char *name)
{
	return cache->table != NULL &&
	       lookup_known(cache, fs, parent, name, &(struct raftfs_attr){0},
			    &(enum rfs_err){RFS_ERR_OK});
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

	if (keeps(cache, key->ino, index))
		cachetable_put(cache->table, key, index, value, bytes);
}

/* The node shows some extended attributes only to root. A file's content needs
 * no such care, because it is given only to programs that have the file open.
 */
static struct cachetable_key key_of_value(const struct raftfs *fs,
					  const struct look_question *question,
					  uint64_t ino)
{
	const bool is_root =
		question->op != OP(READ) && asker_uid(&fs->asker) == 0;
	const enum kind kind = KIND_VALUE + 2 * question->op + is_root;

	return question->name != NULL ? key_of_name(kind, ino, question->name)
				      : key_of_inode(kind, ino);
}

/* Returns the value in an ended call, with its mark; the caller frees it.
 * Returns NULL if the call has failed, or memory runs out. */
static char *value_of(const struct call *call, size_t *bytes)
{
	const bool is_absent = call->err == RFS_ERR_NODATA;

	if (call->reply == NULL || (call->err != RFS_ERR_OK && !is_absent))
		return NULL;
	*bytes = look_copy_value(call->reply, NULL) + 1;
	char *value = malloc(*bytes);

	if (value != NULL)
		value[look_copy_value(call->reply, value)] =
			is_absent ? MARK_ABSENT : MARK_PRESENT;
	return value;
}

/* The caller frees *value, which has a NUL after its *bytes. */
static enum rfs_err get_value(struct cache *cache, struct raftfs *fs,
			      const struct look_question *question,
			      uint64_t ino, char **value, size_t *bytes)
{
	const struct cachetable_key key = key_of_value(fs, question, ino);
	char *found = value_known(cache, fs, &key, bytes);

	if (found == NULL) {
		struct call call;
		enum rfs_err err = look_prepare(question, ino, &call);

		if (err == RFS_ERR_OK) {
			err = session_run(fs, &call);
			found = value_of(&call, bytes);
		}
		if (found != NULL)
			keep_value(cache, &key, answer_index_of(call.reply),
				   found, *bytes);
		call_fini(&call);
		if (found == NULL)
			return err != RFS_ERR_OK ? err : RFS_ERR_NOMEM;
	}
	if (found[--*bytes] == MARK_ABSENT) {
		free(found);
		return RFS_ERR_NODATA;
	}
	*value = found;
	return RFS_ERR_OK;
}

enum rfs_err cache_readlink(struct cache *cache, struct raftfs *fs,
			    uint64_t ino, char **target)
{
	return get_value(cache, fs, &(struct look_question){.op = OP(READLINK)},
			 ino, target, &(size_t){0});
}

/* As getxattr(2): bytes 0 asks for the size. */
static enum rfs_err give_value(struct cache *cache, struct raftfs *fs,
			       const struct look_question *question,
			       uint64_t ino, void *to, size_t bytes,
			       size_t *got)
{
	char *value;
	size_t value_bytes;
	enum rfs_err err =
		get_value(cache, fs, question, ino, &value, &value_bytes);

	if (err != RFS_ERR_OK)
		return err;
	if (bytes > 0 && value_bytes > bytes)
		err = RFS_ERR_RANGE;
	else
		*got = value_bytes;
	if (err == RFS_ERR_OK && bytes > 0)
		memcpy(to, value, value_bytes);
	free(value);
	return err;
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

/* Returns false if the attributes alone answer the question. */
static bool may_have_value(const struct known_attr *known,
			   const struct look_question *question)
{
	if (question->op == OP(READLINK))
		return S_ISLNK(known->attr.mode);
	if (question->op == OP(READ))
		return S_ISREG(known->attr.mode) && known->attr.size > 0;
	const uint32_t trait =
		question->name != NULL ? trait_of(question->name) : 0;

	return trait != 0 ? (known->traits & trait) != 0
			  : known->xattr_bytes > 0;
}

enum rfs_err cache_getxattr(struct cache *cache, struct raftfs *fs,
			    uint64_t ino, const char *name, void *value,
			    size_t bytes, size_t *got)
{
	const struct look_question question = {OP(GETXATTR), name};
	const bool needs_attr = trait_of(name) != 0;
	struct known_attr known;
	const enum rfs_err err =
		needs_attr ? look_at(cache, fs, ino, &known) : RFS_ERR_OK;

	if (err != RFS_ERR_OK)
		return err;
	if ((needs_attr || attr_known(cache, ino, &known)) &&
	    !may_have_value(&known, &question))
		return RFS_ERR_NODATA;
	return give_value(cache, fs, &question, ino, value, bytes, got);
}

enum rfs_err cache_listxattr(struct cache *cache, struct raftfs *fs,
			     uint64_t ino, char *names, size_t bytes,
			     size_t *got)
{
	const struct look_question question = {.op = OP(LISTXATTR)};
	struct known_attr known;

	if (!attr_known(cache, ino, &known) ||
	    may_have_value(&known, &question))
		return give_value(cache, fs, &question, ino, names, bytes, got);
	*got = 0;
	return RFS_ERR_OK;
}

/* --- values that are fetched ahead (K19) ---
 *
 * A file's content is kept under the file's version instead of a log index.
 * Once the kernel has it, the time of that read takes its place, with
 * MARK_ABSENT. */

static int64_t read_time_of(const char *value, size_t bytes)
{
	int64_t read_raw_ns = 0;

	if (value[bytes - 1] == MARK_ABSENT)
		memcpy(&read_raw_ns, value, sizeof(read_raw_ns));
	return read_raw_ns;
}

struct cache_prospect cache_prospect(struct cache *cache, struct raftfs *fs,
				     const struct look_question *question,
				     uint64_t ino)
{
	const struct cachetable_key key = key_of_value(fs, question, ino);
	const bool is_read = question->op == OP(READ);
	struct cache_prospect prospect = {.is_wanted = false};
	struct known_attr known;
	struct cache_rest rest;
	uint64_t index;
	size_t bytes;

	if (cache->table == NULL || !find_attr(cache, ino, &known, &rest) ||
	    !may_have_value(&known, question) ||
	    (is_read && known.attr.size > CACHE_FILE_BYTES_MAX) ||
	    cache_is_behind(cache, ino) || !still_right(cache, &rest, 1))
		return prospect;
	char *value = cachetable_copy(cache->table, &key, &index, &bytes);
	const bool is_current = value != NULL && index >= known.attr.version;

	prospect.is_wanted = true;
	prospect.bytes = is_read || question->op == OP(READLINK)
				 ? known.attr.size
				 : known.xattr_bytes;
	if (is_current && is_read)
		prospect.read_raw_ns = read_time_of(value, bytes);
	prospect.is_kept = is_current && prospect.read_raw_ns == 0;
	free(value);
	return prospect;
}

void cache_keep_answer(struct cache *cache, struct raftfs *fs,
		       const struct look_question *question,
		       const struct call *call)
{
	const struct cachetable_key key =
		key_of_value(fs, question, call->request.ino);
	const DistributedFs__FileReply *reply = call->reply;
	size_t bytes;
	char *value = value_of(call, &bytes);

	if (value != NULL && question->op != OP(READ))
		keep_value(cache, &key, answer_index_of(reply), value, bytes);
	else if (value != NULL && reply->attr != NULL &&
		 reply->attr->size == reply->data.len)
		keep_value(cache, &key, reply->attr->version, value, bytes);
	free(value);
}

bool cache_read(struct cache *cache, struct raftfs *fs, uint64_t ino,
		uint64_t offset, void *to, size_t *bytes, uint64_t *version)
{
	const struct cachetable_key key =
		key_of_value(fs, &(struct look_question){.op = OP(READ)}, ino);
	struct known_attr known;
	uint64_t kept_version;
	size_t size;
	char *value = cache->table != NULL
			      ? cachetable_copy(cache->table, &key,
						&kept_version, &size)
			      : NULL;
	const bool has = value != NULL && value[--size] == MARK_PRESENT &&
			 offset < size && attr_known(cache, ino, &known) &&
			 known.attr.version == kept_version;

	if (has) {
		*bytes = MIN(*bytes, size - offset);
		*version = kept_version;
		memcpy(to, value + offset, *bytes);
	}
	free(value);
	if (has && offset + *bytes == size) {
		const int64_t now_raw_ns = clock_raw_ns();
		char read[sizeof(now_raw_ns) + 1] = {[sizeof(now_raw_ns)] =
							     MARK_ABSENT};

		memcpy(read, &now_raw_ns, sizeof(now_raw_ns));
		keep_value(cache, &key, kept_version, read, sizeof(read));
	}
	return has;
}

/* --- holes --- */

/* The version is read before the ranges. If the file has that version at a
 * later time, it also had it when the ranges were read. */
enum rfs_err cache_next_data(struct cache *cache, struct raftfs *fs,
			     uint64_t ino, uint64_t offset,
			     struct raftfs_stretch *next)
{
	const struct cachetable_key key = key_of_inode(KIND_STRETCHES, ino);
	struct view_stretches part;
	struct known_attr known;
	uint64_t version;

	if (!attr_known(cache, ino, &known))
		return raftfs_next_data(fs, ino, offset, next);
	if (cachetable_get(cache->table, &key, &version, &part, sizeof(part)) &&
	    version == known.attr.version &&
	    view_next_data(&part, offset, next))
		return RFS_ERR_OK;
	const enum rfs_err err =
		view_stretches(fs, ino, offset, VIEW_STRETCHES_MAX, &part);

	if (err != RFS_ERR_OK)
		return err;
	keep_value(cache, &key, known.attr.version, &part, sizeof(part));
	(void)view_next_data(&part, offset, next);
	return RFS_ERR_OK;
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
	const uint64_t index = answer_index_of(reply);

	for (size_t i = 0; i < page->count && keeps(cache, dir, index); i++) {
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
