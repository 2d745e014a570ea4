/* raftfs-monitor: fault history, metrics and the status page of a node. */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "services/monitor/monitor.h"
#include "common/os/about.h"
#include "common/os/escape.h"
#include "common/os/log.h"
#include "proto/supervised.h"

#define EXIT_USAGE 2

static const char usage[] =
	"usage: raftfs-monitor [--help | --version]\n"
	"Records faults, and serves metrics and a status page over HTTP.\n"
	"raftfs-supervisor(8) starts it. See raftfs-monitor(8).\n";

int main(int argc, char **argv)
{
	escape_stderr();
	if (about_print(argc, argv, "raftfs-monitor", usage))
		return EXIT_SUCCESS;
	if (argc != 1 || !supervised_is()) {
		fputs(usage, stderr);
		return EXIT_USAGE;
	}
	log_init("raftfs-monitor", NULL);
	_exit(monitor_run());
}
