/* Rules M1 and M2: when the mount may answer by itself, and when it must ask.
 *
 * The test writes the three pages and plays the node. The node's tree changes
 * behind the cache's back, so an answer tells where it came from. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "client/lib/answer.h"
#include "client/lib/session.h"
#include "client/mount/cache/cache.h"
#include "common/os/clock.h"
#include "common/treehash.h"
#include "common/units.h"
#include "tests/unit/client/fake_server.h"
#include "tests/unit/common/suspended.h"

#define TERM  3u
#define DIR   1u
#define FILE1 7u

struct scene {
	struct fake_server fake;
	struct raftfs *fs;
	struct cache cache;
	/* The writers' sides of the pages. */
	struct clockpage *clock;
	struct conspage *cons;
	struct coherence_page *coherence;
	struct cons_sample sample;
	/* The node. */
	_Atomic int questions;
	_Atomic uint64_t index; /* where its state stands */
	_Atomic uint64_t size;	/* of the file */
	_Atomic uint32_t xattr_bytes;
	_Atomic uint32_t nlink;
	_Atomic uint64_t rewrites;
};

static void give_attr(const struct scene *scene,
		      DistributedFs__FileReply *reply)
{
	static DistributedFs__FileAttr attr;

	distributed_fs__file_attr__init(&attr);
	attr.ino = FILE1;
	attr.mode = S_IFREG | 0644;
	attr.nlink = scene->nlink;
	attr.size = scene->size;
	attr.xattr_bytes = scene->xattr_bytes;
	attr.version = 1 + scene->rewrites;
	reply->attr = &attr;
}

/* The file has 100 ranges of data, which each rewrite moves by one byte. */
static void give_stretches(const struct scene *scene,
			   const DistributedFs__FileRequest *request,
			   DistributedFs__FileReply *reply)
{
	static uint64_t stretches[2 * 101];
	uint64_t start = scene->rewrites;

	reply->stretches = stretches;
	for (; start < 1000 && reply->n_stretches < 2 * request->count;
	     start += 10) {
		if (start + 5 <= request->offset)
			continue;
		stretches[reply->n_stretches++] = start;
		stretches[reply->n_stretches++] = start + 5;
	}
	reply->end = start >= 1000;
}

static enum fake_verdict answer(void *ctx,
				const DistributedFs__FileRequest *request,
				DistributedFs__FileReply *reply)
{
	struct scene *scene = ctx;
	const bool known = request->op != DISTRIBUTED_FS__FILE_OP__OP_LOOKUP ||
			   request->name.len == 4;

	scene->questions++;
	reply->raft_index = scene->index;
	switch (request->op) {
	case DISTRIBUTED_FS__FILE_OP__OP_LOOKUP:
	case DISTRIBUTED_FS__FILE_OP__OP_GETATTR:
		if (known)
			give_attr(scene, reply);
		else
			reply->err = RFS_ERR_NOENT;
		break;
	case DISTRIBUTED_FS__FILE_OP__OP_READLINK:
	case DISTRIBUTED_FS__FILE_OP__OP_GETXATTR:
		if (request->name.len == strlen("user.none")) {
			reply->err = RFS_ERR_NODATA;
			break;
		}
		reply->data.data = (uint8_t *)"text";
		reply->data.len = 4;
		break;
	case DISTRIBUTED_FS__FILE_OP__OP_MAP:
		give_stretches(scene, request, reply);
		break;
	default:
		reply->err = RFS_ERR_INVALID;
	}
	return FAKE_ANSWER;
}

static void publish(struct scene *scene)
{
	conspage_write(scene->cons, &scene->sample);
}

