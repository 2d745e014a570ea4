/* The value of time_sync.servers as text and back. Only config*.c include this.
 *
 *	HOST[:PORT]		an NTP server, by address or name
 *	pool://NAME[:PORT]	as many servers of that name as there is room
 * for nts://HOST[:PORT]	an NTS server; PORT is that of key establishment
 *	nts-pool://NAME[:PORT]
 */
#ifndef RAFTFS_COMMON_OS_CONFIG_SERVERS_H
#define RAFTFS_COMMON_OS_CONFIG_SERVERS_H

#include <stdbool.h>

#include "common/os/config_schema.h"

/* As option_parse() and option_format(). */
bool config_servers_parse(const char *text, struct config_servers *place,
			  char reason[OPTION_REASON_MAX]);
void config_servers_format(const struct config_servers *servers,
			   char text[OPTION_VALUE_MAX]);

/* Some servers have NTS, and others do not. */
bool config_servers_are_mixed(const struct config_servers *servers);

#endif
