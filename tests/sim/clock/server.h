/* Scenarios with `utc`: node 1's host runs an NTP server on its own oscillator,
 * which the other nodes follow. Node 1 itself has no reference and follows
 * them. */
#ifndef RAFTFS_TESTS_SIM_CLOCK_SERVER_H
#define RAFTFS_TESTS_SIM_CLOCK_SERVER_H

#include "tests/sim/clock/sim.h"

/* UTC at true time 0: two minutes before 2024. */
#define SERVER_START_NS ((INT64_C(1704067200) - 120) * NS_PER_SEC)

/* Turn an answer of node 1 into an answer of the NTP server. Answers of other
 * nodes stay as they are. */
void server_answer(const struct sim *sim, struct sim_event *reply);

/* Scripts for scenario.each_second. The first announces a leap second at the
 * end of 2023. The second steps the server's clock each minute. */
void server_leap(struct sim *sim, uint32_t second);
void server_steps(struct sim *sim, uint32_t second);

/* Returns true while the node cannot know yet that the server's clock was
 * stepped. */
bool server_step_is_unknown(const struct sim *sim, uint32_t index);

#endif