/* Pages of a node that may answer by a lease up to entry 10. */
static void make_pages(struct scene *scene)
{
	const struct clock_sample clock = {.quality = CLOCK_SYNCED};
	struct nodepages_set set;
	const void *view;
	void *map;
	int fds[3];

	assert_int_equal(page_create("clock", CLOCKPAGE_MAGIC,
				     CLOCKPAGE_VERSION, 1, &fds[0], &map),
			 RFS_ERR_OK);
	scene->clock = map;
	assert_int_equal(page_create("cons", CONSPAGE_MAGIC, CONSPAGE_VERSION,
				     1, &fds[1], &map),
			 RFS_ERR_OK);
	scene->cons = map;
	assert_int_equal(coherence_create(&fds[2], &scene->coherence),
			 RFS_ERR_OK);
	clockpage_write(scene->clock, &clock);
	scene->sample = (struct cons_sample){
		.term = TERM,
		.role = CONSPAGE_LEADER,
		.lease_valid = true,
		.lease_until_raw_ns = clock_raw_ns() + 3600 * NS_PER_SEC,
		.lease_ns = NS_PER_SEC,
		.lease_slept_ns = clock_suspended_ns(),
		.commit_index = 10,
		.last_index = 10,
	};
	publish(scene);
	coherence_complete(scene->coherence, TERM, 10);

	assert_int_equal(page_map_reader(fds[0], CLOCKPAGE_MAGIC,
					 CLOCKPAGE_VERSION, &view),
			 RFS_ERR_OK);
	set.clock = view;
	assert_int_equal(page_map_reader(fds[1], CONSPAGE_MAGIC,
					 CONSPAGE_VERSION, &view),
			 RFS_ERR_OK);
	set.cons = view;
	assert_int_equal(coherence_map(fds[2], &set.coherence), RFS_ERR_OK);
	nodepages_use(&scene->cache.pages, &set);
	for (int i = 0; i < 3; i++)
		close(fds[i]);
}

static void drop_pages(struct scene *scene)
{
	page_unmap(scene->clock);
	page_unmap(scene->cons);
	coherence_unmap(scene->coherence);
}

static int set_up_with(void **state, size_t bytes_max)
{
	struct scene *scene = aligned_alloc(64, sizeof(*scene) / 64 * 64 + 64);

	if (scene == NULL)
		return -1;
	memset(scene, 0, sizeof(*scene));
	scene->index = 10;
	scene->size = 100;
	scene->nlink = 1;
	fake_start(&scene->fake, answer, scene);
	if (raftfs_open(scene->fake.path, &scene->fs) != RFS_ERR_OK)
		return -1;
	cache_init(&scene->cache, scene->fs, bytes_max);
	make_pages(scene);
	*state = scene;
	return 0;
}

static int set_up(void **state)
{
	return set_up_with(state, CACHE_BYTES_DEFAULT);
}

static int set_up_off(void **state)
{
	return set_up_with(state, 0);
}

static int tear_down(void **state)
{
	struct scene *scene = *state;

	cache_fini(&scene->cache);
	drop_pages(scene);
	raftfs_close(scene->fs);
	fake_stop(&scene->fake);
	free(scene);
	return 0;
}

static uint64_t size_by_name(struct scene *scene)
{
	struct raftfs_attr attr;

	assert_int_equal(
		cache_lookup(&scene->cache, scene->fs, DIR, "file", &attr),
		RFS_ERR_OK);
	assert_int_equal(attr.ino, FILE1);
	return attr.size;
}

static uint64_t size_of(struct scene *scene)
{
	struct raftfs_attr attr;

	assert_int_equal(cache_getattr(&scene->cache, scene->fs, FILE1, &attr),
			 RFS_ERR_OK);
	return attr.size;
}

/* The file is known, and then has another size that nobody told of. */
static void know(struct scene *scene)
{
	assert_int_equal(size_by_name(scene), 100);
	scene->size = 200;
}

/* An entry changes this, and the state of the node has it. */
static void commit_change(struct scene *scene, uint64_t hash)
{
	uint64_t index = ++scene->index;

	coherence_mark(scene->coherence, hash, index);
	coherence_complete(scene->coherence, TERM, index);
	scene->sample.commit_index = scene->sample.last_index = index;
	publish(scene);
}

static bool is_always_behind(void *ctx, uint64_t ino)
{
	(void)ctx;
	(void)ino;
	return true;
}

