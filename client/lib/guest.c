/* Loads the node's key and the members, and asks nodes whether they are well.
 */
#include "client/lib/guest.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/lib/raftfs.h"
#include "common/os/keys.h"
#include "proto/tls.h"

#define CACHE_DIR "/var/cache/raftfs"

/* While a node is replaced or gets a new key, the cluster takes that key before
 * its file has the final name. */
static const char *const key_endings[] = {"", "." KEY_ENDING_JOIN,
					  "." KEY_ENDING_REKEY};
#define KEY_FILES (sizeof(key_endings) / sizeof(key_endings[0]))

struct guest {
	struct tls *tls;
	char key_file[CONFIG_PATH_MAX];
	size_t next_ending;
	char own_name[CONFIG_NAME_MAX];
	char host_name[CONFIG_NAME_MAX]; /* found by the last search */
	struct link home;		 /* with the last question */
	uint64_t asked_index;
};

/* Changes to the next key file that can be read. */
static void load_next_key(struct guest *guest)
{
	char path[CONFIG_PATH_MAX + 16];
	struct node_key key;
	struct tls *tls = NULL;

	for (size_t i = 0; i < KEY_FILES && tls == NULL; i++) {
		snprintf(path, sizeof(path), "%s%s", guest->key_file,
			 key_endings[guest->next_ending++ % KEY_FILES]);
		if (eaccess(path, R_OK) != 0 ||
		    keys_load(path, &key) != RFS_ERR_OK)
			continue;
		tls = tls_new_in_library(&key);
		keys_wipe(&key);
	}
	if (tls == NULL)
		return;
	tls_free(guest->tls);
	guest->tls = tls;
}

/* The disk of data_dir may hang or be dead, so the members are kept elsewhere.
 * The mounts that systemd makes need them after a boot, when run_dir is empty.
 */
static const char *members_dir(const struct config *config)
{
	return strcmp(config->path, RAFTFS_CONF) == 0 && geteuid() == 0 &&
			       access("/run/systemd/system", F_OK) == 0
		       ? CACHE_DIR
		       : config->run_dir;
}

static void find_members(struct config *config, struct known *known)
{
	enum config_standing standing;

	known_init(known, config, members_dir(config));
	if (known->learned.count > 0 ||
	    config_overlay(config, NULL, &standing) != RFS_ERR_OK)
		return;
	known->written.count = config->node_count;
	memcpy(known->written.nodes, config->nodes, sizeof(config->nodes));
}

struct guest *guest_new(struct config *config, struct known *known)
{
	struct guest *guest = calloc(1, sizeof(*guest));

	if (guest == NULL)
		return NULL;
	memcpy(guest->key_file, config->key_file, sizeof(guest->key_file));
	memcpy(guest->own_name, config->self, sizeof(guest->own_name));
	link_init(&guest->home);
	keys_init();
	load_next_key(guest);
	if (guest->tls == NULL) {
		free(guest);
		return NULL;
	}
	find_members(config, known);
	return guest;
}

void guest_free(struct guest *guest)
{
	if (guest == NULL)
		return;
	link_fini(&guest->home);
	tls_free(guest->tls);
	free(guest);
}

enum rfs_err guest_search(struct guest *guest, bool is_at_host,
			  struct dial *dial)
{
	const struct membership *members = known_members(&dial->known);

	dial->tls = guest->tls;
	dial->is_guest = true;
	for (uint32_t i = 0; i < members->count; i++) {
		const char *name = members->nodes[i].name;

		dial->avoid[i] =
			strcmp(name, guest->own_name) == 0 ||
			(is_at_host && strcmp(name, guest->host_name) == 0);
	}
	link_init(&dial->link);
	const enum rfs_err err = dial_nodes(dial);

	if (err == RFS_ERR_OK)
		memcpy(guest->host_name, members->nodes[dial->index].name,
		       sizeof(guest->host_name));
	if (err == RFS_ERR_DENIED)
		load_next_key(guest);
	return err;
}

bool guest_check_home(struct guest *guest, const char *socket,
		      const struct belonging_mark *mark, uint64_t known_index)
{
	uint64_t index = 0;
	const bool is_well =
		guest->home.fd >= 0 &&
		dial_take_well(&guest->home, &index) == RFS_ERR_OK &&
		index >= guest->asked_index;

	guest_end_check(guest);
	guest->asked_index = known_index;
	if (link_connect(&guest->home, socket) != RFS_ERR_OK ||
	    dial_ask_well(&guest->home, mark) != RFS_ERR_OK)
		guest_end_check(guest);
	return is_well;
}

void guest_end_check(struct guest *guest)
{
	link_close(&guest->home);
}
