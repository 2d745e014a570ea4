/* The wiring between the socket, the two sides of tierpacket.h and the cores.
 */
#include "timesyncd/core/polling.h"
#include "timesyncd/tiers/tiers.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/os/clock.h"
#include "common/os/log.h"
#include "timesyncd/core/scale.h"
#include "timesyncd/core/tierline.h"
#include "timesyncd/tiers/followers.h"
#include "timesyncd/tiers/learner.h"
#include "timesyncd/tiers/rollfeed.h"
#include "timesyncd/tiers/sources.h"
#include "timesyncd/tiers/survey.h"

#define SILENCE_FIRST_NS (5 * NS_PER_SEC)
#define SILENCE_MOST_NS	 (3600 * NS_PER_SEC)

/* The parts of an answer whose change cannot wait for a follower's next poll.
 */
struct news {
	uint64_t epoch, shift_epoch, shift_serial, line_epoch, line_quality;
	uint64_t stance;
	uint32_t tier, quality, disruptions, leap;
};

struct tiers {
	struct tiers_host host;
	struct sources *sources;
	struct survey *survey;
	struct followers *followers; /* NULL on a leaf */
	struct follower follower;
	const struct config *file;
	struct learner learner; /* on a follower */
	struct rollfeed feed;	/* on a node */
	bool follows;
	char site[CONFIG_NAME_MAX];
	uint32_t site_tag;
	int64_t timeout_ns;
	struct news told;
	char sources_told[256];
	int64_t sourced_ns, silence_ns; /* for complain() */
	uint64_t unawaited;
	DistributedFs__TimesyncPeer rows[FOLLOWER_CANDIDATES_MAX];
	DistributedFs__TimesyncPeer *row_pointers[FOLLOWER_CANDIDATES_MAX];
};

static const char *role_of(const struct tiers *tiers)
{
	if (!tiers->follows)
		return "node";
	return tiers->followers != NULL ? "relay" : "leaf";
}

/* -- what this host says of itself ----------------------------------------- */

static const struct timesync_clock *own_clock(void *ctx)
{
	const struct tiers *tiers = ctx;

	return tiers->host.exchanges.clock(tiers->host.exchanges.ctx);
}

static const struct shiftline_guarantee *own_guarantee(void *ctx)
{
	const struct tiers *tiers = ctx;

	return tiers->host.exchanges.guarantee(tiers->host.exchanges.ctx);
}

static uint32_t own_stance(void *ctx)
{
	const struct peers_host *to = &((struct tiers *)ctx)->host.exchanges;

	return to->hears != NULL ? to->hears(to->ctx) : 0;
}

static const struct timesync_clock *own_timeline(void *ctx)
{
	const struct tiers *tiers = ctx;

	return tiers->host.served_timeline(tiers->host.exchanges.ctx);
}

static struct follower_offer own_offer(void *ctx)
{
	const struct tiers *tiers = ctx;
	struct follower_offer offer = follower_offer(
		tiers->follows ? &tiers->follower : NULL, tiers->host.timesync);

	offer.quality = own_clock(ctx)->quality;
	offer.epoch = own_clock(ctx)->epoch;
	offer.site = tiers->site_tag;
	if (!tiers->follows)
		offer.line_carrier =
			follower_offer(NULL, tiers->host.timeline).carrier;
	return offer;
}

static void describe_source(const struct tiers *tiers, uint32_t id,
			    DistributedFs__TimeHost *host)
{
	const struct source *source = sources_find(tiers->sources, id);
	struct timesync_peer_view views[TIMESYNC_PEERS_MAX];
	uint32_t count = timesync_peers(tiers->host.timesync, views);

	for (uint32_t i = 0; i < count; i++) {
		host->sources += views[i].truechimer;
		if (source != NULL && views[i].id == id) {
			host->source = (char *)source->name;
			host->delay_ns = views[i].delay_ns;
		}
	}
}

static void describe(void *ctx, DistributedFs__TimeHost *host)
{
	static const char *const names[] = {"UNSYNCED", "HOLDOVER", "SYNCED",
					    "DISRUPTED"};
	struct tiers *tiers = ctx;
	const struct timesync_clock *clock =
		tiers->host.shown(tiers->host.exchanges.ctx);
	struct interval now = timesync_clock_at(clock, clock_raw_ns());
	struct follower_offer offer = own_offer(tiers);
	const struct follower_candidate *parent =
		follower_parent(&tiers->follower, tiers->host.timesync);

	distributed_fs__time_host__init(host);
	host->role = (char *)role_of(tiers);
	host->site = tiers->site;
	host->tier = offer.tier;
	host->quality = (char *)names[clock->quality];
	host->epoch = clock->epoch;
	host->poll_ns = timesync_poll_ns(tiers->host.timesync);
	if (!interval_is_empty(now) && !tiers->host.fallback->lost)
		host->bound_ns = (now.high_ns - now.low_ns) / 2;
	if (tiers->followers != NULL)
		host->followers =
			followers_counters(tiers->followers).following;
	describe_source(tiers, parent != NULL ? parent->id : offer.carrier,
			host);
}

