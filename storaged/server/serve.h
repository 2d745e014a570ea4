/* Accepts the connections of clients, and receives their requests.
 *
 * Local clients (the mount, the raftfs command, any program with libraftfs) use
 * the unix socket <run_dir>/files.sock. Anyone may connect there, and
 * SO_PEERCRED identifies the user. Remote clients, and programs on other nodes
 * (guests), use the TCP storage port. Their key identifies them.
 */
#ifndef RAFTFS_STORAGED_SERVER_SERVE_H
#define RAFTFS_STORAGED_SERVER_SERVE_H

#include <stdbool.h>
#include <stdint.h>

#include "proto/conn.h"
#include "storaged/request/stopped_files.h"
#include "storaged/runtime.h"

struct request;
struct serve;
struct turn;

struct serve_deps {
	const struct roll *roll;
	const struct runtime *rt;
	struct state *state;
	const struct applier *applier;
	struct submit *submit;
	struct read_barrier *read_barrier;
	struct ticketing *ticketing;
	struct user_limits *user_limits;
	struct fair_queue *fair_queue;
	struct meters *meters;
	struct load *load;
	struct uploads *uploads;
	struct remote_holds *remote_holds;
	const struct router_deps *router;
	const struct membership_image *members;
	/* The cluster's members. A client that proves a member's key is
	 * admitted as root of that node (a guest). */
	const struct members *nodes;
	struct sickness *sickness;
	struct foreign *foreign;
};

/* On failure, logs the reason and returns NULL. */
struct serve *serve_new(const struct serve_deps *deps);

/* Closes all connections, and accepts no new ones. */
void serve_stop(struct serve *serve);

/* Call it after serve_stop(), when no other module uses `serve` any more. */
void serve_free(struct serve *serve);

/* Call it when this node's raftd is gone. It disconnects the clients that wait
 * for an answer. Their library repeats the requests at once with the same ids:
 * on another node if it knows one, or else on this node. Do not call it while a
 * client's request is being handled. */
void serve_hang_up(struct serve *serve);

/* Tells the mounts that have unsent changes to send them, because the node is
 * going to stop. All clients are served as before. Call it repeatedly. Returns
 * how many mounts have not finished sending. */
uint32_t serve_announce_stop(struct serve *serve);

/* Looks at the first frame of a connection to the storage port, for
 * links_kind.take_client. Returns true if the sender is a client and not a
 * node; this module then owns the connection. */
bool serve_remote(struct serve *serve, struct conn *conn,
		  const struct frame *frame);

/* Call it when the configuration has changed. It disconnects the clients on the
 * storage port whose rights have changed. */
void serve_reloaded(struct serve *serve);

/* Call it when the member list in *deps.members has changed. It sends the list
 * to the clients that can connect to other nodes. */
void serve_tell_members(struct serve *serve);

/* Call it after a rescue, which gives the cluster a new identity after the loss
 * of its majority. The connected clients belong to the old cluster, and are
 * refused from now on. */
void serve_disown_clients(struct serve *serve);

/* Continues with a request whose client was found to belong to this cluster. It
 * is the callback foreign.admitted. */
void serve_admitted(struct request *request);

/* Carries out a request that has waited in the fair queue, which lets users
 * take turns. It is the callback for fair_queue_new(). */
void serve_turn(struct turn *turn);

uint32_t serve_clients(const struct serve *serve);

/* Fills `list` with the mounts' reports of files that fail with EIO because
 * changes were lost. Returns the number of reports. They are valid until the
 * event loop runs again. */
size_t serve_stopped_files(
	const struct serve *serve,
	DistributedFs__StoppedFiles *list[STOPPED_FILES_MOUNTS_MAX]);

/* Tells each mount for how long it should report its request counts, for
 * `raftfs top`. */
void serve_ask_for_load(const struct serve *serve);

#endif
