/* Reads the files of time_sync.servers_dir, and parses their words. */
#include "timesyncd/references/server_files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/config/config_servers.h"
#include "common/os/log.h"

#define KEY	       "NTP="
#define FILE_BYTES_MAX 65536

static int is_listed(const struct dirent *entry)
{
	return fnmatch("*.servers", entry->d_name, FNM_PERIOD) == 0;
}

/* Returns 0 or an errno. A missing file is an empty one. */
static int read_text(const char *path, char text[FILE_BYTES_MAX])
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);

	text[0] = '\0';
	if (fd < 0)
		return errno == ENOENT ? 0 : errno;
	const ssize_t bytes = read(fd, text, FILE_BYTES_MAX);
	const int error = bytes < 0 ? errno : EFBIG;

	close(fd);
	if (bytes < 0 || bytes == FILE_BYTES_MAX)
		return error;
	text[bytes] = '\0';
	return 0;
}

/* Cuts the value of the next line with KEY from *rest. NULL: there is none. */
static char *next_value(char **rest)
{
	while (*rest != NULL) {
		char *line = strsep(rest, "\n");

		if (strncmp(line, KEY, strlen(KEY)) == 0)
			return line + strlen(KEY);
	}
	return NULL;
}

static bool names_server(const char *path, const char *server)
{
	static char text[FILE_BYTES_MAX];
	char *rest = text;
	char *value = read_text(path, text) == 0 ? next_value(&rest) : NULL;

	while (value != NULL)
		if (strcmp(strsep(&value, " "), server) == 0)
			return true;
	return false;
}

/* The state of systemd-networkd has no zones. But the directory links beside it
 * has a file of the same form for each interface index. 0: none names it. */
static int networkd_zone(const char *state, const char *server)
{
	char real[PATH_MAX], path[PATH_MAX + 16 + NAME_MAX];
	const struct dirent *link;
	int index = 0;

	if (!host_needs_zone(server) || realpath(state, real) == NULL)
		return 0;
	*strrchr(real, '/') = '\0';
	snprintf(path, sizeof(path), "%s/links", real);
	DIR *links = opendir(path);

	if (links == NULL)
		return 0;
	while (index == 0 && (link = readdir(links)) != NULL) {
		snprintf(path, sizeof(path), "%s/links/%s", real, link->d_name);
		if (names_server(path, server))
			index = atoi(link->d_name);
	}
	closedir(links);
	return index;
}

/* Returns 0 or an errno. A part of a word is never taken, because a part of an
 * address may be another address. */
static int collect_file(const char *path, char words[SERVER_FILES_BYTES])
{
	static char text[FILE_BYTES_MAX];
	const int error = read_text(path, text);
	char *rest = text, *value;

	while (error == 0 && (value = next_value(&rest)) != NULL)
		for (const char *word;
		     (word = config_servers_next_word(&value)) != NULL;) {
			const size_t used = strlen(words);
			const size_t room = SERVER_FILES_BYTES - used;
			const int zone = networkd_zone(path, word);

			if ((size_t)snprintf(words + used, room,
					     zone > 0 ? " %s%%%d" : " %s", word,
					     zone) >= room)
				words[used] = '\0';
		}
	return error;
}

int server_files_collect(const char *dir)
{
	char words[SERVER_FILES_BYTES] = "", path[PATH_MAX];
	struct dirent **names = NULL;
	const int count = scandir(dir, &names, is_listed, alphasort);
	int error = count < 0 && errno != ENOENT ? errno : 0;

	for (int i = 0; i < count; i++) {
		snprintf(path, sizeof(path), "%s/%s", dir, names[i]->d_name);
		if (error == 0)
			error = collect_file(path, words);
		free(names[i]);
	}
	free(names);
	errno = error;

	const int fd = error == 0 ? memfd_create("servers", MFD_CLOEXEC) : -1;

	if (fd < 0 || write(fd, words, strlen(words)) == (ssize_t)strlen(words))
		return fd;
	close(fd);
	errno = ENOMEM;
	return -1;
}

static bool contains(const struct config_servers *servers,
		     const struct config_server *server)
{
	for (uint32_t i = 0; i < servers->count; i++)
		if (servers->list[i].port == server->port &&
		    strcmp(servers->list[i].address, server->address) == 0)
			return true;
	return false;
}

void server_files_append(const char *words, struct config_servers *servers)
{
	char copy[SERVER_FILES_BYTES], reason[CONFIG_SERVERS_REASON_BYTES];
	struct config_servers one;
	char *rest = copy;
	const char *word;

	snprintf(copy, sizeof(copy), "%s", words);
	while ((word = config_servers_next_word(&rest)) != NULL) {
		if (!config_servers_parse(word, &one, reason)) {
			log_warn("time_sync.servers_dir: %s; ignored", reason);
		} else if (one.list[0].nts) {
			log_warn("time_sync.servers_dir: %s is ignored: NTS "
				 "servers belong in time_sync.servers",
				 word);
		} else if (servers->count == CONFIG_SERVERS_MAX) {
			log_notice("time_sync.servers_dir: %s and the rest are "
				   "ignored: there are eight servers already",
				   word);
			return;
		} else if (!contains(servers, &one.list[0])) {
			servers->list[servers->count++] = one.list[0];
		}
	}
}
