/* Which disk a node takes for its chunks, and when it trusts the content. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>
#include <sys/stat.h>

#include "common/config/chunk_label.h"
#include "storaged/data/chunk_disk.h"
#include "storaged/disk/packsync.h"
#include "tests/unit/storaged/scratch.h"

static char root[64];
static struct config config;
static char fault[1024];
static bool was_doubted;
static bool is_full;

__typeof__(chunk_label_store) __real_chunk_label_store,
	__wrap_chunk_label_store;

enum rfs_err __wrap_chunk_label_store(const char *dir, const char *file,
				      const struct chunk_label *label)
{
	if (is_full && strcmp(dir, config.chunk_dir) == 0)
		return RFS_ERR_NOSPC;
	return __real_chunk_label_store(dir, file, label);
}

static void touch(const char *path)
{
	assert_int_equal(close(creat(path, 0600)), 0);
}

static int setup(void **state)
{
	(void)state;
	scratch_make(root);
	is_full = false;
	config = (struct config){.self = "n1",
				 .cluster_id = "test",
				 .node_count = 1,
				 .nodes = {{.id = 1, .name = "n1"}},
				 .data_dir = ".",
				 .chunk_dir = "./hdd"};
	return chdir(root) || mkdir("hdd", 0700) || mkdir("storaged", 0700) ||
	       mkdir("storaged/packs", 0700);
}

static int teardown(void **state)
{
	(void)state;
	scratch_remove(root);
	return chdir("/");
}

/* A start with a note that proves all ids, a put, and a stop. */
static bool run_node(void)
{
	DistributedFs__StorageStatus status =
		DISTRIBUTED_FS__STORAGE_STATUS__INIT;
	struct packsync_mark mark = {.has_rest = true};
	struct chunk_put put = {.id = 7, .data = "x", .bytes = 1};
	const int fd = open("storaged/packs", O_RDONLY | O_CLOEXEC);
	struct chunk_disk *disk;
	struct chunks *chunks;

	assert_int_equal(packsync_store(fd, &mark), RFS_ERR_OK);
	assert_int_equal(chunk_disk_open(&config, &disk, &chunks), RFS_ERR_OK);
	assert_true(packsync_load(fd, &mark));
	was_doubted = id_spans_has(&mark.note.unproven, put.id);
	chunk_disk_report(disk, fd, &status);
	strcpy(fault, status.chunk_disk ? status.chunk_disk->fault : "");
	chunks_put(chunks, &(struct chunk_put *){&put}, 1);
	assert_int_equal(put.err, fault[0] ? RFS_ERR_IO : RFS_ERR_OK);
	assert_int_equal(chunks_has(chunks, put.id), fault[0] == '\0');
	chunk_disk_close(disk);
	chunks_close(chunks);
	close(fd);
	return fault[0] == '\0';
}

static void expect_fault(const char *words)
{
	assert_false(run_node());
	assert_non_null(strstr(fault, words));
}

static void accept_in(const char *dir)
{
	char path[64];

	snprintf(path, sizeof(path), "%s/" CHUNK_LABEL_ACCEPT, dir);
	touch(path);
	assert_true(run_node());
	assert_true(was_doubted);
	assert_true(run_node());
	assert_false(was_doubted);
}

static void a_bare_mount_point_stays_empty(void **state)
{
	(void)state;
	expect_fault("no label");
	assert_int_equal(rmdir("hdd"), 0);
	expect_fault("no label");
	assert_int_equal(mkdir("hdd", 0700), 0);
	accept_in("hdd");
}

static void expect_doubt_after_image(const char *dir, const char *file)
{
	struct chunk_label old;

	assert_int_equal(chunk_label_load(dir, file, &old), 0);
	assert_true(run_node());
	assert_false(was_doubted);
	assert_int_equal(chunk_label_store(dir, file, &old), 0);
	assert_true(run_node());
	assert_true(was_doubted);
}

static void an_older_image_proves_nothing(void **state)
{
	(void)state;
	accept_in("hdd");
	expect_doubt_after_image("hdd", CHUNK_LABEL_FILE);
	expect_doubt_after_image("storaged", CHUNK_LABEL_COPY);
}

