/* Prints the tables of "raftfs clock", and its JSON. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "client/cli/clock/clock.h"
#include "common/epoch.h"
#include "common/units.h"
#include "health/known.h"
#include "shm/clockpage.h"

/* The meaning of each part of the bound, and how to reduce it. */
static const struct {
	const char *name, *meaning;
} parts[] = {
	{"delay", "half the round trip; a nearer source reduces it"},
	{"dispersion", "the source's own bound, and the precision of readings"},
	{"drift", "age of the measurement; with a smaller target_bound it is "
		  "polled more often"},
	{"unslewed", "the clock is still being corrected; this ends by itself"},
};

#define PART_COUNT (sizeof(parts) / sizeof(parts[0]))

static void sizes_of(const DistributedFs__TimesyncStatus *clock,
		     int64_t ns[PART_COUNT])
{
	ns[0] = clock->part_delay_ns;
	ns[1] = clock->part_dispersion_ns;
	ns[2] = clock->part_drift_ns;
	ns[3] = clock->part_unslewed_ns;
}

static size_t largest(const int64_t ns[PART_COUNT])
{
	size_t most = 0;

	for (size_t i = 1; i < PART_COUNT; i++)
		if (ns[i] > ns[most])
			most = i;
	return most;
}

const char *clock_dominant(const DistributedFs__TimesyncStatus *clock,
			   int64_t *part_ns)
{
	int64_t ns[PART_COUNT];

	sizes_of(clock, ns);
	*part_ns = ns[largest(ns)];
	return *part_ns > 0 ? parts[largest(ns)].name : "-";
}

const char *clock_signed(int64_t ns, char text[32])
{
	char plain[24];

	units_format_duration(ns, plain, sizeof(plain));
	snprintf(text, 32, "%s%s", ns > 0 ? "+" : "", plain);
	return text;
}

const char *clock_ppm(bool is_known, int32_t ppb, char text[24])
{
	if (!is_known)
		return "-";
	snprintf(text, 24, "%+.3f", ppb / 1e3);
	return text;
}

int clock_epoch_width(uint64_t epoch)
{
	char text[EPOCH_NAME_BYTES];

	return MAX((int)strlen(epoch_name(epoch, text)), 6);
}

char clock_mark(const DistributedFs__TimesyncStatus *clock,
		const DistributedFs__TimesyncPeer *peer)
{
	if (peer->truechimer)
		return peer->node == clock->leader ? '*' : '+';
	if (peer->falseticker)
		return 'x';
	return peer->chosen ? '?' : '-';
}

static const char *age_of(const DistributedFs__TimesyncPeer *peer,
			  char text[24])
{
	if (peer->age_ns < 0)
		return "-";
	return units_format_duration(peer->age_ns, text, 24);
}

static const char *offset_of(const DistributedFs__TimesyncPeer *peer,
			     char text[32])
{
	return peer->claims ? clock_signed(peer->offset_ns, text) : "-";
}

/* Formats the peer's delay or jitter. */
static const char *measured(const DistributedFs__TimesyncPeer *peer, int64_t ns,
			    char text[24])
{
	return known_delay(peer) ? units_format_duration(ns, text, 24) : "-";
}

static const char *epoch_of(const DistributedFs__TimesyncStatus *clock,
			    char text[EPOCH_NAME_BYTES])
{
	return clock->epoch != 0 ? epoch_name(clock->epoch, text) : "-";
}

/* Why it has no vote; or, where it has one, why its way is not trusted. */
static const char *remark(const DistributedFs__TimesyncPeer *peer,
			  char text[96])
{
	char tcp[24], doubt[24];

	if (peer->why[0] != '\0' || !peer->doubtful)
		return peer->why;
	units_format_duration(peer->tcp_rtt_ns, tcp, sizeof(tcp));
	units_format_duration(peer->doubt_ns, doubt, sizeof(doubt));
	if (peer->doubt_ns > 0)
		snprintf(text, 96, "way in doubt: TCP takes %s; +- %s", tcp,
			 doubt);
	else
		snprintf(text, 96, "way in doubt: TCP takes %s; does not steer",
			 tcp);
	return text;
}

