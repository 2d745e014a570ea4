/* Manifests: what is written is read again, and nothing else is accepted. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/backup/manifest.h"

static const struct manifest_head head = {
	.cluster = "a = b\n",
	.index = 12,
	.ts_ns = 34,
	.stamp_ns = 56,
	.since = 5,
};

static enum rfs_err parse(const char *text, struct manifest *manifest)
{
	FILE *in = fmemopen((char *)text, strlen(text), "r");
	enum rfs_err err = manifest_read(in, manifest, manifest_add, manifest);

	fclose(in);
	return err;
}

static char *write_all(const struct manifest_entry *entries, size_t count)
{
	char *text = NULL;
	size_t bytes;
	FILE *out = open_memstream(&text, &bytes);

	manifest_write_head(out, &head);
	for (size_t i = 0; i < count; i++)
		manifest_write(out, &entries[i]);
	assert_int_equal(fclose(out), 0);
	return text;
}

static void every_attribute_and_any_byte_of_a_name_comes_back(void **state)
{
	char every_byte[256];
	uint8_t value[] = {0, '=', '\\', ' ', '\n', 0xff};
	struct manifest_xattr xattr = {"user.a=b c", value, sizeof(value)};
	struct manifest_entry entries[] = {
		{.path = (char *)".",
		 .attr = {.ino = 1, .mode = S_IFDIR | 0755}},
		{.path = every_byte,
		 .attr = {.ino = 2,
			  .mode = S_IFREG | 06750,
			  .nlink = 2,
			  .uid = UINT32_MAX,
			  .gid = 7,
			  .size = UINT64_C(1) << 50,
			  .atime_ns = -1,
			  .mtime_ns = INT64_MIN,
			  .ctime_ns = INT64_MAX,
			  .version = 9},
		 .xattrs = &xattr,
		 .xattr_count = 1,
		 .from = 5,
		 .at = 1024,
		 .sha256 = {1, 2, 0xff}},
		{.path = (char *)"again", .again = true, .attr = {.ino = 2}},
		{.path = (char *)"link",
		 .target = (char *)"/some where/\n",
		 .attr = {.ino = 3, .mode = S_IFLNK | 0777}},
		{.path = (char *)"device",
		 .attr = {.ino = 4, .mode = S_IFCHR | 0600, .rdev = 259}},
	};
	struct manifest manifest;
	size_t at = 0;

	(void)state;
	for (int byte = 1; byte < 256; byte++)
		if (byte != '/')
			every_byte[at++] = (char)byte;
	every_byte[at] = '\0';
	char *text = write_all(entries, 5);

	assert_int_equal(parse(text, &manifest), RFS_ERR_OK);
	free(text);
	assert_memory_equal(&manifest.head, &head, sizeof(head));
	assert_int_equal(manifest.count, 5);
	for (size_t i = 0; i < 5; i++) {
		const struct manifest_entry *is = &manifest.entries[i];

		assert_string_equal(is->path, entries[i].path);
		assert_memory_equal(&is->attr, &entries[i].attr,
				    sizeof(is->attr));
		assert_int_equal(is->again, entries[i].again);
		assert_int_equal(is->from, entries[i].from);
		assert_int_equal(is->at, entries[i].at);
		assert_memory_equal(is->sha256, entries[i].sha256,
				    sizeof(is->sha256));
	}
	assert_string_equal(manifest.entries[3].target, "/some where/\n");
	assert_int_equal(manifest.entries[1].xattr_count, 1);
	assert_string_equal(manifest.entries[1].xattrs[0].name, "user.a=b c");
	assert_int_equal(manifest.entries[1].xattrs[0].bytes, sizeof(value));
	assert_memory_equal(manifest.entries[1].xattrs[0].value, value,
			    sizeof(value));
	manifest_free(&manifest);
}

#define HEAD "#raftfs-manifest 1\n#cluster=x index=1 time=1 since=0\n"
#define ROOT ". type=dir inode=1 mode=0755\n"

static void a_name_that_leaves_its_directory_is_refused(void **state)
{
	static const char *const names[] = {"..",	   "../x", "a/../b",
					    "/etc/passwd", "a//b", "a/",
					    "a/./b",	   ""};
	struct manifest manifest;

	(void)state;
	assert_int_equal(
		parse(HEAD ROOT "a type=fifo inode=2 mode=0600\n", &manifest),
		RFS_ERR_OK);
	manifest_free(&manifest);
	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		char text[256];

		snprintf(text, sizeof(text),
			 HEAD ROOT "%s type=fifo inode=2 mode=0600\n",
			 names[i]);
		assert_int_equal(parse(text, &manifest), RFS_ERR_CORRUPT);
	}
}

static void quotas_and_the_window_come_back(void **state)
{
	struct raftfs_quota quotas[] = {
		{.uid = UINT32_MAX, .files_max = 3},
		{.ino = 7, .bytes_max = UINT64_MAX, .files_max = 1},
	};
	const struct manifest_head with = {
		.cluster = "quota=1,2,3,4 x",
		.settings = {true, 2, 5000, 100, quotas, 2}};
	struct manifest manifest;
	char *text;
	size_t bytes;
	FILE *out = open_memstream(&text, &bytes);

	(void)state;
	manifest_write_head(out, &with);
	fputs(ROOT, out);
	assert_int_equal(fclose(out), 0);
	assert_int_equal(parse(text, &manifest), RFS_ERR_OK);
	free(text);
	const struct manifest_settings *is = &manifest.head.settings;

	assert_true(is->are_known);
	assert_int_equal(is->snapshot_count, 2);
	assert_int_equal(is->window_ns, 5000);
	assert_int_equal(is->step_ns, 100);
	assert_int_equal(is->quota_count, 2);
	for (size_t i = 0; i < 2; i++) {
		assert_int_equal(is->quotas[i].ino, quotas[i].ino);
		assert_int_equal(is->quotas[i].uid, quotas[i].uid);
		assert_int_equal(is->quotas[i].bytes_max, quotas[i].bytes_max);
		assert_int_equal(is->quotas[i].files_max, quotas[i].files_max);
	}
	manifest_free(&manifest);
	assert_int_equal(parse(HEAD ROOT, &manifest), RFS_ERR_OK);
	assert_false(manifest.head.settings.are_known);
	assert_int_equal(manifest.head.stamp_ns, manifest.head.ts_ns);
	manifest_free(&manifest);
}

static void what_is_no_manifest_is_refused(void **state)
{
	static const char *const texts[] = {
		"\n",
		"x\n",
		"#raftfs-manifest 1\n",
		HEAD,
		HEAD "a type=fifo inode=2 mode=0600\n", /* no root */
		HEAD ROOT "a\n",
		HEAD ROOT "a type=file inode=2 mode=999\n",
		HEAD ROOT "a type=door inode=2 mode=0600\n",
		HEAD ROOT "a type=symlink inode=2 mode=0777\n",
		HEAD ROOT "a type=file inode=2 mode=0600 colour=red\n",
		HEAD ROOT "a type=file inode=2 mode=0600 sha256=12\n",
		HEAD ROOT "a\\9 type=fifo inode=2 mode=0600\n",
		HEAD ROOT "a\\000b type=fifo inode=2 mode=0600\n",
	};
	struct manifest manifest;

	(void)state;
	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
		assert_int_equal(parse(texts[i], &manifest), RFS_ERR_CORRUPT);
	assert_int_equal(parse("#raftfs-manifest 3\n#new\n", &manifest),
			 RFS_ERR_VERSION);
}

