/* Configures, starts and stops the hosts, and lets their time pass. */
#include "tests/sim/clock/site.h"

#include <ftw.h>
#include <inttypes.h>
#include <signal.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/check.h"
#include "common/config/ports.h"
#include "common/os/directory.h"
#include "common/os/log.h"
#include "common/os/process.h"
#include "tests/sim/clock/site_parts.h"
#include "timesyncd/net/lookups.h"

#define PATH_BYTES 80

REPLACE(log_line, site_log);
REPLACE(randombytes_buf, site_random);
REPLACE(directory_replace_file, site_replace_file);
REPLACE(control_server_new, site_open_control);
REPLACE(control_server_free, site_close_control);
REPLACE(control_server_asker, site_control_asker);
REPLACE(supervised_watch, site_watch_supervisor);
REPLACE(ports_choose_listen, site_choose_listen);
REPLACE(names_await, site_await_names);
REPLACE(names_serve, site_serve_names);
REPLACE(lookups_start, site_start_lookups);
REPLACE(lookups_watch, site_watch_lookups);

struct site_host *site_running;

static const char *const names[SITE_HOSTS] = {"n1", "n2",     "n3",	 "n4",
					      "n5", "client", "follower"};

/* -- the operating system -------------------------------------------------- */

static void trace(const struct site *site, const char *who, const char *format,
		  va_list arguments) __attribute__((format(printf, 3, 0)));

static void trace(const struct site *site, const char *who, const char *format,
		  va_list arguments)
{
	if (!site->tracing)
		return;
	printf("%11.3f %s: ", (double)(site->utc_ns - site->began_ns) / 1e9,
	       who);
	vprintf(format, arguments);
	putchar('\n');
}

void site_trace(const struct site *site, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	trace(site, "SITE", format, arguments);
	va_end(arguments);
}

void site_log(enum log_level level, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	if (level <= LOG_LEVEL_NOTICE)
		trace(site_running->site, names[site_running->index], format,
		      arguments);
	va_end(arguments);
}

void site_random(void *const buffer, const size_t bytes)
{
	for (size_t i = 0; i < bytes; i++)
		((uint8_t *)buffer)[i] =
			(uint8_t)prng_next(&site_running->site->prng);
}

/* Without fsync(2), which would take most of the run. */
int site_replace_file(const char *path, const void *data, size_t bytes)
{
	if (site_running->lacks_power)
		return 0;
	(void)remove(path);
	FILE *file = fopen(path, "we");

	if (file == NULL)
		return -1;
	CHECK(fwrite(data, 1, bytes, file) == bytes);
	return fclose(file);
}

struct control_server *site_open_control(struct ev_loop *loop, const char *path,
					 control_answer *answer, void *ctx)
{
	(void)loop;
	(void)path;
	(void)answer;
	return ctx;
}

void site_close_control(struct control_server *server)
{
	(void)server;
}

uid_t site_control_asker(const struct control_server *server)
{
	(void)server;
	return 0;
}

void site_watch_supervisor(struct supervised *supervised, struct ev_loop *loop)
{
	(void)supervised;
	(void)loop;
}

/* All addresses are numeric, so no host looks a name up. */
bool site_choose_listen(const struct config *config)
{
	(void)config;
	return false;
}

void site_await_names(const struct config *config)
{
	(void)config;
}

void site_serve_names(struct ev_loop *loop, void (*changed)(void *ctx),
		      void *ctx)
{
	(void)loop;
	(void)changed;
	(void)ctx;
}

enum rfs_err site_start_lookups(void)
{
	return RFS_ERR_OK;
}

void site_watch_lookups(struct ev_loop *loop)
{
	(void)loop;
}

static int remove_one(const char *path, const struct stat *status, int type,
		      struct FTW *place)
{
	(void)status;
	(void)type;
	(void)place;
	return remove(path);
}

static void remove_tree(const char *path)
{
	CHECK(nftw(path, remove_one, 8, FTW_DEPTH | FTW_PHYS) == 0);
}

/* -- the configuration ----------------------------------------------------- */

static const char *path_of(const struct site_host *host, const char *ending,
			   char path[PATH_BYTES])
{
	snprintf(path, PATH_BYTES, "%s/%s.%s", host->site->dir,
		 names[host->index], ending);
	return path;
}

