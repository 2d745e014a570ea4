/* Sends commands to the leader's log, and waits until this node has applied
 * them.
 *
 * A command goes to this node's raftd while it leads, else to the leader's
 * storaged, and is sent again whenever it may have been lost. The exactly-once
 * table of the state makes repeats harmless. The answer is the result of
 * applying it here, so the client can then read its own write on this node.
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
/* Ends the waiting commands with UNKNOWN; submit no command afterwards. It and
 * submit_free() accept NULL. */
void submit_stop(struct submit *submit);
void submit_free(struct submit *submit); /* Call it after submit_stop(). */

/* With OK, *result is the answer, which may be an error of the command itself.
 * NO_QUORUM means that the command was never handed to any node, so it did not
 * and will not take effect. UNKNOWN means that it may take effect. */
typedef void submit_done(void *ctx, enum rfs_err err,
			 const struct machine_result *result);

/* The command is encoded at once, so it and the memory that it points to are
 * borrowed only for this call. It must pass command_check(); anything else is a
 * bug of the caller. done() is never called from inside this call. */
void submit_command(struct submit *submit, const struct command *command,
		    submit_done *done, void *ctx);

/* Like submit_command(), but waits delay_ns before it proposes the command. The
 * return of a lease ends a short delay. */
void submit_command_after(struct submit *submit, const struct command *command,
			  int64_t delay_ns, submit_done *done, void *ctx);

/* submit_once() submits `command`, but returns false instead if the last
 * command with this `pending` is still under way. The result shows only in the
 * state. pending starts zeroed and must live until submit_stop(). */
struct submit_once {
	bool is_under_way;
};
bool submit_once(struct submit *submit, struct submit_once *pending,
		 const struct command *command);

/* The handlers for state_events.result and .applied. */
void submit_result(struct submit *submit, const struct machine_result *result,
		   uint64_t index, uint64_t term);
void submit_applied(struct submit *submit, uint64_t index);

/* Call it when the state has skipped entries. It sends all waiting commands
 * again. */
void submit_restart(struct submit *submit);

uint64_t submit_waiting(const struct submit *submit);
/* Returns the raw time since which commands have waited without progress: no
 * command was applied, and the majority did not catch up. The delays of
 * submit_command_after() do not count, so the time may be in the future.
 * Returns 0 if no command waits. */
int64_t submit_progress_raw_ns(const struct submit *submit);

#endif
