/* The checks of oracle.h. */
#include "tests/sim/clock/oracle.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

/* A date that is saved now and then may be this old. */
#define UNSAVED_NS (3600 * NS_PER_SEC)
/* A follower learns this late that its sources have stopped serving. */
#define HEARSAY_NS (70 * NS_PER_SEC)
#define LAG_NS	   (5 * NS_PER_SEC)
/* A clock that is slewed at least this fast is under repair. */
#define REPAIR_PPB 10000000

static double seconds(int64_t ns)
{
	return (double)ns / 1e9;
}

void oracle_fail(struct oracle *oracle, const char *format, ...)
{
	va_list arguments;

	if (oracle->failure[0] != '\0')
		return;
	va_start(arguments, format);
	vsnprintf(oracle->failure, sizeof(oracle->failure), format, arguments);
	va_end(arguments);
	site_trace(oracle->site, "FAILED: %s", oracle->failure);
}

bool oracle_is_right(const struct oracle *oracle, int64_t off_ns)
{
	return llabs(off_ns - oracle->right_ns) < ORACLE_SAME_NS;
}

static struct interval page_time(const struct site_host *host)
{
	const struct clock_sample page = site_page(host);

	return clock_sample_at(&page, host->raw_ns);
}

static bool serves(struct site_host *host)
{
	return host->daemon != NULL &&
	       site_serve(host).leap != NTP_LEAP_UNKNOWN;
}

/* -- bounds ---------------------------------------------------------------- */

/* The page of the node that carries this epoch. Empty: none shows it. */
static struct interval own_time(const struct site *site, uint64_t epoch)
{
	for (uint32_t i = 0; i < site->node_count; i++) {
		const struct site_host *host = &site->hosts[i];

		if (host->daemon != NULL &&
		    timesync_clock(host->daemon->timeline)->stratum == 1 &&
		    site_page(host).epoch == epoch)
			return page_time(host);
	}
	return (struct interval){1, 0};
}

static void check_bound(struct oracle *oracle, const struct site_host *host,
			const char *face, struct interval said,
			struct interval truth)
{
	if (!interval_is_empty(said) && !interval_is_empty(truth) &&
	    interval_is_empty(interval_intersect(said, truth)))
		oracle_fail(oracle,
			    "bounds: the %s of %s is %+.6f s off, +- %.6f s",
			    face, site_name(host),
			    seconds(said.low_ns / 2 + said.high_ns / 2 -
				    truth.low_ns),
			    seconds(said.high_ns - said.low_ns) / 2);
}

static struct interval around(int64_t ns, int64_t error_ns)
{
	return interval_widen((struct interval){ns, ns}, error_ns);
}

static void check_host_bounds(struct oracle *oracle, struct site_host *host)
{
	const struct site *site = oracle->site;
	const struct clock_sample page = site_page(host);
	const struct ntp_packet answer = site_serve(host);
	const bool is_client = host->index == SITE_CLIENT;
	const struct interval utc = around(site->utc_ns, 0);
	const struct interval shown = page.epoch == CLOCKPAGE_UTC_EPOCH ? utc
				      : is_client ? (struct interval){1, 0}
						  : own_time(site, page.epoch);
	/* The kernel and NTP state no epoch. */
	const struct interval meant =
		site->has_server || is_client ? utc : shown;

	/* A client must refuse a stand-in, or its own bounds miss. */
	if (answer.leap != NTP_LEAP_UNKNOWN &&
	    !(host->policy.serve_local && answer.refid == NTP_REFID_LOCAL))
		check_bound(oracle, host, "NTP answer",
			    around(ntp_unix_ns(answer.transmit),
				   ntp_proven_ns(&answer)),
			    meant);
	if (site->server_ahead_ns != 0)
		return;
	check_bound(oracle, host, "page", clock_sample_at(&page, host->raw_ns),
		    shown);
	check_bound(oracle, host, "page's UTC",
		    clock_sample_utc_at(&page, host->raw_ns), utc);
	if (!(host->kernel.status & STA_UNSYNC))
		check_bound(oracle, host, "kernel",
			    around(host->wall_ns,
				   host->kernel.maxerror * NS_PER_US),
			    meant);
}

void oracle_check_bounds(struct oracle *oracle)
{
	for (uint32_t i = 0; i < SITE_HOSTS; i++)
		if (oracle->site->hosts[i].daemon != NULL)
			check_host_bounds(oracle, &oracle->site->hosts[i]);
}

/* -- the past -------------------------------------------------------------- */

static bool is_past(const struct oracle *oracle, int64_t date_ns)
{
	return date_ns < oracle->past_ns - ORACLE_SAME_NS;
}

