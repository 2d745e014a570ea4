/* Proposes COMMAND_DATE_MOMENTS before a command that needs it, or on the
 * leader's tick. */
#include "storaged/time/dating.h"

#include <stdlib.h>

#include "storaged/peer/cluster.h"
#include "storaged/core/record/meta.h"
#include "storaged/store/state.h"

struct dating {
	struct dating_deps deps;
	bool under_way; /* the proposal of dating_tick() */
};

static const struct command date_moments = {.op = COMMAND_DATE_MOMENTS};

static bool is_due(struct dating *dating, bool needs_window)
{
	struct meta meta;
	struct kv kv;

	if (!cluster_all_apply(dating->deps.cluster, COMMAND_VERSION_DATED) ||
	    state_begin_read(dating->deps.state, &kv) != RFS_ERR_OK)
		return false;
	enum rfs_err err = meta_load(&kv, &meta);

	state_end_read(dating->deps.state, &kv);
	return err == RFS_ERR_OK && !meta.history.era_ns &&
	       (!needs_window || meta.history.window_ns);
}

bool dating_before(struct dating *dating, const struct command *command,
		   submit_done *done, void *ctx)
{
	if ((command->op != COMMAND_SNAPSHOT &&
	     command->op != COMMAND_SET_WINDOW) ||
	    command->user.uid != 0 || !is_due(dating, false))
		return false;
	submit_command(dating->deps.submit, &date_moments, done, ctx);
	return true;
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
	if (dating->under_way || !is_due(dating, true))
		return;
	dating->under_way = true;
	submit_command(dating->deps.submit, &date_moments, on_done, dating);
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