static void write_members(FILE *file, const struct site *site)
{
	char key[KEY_TEXT_BYTES];

	fputs("cluster { id = \"site\" }\n", file);
	for (uint32_t i = 0; i < site->node_count; i++) {
		keys_public_text(site->hosts[i].key.public_key, key);
		fprintf(file,
			"node \"%s\" { id = %u address = \"10.0.0.%u\" "
			"key = \"%s\" %s }\n",
			names[i], i + 1, i + 1, key,
			site->hosts[i].is_witness ? "role = \"witness\"" : "");
	}
	keys_public_text(site->hosts[SITE_FOLLOWER].key.public_key, key);
	fprintf(file, "client \"%s\" { key = \"%s\" allow = \"none\" }\n",
		names[SITE_FOLLOWER], key);
}

static void write_policy(FILE *file, const struct site_policy *policy)
{
	fprintf(file,
		"discipline_system_clock = %s\nserve_local = %s\n"
		"max_change = %" PRId64 "s\n",
		policy->steers ? "true" : "false",
		policy->serve_local ? "true" : "false",
		policy->max_change_ns / NS_PER_SEC);
	if (!policy->has_default_steps)
		fprintf(file,
			"step_threshold = %" PRId64 "ms\nstep_limit = %" PRId64
			"\n",
			policy->step_threshold_ns / NS_PER_MS,
			policy->step_limit);
	if (policy->max_slew_ppm != 0)
		fprintf(file, "max_slew_ppm = %" PRId64 "\n",
			policy->max_slew_ppm);
	if (policy->void_after_ns != 0)
		fprintf(file, "void_after = %" PRId64 "s\n",
			policy->void_after_ns / NS_PER_SEC);
	if (policy->bound_growth_ppm != 0)
		fprintf(file, "bound_growth_ppm = %" PRId64 "\n",
			policy->bound_growth_ppm);
}

static void write_config(const struct site_host *host, const char *path)
{
	const bool is_client = host->index == SITE_CLIENT;
	FILE *file = fopen(path, "we");
	char dir[PATH_BYTES];

	CHECK(file != NULL);
	fprintf(file, "data_dir = \"%s\"\n", path_of(host, "data", dir));
	CHECK(process_make_dir(dir) == RFS_ERR_OK);
	fprintf(file, "run_dir = \"%s\"\n", path_of(host, "run", dir));
	CHECK(process_make_dir(dir) == RFS_ERR_OK);
	if (!is_client) {
		fprintf(file, "self = \"%s\"\n", names[host->index]);
		write_members(file, host->site);
	}
	fprintf(file,
		"time_sync {\ntarget_bound = %dms\nbusy_bound = %dms\n"
		"serve_ntp = 123\nvmclock = \"\"\n",
		host->site->target_bound_ms, host->site->target_bound_ms);
	if (is_client || (host->site->has_server && host->index < SITE_NODES))
		fprintf(file, "reference = \"ntp\"\nservers = \"%s\"\n",
			is_client ? "10.0.0.1"
				  : site_server_address(host->site));
	write_policy(file, &host->policy);
	fputs("}\n", file);
	CHECK(fclose(file) == 0);
}

/* -- hosts ----------------------------------------------------------------- */

static void start_daemons(struct site_host *host)
{
	const struct site *site = host->site;
	char path[PATH_BYTES];

	site_running = host;
	write_config(host, path_of(host, "conf", path));
	host->loop = site_loop_new();
	host->daemon = calloc(1, sizeof(*host->daemon));
	CHECK(host->daemon != NULL);
	host->daemon->alone = site->is_mesh || host->index >= SITE_NODES;
	if (host->daemon->alone) {
		CHECK(standalone_init(host->daemon, path) == RFS_ERR_OK);
		signal(SIGHUP, SIG_DFL);
	} else {
		CHECK(config_load(path, &config_errors_print,
				  &host->daemon->config) == RFS_ERR_OK);
		site_node_start(host);
	}
	CHECK(daemon_open(host->daemon, &host->key));
}

void site_boot(struct site_host *host, int64_t off_ns)
{
	site_shut_down(host);
	site_trace(host->site, "%s boots, %+.3f s from UTC", names[host->index],
		   (double)off_ns / 1e9);
	site_kernel_boot(host, host->site->utc_ns + off_ns);
	start_daemons(host);
}

void site_restart(struct site_host *host)
{
	site_shut_down(host);
	site_trace(host->site, "%s restarts its daemons", names[host->index]);
	start_daemons(host);
}

