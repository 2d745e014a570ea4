/* The value of time_sync.refclocks: reference clocks, separated by spaces.
 *
 *	phc:PATH,error=DURATION[,offset=[-]DURATION][,tai]
 *	sock:PATH,error=DURATION[,offset=[-]DURATION][,tai]
 */
#ifndef RAFTFS_COMMON_CONFIG_CONFIG_REFCLOCKS_H
#define RAFTFS_COMMON_CONFIG_CONFIG_REFCLOCKS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/config/config.h"

#define CONFIG_REFCLOCKS_MAX	      4
#define CONFIG_REFCLOCKS_REASON_BYTES 160
/* The size of sun_path, the longest path of a unix socket. */
#define CONFIG_REFCLOCK_PATH_BYTES 108

enum config_refclock_kind {
	CONFIG_REFCLOCK_PHC,  /* a PTP hardware clock */
	CONFIG_REFCLOCK_SOCK, /* a socket for chrony's SOCK protocol */
};

struct config_refclock {
	enum config_refclock_kind kind;
	char path[CONFIG_REFCLOCK_PATH_BYTES];
	int64_t error_ns;  /* the clock's largest difference from true time */
	int64_t offset_ns; /* added to the clock's time */
	bool tai;	   /* it counts TAI, not UTC */
};

struct config_refclocks {
	uint32_t count;
	struct config_refclock list[CONFIG_REFCLOCKS_MAX];
};

/* Returns false if the text is refused. `reason` then says why, and *refclocks
 * is unchanged. */
bool config_refclocks_parse(const char *text,
			    struct config_refclocks *refclocks,
			    char reason[CONFIG_REFCLOCKS_REASON_BYTES]);

/* Returns the clocks that a loaded configuration uses: none unless
 * time_sync.reference is ntp. */
struct config_refclocks config_refclocks_of(const struct config *config);

#endif
