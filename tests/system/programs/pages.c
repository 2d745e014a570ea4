/* Holds the clock pages of many hosts of this machine against the truth.
 *
 *	pages LIST
 *
 * Each line of LIST is "ROLE PPM NS PATH": node, relay or leaf; the settings of
 * shim/skew.c for that host; its page. So every host's raw clock is known at
 * any instant. The truth of an epoch is what all nodes say of it together; the
 * carrier's own interval is exact. It is extrapolated once the nodes have left
 * that epoch.
 *
 * Looks every 10 ms until SIGTERM, then prints "NAME VALUE UNIT" lines. Exits 1
 * if an interval missed the truth, or none was checked.
 */
#include <fcntl.h>
#include <inttypes.h>
#include <math.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "common/units.h"
#include "shm/clockpage.h"

#define HOSTS_MAX  512
#define NODES_MAX  9
#define EPOCHS_MAX 256
/* The shim moves a clock once a millisecond, by up to this. */
#define SHIM_NS 250

enum role { NODE, RELAY, LEAF, ROLES };
static const char *const role_names[ROLES] = {"node", "relay", "leaf"};

struct host {
	enum role role;
	int64_t ppm, offset_ns;
	char path[256];
	ino_t inode;
	const void *page;
	struct clock_sample sample;
	bool read;
};

struct epoch {
	uint64_t number;
	int64_t first_ns;
	struct clock_sample said[NODES_MAX]; /* epoch 0: nothing */
};

struct sums {
	uint64_t looks, synced, checks;
	double bound_ns, square_ns2, error_max_ns, lag_max_ns, behind_max_ns;
};

static struct host hosts[HOSTS_MAX];
static uint32_t host_count, node_count;
static struct epoch epochs[EPOCHS_MAX];
static uint32_t epoch_count;
static struct sums sums[ROLES];
static uint64_t violations;
static volatile sig_atomic_t stopped;

static void on_term(int number)
{
	stopped = number;
}

/* A daemon that starts again makes a new file. */
static void map_page(struct host *host)
{
	int fd = open(host->path, O_RDONLY | O_CLOEXEC);
	struct stat st;
	const void *page;

	if (fd < 0)
		return;
	if (fstat(fd, &st) == 0 && st.st_ino != host->inode &&
	    page_map_reader(fd, CLOCKPAGE_MAGIC, CLOCKPAGE_VERSION, &page) ==
		    RFS_ERR_OK) {
		page_unmap(host->page);
		host->page = page;
		host->inode = st.st_ino;
	}
	close(fd);
}

static int64_t own_raw_ns(const struct host *host, int64_t raw_ns)
{
	return raw_ns + host->offset_ns + raw_ns / NS_PER_MS * host->ppm;
}

static struct interval reading(const struct host *host,
			       const struct clock_sample *sample,
			       int64_t raw_ns)
{
	return clock_sample_at(sample, own_raw_ns(host, raw_ns));
}

static struct epoch *find_epoch(uint64_t number)
{
	for (uint32_t i = 0; i < epoch_count; i++)
		if (epochs[i].number == number)
			return &epochs[i];
	return NULL;
}

static void note_node(uint32_t index, int64_t raw_ns)
{
	const struct host *host = &hosts[index];
	struct epoch *epoch = find_epoch(host->sample.epoch);

	if (!host->read ||
	    interval_is_empty(reading(host, &host->sample, raw_ns)))
		return;
	if (epoch == NULL && epoch_count < EPOCHS_MAX) {
		epoch = &epochs[epoch_count++];
		epoch->number = host->sample.epoch;
		epoch->first_ns = raw_ns;
	}
	if (epoch == NULL)
		return;
	epoch->said[index] = host->sample;
	epoch->said[index].void_after_ns = INT64_MAX;
}

static struct interval truth_of(const struct epoch *epoch, int64_t raw_ns)
{
	struct interval truth = {INT64_MIN, INT64_MAX};

	for (uint32_t i = 0; i < node_count; i++) {
		struct interval said =
			reading(&hosts[i], &epoch->said[i], raw_ns);

		if (epoch->said[i].epoch == 0 || interval_is_empty(said))
			continue;
		said.low_ns -= SHIM_NS;
		said.high_ns += SHIM_NS;
		truth = interval_intersect(truth, said);
	}
	return truth;
}

static double middle_ns(struct interval a, struct interval b)
{
	return ((double)(a.low_ns - b.low_ns) +
		(double)(a.high_ns - b.high_ns)) /
	       2;
}

/* The page is still in the epoch before `next`, which may have begun ahead. A
 * dead daemon's page stays there; it is no longer rewritten each second. */
static void note_behind(const struct host *host, struct interval said,
			const struct epoch *next, int64_t raw_ns)
{
	struct interval truth = truth_of(next, raw_ns);
	struct sums *sum = &sums[host->role];

	if (own_raw_ns(host, raw_ns) - host->sample.asof_ns > 2 * NS_PER_SEC &&
	    host->sample.quality == CLOCK_SYNCED)
		return;
	sum->lag_max_ns =
		fmax(sum->lag_max_ns, (double)(raw_ns - next->first_ns));
	if (!interval_is_empty(truth) && truth.low_ns != INT64_MIN)
		sum->behind_max_ns =
			fmax(sum->behind_max_ns,
			     (double)(truth.low_ns - said.high_ns));
}

