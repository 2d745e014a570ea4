/* The addresses of the host names that this process uses: one table for each
 * process, for the thread of its loop.
 *
 * Users of an address call names_pick() before each attempt and say whether the
 * last one failed. That never waits: it answers from the table, and has the
 * name looked up for the next attempt.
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

#define NAMES_ADDRESSES_MAX 8 /* of one name; further ones are left out */
#define NAMES_ADDRESS_BYTES RESOLVER_ADDRESS_BYTES

/* The address for the next attempt. `address` holds the last one, or "". It
 * stays, unless it has failed or the name has lost it. False: no address is
 * known, and `address` is "". */
bool names_pick(const char *host, bool failed,
		char address[NAMES_ADDRESS_BYTES]);

/* The i-th known address; NULL after the last. Valid until the next event. */
const char *names_address(const char *host, uint32_t i);

/* Why the last lookup failed: "no such name". NULL: it did not fail. */
const char *names_fault(const char *host);

/* No lookup of the name has ended yet. */
bool names_is_pending(const char *host);

/* Have the name looked up, at most once a second. */
void names_ask(const char *host);

/* From now on names_ask() calls this instead of notifying the supervisor. */
void names_ask_by(void (*ask)(const char *host));

/* The numeric address at which a node with this host listens. For a name that
 * is every address of the machine, unless names_set_listen() says otherwise. */
const char *names_listen(const char *host);

/* ---- for the process that looks names up ---- */

/* From now on this process asks the name servers itself. `changed` is called
 * from the loop when a name has got addresses; it may be NULL. */
void names_serve(struct ev_loop *loop, void (*changed)(void *ctx), void *ctx);
void names_stop(void);

/* Look up the names in the configuration that have no address yet. The second
 * function waits for the answers, a second at most; it is for the start of a
 * program, before names_serve(). */
void names_ask_missing(const struct config *config);
void names_await(const struct config *config);

/* address "": every address. True: names_listen(host) has changed. */
bool names_set_listen(const char *host, const char *address);

/* Counts the changes of the table; 0: it is empty. */
uint64_t names_generation(void);
/* A descriptor with a copy of the table, the caller's to close. -1: logged. */
int names_export(void);
/* Replace the table by that copy. fd is borrowed. Errors are logged. */
void names_import(int fd);

#endif
