/* Finds the sockets of the nodes on this host, or remote nodes. */
#include "client/lib/endpoints.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/lib/guest.h"
#include "client/lib/raftfs.h"
#include "client/lib/relocate.h"
#include "common/os/vmclock.h"
#include "proto/sockets.h"
#include "proto/tls.h"

struct sentence {
	char *text;
	size_t bytes;
};

static void say(const struct sentence *to, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

static void say(const struct sentence *to, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(to->text, to->bytes, format, args);
	va_end(args);
}

/* The first fault is the sentence; a person mends them one by one. */
static void first_fault(void *ctx, const char *text)
{
	struct sentence *to = ctx;

	if (to->text[0] == '\0')
		say(to, "%s", text);
}

static enum rfs_err add(struct endpoints *endpoints, const char *path,
			size_t bytes, const struct sentence *reason)
{
	if (endpoints->count == CONFIG_NODES_MAX) {
		say(reason, "more than %d sockets", CONFIG_NODES_MAX);
		return RFS_ERR_INVALID;
	}
	if (bytes >= ENDPOINTS_PATH_MAX) {
		say(reason, "socket path is longer than %d bytes: %.*s",
		    ENDPOINTS_PATH_MAX - 1, (int)bytes, path);
		return RFS_ERR_RANGE;
	}
	char *slot = endpoints->path[endpoints->count++];

	memcpy(slot, path, bytes);
	slot[bytes] = '\0';
	vmclock_watch_beside(slot);
	return RFS_ERR_OK;
}

static enum rfs_err add_config(struct endpoints *endpoints,
			       const struct config *config,
			       const struct sentence *reason)
{
	char path[CONFIG_PATH_MAX + sizeof(SOCKETS_FILES) + 1];
	int bytes = snprintf(path, sizeof(path), "%s/%s", config->run_dir,
			     SOCKETS_FILES);

	vmclock_watch(config->time_sync.vmclock);
	return add(endpoints, path, (size_t)bytes, reason);
}

enum rfs_err endpoints_node_config(const char *path,
				   const struct config_errors *errors,
				   struct config *config)
{
	enum rfs_err err = config_load(path, errors, config);

	if (err == RFS_ERR_OK)
		relocate(config);
	return err;
}

size_t endpoints_cluster_configs(const char *dir,
				 const struct config_errors *errors,
				 struct config *configs)
{
	size_t count = 0;

	for (int n = 1; n <= CONFIG_NODES_MAX; n++) {
		char path[CONFIG_PATH_MAX + 32];

		snprintf(path, sizeof(path), "%s/n%d/raftfs.conf", dir, n);
		if (access(path, F_OK) != 0)
			continue;
		if (endpoints_node_config(path, errors, &configs[count]) ==
		    RFS_ERR_OK)
			count++;
	}
	return count;
}

static enum rfs_err from_dir(const char *dir, struct endpoints *endpoints,
			     const struct sentence *reason)
{
	const struct config_errors errors = {.line = first_fault,
					     .ctx = (void *)reason};
	struct config *configs = calloc(CONFIG_NODES_MAX, sizeof(*configs));

	if (configs == NULL)
		return RFS_ERR_NOMEM;
	size_t count = endpoints_cluster_configs(dir, &errors, configs);
	enum rfs_err err = RFS_ERR_OK;

	for (size_t i = 0; i < count && err == RFS_ERR_OK; i++)
		err = add_config(endpoints, &configs[i], reason);
	free(configs);
	if (err != RFS_ERR_OK || endpoints->count > 0)
		return err;

	/* Perhaps the run directory of one node. */
	char path[CONFIG_PATH_MAX + sizeof(SOCKETS_FILES) + 1];
	int bytes = snprintf(path, sizeof(path), "%s/%s", dir, SOCKETS_FILES);

	if (access(path, F_OK) == 0)
		return add(endpoints, path, (size_t)bytes, reason);
	if (reason->text[0] != '\0')
		return RFS_ERR_INVALID;
	say(reason, "%s holds neither n1/raftfs.conf nor %s", dir,
	    SOCKETS_FILES);
	return RFS_ERR_NOENT;
}

void endpoints_list_members(struct endpoints *endpoints)
{
	struct known_target targets[KNOWN_TARGETS_MAX];
	const size_t count = known_members(&endpoints->known)->count;

	_Static_assert(KNOWN_LABEL_BYTES <= ENDPOINTS_PATH_MAX, "a label fits");
	(void)known_targets(&endpoints->known, targets);
	for (size_t i = 0; i < count; i++)
		known_label(&targets[i], endpoints->path[i]);
	endpoints->count = count;
}

static enum rfs_err add_remote(struct endpoints *endpoints,
			       const struct config *config,
			       const struct sentence *reason)
{
	struct node_key key;

	vmclock_watch(config->time_sync.vmclock);
	keys_init();
	if (keys_load_own(config->key_file,
			  config_client_named(config, config->self)->key,
			  &key) != RFS_ERR_OK) {
		say(reason, "cannot use %s as the key of client \"%s\"",
		    config->key_file, config->self);
		return RFS_ERR_INVALID;
	}
	endpoints->tls = tls_new_in_library(&key);
	keys_wipe(&key);
	known_init(&endpoints->known, config, config->data_dir);
	endpoints_list_members(endpoints);
	return endpoints->tls != NULL ? RFS_ERR_OK : RFS_ERR_NOMEM;
}

static enum rfs_err from_config(const char *path, struct endpoints *endpoints,
				const struct sentence *reason)
{
	const struct config_errors errors = {.line = first_fault,
					     .ctx = (void *)reason};
	struct config *config = calloc(1, sizeof(*config));

	if (config == NULL)
		return RFS_ERR_NOMEM;
	enum rfs_err err = config_load_any(path, &errors, config);

	if (err == RFS_ERR_OK && config->is_client) {
		err = add_remote(endpoints, config, reason);
	} else if (err == RFS_ERR_OK) {
		relocate(config);
		err = add_config(endpoints, config, reason);
	}
	free(config);
	return err;
}

static enum rfs_err from_list(const char *list, struct endpoints *endpoints,
			      const struct sentence *reason)
{
	for (const char *at = list;;) {
		size_t bytes = strcspn(at, ",");

		if (bytes == 0) {
			say(reason, "an empty name in \"%s\"", list);
			return RFS_ERR_INVALID;
		}
		enum rfs_err err = add(endpoints, at, bytes, reason);

		if (err != RFS_ERR_OK)
			return err;
		if (at[bytes] == '\0')
			return RFS_ERR_OK;
		at += bytes + 1;
	}
}

static const char *or_default(const char *where)
{
	if (where == NULL)
		where = getenv("RAFTFS_SOCKET");
	return where != NULL ? where : RAFTFS_CONF;
}

bool endpoints_are_remote(const char *where)
{
	struct config *config = malloc(sizeof(*config));
	bool remote = config != NULL &&
		      config_load_any(or_default(where), NULL, config) ==
			      RFS_ERR_OK &&
		      config->is_client;

	free(config);
	return remote;
}

enum rfs_err endpoints_find(const char *where, struct endpoints *endpoints,
			    char *reason, size_t reason_bytes)
{
	const struct sentence sentence = {reason, reason_bytes};
	struct stat st;

	reason[0] = '\0';
	endpoints->count = 0;
	endpoints->tls = NULL;
	endpoints->guest = NULL;
	where = or_default(where);
	if (strchr(where, ',') != NULL)
		return from_list(where, endpoints, &sentence);
	if (stat(where, &st) != 0) {
		/* A socket that is not there yet may come back; a missing file
		 * without that ending is a mistake. */
		size_t bytes = strlen(where);

		if (bytes > 5 && strcmp(where + bytes - 5, ".sock") == 0)
			return from_list(where, endpoints, &sentence);
		say(&sentence, "%s: no socket, configuration or cluster there",
		    where);
		return RFS_ERR_NOENT;
	}
	if (S_ISDIR(st.st_mode))
		return from_dir(where, endpoints, &sentence);
	if (S_ISSOCK(st.st_mode))
		return from_list(where, endpoints, &sentence);
	return from_config(where, endpoints, &sentence);
}

void endpoints_add_guest(const char *where, struct endpoints *endpoints)
{
	struct config *config = calloc(1, sizeof(*config));
	struct stat st;

	where = or_default(where);
	if (config != NULL && endpoints->tls == NULL && stat(where, &st) == 0 &&
	    S_ISREG(st.st_mode) &&
	    endpoints_node_config(where, NULL, config) == RFS_ERR_OK)
		endpoints->guest = guest_new(config, &endpoints->known);
	free(config);
}
