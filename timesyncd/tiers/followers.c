/* Keys, cookies and sessions of followers, and the answers to them. */
#include "timesyncd/tiers/followers.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/ratelimit.h"

#define KEYS_MAX (CONFIG_NODES_MAX + CONFIG_CLIENTS_MAX)
/* One follower gets the share of a node (peers.c). */
#define SESSION_BURST	   64
#define SESSION_PER_SECOND 200
/* Probes and new sessions of all hosts that share a key. */
#define KEY_BURST	   2048
#define KEY_PER_SECOND	   1024
#define REFUSAL_BURST	   20
#define REFUSAL_PER_SECOND 10
#define COMPLAINT_GAP_NS   (60 * NS_PER_SEC)
#define POLL_MAX_NS	   (3600 * NS_PER_SEC)
/* With name and address, a description must fit a HOSTS packet. */
#define REPORT_BYTES_MAX 180u
/* Of the members' image, in one HOSTS packet. */
#define PART_BYTES (TIERPACKET_BODY_MAX - 16)

struct admitted {
	char name[CONFIG_NAME_MAX];
	uint8_t key[KEY_PUBLIC_BYTES];
	uint32_t tag;
	bool has_auth; /* derived at its first packet */
	struct auth auth;
	struct bucket bucket;
	uint32_t sessions;
};

struct session {
	struct admitted *admitted;
	uint8_t boot[TIMEPACKET_BOOT_BYTES];
	uint8_t cookie[TIMEPACKET_BOOT_BYTES];
	struct sockaddr_storage address;
	socklen_t address_bytes;
	struct replay replay;
	struct bucket bucket;
	int64_t cookie_ns, heard_ns;
	DistributedFs__TierBody *report; /* of the last ASK; NULL: none yet */
	uint64_t report_counter;
	uint64_t nonce;		    /* of the last ASK */
	int64_t t3_ns, departed_ns; /* of its answer; departed 0: not known */
	bool nudged;
};

struct followers {
	struct followers_host host;
	const struct node_key *key;
	char cluster_id[CONFIG_NAME_MAX];
	uint32_t tag;
	uint8_t boot[TIMEPACKET_BOOT_BYTES];
	uint8_t cookie_key[crypto_shorthash_KEYBYTES];
	struct admitted *admitted[KEYS_MAX];
	uint32_t admitted_count;
	/* The first bytes of each session's boot id, for a quick search. */
	uint64_t boots[FOLLOWERS_MAX];
	struct session *sessions[FOLLOWERS_MAX];
	uint32_t count;
	struct bucket refusals;
	int64_t complained_ns;
	struct followers_counters counters;
	bool has_members;
	uint64_t members_index, members_cluster;
	struct bytes members_image;
};

/* A request whose MAC fits. */
struct request {
	const struct timepacket_head *head;
	const struct udp_datagram *datagram;
	struct admitted *admitted;
	int64_t arrival_ns;
};

/* -- sessions -------------------------------------------------------------- */

static uint64_t word_of(const uint8_t *bytes)
{
	uint64_t word;

	memcpy(&word, bytes, sizeof(word));
	return word;
}

static struct session *find_session(const struct followers *f, uint32_t tag,
				    const uint8_t boot[TIMEPACKET_BOOT_BYTES])
{
	const uint64_t word = word_of(boot);

	for (uint32_t i = 0; i < f->count; i++)
		if (f->boots[i] == word &&
		    f->sessions[i]->admitted->tag == tag &&
		    memcmp(f->sessions[i]->boot, boot, TIMEPACKET_BOOT_BYTES) ==
			    0)
			return f->sessions[i];
	return NULL;
}

static void end_session(struct followers *f, uint32_t index)
{
	struct session *session = f->sessions[index];

	session->admitted->sessions--;
	f->counters.following -= session->report != NULL;
	tierpacket_free(session->report);
	free(session);
	f->count--;
	f->sessions[index] = f->sessions[f->count];
	f->boots[index] = f->boots[f->count];
}

