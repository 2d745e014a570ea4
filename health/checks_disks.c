/* Finds failed, full, slow and damaged disks, and data that a node lacks. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "health/capacity.h"
#include "health/checks.h"
#include "health/recovery.h"
#include "health/store.h"
#include "common/fullness.h"
#include "common/units.h"

#define SLOW_NS (1 * NS_PER_SEC)
#define FULL_EFFECT(found, text)                                               \
	(majority_can_log(found) ? text "; removing works" : text)

static void add_failed_disk(struct findings *found, const char *name,
			    const DistributedFs__SupervisorStatus *supervisor,
			    const DistributedFs__DiskFailure *failure)
{
	const bool has_device = failure->device[0] != '\0';
	struct verdict_fault *fault =
		findings_add(found, FAULT_DISK_FAILED, name);

	SAY(fault->fault, "%s: the disk of %s%s%s%s has failed: %s", name,
	    failure->dir, has_device ? " (" : "", failure->device,
	    has_device ? ")" : "", failure->reason);
	recovery_advise_disk(found, fault, supervisor, failure->dir);
}

static void check_failed_disk(struct findings *found,
			      const struct collect_node *node)
{
	const char *name = collect_name(node);
	const DistributedFs__SupervisorStatus *supervisor =
		collect_supervisor_of(found->nodes, name);

	if (!findings_is_member(found, name))
		return;
	if (supervisor != NULL && supervisor->disk_failure != NULL &&
	    !supervisor->disk_failure->is_full)
		add_failed_disk(found, name, supervisor,
				supervisor->disk_failure);
	else if (node->disk.error != 0)
		add_failed_disk(found, name, NULL,
				&(DistributedFs__DiskFailure){
					.dir = (char *)node->disk.dir,
					.device = (char *)node->device,
					.reason = strerror(node->disk.error),
				});
}

void checks_failed_disks(struct findings *found)
{
	for (size_t i = 0; i < found->nodes->count; i++)
		check_failed_disk(found, &found->nodes->node[i]);
}

void checks_advise_lost_log(const struct findings *found,
			    struct verdict_fault *fault, const char *name)
{
	SAY(fault->next, "mount the data_dir of %s and restart it", name);
	if (collect_is_alone(found->nodes) &&
	    strcmp(collect_name(&found->nodes->node[0]), name) == 0)
		recovery_advise_empty_host(found, fault);
	else
		recovery_advise_peer(found, fault, name);
}

void checks_lost_log(struct findings *found, const struct collect_node *node)
{
	const DistributedFs__RaftStatus *raft = collect_raft(node);
	const char *name = collect_name(node);
	struct verdict_fault *fault;

	if (raft == NULL || strcmp(raft->founding, "lost") != 0)
		return;
	fault = findings_add(found, FAULT_LOG_MISSING, name);
	SAY(fault->fault, "%s", raft->standing_why);
	checks_advise_lost_log(found, fault, name);
}

static void check_checkpoints(struct findings *found, const char *name,
			      const DistributedFs__StorageStatus *storage)
{
	if (storage == NULL || storage->checkpoint_err == RFS_ERR_OK)
		return;
	struct verdict_fault *fault =
		findings_add(found, FAULT_CHECKPOINT_FAILING, name);

	if (storage->checkpoint_err == RFS_ERR_NOSPC) {
		SAY(fault->fault, "%s: no room for a copy of its metadata",
		    name);
		SAY(fault->next, "remove files, or free space on %s", name);
		return;
	}
	SAY(fault->fault, "%s: cannot save its metadata: %s", name,
	    rfs_err_text((enum rfs_err)storage->checkpoint_err));
	SAY(fault->next, "on %s, check the disk: dmesg; journalctl -u raftfs",
	    name);
}

/* Equal nodes have all data in any majority. A witness, a chunk_dir that is out
 * or a rescue ends that guarantee. */
static void warn_of_failing_reads(const struct findings *found,
				  struct verdict_fault *fault)
{
	bool has_gap = found->verdict->witnesses.count > 0 || found->size == 1;

