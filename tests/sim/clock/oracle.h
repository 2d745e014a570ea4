/* Judges a site (site.h) as its users could: by the dates of files, and by each
 * host's clock page, kernel and NTP port. The test says what the truth is.
 *
 *	bounds  No page, kernel or NTP answer states a bound that misses.
 *	past    No file is dated before an older one, unless that one was ahead
 *		of the right date. No page and no step goes behind the past.
 *	kept    No node is stepped from the right date while most clocks are
 * right. saved   A steered host does not begin behind its date before the boot.
 *	served  A follower's clock moves only while a node serves NTP.
 *	right   See oracle_wrong().
 */
#ifndef RAFTFS_TESTS_SIM_CLOCK_ORACLE_H
#define RAFTFS_TESTS_SIM_CLOCK_ORACLE_H

#include "tests/sim/clock/site.h"

/* Dates this close are the same. Oscillators and batteries differ a little. */
#define ORACLE_SAME_NS (3 * NS_PER_SEC)

/* All zero at first, but for the site. */
struct oracle {
	struct site *site;
	char failure[200]; /* the first one; empty: none */

	int64_t right_ns; /* the right date minus UTC */
	/* Most nodes have it, or boot with it in time to be waited for. */
	bool most_are_right;
	/* A new site has no evidence yet, so its files make no past. */
	bool is_guessing;
	int64_t past_ns; /* the latest right date that the cluster has kept */
	int64_t lagging_ns[2], lagged_ns; /* that a few seconds ago; UTC then */
	int64_t file_ns;		  /* of the newest file */
	int64_t file_off_ns;
	uint32_t serving_count;	 /* nodes that give NTP clients a time */
	int64_t served_ns;	 /* UTC when a node last served NTP */
	int64_t follower_off_ns; /* its clock then, or after a boot or a setting
				  */
	struct oracle_host {
		int64_t kept_ns; /* a right date that it has had time to save */
		bool was_set;	 /* since its boot, to a wrong date */
	} hosts[SITE_HOSTS];
};

void oracle_fail(struct oracle *oracle, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* Call after any step of the site. */
void oracle_check_bounds(struct oracle *oracle);
/* Call once a second. */
void oracle_check_dates(struct oracle *oracle);

/* Events. */
void oracle_dated(struct oracle *oracle, int64_t file_ns);
void oracle_stepped(struct oracle *oracle, const struct site_host *host,
		    int64_t by_ns);
void oracle_booted(struct oracle *oracle, const struct site_host *host);
void oracle_was_set(struct oracle *oracle, const struct site_host *host);

/* Evidence that may overrule the past names another right date. */
void oracle_redate(struct oracle *oracle, int64_t right_ns);

/* The site has had the right date for a while. */
void oracle_settled(struct oracle *oracle);

/* No page may show another date than the right one. */
void oracle_check_pages(struct oracle *oracle);

/* The first file, page or steered clock that lacks the right date, valid until
 * the next call; NULL: none. */
const char *oracle_wrong(const struct oracle *oracle);

static inline int64_t oracle_off_ns(const struct site_host *host)
{
	return host->wall_ns - host->site->utc_ns;
}

bool oracle_is_right(const struct oracle *oracle, int64_t off_ns);

#endif