/* One key must not shut out the others. */
static bool make_room(struct followers *f, const struct request *request)
{
	uint32_t most = request->admitted->sessions + 1, victim = f->count;

	for (uint32_t i = 0; i < f->count; i++) {
		const struct session *session = f->sessions[i];

		if (session->admitted->sessions > most &&
		    request->arrival_ns - session->cookie_ns >
			    FOLLOWERS_COOKIE_NS) {
			most = session->admitted->sessions;
			victim = i;
		}
	}
	if (victim == f->count)
		return false;
	end_session(f, victim);
	return true;
}

static struct session *open_session(struct followers *f,
				    const struct request *request)
{
	struct session *session;

	if (f->count == FOLLOWERS_MAX && !make_room(f, request))
		return NULL;
	session = calloc(1, sizeof(*session));
	if (session == NULL)
		return NULL;
	session->admitted = request->admitted;
	session->admitted->sessions++;
	memcpy(session->boot, request->head->from_boot, sizeof(session->boot));
	bucket_init(&session->bucket, SESSION_BURST, SESSION_PER_SECOND,
		    request->arrival_ns);
	f->boots[f->count] = word_of(session->boot);
	f->sessions[f->count++] = session;
	return session;
}

void followers_expire(struct followers *f, int64_t raw_ns)
{
	for (uint32_t i = f->count; i-- > 0;) {
		const struct session *session = f->sessions[i];
		int64_t poll_ns = session->report != NULL
					  ? session->report->host->poll_ns
					  : 0;

		if (poll_ns < 0 || poll_ns > POLL_MAX_NS)
			poll_ns = POLL_MAX_NS;
		if (raw_ns - session->heard_ns >
		    FOLLOWERS_COOKIE_NS + 3 * poll_ns)
			end_session(f, i);
	}
}

/* -- cookies: the time of issue, and a MAC over it and the follower -------- */

static void make_cookie(const struct followers *f,
			const struct request *request, int64_t issued_ns,
			uint8_t cookie[TIMEPACKET_BOOT_BYTES])
{
	struct {
		int64_t issued_ns;
		uint8_t key[KEY_PUBLIC_BYTES];
		uint8_t boot[TIMEPACKET_BOOT_BYTES];
		char address[TIERPACKET_ADDRESS_MAX];
	} input = {.issued_ns = issued_ns};

	memcpy(input.key, request->admitted->key, sizeof(input.key));
	memcpy(input.boot, request->head->from_boot, sizeof(input.boot));
	tierpacket_address_text(&request->datagram->from, input.address);
	memcpy(cookie, &issued_ns, sizeof(issued_ns));
	crypto_shorthash(cookie + sizeof(issued_ns), (const uint8_t *)&input,
			 sizeof(input), f->cookie_key);
}

static bool has_fresh_cookie(const struct followers *f,
			     const struct request *request)
{
	const int64_t issued_ns = (int64_t)word_of(request->head->to_boot);
	uint8_t cookie[TIMEPACKET_BOOT_BYTES];

	if (issued_ns <= request->arrival_ns - FOLLOWERS_COOKIE_NS)
		return false;
	make_cookie(f, request, issued_ns, cookie);
	return sodium_memcmp(cookie, request->head->to_boot, sizeof(cookie)) ==
	       0;
}

/* -- packets out ----------------------------------------------------------- */

static struct timepacket_head head_to(const struct followers *f,
				      enum tierpacket_kind kind, uint32_t to,
				      const uint8_t *boot, uint64_t nonce)
{
	struct timepacket_head head = {
		.kind = (uint8_t)kind,
		.from = f->tag,
		.to = to,
		.nonce = nonce,
	};

	memcpy(head.from_boot, f->boot, sizeof(head.from_boot));
	memcpy(head.to_boot, boot, sizeof(head.to_boot));
	return head;
}

static void respond(struct followers *f, const struct request *request,
		    enum tierpacket_kind kind,
		    const DistributedFs__TierBody *body)
{
	struct timepacket_head head =
		head_to(f, kind, request->head->from, request->head->from_boot,
			request->head->nonce);
	uint8_t packet[TIERPACKET_BYTES];

	tierpacket_seal(packet, &request->admitted->auth, &head, body);
	f->counters.answers++;
	f->host.send(f->host.ctx, packet, sizeof(packet),
		     &request->datagram->from, request->datagram->from_bytes,
		     kind == TIERPACKET_ANSWER);
}

