/* Proposes COMMAND_DATE_MOMENTS or COMMAND_KEEP_QUOTAS before a command that
 * needs it, or on the leader's tick. */
#include "storaged/time/dating.h"

#include <stdlib.h>

#include "storaged/core/command_fields.h"
#include "storaged/core/record/meta.h"
#include "storaged/disk/state.h"

struct dating {
	struct dating_deps deps;
	bool under_way; /* the proposal of dating_tick() */
};

static const struct command date_moments = {.op = COMMAND_DATE_MOMENTS};
static const struct command keep_quotas = {.op = COMMAND_KEEP_QUOTAS};

/* makes_moment: the next command does. NULL: none is due. */
static const struct command *due_command(struct dating *dating,
					 bool makes_moment)
{
	struct meta meta;
	struct kv kv;

	if (state_begin_read(dating->deps.state, &kv) != RFS_ERR_OK)
		return NULL;
	enum rfs_err err = meta_load(&kv, &meta);

	state_end_read(dating->deps.state, &kv);
	if (err != RFS_ERR_OK)
		return NULL;
	if (!meta.keeps_quotas && meta.quota_count > 0 &&
	    (makes_moment || meta.history.moment_count > 0))
		return &keep_quotas;
	return !meta.history.era_ns && (makes_moment || meta.history.window_ns)
		       ? &date_moments
		       : NULL;
}

bool dating_before(struct dating *dating, const struct command *command,
		   submit_done *done, void *ctx)
{
	const bool is_for_root = command->op == COMMAND_SNAPSHOT ||
				 command_sets_window(command->op);

	if (is_for_root ? command->user.uid != 0
			: command->op != COMMAND_UNDO_POINT)
		return false;
	const struct command *due = due_command(dating, true);

	if (due)
		submit_command(dating->deps.submit, due, done, ctx);
	return due != NULL;
}

static void on_done(void *ctx, enum rfs_err err,
		    const struct machine_result *result)
{
	struct dating *dating = ctx;

	(void)err;
	(void)result;
	dating->under_way = false;
}

void dating_tick(struct dating *dating)
{
	const struct command *due =
		dating->under_way ? NULL : due_command(dating, false);

	if (!due)
		return;
	dating->under_way = true;
	submit_command(dating->deps.submit, due, on_done, dating);
}

struct dating *dating_new(const struct dating_deps *deps)
{
	struct dating *dating = calloc(1, sizeof(*dating));

	if (dating)
		dating->deps = *deps;
	return dating;
}

void dating_free(struct dating *dating)
{
	free(dating);
}
