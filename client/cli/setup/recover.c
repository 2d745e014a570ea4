/* objects recover: chooses a checkpoint, has it unpacked, and starts the node.
 *
 *	data_dir/recovering/storaged	by raftfs-storaged --recover
 *	data_dir/recovering/raftd	by raftfs-raftd --recover
 *	data_dir/recovering/manifest	both are complete
 *
 * Then follow the key and raftfs.conf, and the two folders move up. So a
 * repeated command begins anew on a host without a configuration, and goes on
 * where it has one and that manifest. The supervisor refuses to start before
 * raftd's folder has moved. With --replace the configuration may still be that
 * of the old node, so that command always begins anew.
 */
#include "client/cli/setup/recover.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <inttypes.h>
#include <limits.h>
#include <pwd.h>
#include <stddef.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cli/files/schedule.h"
#include "client/cli/setup/init.h"
#include "client/cli/setup/newdisk.h"
#include "client/cli/setup/service.h"
#include "client/cli/setup/shelf.h"
#include "common/check.h"
#include "common/config/chunk_label.h"
#include "common/os/clock.h"
#include "common/os/directory.h"
#include "common/os/process.h"
#include "common/units.h"

#define WHAT	      "objects recover"
#define STAGE	      "recovering"
#define PATH_BYTES    (CONFIG_PATH_MAX + 32)
#define SECTION_BYTES 4096
#define TEXT_BYTES    (INIT_TEXT_BYTES + ARCHIVE_OPTIONS_BYTES + SECTION_BYTES)
#define WHEN_BYTES    96