/* NULL: none is announced. */
static const char *leap_of(const DistributedFs__TimesyncStatus *clock)
{
	if (strcmp(clock->leap, "insert") == 0)
		return "a leap second will be inserted at midnight UTC";
	if (strcmp(clock->leap, "delete") == 0)
		return "a leap second will be deleted at midnight UTC";
	return NULL;
}

/* Prints one line after `label`, or nothing without an external reference. */
static void print_utc(const char *label,
		      const DistributedFs__TimesyncStatus *clock)
{
	char bound[24];

	if (clock->utc_quality[0] == '\0')
		return;
	printf("%s%s", label, clock->utc_quality);
	if (clock->utc_bound_ns >= 0)
		printf(" +- %s", units_format_duration(clock->utc_bound_ns,
						       bound, sizeof(bound)));
	if (clock->utc_sources > 0)
		printf(", references that agree: %" PRIu32, clock->utc_sources);
	if (clock->utc_why[0] != '\0' &&
	    strcmp(clock->utc_why, clock->why) != 0)
		printf(": %s", clock->utc_why);
	printf("\n");
}

static void print_timeline(const DistributedFs__TimesyncStatus *clock)
{
	char bound[24];

	if (clock->timeline_quality[0] == '\0')
		return;
	printf("  timeline      %s", clock->timeline_quality);
	if (clock->timeline_ns != 0)
		printf(" +- %s", units_format_duration(clock->timeline_bound_ns,
						       bound, sizeof(bound)));
	printf("\n");
}

/* -- overview ------------------------------------------------------------ */

/* The offset from the raw clock is for programs; people compare with the time
 * of day. It was read over a socket: good to a fraction of a millisecond. */
static void print_clock(const char *name,
			const DistributedFs__TimesyncStatus *clock,
			int64_t wall_ns, int epoch_width)
{
	char offset[32] = "-", bound[24] = "-", dominant[48] = "-";
	char part[24], age[24], drift[24], epoch[EPOCH_NAME_BYTES];
	int64_t part_ns;
	const char *part_name = clock_dominant(clock, &part_ns);

	if (clock->cluster_ns != 0)
		clock_signed(clock->cluster_ns - wall_ns, offset);
	if (known_bound(clock)) {
		units_format_duration(clock->bound_ns, bound, sizeof(bound));
		snprintf(dominant, sizeof(dominant), "%s %s", part_name,
			 units_format_duration(part_ns, part, sizeof(part)));
	}
	printf("%-8s %-9s %*s %12s %12s  %-22s %9s %10s\n", name,
	       clock->quality, epoch_width, epoch_of(clock, epoch), offset,
	       bound, dominant,
	       clock_ppm(clock->cluster_ns != 0, clock->drift_ppb, drift),
	       units_format_duration(clock->age_ns, age, sizeof(age)));
	if (clock->why[0] != '\0')
		printf("         %s\n", clock->why);
	print_utc("         UTC: ", clock);
	if (leap_of(clock) != NULL)
		printf("         %s\n", leap_of(clock));
	if (clock->steer_fault[0] != '\0')
		printf("         the host's clock is not kept: %s\n",
		       clock->steer_fault);
}

static void print_peer(const char *name,
		       const DistributedFs__TimesyncPeer *peer)
{
	char offset[32], delay[24], jitter[24], age[24];

	printf("%-8s %-8s   %03o %12s %12s %12s %10s  %s\n", name, peer->name,
	       peer->reach & 0377, offset_of(peer, offset),
	       measured(peer, peer->delay_ns, delay),
	       measured(peer, peer->jitter_ns, jitter), age_of(peer, age),
	       peer->why);
}

