/* The functions of port.c that only the scenario's faults need. */
#ifndef RAFTFS_TESTS_SIM_DAEMON_PORT_FAULTS_H
#define RAFTFS_TESTS_SIM_DAEMON_PORT_FAULTS_H

#include "tests/sim/daemon/port.h"

/* Returns a random living port that faults may strike, or NULL. */
struct port *port_faults_victim(struct world *world);

/* Thaw, wake and reconnect all ports. */
void port_faults_end(struct world *world);

#endif
