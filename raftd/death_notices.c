/* Checks size, node, signature and cluster of a death notice, in that
 * order. A signature costs far more than a datagram, so CHECKS_A_SECOND limits
 * them; no supervisor sends that many.
 */
#include "raftd/death_notices.h"

#include <string.h>

#include "common/os/clock.h"
#include "common/units.h"
#include "proto/death.h"
#include "proto/disk_notice.h"

#define CHECKS_A_SECOND 200

static bool may_check(struct death_notices *notices)
{
	int64_t now_ns = clock_raw_ns();

	if (now_ns - notices->second_began_ns > NS_PER_SEC) {
		notices->second_began_ns = now_ns;
		notices->checks = 0;
	}
	return notices->checks++ < CHECKS_A_SECOND;
}

static void forget(struct death_notices_disk *disk)
{
	if (disk->status != NULL)
		distributed_fs__supervisor_status__free_unpacked(disk->status,
								 NULL);
	*disk = (struct death_notices_disk){};
}

/* The node's own place, or else the one that was unused for longest. */
static struct death_notices_disk *place_for(struct death_notices *notices,
					    uint32_t node)
{
	struct death_notices_disk *oldest = &notices->disks[0];

	for (size_t i = 0; i < CONFIG_NODES_MAX; i++) {
		if (notices->disks[i].node == node)
			return &notices->disks[i];
		if (notices->disks[i].came_raw_ns < oldest->came_raw_ns)
			oldest = &notices->disks[i];
	}
	return oldest;
}

static void take_disk_notice(struct death_notices *notices, uint32_t id,
			     const uint8_t *image, size_t bytes)
{
	const struct config_node *node = roster_find(notices->roster, id);

	if (node == NULL || !may_check(notices))
		return;
	DistributedFs__SupervisorStatus *status = disk_notice_decode(
		notices->config, node->key, clock_wall_ns(), image, bytes);

	if (status == NULL)
		return;
	struct death_notices_disk *disk = place_for(notices, id);

	forget(disk);
	*disk = (struct death_notices_disk){id, clock_raw_ns(), status};
}

DistributedFs__SupervisorStatus *
death_notices_disk(const struct death_notices *notices, uint32_t node)
{
	for (size_t i = 0; i < CONFIG_NODES_MAX; i++) {
		const struct death_notices_disk *disk = &notices->disks[i];

		if (disk->node == node &&
		    clock_raw_ns() - disk->came_raw_ns < DISK_NOTICE_LIFE_NS)
			return disk->status;
	}
	return NULL;
}

void death_notices_fini(struct death_notices *notices)
{
	for (size_t i = 0; i < CONFIG_NODES_MAX; i++)
		forget(&notices->disks[i]);
}

void death_notices_take(struct death_notices *notices, const uint8_t *image,
			size_t bytes)
{
	const struct config *config = notices->config;
	const struct config_node *node;
	struct death death;
	uint32_t id;

	if (disk_notice_peek(image, bytes, &id))
		take_disk_notice(notices, id, image, bytes);
	if (death_peek(image, bytes, &id) != RFS_ERR_OK)
		return;
	node = roster_find(notices->roster, id);
	if (node == NULL || !may_check(notices) ||
	    death_decode(image, bytes, node->key, &death) != RFS_ERR_OK ||
	    memcmp(death.digest, config->digest, sizeof(death.digest)) != 0)
		return;
	notices->read(notices->ctx, death.node, death.incarnation,
		      death.term_led);
}
