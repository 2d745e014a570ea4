/* raftfs-storaged: keeps the files. Started by raftfs-supervisor(8), which
 * hands it all it needs. */
#include <stdio.h>
#include <string.h>

#include "common/os/about.h"
#include "common/os/escape.h"
#include "common/os/log.h"
#include "proto/archive.h"
#include "proto/block.h"
#include "proto/supervised.h"
#include "storaged/calls.h"
#include "storaged/loop.h"
#include "storaged/bucket/host_id.h"
#include "storaged/objects/unpack.h"

#define EXIT_USAGE 2

static const char usage[] =
	"usage: raftfs-storaged\n"
	"Keeps the files of a node. It cannot run alone: raftfs-supervisor(8)\n"
	"starts it and passes it configuration and pages on descriptor 3.\n"
	"See raftfs-storaged(8).\n";

static int recover(void)
{
	const enum rfs_err err = unpack_archive(stdin);

	return err == RFS_ERR_CORRUPT ? ARCHIVE_EXIT_DAMAGED : err != RFS_ERR_OK;
}

int main(int argc, char **argv)
{
	static struct storaged s;
	static struct supervised supervised;

	escape_stderr();
	if (about_print(argc, argv, "raftfs-storaged", usage))
		return 0;
	log_init("raftfs-storaged", NULL);
	block_return_large();
	if (argc == 2 && strcmp(argv[1], "--recover") == 0)
		return recover();
	if (argc > 1 || !supervised_is()) {
		fputs(usage, stderr);
		return EXIT_USAGE;
	}
	if (supervised_start(&supervised, "storaged", &s.config, &s.key) !=
	    RFS_ERR_OK)
		return 1;
	s.home = host_id_of(s.config.data_dir, HOST_ID_FILE);
	calls_confine_files(&s.config);
	int code = loop_run(&s, &supervised);

	keys_wipe(&s.key);
	return code;
}
