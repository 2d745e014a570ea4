/* Hosts as people write them: a name or a numeric address, perhaps with a port.
 * Only text is handled here; resolver.h finds the addresses of a name. */
#ifndef RAFTFS_COMMON_OS_HOST_H
#define RAFTFS_COMMON_OS_HOST_H

#include <stdbool.h>
#include <stdint.h>

#define HOST_BYTES 256 /* the longest name of the DNS fits */

/* The text is an IPv4 or IPv6 address. */
bool host_is_numeric(const char *text);

/* Returns true if this canonical address is a loopback address; false for
 * names. */
bool host_is_loopback(const char *address);

/* Returns true if the text is a link-local IPv6 address (fe80::/10) without a
 * zone, such as "%eth0". */
bool host_needs_zone(const char *text);

/* Returns true if listeners at these two hosts of this machine may conflict:
 * the hosts are the same, or one is a name, which may stand for every
 * address. */
bool host_may_overlap(const char *a, const char *b);

/* Normalizes a host: an address as inet_ntop() prints it, a name in lower case.
 * Returns false if the text is neither. */
bool host_canonical(const char *text, char host[HOST_BYTES]);

/* Splits the text into host and port. It accepts "HOST", "HOST:PORT", "[IPV6]",
 * "[IPV6]:PORT" and a bare IPv6 address. *port stays as it is if the text has
 * none. Returns an error text, or NULL on success. */
const char *host_split(const char *text, char host[HOST_BYTES], uint16_t *port);

#endif
