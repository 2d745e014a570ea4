/* Clients: the mount, the command, any program with libraftfs, on the unix
 * socket <run_dir>/files.sock. Anyone may connect; SO_PEERCRED says who it is.
 * Remote clients and guests come by the storage port, and their key says who
 * they are.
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
	const struct members *nodes; /* their keys admit guests */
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

/* Call it when the node is going to stop. Mounts that keep changes back are
 * told to send them; all clients are served as before. Call it repeatedly.
 * Returns how many mounts are not done yet. */
uint32_t serve_announce_stop(struct serve *serve);

/* The handler for links_kind.take_client. */
bool serve_remote(struct serve *serve, struct conn *conn,
		  const struct frame *frame);

/* Disconnect the remote clients and guests whose rights have changed. */
void serve_reloaded(struct serve *serve);

/* Send *deps.members, which has changed, to the clients that dial them. */
void serve_tell_members(struct serve *serve);

/* Call it after a rescue. The clients that are connected belong to the old
 * cluster, and are refused from now on. */
void serve_disown_clients(struct serve *serve);

/* For struct foreign: go on with a request of this cluster's client. */
void serve_admitted(struct request *request);

/* For fair_queue_new(): carry out the request whose turn it is. */
void serve_turn(struct turn *turn);

uint32_t serve_clients(const struct serve *serve);

/* Returns the number of reports. They are valid until the loop runs again. */
size_t serve_stopped_files(
	const struct serve *serve,
	DistributedFs__StoppedFiles *list[STOPPED_FILES_MOUNTS_MAX]);

/* Tell each mount for how long it should report its load. */
void serve_ask_for_load(const struct serve *serve);

#endif