void site_shut_down(struct site_host *host)
{
	char path[PATH_BYTES];

	if (host->daemon == NULL)
		return;
	site_running = host;
	daemon_close(host->daemon);
	if (host->node != NULL)
		site_node_stop(host);
	site_net_unplug(host);
	remove_tree(path_of(host, "run", path));
	free(host->daemon);
	free(host->loop);
	host->daemon = NULL;
	host->loop = NULL;
}

void site_cut_power(struct site_host *host)
{
	host->lacks_power = true;
	site_shut_down(host);
	host->lacks_power = false;
}

void site_pause(struct site_host *host, int64_t for_ns, bool is_noticed)
{
	site_trace(host->site, "%s is paused for %.3f s", names[host->index],
		   (double)for_ns / 1e9);
	host->paused_until_ns = host->site->utc_ns + for_ns;
	if (is_noticed)
		host->slept_ns += for_ns;
}

void site_forget_date(const struct site_host *host)
{
	char path[PATH_BYTES];

	CHECK(remove(path_of(host, "data/timesyncd/date", path)) == 0);
}

const char *site_name(const struct site_host *host)
{
	return names[host->index];
}

struct clock_sample site_page(const struct site_host *host)
{
	struct clock_sample sample;

	CHECK(clockpage_read(host->daemon->publish.view, &sample) ==
	      RFS_ERR_OK);
	return sample;
}

bool site_set_date(struct site_host *host, int64_t off_ns)
{
	DistributedFs__ControlRequest request =
		DISTRIBUTED_FS__CONTROL_REQUEST__INIT;
	DistributedFs__ControlReply reply = DISTRIBUTED_FS__CONTROL_REPLY__INIT;
	const struct clock_sample page = site_page(host);
	const struct interval time = clock_sample_at(&page, host->raw_ns);

	site_trace(host->site, "clock set on %s, %+.3f s from UTC",
		   site_name(host), (double)off_ns / 1e9);
	if (interval_is_empty(time))
		return false;
	site_running = host;
	request.kind = DISTRIBUTED_FS__CONTROL_KIND__CONTROL_SET_DATE;
	request.date_epoch = page.epoch;
	request.date_by_ns = host->site->utc_ns + off_ns - time.low_ns;
	if (host->node != NULL)
		return site_node_set_date(host, &request);
	return control_answer_status(host->daemon, &request, &reply) ==
	       RFS_ERR_OK;
}

/* -- the site -------------------------------------------------------------- */

void site_begin(struct site *site)
{
	keys_init();
	site_net_reset();
	site->began_ns = site->utc_ns;
	snprintf(site->dir, sizeof(site->dir), "%s/raftfs-site-XXXXXX",
		 access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp");
	CHECK(mkdtemp(site->dir) != NULL);
	for (uint32_t i = 0; i < SITE_HOSTS; i++) {
		site_running = &site->hosts[i];
		site_running->site = site;
		site_running->index = i;
		CHECK(keys_generate(&site_running->key) == RFS_ERR_OK);
	}
}

void site_end(struct site *site)
{
	for (uint32_t i = 0; i < SITE_HOSTS; i++) {
		site_cut_power(&site->hosts[i]);
		site_node_free(&site->hosts[i]);
	}
	remove_tree(site->dir);
}

/* The true time until the host's next timer; slightly more rather than less. */
static int64_t idle_ns(const struct site_host *host)
{
	const int64_t left_ns = site_loop_due_ns(host->loop) - host->raw_ns;

	if (site_is_paused(host))
		return host->paused_until_ns - host->site->utc_ns;
	if (left_ns <= 0)
		return 0;
	return (int64_t)((double)left_ns * 1e9 /
			 (1e9 + (double)host->oscillator_ppb)) +
	       2;
}

static bool is_running(const struct site_host *host)
{
	return host->daemon != NULL && !site_is_paused(host);
}

void site_step(struct site *site, int64_t until_ns)
{
	int64_t by_ns = MIN(until_ns, site_net_due_ns()) - site->utc_ns;

	for (uint32_t i = 0; i < SITE_HOSTS; i++)
		if (site->hosts[i].daemon != NULL)
			by_ns = MIN(by_ns, idle_ns(&site->hosts[i]));
	site->run_ns += by_ns;
	for (uint32_t i = 0; i < SITE_HOSTS; i++)
		if (is_running(&site->hosts[i]))
			site_kernel_pass(&site->hosts[i], by_ns);
	site->utc_ns += by_ns;
	site_net_deliver(site);
	for (uint32_t i = 0; i < SITE_HOSTS; i++)
		if (is_running(&site->hosts[i]))
			site_loop_run_timers(&site->hosts[i]);
}
