/* One file to one name: content, holes, and the file that is replaced. */
#include "tests/unit/client/scratch.h"

#include "client/tree/put_file.h"
#include "tests/unit/client/fake_tree.h"

#define WINDOW ((size_t)RAFTFS_WINDOW_BYTES)

/* The operations of this host, with faults that a test can switch on. */
static struct faults {
	const struct handle_ops *real;
	uint64_t fail_at; /* reads beyond it fail; 0: none does */
	uint64_t read_bytes;
	bool lacks_unnamed;
	const char
		*before_store; /* a shell command, after the source is open */
} faults;

static enum rfs_err faulty_read(const struct handle *file, uint64_t offset,
				void *data, size_t bytes, size_t *got)
{
	if (faults.fail_at != 0 && offset + bytes > faults.fail_at)
		return RFS_ERR_IO;
	faults.read_bytes += bytes;
	return faults.real->read(file, offset, data, bytes, got);
}

static enum rfs_err faulty_make(const struct handle *dir, const char *name,
				const struct raftfs_new *as, const char *target,
				struct handle *file)
{
	if (name == NULL && faults.lacks_unnamed)
		return RFS_ERR_NOTSUP;
	return faults.real->make(dir, name, as, target, file);
}

static enum rfs_err store_at(const char *path, struct place *to)
{
	struct place source = place_of(path);
	struct handle_ops ops = *source.dir.ops;
	_Atomic uint64_t done = 0;
	struct handle from;
	struct put_file_order order = {
		.from = &from,
		.dir = &to->dir,
		.name = to->name,
		.old = &to->file,
		.copies_times = true,
		.done_bytes = &done,
	};

	assert_int_equal(
		ops.open(&source.dir, source.name, NULL, HANDLE_READ, &from),
		RFS_ERR_OK);
	faults.real = from.ops;
	ops.read = faulty_read;
	ops.make = faulty_make;
	from.ops = &ops;
	if (to->dir.fs == NULL)
		to->dir.ops = &ops;
	if (faults.before_store != NULL)
		shell(faults.before_store);
	enum rfs_err err = put_file_run(&order);

	assert_int_equal(order.source_failed, err == RFS_ERR_IO);
	handle_close(&from);
	place_close(&source);
	place_close(to);
	faults = (struct faults){.read_bytes = faults.read_bytes};
	return err;
}

static enum rfs_err store(const char *from, const char *to)
{
	struct place place = place_of(to);

	faults.read_bytes = 0;
	return store_at(from, &place);
}

static void a_small_file_is_one_request_to_the_cluster(void **state)
{
	const struct raftfs_attr root = {.ino = RAFTFS_ROOT_INO};
	struct tree *tree = malloc(sizeof(*tree));
	struct place to = {.name = "f"};
	struct fake_server fake;
	struct raftfs *fs;

	(void)state;
	shell("printf text >f && touch -d @42 f && touch -a -d @0 f");
	tree_init(tree);
	fake_start(&fake, tree_answer, tree);
	assert_int_equal(raftfs_open(fake.path, &fs), RFS_ERR_OK);
	to.dir = handle_of_inode(fs, (struct raftfs_who){0, 0}, &root);
	assert_int_equal(store_at("f", &to), RFS_ERR_OK);
	assert_string_equal(tree->inode[2].data, "text");
	assert_int_equal(tree->inode[2].mode, S_IFREG | 0644);
	assert_int_equal(tree->inode[2].mtime_ns, INT64_C(42000000000));
	assert_int_equal(tree->requests, 2); /* the session, and the file */
	raftfs_close(fs);
	fake_stop(&fake);
	tree_fini(tree);
	free(tree);
}

static void sizes_around_a_piece_arrive_whole(void **state)
{
	const size_t sizes[] = {9 * WINDOW - 7,
				4 * WINDOW + 1,
				4 * WINDOW,
				4 * WINDOW - 1,
				1,
				0};
	char command[64];

	(void)state;
	for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
		snprintf(command, sizeof(command),
			 "head -c %zu /dev/urandom >f", sizes[i]);
		shell(command);
		assert_int_equal(store("f", "copy"), RFS_ERR_OK);
		shell("cmp f copy");
	}
}

static void a_file_that_grows_meanwhile_is_stored_as_it_is(void **state)
{
	(void)state;
	shell("echo short >f");
	faults.before_store = "head -c 5M /dev/urandom >>f";
	assert_int_equal(store("f", "copy"), RFS_ERR_OK);
	shell("cmp f copy");
}

