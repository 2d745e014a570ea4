/* leave: takes this host out of its cluster. No data is deleted. */
#include "client/cli/setup/leave.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "client/cli/admin/ask.h"
#include "client/cli/admin/cluster_process.h"
#include "client/cli/admin/members.h"
#include "client/cli/question.h"
#include "client/cli/setup/clone.h"
#include "client/cli/setup/newdisk.h"
#include "client/cli/setup/service.h"
#include "common/config/chunk_label.h"
#include "client/lib/mount_mark.h"
#include "common/config/node_dir.h"
#include "common/os/directory.h"
#include "common/os/mounts.h"
#include "proto/key_history.h"

#define LOCK_TRIES 500
#define LOCK_US	   10000
#define NAME_BYTES 48
#define PATH_BYTES (CONFIG_PATH_MAX + NAME_BYTES + 32)

/* --- setting aside --- */

/* `stem`, then "old-" and the time: a path that does not exist. */
static void find_old_path(const char *stem, char between, char path[PATH_BYTES])
{
	char name[NAME_BYTES];
	time_t now = time(NULL);
	struct tm parts;

	do {
		strftime(name, sizeof(name), NODE_DIR_OLD_FORMAT,
			 gmtime_r(&now, &parts));
		snprintf(path, PATH_BYTES, "%s%c%s", stem, between, name);
		now++;
	} while (access(path, F_OK) == 0);
}

/* As scandirat(3), for the node's own entries. */
static int list_data(int dir_fd, struct dirent ***entries)
{
	const int count = scandirat(dir_fd, ".", entries, NULL, alphasort);
	int kept = 0;

	for (int i = 0; i < count; i++) {
		if (node_dir_is_data(dir_fd, (*entries)[i]->d_name))
			(*entries)[kept++] = (*entries)[i];
		else
			free((*entries)[i]);
	}
	return count < 0 ? count : kept;
}

/* A supervisor that ends holds this lock a little longer than its pid file. */
static bool is_in_use(int dir_fd)
{
	const int fd = openat(dir_fd, "supervisor.lock", O_RDONLY | O_CLOEXEC);
	bool is_held = fd >= 0;

	for (int i = 0; is_held && i < LOCK_TRIES; i++) {
		is_held = flock(fd, LOCK_SH | LOCK_NB) != 0;
		if (is_held)
			usleep(LOCK_US);
	}
	if (fd >= 0)
		close(fd);
	return is_held;
}

/* On a full disk, the lock files of the stopped daemons make room. */
static bool make_folder(int dir_fd, const char *name)
{
	if (mkdirat(dir_fd, name, 0700) == 0)
		return true;
	if (errno != ENOSPC && errno != EDQUOT)
		return false;
	(void)unlinkat(dir_fd, "raftd.lock", 0);
	(void)unlinkat(dir_fd, "storaged.lock", 0);
	return mkdirat(dir_fd, name, 0700) == 0;
}

