/* Checks the dates in a simulated group of hosts (site.h) as its users could.
 * It looks at the dates of files, and at each host's published clock (its
 * "page"), kernel clock and NTP answers. The test says which date is right. The
 * checks:
 *
 *	bounds  No page, kernel or NTP answer states a bound that misses.
 *	past    No file is dated before an older one, unless that one was ahead
 *		of the right date. No page and no step goes behind past_ns.
 *	kept    No node is stepped from the right date while most clocks are
 *		right.
 *	guess   While wrong clocks are no majority, no host is stepped to a
 *		wrong date, and none serves one as synchronised.
 *	aged    The log's stamps gain no more than the time that nodes have run.
 *	saved   A steered host does not begin behind its date before the boot.
 *	served  A follower's clock moves only while a node serves NTP.
 *	right   See oracle_wrong().
 */
#ifndef RAFTFS_TESTS_SIM_CLOCK_ORACLE_H
#define RAFTFS_TESTS_SIM_CLOCK_ORACLE_H

#include "tests/sim/clock/site.h"

/* Dates that differ by no more than this count as equal, because oscillators
 * and battery clocks drift a little. */
#define ORACLE_SAME_NS (3 * NS_PER_SEC)

/* The checker of a simulated site's dates. Zero it at first, except for `site`.
 */
struct oracle {
	struct site *site;
	char failure[200]; /* the first failure; empty if there is none */

	/* The test declares which date is right. This is that date's offset
	 * from UTC. */
	int64_t right_ns;
	/* True if most nodes have the right date, or will boot with it. */
	bool most_are_right;
	/* True if the clocks with a wrong date cannot form a majority. */
	bool wrong_are_few;
	/* The latest right date that the cluster has reached. No clock may be
	 * set behind it. */
	int64_t past_ns;
	/* Hosts learn of a step forward a little late, so the checks use older
	 * values of past_ns. lagging_ns has two such values, taken some seconds
	 * apart. lagged_ns is the UTC at which the newer one was taken. */
	int64_t lagging_ns[2], lagged_ns;
	int64_t file_ns; /* the date of the newest file */
	int64_t file_off_ns;
	int64_t first_stamp_ns; /* of the first file */
	uint32_t serving_count; /* nodes that give NTP clients a time */
	int64_t served_ns;	/* UTC when a node last served NTP */
	/* The offset from UTC of the follower's clock; the follower is the host
	 * that is no node. The offset must stay near this value while no node
	 * serves NTP. The value is updated while a node serves NTP, and when
	 * the follower boots or its clock is set. */
	int64_t follower_off_ns;
	struct oracle_host {
		/* A right date that the host has had time to save on its disk.
		 */
		int64_t kept_ns;
		/* True if its clock was set to a wrong date since its boot. */
		bool was_set;
	} hosts[SITE_HOSTS];
};

void oracle_fail(struct oracle *oracle, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* Checks that every stated error bound contains the true time. Call it after
 * any site_step(). */
void oracle_check_bounds(struct oracle *oracle);
/* Checks the hosts' dates. Call it once a second. */
void oracle_check_dates(struct oracle *oracle);

/* Call these when a file has got a date, a daemon has stepped its host's clock,
 * a host has booted, or somebody has set a host's clock. */
void oracle_dated(struct oracle *oracle, int64_t stamp_ns, int64_t file_ns);
void oracle_stepped(struct oracle *oracle, const struct site_host *host,
		    int64_t by_ns);
void oracle_booted(struct oracle *oracle, const struct site_host *host);
void oracle_was_set(struct oracle *oracle, const struct site_host *host);

/* Changes the date that counts as right to UTC plus right_ns. Call it when the
 * cluster is told a date that may overrule its earlier dates. */
void oracle_redate(struct oracle *oracle, int64_t right_ns);

/* Call it when the site has had the right date for a while. */
void oracle_settled(struct oracle *oracle);

/* Checks that the clock that programs read shows the right date on every host.
 */
void oracle_check_pages(struct oracle *oracle);

/* Describes the first file, published clock or corrected system clock that does
 * not have the right date. Returns NULL if there is none. The text is valid
 * until the next call. */
const char *oracle_wrong(const struct oracle *oracle);

static inline int64_t oracle_off_ns(const struct site_host *host)
{
	return host->wall_ns - host->site->utc_ns;
}

bool oracle_is_right(const struct oracle *oracle, int64_t off_ns);

#endif