	for (size_t i = 0; i < found->nodes->count; i++) {
		const struct collect_node *node = &found->nodes->node[i];
		const char *name = collect_name(node);

		if (collect_storage(node) == NULL ||
		    !findings_is_member(found, name) ||
		    findings_is_witness(found, name))
			continue;
		if (roles_has_caught_up(found->nodes, name))
			return;
		if (roles_lacks_chunk_disk(collect_storage(node)))
			has_gap = true;
	}
	if (has_gap)
		fault->effect = "no running data node has all data; reads of "
				"data without a reachable copy wait or fail";
}

bool checks_too_few_chunk_disks(const struct findings *found)
{
	uint32_t out_count = 0;

	/* With a witness, roles_find_witnesses() tells of stopped writes. */
	if (found->verdict->witnesses.count > 0)
		return false;
	for (size_t i = 0; i < found->nodes->count; i++) {
		const struct collect_node *node = &found->nodes->node[i];
		const DistributedFs__RaftStatus *raft = collect_raft(node);

		out_count += raft != NULL && collect_storage(node) != NULL &&
			     findings_is_member(found, collect_name(node)) &&
			     strcmp(raft->standing, "learner") != 0 &&
			     roles_lacks_chunk_disk(collect_storage(node));
	}
	return out_count > 0 && 2 * out_count >= found->size;
}

static void check_chunk_disk(struct findings *found, const char *name,
			     const DistributedFs__StorageStatus *storage)
{
	if (storage == NULL || !roles_lacks_chunk_disk(storage))
		return;
	struct verdict_fault *fault =
		findings_add(found, FAULT_CHUNK_DISK_OUT, name);
	const DistributedFs__SupervisorStatus *supervisor =
		collect_supervisor_of(found->nodes, name);

	SAY(fault->fault, "%s: %s", name, storage->chunk_disk->fault);
	if (supervisor != NULL && supervisor->chunk_device[0] != '\0')
		SAY_MORE(fault->fault, " (%s)", supervisor->chunk_device);
	SAY(fault->next, "on %s, %s", name, storage->chunk_disk->next);
	if (checks_too_few_chunk_disks(found))
		fault->effect = "writers of large data get ENOSPC, because too "
				"few nodes have their chunk_dir";
	warn_of_failing_reads(found, fault);
}

/* A node that keeps all data has no cache. */
static bool evicts(const struct findings *found,
		   const struct collect_node *node)
{
	return roles_of(found->nodes, collect_name(node)) == ROLE_DATA;
}

/* Removals and all other changes need the log. */
bool checks_cannot_log(const struct findings *found, const char *name)
{
	/* raftd's status begins with these words while it waits for room. */
	static const char words[] = "disk full";
	const struct collect_node *node = collect_named(found->nodes, name);
	const DistributedFs__SupervisorStatus *supervisor =
		collect_supervisor_of(found->nodes, name);

	if (node == NULL)
		return false;
	const DistributedFs__RaftStatus *raft = collect_raft(node);
	const DistributedFs__StorageStatus *storage = collect_storage(node);
	const DistributedFs__ChildStatus *raftd = collect_child(node, "raftd");

	return (raft != NULL && raft->disk_full) ||
	       (storage != NULL && storage->lacks_blocks) ||
	       (raftd != NULL && strcmp(raftd->state, "starting") == 0 &&
		strncmp(raftd->status, words, strlen(words)) == 0) ||
	       (supervisor != NULL && supervisor->disk_failure != NULL &&
		supervisor->disk_failure->is_full);
}

static bool majority_can_log(const struct findings *found)
{
	uint32_t stuck = 0;

	for (size_t i = 0; i < found->nodes->count; i++) {
		const struct collect_node *node = &found->nodes->node[i];
		const DistributedFs__RaftStatus *raft = collect_raft(node);

		stuck += raft != NULL &&
			 checks_cannot_log(found, collect_name(node)) &&
			 strcmp(raft->standing, "learner") != 0;
	}
	return found->alive > found->size / 2 + stuck;
}

/* No removal can reach this node, so the space must come from outside. */
static void add_full_log(struct findings *found, const char *name)
{
	struct verdict_fault *fault =
		findings_add(found, FAULT_DISK_FULL, name);

	SAY(fault->fault, "%s: disk full: its log cannot be written", name);
	fault->effect = majority_can_log(found)
				? "this node falls behind, and reads on it may "
				  "wait; the other nodes go on"
				: "all changes wait or fail, removals too";
	SAY(fault->next,
	    "free space on %s, in the file system of data_dir: delete files of "
	    "other programs or snapshots of that file system, or enlarge it or "
	    "its quota; delete nothing of raftfs; the node then goes on by "
	    "itself",
	    name);
}