static void check(const struct host *host, int64_t raw_ns)
{
	struct interval said = reading(host, &host->sample, raw_ns);
	const struct epoch *epoch = find_epoch(host->sample.epoch);
	struct sums *sum = &sums[host->role];
	struct interval truth;
	double error_ns;

	sum->looks++;
	if (!host->read || interval_is_empty(said) || epoch == NULL)
		return;
	truth = truth_of(epoch, raw_ns);
	if (interval_is_empty(interval_intersect(said, truth)) &&
	    violations++ < 10)
		fprintf(stderr,
			"%s, epoch %" PRIu64 ": says [%" PRId64 ", %" PRId64
			"], the nodes [%" PRId64 ", %" PRId64 "]\n",
			host->path, epoch->number, said.low_ns, said.high_ns,
			truth.low_ns, truth.high_ns);
	if (epoch + 1 < &epochs[epoch_count])
		note_behind(host, said, epoch + 1, raw_ns);
	if (interval_is_empty(truth) || truth.low_ns == INT64_MIN)
		return;
	error_ns = fabs(middle_ns(said, truth));
	sum->checks++;
	sum->synced += host->sample.quality == CLOCK_SYNCED;
	sum->bound_ns += (double)(said.high_ns - said.low_ns) / 2;
	sum->square_ns2 += error_ns * error_ns;
	sum->error_max_ns = fmax(sum->error_max_ns, error_ns);
}

static void look(bool remap)
{
	int64_t raw_ns;

	for (uint32_t i = 0; i < host_count; i++) {
		if (remap)
			map_page(&hosts[i]);
		hosts[i].read = hosts[i].page != NULL &&
				clockpage_read(hosts[i].page,
					       &hosts[i].sample) == RFS_ERR_OK;
	}
	raw_ns = clock_raw_ns();
	for (uint32_t i = 0; i < node_count; i++)
		note_node(i, raw_ns);
	for (uint32_t i = 0; i < host_count; i++)
		check(&hosts[i], raw_ns);
}

/* Nodes come first in the list. */
static bool read_list(const char *path)
{
	FILE *list = fopen(path, "r");
	char line[512];

	while (list != NULL && host_count < HOSTS_MAX &&
	       fgets(line, sizeof(line), list) != NULL) {
		struct host *host = &hosts[host_count++];
		char *rest = line + strcspn(line, " ");

		host->role = line[0] == 'n'   ? NODE
			     : line[0] == 'r' ? RELAY
					      : LEAF;
		host->ppm = strtoll(rest, &rest, 10);
		host->offset_ns = strtoll(rest, &rest, 10);
		rest += strspn(rest, " ");
		snprintf(host->path, sizeof(host->path), "%.*s",
			 (int)strcspn(rest, "\n"), rest);
		node_count += host->role == NODE;
	}
	if (list != NULL)
		fclose(list);
	return node_count > 0 && node_count <= NODES_MAX;
}

static uint64_t report(void)
{
	uint64_t checks = 0;

	for (int role = 0; role < ROLES; role++) {
		const struct sums *sum = &sums[role];
		const char *name = role_names[role];
		double count = (double)sum->checks;

		checks += sum->checks;
		if (sum->checks == 0)
			continue;
		printf("%s.bound_mean_us %.1f us\n", name,
		       sum->bound_ns / count / 1e3);
		printf("%s.error_rms_us %.1f us\n", name,
		       sqrt(sum->square_ns2 / count) / 1e3);
		printf("%s.error_max_us %.1f us\n", name,
		       sum->error_max_ns / 1e3);
		printf("%s.epoch_lag_max_ms %.0f ms\n", name,
		       sum->lag_max_ns / 1e6);
		printf("%s.epoch_behind_max_us %.1f us\n", name,
		       sum->behind_max_ns / 1e3);
		printf("%s.with_bound_percent %.2f %%\n", name,
		       100 * count / (double)sum->looks);
		printf("%s.synced_percent %.2f %%\n", name,
		       100 * (double)sum->synced / (double)sum->looks);
	}
	printf("epochs %" PRIu32 " count\n", epoch_count);
	printf("checks %" PRIu64 " count\n", checks);
	printf("violations %" PRIu64 " count\n", violations);
	return checks;
}

int main(int argc, char **argv)
{
	const struct timespec gap = {.tv_nsec = 10 * NS_PER_MS};

	if (argc != 2 || !read_list(argv[1])) {
		fputs("usage: pages LIST\n", stderr);
		return 2;
	}
	signal(SIGTERM, on_term);
	for (uint32_t i = 0; !stopped; i++) {
		look(i % 100 == 0);
		nanosleep(&gap, NULL);
	}
	look(true);
	return report() == 0 || violations > 0;
}
