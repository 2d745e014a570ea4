/* Finds processes that do not run, do not answer, were restarted, or lack a
 * system call. */
#include <string.h>

#include "health/checks.h"
#include "health/store.h"
#include "common/output/show.h"
#include "common/units.h"

#define RESTART_RECENT_NS (600 * NS_PER_SEC)

/* The command for a local cluster, else what to do there. */
static void advise(const struct findings *found, struct verdict_fault *fault,
		   const char *name, const char *verb, const char *elsewhere)
{
	if (strncmp(found->target, "-d ", 3) == 0)
		SAY(fault->next, "raftfs cluster %s %s --dir %s", verb, name,
		    found->target + 3);
	else
		SAY(fault->next, "on %s, with systemd: systemctl %s raftfs",
		    name, elsewhere);
}

static void advise_log(const struct findings *found,
		       const struct collect_node *node,
		       struct verdict_fault *fault)
{
	if (strncmp(found->target, "-d ", 3) == 0)
		SAY(fault->next, "tail %s/%s/log", found->target + 3,
		    fault->node);
	else if (collect_supervisor(node)->is_standalone)
		SAY(fault->next, "on %s, read the log of raftfs-supervisor",
		    fault->node);
	else
		SAY(fault->next, "on %s: journalctl -p warning -u raftfs",
		    fault->node);
}

/* A reload starts the daemons that are held, and forgets their failures. */
static void advise_reload(const struct findings *found,
			  const struct collect_node *node,
			  struct verdict_fault *fault)
{
	const DistributedFs__SupervisorStatus *status =
		collect_supervisor(node);

	SAY_MORE(fault->next, "; fix the cause, then: ");
	if (strncmp(found->target, "-d ", 3) == 0)
		SAY_MORE(fault->next, "raftfs cluster restart %s --dir %s",
			 fault->node, found->target + 3);
	else if (status->is_standalone)
		SAY_MORE(fault->next, "raftfs-supervisor --reload %d",
			 status->pid);
	else
		SAY_MORE(fault->next, "systemctl reload raftfs");
}

void checks_supervisor(struct findings *found, const struct collect_node *node)
{
	const char *name = collect_name(node);
	struct verdict_fault *fault;

	/* checks_peers() judges the nodes that were not asked directly. */
	if (node->reported || node->supervisor != NULL ||
	    !findings_is_member(found, name))
		return;
	if (node->supervisor_err == RFS_ERR_TIMEDOUT) {
		fault = findings_add(found, FAULT_NODE_SILENT, name);
		SAY(fault->fault,
		    "%s: runs but does not answer; it may be paused", name);
		advise(found, fault, name, "resume", "restart");
		return;
	}
	fault = findings_add(found, FAULT_NODE_DOWN, name);
	SAY(fault->fault, "%s: %sdoes not run", name,
	    node->raft == NULL && node->storage == NULL ? ""
							: "its supervisor ");
	advise(found, fault, name, "restart", "start");
}

static bool is_in(const DistributedFs__ChildStatus *child, const char *state)
{
	return strcmp(child->state, state) == 0;
}

static bool is_named(const DistributedFs__ChildStatus *child, const char *name)
{
	return strcmp(child->name, name) == 0;
}

/* The node serves files without it. */
static bool is_service(const struct collect_node *node,
		       const DistributedFs__ChildStatus *child)
{
	if (is_named(child, "objectd"))
		return store_mode_is(store_of(node), "off");
	return !is_named(child, "timesyncd") && !is_named(child, "raftd") &&
	       !is_named(child, "storaged");
}

/* The i-th child; NULL after the last, or if the supervisor did not answer. */
static const DistributedFs__ChildStatus *
child_at(const struct collect_node *node, size_t i)
{
	const DistributedFs__SupervisorStatus *status =
		collect_supervisor(node);

	return status != NULL && i < status->n_children ? status->children[i]
							: NULL;
}

static struct verdict_fault *add(struct findings *found, enum fault_code code,
				 const struct collect_node *node,
				 const DistributedFs__ChildStatus *child)
{
	struct verdict_fault *fault =
		findings_add(found, code, collect_name(node));

	SAY(fault->part, "%s", child->name);
	advise_log(found, node, fault);
	return fault;
}

/* The reason for the child's last exit; "" if there was none. */
static const char *last_exit(const DistributedFs__ChildStatus *child,
			     char text[VERDICT_TEXT_MAX])
{
	findings_say(text, VERDICT_TEXT_MAX, "%s%s%s", child->last_exit,
		     child->last_error[0] != '\0' ? ": " : "",
		     child->last_error);
	return text;
}

static const char *effect_of(const DistributedFs__ChildStatus *child,
			     enum fault_code code)
{
	if (is_named(child, "timesyncd"))
		return "this node reads by quorum, not by lease";
	if (is_named(child, "objectd"))
		return "this node cannot use the object store";
	if (is_named(child, "monitor"))
		return "this node records no faults and serves no HTTP; files "
		       "are not affected";
	return faults_kind(code)->effect;
}