static void an_answer_that_lacks_held_changes_is_not_given(void **state)
{
	struct scene *scene = *state;
	size_t bytes;

	know(scene);
	cache_keep_listing(&scene->cache, FILE1, scene->index, "list", 4);
	scene->cache.is_behind = is_always_behind;
	assert_null(cache_listing(&scene->cache, scene->fs, FILE1, &bytes));
	assert_int_equal(size_of(scene), 200);
	scene->size = 300;
	assert_int_equal(size_by_name(scene), 300);
}

/* A listing tells by the count whether its page may be out of date. */
static void changes_through_the_mount_are_counted(void **state)
{
	struct scene *scene = *state;

	know(scene);
	assert_int_equal(scene->cache.changes, 0);
	cache_unnamed(&scene->cache, &(struct answer){0}, DIR, "other");
	assert_int_equal(scene->cache.changes, 1);
}

static void what_is_known_is_answered_without_a_question(void **state)
{
	struct scene *scene = *state;
	struct raftfs_attr attr;

	know(scene);
	for (int i = 0; i < 3; i++) {
		assert_int_equal(size_by_name(scene), 100);
		assert_int_equal(size_of(scene), 100);
	}
	assert_int_equal(scene->questions, 1);
	assert_false(
		cache_known(&scene->cache, scene->fs, DIR, "other", &attr));
	assert_true(cache_known(&scene->cache, scene->fs, DIR, "file", &attr));
	assert_int_equal(scene->questions, 1);
	for (int i = 0; i < 3; i++)
		assert_int_equal(cache_lookup(&scene->cache, scene->fs, DIR,
					      "absent", &attr),
				 RFS_ERR_NOENT);
	assert_int_equal(scene->questions, 2);

	struct cache_counts counts = cache_count(&scene->cache);

	assert_int_equal(counts.hits, 9);
	assert_int_equal(counts.misses, 3);
	assert_true(counts.bytes > 0);
}

static void a_changed_inode_is_asked_for_again(void **state)
{
	struct scene *scene = *state;

	know(scene);
	commit_change(scene, treehash_inode(FILE1));
	assert_int_equal(size_of(scene), 200);
	assert_int_equal(size_by_name(scene), 200);
	assert_int_equal(scene->questions, 2);
}

static void so_is_a_changed_name_and_no_other(void **state)
{
	struct scene *scene = *state;

	know(scene);
	commit_change(scene, treehash_name(DIR, "other", 5));
	assert_int_equal(size_by_name(scene), 100);
	commit_change(scene, treehash_name(DIR, "file", 4));
	assert_int_equal(size_by_name(scene), 200);
}

static void an_absent_name_may_have_come(void **state)
{
	struct scene *scene = *state;
	struct raftfs_attr attr;

	assert_int_equal(
		cache_lookup(&scene->cache, scene->fs, DIR, "absent", &attr),
		RFS_ERR_NOENT);
	commit_change(scene, treehash_name(DIR, "absent", 6));
	assert_int_equal(
		cache_lookup(&scene->cache, scene->fs, DIR, "absent", &attr),
		RFS_ERR_NOENT);
	assert_int_equal(scene->questions, 2);
}

/* The page shows an entry whose marks are not there yet. */
static void entries_without_marks_may_have_changed_anything(void **state)
{
	struct scene *scene = *state;

	know(scene);
	scene->sample.commit_index = 11;
	publish(scene);
	assert_int_equal(size_of(scene), 200);
	coherence_complete(scene->coherence, TERM, 11);
	assert_int_equal(size_of(scene), 200);
	assert_int_equal(scene->questions, 2);
}

/* By a reader lease, entries count that may not be committed yet. */
static void on_other_nodes_received_entries_count(void **state)
{
	struct scene *scene = *state;

	know(scene);
	scene->sample.role = CONSPAGE_FOLLOWER;
	scene->sample.last_index = 11;
	publish(scene);
	assert_int_equal(size_of(scene), 200);
}

static void marks_of_another_term_prove_nothing(void **state)
{
	struct scene *scene = *state;

	know(scene);
	scene->sample.term = TERM + 1;
	publish(scene);
	assert_int_equal(size_of(scene), 200);
}

static void without_a_lease_every_look_asks(void **state)
{
	struct scene *scene = *state;

	know(scene);
	scene->sample.lease_until_raw_ns = clock_raw_ns();
	publish(scene);
	assert_int_equal(size_of(scene), 200);
	assert_int_equal(size_of(scene), 200);
	assert_int_equal(scene->questions, 3);
}

