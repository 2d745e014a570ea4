/* objects on, off, adopt and checkpoint: check, give the order, and wait. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "client/cli/admin/ask.h"
#include "client/cli/admin/members.h"
#include "client/lib/control.h"
#include "health/findings.h"
#include "health/health.h"
#include "health/store.h"
#include "client/cli/objects/objects.h"
#include "client/cli/target.h"
#include "common/os/clock.h"
#include "common/units.h"
#include "proto/object_name.h"
#include "proto/sockets.h"

#define ORDER(name) DISTRIBUTED_FS__OBJECTS_ORDER__OBJECTS_##name
#define POLL_NS	    (100 * NS_PER_MS)
#define PROGRESS_NS (2 * NS_PER_SEC)
/* The check before `on` uploads the largest object, also over a slow link. */
#define CHECK_NS (1000 * NS_PER_SEC)

struct job {
	struct cli *cli;
	const struct objects_wish *wish;
	struct collect_nodes nodes;
	const DistributedFs__ObjectsStatus *store; /* the newest of nodes */
	DistributedFs__ControlReply *members;
	int64_t began_raw_ns;  /* checkpoint: before the first order */
	uint64_t ordered_term; /* and the term of the last */
	char progress[VERDICT_TEXT_MAX];
};

#define COMPLAIN(job, format, ...)                                             \
	fprintf(stderr, "raftfs: %s: " format "\n", (job)->wish->what,         \
		__VA_ARGS__)

static int look(struct job *job)
{
	collect_nodes_free(&job->nodes);
	int status =
		target_await_cluster(job->cli, COLLECT_STORAGED, &job->nodes);

	job->store = store_newest(&job->nodes);
	return status;
}

static DistributedFs__ControlRequest
request_for(DistributedFs__ObjectsOrder order)
{
	DistributedFs__ControlRequest request =
		DISTRIBUTED_FS__CONTROL_REQUEST__INIT;

	request.kind = DISTRIBUTED_FS__CONTROL_KIND__CONTROL_OBJECTS;
	request.objects = order;
	return request;
}

static int give_order(struct job *job, DistributedFs__ObjectsOrder order)
{
	DistributedFs__ControlRequest request = request_for(order);
	DistributedFs__ControlReply *reply;

	request.force = order == ORDER(ON) && job->wish->is_forced;
	int status = ask_storaged(job->cli, job->wish->what, &request, &reply);

	if (status == CLI_OK)
		collect_free(reply);
	return status;
}

/* Polls until `is_done`, which otherwise writes job->progress. limit_ns: 0 for
 * no limit. The caller explains CLI_FAILED, which means that time is up. */
static int await(struct job *job, bool (*is_done)(struct job *job),
		 int64_t limit_ns)
{
	const struct timespec nap = {.tv_nsec = POLL_NS};
	const int64_t began_ns = clock_raw_ns();
	char shown[sizeof(job->progress)] = "";
	int64_t shown_ns = began_ns;

	for (;; nanosleep(&nap, NULL)) {
		int status = look(job);

		if (status != CLI_OK)
			return status;
		if (!store_is_known(&job->nodes))
			SAY(job->progress, "no storaged answers");
		else if (is_done(job))
			return CLI_OK;
		if (limit_ns != 0 && clock_raw_ns() - began_ns > limit_ns)
			return CLI_FAILED;
		if (clock_raw_ns() - shown_ns < PROGRESS_NS ||
		    strcmp(shown, job->progress) == 0)
			continue;
		fprintf(stderr, "%s\n", job->progress);
		SAY(shown, "%s", job->progress);
		shown_ns = clock_raw_ns();
	}
}

static int finish(struct job *job, bool (*is_done)(struct job *job),
		  const char *kind, const char *success)
{
	int status = await(job, is_done, job->wish->limit_ns);

	if (status == CLI_OK)
		result_print(kind, success);
	else if (status == CLI_FAILED)
		COMPLAIN(job, "not finished in time, but it continues: %s",
			 job->progress);
	return status;
}