static void refuse(struct followers *f, const struct request *request,
		   enum tierpacket_refusal why)
{
	static const char *const texts[] = {
		[TIERPACKET_UNKNOWN_KEY] = "no client section has its key",
		[TIERPACKET_WRONG_MAC] = "its MAC does not fit; it may have "
					 "another key for this host",
		[TIERPACKET_FULL] = "too many followers; add a relay",
	};
	struct timepacket_head head =
		head_to(f, TIERPACKET_REFUSAL, request->head->from,
			request->head->from_boot, request->head->nonce);
	char address[TIERPACKET_ADDRESS_MAX];
	uint8_t packet[TIMEPACKET_BYTES];

	if (!bucket_take(&f->refusals, request->arrival_ns))
		return;
	head.counter = why;
	timepacket_head_encode(&head, packet);
	f->host.send(f->host.ctx, packet, TIERPACKET_REFUSAL_BYTES,
		     &request->datagram->from, request->datagram->from_bytes,
		     false);
	if (f->complained_ns != 0 &&
	    request->arrival_ns - f->complained_ns < COMPLAINT_GAP_NS)
		return;
	f->complained_ns = request->arrival_ns;
	log_notice("follower at %s refused: %s",
		   tierpacket_address_text(&request->datagram->from, address),
		   texts[why]);
}

static void send_cookie(struct followers *f, const struct request *request)
{
	DistributedFs__TierBody body = DISTRIBUTED_FS__TIER_BODY__INIT;
	struct follower_offer offer = f->host.offer(f->host.ctx);
	DistributedFs__TierOffer message;
	uint8_t cookie[TIMEPACKET_BOOT_BYTES];

	make_cookie(f, request, request->arrival_ns, cookie);
	tierpacket_put_offer(&message, &offer);
	body.offer = &message;
	body.cookie = (ProtobufCBinaryData){sizeof(cookie), cookie};
	respond(f, request, TIERPACKET_COOKIE, &body);
}

/* With many relays above, the packet may have no room for this. */
static void name_members(const struct followers *f,
			 DistributedFs__TierBody *body)
{
	DistributedFs__TierBody longer = *body;

	longer.has_members = f->has_members;
	longer.members_index = f->members_index;
	longer.members_cluster = f->members_cluster;
	if (distributed_fs__tier_body__get_packed_size(&longer) <=
	    TIERPACKET_BODY_MAX)
		*body = longer;
}

/* An answer with the longest numbers leaves out the earlier departure. */
static void put_reply(DistributedFs__TierBody *body,
		      struct packet_answer *answer,
		      uint8_t scratch[TIMEPACKET_BYTES])
{
	tierpacket_put_reply(body, answer, scratch);
	if (distributed_fs__tier_body__get_packed_size(body) <=
	    TIERPACKET_BODY_MAX)
		return;
	answer->previous_nonce = 0;
	answer->previous_t3_ns = 0;
	tierpacket_put_reply(body, answer, scratch);
}

static void send_answer(struct followers *f, const struct request *request,
			struct session *session)
{
	DistributedFs__TierBody body = DISTRIBUTED_FS__TIER_BODY__INIT;
	struct follower_offer offer = f->host.offer(f->host.ctx);
	DistributedFs__TierOffer message;
	uint8_t scratch[TIMEPACKET_BYTES], guarantee[SHIFTLINE_GUARANTEE_BYTES];
	uint8_t longer[TIMEPACKET_BYTES];
	struct packet_answer answer = {
		.t2_ns = request->arrival_ns,
		.clock = *f->host.clock(f->host.ctx),
		.previous_nonce = session->departed_ns ? session->nonce : 0,
		.previous_t3_ns = session->departed_ns,
	};

