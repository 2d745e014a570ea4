/* Keeps the bases of a file's pages, and merges mapped writes with them. Static
 * functions run under the lock. */
#include "client/mount/file/page_bases.h"

#include <isa-l/crc64.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/check.h"

#define GROUP_PAGES 16u

enum base_kind {
	BASE_NONE = 0, /* the page is from an earlier process of the mount */
	BASE_ZEROS,
	BASE_TWIN,
	BASE_SUM,
	/* A write(2) has changed a part of a page that had only a checksum. */
	BASE_UNSURE,
};

struct base {
	/* The base is the page in this version of the file, with this mount's
	 * later writes applied; 0 if unknown. */
	uint64_t version;
	union {
		uint8_t *twin;
		uint64_t sum;
	};
	enum base_kind kind;
};

struct group {
	struct table_link in_table;
	uint64_t number;
	uint64_t trim_count; /* at its last use */
	struct base pages[GROUP_PAGES];
};

struct mapped_write {
	struct table_link in_table;
	uint64_t serial;
	uint64_t version; /* the oldest of `pages` */
	size_t page_count;
	struct base pages[];
};

static _Atomic size_t all_twin_bytes, all_group_bytes;
static uint8_t zeros[65536]; /* the largest page; never written */

static size_t page_bytes(void)
{
	return (size_t)getpagesize();
}

/* --- one base --- */

static uint64_t sum_of(struct bytes data)
{
	const uint64_t sum = crc64_ecma_refl(0, data.data, data.bytes);

	return data.bytes == page_bytes()
		       ? sum
		       : crc64_ecma_refl(sum, zeros, page_bytes() - data.bytes);
}

/* NULL: the limit is reached. */
static uint8_t *new_twin(struct page_bases *bases)
{
	if ((bases->twin_bytes >= PAGE_BASES_FILE_TWIN_BYTES &&
	     !bases->has_other_writer) ||
	    all_twin_bytes >= PAGE_BASES_MOUNT_TWIN_BYTES)
		return NULL;
	uint8_t *twin = malloc(page_bytes());

	if (twin != NULL) {
		bases->twin_bytes += page_bytes();
		all_twin_bytes += page_bytes();
	}
	return twin;
}

static void clear(struct page_bases *bases, struct base *base)
{
	if (base->kind == BASE_TWIN) {
		free(base->twin);
		bases->twin_bytes -= page_bytes();
		all_twin_bytes -= page_bytes();
	}
	base->kind = BASE_NONE;
}

/* Zeros follow the data. */
static void set(struct page_bases *bases, struct base *base, struct bytes data,
		bool wants_twin)
{
	if (data.bytes == 0 || memcmp(data.data, zeros, data.bytes) == 0) {
		clear(bases, base);
		base->kind = BASE_ZEROS;
		return;
	}
	if (base->kind != BASE_TWIN)
		base->twin = wants_twin ? new_twin(bases) : NULL;
	if (base->twin == NULL) {
		base->kind = BASE_SUM;
		base->sum = sum_of(data);
		return;
	}
	base->kind = BASE_TWIN;
	memcpy(base->twin, data.data, data.bytes);
	memset(base->twin + data.bytes, 0, page_bytes() - data.bytes);
}

static void patch(struct page_bases *bases, struct base *base, size_t at,
		  struct bytes data)
{
	if (base->kind == BASE_ZEROS &&
	    (base->twin = new_twin(bases)) != NULL) {
		memset(base->twin, 0, page_bytes());
		base->kind = BASE_TWIN;
	}
	if (base->kind == BASE_TWIN)
		memcpy(base->twin + at, data.data, data.bytes);
	else if (base->kind != BASE_NONE)
		base->kind = BASE_UNSURE;
}

/* --- the table. Without memory the process ends, which loses no data. --- */

static struct base *find(struct page_bases *bases, uint64_t offset)
{
	const uint64_t page = offset / page_bytes();
	struct group *group = table_find(&bases->groups, page / GROUP_PAGES);

	return group != NULL ? &group->pages[page % GROUP_PAGES] : NULL;
}

static struct base *find_or_add(struct page_bases *bases, uint64_t offset)
{
	const uint64_t page = offset / page_bytes();
	struct group *group = table_find(&bases->groups, page / GROUP_PAGES);

	if (group == NULL) {
		group = calloc(1, sizeof(*group));
		CHECK(group != NULL);
		group->number = page / GROUP_PAGES;
		CHECK(table_add(&bases->groups, group, &group->in_table,
				&group->number));
		all_group_bytes += sizeof(*group);
	}
	group->trim_count = bases->trim_count;
	return &group->pages[page % GROUP_PAGES];
}

