/* Images of memberships, their order and their file. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/os/keys.h"
#include "proto/membership.h"

/* The longest names and addresses. */
static struct membership largest(uint64_t index, uint64_t cluster)
{
	struct membership made = {index, cluster, .count = CONFIG_NODES_MAX};

	for (uint32_t i = 0; i < made.count; i++) {
		struct config_node *node = &made.nodes[i];
		struct node_key key;

		*node = (struct config_node){.id = i + 1,
					     .raft_port = 65533,
					     .storage_port = 65534,
					     .time_port = 65535};
		memset(node->name, 'a' + (int)i, CONFIG_NAME_MAX - 1);
		for (size_t at = 0; at < 253; at++)
			node->address[at] = at % 64 == 63 ? '.' : node->name[0];
		assert_int_equal(keys_generate(&key), RFS_ERR_OK);
		memcpy(node->key, key.public_key, sizeof(node->key));
	}
	return made;
}

static bool decodes(const struct membership_image *image, const char *id,
		    struct membership *found)
{
	return membership_decode((struct bytes){image->data, image->bytes}, id,
				 found);
}

static void an_image_is_taken_whole_and_by_its_cluster_only(void **state)
{
	struct membership told = largest(7, 9), found;
	struct membership_image image;

	(void)state;
	membership_encode(&told, "one", &image);
	assert_true(decodes(&image, "one", &found));
	assert_true(found.index == 7 && found.cluster == 9);
	assert_int_equal(found.count, told.count);
	assert_string_equal(found.nodes[8].address, told.nodes[8].address);
	assert_ptr_equal(membership_find(&found, told.nodes[8].key),
			 &found.nodes[8]);
	assert_false(decodes(&image, "other", &found));
	for (size_t i = 0; i < image.bytes; i++) {
		image.data[i] ^= 1;
		assert_false(decodes(&image, "one", &found));
		image.data[i] ^= 1;
	}
	strcpy(told.nodes[1].address, "no address");
	membership_encode(&told, "one", &image);
	assert_false(decodes(&image, "one", &found));
}

static void only_a_later_one_or_a_new_cluster_replaces(void **state)
{
	const struct membership none = {.count = 0};
	const struct membership known = {.index = 7, .cluster = 9, .count = 1};
	const struct membership early = {.index = 7, .count = 1};

	(void)state;
	assert_true(membership_replaces(0, 0, &none));
	assert_true(membership_replaces(8, 9, &known));
	assert_true(membership_replaces(8, 0, &known));
	assert_true(membership_replaces(0, 5, &known));
	assert_false(membership_replaces(7, 9, &known));
	assert_false(membership_replaces(6, 9, &known));
	assert_false(membership_replaces(6, 0, &known));
	assert_true(membership_replaces(7, 9, &early));
	assert_false(membership_replaces(6, 9, &early));
}

static void the_file_never_goes_back_and_survives_damage(void **state)
{
	const struct membership old = largest(6, 9), new = largest(7, 9);
	static struct config config = {.cluster_id = "one", .node_count = 1};
	char dir[] = "/tmp/membership-XXXXXX";
	char path[MEMBERSHIP_PATH_MAX], other[MEMBERSHIP_PATH_MAX];
	struct membership found;

	(void)state;
	assert_non_null(mkdtemp(dir));
	membership_path(&config, dir, path);
	config.nodes[0].key[0]++;
	membership_path(&config, dir, other);
	assert_string_not_equal(path, other);

	assert_true(membership_save(path, "one", &new));
	assert_true(membership_save(path, "one", &old));
	membership_load(path, "one", &found);
	assert_int_equal(found.index, 7);

	assert_int_equal(truncate(path, 100), 0);
	membership_load(path, "one", &found);
	assert_int_equal(found.count, 0);
	assert_true(membership_save(path, "one", &old));
	membership_load(path, "one", &found);
	assert_int_equal(found.index, 6);
	assert_true(unlink(path) == 0 && rmdir(dir) == 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			an_image_is_taken_whole_and_by_its_cluster_only),
		cmocka_unit_test(only_a_later_one_or_a_new_cluster_replaces),
		cmocka_unit_test(the_file_never_goes_back_and_survives_damage),
	};

	keys_init();
	return cmocka_run_group_tests(tests, NULL, NULL);
}
