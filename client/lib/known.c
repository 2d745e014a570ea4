/* Learns members, keeps them in a file, and lists their addresses. */
#include "client/lib/known.h"

#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "proto/address.h"

#define LOCK_TRIES   50
#define LOCK_STEP_US 10000

void known_init(struct known *known, const struct config *config,
		const char *dir)
{
	*known = (struct known){.written.count = config->node_count};
	memcpy(known->written.nodes, config->nodes, sizeof(config->nodes));
	memcpy(known->cluster_id, config->cluster_id, CONFIG_NAME_MAX);
	membership_path(config, dir, known->path);
	membership_load(known->path, known->cluster_id, &known->learned);
}

const struct membership *known_members(const struct known *known)
{
	return known->learned.count > 0 ? &known->learned : &known->written;
}

bool known_learn(struct known *known, struct bytes image, const uint8_t *teller)
{
	struct membership told;

	if (!membership_decode(image, known->cluster_id, &told) ||
	    (teller != NULL && membership_find(&told, teller) == NULL) ||
	    !membership_replaces(told.index, told.cluster, &known->learned))
		return false;
	known->learned = told;
	return true;
}

/* --- the file --- */

/* A process that was stopped with the lock must not hold up this one. */
static bool take_turn(int dir_fd)
{
	for (int i = 0; i < LOCK_TRIES; i++) {
		if (flock(dir_fd, LOCK_EX | LOCK_NB) == 0)
			return true;
		usleep(LOCK_STEP_US);
	}
	return false;
}

void known_save(const struct known *known)
{
	char copy[MEMBERSHIP_PATH_MAX];
	const char *dir = dirname(strcpy(copy, known->path));

	if (!membership_needs_file(known->path, &known->learned,
				   &known->written))
		return;
	if (mkdir(dir, 0755) == 0)
		(void)chmod(dir, 0755);
	const int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd < 0)
		return;
	/* Every user who has the client's key needs the file. */
	if (take_turn(fd) &&
	    membership_save(known->path, known->cluster_id, &known->learned))
		(void)!fchmodat(AT_FDCWD, known->path, 0644,
				AT_SYMLINK_NOFOLLOW);
	close(fd);
}

/* --- addresses --- */

bool known_parse_hosts(const char *text, struct known_hosts *hosts)
{
	hosts->count = 0;
	for (const char *at = text;; at++) {
		const size_t bytes = strcspn(at, ",");
		char one[HOST_BYTES + sizeof("[]:65535")];

		if (hosts->count == KNOWN_HOSTS_MAX || bytes >= sizeof(one))
			return false;
		struct known_target *host = &hosts->list[hosts->count++];

		snprintf(one, sizeof(one), "%.*s", (int)bytes, at);
		*host = (struct known_target){.port = 0};
		/* A member's name need not be a valid host name. */
		if (bytes > 0 && bytes < CONFIG_NAME_MAX &&
		    strpbrk(one, ":[]") == NULL)
			memcpy(host->host, one, bytes);
		else if (!address_split(one, 0, host->host, sizeof(host->host),
					&host->port))
			return false;
		at += bytes;
		if (*at == '\0')
			return true;
	}
}

static struct known_target target_at(const struct config_node *place,
				     const struct config_node *member)
{
	struct known_target target = {.port = place->storage_port,
				      .member = member};

	memcpy(target.host, place->address, sizeof(target.host));
	return target;
}

static const struct config_node *find_name(const struct membership *members,
					   const char *name)
{
	for (uint32_t i = 0; i < members->count; i++)
		if (strcasecmp(members->nodes[i].name, name) == 0)
			return &members->nodes[i];
	return NULL;
}

size_t known_targets(const struct known *known,
		     struct known_target targets[KNOWN_TARGETS_MAX])
{
	const struct membership *members = known_members(known);
	size_t count = 0;

	for (uint32_t i = 0; i < members->count; i++)
		targets[count++] =
			target_at(&members->nodes[i], &members->nodes[i]);
	for (uint32_t i = 0; i < members->count; i++) {
		const struct config_node *member = &members->nodes[i];
		const struct config_node *section =
			membership_find(&known->written, member->key);

		if (section != NULL && !config_same_endpoint(section, member))
			targets[count++] = target_at(section, member);
	}
	for (size_t i = 0; i < known->hosts.count; i++) {
		const struct known_target *host = &known->hosts.list[i];
		const struct config_node *named =
			find_name(members, host->host);

		if (named != NULL && host->port == 0)
			continue;
		targets[count] = named != NULL ? target_at(named, NULL) : *host;
		targets[count++].port =
			host->port != 0 ? host->port : CONFIG_STORAGE_PORT;
	}
	return count;
}

void known_label(const struct known_target *target,
		 char label[KNOWN_LABEL_BYTES])
{
	if (target->member != NULL)
		snprintf(label, KNOWN_LABEL_BYTES, "%.31s (%.60s port %u)",
			 target->member->name, target->host, target->port);
	else
		snprintf(label, KNOWN_LABEL_BYTES, "%.60s port %u",
			 target->host, target->port);
}