static void a_suspend_ends_the_lease(void **state)
{
	struct scene *scene = *state;

	know(scene);
	suspend_for(NS_PER_SEC);
	assert_int_equal(size_of(scene), 200);
	suspend_for(-NS_PER_SEC);
}

static void after_the_end_of_raftd_every_look_asks(void **state)
{
	struct scene *scene = *state;

	know(scene);
	conspage_revoke(scene->cons);
	assert_int_equal(size_of(scene), 200);
}

static void a_page_that_was_replaced_proves_nothing(void **state)
{
	struct scene *scene = *state;

	know(scene);
	page_supersede(scene->cons);
	assert_int_equal(size_of(scene), 200);
	assert_true(scene->cache.pages.wanted);
}

/* Another storaged has no marks for what came before it. */
static void old_answers_do_not_outlive_the_page(void **state)
{
	struct scene *scene = *state;

	know(scene);
	drop_pages(scene);
	make_pages(scene);
	assert_int_equal(size_of(scene), 100);
	drop_pages(scene);
	make_pages(scene);
	coherence_begin(scene->coherence, 11);
	assert_int_equal(size_of(scene), 200);
}

/* Now and then somebody has to ask storaged, or raftd lets the lease end. */
static void a_lease_half_over_is_renewed_by_a_question(void **state)
{
	struct scene *scene = *state;

	know(scene);
	scene->sample.lease_ns = 3 * 3600 * NS_PER_SEC;
	publish(scene);
	assert_int_equal(size_of(scene), 200);
	assert_int_equal(size_of(scene), 200);
	assert_int_equal(scene->questions, 2);
}

/* Such an inode may end without a mark. */
static void what_has_no_name_is_not_kept(void **state)
{
	struct scene *scene = *state;

	scene->nlink = 0;
	assert_int_equal(size_of(scene), 100);
	scene->size = 200;
	assert_int_equal(size_of(scene), 200);
}

static void without_extended_attributes_nobody_is_asked_for_them(void **state)
{
	struct scene *scene = *state;
	char value[8];
	size_t got;

	know(scene);
	assert_int_equal(cache_getxattr(&scene->cache, scene->fs, FILE1,
					"user.a", value, sizeof(value), &got),
			 RFS_ERR_NODATA);
	assert_int_equal(cache_listxattr(&scene->cache, scene->fs, FILE1, value,
					 sizeof(value), &got),
			 RFS_ERR_OK);
	assert_int_equal(got, 0);
	assert_int_equal(scene->questions, 1);
}

static void values_and_link_targets_are_kept(void **state)
{
	struct scene *scene = *state;
	char value[8];
	char *target;
	size_t got;

	scene->xattr_bytes = 10;
	know(scene);
	for (int i = 0; i < 2; i++) {
		assert_int_equal(cache_getxattr(&scene->cache, scene->fs, FILE1,
						"user.a", value, sizeof(value),
						&got),
				 RFS_ERR_OK);
		assert_int_equal(got, 4);
		assert_memory_equal(value, "text", 4);
		assert_int_equal(cache_readlink(&scene->cache, scene->fs, FILE1,
						&target),
				 RFS_ERR_OK);
		assert_string_equal(target, "text");
		free(target);
	}
	assert_int_equal(scene->questions, 3);
	assert_int_equal(cache_getxattr(&scene->cache, scene->fs, FILE1,
					"user.a", value, 3, &got),
			 RFS_ERR_RANGE);
}

static enum rfs_err size_of_xattr(struct scene *scene, const char *name,
				  size_t *got)
{
	return cache_getxattr(&scene->cache, scene->fs, FILE1, name, NULL, 0,
			      got);
}

