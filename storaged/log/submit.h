/* Sends commands to the leader's log, and waits until this node has applied
 * them.
 *
 * If this node leads, a command goes to its own raftd. Otherwise it goes to the
 * leader's storaged. A command is sent again whenever it may have been lost.
 * That is harmless, because the state machine recognizes a repeated command.
 * The answer is the result of applying the command on this node, so the client
 * can then read its own write here.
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
/* Ends the waiting commands with UNKNOWN. Submit no command afterwards. This
 * function and submit_free() accept NULL. */
void submit_stop(struct submit *submit);
void submit_free(struct submit *submit); /* Call it after submit_stop(). */

/* With OK, *result is the answer, which may be an error of the command itself.
 * NO_QUORUM means that the command was never handed to any node, so it did not
 * and will not take effect. UNKNOWN means that it may take effect. */
typedef void submit_done(void *ctx, enum rfs_err err,
			 const struct machine_result *result);

/* Sends `command` to the leader, and calls done() with the outcome, never from
 * inside this call. The command is encoded at once, so it and the memory that
 * it points to are borrowed only for this call. The caller must make sure that
 * it passes command_check(). */
void submit_command(struct submit *submit, const struct command *command,
		    submit_done *done, void *ctx);

/* Like submit_command(), but waits delay_ns before it proposes the command. A
 * short delay ends early when a mount returns a lease on cached inodes. */
void submit_command_after(struct submit *submit, const struct command *command,
			  int64_t delay_ns, submit_done *done, void *ctx);

/* submit_once() submits `command`, unless the previous command with the same
 * `pending` is still under way; in that case it returns false. There is no
 * callback: the result shows only in the state. *pending starts zeroed, and
 * must live until submit_stop(). */
struct submit_once {
	bool is_under_way;
};
bool submit_once(struct submit *submit, struct submit_once *pending,
		 const struct command *command);

/* Call these from state_events.result and state_events.applied. They tell this
 * module what each applied log entry answered, and how far the log is applied.
 */
void submit_result(struct submit *submit, const struct machine_result *result,
		   uint64_t index, uint64_t term);
void submit_applied(struct submit *submit, uint64_t index);

/* Sends all waiting commands again. Call it when a snapshot has replaced the
 * state, because the results of the skipped entries are never reported. */
void submit_restart(struct submit *submit);

uint64_t submit_waiting(const struct submit *submit);
/* Returns the time, on the raw monotonic clock, since which commands have
 * waited without progress. Progress means that a command was applied, or that a
 * majority of the nodes came closer to the leader's log. The delays of
 * submit_command_after() do not count as waiting, so the time may be in the
 * future. Returns 0 if no command waits. */
int64_t submit_progress_raw_ns(const struct submit *submit);

#endif
