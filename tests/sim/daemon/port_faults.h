/* The functions on simulated client processes (port.c) that only the fault
 * injection needs. */
#ifndef RAFTFS_TESTS_SIM_DAEMON_PORT_FAULTS_H
#define RAFTFS_TESTS_SIM_DAEMON_PORT_FAULTS_H

#include "tests/sim/daemon/port.h"

/* Returns a random running client process that faults may strike, or NULL if
 * there is none. */
struct port *port_faults_victim(struct world *world);

/* Ends all freezes, suspends and network cuts of the client processes. */
void port_faults_end(struct world *world);

#endif
