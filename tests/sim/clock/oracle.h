/* Judges a site (site.h) as its users could: by the dates of files, and by each
 * host's clock page, kernel and NTP port. The test says what the truth is.
 *
 *	bounds  No page, kernel or NTP answer states a bound that misses.
 *	past    No file is dated before an older one, unless that one was ahead
 *		of the right date. No page and no step goes behind past_ns.
 *	kept    No node is stepped from the right date while most clocks are
 *		right.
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

/* Zero it at first, except for `site`. */
struct oracle {
	struct site *site;
	char failure[200]; /* the first failure; empty if there is none */

	int64_t right_ns; /* the right date minus UTC */
	/* True if most nodes have the right date, or boot with it early enough
	 * for the cluster to wait for them. */
	bool most_are_right;
	/* True while a new site has no evidence of the date. Its files then do
	 * not raise past_ns. */
	bool is_guessing;
	int64_t past_ns; /* the latest right date that the cluster has kept */
	/* The last two samples of past_ns, some seconds apart, and the UTC of
	 * the newer sample. */
	int64_t lagging_ns[2], lagged_ns;
	int64_t file_ns; /* the date of the newest file */
	int64_t file_off_ns;
	uint32_t serving_count; /* nodes that give NTP clients a time */
	int64_t served_ns;	/* UTC when a node last served NTP */
	/* The follower's clock minus UTC when a node last served NTP, or after
	 * the follower's last boot or setting of its clock. */
	int64_t follower_off_ns;
	struct oracle_host {
		/* A right date that the host has had time to save. */
		int64_t kept_ns;
		/* True if its clock was set to a wrong date since its boot. */
		bool was_set;
	} hosts[SITE_HOSTS];
};

void oracle_fail(struct oracle *oracle, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* Call after any step of the site. */
void oracle_check_bounds(struct oracle *oracle);
/* Call once a second. */
void oracle_check_dates(struct oracle *oracle);

/* Call these when the event happens in the site. */
void oracle_dated(struct oracle *oracle, int64_t file_ns);
void oracle_stepped(struct oracle *oracle, const struct site_host *host,
		    int64_t by_ns);
void oracle_booted(struct oracle *oracle, const struct site_host *host);
void oracle_was_set(struct oracle *oracle, const struct site_host *host);

/* Change the right date. Call it when the site gets evidence that may overrule
 * its past. */
void oracle_redate(struct oracle *oracle, int64_t right_ns);

/* Call it when the site has had the right date for a while. */
void oracle_settled(struct oracle *oracle);

/* Check that every clock page shows the right date. */
void oracle_check_pages(struct oracle *oracle);

/* Describes the first file, page or steered clock that lacks the right date.
 * Returns NULL if there is none. The text is valid until the next call. */
const char *oracle_wrong(const struct oracle *oracle);

static inline int64_t oracle_off_ns(const struct site_host *host)
{
	return host->wall_ns - host->site->utc_ns;
}

bool oracle_is_right(const struct oracle *oracle, int64_t off_ns);

#endif
