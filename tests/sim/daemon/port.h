/* The interface between simulated clients and nodes that run the real storaged.
 *
 * A scenario of this folder runs workloads, in these phases:
 *
 *	start()   faults strike everything, for half of --minutes
 *	calm()    all is repaired, until done() holds for all workloads
 *	          then a rest longer than every timeout, with checkpoints
 *	finish()  all nodes are up and have applied the whole log
 *
 * A port is one client process, with a clock, timers and connections. All
 * callbacks come from the world's queue, never from inside a port_...() call,
 * and any port_...() call is allowed in them. Inside a callback,
 * clock_raw_ns(), clock_boot_ns() and clock_slept_ns() read the port's clock,
 * and log lines go to the story, the log of the run. Chance must come from
 * world_chance() and its siblings.
 *
 * Nodes are named by index, from 0 to world->node_count - 1. As in the whole
 * simulator, nothing needs to be freed at the end.
 */
#ifndef RAFTFS_TESTS_SIM_DAEMON_PORT_H
#define RAFTFS_TESTS_SIM_DAEMON_PORT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"
#include "common/config/config.h"
#include "proto/files.pb-c.h"
#include "storaged/core/record/kv.h"
#include "tests/sim/world.h"

/* --- workloads --- */

/* One kind of client. The table in workloads.c lists those of the scenarios
 * `files`, `locks`, `delegations` and `leases`. Every hook but start() may be
 * NULL. */
struct workload {
	const char *name;
	/* Makes the workload's client processes (ports). The nodes are
	 * starting; no leader is elected yet. Returns the ctx of the other
	 * hooks. */
	void *(*start)(struct world *world);
	/* Called when the faults have ended. The clients must complete what
	 * they have begun and release what they hold. They may begin only the
	 * requests of their final checks. */
	void (*calm)(struct world *world, void *ctx);
	/* Returns true when the workload has ended. It is polled after calm(),
	 * and the invariant `liveness` is violated unless it becomes true. */
	bool (*done)(struct world *world, void *ctx);
	/* Polled once done() has returned true. It injects scripted faults
	 * whose results are known, and returns true at their end. */
	bool (*drill)(struct world *world, void *ctx);
	/* Check the final state with the functions under "nodes" below. */
	void (*finish)(struct world *world, void *ctx);
	/* Checks the invariants of the disks. Called once a second in all
	 * phases, and after each power cut and each loss of a disk. */
	void (*inspect)(struct world *world, void *ctx);
};

/* Returns the configuration of all nodes; it is drawn from the seed. Clients
 * need storage.session_timeout_ns (5 to 20 s) and storage.inline_max_bytes (at
 * most 1 KiB): larger writes are uploaded as chunks, in windows of 64 KiB. */
const struct config *port_config(const struct world *world);

/* --- client processes --- */

struct port;
struct port_conn;

struct port_options {
	const char *name; /* for the log of the run; it is copied */
	uint32_t uid;	  /* as storaged sees it; also the gid */
	/* true if the scenario neither freezes this client nor cuts it off */
	bool spared;
	/* True for a client on a host that is no node. It may use only the
	 * directory PORT_EXPORT. */
	bool remote;
};

/* The directory in the root that is exported to the remote client. That client
 * may write there, also as root. */
#define PORT_EXPORT "export"

/* Makes a simulated client process; never returns NULL. Its clock's rate error
 * is within the limit that the scenario assumes (rho). */
struct port *port_new(struct world *world, const struct port_options *options);

/* Kills the client process: its connections close, its timers are cancelled,
 * and no callback follows. The port stays valid for the functions that only
 * read. */
void port_kill(struct port *port);

/* From now on, the client's clock runs fast by rate_ppb. That may exceed rho,
 * the limit that the product assumes. */
void port_set_rate(struct port *port, int64_t rate_ppb);

/* Register `call` to run before each suspend, like a sleep hook of the host.
 * Unlike the other callbacks, it comes from inside port_suspend(). */
void port_before_suspend(struct port *port, void (*call)(void *ctx), void *ctx);

/* Return the client's CLOCK_MONOTONIC_RAW, which a suspend stops, and its
 * clock_boot_ns(), which goes on. */
int64_t port_raw_ns(const struct port *port);
int64_t port_boot_ns(const struct port *port);

/* Returns the raw time that passes during a kernel timeout of timeout_ns on
 * this client. The two differ because the kernel's clock is slewed. */
int64_t port_timer_ns(const struct port *port, int64_t timeout_ns);

/* Run `call` once, when port_raw_ns() has advanced by after_ns (>= 0). Returns
 * a number for port_cancel(), never 0. */
uint64_t port_after(struct port *port, int64_t after_ns,
		    void (*call)(void *ctx), void *ctx);

/* Cancels a timer of port_after(). Does nothing for 0, or for a timer that has
 * fired. */
void port_cancel(struct port *port, uint64_t timer);