static int widest_epoch(const struct collect_nodes *nodes)
{
	int width = clock_epoch_width(0);

	for (size_t i = 0; i < nodes->count; i++) {
		const DistributedFs__TimesyncStatus *clock =
			collect_clock(&nodes->node[i]);

		if (clock != NULL)
			width = MAX(width, clock_epoch_width(clock->epoch));
	}
	return width;
}

void clock_show_overview(const struct collect_nodes *nodes)
{
	const int epoch_width = widest_epoch(nodes);

	printf("%-8s %-9s %*s %12s %12s  %-22s %9s %10s\n", "node", "quality",
	       epoch_width, "epoch", "to wall", "bound +-", "dominant part",
	       "drift ppm", "age");
	for (size_t i = 0; i < nodes->count; i++) {
		const char *name = collect_name(&nodes->node[i]);

		if (collect_clock(&nodes->node[i]) != NULL)
			print_clock(name, collect_clock(&nodes->node[i]),
				    nodes->node[i].timesync_wall_ns,
				    epoch_width);
		else
			printf("%-8s timesyncd does not answer\n", name);
	}
	printf("\n%-8s %-8s %5s %12s %12s %12s %10s  %s\n", "node", "peer",
	       "reach", "offset", "delay", "jitter", "age", "why");
	for (size_t i = 0; i < nodes->count; i++) {
		const DistributedFs__TimesyncStatus *clock =
			collect_clock(&nodes->node[i]);

		for (size_t p = 0; clock != NULL && p < clock->n_peers; p++)
			print_peer(collect_name(&nodes->node[i]),
				   clock->peers[p]);
	}
}

/* -- tracking ------------------------------------------------------------ */

static void print_bound(const DistributedFs__TimesyncStatus *clock)
{
	int64_t ns[PART_COUNT];
	char text[24];

	sizes_of(clock, ns);
	if (!known_bound(clock)) {
		printf("  bound         none%s\n",
		       clock->utc_quality[0] != '\0' ? " to UTC" : "");
		return;
	}
	printf("  bound         %s, growing by %.1f ppm; of it:\n",
	       units_format_duration(clock->bound_ns, text, sizeof(text)),
	       (double)clock->growth_ppb / 1e3);
	for (size_t i = 0; i < PART_COUNT; i++)
		printf("    %-10s  %12s  %s\n", parts[i].name,
		       units_format_duration(ns[i], text, sizeof(text)),
		       i == largest(ns) && ns[i] > 0 ? parts[i].meaning : "");
}

/* The mean cost of keeping time since timesyncd started. */
static void print_cost(const DistributedFs__TimesyncStatus *clock)
{
	double up_s = (double)clock->uptime_ns / 1e9;

	if (up_s <= 0)
		return;
	printf("  cost          %.2f packets/s sent, %.3f %% of a CPU\n",
	       (double)clock->packets_out / up_s,
	       (double)clock->cpu_ns / 1e7 / up_s);
}

static void print_host_clock(const DistributedFs__TimesyncStatus *clock)
{
	char text[32];

	if (clock->steer_fault[0] != '\0')
		printf("  host's clock  not kept: %s\n", clock->steer_fault);
	else if (clock->steers)
		printf("  host's clock  steered, off by %s; TAI offset %" PRIu32
		       " s\n",
		       clock_signed(clock->host_offset_ns, text),
		       clock->tai_offset_s);
}

/* A follower's leader is its best source, which may be a relay. */
static void print_leader(const DistributedFs__TimesyncStatus *clock)
{
	if (clock->leader == 0)
		return;
	for (size_t i = 0; clock->tier > 1 && i < clock->n_peers; i++)
		if (clock->peers[i]->node == clock->leader) {
			printf(", led by %s", clock->peers[i]->name);
			return;
		}
	printf(", led by node %" PRIu32, clock->leader);
}