static void add_full_witness(struct findings *found, const char *name)
{
	const struct roles_witnesses *witnesses = &found->verdict->witnesses;
	struct verdict_fault *fault =
		findings_add(found, FAULT_DISK_FULL, name);

	if (witnesses->block_writes &&
	    !roles_member(found->nodes, name)->excused) {
		SAY(fault->fault, "%s: the witness is full, and %s", name,
		    witnesses->outage);
		fault->effect = FULL_EFFECT(
			found,
			"writers get ENOSPC, because new data needs "
			"room on a majority of the nodes; reading works");
		SAY(fault->next,
		    "repair or replace the data node, or free space on %s; if "
		    "its successor is added already, finish with \"members "
		    "remove\"; to go on with one copy: %s members one-copy on",
		    name, found->raftfs);
		return;
	}
	SAY(fault->fault, "%s: the witness is full", name);
	fault->effect = "it cannot take a copy of new data while a data node "
			"is away";
	SAY(fault->next,
	    "free space on %s outside raftfs, or enlarge its disk; it drops "
	    "its "
	    "data once all data nodes have it",
	    name);
}

static bool too_few_have_room(const struct findings *found)
{
	uint32_t full_count = 0;

	if (found->verdict->witnesses.count > 0)
		return found->verdict->witnesses.stopped[0] != '\0';
	for (size_t i = 0; i < found->nodes->count; i++) {
		const struct collect_node *node = &found->nodes->node[i];
		const DistributedFs__RaftStatus *raft = collect_raft(node);

		full_count += raft != NULL && collect_disk_is_full(node) &&
			      strcmp(raft->standing, "learner") != 0;
	}
	return found->alive <= found->size / 2 + full_count;
}

static const char *effect_of_full(const struct findings *found)
{
	if (found->verdict->witnesses.stopped[0] != '\0')
		return FULL_EFFECT(found, "writers get ENOSPC, because too few "
					  "running nodes have room; reads on "
					  "this node may wait");
	if (too_few_have_room(found) && found->alive < found->size)
		return FULL_EFFECT(
			found,
			"writes have stopped, because too few running nodes "
			"have room; writers may wait for a node that is away, "
			"until their timeout; reads on this node may wait");
	return FULL_EFFECT(found, "reads on this node may wait until it has "
				  "room; with a majority "
				  "full, writes are refused (no space)");
}

static void check_room_and_speed(struct findings *found,
				 const struct collect_node *node)
{
	const DistributedFs__RaftStatus *raft = collect_raft(node);
	const char *name = collect_name(node);
	struct verdict_fault *fault;
	const DistributedFs__StorageStatus *storage = collect_storage(node);
	char took[24];

	if (checks_cannot_log(found, name)) {
		add_full_log(found, name);
	} else if (collect_disk_is_full(node) &&
		   findings_is_witness(found, name)) {
		add_full_witness(found, name);
	} else if (storage != NULL && storage->disk_full &&
		   storage->lacks_inodes) {
		fault = findings_add(found, FAULT_DISK_FULL, name);
		SAY(fault->fault, "%s: disk full: too few inodes are free",
		    name);
		fault->effect = effect_of_full(found);
		SAY(fault->next,
		    "remove files, or give %s a file system with an inode for "
		    "each 64 KiB; see there: df -i",
		    name);
	} else if (collect_disk_is_full(node)) {
		fault = findings_add(found, FAULT_DISK_FULL, name);
		SAY(fault->fault, "%s: disk full", name);
		fault->effect = effect_of_full(found);
		if (storage != NULL && storage->full_dir[0] != '\0' &&
		    capacity_has_two_disks(storage))
			SAY(fault->next,
			    "free space on %s, in the file system of data_dir "
			    "%s/%s",
			    name, storage->chunk_disk->data_dir,
			    storage->full_dir);
		else if (storage != NULL && storage->full_dir[0] != '\0')
			SAY(fault->next,
			    "free space on %s, in the file system of "
			    "data_dir/%s",
			    name, storage->full_dir);
		else if (storage != NULL && storage->disk_full &&
			 capacity_has_two_disks(storage))
			SAY(fault->next,
			    "free space on %s, in the file system of chunk_dir "
			    "%s",
			    name, storage->chunk_disk->dir);
		else if (storage != NULL && storage->free_bytes < MIB)
			SAY(fault->next,
			    "free space on %s; if removing files from the "
			    "cluster does not help, enlarge or replace its "
			    "disk",
			    name);
		else if (store_mode_is(store_of(node), "off") ||
			 !evicts(found, node))
			SAY(fault->next,
			    "free space on %s; see there: raftfs df", name);
		else
			SAY(fault->next,
			    "%s needs room for the data that is not in the "
			    "store, or that comes back; see: %s objects",
			    name, found->raftfs);
	} else if (raft != NULL && raft->sync_now_ns >= SLOW_NS &&
		   !findings_is_standby(found, name)) {
		fault = findings_add(found, FAULT_DISK_SLOW, name);
		SAY(fault->fault,
		    "%s: slow disk: a sync of the log takes %s or more", name,
		    units_format_duration(raft->sync_now_ns, took,
					  sizeof(took)));
		SAY(fault->next,
		    "on %s, look for other load or a failing disk: iostat -x "
		    "1; dmesg",
		    name);
	}
	if (raft != NULL && raft->lost_to != 0) {
		fault = findings_add(found, FAULT_LOG_DAMAGED, name);
		SAY(fault->fault,
		    "%s: the disk lost log entries %" PRIu64 " to %" PRIu64,
		    name, raft->lost_from, raft->lost_to);
		SAY(fault->next, "%s",
		    raft->leader != 0 ? "the leader is sending them"
				      : "bring a node back that has them");
	}
}

