/* raftfs-bpf: load the probes of one node, pin them, exit.
 *
 * A program of its own so that no daemon keeps the right to load BPF. The
 * supervisor starts it; by hand it does the same. With -t it is the tracer.
 */
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bpf/loader.h"
#include "bpf/tracer.h"
#include "common/os/about.h"
#include "common/os/escape.h"
#include "common/os/log.h"
#include "common/config/names.h"
#include "common/os/process.h"

static const char usage[] =
	"usage: raftfs-bpf -c CONFIG -g CGROUP   load and pin\n"
	"       raftfs-bpf -g CGROUP -t PID      trace until that process "
	"ends\n"
	"       raftfs-bpf -g CGROUP -u          unload\n";

static int wrong_usage(void)
{
	fputs(usage, stderr);
	return 2;
}

static enum rfs_err load(const char *path, const char *cgroup)
{
	static struct config config;
	enum config_standing standing;
	enum rfs_err err = config_load(path, &config_errors_print, &config);

	if (err != RFS_ERR_OK)
		return err;
	log_set_node(config.self);
	if (config_overlay(&config, NULL, &standing) != RFS_ERR_OK)
		log_warn("probes know only the nodes of %s", path);
	names_await(&config);
	return loader_up(&config, cgroup);
}

int main(int argc, char **argv)
{
	const char *path = NULL, *cgroup = NULL;
	pid_t supervisor = 0;
	bool unload = false;
	int option;

	escape_stderr();
	if (about_print(argc, argv, "raftfs-bpf", usage))
		return 0;
	while ((option = getopt(argc, argv, "c:g:t:u")) != -1) {
		if (option == 'c')
			path = optarg;
		else if (option == 'g')
			cgroup = optarg;
		else if (option == 'u')
			unload = true;
		else if (option != 't' ||
			 !process_parse_pid(optarg, &supervisor))
			return wrong_usage();
	}
	if (!cgroup || optind != argc ||
	    unload + (path != NULL) + (supervisor != 0) != 1)
		return wrong_usage();
	log_init("raftfs-bpf", NULL);
	loader_init();
	if (unload) {
		pins_remove(cgroup);
		return 0;
	}
	if (supervisor != 0)
		return tracer_run(cgroup, supervisor) == RFS_ERR_OK ? 0 : 1;
	return load(path, cgroup) == RFS_ERR_OK ? 0 : 1;
}