/* The daemons' user owns data_dir, so no link in it is followed. */
static bool move_entries(int dir_fd, const char *old, struct dirent **entries,
			 int count)
{
	const char *name = strrchr(old, '/') + 1;

	if (!make_folder(dir_fd, name))
		return false;
	const int old_fd = openat(
		dir_fd, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	bool good = old_fd >= 0;

	for (int i = 0; good && i < count; i++)
		good = renameat(dir_fd, entries[i]->d_name, old_fd,
				entries[i]->d_name) == 0 ||
		       errno == ENOENT;
	good = good && fsync(old_fd) == 0 && fsync(dir_fd) == 0;
	if (old_fd >= 0)
		close(old_fd);
	return good;
}

/* The label goes last, so a repeat goes on. */
static int set_chunks_aside(const struct newhost *host, bool of_any_node)
{
	const char *chunk_dir = host->config.chunk_dir;
	struct dirent chunks = {.d_name = CHUNK_LABEL_CHUNKS};
	struct dirent label = {.d_name = CHUNK_LABEL_FILE};
	struct dirent *entries[] = {&chunks, &label};
	char old[PATH_BYTES];
	int status = CLI_OK;

	if (of_any_node
		    ? chunk_dir[0] == '\0' ||
			      !chunk_label_dir_has(chunk_dir, CHUNK_LABEL_FILE)
		    : !newdisk_has_own_label(host, chunk_dir))
		return CLI_OK;
	const int fd = open(chunk_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	find_old_path(chunk_dir, '/', old);
	if (fd < 0 || !move_entries(fd, old, entries, 2))
		status = cli_fail_errno(chunk_dir);
	else
		result_print("set_aside",
			     "The old chunks are in {to}; delete them when you "
			     "do not need them.",
			     result_path("path", chunk_dir),
			     result_path("to", old));
	if (status == CLI_OK && (host->is_replaced || of_any_node))
		newdisk_warn_of_room(host, old);
	if (fd >= 0)
		close(fd);
	return status;
}

static int open_folder(int dir_fd, const char *name)
{
	return openat(dir_fd, name,
		      O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
}

/* After all has moved to `old`, so a crash never leaves a part of a state. */
static bool take_chunks_back(int dir_fd, const char *old)
{
	const int old_fd = open_folder(dir_fd, strrchr(old, '/') + 1);
	const int from_fd = open_folder(old_fd, "storaged");
	const int to_fd = make_folder(dir_fd, "storaged")
				  ? open_folder(dir_fd, "storaged")
				  : -1;
	const int fds[] = {old_fd, from_fd, to_fd};
	struct stat st;
	const bool good = to_fd >= 0 && from_fd >= 0 &&
			  fstat(from_fd, &st) == 0 &&
			  fchown(to_fd, st.st_uid, st.st_gid) == 0 &&
			  renameat(from_fd, CHUNK_LABEL_CHUNKS, to_fd,
				   CHUNK_LABEL_CHUNKS) == 0 &&
			  fsync(to_fd) == 0 && fsync(dir_fd) == 0;

	for (size_t i = 0; i < sizeof(fds) / sizeof(*fds); i++)
		if (fds[i] >= 0)
			close(fds[i]);
	return good;
}

static bool remove_tree(char *dir)
{
	FTS *walk = fts_open((char *const[]){dir, NULL},
			     FTS_PHYSICAL | FTS_XDEV, NULL);
	bool good = walk != NULL;

	for (FTSENT *each; good && (each = fts_read(walk));)
		good = each->fts_info == FTS_D ||
		       remove(each->fts_accpath) == 0;
	if (walk != NULL)
		fts_close(walk);
	return good;
}

static int set_data_aside(const struct newhost *host, bool keeps_chunks)
{
	const char *data_dir = host->config.data_dir;
	const int fd = open(data_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct dirent **entries = NULL;
	char old[PATH_BYTES];
	int status = CLI_OK;

	if (fd < 0)
		return errno == ENOENT ? CLI_OK : cli_fail_errno(data_dir);
	const int count = list_data(fd, &entries);
	const bool is_blank = newdisk_is_blank(host);

	find_old_path(data_dir, '/', old);
	if (is_in_use(fd))
		status = newhost_fail(host,
				      "a node still uses %s; stop it, and "
				      "repeat this command",
				      data_dir);
	else if (count < 0 ||
		 (count > 0 && !move_entries(fd, old, entries, count)) ||
		 (keeps_chunks && !take_chunks_back(fd, old)) ||
		 (count > 0 && is_blank && !remove_tree(old)))
		status = cli_fail_errno(data_dir);
	else if (count > 0 && !is_blank)
		result_print("set_aside",
			     "The old data is in {to}; delete it "
			     "when you do not need it.",
			     result_path("path", data_dir),
			     result_path("to", old));
	if (status == CLI_OK && count > 0 && host->is_replaced)
		newdisk_warn_of_room(host, old);
	for (int i = 0; i < count; i++)
		free(entries[i]);
	free(entries);
	close(fd);
	return status;
}

int leave_set_aside(const struct newhost *host, bool keeps_chunks)
{
	const bool is_apart = host->config.chunk_dir[0] != '\0';
	const int status =
		newhost_has_data(host->config.data_dir)
			? set_data_aside(host, keeps_chunks && !is_apart)
			: CLI_OK;

	return status != CLI_OK || keeps_chunks
		       ? status
		       : set_chunks_aside(host, host->clears_chunk_dir);
}

/* call: rename(2), or link(2) for a copy. */
static int set_file_aside(const char *path,
			  int (*call)(const char *from, const char *to))
{
	char old[PATH_BYTES];

	find_old_path(path, '.', old);
	if (call(path, old) != 0)
		return errno == ENOENT ? CLI_OK : cli_fail_errno(path);
	result_print("set_aside", "{path} is now {to}",
		     result_path("path", path), result_path("to", old));
	return directory_sync_of(old) == 0 ? CLI_OK : cli_fail_errno(old);
}

/* A later join or rekey would take up the key of an interrupted one. */
static int set_keys_aside(const struct newhost *host)
{
	static const char *const endings[] = {"." KEY_ENDING_JOIN,
					      "." KEY_ENDING_REKEY,
					      "." KEY_HISTORY_ENDING, ""};
	char path[CONFIG_PATH_MAX + 16];
	int status = CLI_OK;

	for (size_t i = 0;
	     i < sizeof(endings) / sizeof(*endings) && status == CLI_OK; i++) {
		snprintf(path, sizeof(path), "%s%s", host->config.key_file,
			 endings[i]);
		if (strcmp(path, host->next_key_file) != 0)
			status = set_file_aside(path, rename);
	}
	return status;
}

/* An earlier release may have left its own owner and mode on the directory. */
static void tell_if_shared(const struct config *config)
{
	char example[NAME_MAX + 1];

	if (node_dir_is_shared(config, config->data_dir, example))
		result_advise("The other files in %s are untouched. Check that "
			      "its owner and mode let their users in.\n",
			      config->data_dir);
}

/* --- the cluster --- */

/* A mount may have been unable to leave its mark. */
static bool uses_host(const struct mounts_entry *mount,
		      const struct config *config)
{
	return mounts_is_raftfs(mount) &&
	       (mount_mark_exists(config, mount->device) ||
		strcmp(config->path, RAFTFS_CONF) == 0 ||
		strcmp(mount->source, config->path) == 0 ||
		strstr(mount->source, config->run_dir) != NULL);
}

/* The process of a mount ends a little after the unmount. */
static bool has_unlisted_mount(const struct config *config)
{
	for (int i = 0; i < LOCK_TRIES; i++) {
		if (!mount_mark_exists(config, MOUNT_MARK_ANY))
			return false;
		usleep(LOCK_US);
	}
	return true;
}

/* A mount would hang, and lose the changes that it has not sent. */
static int check_mounts(const struct newhost *host)
{
	struct mounts_entry each;
	struct mounts mounts;
	int status = CLI_OK;

	mounts_open(&mounts, MOUNTS_OWN);
	while (mounts_next(&mounts, &each))
		if (uses_host(&each, &host->config))
			status = newhost_fail(host,
					      "%s is mounted; unmount it first",
					      each.path);
	mounts_close(&mounts);
	if (status == CLI_OK && has_unlisted_mount(&host->config))
		return newhost_fail(host,
				    "%s is mounted in a container, or is still "
				    "in use after \"umount -l\"; end that "
				    "mount first, see: pgrep -a raftfs-mount",
				    host->config.self);
	return status;
}

static bool knows_its_removal(const struct config *config)
{
	enum config_standing standing = CONFIG_STANDING_NONE;
	struct config *copy = malloc(sizeof(*copy));

	if (copy == NULL)
		return false;
	*copy = *config;
	const enum rfs_err err =
		config_overlay(copy, &config_errors_print, &standing);

	free(copy);
	return err == RFS_ERR_OK && standing == CONFIG_STANDING_REMOVED;
}

/* The last node has the last copy of everything. */
static int check_empty(struct cli *cli, const struct newhost *host)
{
	struct raftfs_space usage;
	struct raftfs_history history;
	int status = cli_open(cli);

	if (status != CLI_OK)
		return status;
	enum rfs_err err = raftfs_statfs(cli->fs, &usage);

	if (err == RFS_ERR_OK)
		err = raftfs_history(cli->fs, &history);
	raftfs_close(cli->fs);
	cli->fs = NULL;
	if (err != RFS_ERR_OK)
		return cli_fail(host->command, err);
	if (usage.files <= 1 && history.snapshots == 0)
		return CLI_OK;
	return newhost_fail(
		host,
		"%s is the only node of the cluster %s, which has "
		"files; --force ends that cluster, and sets its data aside",
		host->config.self, host->config.cluster_id);
}

/* Such a node reaches no leader, and a founder does not even start. The removal
 * on another node counts the copies. */
static bool has_lost_data(const struct newhost *host)
{
	return newhost_is_empty(host) || newhost_has_lost_log(host);
}

/* *is_listed: the cluster may still count this node as a member. */
static int end_membership(struct cli *cli, const struct newhost *host,
			  bool is_forced, bool *is_listed)
{
	const struct config *config = &host->config;
	DistributedFs__ControlReply *reply;

	if (knows_its_removal(config))
		return CLI_OK;
	*is_listed = has_lost_data(host);
	if (*is_listed)
		return CLI_OK;
	if (cluster_process_find(config) == 0 ||
	    ask_members(cli, host->command, &reply) != CLI_OK) {
		*is_listed = true;
		return is_forced
			       ? CLI_OK
			       : newhost_fail(host,
					      "%s does not run or reaches no "
					      "leader, so it may "
					      "have the last copy of some "
					      "data; start it, or add --force",
					      config->self);
	}
	const bool is_member =
		members_by_id(reply->members, config_self(config)->id) != NULL;
	const bool is_alone = reply->members->n_members == 1;

	collect_free(reply);
	if (!is_member)
		return CLI_OK;
	if (is_alone)
		return is_forced ? CLI_OK : check_empty(cli, host);
	const int status = members_remove_checked(cli, config->self, is_forced);

	*is_listed = status != CLI_OK && is_forced;
	return *is_listed ? CLI_OK : status;
}

int leave_confirm(const struct cli *cli, const struct newhost *host)
{
	const struct config *config = &host->config;

	if (!question_is_possible(cli) || config->is_client ||
	    cluster_process_find(config) == 0 || has_lost_data(host) ||
	    knows_its_removal(config))
		return CLI_OK;
	return question_ask(
		cli,
		"%s runs as a node of the cluster %s. Take it out of "
		"that cluster, and set its data aside?",
		config->self, config->cluster_id);
}

int leave_begin(struct cli *cli, const struct newhost *host, bool is_forced,
		struct leave_outcome *outcome)
{
	const struct config *config = &host->config;
	const int status = is_forced ? CLI_OK : check_mounts(host);

	outcome->is_listed = config->is_client;
	outcome->is_clone = !config->is_client && clone_is_proved(host);
	if (status != CLI_OK || config->is_client || outcome->is_clone)
		return status;
	return end_membership(cli, host, is_forced, &outcome->is_listed);
}

/* The configuration goes last, so the command can be repeated. */
int leave_finish(const struct newhost *host,
		 const struct leave_outcome *outcome)
{
	const struct config *config = &host->config;
	const bool is_clone = outcome->is_clone, is_listed = outcome->is_listed;
	int status = service_disable(host);

	/* A client has no data; its data_dir may be that of a node. */
	if (status == CLI_OK && !config->is_client)
		status = set_data_aside(host, false);
	if (status == CLI_OK)
		status = set_chunks_aside(host, false);
	if (status == CLI_OK)
		status = set_keys_aside(host);
	if (status == CLI_OK)
		status = set_file_aside(config->path,
					host->is_replaced ? link : rename);
	if (status != CLI_OK)
		return status;
	if (!config->is_client)
		tell_if_shared(config);
	result_print("left",
		     is_clone ? "This clone has left the cluster {cluster}. "
				"The node {name} is not affected."
			      : "{name} has left the cluster {cluster}.",
		     result_text("name", config->self),
		     result_text("cluster", config->cluster_id),
		     result_bool("was_clone", is_clone),
		     result_bool("may_be_listed", is_listed));
	if (is_listed)
		result_advise("If the old cluster %s still runs and lists it, "
			      "and this host was no "
			      "clone of it, run this on a node of that "
			      "cluster, and of no other:\n"
			      "  raftfs %s remove %s\n",
			      config->cluster_id,
			      config->is_client ? "client" : "members",
			      config->self);
	return CLI_OK;
}

int leave_host(struct cli *cli, const struct newhost *host, bool is_forced)
{
	struct leave_outcome outcome;

	if (!host->is_configured) {
		result_print("no_cluster", "This host belongs to no cluster.");
		return is_forced ? set_data_aside(host, false) : CLI_OK;
	}
	const int status = leave_begin(cli, host, is_forced, &outcome);

	return status == CLI_OK ? leave_finish(host, &outcome) : status;
}

int command_leave(struct cli *cli, int argc, char **argv)
{
	static const struct option longs[] = {
		{"force", no_argument, NULL, 'f'},
		{"help", no_argument, NULL, 'h'},
		{NULL, 0, NULL, 0},
	};
	bool is_forced = false;
	int status = cli_long_options(cli, "leave", &argc, &argv, "h", longs,
				      cli_flag, &is_forced);

	if (status != CLI_OK)
		return status;
	if (argc != 0)
		return cli_usage("leave", "leave: takes no name; for another "
					  "host, see: raftfs members remove");
	struct newhost *host = newhost_new("leave");

	if (host == NULL)
		return cli_fail("leave", RFS_ERR_NOMEM);
	if (cli->where == NULL)
		cli->where = RAFTFS_CONF;
	host->gives_up_key = true;
	status = newhost_open(host, cli);
	if (status == CLI_OK && is_forced && host->is_configured)
		status = leave_confirm(cli, host);
	if (status == CLI_OK)
		status = leave_host(cli, host, is_forced);
	newhost_free(host);
	return status;
}