static void free_groups(struct page_bases *bases, uint64_t used_before)
{
	struct group *group;

	table_for_each (&bases->groups, group) {
		if (group->trim_count >= used_before)
			continue;
		for (size_t i = 0; i < GROUP_PAGES; i++)
			clear(bases, &group->pages[i]);
		table_remove(&bases->groups, group);
		all_group_bytes -= sizeof(*group);
		free(group);
	}
}

void page_bases_init(struct page_bases *bases, _Atomic uint64_t *saved_version)
{
	CHECK(page_bytes() <= sizeof(zeros));
	*bases = (struct page_bases){.saved_version = saved_version};
	pthread_mutex_init(&bases->lock, NULL);
}

void page_bases_fini(struct page_bases *bases)
{
	CHECK(table_count(&bases->writes) == 0);
	free_groups(bases, UINT64_MAX);
	table_fini(&bases->groups);
	table_fini(&bases->writes);
	pthread_mutex_destroy(&bases->lock);
}

bool page_bases_open(struct page_bases *bases)
{
	pthread_mutex_lock(&bases->lock);
	const bool is_first = bases->open_count++ == 0;

	pthread_mutex_unlock(&bases->lock);
	return is_first;
}

void page_bases_close(struct page_bases *bases)
{
	pthread_mutex_lock(&bases->lock);
	CHECK(bases->open_count > 0);
	if (--bases->open_count == 0) {
		free_groups(bases, UINT64_MAX);
		bases->cached.end = bases->bypass_end = 0;
	}
	pthread_mutex_unlock(&bases->lock);
}

/* --- what the kernel gets and writes --- */

static void add_cached(struct page_bases *bases, uint64_t start, uint64_t end)
{
	struct page_bases_cached *cached = &bases->cached;

	cached->start = cached->end != 0 ? MIN(cached->start, start) : start;
	cached->end = MAX(cached->end, end);
	cached->count++;
}

void page_bases_inherit(struct page_bases *bases)
{
	pthread_mutex_lock(&bases->lock);
	const uint64_t version = *bases->saved_version;

	bases->alone = (struct page_bases_span){version, version};
	add_cached(bases, 0, RAFTFS_FILE_BYTES_MAX);
	pthread_mutex_unlock(&bases->lock);
}

/* The part of the data in the page that begins `at` bytes into the data. */
static struct bytes page_of(struct bytes data, size_t at)
{
	return at < data.bytes
		       ? (struct bytes){data.data + at,
					MIN(data.bytes - at, page_bytes())}
		       : (struct bytes){zeros, 0};
}

void page_bases_read(struct page_bases *bases, uint64_t offset,
		     size_t asked_bytes, struct bytes data, uint64_t version)
{
	if (bases->open_count == 0 || offset % page_bytes() != 0)
		return;
	pthread_mutex_lock(&bases->lock);
	for (size_t at = 0; at < asked_bytes; at += page_bytes()) {
		struct base *base = find_or_add(bases, offset + at);

		set(bases, base, page_of(data, at), true);
		base->version = version;
	}
	add_cached(bases, offset, offset + asked_bytes);
	pthread_mutex_unlock(&bases->lock);
}

/* A write(2) gives the kernel a new page only if it fills that page. Such pages
 * are seldom mapped, so they get no new twins. */
void page_bases_write(struct page_bases *bases, uint64_t offset,
		      struct bytes data)
{
	if (bases->open_count == 0)
		return;
	pthread_mutex_lock(&bases->lock);
	for (size_t done = 0; done < data.bytes;) {
		const size_t at = (offset + done) % page_bytes();
		const struct bytes part = {
			data.data + done,
			MIN(data.bytes - done, page_bytes() - at)};
		struct base *base = part.bytes == page_bytes()
					    ? find_or_add(bases, offset + done)
					    : find(bases, offset + done);

		if (part.bytes == page_bytes()) {
			set(bases, base, part, false);
			base->version = bases->alone.last;
		} else if (base != NULL) {
			patch(bases, base, at, part);
		}
		done += part.bytes;
	}
	pthread_mutex_unlock(&bases->lock);
}

void page_bases_bypass(struct page_bases *bases, uint64_t start, uint64_t end)
{
	if (bases->open_count == 0)
		return;
	pthread_mutex_lock(&bases->lock);
	if (bases->bypass_end == 0 || start < bases->bypass_start)
		bases->bypass_start = start;
	bases->bypass_end = MAX(bases->bypass_end, end);
	pthread_mutex_unlock(&bases->lock);
}