/* The options that go into the section "objects". */
#define SETTING(name, letter, is_file)                                         \
	{#name, offsetof(struct config_objects, name), letter, is_file}
static const struct setting {
	const char *name;
	size_t offset;
	int letter;
	bool is_file;
} settings[] = {
	SETTING(endpoint, 'E', false),
	SETTING(bucket, 'U', false),
	SETTING(prefix, 'P', false),
	SETTING(region, 'R', false),
	SETTING(ca, 'A', true),
	SETTING(credentials, 'S', true),
	SETTING(encryption_key, 'Y', true),
};
#define SETTING_COUNT (sizeof(settings) / sizeof(settings[0]))

struct recovery {
	struct newhost *host;
	const char *values[SETTING_COUNT]; /* NULL: not given */
	struct config_objects former;	   /* of the node that is replaced */
	bool lists;
	bool replaces;
	bool is_forced;
	uint64_t generation; /* 0: the only one */
	uint64_t checkpoint; /* 0: the newest that is sound */
	char section[SECTION_BYTES];
	char text[TEXT_BYTES]; /* of raftfs.conf */
	struct shelf shelf;
	struct archive archive; /* that was unpacked */
};

/* --- options --- */

static bool parse_hex(const char *text, uint64_t *number)
{
	*number = strtoull(text, NULL, 16);
	return *number != 0 && strlen(text) <= 16 &&
	       text[strspn(text, "0123456789abcdef")] == '\0';
}

static bool is_quotable(const char *value)
{
	return strlen(value) < CONFIG_PATH_MAX && !strpbrk(value, "\"\\$\n");
}

static bool take_option(void *ctx, int letter, const char *value)
{
	struct recovery *recovery = ctx;

	for (size_t i = 0; i < SETTING_COUNT; i++) {
		if (settings[i].letter == letter) {
			recovery->values[i] = value;
			return is_quotable(value);
		}
	}
	if (letter == 'L')
		return recovery->lists = true;
	if (letter == 'X')
		return recovery->replaces = true;
	if (letter == 'F')
		return recovery->is_forced = true;
	if (letter == 'G')
		return parse_hex(value, &recovery->generation);
	if (letter == 'C')
		return parse_hex(value, &recovery->checkpoint);
	return newhost_option(recovery->host, letter, value);
}

/* An old host knows its store, unless the options name another. */
static int inherit_store(const struct cli *cli, struct recovery *recovery)
{
	if (access(cli->where, F_OK) != 0)
		return CLI_OK;
	struct config *config = malloc(sizeof(*config));

	CHECK(config != NULL);
	const enum rfs_err err =
		config_load_any(cli->where, &config_errors_print, config);

	if (err == RFS_ERR_OK)
		recovery->former = config->objects;
	free(config);
	for (size_t i = 0; i < SETTING_COUNT; i++) {
		const char *value =
			(const char *)&recovery->former + settings[i].offset;

		if (recovery->values[i] == NULL && value[0] != '\0' &&
		    is_quotable(value))
			recovery->values[i] = value;
	}
	return err == RFS_ERR_OK ? CLI_OK : CLI_FAILED;
}

static int make_section(struct recovery *recovery)
{
	char *at = stpcpy(recovery->section, "objects {\n");
	char path[PATH_MAX];

	if (recovery->values[0] == NULL || recovery->values[1] == NULL)
		return cli_usage("objects",
				 WHAT ": needs --endpoint and --bucket");
	for (size_t i = 0; i < SETTING_COUNT; i++) {
		const char *value = recovery->values[i];

		if (value == NULL)
			continue;
		if (settings[i].is_file && realpath(value, path) == NULL)
			return cli_fail_errno(value);
		if (settings[i].is_file && !is_quotable(path))
			return newhost_fail(recovery->host,
					    "%s: raftfs.conf cannot hold this "
					    "path",
					    path);
		at += snprintf(at, CONFIG_PATH_MAX + 32, "\t%s = \"%s\"\n",
			       settings[i].name,
			       settings[i].is_file ? path : value);
	}
	strcpy(at, "}\n");
	return CLI_OK;
}

static const char *make_text(struct recovery *recovery,
			     const struct config_node *node,
			     const char *cluster, const char *options)
{
	char first[INIT_TEXT_BYTES];

	init_config_text(node, cluster, first);
	snprintf(recovery->text, sizeof(recovery->text), "%s%s%s", first,
		 options, recovery->section);
	return recovery->text;
}

/* --- the choice --- */

static const char *when(const struct archive *archive, char text[WHEN_BYTES])
{
	const time_t second = (time_t)(archive->wall_ns / NS_PER_SEC);
	const int64_t age_sec =
		MAX(clock_wall_ns() - archive->wall_ns, 0) / NS_PER_SEC;
	struct tm utc;
	const size_t used = strftime(text, WHEN_BYTES, "%F %T UTC",
				     gmtime_r(&second, &utc));

	snprintf(text + used, WHEN_BYTES - used,
		 ", %" PRId64 " h %" PRId64 " min %" PRId64 " s old",
		 age_sec / 3600, age_sec / 60 % 60, age_sec % 60);
	return text;
}

static const char *why_unread(const struct shelf_item *item)
{
	return item->err == RFS_ERR_VERSION
		       ? "needs a later release"
		       : "is damaged, or needs another --encryption-key";
}

static void print_list(const struct shelf *shelf, FILE *out)
{
	char text[WHEN_BYTES], size[24];

	fprintf(out, "%-16s  %-10s  %-16s  %10s  %s\n", "GENERATION",
		"CHECKPOINT", "CLUSTER", "SIZE", "STATE OF");
	for (size_t i = 0; i < shelf->count; i++) {
		const struct shelf_item *item = &shelf->items[i];
		const struct archive *archive = &item->archive;

		fprintf(out, "%016" PRIx64 "  %-10" PRIx64 "  ",
			archive->generation, archive->id);
		if (item->err != RFS_ERR_OK)
			fprintf(out, "%s\n", why_unread(item));
		else
			fprintf(out, "%-16s  %10s  %s\n", archive->cluster_id,
				units_format_size(archive->bytes, size,
						  sizeof(size)),
				when(archive, text));
	}
}

/* objectd needs only the section "objects", but the parser needs a node. */
static int open_shelf(struct recovery *recovery)
{
	struct config_node node = {.name = "recover",
				   .address = "127.0.0.1",
				   .raft_port = CONFIG_RAFT_PORT};
	struct node_key key;

	keys_init();
	if (keys_generate(&key) != RFS_ERR_OK)
		return CLI_FAILED;
	memcpy(node.key, key.public_key, sizeof(node.key));
	keys_wipe(&key);
	if (shelf_open(&recovery->shelf,
		       make_text(recovery, &node, "recover", "")) != RFS_ERR_OK)
		return newhost_fail(recovery->host,
				    "cannot read the bucket: %s",
				    recovery->shelf.fault);
	if (recovery->shelf.count == 0)
		return newhost_fail(recovery->host,
				    "the bucket has no checkpoint below this "
				    "prefix; check --bucket and --prefix");
	return CLI_OK;
}

static bool is_wanted(const struct recovery *recovery,
		      const struct archive *archive)
{
	return (!recovery->generation ||
		recovery->generation == archive->generation) &&
	       (!recovery->checkpoint || recovery->checkpoint == archive->id);
}

static int check_choice(const struct recovery *recovery)
{
	const struct shelf *shelf = &recovery->shelf;
	const char *fault =
		"no checkpoint matches --generation and --checkpoint";

	for (size_t i = 0; i < shelf->count; i++)
		if (is_wanted(recovery, &shelf->items[i].archive))
			fault = NULL;
	if (recovery->generation == 0 &&
	    shelf->items[0].archive.generation !=
		    shelf->items[shelf->count - 1].archive.generation)
		fault = "several clusters have used this prefix; choose one "
			"with --generation";
	if (fault == NULL)
		return CLI_OK;
	print_list(shelf, stderr);
	return newhost_fail(recovery->host, "%s", fault);
}

/* --- unpacking --- */

static const char *path_of(const struct recovery *recovery, const char *name,
			   char path[PATH_BYTES])
{
	snprintf(path, PATH_BYTES, "%s/%s", recovery->host->config.data_dir,
		 name);
	return path;
}

static int remove_one(const char *path, const struct stat *st, int kind,
		      struct FTW *walk)
{
	(void)st;
	(void)kind;
	(void)walk;
	return remove(path);
}

static int remove_stage(const struct recovery *recovery)
{
	char stage[PATH_BYTES];

	return nftw(path_of(recovery, STAGE, stage), remove_one, 16,
		    FTW_DEPTH | FTW_PHYS | FTW_MOUNT) == 0 ||
			       errno == ENOENT
		       ? CLI_OK
		       : cli_fail_errno(stage);
}

static int make_stage(const struct recovery *recovery)
{
	const char *name = recovery->host->config.supervisor.user;
	const struct passwd *user = name[0] != '\0' ? getpwnam(name) : NULL;
	char stage[PATH_BYTES];

	if (newdisk_make(recovery->host) != CLI_OK ||
	    remove_stage(recovery) != CLI_OK ||
	    process_make_dir(path_of(recovery, STAGE, stage)) != RFS_ERR_OK)
		return CLI_FAILED;
	return user == NULL || lchown(stage, user->pw_uid, user->pw_gid) == 0
		       ? CLI_OK
		       : cli_fail_errno(stage);
}

/* CORRUPT: the archive is damaged. Other errors were printed. */
static enum rfs_err feed(struct recovery *recovery, const char *const *argv,
			 bool with_content)
{
	char stage[PATH_BYTES];
	struct helper helper;

	if (!oneshot_start(
		    &(struct oneshot){
			    .argv = argv,
			    .config = recovery->text,
			    .dir = path_of(recovery, STAGE, stage),
			    .user = recovery->host->config.supervisor.user,
		    },
		    &helper))
		return RFS_ERR_IO;
	const enum rfs_err err = shelf_copy(
		&recovery->shelf, &recovery->archive, with_content, helper.fd);
	const int code = helper_end(&helper);

	if (err == RFS_ERR_CORRUPT || (!err && code == ARCHIVE_EXIT_DAMAGED))
		return RFS_ERR_CORRUPT;
	if (err == RFS_ERR_OK && code == 0)
		return RFS_ERR_OK;
	newhost_fail(recovery->host,
		     "%s%s; correct that and repeat the command",
		     err ? "cannot read the bucket: " : argv[0],
		     err ? recovery->shelf.fault : " has failed");
	return RFS_ERR_IO;
}

static enum rfs_err unpack(struct recovery *recovery,
			   const struct archive *archive)
{
	static const char *const storaged[] = {"raftfs-storaged", "--recover",
					       NULL};
	static const char *const raftd[] = {"raftfs-raftd", "--recover",
					    ONESHOT_CONFIG, NULL};

	recovery->archive = *archive;
	make_text(recovery, &recovery->host->node, archive->cluster_id,
		  archive->options);
	if (make_stage(recovery) != CLI_OK)
		return RFS_ERR_IO;
	const enum rfs_err err = feed(recovery, storaged, true);

	return err != RFS_ERR_OK ? err : feed(recovery, raftd, false);
}

/* Only damage leads to an older checkpoint; a store that is away does not. */
static int unpack_newest(struct recovery *recovery)
{
	for (size_t i = 0; i < recovery->shelf.count; i++) {
		const struct shelf_item *item = &recovery->shelf.items[i];

		if (!is_wanted(recovery, &item->archive))
			continue;
		const enum rfs_err err =
			item->err ? item->err
				  : unpack(recovery, &item->archive);

		if (err == RFS_ERR_OK)
			return CLI_OK;
		if (err == RFS_ERR_IO)
			return CLI_FAILED;
		newhost_fail(recovery->host, "checkpoint %" PRIx64 " %s%s",
			     item->archive.id,
			     item->err ? why_unread(item) : "is damaged",
			     err == RFS_ERR_VERSION ? "" : "; passed over");
		if (err == RFS_ERR_VERSION)
			return CLI_FAILED;
	}
	return newhost_fail(recovery->host, "no checkpoint can be used");
}

/* --- the node --- */

/* An interrupted init may have left its permission to start without a log. */
static int configure(struct recovery *recovery)
{
	uint8_t manifest[ARCHIVE_MANIFEST_BYTES];
	char path[PATH_BYTES];

	(void)unlink(path_of(recovery, CONFIG_FIRST_START, path));
	archive_encode(&recovery->archive, manifest);
	if (directory_replace_file(
		    path_of(recovery, STAGE "/" ARCHIVE_MANIFEST, path),
		    manifest, sizeof(manifest)) != 0)
		return cli_fail_errno(path);
	const int status = newhost_save_key(recovery->host);

	return status != CLI_OK
		       ? status
		       : newhost_write(recovery->host, recovery->text, true);
}

/* The old node stays until the bucket has shown a checkpoint. */
static int end_predecessor(struct cli *cli, struct recovery *recovery)
{
	struct newhost *host = recovery->host;
	const int status = newhost_check_text(
		host, make_text(recovery, &host->node, "recover", ""));

	return status == CLI_OK
		       ? init_end_predecessor(cli, host, recovery->is_forced)
		       : status;
}

static int begin(struct cli *cli, struct recovery *recovery)
{
	int status = init_describe(recovery->host);

	if (status != CLI_OK)
		return status;
	status = open_shelf(recovery);
	if (status == CLI_OK)
		status = check_choice(recovery);
	if (status == CLI_OK && recovery->host->is_configured)
		status = end_predecessor(cli, recovery);
	if (status == CLI_OK)
		status = init_clear_chunk_dir(recovery->host);
	if (status == CLI_OK)
		status = unpack_newest(recovery);
	shelf_close(&recovery->shelf);
	if (status == CLI_OK)
		return configure(recovery);
	(void)remove_stage(recovery);
	return status;
}

static int resume(struct recovery *recovery)
{
	const struct config *config = &recovery->host->config;
	char path[PATH_BYTES];
	FILE *in = fopen(path_of(recovery, STAGE "/" ARCHIVE_MANIFEST, path),
			 "re");
	const bool is_begun =
		in != NULL &&
		archive_read(in, &recovery->archive) == RFS_ERR_OK;

	if (in != NULL)
		fclose(in);
	if (is_begun && !config->is_client && !config->join &&
	    strcmp(config->cluster_id, recovery->archive.cluster_id) == 0 &&
	    is_wanted(recovery, &recovery->archive))
		return CLI_OK;
	return newhost_fail(recovery->host,
			    "by %s this host belongs to the cluster %s; a "
			    "recovery needs an empty host, or --replace",
			    config->path, config->cluster_id);
}

/* rename(2) does not replace a folder that has content. */
static int move(const struct recovery *recovery, const char *staged,
		const char *name)
{
	char from[PATH_BYTES], to[PATH_BYTES];

	path_of(recovery, staged, from);
	path_of(recovery, name, to);
	return (rename(from, to) == 0 || errno == ENOENT) &&
			       directory_sync_of(to) == 0
		       ? CLI_OK
		       : cli_fail_errno(to);
}

/* The ids are texts, as --generation and --checkpoint take them. */
static void print_json(const char *kind, const struct archive *archive,
		       const char *fault)
{
	char generation[17], id[17];

	snprintf(generation, sizeof(generation), "%016" PRIx64,
		 archive->generation);
	snprintf(id, sizeof(id), "%" PRIx64, archive->id);
	result_print(kind, NULL, result_text("generation", generation),
		     result_text("checkpoint", id),
		     result_text("cluster", archive->cluster_id),
		     result_uint("bytes", archive->bytes),
		     result_int("time_ns", archive->wall_ns),
		     result_uint("lost_chunks", archive->lost_count),
		     result_text("fault", fault));
}

static void tell(const struct archive *archive)
{
	char text[WHEN_BYTES];

	print_json("recovered", archive, NULL);
	result_advise("Recovered checkpoint %" PRIx64
		      " of generation %016" PRIx64
		      ".\nIts state is of %s; later changes are lost.\n",
		      archive->id, archive->generation, when(archive, text));
	if (archive->lost_count > 0)
		result_advise("It lacks %" PRIu64
			      " chunks that were lost before; "
			      "\"raftfs status\" names their files.\n",
			      archive->lost_count);
	result_advise(
		"The old objects are only read. If the old cluster is gone for "
		"good, run:\n  raftfs objects adopt --force\n");
	fflush(stdout);
}

static int run(struct cli *cli, struct recovery *recovery)
{
	struct newhost *host = recovery->host;
	int status = recovery->replaces
			     ? init_open_used(cli, host, recovery->is_forced)
			     : newhost_open(host, cli);

	if (status == CLI_OK)
		status = service_check(host);
	if (status == CLI_OK)
		status = host->is_configured && !recovery->replaces
				 ? resume(recovery)
				 : begin(cli, recovery);
	if (status == CLI_OK && newdisk_chunk_dir(host)[0] != '\0')
		status = move(recovery, STAGE "/storaged/" CHUNK_LABEL_CHUNKS,
			      STAGE "/storaged/" CHUNK_LABEL_MOVING);
	if (status == CLI_OK)
		status = move(recovery, STAGE "/storaged", "storaged");
	if (status == CLI_OK)
		status = move(recovery, STAGE "/raftd", "raftd");
	if (status != CLI_OK)
		return status;
	tell(&recovery->archive);
	status = init_start(cli, host);
	if (status != CLI_OK)
		return status;
	fflush(stdout);
	schedule_note_succession(cli, WHAT, NULL);
	return remove_stage(recovery);
}

static int list(const struct cli *cli, struct recovery *recovery)
{
	const int status = open_shelf(recovery);

	if (status == CLI_OK && !cli->json)
		print_list(&recovery->shelf, stdout);
	for (size_t i = 0; status == CLI_OK && i < recovery->shelf.count; i++) {
		const struct shelf_item *item = &recovery->shelf.items[i];

		print_json("checkpoint", &item->archive,
			   item->err != RFS_ERR_OK ? why_unread(item) : NULL);
	}
	shelf_close(&recovery->shelf);
	return status;
}

int objects_recover(struct cli *cli, int argc, char **argv)
{
	static const struct option longs[] = {
		NEWHOST_OPTIONS,
		NEWHOST_DATA_OPTIONS,
		{"endpoint", required_argument, NULL, 'E'},
		{"bucket", required_argument, NULL, 'U'},
		{"prefix", required_argument, NULL, 'P'},
		{"region", required_argument, NULL, 'R'},
		{"ca", required_argument, NULL, 'A'},
		{"credentials", required_argument, NULL, 'S'},
		{"encryption-key", required_argument, NULL, 'Y'},
		{"list", no_argument, NULL, 'L'},
		{"replace", no_argument, NULL, 'X'},
		{"force", no_argument, NULL, 'F'},
		{"generation", required_argument, NULL, 'G'},
		{"checkpoint", required_argument, NULL, 'C'},
		{NULL, 0, NULL, 0},
	};
	struct recovery recovery = {.host = newhost_new(WHAT)};

	if (recovery.host == NULL)
		return cli_fail(WHAT, RFS_ERR_NOMEM);
	int status = cli_long_options(cli, "objects", &argc, &argv, "h", longs,
				      take_option, &recovery);

	if (cli->where == NULL)
		cli->where = RAFTFS_CONF;
	if (status == CLI_OK && argc > 0)
		status = cli_usage("objects", WHAT ": takes only options");
	if (status == CLI_OK && recovery.is_forced && !recovery.replaces)
		status = cli_usage("objects", WHAT ": --force needs --replace");
	if (status == CLI_OK && recovery.replaces)
		status = inherit_store(cli, &recovery);
	if (status == CLI_OK)
		status = make_section(&recovery);
	if (status == CLI_OK)
		status = recovery.lists ? list(cli, &recovery)
					: run(cli, &recovery);
	newhost_free(recovery.host);
	return status;
}