static void holes_are_not_read_and_zeros_not_written(void **state)
{
	(void)state;
	shell("for at in 1 9 17 40000 40009; do echo data | "
	      "dd of=f bs=1k seek=$at status=none; done; truncate -s 64M f");
	assert_int_equal(store("f", "copy"), RFS_ERR_OK);
	assert_in_range(faults.read_bytes, 1, WINDOW);
	shell("head -c 9M /dev/zero >zeros");
	assert_int_equal(store("zeros", "hole"), RFS_ERR_OK);
	shell("cmp f copy && cmp zeros hole && "
	      "[ $(du -ck copy hole | tail -1 | cut -f1) -lt 1024 ]");
}

static void a_source_that_fails_leaves_the_old_file(void **state)
{
	(void)state;
	shell("head -c 9M /dev/urandom >f && mkdir d && echo old >d/copy && "
	      "echo old >d/linked && ln d/linked twin");
	for (int i = 0; i < 4; i++) {
		faults.fail_at = 6 * WINDOW;
		faults.lacks_unnamed = i & 1;
		assert_int_equal(store("f", i & 2 ? "d/linked" : "d/copy"),
				 RFS_ERR_IO);
	}
	shell("[ \"$(cat d/* | xargs)\" = 'old old' ] && "
	      "[ $(ls -A d | wc -l) = 2 ]");
}

static void without_unnamed_files_a_temporary_name_serves(void **state)
{
	(void)state;
	shell("echo new >f && mkdir d && echo old >d/copy");
	faults.lacks_unnamed = true;
	assert_int_equal(store("f", "d/copy"), RFS_ERR_OK);
	shell("cmp f d/copy && [ $(ls -A d) = copy ]");
}

static void other_names_of_the_old_file_get_the_content(void **state)
{
	(void)state;
	shell("truncate -s 1M f && echo new >>f && truncate -s 2M f && "
	      "head -c 3M /dev/urandom >copy && ln copy twin");
	assert_int_equal(store("f", "copy"), RFS_ERR_OK);
	shell("cmp f twin && [ copy -ef twin ]");
}

static void a_name_that_others_could_have_made_is_only_replaced(void **state)
{
	(void)state;
	shell("echo new >f && echo old >victim && mkdir -m 777 open && "
	      "ln victim open/hard && ln -s ../victim open/soft");
	assert_int_equal(store("f", "open/hard"), RFS_ERR_OK);
	assert_int_equal(store("f", "open/soft"), RFS_ERR_OK);
	shell("cmp f open/hard && cmp f open/soft && grep -q old victim");
}

static void set_id_bits_stay_only_with_their_owner(void **state)
{
	static const struct {
		uint32_t from, uid, gid, present, expected;
	} rows[] = {
		{S_IFREG | 06755, 7, 8, 0, 06755},
		{S_IFREG | 06755, 0, 8, 0, 0755},
		{S_IFREG | 06755, 7, 0, 06755, 0755},
		{S_IFDIR | 03777, 0, 8, 0, 03777},
		{S_IFDIR | 03777, 0, 0, 0, 01777},
		{S_IFDIR | 0755, 0, 0, 02700, 02755},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		const struct raftfs_attr from = {
			.mode = rows[i].from, .uid = 7, .gid = 8};
		const struct raftfs_attr copy = {.mode = rows[i].present,
						 .uid = rows[i].uid,
						 .gid = rows[i].gid};

		assert_int_equal(put_file_mode(&from, &copy), rows[i].expected);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		IN_SCRATCH(a_small_file_is_one_request_to_the_cluster),
		IN_SCRATCH(sizes_around_a_piece_arrive_whole),
		IN_SCRATCH(a_file_that_grows_meanwhile_is_stored_as_it_is),
		IN_SCRATCH(holes_are_not_read_and_zeros_not_written),
		IN_SCRATCH(a_source_that_fails_leaves_the_old_file),
		IN_SCRATCH(without_unnamed_files_a_temporary_name_serves),
		IN_SCRATCH(other_names_of_the_old_file_get_the_content),
		IN_SCRATCH(a_name_that_others_could_have_made_is_only_replaced),
		cmocka_unit_test(set_id_bits_stay_only_with_their_owner),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