static void print_tracking(const struct collect_node *node)
{
	const DistributedFs__TimesyncStatus *clock = collect_clock(node);
	char text[32], most[24];

	printf("%s\n", collect_name(node));
	if (clock == NULL) {
		printf("  timesyncd does not answer\n");
		return;
	}
	printf("  quality       %s%s%s\n", clock->quality,
	       clock->why[0] != '\0' ? ": " : "", clock->why);
	print_utc("  UTC           ", clock);
	print_timeline(clock);
	printf("  epoch         %s", epoch_of(clock, text));
	print_leader(clock);
	if (clock->stratum != 0)
		printf(", stratum %" PRIu32, clock->stratum);
	printf("\n");
	if (clock->cluster_ns != 0)
		printf("  to wall       %s\n",
		       clock_signed(clock->cluster_ns - node->timesync_wall_ns,
				    text));
	if (leap_of(clock) != NULL)
		printf("  leap          %s\n", leap_of(clock));
	print_host_clock(clock);
	print_bound(clock);
	if (clock->cluster_ns != 0)
		printf("  drift         %+.3f ppm\n",
		       (double)clock->drift_ppb / 1e3);
	printf("  published     %s ago\n",
	       units_format_duration(clock->age_ns, text, sizeof(text)));
	printf("  poll          every %s\n",
	       units_format_duration(clock->poll_ns, text, sizeof(text)));
	printf("  corrections   %s in the last hour, of %s at most",
	       units_format_duration(clock->corrected_ns, text, sizeof(text)),
	       units_format_duration(clock->max_correction_ns, most,
				     sizeof(most)));
	if (clock->corrections_held > 0)
		printf("; %" PRIu64 " cut short", clock->corrections_held);
	printf("\n  disruptions   %" PRIu32 " since timesyncd started; page's "
	       "count %" PRIu32 "\n",
	       clock->disruptions % (1u << CLOCKPAGE_DISRUPTIONS_BITS),
	       clock->disruptions);
	printf("  packets       %" PRIu64 " in, %" PRIu64 " out, %s stamps; "
	       "refused: %" PRIu64 " by MAC, %" PRIu64 " replayed, %" PRIu64
	       " too many, %" PRIu64 " others\n",
	       clock->packets_in, clock->packets_out, clock->timestamping,
	       clock->refused_mac, clock->refused_replay, clock->refused_rate,
	       clock->refused_other);
	printf("  path check    %s\n",
	       clock->probed ? "by TCP's round trips" : "off: no probe of TCP");
	print_cost(clock);
}

void clock_show_tracking(const struct collect_nodes *nodes)
{
	for (size_t i = 0; i < nodes->count; i++)
		print_tracking(&nodes->node[i]);
}

/* -- one row a source ---------------------------------------------------- */

typedef void print_row(const char *name,
		       const DistributedFs__TimesyncStatus *clock,
		       const DistributedFs__TimesyncPeer *peer);

static void each_source(const struct collect_nodes *nodes, print_row *print)
{
	for (size_t i = 0; i < nodes->count; i++) {
		const DistributedFs__TimesyncStatus *clock =
			collect_clock(&nodes->node[i]);

		if (clock == NULL)
			printf("  %-8s timesyncd does not answer\n",
			       collect_name(&nodes->node[i]));
		for (size_t p = 0; clock != NULL && p < clock->n_peers; p++)
			print(collect_name(&nodes->node[i]), clock,
			      clock->peers[p]);
	}
}

static void print_source(const char *name,
			 const DistributedFs__TimesyncStatus *clock,
			 const DistributedFs__TimesyncPeer *peer)
{
	char offset[32], delay[24], age[24], doubt[96];
	const char *text = remark(peer, doubt);

	printf("%c %-8s %-8s %03o %10s %12s %12s  ", clock_mark(clock, peer),
	       name, peer->name, peer->reach & 0377, age_of(peer, age),
	       offset_of(peer, offset), measured(peer, peer->delay_ns, delay));
	/* The members of a pool have one name. */
	if (peer->server_address[0] != '\0')
		printf("%s at %s%s",
		       strcmp(peer->authentication, "NTS") == 0 ? "NTS"
								: "plain NTP",
		       peer->server_address, text[0] != '\0' ? ": " : "");
	puts(text);
}

