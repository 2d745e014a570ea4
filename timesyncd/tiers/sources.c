/* Requests to nodes and relays, their cookies, and their answers. */
#include "timesyncd/tiers/sources.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "common/os/clock.h"
#include "common/os/log.h"

_Static_assert(FOLLOWER_CANDIDATES_MAX >= CONFIG_NODES_MAX + CONFIG_CLIENTS_MAX,
	       "every node and client can be a candidate");

/* A server that answers each request with a new cookie gets no more than this.
 */
#define SENDS_MAX 3
/* After so many in a row, a source is asked at its other address. */
#define MISSES_MAX 3

struct question {
	struct link *link;
	enum tierpacket_kind kind;
	bool probe;
	uint32_t place; /* LIST */
	uint32_t sends;
	uint64_t nonce; /* 0: none is under way */
	int64_t t1_ns;
	ev_timer timeout;
};

struct link {
	struct source source;
	struct sources *sources;
	uint8_t key[KEY_PUBLIC_BYTES];
	bool has_auth; /* derived at the first request */
	struct auth auth;
	struct udp_peer to;
	uint8_t cookie[TIMEPACKET_BOOT_BYTES];
	struct question time, list, fetch;
	char second_address[HOST_BYTES];
	uint16_t second_port; /* 0: there is no other address */
	uint32_t misses;
	struct timesync_exchange last;
	uint64_t last_nonce; /* of the last ANSWER; 0: none */
	bool nudged;	     /* since then */
};

struct sources {
	struct ev_loop *loop;
	struct sources_host host;
	const struct node_key *key;
	char cluster_id[CONFIG_NAME_MAX];
	uint8_t boot[TIMEPACKET_BOOT_BYTES];
	uint64_t counter;
	uint32_t relays_seen;
	struct link *links[FOLLOWER_CANDIDATES_MAX];
	uint32_t count;
};

static struct link *by_id(const struct sources *s, uint32_t id)
{
	for (uint32_t i = 0; i < s->count; i++)
		if (s->links[i]->source.id == id)
			return s->links[i];
	return NULL;
}

static struct link *by_tag(const struct sources *s, uint32_t tag)
{
	for (uint32_t i = 0; i < s->count; i++)
		if (s->links[i]->source.tag == tag)
			return s->links[i];
	return NULL;
}

const struct source *sources_at(const struct sources *s, uint32_t index)
{
	return index < s->count ? &s->links[index]->source : NULL;
}

const struct source *sources_find(const struct sources *s, uint32_t id)
{
	const struct link *link = by_id(s, id);

	return link != NULL ? &link->source : NULL;
}

/* -- asking ---------------------------------------------------------------- */

static void note_refusal(struct link *link, const char *why)
{
	if (link->source.refusal != why)
		log_warn("%s %s: %s", link->source.is_relay ? "relay" : "node",
			 link->source.name, why);
	link->source.refusal = why;
}

static bool has_auth(struct link *link)
{
	const struct sources *s = link->sources;

	if (!link->has_auth)
		link->has_auth = auth_init(&link->auth, s->key, link->key,
					   s->cluster_id) == RFS_ERR_OK;
	if (!link->has_auth)
		note_refusal(link,
			     "its key in this configuration is not a key");
	return link->has_auth;
}

static void send_question(struct question *question)
{
	DistributedFs__TierBody body = DISTRIBUTED_FS__TIER_BODY__INIT;
	struct link *link = question->link;
	struct sources *s = link->sources;
	bool measures = question->kind == TIERPACKET_ASK;
	struct timepacket_head head = {
		.kind = (uint8_t)question->kind,
		.from = tierpacket_key_tag(s->key->public_key),
		.to = link->source.tag,
		.counter = ++s->counter,
	};
	uint8_t packet[TIERPACKET_BYTES];
	DistributedFs__TimeHost self;

	if (!has_auth(link))
		return;
	randombytes_buf(&head.nonce, sizeof(head.nonce));
	head.nonce |= 1;
	memcpy(head.from_boot, s->boot, sizeof(head.from_boot));
	if (!question->probe)
		memcpy(head.to_boot, link->cookie, sizeof(head.to_boot));
	if (measures && !question->probe) {
		s->host.describe(s->host.ctx, &self);
		self.name = self.address = (char *)protobuf_c_empty_string;
		body.host = &self;
		if (s->host.reader_s != NULL)
			body.reader_s = s->host.reader_s(s->host.ctx);
	}
	body.place = question->place;
	body.has_members = question == &link->fetch;
	tierpacket_seal(packet, &link->auth, &head, &body);
	question->nonce = head.nonce;
	question->sends++;
	question->t1_ns = clock_raw_ns();
	s->host.send(s->host.ctx, packet, sizeof(packet), &link->to.address,
		     link->to.address_bytes, measures);
}

