/* NTP servers from the files *.servers of time_sync.servers_dir.
 *
 * A line "NTP=SERVER..." names servers as time_sync.servers does, but none with
 * NTS. Other lines are ignored, so a file may be a link to the state of
 * systemd-networkd. The hooks in contrib/dhcp write such files.
 */
#ifndef RAFTFS_TIMESYNCD_REFERENCES_SERVER_FILES_H
#define RAFTFS_TIMESYNCD_REFERENCES_SERVER_FILES_H

#include "common/config/config.h"

/* The most text that is collected, with a final NUL. */
#define SERVER_FILES_BYTES 4096

/* Collects the server names from the "NTP=" lines of the files *.servers in
 * `dir`, in the order of the files' names. Returns the descriptor of a file in
 * memory with those names, or -1 with errno set. A missing directory counts as
 * empty. */
int server_files_collect(const char *dir);

/* Appends the servers in a text from server_files_collect() to the list, each
 * once. Logs the words that are wrong or find no room. */
void server_files_append(const char *words, struct config_servers *servers);

#endif