void clock_show_sources(const struct collect_nodes *nodes)
{
	printf("  %-8s %-8s %3s %10s %12s %12s  %s\n", "node", "source", "rch",
	       "age", "offset", "delay", "remark");
	each_source(nodes, print_source);
}

static void print_statistics(const char *name,
			     const DistributedFs__TimesyncStatus *clock,
			     const DistributedFs__TimesyncPeer *peer)
{
	char jitter[24], span[24], tcp[24], drift[24], skew[24] = "-";

	if (peer->points > 1)
		snprintf(skew, sizeof(skew), "%.3f", peer->skew_ppb / 1e3);
	printf("%c %-8s %-8s %4" PRIu32 " %10s %10s %8s %10s %8" PRIu64
	       " %8" PRIu64 " %8" PRIu64 " %8" PRIu64 " %8" PRIu64 " %8" PRIu64
	       " %10s\n",
	       clock_mark(clock, peer), name, peer->name, peer->points,
	       units_format_duration(peer->span_ns, span, sizeof(span)),
	       clock_ppm(known_drift(peer), peer->drift_ppb, drift), skew,
	       measured(peer, peer->jitter_ns, jitter), peer->asked,
	       peer->answered, peer->timeouts, peer->rejected, peer->withheld,
	       peer->doubted,
	       peer->tcp_rtt_ns > 0 ? units_format_duration(peer->tcp_rtt_ns,
							    tcp, sizeof(tcp))
				    : "-");
}

void clock_show_sourcestats(const struct collect_nodes *nodes)
{
	printf("  %-8s %-8s %4s %10s %10s %8s %10s %8s %8s %8s %8s %8s %8s "
	       "%10s\n",
	       "node", "source", "pts", "span", "drift ppm", "skew ppm",
	       "jitter", "asked", "answered", "timeouts", "refused", "slow",
	       "doubted", "tcp rtt");
	each_source(nodes, print_statistics);
}

static void print_selection(const char *name,
			    const DistributedFs__TimesyncStatus *clock,
			    const DistributedFs__TimesyncPeer *peer)
{
	static const struct {
		char mark;
		const char *text;
	} votes[] = {
		{'*', "yes: the leader"},
		{'+', "yes: agrees"},
		{'x', "against"},
		{'-', "not asked now"},
		{'?', "none"},
	};
	const char *vote = "";
	char low[32] = "-", high[32] = "-", age[24], doubt[96];

	for (size_t i = 0; i < sizeof(votes) / sizeof(votes[0]); i++)
		if (votes[i].mark == clock_mark(clock, peer))
			vote = votes[i].text;
	if (peer->claims) {
		clock_signed(peer->claim_low_ns, low);
		clock_signed(peer->claim_high_ns, high);
	}
	printf("%c %-8s %-8s %-25s %12s %12s %10s  %s\n",
	       clock_mark(clock, peer), name, peer->name, vote, low, high,
	       age_of(peer, age), remark(peer, doubt));
}

void clock_show_selectdata(const struct collect_nodes *nodes)
{
	printf("  %-8s %-8s %-25s %12s %12s %10s  %s\n", "node", "source",
	       "vote", "at least", "at most", "age", "why");
	each_source(nodes, print_selection);
}

void clock_print_json(const struct collect_nodes *nodes)
{
	struct json json;

	json_init(&json, stdout);
	json_open(&json, NULL, '{');
	json_int(&json, "version", 1);
	json_open(&json, "nodes", '[');
	for (size_t i = 0; i < nodes->count; i++) {
		json_open(&json, NULL, '{');
		json_text(&json, "name", collect_name(&nodes->node[i]));
		known_clock_json(&json, "clock",
				 collect_clock(&nodes->node[i]));
		json_close(&json, '}');
	}
	json_close(&json, ']');
	json_close(&json, '}');
}