static void clients_come_back_and_broken_ones_are_refused(void **state)
{
	struct manifest_client client = {"web", "a+/=", "all",
					 7,	8,	"ro:/a b,c\n"};
	const struct manifest_head with = {
		.cluster = "c",
		.settings = {.are_known = true,
			     .clients = &client,
			     .client_count = 1},
	};
	struct manifest manifest;
	char *text = NULL;
	size_t bytes;
	FILE *out = open_memstream(&text, &bytes);

	(void)state;
	manifest_write_head(out, &with);
	fputs(ROOT, out);
	assert_int_equal(fclose(out), 0);
	assert_int_equal(parse(text, &manifest), RFS_ERR_OK);
	assert_int_equal(manifest.head.settings.client_count, 1);
	assert_memory_equal(manifest.head.settings.clients, &client,
			    sizeof(client));
	manifest_free(&manifest);
	strstr(text, ",7,")[1] = 'x';
	assert_int_equal(parse(text, &manifest), RFS_ERR_CORRUPT);
	free(text);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			every_attribute_and_any_byte_of_a_name_comes_back),
		cmocka_unit_test(a_name_that_leaves_its_directory_is_refused),
		cmocka_unit_test(quotas_and_the_window_come_back),
		cmocka_unit_test(clients_come_back_and_broken_ones_are_refused),
		cmocka_unit_test(what_is_no_manifest_is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
