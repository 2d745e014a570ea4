/* The value of time_sync.servers as text and back.
 *
 *	HOST[:PORT]		an NTP server, by address or name
 *	pool://NAME[:PORT]	up to four servers of that name
 *	nts://HOST[:PORT]	an NTS server; PORT is that of key establishment
 *	nts-pool://NAME[:PORT]
 *
 * Each may end with ,poll=DURATION. An address of fe80::/10 may have a zone
 * (RFC 4007, section 11), which stays a part of config_server.address.
 */
#ifndef RAFTFS_COMMON_CONFIG_CONFIG_SERVERS_H
#define RAFTFS_COMMON_CONFIG_CONFIG_SERVERS_H

#include <stdbool.h>

#include "common/config/config.h"
#include "common/units.h"

#define CONFIG_SERVERS_REASON_BYTES 160
#define CONFIG_SERVERS_TEXT_BYTES   (CONFIG_PATH_MAX + 2)

#define CONFIG_POLL_LEAST_NS	  (2 * NS_PER_SEC)
#define CONFIG_POLL_POOL_LEAST_NS (64 * NS_PER_SEC)
#define CONFIG_POLL_MOST_NS	  (1024 * NS_PER_SEC)

/* Cuts the next server with its options from *rest, as strtok_r() does. Blanks
 * and commas separate servers. Returns NULL if no server is left. */
const char *config_servers_next_word(char **rest);

/* These two convert the list of servers from text and to text. If the text is
 * invalid, config_servers_parse() returns false and fills in `reason`. */
bool config_servers_parse(const char *text, struct config_servers *place,
			  char reason[CONFIG_SERVERS_REASON_BYTES]);
void config_servers_format(const struct config_servers *servers,
			   char text[CONFIG_SERVERS_TEXT_BYTES]);

/* Returns true if some servers use NTS and others do not. */
bool config_servers_are_mixed(const struct config_servers *servers);

#endif