static void add_unstable(struct findings *found,
			 const struct collect_node *node,
			 const DistributedFs__ChildStatus *child)
{
	struct verdict_fault *fault =
		add(found, FAULT_DAEMON_UNSTABLE, node, child);
	char text[VERDICT_TEXT_MAX];

	SAY(fault->fault, "%s: %s keeps dying, %u times lately; last: %s",
	    fault->node, child->name,
	    child->unstable_failures > 0 ? child->unstable_failures
					 : child->restarts + 1,
	    last_exit(child, text));
	if (is_in(child, "held"))
		fault->effect = effect_of(child, FAULT_DAEMON_HELD);
	advise_reload(found, node, fault);
}

static void add_not_ready(struct findings *found, enum fault_code code,
			  const struct collect_node *node,
			  const DistributedFs__ChildStatus *child)
{
	struct verdict_fault *fault = add(found, code, node, child);
	bool says_why = is_in(child, "starting") && child->status[0] != '\0';
	char text[VERDICT_TEXT_MAX];

	SAY(fault->fault, "%s: %s is %s%s%s (%u restarts%s%s)",
	    collect_name(node), child->name, child->state, says_why ? ": " : "",
	    says_why ? child->status : "", child->restarts,
	    child->last_exit[0] != '\0' ? ", last: " : "",
	    last_exit(child, text));
	fault->effect = effect_of(child, code);
	if (is_in(child, "held"))
		advise_reload(found, node, fault);
}

static bool is_silent(const struct collect_node *node,
		      const DistributedFs__ChildStatus *child)
{
	if (is_named(child, "objectd"))
		return false; /* it has no status of its own */
	if (node->reported)
		return !collect_works(node, child->name);
	if (is_named(child, "raftd"))
		return node->raft == NULL;
	if (is_named(child, "storaged"))
		return node->storage == NULL;
	return node->timesync == NULL;
}

void checks_daemons(struct findings *found, const struct collect_node *node)
{
	const DistributedFs__ChildStatus *child;

	for (size_t i = 0; (child = child_at(node, i)) != NULL; i++) {
		if (is_service(node, child))
			continue;
		/* One fault lasts from the first deaths to the repair. */
		if (child->unstable_failures > 0 || is_in(child, "held"))
			add_unstable(found, node, child);
		if (is_in(child, "held")) {
			add_not_ready(found, FAULT_DAEMON_HELD, node, child);
		} else if (!is_in(child, "ready")) {
			add_not_ready(found, FAULT_DAEMON_DOWN, node, child);
		} else if (is_silent(node, child)) {
			struct verdict_fault *fault =
				add(found, FAULT_DAEMON_SILENT, node, child);

			SAY(fault->fault, "%s: %s runs but does not answer",
			    collect_name(node), child->name);
		}
	}
}

void checks_services(struct findings *found, const struct collect_node *node)
{
	const DistributedFs__ChildStatus *child;

	for (size_t i = 0; (child = child_at(node, i)) != NULL; i++)
		if (is_service(node, child) && !is_in(child, "ready"))
			add_not_ready(found, FAULT_SERVICE_DOWN, node, child);
}

void checks_restarts(struct findings *found, const struct collect_node *node)
{
	const DistributedFs__ChildStatus *child;

	for (size_t i = 0; (child = child_at(node, i)) != NULL; i++) {
		struct verdict_fault *fault;
		char age[SHOW_SPAN_BYTES], text[VERDICT_TEXT_MAX];

		if (child->restarts == 0 || !is_in(child, "ready") ||
		    child->uptime_ns > RESTART_RECENT_NS ||
		    (child->unstable_failures > 0 && !is_service(node, child)))
			continue;
		fault = add(found, FAULT_DAEMON_RESTARTED, node, child);
		SAY(fault->fault,
		    "%s: restarted %s %s ago (%u restarts, last: %s)",
		    collect_name(node), child->name,
		    show_span(child->uptime_ns, age), child->restarts,
		    last_exit(child, text));
	}
}

void checks_sandboxes(struct findings *found, const struct collect_node *node)
{
	const DistributedFs__ChildStatus *child;

	for (size_t i = 0; (child = child_at(node, i)) != NULL; i++) {
		struct verdict_fault *fault;

		if (child->refused_calls[0] == '\0')
			continue;
		fault = add(found, FAULT_CALL_REFUSED, node, child);
		SAY(fault->fault,
		    "%s: the sandbox of %s refused system calls: %s",
		    collect_name(node), child->name, child->refused_calls);
		SAY(fault->next,
		    "report it; until it is fixed, see RAFTFS_ALLOW in "
		    "raftfs-supervisor(8)");
	}
}

void checks_address(struct findings *found, const struct collect_node *node)
{
	/* The supervisor's warning begins with these words. */
	static const char words[] = "this host does not have the address ";
	const DistributedFs__SupervisorStatus *status =
		collect_supervisor(node);

	for (size_t i = 0; status != NULL && i < status->n_warnings; i++) {
		struct verdict_fault *fault;

		if (strncmp(status->warnings[i], words, strlen(words)) != 0)
			continue;
		fault = findings_add(found, FAULT_ADDRESS_MISSING,
				     collect_name(node));
		SAY(fault->fault, "%s: %s", collect_name(node),
		    status->warnings[i]);
		SAY(fault->next,
		    "if this host is a clone of %s, see NODE_CLONED in "
		    "raftfs(7); if the address has changed, see MOVING NODES "
		    "there; otherwise bring it up, and the node continues by "
		    "itself",
		    collect_name(node));
	}
}