/* Appends the first reason for which a node cannot use the store. */
static void add_obstacle(struct job *job)
{
	const size_t used = strlen(job->progress);

	for (size_t i = 0; i < job->nodes.count; i++) {
		const struct collect_node *node = &job->nodes.node[i];

		if (store_of(node) == NULL || store_of(node)->fault[0] == '\0')
			continue;
		findings_say(job->progress + used, sizeof(job->progress) - used,
			     "; %s: %s", collect_name(node),
			     store_of(node)->fault);
		return;
	}
}

/* Says why not, if a member is not fit for the change. */
typedef bool member_check(struct job *job, const char *name,
			  const DistributedFs__StorageStatus *storage);

static bool all_members_pass(struct job *job, member_check *passes)
{
	const DistributedFs__MembersStatus *members = job->members->members;
	bool all = true;

	for (size_t i = 0; i < members->n_members; i++) {
		const char *name = members_name(members->members[i]);
		const struct collect_node *node =
			collect_named(&job->nodes, name);

		if (node != NULL && collect_storage(node) != NULL) {
			all &= passes(job, name, collect_storage(node));
			continue;
		}
		COMPLAIN(job,
			 "storaged of %s does not answer; start it, or remove "
			 "the member",
			 name);
		all = false;
	}
	return all;
}

/* --- on --- */

static bool is_configured(struct job *job, const char *name,
			  const DistributedFs__StorageStatus *storage)
{
	if (storage->objects != NULL && storage->objects->configured)
		return true;
	COMPLAIN(job,
		 "%s has no section \"objects\"; add it to its raftfs.conf "
		 "and reload the node",
		 name);
	return false;
}

static bool reaches(const struct collect_node *node)
{
	return store_of(node) != NULL && store_of(node)->reachable;
}

static bool all_reach(struct job *job)
{
	SAY(job->progress, "waiting until each node has reached the store");
	for (size_t i = 0; i < job->nodes.count; i++)
		if (collect_storage(&job->nodes.node[i]) != NULL &&
		    !reaches(&job->nodes.node[i]))
			return false;
	return true;
}

static void name_unreaching(struct job *job)
{
	for (size_t i = 0; i < job->nodes.count; i++) {
		const struct collect_node *node = &job->nodes.node[i];

		if (collect_storage(node) != NULL && !reaches(node))
			COMPLAIN(job,
				 "%s does not reach the store (%s); run there: "
				 "raftfs objects check",
				 collect_name(node),
				 store_of(node) && store_of(node)->fault[0]
					 ? store_of(node)->fault
					 : "no answer yet");
	}
}

static bool is_uploaded(struct job *job)
{
	char text[STORE_TEXT_MAX];

	if (!store_mode_is(job->store, "on")) {
		SAY(job->progress, "the store is not on");
		return false;
	}
	SAY(job->progress, "%s",
	    store_text(job->store->stored_bytes,
		       store_cached_bytes(&job->nodes),
		       job->store->waiting_bytes, text));
	add_obstacle(job);
	return job->store->waiting_bytes == 0;
}

static bool is_refilled(struct job *job)
{
	if (!is_uploaded(job))
		return false;
	SAY(job->progress, "%" PRIu64 " objects remain to be uploaded again",
	    job->store->damaged_objects);
	add_obstacle(job);
	return job->store->damaged_objects == 0;
}

/* A node that is left with the old bucket would use it if it came back. */
static bool has_lost_store(struct job *job, const char *name,
			   const DistributedFs__StorageStatus *storage)
{
	if (!is_configured(job, name, storage))
		return false;
	const char *fault = storage->objects->fault;

	if (strcmp(fault, OBJECT_NAME_NO_IDENTITY) == 0)
		return true;
	COMPLAIN(job,
		 "%s does not find an empty bucket (%s); if the objects are "
		 "lost, give all nodes the new bucket, and repeat",
		 name,
		 storage->objects->reachable ? "it still reaches the objects"
		 : fault[0] != '\0'	     ? fault
					     : "no answer yet");
	return false;
}

static bool may_refill(struct job *job)
{
	if (!store_mode_is(job->store, "on")) {
		COMPLAIN(job, "%s",
			 "--force replaces a lost bucket, but the store is not "
			 "on; repeat without --force");
		return false;
	}
	if (roles_whole_keeper(&job->nodes) == NULL) {
		COMPLAIN(job, "%s",
			 "no node with the role keep-all has all data, so a "
			 "new bucket cannot be filled; see: raftfs objects");
		return false;
	}
	return all_members_pass(job, has_lost_store);
}

