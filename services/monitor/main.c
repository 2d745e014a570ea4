/* raftfs-monitor: fault history, metrics and the status page of a node. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "services/monitor/exporter.h"
#include "services/monitor/monitor.h"
#include "common/os/about.h"
#include "common/os/escape.h"
#include "common/os/log.h"
#include "proto/supervised.h"

#define EXIT_USAGE 2

static const char usage[] =
	"usage: raftfs-monitor [--help | --version]\n"
	"       raftfs-monitor --config FILE\n"
	"Records faults, and serves metrics and a status page over HTTP.\n"
	"raftfs-supervisor(8) starts it. The second form serves only the\n"
	"metrics of a clock without a node. See raftfs-monitor(8).\n";

int main(int argc, char **argv)
{
	escape_stderr();
	if (about_print(argc, argv, "raftfs-monitor", usage))
		return EXIT_SUCCESS;
	log_init("raftfs-monitor", NULL);
	if (argc == 3 && strcmp(argv[1], "--config") == 0)
		_exit(exporter_run(argv[2]));
	if (argc != 1 || !supervised_is()) {
		fputs(usage, stderr);
		return EXIT_USAGE;
	}
	_exit(monitor_run());
}
