/* The two occasions for COMMAND_DATE_MOMENTS. */
#include "storaged/time/dating.h"

#include "storaged/peer/cluster.h"
#include "storaged/core/record/meta.h"

static const struct command date_moments = {.op = COMMAND_DATE_MOMENTS};

static bool is_due(struct storaged *s, bool needs_window)
{
	struct meta meta;
	struct kv kv;

	if (!cluster_all_apply(s->cluster, COMMAND_VERSION_DATED) ||
	    state_begin_read(s->state, &kv) != RFS_ERR_OK)
		return false;
	enum rfs_err err = meta_load(&kv, &meta);

	state_end_read(s->state, &kv);
	return err == RFS_ERR_OK && !meta.history.era_ns &&
	       (!needs_window || meta.history.window_ns);
}

bool dating_before(struct storaged *s, const struct command *command,
		   submit_done *done, void *ctx)
{
	if ((command->op != COMMAND_SNAPSHOT &&
	     command->op != COMMAND_SET_WINDOW) ||
	    command->user.uid != 0 || !is_due(s, false))
		return false;
	submit_command(s->submit, &date_moments, done, ctx);
	return true;
}

static void on_done(void *ctx, enum rfs_err err,
		    const struct machine_result *result)
{
	struct storaged *s = ctx;

	(void)err;
	(void)result;
	s->dates_moments = false;
}

void dating_tick(struct storaged *s)
{
	if (s->dates_moments || !is_due(s, true))
		return;
	s->dates_moments = true;
	submit_command(s->submit, &date_moments, on_done, s);
}