static int turn_on(struct job *job)
{
	const bool refills = job->wish->is_forced;

	if (refills && !may_refill(job))
		return CLI_FAILED;
	/* A missing member must not prevent the cancelling of `off`. */
	if (!store_mode_is(job->store, "returning") &&
	    !store_mode_is(job->store, "on") &&
	    !all_members_pass(job, is_configured))
		return CLI_FAILED;
	const int64_t timeout_ns = job->cli->timeout_ns;
	const int64_t check_ns =
		job->wish->limit_ns != 0 ? job->wish->limit_ns : CHECK_NS;

	if ((refills || store_mode_is(job->store, "off")) &&
	    timeout_ns < check_ns)
		job->cli->timeout_ns = check_ns;
	int status = give_order(job, ORDER(ON));

	job->cli->timeout_ns = timeout_ns;
	if (status != CLI_OK)
		return status;
	result_print("on", "the object store is on");
	fflush(stdout);
	status = await(job, all_reach, MAX(timeout_ns, 1));
	if (status == CLI_FAILED)
		name_unreaching(job);
	if (status != CLI_OK || !job->wish->waits)
		return status;
	return finish(job, refills ? is_refilled : is_uploaded, "uploaded",
		      "all data is uploaded");
}

/* --- off --- */

static uint64_t bytes_to_fetch(const struct job *job,
			       const DistributedFs__StorageStatus *storage)
{
	if (roles_of(&job->nodes, storage->node) == ROLE_WITNESS)
		return 0;
	const uint64_t stored = job->store->stored_bytes;
	const uint64_t cached =
		storage->objects == NULL ? 0 : storage->objects->cached_bytes;

	return stored > cached ? stored - cached : 0;
}

static bool has_room(struct job *job, const char *name,
		     const DistributedFs__StorageStatus *storage)
{
	const uint64_t bytes = bytes_to_fetch(job, storage);
	const uint64_t free_bytes = storage->chunk_disk != NULL
					    ? storage->chunk_disk->free_bytes
					    : storage->free_bytes;
	char needed[24], room[24];

	if (roles_lacks_chunk_disk(storage) &&
	    roles_of(&job->nodes, name) != ROLE_WITNESS) {
		COMPLAIN(job,
			 "%s cannot take the data back, because its chunk_dir "
			 "is out; see: raftfs status",
			 name);
		return false;
	}
	if (bytes <= free_bytes)
		return true;
	COMPLAIN(job,
		 "%s must fetch %s, but its disk has %s free; remove files, "
		 "snapshots or undo points, or give it a larger disk",
		 name, units_format_size(bytes, needed, sizeof(needed)),
		 units_format_size(free_bytes, room, sizeof(room)));
	return false;
}

static void describe_fetcher(struct job *job, uint32_t id)
{
	const size_t used = strlen(job->progress);
	char number[16], size[24] = "?";

	snprintf(number, sizeof(number), "%u", id);
	const DistributedFs__MemberStatus *member =
		members_by_id(job->members->members, id);
	const char *name = member == NULL ? number : members_name(member);
	const struct collect_node *node = collect_named(&job->nodes, name);

	if (node != NULL && collect_storage(node) != NULL)
		units_format_size(bytes_to_fetch(job, collect_storage(node)),
				  size, sizeof(size));
	findings_say(job->progress + used, sizeof(job->progress) - used,
		     ", %s lacks %s", name, size);
}

static bool is_off(struct job *job)
{
	char size[24];

	if (store_mode_is(job->store, "off"))
		return true;
	if (store_mode_is(job->store, "emptying"))
		SAY(job->progress, "the data is back; %s remain to be deleted",
		    units_format_size(job->store->object_bytes, size,
				      sizeof(size)));
	else
		SAY(job->progress, "the mode is %s", job->store->mode);
	for (size_t i = 0; i < job->store->n_not_returned; i++)
		describe_fetcher(job, job->store->not_returned[i]);
	add_obstacle(job);
	return false;
}