static void sizes_and_absent_values_are_kept(void **state)
{
	struct scene *scene = *state;
	size_t got = 0;

	scene->xattr_bytes = 10;
	know(scene);
	for (int i = 0; i < 2; i++) {
		assert_int_equal(size_of_xattr(scene, "user.a", &got),
				 RFS_ERR_OK);
		assert_int_equal(got, 4);
		assert_int_equal(size_of_xattr(scene, "user.none", &got),
				 RFS_ERR_NODATA);
	}
	assert_int_equal(scene->questions, 3);
	commit_change(scene, treehash_inode(FILE1));
	assert_int_equal(size_of_xattr(scene, "user.none", &got),
			 RFS_ERR_NODATA);
	assert_int_equal(scene->questions, 4);
}

static void a_name_that_a_listing_lacks_is_absent_until_marked(void **state)
{
	struct scene *scene = *state;
	uint64_t ino = 1;

	cache_keep_names(&scene->cache, DIR, 10, "one\0file", 2);
	assert_false(cache_known_name(&scene->cache, DIR, "file", &ino));
	assert_true(cache_known_name(&scene->cache, DIR, "other", &ino));
	assert_int_equal(ino, 0);
	commit_change(scene, treehash_name(DIR, "other", 5));
	assert_false(cache_known_name(&scene->cache, DIR, "other", &ino));
}

static void fetch_content(struct scene *scene, uint64_t version)
{
	const struct look_question read = {
		.op = DISTRIBUTED_FS__FILE_OP__OP_READ};
	DistributedFs__FileReply reply = DISTRIBUTED_FS__FILE_REPLY__INIT;

	give_attr(scene, &reply);
	reply.attr->version = version;
	reply.attr->size = 4;
	reply.data = (ProtobufCBinaryData){4, (uint8_t *)"text"};
	cache_keep_answer(
		&scene->cache, scene->fs, &read,
		&(struct call){.request.ino = FILE1, .reply = &reply});
}

/* Returns the bytes at this offset; 0 if they are not cached. */
static size_t read_content(struct scene *scene, uint64_t offset, size_t bytes)
{
	char part[8];
	uint64_t version;

	if (!cache_read(&scene->cache, scene->fs, FILE1, offset, part, &bytes,
			&version))
		return 0;
	assert_memory_equal(part, &"text"[offset], bytes);
	return bytes;
}

static void content_is_given_once_and_only_of_the_present(void **state)
{
	struct scene *scene = *state;

	know(scene);
	fetch_content(scene, 1);
	assert_int_equal(read_content(scene, 0, 3), 3);
	assert_int_equal(read_content(scene, 3, 8), 1);
	assert_int_equal(read_content(scene, 0, 8), 0);
	fetch_content(scene, 1);
	commit_change(scene, treehash_inode(FILE1));
	assert_int_equal(read_content(scene, 0, 8), 0);
	assert_int_equal(size_of(scene), scene->size);
	fetch_content(scene, 2);
	assert_int_equal(read_content(scene, 0, 8), 0);
}

static uint64_t end_of_data(struct scene *scene, uint64_t offset)
{
	struct raftfs_stretch next;

	assert_int_equal(
		cache_next_data(&scene->cache, scene->fs, FILE1, offset, &next),
		RFS_ERR_OK);
	return next.end;
}

static void one_question_finds_many_holes_of_one_version(void **state)
{
	struct scene *scene = *state;

	know(scene);
	for (uint64_t offset = 0; offset < 995; offset++)
		assert_int_equal(end_of_data(scene, offset),
				 (offset + 5) / 10 * 10 + 5);
	assert_int_equal(end_of_data(scene, 995), 0);
	assert_int_equal(scene->questions, 3);
	assert_int_equal(end_of_data(scene, 0), 5);
	scene->rewrites++;
	commit_change(scene, treehash_inode(FILE1));
	assert_int_equal(end_of_data(scene, 0), 6);
	assert_int_equal(size_of(scene), scene->size);
	assert_int_equal(end_of_data(scene, 0), 6);
}

static void a_listing_goes_with_its_directory(void **state)
{
	struct scene *scene = *state;
	size_t bytes;

	know(scene); /* the file stands for a directory */
	cache_keep_listing(&scene->cache, FILE1, 10, "names", 6);
	char *listing = cache_listing(&scene->cache, scene->fs, FILE1, &bytes);

	assert_string_equal(listing, "names");
	free(listing);
	commit_change(scene, treehash_inode(FILE1));
	assert_null(cache_listing(&scene->cache, scene->fs, FILE1, &bytes));
}