/* Sessions, undo points and the window age by the stamps. */
static void check_age(struct oracle *oracle, int64_t stamp_ns)
{
	const int64_t run_ns = oracle->site->run_ns;

	if (oracle->first_stamp_ns == 0)
		oracle->first_stamp_ns = stamp_ns;
	const int64_t aged_ns = stamp_ns - oracle->first_stamp_ns;

	if (aged_ns > run_ns + run_ns / 1000 + ORACLE_SAME_NS)
		oracle_fail(oracle,
			    "aged: the log has aged by %.0f s in %.0f s",
			    seconds(aged_ns), seconds(run_ns));
}

/* Evidence vouches for a date within EVIDENCE_FAR_NS. */
static void check_guess(struct oracle *oracle, const struct site_host *host,
			const char *deed, int64_t date_ns)
{
	const int64_t off_ns =
		date_ns - oracle->site->utc_ns - oracle->right_ns;

	if (oracle->wrong_are_few &&
	    llabs(off_ns) > EVIDENCE_FAR_NS + ORACLE_SAME_NS)
		oracle_fail(oracle, "guess: %s %s a date that is %+.0f s off",
			    site_name(host), deed, seconds(off_ns));
}

void oracle_dated(struct oracle *oracle, int64_t stamp_ns, int64_t file_ns)
{
	const int64_t utc_ns = oracle->site->utc_ns;
	const int64_t ahead_ns = utc_ns + oracle->right_ns + ORACLE_SAME_NS;

	check_age(oracle, stamp_ns);
	if (is_past(oracle, file_ns) ||
	    (file_ns < oracle->file_ns && oracle->file_ns < ahead_ns &&
	     oracle->file_off_ns < oracle->right_ns + ORACLE_SAME_NS))
		oracle_fail(oracle,
			    "past: a file is dated %.3f s before an older one",
			    seconds(oracle->file_ns - file_ns));
	oracle->file_ns = file_ns;
	oracle->file_off_ns = file_ns - utc_ns;
	if (file_ns < ahead_ns)
		oracle->past_ns = MAX(oracle->past_ns, file_ns);
}

void oracle_stepped(struct oracle *oracle, const struct site_host *host,
		    int64_t by_ns)
{
	if (oracle->most_are_right && host->index < SITE_NODES &&
	    oracle_is_right(oracle, oracle_off_ns(host) - by_ns) &&
	    !oracle_is_right(oracle, oracle_off_ns(host)))
		oracle_fail(oracle, "kept: %s is stepped by %+.3f s",
			    site_name(host), seconds(by_ns));
	/* At the boot, a clock is raised to its own saved date. */
	if (host->daemon != NULL && host->daemon->steer.sysclock.steering)
		check_guess(oracle, host, "is stepped to", host->wall_ns);
	if (by_ns < 0 && is_past(oracle, host->wall_ns))
		oracle_fail(oracle, "past: %s is stepped to %.3f s before it",
			    site_name(host),
			    seconds(oracle->past_ns - host->wall_ns));
}

void oracle_booted(struct oracle *oracle, const struct site_host *host)
{
	struct oracle_host *known = &oracle->hosts[host->index];

	if (host->policy.steers && host->policy.step_limit != 0 &&
	    host->wall_ns < known->kept_ns - UNSAVED_NS)
		oracle_fail(oracle, "saved: %s begins %.0f s before its date",
			    site_name(host),
			    seconds(known->kept_ns - host->wall_ns));
	known->was_set = false;
	if (host->index == SITE_FOLLOWER)
		oracle->follower_off_ns = oracle_off_ns(host);
}

void oracle_was_set(struct oracle *oracle, const struct site_host *host)
{
	oracle->hosts[host->index].was_set =
		!oracle_is_right(oracle, oracle_off_ns(host));
	if (host->index == SITE_FOLLOWER)
		oracle->follower_off_ns = oracle_off_ns(host);
}

void oracle_redate(struct oracle *oracle, int64_t right_ns)
{
	const int64_t date_ns = oracle->site->utc_ns + right_ns;

	oracle->right_ns = right_ns;
	oracle->most_are_right = false;
	oracle->past_ns = MIN(oracle->past_ns, date_ns);
	for (uint32_t i = 0; i < SITE_HOSTS; i++)
		oracle->hosts[i].kept_ns =
			MIN(oracle->hosts[i].kept_ns, date_ns);
}

/* A mesh has no log. Its past is the date that all nodes have saved. */
void oracle_settled(struct oracle *oracle)
{
	const struct site *site = oracle->site;
	int64_t least_ns = INT64_MAX;

	for (uint32_t i = 0; i < SITE_HOSTS; i++) {
		const struct site_host *host = &site->hosts[i];

		if (host->daemon != NULL && host->policy.steers &&
		    oracle_is_right(oracle, oracle_off_ns(host)) &&
		    serves(&oracle->site->hosts[i]))
			oracle->hosts[i].kept_ns = host->wall_ns;
		if (i < site->node_count)
			least_ns = MIN(least_ns, oracle->hosts[i].kept_ns);
	}
	oracle->most_are_right = true;
	if (site->is_mesh)
		oracle->past_ns = MAX(oracle->past_ns, least_ns - UNSAVED_NS);
}

