/* Images of memberships, their order, and their file. */
#include "proto/membership.h"

#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/check.h"
#include "common/os/directory.h"
#include "proto/member.h"
#include "proto/membership.pb-c.h"

#define SUM_BYTES  crypto_generichash_BYTES_MIN
#define NAME_BYTES 8 /* of the hash in the file's name */

_Static_assert(CONFIG_NODES_MAX * (sizeof(struct config_node) + 32) + 64 <=
		       MEMBERSHIP_IMAGE_MAX,
	       "every membership fits an image");

static void make_sum(const char *cluster_id, const uint8_t *data, size_t bytes,
		     uint8_t sum[SUM_BYTES])
{
	crypto_generichash_state hash;

	crypto_generichash_init(&hash, NULL, 0, SUM_BYTES);
	crypto_generichash_update(&hash, (const uint8_t *)cluster_id,
				  strlen(cluster_id) + 1);
	crypto_generichash_update(&hash, data, bytes);
	crypto_generichash_final(&hash, sum, SUM_BYTES);
}

void membership_encode(const struct membership *membership,
		       const char *cluster_id, struct membership_image *image)
{
	DistributedFs__Membership message = DISTRIBUTED_FS__MEMBERSHIP__INIT;
	DistributedFs__NumberedMember members[CONFIG_NODES_MAX];
	DistributedFs__NumberedMember *pointers[CONFIG_NODES_MAX];
	DistributedFs__Member about[CONFIG_NODES_MAX];

	message.index = membership->index;
	message.cluster = membership->cluster;
	message.n_members = membership->count;
	message.members = pointers;
	for (uint32_t i = 0; i < membership->count; i++) {
		distributed_fs__numbered_member__init(&members[i]);
		member_describe(&membership->nodes[i], &about[i]);
		members[i].id = membership->nodes[i].id;
		members[i].about = &about[i];
		pointers[i] = &members[i];
	}
	const size_t bytes =
		distributed_fs__membership__pack(&message, image->data);

	make_sum(cluster_id, image->data, bytes, image->data + bytes);
	image->bytes = bytes + SUM_BYTES;
}

static bool take_member(struct membership *membership,
			const DistributedFs__NumberedMember *member)
{
	struct config_node *node = &membership->nodes[membership->count];

	if (member->about == NULL ||
	    member_parse(member->about, member->id, node) != RFS_ERR_OK ||
	    config_node_fault(node) != NULL)
		return false;
	for (uint32_t i = 0; i < membership->count; i++)
		if (membership->nodes[i].id == node->id)
			return false;
	membership->count++;
	return true;
}

bool membership_decode(struct bytes image, const char *cluster_id,
		       struct membership *membership)
{
	const uint8_t *data = image.data;
	struct membership found = {.count = 0};
	uint8_t sum[SUM_BYTES];

	if (image.bytes < SUM_BYTES)
		return false;
	const size_t bytes = image.bytes - SUM_BYTES;

	make_sum(cluster_id, data, bytes, sum);
	if (memcmp(sum, data + bytes, SUM_BYTES) != 0)
		return false;
	DistributedFs__Membership *message =
		distributed_fs__membership__unpack(NULL, bytes, data);
	bool good = message != NULL && message->n_members > 0 &&
		    message->n_members <= CONFIG_NODES_MAX;

	for (size_t i = 0; good && i < message->n_members; i++)
		good = take_member(&found, message->members[i]);
	if (good) {
		found.index = message->index;
		found.cluster = message->cluster;
		*membership = found;
	}
	distributed_fs__membership__free_unpacked(message, NULL);
	return good;
}

bool membership_replaces(uint64_t index, uint64_t cluster,
			 const struct membership *known)
{
	if (known->count == 0 || index > known->index)
		return true;
	if (cluster == 0 || cluster == known->cluster)
		return false;
	return known->cluster != 0 || index == known->index;
}

const struct config_node *membership_find(const struct membership *membership,
					  const uint8_t key[CONFIG_KEY_BYTES])
{
	for (uint32_t i = 0; i < membership->count; i++)
		if (memcmp(membership->nodes[i].key, key, CONFIG_KEY_BYTES) ==
		    0)
			return &membership->nodes[i];
	return NULL;
}

/* --- the file --- */

void membership_path(const struct config *config, const char *dir,
		     char path[MEMBERSHIP_PATH_MAX])
{
	uint8_t keys[CONFIG_NODES_MAX][CONFIG_KEY_BYTES];
	uint8_t sum[SUM_BYTES];
	char name[2 * NAME_BYTES + 1];

	for (uint32_t i = 0; i < config->node_count; i++)
		memcpy(keys[i], config->nodes[i].key, CONFIG_KEY_BYTES);
	make_sum(config->cluster_id, (const uint8_t *)keys,
		 config->node_count * sizeof(keys[0]), sum);
	sodium_bin2hex(name, sizeof(name), sum, NAME_BYTES);
	CHECK(snprintf(path, MEMBERSHIP_PATH_MAX, "%s/members-%s", dir, name) <
	      MEMBERSHIP_PATH_MAX);
}

void membership_load(const char *path, const char *cluster_id,
		     struct membership *membership)
{
	uint8_t data[MEMBERSHIP_IMAGE_MAX];
	const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	const ssize_t got = fd >= 0 ? read(fd, data, sizeof(data)) : -1;

	if (fd >= 0)
		close(fd);
	if (got < 0 || !membership_decode((struct bytes){data, (size_t)got},
					  cluster_id, membership))
		*membership = (struct membership){.count = 0};
}

bool membership_needs_file(const char *path, const struct membership *learned,
			   const struct membership *sections)
{
	struct stat file;

	if (learned->index > 0 || learned->count != sections->count)
		return true;
	for (uint32_t i = 0; i < learned->count; i++)
		if (membership_find(sections, learned->nodes[i].key) == NULL)
			return true;
	return stat(path, &file) == 0;
}

bool membership_save(const char *path, const char *cluster_id,
		     const struct membership *membership)
{
	struct membership stored;
	struct membership_image image;

	membership_load(path, cluster_id, &stored);
	if (!membership_replaces(membership->index, membership->cluster,
				 &stored))
		return true;
	membership_encode(membership, cluster_id, &image);
	return directory_replace_file(path, image.data, image.bytes) == 0;
}
