/* Finds the origin of chunks by the label, members.conf or raftfs.conf. */
#include "client/cli/setup/old_chunks.h"

#include <fts.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cli/setup/newdisk.h"
#include "common/config/chunk_label.h"

#define PATH_BYTES (CONFIG_PATH_MAX + 32)

static void find_by_label(const struct newhost *host, struct old_chunks *old)
{
	const char *dir = newdisk_chunk_dir(host);
	struct chunk_label label;

	snprintf(old->dir, sizeof(old->dir), "%s/" CHUNK_LABEL_CHUNKS, dir);
	if (chunk_label_load(dir, CHUNK_LABEL_FILE, &label) != RFS_ERR_OK)
		return;
	strcpy(old->cluster, label.cluster);
	old->origin.node = label.node;
	old->origin.must_stay = !newdisk_has_own_label(host, dir);
}

/* members.conf is on the disk of the chunks, and raftfs.conf need not be. */
static void find_in_data_dir(const struct newhost *host, struct old_chunks *old)
{
	const struct config *config = &host->config;
	const char *dir = newdisk_data_dir(host);
	const char *name = host->is_configured ? config->self : host->node.name;
	struct config_members members;
	char path[PATH_BYTES];

	snprintf(old->dir, sizeof(old->dir), "%s/" OLD_CHUNKS_IN_DATA_DIR, dir);
	snprintf(path, sizeof(path), "%s/" CONFIG_MEMBERS_FILE, dir);
	if (newdisk_used_bytes(old->dir, 0) == 0)
		return;
	const bool is_own =
		host->is_configured && strcmp(dir, config->data_dir) == 0;

	if (is_own) {
		strcpy(old->cluster, config->cluster_id);
		old->origin.node = config_self(config)->id;
	}
	if (config_load_members(path, &config_errors_print, &members))
		return;
	for (uint32_t i = 0; i < members.count; i++) {
		memcpy(old->keys[i], members.nodes[i].key, CONFIG_KEY_BYTES);
		if (!is_own && strcmp(members.nodes[i].name, name) == 0)
			old->origin.node = members.nodes[i].id;
	}
	old->origin.member_keys = (ProtobufCBinaryData){
		(size_t)members.count * CONFIG_KEY_BYTES, (uint8_t *)old->keys};
}

void old_chunks_find(const struct newhost *host, struct old_chunks *old)
{
	*old = (struct old_chunks){.origin = DISTRIBUTED_FS__OLD_CHUNKS__INIT};
	old->origin.cluster_id = old->cluster;
	if (newdisk_chunk_dir(host)[0] != '\0')
		find_by_label(host, old);
	else
		find_in_data_dir(host, old);
}

/* A reinstalled host may have another uid for the daemons' user. Files of third
 * users stay theirs, because a hard link could lead to any file. The top comes
 * last, so a repeat goes on. */
static int give_tree(const char *dir, const char *name,
		     const struct passwd *user)
{
	char path[PATH_BYTES];
	struct stat top;

	snprintf(path, sizeof(path), "%s/%s", dir, name);
	if (user == NULL || geteuid() != 0 || lstat(path, &top) != 0 ||
	    top.st_uid == user->pw_uid)
		return CLI_OK;
	FTS *walk = fts_open((char *const[]){path, NULL},
			     FTS_PHYSICAL | FTS_XDEV, NULL);
	int status = walk != NULL ? CLI_OK : cli_fail_errno(path);

	for (FTSENT *each; status == CLI_OK && (each = fts_read(walk));)
		if ((each->fts_info == FTS_F || each->fts_info == FTS_DP) &&
		    each->fts_statp->st_uid == top.st_uid &&
		    lchown(each->fts_accpath, user->pw_uid, user->pw_gid) != 0)
			status = cli_fail_errno(each->fts_path);
	if (walk != NULL)
		fts_close(walk);
	return status;
}

/* With the file accept-disk, the node then doubts all chunks (D22). */
static int relabel(const struct config *config)
{
	const char *dir = config->chunk_dir;
	struct chunk_label label;

	if (chunk_label_load(dir, CHUNK_LABEL_FILE, &label) != RFS_ERR_OK)
		return cli_fail_errno(dir);
	label.node = config_self(config)->id;
	strcpy(label.name, config->self);
	return chunk_label_store(dir, CHUNK_LABEL_FILE, &label) == RFS_ERR_OK
		       ? CLI_OK
		       : cli_fail_errno(dir);
}

int old_chunks_adopt(const struct newhost *host)
{
	const struct config *config = &host->config;
	const struct passwd *user = getpwnam(config->supervisor.user);
	const bool is_apart = config->chunk_dir[0] != '\0';
	const char *dir = is_apart ? config->chunk_dir : config->data_dir;
	int status = give_tree(dir, is_apart ? CHUNK_LABEL_CHUNKS : "storaged",
			       user);

	if (status == CLI_OK && is_apart)
		status = give_tree(dir, CHUNK_LABEL_FILE, user);
	if (status == CLI_OK && is_apart)
		status = relabel(config);
	if (status == CLI_OK)
		result_print("chunks_kept",
			     "The chunks in {path} are of this cluster, and "
			     "stay; the node checks them and fetches the rest.",
			     result_path("path", dir));
	return status;
}
