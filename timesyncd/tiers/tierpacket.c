/* Packing, sealing and checking the packets of followers. */
#include "timesyncd/tiers/tierpacket.h"

#include <arpa/inet.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "common/bytes.h"
#include "common/check.h"
#include "timesyncd/core/reference.h"
#include "common/units.h"

/* No path is longer, and sums of such distances cannot overflow. */
#define DISTANCE_MAX_NS (3600 * NS_PER_SEC)

static uint32_t first_word(const uint8_t *bytes)
{
	struct reader r;

	reader_init(&r, bytes, sizeof(uint32_t));
	return reader_u32le(&r);
}

uint32_t tierpacket_tag(const char *cluster_id, const char *name)
{
	char text[2 * CONFIG_NAME_MAX];
	uint8_t hash[crypto_generichash_BYTES_MIN];

	if (name[0] == '\0')
		return 0;
	snprintf(text, sizeof(text), "%s/%s", cluster_id, name);
	crypto_generichash(hash, sizeof(hash), (const uint8_t *)text,
			   strlen(text), NULL, 0);
	return first_word(hash) | UINT32_C(1) << 31;
}

uint32_t tierpacket_key_tag(const uint8_t key[KEY_PUBLIC_BYTES])
{
	return first_word(key);
}

bool tierpacket_head(const uint8_t *packet, size_t bytes,
		     struct timepacket_head *head)
{
	if (bytes < TIMEPACKET_BODY_AT ||
	    timepacket_head_read(packet, head) != RFS_ERR_OK ||
	    head->kind < TIERPACKET_ASK || head->kind > TIERPACKET_HOSTS)
		return false;
	if (head->kind == TIERPACKET_REFUSAL)
		return bytes == TIERPACKET_REFUSAL_BYTES;
	return bytes == TIERPACKET_BYTES &&
	       head->body_bytes <= TIERPACKET_BODY_MAX;
}

void tierpacket_seal(uint8_t packet[TIERPACKET_BYTES], const struct auth *auth,
		     struct timepacket_head *head,
		     const DistributedFs__TierBody *body)
{
	size_t bytes = distributed_fs__tier_body__get_packed_size(body);

	CHECK(bytes <= TIERPACKET_BODY_MAX);
	memset(packet, 0, TIERPACKET_BYTES);
	distributed_fs__tier_body__pack(body, packet + TIMEPACKET_BODY_AT);
	head->body_bytes = (uint16_t)bytes;
	timepacket_head_encode(head, packet);
	auth_seal_sized(auth, head, packet, TIERPACKET_BYTES);
}

bool tierpacket_is_authentic(const uint8_t packet[TIERPACKET_BYTES],
			     const struct auth *auth,
			     const struct timepacket_head *head)
{
	return auth_check_sized(auth, head, packet, TIERPACKET_BYTES) ==
	       RFS_ERR_OK;
}

DistributedFs__TierBody *tierpacket_open(const uint8_t packet[TIERPACKET_BYTES],
					 const struct timepacket_head *head)
{
	return distributed_fs__tier_body__unpack(NULL, head->body_bytes,
						 packet + TIMEPACKET_BODY_AT);
}

void tierpacket_free(DistributedFs__TierBody *body)
{
	if (body != NULL)
		distributed_fs__tier_body__free_unpacked(body, NULL);
}

void tierpacket_put_offer(DistributedFs__TierOffer *message,
			  struct follower_offer *offer)
{
	distributed_fs__tier_offer__init(message);
	message->tier = offer->tier;
	message->quality = (uint32_t)offer->quality;
	message->epoch = offer->epoch;
	message->carrier = offer->carrier;
	message->site = offer->site;
	message->distance_ns = offer->distance_ns < DISTANCE_MAX_NS
				       ? offer->distance_ns
				       : DISTANCE_MAX_NS;
	message->n_above = offer->above_count;
	message->above = offer->above;
}

bool tierpacket_get_offer(const DistributedFs__TierBody *body,
			  struct follower_offer *offer)
{
	const DistributedFs__TierOffer *message = body->offer;