static void check_follower(struct oracle *oracle)
{
	struct site *site = oracle->site;
	const struct site_host *follower = &site->hosts[SITE_FOLLOWER];

	oracle->serving_count = 0;
	for (uint32_t i = 0; i < site->node_count; i++)
		oracle->serving_count += serves(&site->hosts[i]);
	if (oracle->serving_count > 0)
		oracle->served_ns = site->utc_ns;
	if (follower->daemon == NULL)
		return;
	const int64_t moved_ns =
		oracle_off_ns(follower) - oracle->follower_off_ns;

	if (site->utc_ns - oracle->served_ns < HEARSAY_NS)
		oracle->follower_off_ns += moved_ns;
	else if (llabs(moved_ns) > ORACLE_SAME_NS)
		oracle_fail(oracle,
			    "served: the follower has moved by %+.3f s to a "
			    "time that no node serves",
			    seconds(moved_ns));
}

/* Pages learn a little later of a step forward. */
static int64_t known_past_ns(struct oracle *oracle)
{
	const int64_t age_ns = oracle->site->utc_ns - oracle->lagged_ns;

	if (age_ns >= LAG_NS) {
		oracle->lagging_ns[1] = age_ns >= 2 * LAG_NS
						? oracle->past_ns
						: oracle->lagging_ns[0];
		oracle->lagging_ns[0] = oracle->past_ns;
		oracle->lagged_ns = oracle->site->utc_ns;
	}
	return MIN(oracle->past_ns,
		   MIN(oracle->lagging_ns[0], oracle->lagging_ns[1]));
}

void oracle_check_dates(struct oracle *oracle)
{
	const int64_t past_ns = known_past_ns(oracle);

	check_follower(oracle);
	for (uint32_t i = 0; i < SITE_HOSTS; i++) {
		struct site_host *host = &oracle->site->hosts[i];

		if (host->daemon == NULL)
			continue;
		const struct interval time = page_time(host);

		if (serves(host))
			check_guess(oracle, host, "serves",
				    ntp_unix_ns(site_serve(host).transmit));
		if (!interval_is_empty(time) &&
		    site_page(host).quality == CLOCK_SYNCED)
			check_guess(oracle, host, "shows", time.low_ns);
		if (!interval_is_empty(time) &&
		    time.high_ns < past_ns - ORACLE_SAME_NS)
			oracle_fail(oracle,
				    "past: the page of %s is %.3f s before it",
				    site_name(host),
				    seconds(past_ns - time.high_ns));
	}
}

/* -- the right date -------------------------------------------------------- */

/* step_limit may forbid the step of a clock that somebody has set. */
static bool is_under_repair(const struct oracle *oracle,
			    const struct site_host *host)
{
	return oracle->hosts[host->index].was_set &&
	       (oracle_off_ns(host) > oracle->right_ns
			? -host->rate_ppb
			: host->rate_ppb) >= REPAIR_PPB;
}

/* A follower has no time while most of its sources serve none. */
static bool must_be_steered(const struct oracle *oracle,
			    const struct site_host *host)
{
	return host->policy.steers && !is_under_repair(oracle, host) &&
	       (host->index != SITE_FOLLOWER ||
		oracle->serving_count > oracle->site->node_count / 2);
}

static const char *say_wrong(const struct oracle *oracle, const char *thing,
			     const char *name, int64_t off_ns)
{
	static char text[80];

	snprintf(text, sizeof(text), "%s%s is %+.3f s off", thing, name,
		 seconds(off_ns - oracle->right_ns));
	return text;
}

void oracle_check_pages(struct oracle *oracle)
{
	for (uint32_t i = 0; i < oracle->site->node_count; i++) {
		const struct site_host *host = &oracle->site->hosts[i];
		const struct interval time = page_time(host);

		if (!interval_is_empty(time) &&
		    !oracle_is_right(oracle, time.low_ns - host->site->utc_ns))
			oracle_fail(oracle, "right: %s begins at a wrong date",
				    site_name(host));
	}
}

const char *oracle_wrong(const struct oracle *oracle)
{
	const struct site *site = oracle->site;

	if (!site->is_mesh && !oracle_is_right(oracle, oracle->file_off_ns))
		return say_wrong(oracle, "the newest file", "",
				 oracle->file_off_ns);
	for (uint32_t i = 0; i < SITE_HOSTS; i++) {
		const struct site_host *host = &site->hosts[i];

		if (host->daemon == NULL)
			continue;
		const struct interval time = page_time(host);

		if (interval_is_empty(time))
			return "a page has no time";
		if (!oracle_is_right(oracle, time.low_ns - site->utc_ns))
			return say_wrong(oracle, "the page of ",
					 site_name(host),
					 time.low_ns - site->utc_ns);
		if (must_be_steered(oracle, host) &&
		    !oracle_is_right(oracle, oracle_off_ns(host)))
			return say_wrong(oracle, "the clock of ",
					 site_name(host), oracle_off_ns(host));
	}
	return NULL;
}
