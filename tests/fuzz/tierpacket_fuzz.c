/* Fuzz target: any datagram as a packet between a follower and its source, and
 * its body as what a source with the right key might send. libFuzzer's entry
 * point. */
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "common/check.h"
#include "common/shiftline.h"
#include "timesyncd/tiers/tierpacket.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
	uint8_t packet[TIERPACKET_BYTES] = {0};
	struct timepacket_head head;
	struct shiftline_guarantee guarantee;
	struct follower_offer offer;
	struct packet_answer answer;
	DistributedFs__TierBody *body;

	if (tierpacket_head(data, bytes, &head) && bytes == TIERPACKET_BYTES)
		tierpacket_free(tierpacket_open(data, &head));
	if (bytes == 0 || bytes > TIERPACKET_BODY_MAX)
		return 0;
	memcpy(packet + TIMEPACKET_BODY_AT, data, bytes);
	head.body_bytes = (uint16_t)bytes;
	body = tierpacket_open(packet, &head);
	if (body == NULL)
		return 0;
	if (tierpacket_get_offer(body, &offer))
		CHECK(offer.above_count <= FOLLOWER_ABOVE_MAX &&
		      offer.distance_ns >= 0);
	(void)tierpacket_get_reply(body, &answer);
	(void)shiftline_guarantee_decode(
		(struct bytes){body->promise.data, body->promise.len},
		&guarantee);
	tierpacket_free(body);
	return 0;
}