	if (message == NULL || message->quality > TIMESYNC_DISRUPTED ||
	    message->tier > FOLLOWER_TIER_MAX || message->distance_ns < 0 ||
	    message->distance_ns > DISTANCE_MAX_NS ||
	    message->n_above > FOLLOWER_ABOVE_MAX)
		return false;
	*offer = (struct follower_offer){
		.tier = message->tier,
		.quality = (enum timesync_quality)message->quality,
		.epoch = message->epoch,
		.carrier = message->carrier,
		.site = message->site,
		.distance_ns = message->distance_ns,
		.above_count = (uint32_t)message->n_above,
	};
	for (size_t i = 0; i < message->n_above; i++)
		offer->above[i] = message->above[i];
	return true;
}

void tierpacket_put_reply(DistributedFs__TierBody *body,
			  const struct packet_answer *answer,
			  uint8_t scratch[TIMEPACKET_BYTES])
{
	struct timepacket_head head = {.kind = TIMEPACKET_REPLY};

	packet_reply(scratch, &head, answer);
	body->reply.data = scratch + TIMEPACKET_BODY_AT;
	body->reply.len = head.body_bytes;
}

bool tierpacket_get_reply(const DistributedFs__TierBody *body,
			  struct packet_answer *answer)
{
	const struct timepacket_head head = {
		.kind = TIMEPACKET_REPLY,
		.body_bytes = (uint16_t)body->reply.len,
	};
	uint8_t scratch[TIMEPACKET_BYTES] = {0};

	if (body->reply.len == 0 || body->reply.len > TIMEPACKET_BODY_MAX)
		return false;
	memcpy(scratch + TIMEPACKET_BODY_AT, body->reply.data, body->reply.len);
	return packet_parse_reply(scratch, &head, answer) == RFS_ERR_OK;
}

void tierpacket_put_timeline(DistributedFs__TierBody *body,
			     const struct packet_answer *answer,
			     const struct timesync_clock *timeline,
			     uint32_t carrier,
			     uint8_t scratch[TIMEPACKET_BYTES])
{
	DistributedFs__TierBody longer = *body;
	struct packet_answer both = *answer;

	CHECK(body->reply.data != scratch + TIMEPACKET_BODY_AT);
	both.has_utc = true;
	both.utc = *timeline;
	tierpacket_put_reply(&longer, &both, scratch);
	longer.timeline_epoch = timeline->epoch;
	longer.timeline_carrier = carrier;
	if (distributed_fs__tier_body__get_packed_size(&longer) <=
	    TIERPACKET_BODY_MAX)
		*body = longer;
}

struct timesync_clock
tierpacket_get_timeline(const DistributedFs__TierBody *body,
			const struct packet_answer *answer)
{
	struct timesync_clock clock = answer->clock;

	if (answer->has_utc) {
		clock = answer->utc;
		clock.epoch = body->timeline_epoch;
		/* The carrier is exact, but the image adds a rounding. */
		if (clock.stratum == 1 && clock.growth_ppb == 0)
			clock.bound_ns = 0;
	}
	if (clock.epoch == REFERENCE_EPOCH)
		return (struct timesync_clock){.disruptions =
						       clock.disruptions};
	return clock;
}

char *tierpacket_address_text(const struct sockaddr_storage *address,
			      char text[TIERPACKET_ADDRESS_MAX])
{
	const struct sockaddr_in *four = (const void *)address;
	const struct sockaddr_in6 *six = (const void *)address;
	char host[INET6_ADDRSTRLEN] = "";

	if (address->ss_family == AF_INET)
		snprintf(
			text, TIERPACKET_ADDRESS_MAX, "%s:%u",
			inet_ntop(AF_INET, &four->sin_addr, host, sizeof(host)),
			ntohs(four->sin_port));
	else
		snprintf(text, TIERPACKET_ADDRESS_MAX, "[%s]:%u",
			 inet_ntop(AF_INET6, &six->sin6_addr, host,
				   sizeof(host)),
			 ntohs(six->sin6_port));
	return text;
}
