/* Drives the cores of each host as timesyncd/step.c does. A request arrives at
 * once, so the whole round trip is the worst asymmetry. */
#include "tests/sim/clock/site.h"

#include <sys/param.h>

#include "common/check.h"
#include "tests/sim/clock/sim.h"
#include "timesyncd/core/reference.h"

#define SERVER_ID REFERENCE_SERVER_ID(1)
#define LAN_NS	  (100 * NS_PER_US)
#define LOOK_NS	  (250 * NS_PER_MS)

struct ntp_packet site_serve(const struct site_host *host)
{
	const struct aim_server server = {
		.wall_offset_ns = host->wall_ns - host->raw_ns,
		.refuses = host->sysclock.too_far,
		.local = host->policy.serve_local,
	};
	const struct timesync_clock clock =
		aim_served(&host->aim, &host->fallback, &server);
	const struct ntp_identity identity = {.stratum = 2, .precision = -20};
	struct ntp_packet question, answer;

	ntp_question(0, &question);
	CHECK(ntp_answer(&question, &clock, &identity, host->raw_ns,
			 host->raw_ns, host->wall_ns, &answer));
	return answer;
}

static bool ask_server(struct site *site, struct site_host *host,
		       struct site_answer *answer)
{
	const uint64_t stamp = ntp_stamp(site->utc_ns + site->server_ahead_ns);
	struct timesync_exchange *reply = &answer->event.reply;
	struct ntp_packet packet = {.version = 4,
				    .mode = NTP_MODE_SERVER,
				    .stratum = 1,
				    .precision = -20,
				    .receive = stamp,
				    .transmit = stamp};

	if (host == &site->hosts[SITE_CLIENT])
		packet = site_serve(&site->hosts[0]);
	else if (site->silent)
		return false;
	else
		answer->due_ns += site->uplink_ns;
	upstream_rebase(&host->upstream,
			ntp_unix_ns(packet.receive) - host->raw_ns);
	if (ntp_take(&packet, 0, host->upstream.base_ns, reply) != NTP_TAKEN)
		return false;
	reply->server_boot = host->upstream.bases;
	return true;
}

static bool ask_node(const struct site_host *node, struct site_answer *answer)
{
	struct timesync_exchange *reply = &answer->event.reply;

	if (node->layers.timeline == NULL)
		return false;
	reply->t2_ns = reply->t3_ns = node->raw_ns;
	reply->server_boot = node->boot;
	if (aim_is_behind(&node->aim, node->raw_ns, node->wall_ns))
		reply->server_hears = TIMESYNC_WALL_LATER;
	reply->server_clock = *timesync_clock(node->layers.timeline);
	if (node->layers.utc != NULL)
		answer->utc = *timesync_clock(node->layers.utc);
	return true;
}

static void ask(struct site *site, struct site_host *host, uint32_t id)
{
	struct site_answer *answer =
		&host->answers[id == SERVER_ID ? SITE_NODES : id - 1];

	*answer = (struct site_answer){
		.due_ns = site->utc_ns + LAN_NS +
			  (int64_t)prng_below(&site->prng, LAN_NS / 10),
		.event = {.type = TIMESYNC_EV_REPLY,
			  .reply = {.peer = id, .t1_ns = host->raw_ns}},
	};
	if (id == SERVER_ID ? ask_server(site, host, answer)
			    : ask_node(&site->hosts[id - 1], answer))
		return;
	answer->event.type = TIMESYNC_EV_TIMEOUT;
	answer->due_ns = site->utc_ns + NS_PER_SEC;
}

static void steer(struct site_host *host)
{
	struct sysclock_orders orders;

	sysclock_follow(&host->sysclock, &host->aim, host->raw_ns,
			host->wall_ns, 0, &orders);
	if (!orders.set)
		return;
	host->kernel = orders;
	host->wall_ns += orders.step_ns;
	host->step_count += orders.step_ns != 0;
}

static void tell(struct site *site, struct site_host *host,
		 struct timesync_event event, const struct timesync_clock *utc)
{
	const struct layers *layers = &host->layers;
	struct timesync_effects effects;

	event.raw_ns = host->raw_ns;
	layers_step(&host->layers, &event, utc, &effects);
	host->deadline_ns = effects.deadline_ns;
	for (uint32_t i = 0; i < effects.ask_count; i++)
		ask(site, host, effects.ask[i]);
	if (!effects.publish)
		return;
	fallback_show(&host->fallback, timesync_clock(layers->timeline),
		      layers_utc(layers), layers_utc_is_stepping(layers),
		      host->raw_ns);
	aim_update(&host->aim, layers, &host->fallback, host->raw_ns);
	steer(host);
}