static uint32_t reader_s(void *ctx)
{
	const struct tiers *tiers = ctx;

	return polling_reader_s(tiers->host.timesync, clock_raw_ns());
}

static void read_for(void *ctx, uint32_t for_s)
{
	struct tiers *tiers = ctx;

	polling_note_reader(tiers->host.timesync, for_s, clock_raw_ns());
}

/* -- the socket ------------------------------------------------------------ */

static void send_packet(void *ctx, const uint8_t *packet, size_t bytes,
			const struct sockaddr_storage *to, socklen_t to_bytes,
			bool stamped)
{
	const struct tiers *tiers = ctx;

	peers_send_packet(tiers->host.peers, packet, bytes, to, to_bytes,
			  stamped);
}

static bool on_arrived(void *ctx, const struct udp_datagram *datagram,
		       int64_t raw_ns)
{
	struct tiers *tiers = ctx;
	struct timepacket_head head;

	if (!tierpacket_head(datagram->data, datagram->bytes, &head))
		return false;
	if (head.kind != TIERPACKET_ASK && head.kind != TIERPACKET_LIST) {
		tiers->unawaited +=
			!sources_take(tiers->sources, &head, datagram, raw_ns);
		return true;
	}
	if (tiers->followers != NULL)
		followers_take(tiers->followers, &head, datagram, raw_ns);
	return tiers->followers != NULL;
}

static void on_departed(void *ctx, const struct udp_datagram *datagram,
			int64_t raw_ns)
{
	struct tiers *tiers = ctx;
	struct timepacket_head head;

	if (datagram->bytes < TIERPACKET_BYTES ||
	    !tierpacket_head(datagram->data + datagram->bytes -
				     TIERPACKET_BYTES,
			     TIERPACKET_BYTES, &head))
		return;
	if (head.kind == TIERPACKET_ASK)
		sources_departed(tiers->sources, &head, raw_ns);
	else if (head.kind == TIERPACKET_ANSWER && tiers->followers != NULL)
		followers_departed(tiers->followers, &head, raw_ns);
}

/* -- answers of sources ---------------------------------------------------- */

static void on_refined(void *ctx, const struct timesync_exchange *exchange)
{
	const struct peers_host *to = &((struct tiers *)ctx)->host.exchanges;

	to->refined(to->ctx, exchange);
}

/* The shift and the fall-back that more than half of the sources state. */
static void learn_shift(struct tiers *tiers)
{
	const struct peers_host *to = &tiers->host.exchanges;
	struct shiftline_guarantee guarantees[TIMESYNC_PEERS_MAX], agreed;
	uint32_t count = 0, lacking = 0;

	for (uint32_t i = 0; i < tiers->follower.count; i++) {
		const struct follower_candidate *c =
			&tiers->follower.candidates[i];

		if (!c->chosen)
			continue;
		guarantees[count++] =
			sources_find(tiers->sources, c->id)->guarantee;
		lacking += sources_find(tiers->sources, c->id)->lacks_utc;
	}
	tiers->host.fallback->sources_lost = 2 * lacking > count;
	if (count > 0 && scale_agreed(guarantees, count, &agreed))
		to->learn(to->ctx, &agreed);
}

static void on_heard(void *ctx, uint32_t id, const struct follower_offer *offer,
		     int64_t rtt_ns, const struct timesync_exchange *exchange)
{
	struct tiers *tiers = ctx;
	const struct peers_host *to = &tiers->host.exchanges;

	/* A step of the shift must be known before the standing that rests on
	 * it. The shift of a new epoch can be taken only afterwards. */
	learn_shift(tiers);
	if (follower_heard(&tiers->follower, id, offer, rtt_ns) &&
	    exchange != NULL)
		to->replied(to->ctx, exchange);
	else
		tiers->host.tick(to->ctx);
	learn_shift(tiers);
}