	if (f->host.stance != NULL)
		answer.hears = f->host.stance(f->host.ctx);
	tierpacket_put_offer(&message, &offer);
	body.offer = &message;
	shiftline_guarantee_encode(f->host.guarantee(f->host.ctx), guarantee);
	body.promise = (ProtobufCBinaryData){sizeof(guarantee), guarantee};
	session->nonce = request->head->nonce;
	session->departed_ns = 0;
	session->nudged = false;
	session->t3_ns = clock_raw_ns();
	answer.t3_ns = session->t3_ns;
	body.lacks_utc = f->host.lacks_utc != NULL && *f->host.lacks_utc;
	put_reply(&body, &answer, scratch);
	name_members(f, &body);
	if (f->host.timeline != NULL)
		tierpacket_put_timeline(&body, &answer,
					f->host.timeline(f->host.ctx),
					offer.line_carrier, longer);
	respond(f, request, TIERPACKET_ANSWER, &body);
}

void followers_departed(struct followers *f, const struct timepacket_head *head,
			int64_t raw_ns)
{
	struct session *session = find_session(f, head->to, head->to_boot);

	if (session != NULL && session->nonce == head->nonce &&
	    raw_ns > session->t3_ns)
		session->departed_ns = raw_ns;
}

void followers_nudge(struct followers *f)
{
	const DistributedFs__TierBody body = DISTRIBUTED_FS__TIER_BODY__INIT;
	uint8_t packet[TIERPACKET_BYTES];

	for (uint32_t i = 0; i < f->count; i++) {
		struct session *session = f->sessions[i];
		struct timepacket_head head;

		if (session->report == NULL || session->nudged)
			continue;
		session->nudged = true;
		head = head_to(f, TIERPACKET_NUDGE, session->admitted->tag,
			       session->boot, session->nonce);
		tierpacket_seal(packet, &session->admitted->auth, &head, &body);
		f->counters.answers++;
		f->host.send(f->host.ctx, packet, sizeof(packet),
			     &session->address, session->address_bytes, false);
	}
}

/* -- the list for the tree ------------------------------------------------- */

#define ENTRIES_MAX 8

struct page {
	DistributedFs__TierEntry entries[ENTRIES_MAX], *pointers[ENTRIES_MAX];
	DistributedFs__TimeHost hosts[ENTRIES_MAX];
	char addresses[ENTRIES_MAX][TIERPACKET_ADDRESS_MAX];
};

/* The name and the address are ours to state; the rest is the follower's word.
 */
static void fill_entry(struct page *page, size_t at,
		       const struct session *session)
{
	DistributedFs__TierEntry *entry = &page->entries[at];

	distributed_fs__tier_entry__init(entry);
	page->hosts[at] = *session->report->host;
	page->hosts[at].name = session->admitted->name;
	page->hosts[at].address =
		tierpacket_address_text(&session->address, page->addresses[at]);
	entry->host = &page->hosts[at];
	entry->boot = word_of(session->boot);
	entry->counter = session->report_counter;
	page->pointers[at] = entry;
}

/* Place 0 is this host, and place N its session N - 1. */
static void send_hosts(struct followers *f, const struct request *request,
		       uint32_t place)
{
	DistributedFs__TierBody body = DISTRIBUTED_FS__TIER_BODY__INIT;
	DistributedFs__TimeHost self;
	struct page page;

	if (place == 0) {
		f->host.describe(f->host.ctx, &self);
		body.host = &self;
		place++;
	}
	body.entries = page.pointers;
	body.place = UINT32_MAX; /* its largest size */
	for (; place <= f->count && body.n_entries < ENTRIES_MAX; place++) {
		if (f->sessions[place - 1]->report == NULL)
			continue;
		fill_entry(&page, body.n_entries++, f->sessions[place - 1]);
		if (distributed_fs__tier_body__get_packed_size(&body) >
		    TIERPACKET_BODY_MAX) {
			body.n_entries--;
			break;
		}
	}
	body.place = place <= f->count ? place : 0;
	respond(f, request, TIERPACKET_HOSTS, &body);
}

/* -- the members ----------------------------------------------------------- */