/* The scenario applies the next three faults to all ports that are not spared,
 * for up to several session timeouts. A workload may add its own at a critical
 * moment, while world->faults_on. Durations are true time.
 *
 *   freeze   as SIGSTOP: callbacks wait, and the clocks continue
 *   suspend  callbacks wait, and port_raw_ns() stands still
 *   cut_off  frames wait in both directions, and new connections are refused;
 *            an old connection may break on one side long before the other
 */
void port_freeze(struct port *port, int64_t duration_ns);
void port_suspend(struct port *port, int64_t duration_ns);
void port_cut_off(struct port *port, int64_t duration_ns);

/* Returns true if the client process is frozen or suspended. For invariants
 * only: a real client cannot know it. */
bool port_is_frozen(const struct port *port);

/* --- connections --- */

struct port_events {
	/* Called for each answer, and for each unsolicited notice (id 0).
	 * `reply` is borrowed for the call. A file descriptor that came with it
	 * is closed. */
	void (*reply)(void *ctx, struct port_conn *conn,
		      const DistributedFs__FileReply *reply);
	/* The last callback; conn is freed when it returns. If `refused` is
	 * true, storaged never accepted the connection, so it has seen no
	 * request. Otherwise any request may have arrived. Not called after
	 * port_close(). */
	void (*closed)(void *ctx, struct port_conn *conn, bool refused);
};

/* Connect to files.sock of any node, or as a remote client to its storage port.
 * Never NULL: a failure is reported by closed(). Requests may be sent at once.
 * `events` is borrowed for the connection's life. */
struct port_conn *port_connect(struct port *port, uint32_t node,
			       const struct port_events *events, void *ctx);

/* Send one FRAME_FILES_REQUEST; the request is packed before this returns.
 * Frames arrive in order, or the connection breaks. */
void port_send(struct port_conn *conn,
	       const DistributedFs__FileRequest *request);

/* Closes and frees the connection. Requests that were sent may still arrive. */
void port_close(struct port_conn *conn);

/* --- nodes, for invariants --- */

/* Returns a bit for each node of the committed membership. Only the scenario
 * `copies` changes the membership. The checks after the faults concern these
 * nodes alone. */
uint32_t port_members(const struct world *world);

/* Returns true if the node's storaged runs, even if it is paused. */
bool port_node_is_up(const struct world *world, uint32_t node);

/* Returns true if the node is up and has applied every committed entry. */
bool port_node_is_caught_up(const struct world *world, uint32_t node);

/* Begin to read a node's applied state. Returns false if the node is not up.
 * End the read before the callback or hook returns. A node allows one read at a
 * time. */
bool port_node_begin_read(struct world *world, uint32_t node, struct kv *kv);
void port_node_end_read(struct world *world, uint32_t node, struct kv *kv);

/* Register `call` to run whenever a node has applied an entry. A world has only
 * one such hook. */
struct machine_entry;
void port_node_on_apply(struct world *world,
			void (*call)(void *ctx,
				     const struct machine_entry *entry),
			void *ctx);

/* Returns the index of the newest checkpoint on the node's disk, or 0. The node
 * may be down. */
uint64_t port_node_checkpoint(struct world *world, uint32_t node);
/* Normally a node deletes a freed chunk only after a checkpoint. While a full
 * disk blocks checkpoints, it may delete without one (D17). Returns the node's
 * applied log index at the last such time. Chunks that were freed up to that
 * index may be gone without a checkpoint. */
uint64_t port_node_blocked_index(const struct world *world, uint32_t node);

/* Runs `call` for each chunk (piece of file data) of a node, by ascending id.
 * `packed` is true if the chunk came in a log entry and is in a pack, a file of
 * many small chunks. Such chunks are listed only while the node is up. The
 * others are durable files. */
void port_node_chunks(struct world *world, uint32_t node,
		      void (*call)(void *ctx, uint64_t id, bool packed),
		      void *ctx);

/* Reads a chunk that port_node_chunks() lists into `data`, which has room for
 * `size` bytes; *bytes gets the length. Returns NOENT if the chunk is missing,
 * and CORRUPT if its own checksums do not match. */
RFS_MUST_USE enum rfs_err port_node_read_chunk(struct world *world,
					       uint32_t node, uint64_t id,
					       void *data, uint32_t size,
					       uint32_t *bytes);

/* Finds a small chunk's record in the pack files of a node that is up. The
 * caller closes record->fd. Returns false if the node has no such record. */
struct packs_record;
bool port_node_find_record(struct world *world, uint32_t node, uint64_t id,
			   struct packs_record *record);

/* Returns the true time at which the node last lost its disk or had a chunk
 * damaged, or 0 if that never happened. In each seed these faults strike only
 * one node, but they may come at any time. Any node may also hold a wrong copy
 * of a chunk that was damaged in the network. */
int64_t port_node_damaged_ns(const struct world *world, uint32_t node);

#endif