static void on_missed(void *ctx, uint32_t id, bool probe)
{
	struct tiers *tiers = ctx;
	const struct peers_host *to = &tiers->host.exchanges;

	follower_missed(&tiers->follower, id);
	if (probe)
		tiers->host.tick(to->ctx);
	else
		to->timed_out(to->ctx, id);
}

static void on_nudged(void *ctx, uint32_t id)
{
	struct tiers *tiers = ctx;

	follower_nudged(tiers->host.timesync, id, clock_raw_ns());
	tiers->host.tick(tiers->host.exchanges.ctx);
}

static void on_listed(void *ctx, uint32_t id, DistributedFs__TierBody *body)
{
	survey_take(((struct tiers *)ctx)->survey, id, body);
}

static void on_hinted(void *ctx, uint32_t id, uint64_t index, uint64_t cluster)
{
	learner_hinted(&((struct tiers *)ctx)->learner, id, index, cluster);
}

static void on_fetched(void *ctx, uint32_t id,
		       const DistributedFs__TierBody *body)
{
	learner_fetched(&((struct tiers *)ctx)->learner, id, body);
}

bool tiers_has_learned(const struct tiers *tiers)
{
	return tiers->learner.has_news;
}

void tiers_ask(struct tiers *tiers, uint32_t id, int64_t timeout_ns)
{
	sources_ask(tiers->sources, id, false, timeout_ns);
}

/* -- after each step ------------------------------------------------------- */

void tiers_step_timeline(struct tiers *tiers,
			 const struct timesync_event *event,
			 struct timesync_effects *effects)
{
	const struct source *source = NULL;

	if (event->type == TIMESYNC_EV_REPLY ||
	    event->type == TIMESYNC_EV_REFINED)
		source = sources_find(tiers->sources, event->reply.peer);
	tierline_step(tiers->host.timeline, tiers->host.timesync,
		      &tiers->follower, event,
		      source != NULL ? &source->timeline : NULL, effects);
}

void tiers_shown(struct tiers *tiers)
{
	const struct timesync_clock timeline = *own_timeline(tiers);
	const struct timesync_clock *clock = own_clock(tiers);
	const struct news news = {
		.epoch = clock->epoch,
		.shift_epoch = own_guarantee(tiers)->epoch,
		.shift_serial = own_guarantee(tiers)->line.serial,
		.line_epoch = timeline.epoch,
		.line_quality = timeline.quality,
		.stance = own_stance(tiers),
		.tier = own_offer(tiers).tier,
		.quality = (uint32_t)clock->quality,
		.disruptions = clock->disruptions,
		.leap = (uint32_t)clock->leap,
	};

	if (tiers->followers == NULL ||
	    memcmp(&news, &tiers->told, sizeof(news)) == 0)
		return;
	tiers->told = news;
	followers_nudge(tiers->followers);
}

bool tiers_stepped(struct tiers *tiers, struct timesync_event *event)
{
	struct timesync *timesync = tiers->host.timesync;
	int64_t raw_ns;
	uint32_t id;

	if (!tiers->follows)
		return false;
	raw_ns = clock_raw_ns();
	if (follower_step(&tiers->follower, timesync, raw_ns, event))
		return true;
	while ((id = follower_next_probe(&tiers->follower, timesync, raw_ns)))
		sources_ask(tiers->sources, id, true, tiers->timeout_ns);
	return false;
}

/* -- the log --------------------------------------------------------------- */

/* The clock core calls each peer "node ID", but a relay's id means nothing to
 * the reader of the log. */
static void story_line(void *ctx, const char *text)
{
	const struct tiers *tiers = ctx;
	const struct source *source = NULL;
	char *rest = NULL;

	if (strncmp(text, "node ", 5) == 0)
		source = sources_find(tiers->sources,
				      (uint32_t)strtoul(text + 5, &rest, 10));
	if (source != NULL)
		log_notice("%s %s%s", source->is_relay ? "relay" : "node",
			   source->name, rest);
	else
		log_notice("%s", text);
}

static void tell_sources(struct tiers *tiers)
{
	char names[sizeof(tiers->sources_told)] = "";
	size_t used = 0;

	for (uint32_t i = 0; i < tiers->follower.count; i++) {
		const struct follower_candidate *c =
			&tiers->follower.candidates[i];

		if (c->chosen && used < sizeof(names))
			used += (size_t)snprintf(
				names + used, sizeof(names) - used, " %s",
				sources_find(tiers->sources, c->id)->name);
	}
	if (strcmp(names, tiers->sources_told) != 0)
		log_notice("sources:%s", used > 0 ? names : " none");
	memcpy(tiers->sources_told, names, sizeof(names));
}

