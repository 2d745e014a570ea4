/* Splits the source, and relates its directory to the client's. */
#include "client/mount/setup/hostsource.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/lib/relocate.h"
#include "client/lib/session.h"
#include "common/value.h"

#define DEFAULT_KEY "/etc/raftfs/node.key"

static bool is_missing(const char *path)
{
	return access(path, F_OK) != 0 && errno == ENOENT;
}

bool hostsource_is(const char *text)
{
	const char *slash = strchr(text, '/');
	char first[PATH_MAX];

	if (slash == NULL || slash == text || slash[-1] != ':' ||
	    access(text, F_OK) == 0)
		return false;
	snprintf(first, sizeof(first), "%.*s", (int)strcspn(text, ","), text);
	const char *ending = strrchr(first, '.');

	return ending == NULL || strcmp(ending, ".sock") != 0 ||
	       strchr(first, '/') != NULL;
}

bool hostsource_parse(const char *text, struct hostsource *source)
{
	const char *dir = strchr(text, '/');
	char *hosts = strndup(text, (size_t)(dir - text) - 1);
	bool good = hosts != NULL && known_parse_hosts(hosts, &source->hosts);

	free(hosts);
	if (!good) {
		fprintf(stderr,
			"raftfs-mount: %s: expected up to %d of HOST, "
			"HOST:PORT "
			"or [IPV6]:PORT with commas between, then :/DIR\n",
			text, KNOWN_HOSTS_MAX);
		return false;
	}
	if (value_path(dir, source->dir, sizeof(source->dir)))
		return true;
	fprintf(stderr,
		"raftfs-mount: %s: the directory is too long or contains "
		"\"..\"\n",
		text);
	return false;
}

/* The package raftfs brings a configuration, but no key. Other faults of the
 * file are left to raftfs_open(). */
static bool lacks_key(const char *config_path)
{
	static struct config config; /* large */

	if (config_load_any(config_path, NULL, &config) != RFS_ERR_OK)
		return strcmp(config_path, RAFTFS_CONF) == 0 &&
		       is_missing(DEFAULT_KEY);
	relocate(&config);
	return is_missing(config.key_file);
}

bool hostsource_has_joined(const char *config_path)
{
	const bool has_file = !is_missing(config_path);

	if (has_file && !lacks_key(config_path))
		return true;
	fprintf(stderr,
		"raftfs-mount: this host has not joined a cluster: %s %s.\n"
		"On a node, run \"raftfs client add NAME DIR\"; then run here "
		"the command \"raftfs join HOST TOKEN\" that it prints.\n",
		config_path,
		has_file ? "names no key that exists" : "does not exist");
	return false;
}

/* The rest of path after the names of root, however many slashes separate them.
 * NULL: path is not in root. */
static const char *below(const char *root, const char *path)
{
	while (*(root += strspn(root, "/")) != '\0') {
		const size_t bytes = strcspn(root, "/");

		path += strspn(path, "/");
		if (strcspn(path, "/") != bytes ||
		    memcmp(path, root, bytes) != 0)
			return NULL;
		root += bytes;
		path += bytes;
	}
	return path;
}

const char *hostsource_subdir(const struct hostsource *source,
			      struct raftfs *fs)
{
	if (!session_is_remote(fs))
		return source->dir;
	const char *root = session_export_path(fs);
	const char *shown = source->dir[0] != '\0' ? source->dir : "/";
	const char *rest = below(root, source->dir);

	if (rest != NULL)
		return rest;
	fprintf(stderr,
		"raftfs-mount: %s: this client may mount only %s, or a "
		"directory "
		"below it\n",
		shown, root);
	return NULL;
}