static void zero_part(struct page_bases *bases, uint64_t start, uint64_t end)
{
	struct base *base = start < end ? find(bases, start) : NULL;

	if (base == NULL)
		return;
	if (base->kind != BASE_ZEROS)
		patch(bases, base, start % page_bytes(),
		      (struct bytes){zeros, end - start});
	add_cached(bases, start, end);
}

void page_bases_zero(struct page_bases *bases, uint64_t start, uint64_t end)
{
	const uint64_t first_end = MIN(roundup(start, page_bytes()), end);

	pthread_mutex_lock(&bases->lock);
	zero_part(bases, start, first_end);
	zero_part(bases, MAX(first_end, end - end % page_bytes()), end);
	pthread_mutex_unlock(&bases->lock);
}

uint64_t page_bases_version(struct page_bases *bases, uint64_t offset,
			    size_t bytes)
{
	uint64_t version = UINT64_MAX;

	pthread_mutex_lock(&bases->lock);
	for (size_t at = 0; at < bytes; at += page_bytes()) {
		const struct base *base = find(bases, offset + at);

		version = MIN(version, base != NULL ? base->version : 0);
	}
	pthread_mutex_unlock(&bases->lock);
	return version;
}

/* --- mapped writes --- */

void page_bases_begin_write(struct page_bases *bases, uint64_t serial,
			    uint64_t offset, struct bytes data)
{
	const size_t count = howmany(data.bytes, page_bytes());
	struct mapped_write *write =
		malloc(sizeof(*write) + count * sizeof(*write->pages));

	CHECK(write != NULL && offset % page_bytes() == 0);
	*write = (struct mapped_write){
		.serial = serial, .version = UINT64_MAX, .page_count = count};
	pthread_mutex_lock(&bases->lock);
	for (size_t i = 0; i < count; i++) {
		const size_t at = i * page_bytes();
		struct base *base = find_or_add(bases, offset + at);

		write->pages[i] = *base;
		write->version = MIN(write->version, base->version);
		base->kind = BASE_NONE;
		set(bases, base, page_of(data, at), true);
	}
	CHECK(table_add(&bases->writes, write, &write->in_table,
			&write->serial));
	pthread_mutex_unlock(&bases->lock);
}

void page_bases_end_write(struct page_bases *bases, uint64_t serial)
{
	pthread_mutex_lock(&bases->lock);
	struct mapped_write *write = table_find(&bases->writes, serial);

	if (write != NULL) {
		for (size_t i = 0; i < write->page_count; i++)
			clear(bases, &write->pages[i]);
		table_remove(&bases->writes, write);
	}
	pthread_mutex_unlock(&bases->lock);
	free(write);
}

uint64_t page_bases_write_version(struct page_bases *bases, uint64_t serial)
{
	pthread_mutex_lock(&bases->lock);
	const struct mapped_write *write = table_find(&bases->writes, serial);
	const uint64_t version = write != NULL ? write->version : 0;

	pthread_mutex_unlock(&bases->lock);
	return version;
}

static const uint8_t *twin_of(const struct base *base)
{
	if (base->kind == BASE_TWIN)
		return base->twin;
	return base->kind == BASE_ZEROS ? zeros : NULL;
}

static bool equals(const struct base *base, struct bytes page)
{
	if (twin_of(base) != NULL)
		return memcmp(twin_of(base), page.data, page.bytes) == 0;
	return base->kind == BASE_SUM && base->sum == sum_of(page);
}

/* False: both hosts have changed one byte, to different values. */
static bool merge_bytes(const uint8_t *twin, struct bytes page,
			uint8_t *content)
{
	bool is_clean = true;

	for (size_t i = 0; i < page.bytes; i++) {
		if (page.data[i] == twin[i])
			continue;
		is_clean &= content[i] == twin[i] || content[i] == page.data[i];
		content[i] = page.data[i];
	}
	return is_clean;
}

static bool is_bypassed(const struct page_bases *bases, uint64_t offset)
{
	return offset < bases->bypass_end &&
	       offset + page_bytes() > bases->bypass_start;
}

enum outcome { PAGE_REPLACED, PAGE_MERGED, PAGE_CONFLICT };

static enum outcome merge_page(struct page_bases *bases,
			       const struct base *base, uint64_t offset,
			       struct bytes page, uint8_t *content)
{
	/* The write ends at the kernel's size, which may be old. */
	const bool is_unchanged =
		equals(base, (struct bytes){content, page_bytes()}) ||
		equals(base, (struct bytes){content, page.bytes});
	const bool is_unknown =
		base->kind == BASE_NONE || base->kind == BASE_UNSURE;
	const bool must_win = is_bypassed(bases, offset);

