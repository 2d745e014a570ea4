/* Each step has an action, and a result that is polled. */
#include "tests/sim/files/fsdrill.h"

#include "common/check.h"
#include "tests/sim/facts.h"
#include "tests/sim/files/fsdraw.h"

#define STEP_NS	    (45 * NS_PER_SEC)
#define WRITE_BYTES 2048 /* above inline_max */

void fsdrill_init(struct fsdrill *drill, struct fsorder *order,
		  const char *name)
{
	const struct port_options options = {.name = name, .spared = true};
	struct world *world = fsorder_world(order);

	*drill =
		(struct fsdrill){.world = world,
				 .order = order,
				 .client = fsclient_new(world, order, &options),
				 .nodes = UINT32_MAX};
}

static void on_done(void *ctx, const struct fs_op *op, bool succeeded)
{
	(void)op;
	((struct fsdrill *)ctx)->has_succeeded = succeeded;
}

void fsdrill_call(struct fsdrill *drill, const struct fs_op *op)
{
	struct world *world = drill->world;
	struct fsclient_plan plan = {.stays = true,
				     .is_patient = true,
				     .done = on_done,
				     .ctx = drill};

	do
		plan.node = (uint32_t)world_between(world, 0,
						    world->node_count - 1);
	while (!((port_members(world) & drill->nodes) >> plan.node & 1));
	fsclient_call(drill->client, op, &plan);
}

/* The length selects the flags of the write. */
bool fsdrill_has_written(struct fsdrill *drill)
{
	struct world *world = drill->world;

	if (drill->has_succeeded || fsclient_is_busy(drill->client))
		return drill->has_succeeded;
	const size_t bytes = WRITE_BYTES + (size_t)world_between(world, 0, 2);

	drill->write = fsdraw_put(world, fsorder_present(drill->order), bytes);
	drill->write_index = world->facts->committed_last;
	drill->write_ns = world->now_ns;
	fsdrill_call(drill, &drill->write);
	return false;
}

void fsdrill_read(struct fsdrill *drill)
{
	const struct fs_inode *dir =
		fsmodel_find(fsorder_present(drill->order), drill->write.ino);

	CHECK(dir);
	const struct fs_op op = {.kind = FS_READ,
				 .ino = dir->names[drill->write.name],
				 .length = FSDRAW_WHOLE};

	fsdrill_call(drill, &op);
}

bool fsdrill_advance(struct fsdrill *drill, const struct fsdrill_step *steps,
		     void *ctx)
{
	struct world *world = drill->world;
	const struct fsdrill_step *step = &steps[drill->step];

	if (!step->name)
		return true;
	if (drill->begun_ns == 0) {
		world_trace(world, 0, "a drill tests %s", step->name);
		drill->begun_ns = world->now_ns;
		drill->has_succeeded = false;
		if (step->act)
			step->act(ctx);
	}
	if (step->is_done(ctx)) {
		drill->step++;
		drill->begun_ns = 0;
	} else if (world->now_ns > drill->begun_ns + STEP_NS) {
		world_violate(world, 0, step->name,
			      "not within %.0f s; the last reply was %s",
			      (double)STEP_NS / 1e9,
			      rfs_err_name(fsclient_error(drill->client)));
	}
	return false;
}
