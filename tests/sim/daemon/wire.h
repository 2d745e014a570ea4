/* Simulated stream sockets between simulated processes (tasks), beneath the
 * product's proto/conn.c and proto/links.c. No socket of the kernel is opened,
 * and there is no TLS.
 *
 * A wire is one end of a stream, known to the product by a descriptor that no
 * real file has. Bytes arrive in order and in arbitrary pieces. While the
 * network is cut they wait, and as with TCP_USER_TIMEOUT the sender's end
 * breaks after 5 s.
 */
#ifndef RAFTFS_TESTS_SIM_DAEMON_WIRE_H
#define RAFTFS_TESTS_SIM_DAEMON_WIRE_H

#include "tests/sim/daemon/task.h"

/* A socket pair between two processes of a node. */
void wire_pair(struct task *a, struct task *b, int *a_fd, int *b_fd);

/* Connect a client to files.sock of a node, or a remote one to its storage
 * port. If nobody listens there, the stream ends at once. */
int wire_connect(struct task *client, uint32_t node, uint32_t uid, bool remote);

/* Returns true if the other side has accepted this connection. It may be closed
 * by now. */
bool wire_was_accepted(int fd);

/* Returns EV_READ and EV_WRITE for a simulated socket, as poll() would report
 * them now. */
int wire_poll(int fd);

/* The task has died: the kernel closes its sockets. */
void wire_close_all(struct task *task);

/* Call it when the node has lost power, after wire_close_all(). The bytes that
 * it has under way are lost, and its peers learn of that only some seconds
 * later. */
void wire_cut_power(struct world *world, const struct node *node);

/* Reset one connection between two machines, at one end first. */
void wire_reset_one(struct world *world);

#endif