static void begin(struct question *question, int64_t timeout_ns)
{
	struct ev_loop *loop = question->link->sources->loop;

	question->sends = 0;
	udp_peer_follow(&question->link->to, false);
	ev_now_update(loop);
	question->timeout.repeat = (double)timeout_ns / 1e9;
	ev_timer_again(loop, &question->timeout);
	send_question(question);
}

static void end(struct question *question)
{
	question->nonce = 0;
	ev_timer_stop(question->link->sources->loop, &question->timeout);
}

void sources_set_second(struct sources *s, uint32_t id,
			const char address[HOST_BYTES], uint16_t port)
{
	struct link *link = by_id(s, id);

	if (link == NULL || (port == link->source.port &&
			     strcmp(address, link->source.address) == 0))
		return;
	memcpy(link->second_address, address, HOST_BYTES);
	link->second_port = port;
}

static void note_miss(struct link *link)
{
	const struct source first = link->source;

	if (link->second_port == 0 || ++link->misses < MISSES_MAX)
		return;
	link->misses = 0;
	memcpy(link->source.address, link->second_address, HOST_BYTES);
	link->source.port = link->second_port;
	memcpy(link->second_address, first.address, HOST_BYTES);
	link->second_port = first.port;
	udp_peer_set(&link->to, link->source.address, link->source.port);
}

static void on_timeout(struct ev_loop *loop, ev_timer *timer, int events)
{
	struct question *question = timer->data;
	struct link *link = question->link;
	const struct sources_host *host = &link->sources->host;

	(void)loop;
	(void)events;
	end(question);
	udp_peer_follow(&link->to, true);
	note_miss(link);
	if (question == &link->fetch)
		host->fetched(host->ctx, link->source.id, NULL);
	else if (question == &link->list)
		host->listed(host->ctx, link->source.id, NULL);
	else
		host->missed(host->ctx, link->source.id, question->probe);
}

void sources_ask(struct sources *s, uint32_t id, bool probe, int64_t timeout_ns)
{
	struct link *link = by_id(s, id);

	CHECK(link != NULL);
	link->time.probe = probe;
	begin(&link->time, timeout_ns);
}

void sources_list(struct sources *s, uint32_t id, uint32_t place,
		  int64_t timeout_ns)
{
	struct link *link = by_id(s, id);

	CHECK(link != NULL);
	link->list.place = place;
	begin(&link->list, timeout_ns);
}

void sources_fetch(struct sources *s, uint32_t id, uint32_t place,
		   int64_t timeout_ns)
{
	struct link *link = by_id(s, id);

	CHECK(link != NULL);
	link->fetch.place = place;
	begin(&link->fetch, timeout_ns);
}

void sources_departed(struct sources *s, const struct timepacket_head *head,
		      int64_t raw_ns)
{
	struct link *link = by_tag(s, head->to);

	if (link != NULL && link->time.nonce == head->nonce &&
	    raw_ns > link->time.t1_ns)
		link->time.t1_ns = raw_ns;
}

/* -- answers --------------------------------------------------------------- */

static bool on_refusal(struct link *link, uint64_t why)
{
	static const char *const texts[] = {
		[TIERPACKET_UNKNOWN_KEY] =
			"refuses this host: it has no client section with this "
			"host's key",
		[TIERPACKET_WRONG_MAC] = "refuses this host: its key in this "
					 "host's configuration is wrong",
		[TIERPACKET_FULL] = "refuses this host: it has too many "
				    "followers",
	};

	if (why < TIERPACKET_UNKNOWN_KEY || why > TIERPACKET_FULL)
		return false;
	note_refusal(link, texts[why]);
	return true;
}

static bool on_cookie(struct question *question,
		      const DistributedFs__TierBody *body, int64_t arrival_ns)
{
	struct link *link = question->link;
	const struct sources_host *host = &link->sources->host;
	int64_t rtt_ns = arrival_ns - question->t1_ns;
	struct follower_offer offer;

	if (body->cookie.len != sizeof(link->cookie) ||
	    !tierpacket_get_offer(body, &offer))
		return false;
	memcpy(link->cookie, body->cookie.data, sizeof(link->cookie));
	if (question->probe) {
		end(question);
		link->source.refusal = NULL;
		host->heard(host->ctx, link->source.id, &offer,
			    rtt_ns > 0 ? rtt_ns : 0, NULL);
	} else if (question->sends < SENDS_MAX) {
		send_question(question);
	}
	return true;
}