static int turn_off(struct job *job)
{
	if (store_mode_is(job->store, "on")) {
		int status = all_members_pass(job, has_room)
				     ? give_order(job, ORDER(OFF))
				     : CLI_FAILED;

		if (status != CLI_OK)
			return status;
	}
	if (job->wish->waits || store_mode_is(job->store, "off"))
		return finish(job, is_off, "off", "the object store is off");
	result_print("turning_off",
		     "the nodes bring the data back; see: raftfs objects");
	return CLI_OK;
}

/* --- adopt and checkpoint --- */

static int adopt(struct job *job)
{
	if (job->store == NULL || !job->store->forked) {
		result_print("nothing_to_adopt", "nothing to adopt: no object "
						 "belongs to another cluster");
		return CLI_OK;
	}
	if (!job->wish->is_forced) {
		COMPLAIN(job, "%s",
			 "this cluster was rescued, recovered or copied from "
			 "another one, and keeps that cluster's objects. After "
			 "adopt it deletes those that it does not need, and "
			 "the other cluster loses its data. If the other "
			 "cluster is gone for good, repeat with --force");
		return CLI_FAILED;
	}
	int status = give_order(job, ORDER(ADOPT));

	if (status == CLI_OK)
		result_print("adopted",
			     "the older objects belong to this cluster now");
	return status;
}

static uint64_t leader_term(const struct job *job)
{
	const char *name;
	const DistributedFs__RaftStatus *leader =
		health_leader(&job->nodes, &name);

	return leader == NULL ? 0 : leader->term;
}

/* Only the leader acts, so the order is repeated if another node leads. */
static void order_checkpoint(struct job *job)
{
	const DistributedFs__ControlRequest request =
		request_for(ORDER(CHECKPOINT));

	for (size_t i = 0; i < job->nodes.count; i++) {
		DistributedFs__ControlReply *reply = NULL;

		if (!job->nodes.node[i].reported &&
		    control_ask(job->nodes.node[i].run_dir, SOCKETS_STORAGED,
				&request, job->cli->timeout_ns,
				&reply) == RFS_ERR_OK)
			job->ordered_term = leader_term(job);
		collect_free(reply);
	}
}

static bool has_checkpoint(struct job *job)
{
	if (job->store != NULL && job->store->checkpoint_age_ns >= 0 &&
	    job->store->checkpoint_age_ns <= clock_raw_ns() - job->began_raw_ns)
		return true;
	if (leader_term(job) != job->ordered_term)
		order_checkpoint(job);
	SAY(job->progress, "waiting for the checkpoint");
	add_obstacle(job);
	return false;
}

static int checkpoint(struct job *job)
{
	const struct collect_node *leader;
	const char *name = "";

	if (!store_mode_is(job->store, "on")) {
		COMPLAIN(job, "%s", "the store is not on; see: raftfs objects");
		return CLI_FAILED;
	}
	health_leader(&job->nodes, &name);
	leader = collect_named(&job->nodes, name);
	if (leader != NULL && leader->reported) {
		COMPLAIN(job,
			 "only the leader stores checkpoints; run it on %s",
			 name);
		return CLI_FAILED;
	}
	job->began_raw_ns = clock_raw_ns();
	order_checkpoint(job);
	return finish(job, has_checkpoint, "checkpoint_stored",
		      "the checkpoint is stored");
}

/* --- the verbs --- */

static int run(struct cli *cli, const struct objects_wish *wish,
	       int (*work)(struct job *job))
{
	struct job job = {.cli = cli, .wish = wish};
	int status = ask_members(cli, wish->what, &job.members);

	if (status != CLI_OK)
		return status;
	status = look(&job);
	if (status == CLI_OK && !store_is_known(&job.nodes)) {
		COMPLAIN(&job, "%s", "no storaged answers; see: raftfs status");
		status = CLI_UNREACHABLE;
	}
	if (status == CLI_OK)
		status = work(&job);
	collect_nodes_free(&job.nodes);
	collect_free(job.members);
	return status;
}

int objects_on(struct cli *cli, const struct objects_wish *wish)
{
	return run(cli, wish, turn_on);
}

int objects_off(struct cli *cli, const struct objects_wish *wish)
{
	return run(cli, wish, turn_off);
}

int objects_adopt(struct cli *cli, const struct objects_wish *wish)
{
	return run(cli, wish, adopt);
}

int objects_checkpoint(struct cli *cli, const struct objects_wish *wish)
{
	return run(cli, wish, checkpoint);
}
