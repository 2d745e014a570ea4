/* raftfs-raftd: the log of one node. Started by raftfs-supervisor, which hands
 * it configuration, pages and the link to storaged on descriptor 3. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/os/about.h"
#include "common/config/config.h"
#include "common/os/escape.h"
#include "common/os/keys.h"
#include "common/os/log.h"
#include "common/os/process.h"
#include "proto/block.h"
#include "raftd/calls.h"
#include "raftd/loop.h"
#include "raftd/recover.h"

#define EXIT_USAGE  2
#define EXIT_DAMAGE 65 /* EX_DATAERR: starting again will not help */
#define ROOM_RETRY_MAX_SEC 10

/* The log cannot be opened without some room: its end is written anew. Exits in a
 * row would have the supervisor give up. */
static enum rfs_err open_when_there_is_room(const struct config *config,
					    const struct node_key *key,
					    struct loop **loop)
{
	enum rfs_err err = loop_new(config, key, loop);
	unsigned int wait_sec = 1;

	if (err != RFS_ERR_NOSPC)
		return err;
	log_error(
		"%s is full: the log cannot be opened; waiting for free space",
		config->data_dir);
	process_notify(
		"STATUS=disk full: waiting for free space to open the log");
	/* Each attempt logs what failed, perhaps to the same full disk. */
	while (err == RFS_ERR_NOSPC) {
		sleep(wait_sec);
		if (wait_sec < ROOM_RETRY_MAX_SEC)
			wait_sec++;
		err = loop_new(config, key, loop);
	}
	if (err == RFS_ERR_OK)
		log_notice("there is free space again in %s", config->data_dir);
	return err;
}

static int serve(const struct config *config, const struct node_key *key,
		 struct supervised *supervised)
{
	struct loop *loop;
	enum rfs_err err = open_when_there_is_room(config, key, &loop);

	if (err == RFS_ERR_CORRUPT || err == RFS_ERR_VERSION)
		return EXIT_DAMAGE;
	if (err != RFS_ERR_OK) {
		log_error("cannot start: %s", err == RFS_ERR_NOMEM ?
						      rfs_err_text(err) :
						      "for the reason above");
		return EXIT_FAILURE;
	}
	loop_serve(loop, supervised);
	loop_free(loop);
	log_notice("stopped");
	return EXIT_SUCCESS;
}

static const char usage[] =
	"usage: raftfs-raftd\n"
	"Keeps the replicated log of a node. It cannot run alone: it is\n"
	"started by raftfs-supervisor(8). See raftfs-raftd(8).\n";

int main(int argc, char **argv)
{
	static struct config config;
	static struct supervised supervised;
	struct node_key key;
	int status;

	escape_stderr();
	if (about_print(argc, argv, "raftfs-raftd", usage))
		return 0;
	log_init("raftfs-raftd", NULL);
	block_return_large();
	if (argc == 3 && strcmp(argv[1], "--recover") == 0)
		return config_load(argv[2], &config_errors_log, &config) ||
		       recover_log(&config, stdin);
	if (argc > 1 || !supervised_is()) {
		fputs(usage, stderr);
		return EXIT_USAGE;
	}
	if (supervised_start(&supervised, "raftd", &config, &key) != RFS_ERR_OK)
		return EXIT_FAILURE;
	calls_confine_raftd_files(&config);
	status = serve(&config, &key, &supervised);
	keys_wipe(&key);
	return status;
}
