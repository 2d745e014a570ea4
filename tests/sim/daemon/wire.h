/* Stream sockets between tasks, beneath the product's proto/conn.c and
 * proto/links.c. No socket of the kernel is opened, and there is no TLS.
 *
 * A wire is one end of a stream, known to the product by a descriptor that no
 * real file has. Bytes arrive in order and in arbitrary pieces. While the way
 * is cut they wait, and as with TCP_USER_TIMEOUT the sender's end breaks after
 * 5 s.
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

/* EV_READ and EV_WRITE, as poll() would say now. */
int wire_poll(int fd);

/* The task has died: the kernel closes its sockets. */
void wire_close_all(struct task *task);

/* The node has lost power. What it has under way is lost, and its peers learn
 * of it only some seconds later. Call this after wire_close_all(). */
void wire_cut_power(struct world *world, const struct node *node);

/* Reset one connection between two machines, at one end first. */
void wire_reset_one(struct world *world);

#endif