/* The stamps of the server are not checked yet, and may be any numbers. */
static int64_t round_trip_ns(const struct timesync_exchange *exchange)
{
	int64_t whole_ns = exchange->t4_ns - exchange->t1_ns;
	uint64_t held_ns =
		(uint64_t)exchange->t3_ns - (uint64_t)exchange->t2_ns;

	if (whole_ns < 0)
		return 0;
	return held_ns <= (uint64_t)whole_ns ? whole_ns - (int64_t)held_ns
					     : whole_ns;
}

static bool on_answer(struct link *link, const struct timepacket_head *head,
		      const DistributedFs__TierBody *body, int64_t arrival_ns)
{
	const struct sources_host *host = &link->sources->host;
	struct timesync_exchange exchange = {
		.peer = link->source.id,
		.t1_ns = link->time.t1_ns,
		.t4_ns = arrival_ns,
	};
	struct timesync_exchange before = link->last;
	struct follower_offer offer;
	struct packet_answer answer;
	bool refines;

	if (!tierpacket_get_offer(body, &offer) ||
	    !tierpacket_get_reply(body, &answer))
		return false;
	end(&link->time);
	exchange.t2_ns = answer.t2_ns;
	exchange.t3_ns = answer.t3_ns;
	exchange.server_clock = answer.clock;
	exchange.server_hears = answer.hears;
	memcpy(&exchange.server_boot, head->from_boot,
	       sizeof(exchange.server_boot));
	refines = link->last_nonce != 0 &&
		  answer.previous_nonce == link->last_nonce &&
		  answer.previous_t3_ns > before.t3_ns &&
		  answer.previous_t3_ns < answer.t2_ns;
	before.t3_ns = answer.previous_t3_ns;
	link->last = exchange;
	link->last_nonce = head->nonce;
	link->nudged = false;
	link->source.refusal = NULL;
	link->source.lacks_utc = body->lacks_utc;
	if (!shiftline_guarantee_decode(
		    (struct bytes){body->promise.data, body->promise.len},
		    &link->source.guarantee))
		link->source.guarantee = (struct shiftline_guarantee){0};
	if (body->has_members)
		host->hinted(host->ctx, exchange.peer, body->members_index,
			     body->members_cluster);
	if (refines)
		host->refined(host->ctx, &before);
	link->source.timeline = tierpacket_get_timeline(body, &answer);
	offer.line_carrier =
		answer.has_utc ? body->timeline_carrier : offer.carrier;
	host->heard(host->ctx, exchange.peer, &offer, round_trip_ns(&exchange),
		    &exchange);
	return true;
}

static bool on_body(struct question *question,
		    const struct timepacket_head *head, const uint8_t *packet,
		    int64_t arrival_ns)
{
	struct link *link = question->link;
	const struct sources_host *host = &link->sources->host;
	DistributedFs__TierBody *body = tierpacket_open(packet, head);
	bool good = false;

	if (body == NULL)
		return false;
	link->misses = 0;
	if (head->kind == TIERPACKET_HOSTS && question == &link->list) {
		end(question);
		host->listed(host->ctx, link->source.id, body);
		return true;
	}
	if (head->kind == TIERPACKET_HOSTS && question == &link->fetch) {
		end(question);
		host->fetched(host->ctx, link->source.id, body);
		good = true;
	} else if (head->kind == TIERPACKET_COOKIE) {
		good = on_cookie(question, body, arrival_ns);
	} else if (head->kind == TIERPACKET_ANSWER && question == &link->time &&
		   !question->probe) {
		good = on_answer(link, head, body, arrival_ns);
	}
	tierpacket_free(body);
	return good;
}

bool sources_take(struct sources *s, const struct timepacket_head *head,
		  const struct udp_datagram *datagram, int64_t arrival_ns)
{
	struct link *link = by_tag(s, head->from);
	struct question *question;

	if (link == NULL || head->nonce == 0 ||
	    memcmp(head->to_boot, s->boot, sizeof(s->boot)) != 0 ||
	    !udp_peer_may_send_from(&link->to, &datagram->from))
		return false;
	if (head->kind == TIERPACKET_NUDGE) {
		if (link->nudged || head->nonce != link->last_nonce ||
		    !tierpacket_is_authentic(datagram->data, &link->auth, head))
			return false;
		link->nudged = true;
		s->host.nudged(s->host.ctx, link->source.id);
		return true;
	}
	question = head->nonce == link->list.nonce    ? &link->list
		   : head->nonce == link->fetch.nonce ? &link->fetch
						      : &link->time;
	if (head->nonce != question->nonce)
		return false;
	if (head->kind == TIERPACKET_REFUSAL)
		return on_refusal(link, head->counter);
	return tierpacket_is_authentic(datagram->data, &link->auth, head) &&
	       on_body(question, head, datagram->data, arrival_ns);
}