void followers_set_members(struct followers *f,
			   const struct membership *members, struct bytes image)
{
	const bool is_news =
		members->count > 0 &&
		(!f->has_members || f->members_index != members->index ||
		 f->members_cluster != members->cluster);

	f->has_members = members->count > 0;
	f->members_index = members->index;
	f->members_cluster = members->cluster;
	f->members_image = image;
	if (is_news)
		followers_nudge(f);
}

static void send_members(struct followers *f, const struct request *request,
			 uint32_t place)
{
	DistributedFs__TierBody body = DISTRIBUTED_FS__TIER_BODY__INIT;
	const struct bytes image = f->members_image;

	if (place < image.bytes) {
		const size_t left = image.bytes - place;

		body.members_part.data = (uint8_t *)image.data + place;
		body.members_part.len = left > PART_BYTES ? PART_BYTES : left;
		body.place = left > PART_BYTES ? place + PART_BYTES : 0;
	}
	respond(f, request, TIERPACKET_HOSTS, &body);
}

/* -- packets in ------------------------------------------------------------ */

static struct admitted *find_key(struct followers *f, uint32_t tag)
{
	for (uint32_t i = 0; i < f->admitted_count; i++) {
		struct admitted *admitted = f->admitted[i];

		if (admitted->tag != tag)
			continue;
		if (!admitted->has_auth)
			admitted->has_auth =
				auth_init(&admitted->auth, f->key,
					  admitted->key,
					  f->cluster_id) == RFS_ERR_OK;
		return admitted->has_auth ? admitted : NULL;
	}
	return NULL;
}

static bool continues(const struct session *session,
		      const struct request *request)
{
	return session != NULL &&
	       sodium_memcmp(session->cookie, request->head->to_boot,
			     sizeof(session->cookie)) == 0 &&
	       udp_same_address(&session->address, &request->datagram->from);
}

/* The session in which this request counts; NULL: it is dealt with. */
static struct session *admit(struct followers *f, const struct request *request)
{
	const struct timepacket_head *head = request->head;
	struct session *session = find_session(f, head->from, head->from_boot);
	bool known = continues(session, request);

	if (known && !replay_accept(&session->replay, head->counter)) {
		f->counters.refused_replay++;
		return NULL;
	}
	if (!bucket_take(known ? &session->bucket : &request->admitted->bucket,
			 request->arrival_ns)) {
		f->counters.refused_rate++;
		return NULL;
	}
	if (known)
		return session;
	if (!has_fresh_cookie(f, request)) {
		send_cookie(f, request);
		return NULL;
	}
	if (session == NULL && (session = open_session(f, request)) == NULL) {
		f->counters.refused_rate++;
		refuse(f, request, TIERPACKET_FULL);
		return NULL;
	}
	if (!replay_accept(&session->replay, head->counter)) {
		f->counters.refused_replay++;
		return NULL;
	}
	memcpy(session->cookie, head->to_boot, sizeof(session->cookie));
	session->cookie_ns = request->arrival_ns;
	session->address = request->datagram->from;
	session->address_bytes = request->datagram->from_bytes;
	return session;
}

static void serve(struct followers *f, const struct request *request,
		  struct session *session)
{
	DistributedFs__TierBody *body =
		tierpacket_open(request->datagram->data, request->head);

	session->heard_ns = request->arrival_ns;
	if (body != NULL && request->head->kind == TIERPACKET_LIST) {
		if (body->has_members)
			send_members(f, request, body->place);
		else
			send_hosts(f, request, body->place);
	} else if (body != NULL && body->host != NULL &&
		   distributed_fs__tier_body__get_packed_size(body) <=
			   REPORT_BYTES_MAX) {
		if (f->host.read_for != NULL)
			f->host.read_for(f->host.ctx, body->reader_s);
		f->counters.following += session->report == NULL;
		tierpacket_free(session->report);
		session->report = body;
		session->report_counter = request->head->counter;
		body = NULL;
		send_answer(f, request, session);
	}
	tierpacket_free(body);
}