void checks_disk(struct findings *found, const struct collect_node *node)
{
	struct verdict *verdict = found->verdict;

	check_chunk_disk(found, collect_name(node), collect_storage(node));
	check_checkpoints(found, collect_name(node), collect_storage(node));
	const size_t at = verdict->fault_count;

	check_room_and_speed(found, node);
	if (verdict->fault_count > at &&
	    verdict->faults[at].code == FAULT_DISK_FULL)
		verdict->faults[at].weight =
			too_few_have_room(found) || !majority_can_log(found);
}

void checks_disk_room(struct findings *found, const struct collect_node *node)
{
	const DistributedFs__StorageStatus *storage = collect_storage(node);
	const char *name = collect_name(node);
	char size[24], outlook[CAPACITY_OUTLOOK_BYTES];

	if (storage == NULL || collect_disk_is_full(node) ||
	    !findings_is_member(found, name) ||
	    findings_has_failed_disk(found, name))
		return;
	const int space = (int)capacity_percent(storage->disk_space);
	const int inodes = (int)capacity_percent(storage->disk_inodes);

	if (space < FULLNESS_NOTICE_PERCENT && inodes < FULLNESS_NOTICE_PERCENT)
		return;
	struct verdict_fault *fault =
		findings_add(found, FAULT_DISK_FILLING, name);
	const bool uses_store =
		store_mode_is(store_of(node), "on") && evicts(found, node);

	const char *which =
		(inodes > space ? storage->disk_inodes : storage->disk_space)
			->disk;
	const bool has_several = which != NULL && which[0] != '\0';
	char subject[CONFIG_PATH_MAX + 64];

	if (has_several)
		SAY(subject,
		    inodes > space ? "the inodes of %s are"
				   : "the disk of %s is",
		    which);
	else
		SAY(subject, "its %s",
		    inodes > space ? "inodes are" : "disk is");
	SAY(fault->fault, "%s: %d %% of %s used, room for %s; %s", name,
	    inodes > space ? inodes : space, subject,
	    units_format_size(capacity_fullest_bytes(storage), size,
			      sizeof(size)),
	    capacity_outlook(storage, outlook));
	if (findings_is_witness(found, name)) {
		fault->effect = "none yet; while a data node is away, writers "
				"get ENOSPC once the witness is full";
		SAY(fault->next,
		    "keep all data nodes running; free other space on %s, or "
		    "enlarge its disk",
		    name);
	} else if (inodes > space)
		SAY(fault->next,
		    "remove files, or enlarge the file system of %s; see "
		    "there: df -i",
		    name);
	else if (uses_store && !store_of(node)->reachable)
		SAY(fault->next,
		    "%s can evict its cache only when it reaches the object "
		    "store; see there: raftfs objects check",
		    name);
	else if (uses_store)
		SAY(fault->next,
		    "the cache does not count; free other space on %s, or see "
		    "what waits for upload: %s objects",
		    name, found->raftfs);
	else if (has_several)
		SAY(fault->next,
		    "remove files or snapshots, or on %s enlarge the disk of "
		    "%s; "
		    "see: %s df",
		    name, which, found->raftfs);
	else
		SAY(fault->next,
		    "remove files or snapshots, or enlarge the disk of %s; "
		    "a replaced node also leaves a folder old-TIME on it; see "
		    "there: raftfs df",
		    name);
}