static struct timesync_config config_of(struct site *site, uint32_t index)
{
	const struct site_policy *policy = &site->hosts[index].policy;
	struct timesync_config config = sim_usual_config();

	config.self = index + 1;
	config.seed = prng_next(&site->prng);
	config.growth_ppb = policy->growth_ppb;
	/* Fewer exchanges make the run quick. */
	config.target_bound_ns = 20 * NS_PER_MS;
	config.utc_never_void = policy->void_after_ns == 0;
	if (policy->void_after_ns != 0)
		config.void_after_ns = policy->void_after_ns;
	for (uint32_t i = 0; index != SITE_CLIENT && i < site->node_count; i++)
		if (i != index)
			config.peers[config.peer_count++] = i + 1;
	if (site_has_reference(site, index)) {
		config.peer_gap_ns[config.peer_count] = REFERENCE_SERVER_GAP_NS;
		config.peers[config.peer_count++] = SERVER_ID;
	}
	return config;
}

void site_boot(struct site *site, uint32_t index, int64_t off_ns)
{
	const struct timesync_config config = config_of(site, index);
	struct site_host *host = &site->hosts[index];
	struct timesync_event epoch = {.type = TIMESYNC_EV_EPOCH,
				       .epoch.epoch = REFERENCE_EPOCH};

	layers_fini(&host->layers);
	*host = (struct site_host){.policy = host->policy,
				   .oscillator_ppb = host->oscillator_ppb,
				   .raw_ns = MAX(host->raw_ns, NS_PER_SEC),
				   .wall_ns = site->utc_ns + off_ns,
				   .boot = host->boot + 1};
	if (index == 0 && host->boot == 1)
		site->timeline_offset_ns = host->wall_ns - host->raw_ns;
	sysclock_init(&host->sysclock, 0, (struct story){0}, &host->kernel);
	host->sysclock.config = host->policy.steering;
	CHECK(layers_init(&host->layers, &config,
			  site_has_reference(site, index),
			  host->raw_ns) == RFS_ERR_OK);
	if (site_has_reference(site, index))
		tell(site, host, epoch, NULL);
	epoch.epoch.epoch = 1;
	epoch.epoch.leader = index == SITE_CLIENT ? config.self : 1;
	epoch.epoch.self = epoch.epoch.leader == config.self;
	epoch.epoch.anchor_raw_ns = host->raw_ns;
	epoch.epoch.anchor_ts_ns =
		index == 0 ? host->raw_ns + site->timeline_offset_ns
			   : host->wall_ns;
	tell(site, host, epoch, NULL);
}

static void pass_time(struct site *site)
{
	int64_t by_ns = LOOK_NS - site->utc_ns % LOOK_NS;

	for (uint32_t i = 0; i < SITE_HOSTS; i++)
		for (uint32_t k = 0; k <= SITE_NODES; k++) {
			const int64_t left_ns =
				site->hosts[i].answers[k].due_ns - site->utc_ns;

			if (left_ns > 0)
				by_ns = MIN(by_ns, left_ns);
		}
	site->utc_ns += by_ns;
	for (uint32_t i = 0; i < SITE_HOSTS; i++) {
		struct site_host *host = &site->hosts[i];
		const int64_t raw_ns =
			by_ns + units_scale_ppb(by_ns, host->oscillator_ppb);

		host->raw_ns += raw_ns;
		host->wall_ns +=
			raw_ns + units_scale_ppb(raw_ns, host->kernel.rate_ppb);
	}
}

static void run_host(struct site *site, struct site_host *host)
{
	for (uint32_t k = 0; k <= SITE_NODES; k++) {
		struct site_answer *answer = &host->answers[k];

		if (answer->due_ns != site->utc_ns)
			continue;
		answer->due_ns = 0;
		answer->event.reply.t4_ns = host->raw_ns;
		tell(site, host, answer->event, &answer->utc);
	}
	if (host->raw_ns >= host->deadline_ns)
		tell(site, host, (struct timesync_event){0}, NULL);
	if (host->sysclock.hurry)
		steer(host);
}

void site_step(struct site *site)
{
	pass_time(site);
	for (uint32_t i = 0; i < SITE_HOSTS; i++)
		if (site->hosts[i].layers.timeline != NULL)
			run_host(site, &site->hosts[i]);
}
