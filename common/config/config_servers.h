/* The value of time_sync.servers as text and back.
 *
 *	HOST[:PORT]		an NTP server, by address or name
 *	pool://NAME[:PORT]	up to four servers of that name
 *	nts://HOST[:PORT]	an NTS server; PORT is that of key establishment
 *	nts-pool://NAME[:PORT]
 */
#ifndef RAFTFS_COMMON_CONFIG_CONFIG_SERVERS_H
#define RAFTFS_COMMON_CONFIG_CONFIG_SERVERS_H

#include <stdbool.h>

#include "common/config/config.h"

#define CONFIG_SERVERS_REASON_BYTES 160
#define CONFIG_SERVERS_TEXT_BYTES   (CONFIG_PATH_MAX + 2)

/* As option_parse() and option_format(). */
bool config_servers_parse(const char *text, struct config_servers *place,
			  char reason[CONFIG_SERVERS_REASON_BYTES]);
void config_servers_format(const struct config_servers *servers,
			   char text[CONFIG_SERVERS_TEXT_BYTES]);

/* Some servers have NTS, and others do not. */
bool config_servers_are_mixed(const struct config_servers *servers);

#endif
