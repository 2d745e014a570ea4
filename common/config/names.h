/* A cache of the addresses of the host names that this process uses. Each
 * process has one table, which only the thread of its event loop may use.
 *
 * Call names_pick() before each attempt to connect, and say whether the last
 * attempt failed. It never waits: it answers from the table, and has the name
 * looked up for the next attempt.
 *
 *	daemon			supervisor
 *	names_pick() --X_LOOKUP--> names_ask() --> resolver.h
 *	names_import() <--HANDOUT_NAMES-- names_export()
 *
 * So a daemon needs no access to /etc or to name servers. A program without a
 * supervisor fills its own table (names_serve()), or asks another process
 * (names_ask_by()).
 *
 * A name keeps its addresses when a lookup fails. A wrong address is harmless,
 * because keys identify the nodes. Every function also takes a numeric host,
 * which is its own answer.
 */
#ifndef RAFTFS_COMMON_CONFIG_NAMES_H
#define RAFTFS_COMMON_CONFIG_NAMES_H

#include <ev.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/config/config.h"
#include "common/os/resolver.h"

/* Addresses kept for one name; further ones are dropped. */
#define NAMES_ADDRESSES_MAX 8
#define NAMES_ADDRESS_BYTES RESOLVER_ADDRESS_BYTES

/* Picks the address of `host` for the next attempt to connect. On entry,
 * `address` has that of the last attempt, or "", and `failed` says whether that
 * attempt failed. The same address is used again, unless it has failed or no
 * longer belongs to the name. Returns false, with `address` "", if no address
 * is known. */
bool names_pick(const char *host, bool failed,
		char address[NAMES_ADDRESS_BYTES]);

/* Returns the i-th known address of the host; NULL after the last. The text is
 * valid until the event loop runs again. */
const char *names_address(const char *host, uint32_t i);

/* Returns why the last lookup failed, such as "no such name", or NULL if it did
 * not fail. */
const char *names_fault(const char *host);

/* Returns true while no lookup of the name has ended yet. */
bool names_is_pending(const char *host);

/* Asks for a new lookup of the name, without waiting for it. A name is looked
 * up at most once a second. */
void names_ask(const char *host);

/* From now on names_ask() calls this instead of notifying the supervisor. */
void names_ask_by(void (*ask)(const char *host));

/* Returns the numeric address at which this node listens, given the `host` in
 * its section. If `host` is a name, the result is the wildcard address, unless
 * names_set_listen() has set another. */
const char *names_listen(const char *host);

/* ---- for the process that looks names up ---- */

/* From now on this process asks the name servers itself. `changed` is called
 * from the loop when a name has got addresses; it may be NULL. */
void names_serve(struct ev_loop *loop, void (*changed)(void *ctx), void *ctx);
void names_stop(void);

/* Both start lookups for the host names in the configuration that have no
 * address yet. names_await() also waits up to a second for the answers; it is
 * for the start of a program, before names_serve(). */
void names_ask_missing(const struct config *config);
void names_await(const struct config *config);

/* Sets the result of names_listen(host); "" means every address. Returns true
 * if that result has changed. */
bool names_set_listen(const char *host, const char *address);

/* Counts the changes of the table; 0 while the table is empty. */
uint64_t names_generation(void);
/* Returns a descriptor with a copy of the table, which the caller closes. Logs
 * an error and returns -1 on failure. */
int names_export(void);
/* Replaces this process's table of addresses by the copy in `fd`, which
 * names_export() has made. fd is borrowed. Errors are logged. */
void names_import(int fd);

#endif