static void of_size_0_it_keeps_nothing(void **state)
{
	struct scene *scene = *state;

	know(scene);
	assert_int_equal(size_by_name(scene), 200);
	assert_int_equal(size_of(scene), 200);
	assert_int_equal(scene->questions, 3);
}

/* As if a change through this mount had been answered so. */
static void take_answer(struct scene *scene, DistributedFs__FileAttr attr)
{
	cache_changed(&scene->cache, &(struct answer){.index = scene->index,
						      .has_attr = true,
						      .attr = attr});
}

static enum rfs_err look_up(struct scene *scene, const char *name)
{
	struct raftfs_attr attr;

	return cache_lookup(&scene->cache, scene->fs, DIR, name, &attr);
}

static void a_directory_that_was_empty_has_only_marked_names(void **state)
{
	struct scene *scene = *state;
	DistributedFs__FileAttr dir = {
		.ino = DIR, .mode = S_IFDIR, .nlink = 2, .size = 1};
	char too_long[RAFTFS_NAME_MAX + 2] = "";

	take_answer(scene, dir);
	assert_int_equal(look_up(scene, "some"), RFS_ERR_OK);
	dir.size = 0;
	take_answer(scene, dir);
	commit_change(scene, treehash_inode(DIR));
	commit_change(scene, treehash_name(DIR, "file", 4));
	assert_int_equal(look_up(scene, "next"), RFS_ERR_NOENT);
	assert_int_equal(scene->questions, 1);
	assert_int_equal(look_up(scene, "file"), RFS_ERR_OK);
	(void)look_up(scene, ".raftfs");
	assert_int_equal(scene->questions, 3);
	memset(too_long, 'x', RAFTFS_NAME_MAX + 1);
	assert_int_equal(look_up(scene, too_long), RFS_ERR_NAMETOOLONG);
}

static void a_renamed_file_has_left_its_only_name(void **state)
{
	struct scene *scene = *state;
	struct answer answer = {
		.index = scene->index, .has_attr = true, .attr.ino = FILE1};

	answer.attr.nlink = 1;
	cache_moved_from(&scene->cache, &answer, DIR, "only");
	assert_int_equal(look_up(scene, "only"), RFS_ERR_NOENT);
	answer.attr.nlink = 2;
	cache_moved_from(&scene->cache, &answer, DIR, "link");
	assert_int_equal(look_up(scene, "link"), RFS_ERR_OK);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		TEST(what_is_known_is_answered_without_a_question),
		TEST(changes_through_the_mount_are_counted),
		TEST(an_answer_that_lacks_held_changes_is_not_given),
		TEST(a_changed_inode_is_asked_for_again),
		TEST(so_is_a_changed_name_and_no_other),
		TEST(an_absent_name_may_have_come),
		TEST(entries_without_marks_may_have_changed_anything),
		TEST(on_other_nodes_received_entries_count),
		TEST(marks_of_another_term_prove_nothing),
		TEST(without_a_lease_every_look_asks),
		TEST(a_suspend_ends_the_lease),
		TEST(after_the_end_of_raftd_every_look_asks),
		TEST(a_page_that_was_replaced_proves_nothing),
		TEST(old_answers_do_not_outlive_the_page),
		TEST(a_lease_half_over_is_renewed_by_a_question),
		TEST(what_has_no_name_is_not_kept),
		TEST(without_extended_attributes_nobody_is_asked_for_them),
		TEST(values_and_link_targets_are_kept),
		TEST(a_directory_that_was_empty_has_only_marked_names),
		TEST(a_renamed_file_has_left_its_only_name),
		TEST(sizes_and_absent_values_are_kept),
		TEST(a_name_that_a_listing_lacks_is_absent_until_marked),
		TEST(content_is_given_once_and_only_of_the_present),
		TEST(one_question_finds_many_holes_of_one_version),
		TEST(a_listing_goes_with_its_directory),
		cmocka_unit_test_setup_teardown(of_size_0_it_keeps_nothing,
						set_up_off, tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
