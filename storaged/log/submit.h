/* Sends commands to the leader's log, and waits until this node has applied
 * them.
 *
 * A command goes to this node's raftd while it leads, else to the leader's
 * storaged, and again whenever it may have been lost: the exactly-once table
 * of the state makes repeats harmless. The answer is the result of applying it
 * here, so the client can then read its own write on this node.
 */
#ifndef RAFTFS_STORAGED_LOG_SUBMIT_H
#define RAFTFS_STORAGED_LOG_SUBMIT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "storaged/core/machine.h"
#include "storaged/runtime.h"

struct submit;

struct submit_deps {
	const struct runtime *rt;
	struct state *state;
	struct raftd_link *raftd_link;
	struct cluster *cluster;
	struct relay *relay;
};

struct submit *submit_new(const struct submit_deps *deps);
/* Commands that wait end with UNKNOWN. Submit no more afterwards. Both take
 * NULL. */
void submit_stop(struct submit *submit);
void submit_free(struct submit *submit); /* after the stop */

/* OK: *result is the answer, errors of the command included. NO_QUORUM: it was
 * never handed to anybody, it did not and will not happen. UNKNOWN: it may. */
typedef void submit_done(void *ctx, enum rfs_err err,
			 const struct machine_result *result);

/* command is encoded here, so it and what it views are only borrowed. Not
 * valid by command_check(): a bug of the caller. done is never called from
 * inside. */
void submit_command(struct submit *submit, const struct command *command,
		    submit_done *done, void *ctx);

/* The same, but the command is not proposed for delay_ns. The return of a lease
 * ends a short delay. */
void submit_command_after(struct submit *submit, const struct command *command,
			  int64_t delay_ns, submit_done *done, void *ctx);

/* Submits command, unless the last one given with pending is still under way:
 * then it returns false. The result shows only in the state. pending starts
 * zeroed and must live until submit_stop(). */
struct submit_once {
	bool is_under_way;
};
bool submit_once(struct submit *submit, struct submit_once *pending,
		 const struct command *command);

/* As state_events.result and .applied. */
void submit_result(struct submit *submit, const struct machine_result *result,
		   uint64_t index, uint64_t term);
void submit_applied(struct submit *submit, uint64_t index);

/* The state skipped entries: ask again for everything that waits. */
void submit_restart(struct submit *submit);

uint64_t submit_waiting(const struct submit *submit);
/* Since then commands have waited, and neither was one applied nor did the
 * majority catch up. Their own delays do not count, so it may be in the future.
 * 0: none waits. */
int64_t submit_progress_raw_ns(const struct submit *submit);

#endif