void followers_take(struct followers *f, const struct timepacket_head *head,
		    const struct udp_datagram *datagram, int64_t arrival_ns)
{
	struct request request = {head, datagram, NULL, arrival_ns};
	struct session *session;

	/* A sender that does not know our cluster and name gets no refusal. */
	if (head->to != f->tag) {
		f->counters.refused_key++;
		return;
	}
	request.admitted = find_key(f, head->from);
	if (request.admitted == NULL) {
		f->counters.refused_key++;
		refuse(f, &request, TIERPACKET_UNKNOWN_KEY);
	} else if (!tierpacket_is_authentic(datagram->data,
					    &request.admitted->auth, head)) {
		f->counters.refused_mac++;
		refuse(f, &request, TIERPACKET_WRONG_MAC);
	} else if ((session = admit(f, &request)) != NULL) {
		serve(f, &request, session);
	}
}

/* -- life ------------------------------------------------------------------ */

/* Moves the entry of this key out of f->admitted, or makes one. NULL: logged.
 */
static struct admitted *take_key(struct followers *f, const char *name,
				 const uint8_t *key, int64_t raw_ns)
{
	struct admitted *admitted = NULL;

	for (uint32_t i = 0; i < f->admitted_count && admitted == NULL; i++) {
		if (memcmp(f->admitted[i]->key, key, KEY_PUBLIC_BYTES) != 0)
			continue;
		admitted = f->admitted[i];
		f->admitted[i] = f->admitted[--f->admitted_count];
	}
	if (admitted == NULL) {
		admitted = calloc(1, sizeof(*admitted));
		if (admitted == NULL) {
			log_error("follower %s: out of memory", name);
			return NULL;
		}
		memcpy(admitted->key, key, KEY_PUBLIC_BYTES);
		admitted->tag = tierpacket_key_tag(key);
		bucket_init(&admitted->bucket, KEY_BURST, KEY_PER_SECOND,
			    raw_ns);
	}
	memcpy(admitted->name, name, CONFIG_NAME_MAX);
	return admitted;
}

static void forget_keys(struct followers *f)
{
	while (f->admitted_count > 0) {
		struct admitted *admitted = f->admitted[--f->admitted_count];

		for (uint32_t i = f->count; i-- > 0;)
			if (f->sessions[i]->admitted == admitted)
				end_session(f, i);
		auth_fini(&admitted->auth);
		free(admitted);
	}
}

void followers_configure(struct followers *f, const struct config *config,
			 int64_t raw_ns)
{
	struct admitted *kept[KEYS_MAX];
	uint32_t count = 0;

	memcpy(f->cluster_id, config->cluster_id, sizeof(f->cluster_id));
	f->tag = tierpacket_tag(config->cluster_id, config->self);
	/* Nodes ask for the tree. */
	for (uint32_t i = 0; i < config->node_count; i++) {
		kept[count] = take_key(f, config->nodes[i].name,
				       config->nodes[i].key, raw_ns);
		count += kept[count] != NULL;
	}
	for (uint32_t i = 0; i < config->client_count; i++) {
		kept[count] = take_key(f, config->clients[i].name,
				       config->clients[i].key, raw_ns);
		count += kept[count] != NULL;
	}
	forget_keys(f);
	for (uint32_t i = 0; i < count; i++)
		f->admitted[f->admitted_count++] = kept[i];
}

struct followers *followers_new(const struct node_key *key,
				const struct followers_host *host)
{
	struct followers *f = calloc(1, sizeof(*f));

	if (f == NULL)
		return NULL;
	f->host = *host;
	f->key = key;
	randombytes_buf(f->boot, sizeof(f->boot));
	randombytes_buf(f->cookie_key, sizeof(f->cookie_key));
	bucket_init(&f->refusals, REFUSAL_BURST, REFUSAL_PER_SECOND,
		    clock_raw_ns());
	return f;
}

void followers_free(struct followers *f)
{
	if (f == NULL)
		return;
	forget_keys(f);
	sodium_memzero(f->cookie_key, sizeof(f->cookie_key));
	free(f);
}

struct followers_counters followers_counters(const struct followers *f)
{
	return f->counters;
}