static const char *why_not(const struct tiers *tiers,
			   const struct follower_candidate *c)
{
	const struct source *source = sources_find(tiers->sources, c->id);

	if (source->refusal != NULL)
		return source->refusal;
	if (c->missed > 0 && c->offer.tier == 0 && c->rtt_ns == 0)
		return "has never answered: it is down, or has another name, "
		       "address or cluster id";
	return follower_why_not(&tiers->follower, c, clock_raw_ns());
}

/* While there is no source at all: why each candidate is none, ever less often.
 */
static void complain(struct tiers *tiers, int64_t raw_ns)
{
	if (tiers->sources_told[0] != '\0' || tiers->silence_ns == 0) {
		tiers->sourced_ns = raw_ns;
		tiers->silence_ns = SILENCE_FIRST_NS;
	}
	if (raw_ns - tiers->sourced_ns < tiers->silence_ns)
		return;
	tiers->silence_ns += tiers->silence_ns < SILENCE_MOST_NS
				     ? tiers->silence_ns
				     : SILENCE_MOST_NS;
	for (uint32_t i = 0; i < tiers->follower.count; i++) {
		const struct follower_candidate *c =
			&tiers->follower.candidates[i];

		log_warn("no time from %s: %s",
			 sources_find(tiers->sources, c->id)->name,
			 why_not(tiers, c));
	}
}

void tiers_second(struct tiers *tiers)
{
	int64_t raw_ns = clock_raw_ns();

	if (tiers->followers != NULL)
		followers_expire(tiers->followers, raw_ns);
	if (!tiers->follows)
		return;
	tell_sources(tiers);
	complain(tiers, raw_ns);
}

/* -- status ---------------------------------------------------------------- */

static void fill_candidate(struct tiers *tiers, uint32_t index,
			   const DistributedFs__TimesyncStatus *status)
{
	const struct follower_candidate *c = &tiers->follower.candidates[index];
	const struct source *source = sources_find(tiers->sources, c->id);
	DistributedFs__TimesyncPeer *row = &tiers->rows[index];

	distributed_fs__timesync_peer__init(row);
	row->node = c->id;
	row->delay_ns = c->rtt_ns;
	row->age_ns = -1;
	row->why = (char *)why_not(tiers, c);
	row->falseticker = follower_is_shunned(c, clock_raw_ns());
	for (size_t i = 0; i < status->n_peers; i++)
		if (status->peers[i]->node == c->id)
			*row = *status->peers[i];
	row->name = (char *)source->name;
	row->authentication = "key";
	row->time_address = (char *)source->address;
	row->time_port = source->port;
	tiers->row_pointers[index] = row;
}

void tiers_status(struct tiers *tiers, DistributedFs__TimesyncStatus *status)
{
	const struct follower_candidate *parent =
		follower_parent(&tiers->follower, tiers->host.timesync);

	status->role = (char *)role_of(tiers);
	status->tier = own_offer(tiers).tier;
	status->site = tiers->site;
	status->refused_replay += tiers->unawaited;
	if (tiers->followers != NULL) {
		struct followers_counters n =
			followers_counters(tiers->followers);

		status->followers = n.following;
		status->follower_answers = n.answers;
		status->follower_refusals = n.refused_key + n.refused_mac +
					    n.refused_replay + n.refused_rate;
	}
	if (!tiers->follows)
		return;
	status->leader = parent != NULL ? parent->id : 0;
	for (uint32_t i = 0; i < tiers->follower.count; i++)
		fill_candidate(tiers, i, status);
	status->n_peers = tiers->follower.count;
	status->peers = tiers->row_pointers;
}

const char *tiers_source_name(const struct tiers *tiers, uint32_t id)
{
	const struct source *source =
		tiers->follows ? sources_find(tiers->sources, id) : NULL;

	return source != NULL ? source->name : "(unknown)";
}

enum rfs_err tiers_survey(struct tiers *tiers, struct control_server *server)
{
	return survey_begin(tiers->survey, server);
}

/* -- life ------------------------------------------------------------------ */

static void list_candidates(struct tiers *tiers,
			    struct timesync_config *settings)
{
	struct follower_candidate list[FOLLOWER_CANDIDATES_MAX];
	struct follower_config config = {.site = tiers->site_tag};
	const struct source *source;
	uint32_t count = 0;