static void a_full_disk_starts_unless_it_needs_a_new_label(void **state)
{
	struct chunk_label label;

	(void)state;
	accept_in("hdd");
	is_full = true;
	assert_true(run_node());
	assert_false(was_doubted);
	assert_int_equal(chunk_label_load("hdd", CHUNK_LABEL_FILE, &label), 0);
	label.serial++; /* a crash before the write of the copy */
	assert_false(__real_chunk_label_store("hdd", CHUNK_LABEL_FILE, &label));
	assert_true(run_node());
	assert_true(was_doubted);
	touch("hdd/" CHUNK_LABEL_ACCEPT);
	expect_fault("cannot write");
}

static void a_replaced_disk_must_be_accepted_again(void **state)
{
	(void)state;
	accept_in("hdd");
	assert_false(rename("hdd", "first") || mkdir("hdd", 0700));
	accept_in("hdd");
	assert_false(rename("hdd", "second") || rename("first", "hdd"));
	expect_fault("earlier disk");
	accept_in("hdd");
}

static void a_foreign_disk_is_never_taken(void **state)
{
	struct chunk_label label;

	(void)state;
	accept_in("hdd");
	assert_int_equal(chunk_label_load("hdd", CHUNK_LABEL_FILE, &label), 0);
	label.owner++; /* a cluster with the same names */
	assert_int_equal(chunk_label_store("hdd", CHUNK_LABEL_FILE, &label), 0);
	touch("hdd/" CHUNK_LABEL_ACCEPT);
	expect_fault("another node");
	assert_int_equal(unlink("storaged/" CHUNK_LABEL_COPY), 0);
	config.nodes[0].id = 2;
	expect_fault("another node");
}

static void only_a_damaged_label_needs_the_administrator(void **state)
{
	(void)state;
	accept_in("hdd");
	scratch_flip("storaged/" CHUNK_LABEL_COPY, 20);
	assert_true(run_node());
	assert_true(was_doubted);
	scratch_flip("hdd/" CHUNK_LABEL_FILE, 20);
	expect_fault("damaged");
	accept_in("hdd");
}

static void chunks_move_there_and_back(void **state)
{
	(void)state;
	config.chunk_dir[0] = '\0';
	assert_true(run_node());
	assert_false(was_doubted);
	strcpy(config.chunk_dir, "./hdd");
	touch("hdd/" CHUNK_LABEL_ACCEPT);
	expect_fault("still in");
	assert_int_equal(rename("storaged/chunks", "hdd/chunks"), 0);
	accept_in("hdd");
	config.chunk_dir[0] = '\0';
	expect_fault("not set");
	assert_int_equal(rename("hdd/chunks", "storaged/chunks"), 0);
	accept_in("storaged");
}

static void recovered_chunks_move_to_chunk_dir(void **state)
{
	struct chunk_put put = {.id = 8, .data = "y", .bytes = 1};
	struct chunks *chunks;
	char byte;

	(void)state;
	assert_false(chunks_open("storaged/" CHUNK_LABEL_MOVING, &chunks));
	chunks_put(chunks, &(struct chunk_put *){&put}, 1);
	chunks_close(chunks);
	accept_in("hdd");
	assert_false(chunk_label_dir_has("storaged", CHUNK_LABEL_MOVING));
	assert_false(chunks_open("hdd/chunks", &chunks));
	assert_false(chunks_read(chunks, put.id, put.sha256, 0, 1, &byte));
	chunks_close(chunks);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_bare_mount_point_stays_empty),
		TEST(an_older_image_proves_nothing),
		TEST(a_full_disk_starts_unless_it_needs_a_new_label),
		TEST(a_replaced_disk_must_be_accepted_again),
		TEST(a_foreign_disk_is_never_taken),
		TEST(only_a_damaged_label_needs_the_administrator),
		TEST(chunks_move_there_and_back),
		TEST(recovered_chunks_move_to_chunk_dir),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
