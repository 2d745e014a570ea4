/* The network of the clock simulator: delays, queues and losses of packets. */
#ifndef RAFTFS_TESTS_SIM_CLOCK_LINKS_H
#define RAFTFS_TESTS_SIM_CLOCK_LINKS_H

#include <stdbool.h>
#include <stdint.h>

struct sim;
struct node;

bool links_loses(struct sim *sim);

/* Draws the delay of one packet between two nodes, given by index. */
int64_t links_delay_ns(struct sim *sim, uint32_t from, uint32_t to);

/* Returns TCP's smallest round trip between two nodes, as the kernel would
 * report it; 0 if the scenario reports none. */
int64_t links_tcp_rtt_ns(const struct sim *sim, uint32_t a, uint32_t b);

/* Sets the peers that a node may ask for the time: all other nodes. */
void links_choose_peers(struct sim *sim, struct node *node);

/* Draws the one-way delay between a node and a simulated public NTP server. */
int64_t links_pool_delay_ns(struct sim *sim);

#endif