	for (uint32_t i = 0; (source = sources_at(tiers->sources, i)); i++) {
		if (source->is_self)
			config.tag = source->tag;
		else
			list[count++] = (struct follower_candidate){
				.id = source->id,
				.tag = source->is_relay ? source->tag : 0,
			};
	}
	follower_configure(&tiers->follower, &config, list, count,
			   clock_raw_ns());
	settings->peer_count = 0;
	for (uint32_t i = 0; i < tiers->follower.count; i++)
		if (tiers->follower.candidates[i].chosen)
			settings->peers[settings->peer_count++] =
				tiers->follower.candidates[i].id;
	settings->follows = true;
	settings->story = (struct story){.line = story_line, .ctx = tiers};
	tierline_configure(tiers->host.timeline, settings);
}

/* The clients of the roll are added to `config`. */
static void admit(struct tiers *tiers, struct config *config)
{
	const DistributedFs__Roll *roll = tiers->feed.roll;
	struct membership members = tiers->learner.learned;
	struct bytes image = {NULL, 0};

	if (roll != NULL) {
		image = (struct bytes){roll->members.data, roll->members.len};
		(void)membership_decode(image, config->cluster_id, &members);
	}
	rollfeed_add_clients(&tiers->feed, config);
	followers_configure(tiers->followers, config, clock_raw_ns());
	followers_set_members(tiers->followers, &members, image);
}

/* Valid until the next call. */
static struct config *copy_file(const struct tiers *tiers)
{
	static struct config copy;

	copy = *tiers->file;
	return &copy;
}

static void on_roll(void *ctx)
{
	struct tiers *tiers = ctx;

	if (tiers->followers != NULL)
		admit(tiers, copy_file(tiers));
}

void tiers_set_roll_link(struct tiers *tiers, int fd)
{
	rollfeed_set_link(&tiers->feed, tiers->host.loop, fd);
}

void tiers_configure(struct tiers *tiers, const struct config *file,
		     struct timesync_config *settings)
{
	const struct followers_host host = {
		.ctx = tiers,
		.clock = own_clock,
		.guarantee = own_guarantee,
		.timeline = own_timeline,
		.stance = own_stance,
		.lacks_utc = &tiers->host.fallback->lost,
		.offer = own_offer,
		.read_for = read_for,
		.describe = describe,
		.send = send_packet,
	};
	bool serves = !file->is_client ||
		      config_client_named(file, file->self)->time_port != 0;
	struct config *config;

	tiers->file = file;
	config = copy_file(tiers);
	tiers->follows = config->is_client;
	tiers->timeout_ns = config->time_sync.timeout_ns;
	memcpy(tiers->site, config->time_sync.site, sizeof(tiers->site));
	tiers->site_tag = tierpacket_tag(config->cluster_id, tiers->site);
	survey_end(tiers->survey);
	if (tiers->follows)
		learner_configure(&tiers->learner, tiers->sources, config);
	sources_configure(tiers->sources, config);
	learner_add_addresses(&tiers->learner);
	if (serves && tiers->followers == NULL)
		tiers->followers = followers_new(tiers->host.key, &host);
	if (tiers->followers != NULL)
		admit(tiers, config);
	else if (serves)
		log_error("cannot serve followers: out of memory");
	if (tiers->follows)
		list_candidates(tiers, settings);
}

struct tiers *tiers_new(const struct tiers_host *host)
{
	struct tiers *tiers = calloc(1, sizeof(*tiers));
	const struct sources_host sources = {
		.ctx = tiers,
		.describe = describe,
		.send = send_packet,
		.reader_s = reader_s,
		.refined = on_refined,
		.heard = on_heard,
		.missed = on_missed,
		.nudged = on_nudged,
		.listed = on_listed,
		.hinted = on_hinted,
		.fetched = on_fetched,
	};
	const struct peers_guest guest = {tiers, on_arrived, on_departed};

	if (tiers != NULL)
		tiers->sources = sources_new(host->loop, host->key, &sources);
	if (tiers != NULL && tiers->sources != NULL)
		tiers->survey = survey_new(tiers->sources);
	if (tiers == NULL || tiers->survey == NULL) {
		log_error("tiers: out of memory");
		tiers_free(tiers);
		return NULL;
	}
	tiers->host = *host;
	tiers->feed = (struct rollfeed){.changed = on_roll, .ctx = tiers};
	follower_init(&tiers->follower, host->seed);
	peers_share(host->peers, &guest);
	return tiers;
}

void tiers_free(struct tiers *tiers)
{
	if (tiers == NULL)
		return;
	rollfeed_fini(&tiers->feed);
	followers_free(tiers->followers);
	survey_free(tiers->survey);
	sources_free(tiers->sources);
	free(tiers);
}