	if (is_unchanged || (is_unknown && !bases->has_other_writer) ||
	    (must_win && twin_of(base) == NULL)) {
		memcpy(content, page.data, page.bytes);
		return PAGE_REPLACED;
	}
	/* An attempt without an answer may have been applied. */
	if (memcmp(content, page.data, page.bytes) == 0)
		return PAGE_MERGED;
	bases->has_other_writer |= !must_win;
	const bool is_clean = twin_of(base) != NULL ? merge_bytes(twin_of(base),
								  page, content)
						    : equals(base, page);

	return is_clean || must_win ? PAGE_MERGED : PAGE_CONFLICT;
}

/* After a merge, the kernel's page lacks the other host's bytes. So it keeps
 * its old version, and its next write is merged too. */
bool page_bases_merge(struct page_bases *bases,
		      const struct page_bases_merge *merge)
{
	static const struct base none = {.kind = BASE_NONE};
	enum outcome outcome = PAGE_REPLACED;

	pthread_mutex_lock(&bases->lock);
	const struct mapped_write *write =
		table_find(&bases->writes, merge->serial);

	for (size_t at = 0; at < merge->data.bytes && outcome != PAGE_CONFLICT;
	     at += page_bytes()) {
		const struct bytes page = page_of(merge->data, at);
		struct base *now = find(bases, merge->offset + at);

		outcome = merge_page(
			bases,
			write != NULL ? &write->pages[at / page_bytes()]
				      : &none,
			merge->offset + at, page, merge->content + at);
		if (outcome == PAGE_REPLACED && now != NULL &&
		    page.bytes == page_bytes())
			now->version = MAX(now->version, merge->version);
	}
	pthread_mutex_unlock(&bases->lock);
	return outcome != PAGE_CONFLICT;
}

/* --- who has changed the file --- */

static void save_version(struct page_bases *bases)
{
	*bases->saved_version = bases->has_delegated ? 0 : bases->alone.last;
}

void page_bases_changed(struct page_bases *bases, uint64_t previous,
			uint64_t version)
{
	struct page_bases_span *alone = &bases->alone;

	pthread_mutex_lock(&bases->lock);
	bases->has_delegated |= version == 0;
	if (version > alone->last) {
		if (previous == 0 || previous > alone->last)
			alone->first = previous != 0 ? previous : version;
		alone->last = version;
	}
	save_version(bases);
	pthread_mutex_unlock(&bases->lock);
}

/* Only a change of content gives both times the same value. */
void page_bases_saw(struct page_bases *bases, const struct raftfs_attr *attr)
{
	pthread_mutex_lock(&bases->lock);
	if (attr->version > bases->alone.last) {
		bases->has_other_writer |= bases->alone.last != 0 &&
					   !bases->has_delegated &&
					   attr->mtime_ns == attr->ctime_ns;
		bases->alone =
			(struct page_bases_span){attr->version, attr->version};
	}
	save_version(bases);
	pthread_mutex_unlock(&bases->lock);
}

struct page_bases_span page_bases_alone(struct page_bases *bases)
{
	pthread_mutex_lock(&bases->lock);
	const struct page_bases_span alone = bases->alone;

	pthread_mutex_unlock(&bases->lock);
	return alone;
}

/* --- dropping the kernel's pages --- */

struct page_bases_cached page_bases_cached(struct page_bases *bases)
{
	pthread_mutex_lock(&bases->lock);
	const struct page_bases_cached cached = bases->cached;

	pthread_mutex_unlock(&bases->lock);
	return cached;
}

void page_bases_dropped(struct page_bases *bases,
			struct page_bases_cached cached)
{
	pthread_mutex_lock(&bases->lock);
	if (bases->cached.count == cached.count)
		bases->cached.end = 0;
	pthread_mutex_unlock(&bases->lock);
}

bool page_bases_begin_trim(struct page_bases *bases)
{
	if (all_group_bytes <= PAGE_BASES_MOUNT_BYTES)
		return false;
	pthread_mutex_lock(&bases->lock);
	const bool begins = !bases->is_trimming &&
			    table_count(&bases->groups) * sizeof(struct group) >
				    PAGE_BASES_FILE_BYTES;

	bases->is_trimming |= begins;
	bases->trim_count += begins;
	pthread_mutex_unlock(&bases->lock);
	return begins;
}

void page_bases_end_trim(struct page_bases *bases)
{
	pthread_mutex_lock(&bases->lock);
	if (bases->is_trimming)
		free_groups(bases, bases->trim_count);
	bases->is_trimming = false;
	pthread_mutex_unlock(&bases->lock);
}