void checks_storage(struct findings *found, const struct collect_node *node)
{
	const DistributedFs__StorageStatus *storage = collect_storage(node);
	const char *name = collect_name(node);
	struct verdict_fault *fault;

	if (storage == NULL)
		return;
	if (!storage->attached) {
		fault = findings_add(found, FAULT_STORAGE_DETACHED, name);
		SAY(fault->fault, "%s: storaged is not attached to raftd",
		    name);
		SAY(fault->next,
		    "it attaches once raftd runs; see: %s status nodes",
		    found->raftfs);
	}
	const DistributedFs__CopiesStatus *copies = storage->copies;
	/* Chunks that only snapshots use are in no file of the tree. */
	const bool lacks_chunks =
		copies != NULL && (copies->overflowed || copies->bad > 0 ||
				   storage->chunks_missing > 0);
	/* No node can find out without raftd or a leader; those have faults of
	 * their own. */
	const bool lacks_evidence = copies != NULL && !copies->complete &&
				    storage->attached && found->leader != NULL;

	if ((storage->files_lacking > 0 || lacks_chunks || lacks_evidence) &&
	    findings_is_member(found, name) &&
	    !findings_is_witness(found, name)) {
		fault = findings_add(found, FAULT_COPIES_MISSING, name);
		warn_of_failing_reads(found, fault);
		if (storage->files_lacking > 0)
			SAY(fault->fault,
			    "%s: lacks its copy of %" PRIu64 " file%s", name,
			    storage->files_lacking,
			    storage->files_lacking == 1 ? "" : "s");
		else if (lacks_chunks)
			SAY(fault->fault, "%s: lacks its copy of some chunks",
			    name);
		else
			SAY(fault->fault,
			    "%s: has not yet checked which data it lacks",
			    name);
		SAY(fault->next,
		    "stop no other node; %s fetches the data when it has room "
		    "and links: %s status nodes --watch",
		    name, found->raftfs);
	}
}

/* Appends a count that is not zero. */
static void add_count(char *list, size_t size, uint64_t count, const char *noun,
		      const char *where)
{
	const size_t used = strlen(list);

	if (count > 0)
		snprintf(list + used, size - used, "%s%" PRIu64 " %s%s%s",
			 used > 0 ? ", " : "", count, noun,
			 count == 1 ? "" : "s", where);
}

/* The counts are not added up: one unreadable block also damages each chunk in
 * it, and a damaged place of the log may also cause a repair from the peers. */
void checks_disk_errors(struct findings *found, const struct collect_node *node)
{
	const DistributedFs__RaftStatus *raft = collect_raft(node);
	const DistributedFs__StorageStatus *storage = collect_storage(node);
	struct verdict_fault *fault;
	char list[200] = "";

	add_count(list, sizeof(list),
		  (raft ? raft->read_errors : 0) +
			  (storage ? storage->read_errors : 0),
		  "unreadable block", "");
	if (raft != NULL)
		add_count(list, sizeof(list),
			  MAX(raft->scrub_bad, raft->repairs), "damaged place",
			  " in the log");
	if (storage != NULL) {
		add_count(list, sizeof(list), storage->chunks_bad,
			  "damaged chunk", "");
		add_count(list, sizeof(list), storage->failed_syncs,
			  "failed sync", "");
	}
	if (list[0] == '\0')
		return;
	fault = findings_add(found, FAULT_DISK_ERRORS, collect_name(node));
	SAY(fault->fault, "%s: disk errors since its start: %s",
	    collect_name(node), list);
	if (found->size == 1)
		fault->effect = "no other node has a copy of damaged data; the "
				"disk may be failing";
	SAY(fault->next, "check the disk of %s: dmesg; smartctl -a DEVICE",
	    collect_name(node));
}