/* -- life ------------------------------------------------------------------ */

static void init_question(struct question *question, struct link *link,
			  enum tierpacket_kind kind)
{
	question->link = link;
	question->kind = kind;
	ev_init(&question->timeout, on_timeout);
	question->timeout.data = question;
}

/* Moves the link of this server out of s->links, or makes one. NULL: logged. */
static struct link *take_link(struct sources *s, const struct source *source)
{
	const uint32_t relay_ids = SOURCES_SELF_ID - SOURCES_FIRST_RELAY_ID;
	struct link *link;

	for (uint32_t i = 0; i < s->count; i++) {
		link = s->links[i];
		if (link->source.is_relay != source->is_relay ||
		    (source->is_relay ? link->source.tag != source->tag
				      : link->source.id != source->id))
			continue;
		s->links[i] = s->links[--s->count];
		return link;
	}
	link = calloc(1, sizeof(*link));
	if (link == NULL) {
		log_error("source %s: out of memory", source->name);
		return NULL;
	}
	link->sources = s;
	link->source.id =
		source->is_relay
			? SOURCES_FIRST_RELAY_ID + s->relays_seen++ % relay_ids
			: source->id;
	init_question(&link->time, link, TIERPACKET_ASK);
	init_question(&link->list, link, TIERPACKET_LIST);
	init_question(&link->fetch, link, TIERPACKET_LIST);
	return link;
}

static struct link *link_for(struct sources *s, const struct config *config,
			     struct source *source, const uint8_t *key)
{
	struct link *link;

	source->tag = tierpacket_tag(config->cluster_id, source->name);
	source->is_self = strcmp(source->name, config->self) == 0;
	link = take_link(s, source);
	if (link == NULL)
		return NULL;
	source->id = link->source.id;
	source->guarantee = link->source.guarantee;
	source->lacks_utc = link->source.lacks_utc;
	source->timeline = link->source.timeline;
	link->source = *source;
	link->second_port = 0;
	end(&link->fetch);
	udp_peer_set(&link->to, source->address, source->port);
	if (memcmp(link->key, key, sizeof(link->key)) != 0) {
		memcpy(link->key, key, sizeof(link->key));
		link->has_auth = false;
		link->time.nonce = link->list.nonce = link->last_nonce = 0;
	}
	return link;
}

static void free_links(struct sources *s)
{
	while (s->count > 0) {
		struct link *link = s->links[--s->count];

		end(&link->time);
		end(&link->list);
		end(&link->fetch);
		auth_fini(&link->auth);
		free(link);
	}
}

void sources_configure(struct sources *s, const struct config *config)
{
	struct link *kept[FOLLOWER_CANDIDATES_MAX];
	uint32_t count = 0;

	memcpy(s->cluster_id, config->cluster_id, sizeof(s->cluster_id));
	for (uint32_t i = 0; i < config->node_count; i++) {
		const struct config_node *node = &config->nodes[i];
		struct source source = {.id = node->id,
					.port = node->time_port};

		memcpy(source.name, node->name, sizeof(source.name));
		memcpy(source.address, node->address, sizeof(source.address));
		kept[count] = link_for(s, config, &source, node->key);
		count += kept[count] != NULL;
	}
	for (uint32_t i = 0; i < config->client_count; i++) {
		const struct config_client *client = &config->clients[i];
		struct source source = {.is_relay = true,
					.port = client->time_port};

		if (client->time_port == 0)
			continue;
		memcpy(source.name, client->name, sizeof(source.name));
		memcpy(source.address, client->address, sizeof(source.address));
		kept[count] = link_for(s, config, &source, client->key);
		count += kept[count] != NULL;
	}
	free_links(s);
	for (uint32_t i = 0; i < count; i++)
		s->links[s->count++] = kept[i];
}

struct sources *sources_new(struct ev_loop *loop, const struct node_key *key,
			    const struct sources_host *host)
{
	struct sources *s = calloc(1, sizeof(*s));

	if (s == NULL)
		return NULL;
	s->loop = loop;
	s->key = key;
	s->host = *host;
	randombytes_buf(s->boot, sizeof(s->boot));
	return s;
}

void sources_free(struct sources *s)
{
	if (s == NULL)
		return;
	free_links(s);
	free(s);
}
