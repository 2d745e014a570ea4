/* Checks size, node, signature and cluster of a death notice, in that
 * order. A signature costs far more than a datagram, so CHECKS_A_SECOND limits
 * them; no supervisor sends that many.
 */
#include "raftd/death_notices.h"

#include <string.h>

#include "common/os/clock.h"
#include "common/units.h"
#include "proto/death.h"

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

void death_notices_take(struct death_notices *notices, const uint8_t *image,
			size_t bytes)
{
	const struct config *config = notices->config;
	const struct config_node *node;
	struct death death;
	uint32_t id;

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
