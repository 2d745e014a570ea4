/* Verdicts on clusters that are described, not run. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "health/capacity.h"
#include "health/health.h"
#include "common/units.h"

/* Three nodes as they answer when all is well; n2 leads term 4. */
struct scene {
	struct collect_nodes nodes;
	DistributedFs__ControlReply supervisor[3], timesync[3], raft[3],
		storage[3];
	DistributedFs__SupervisorStatus supervisors[3];
	DistributedFs__ChildStatus child[3][3];
	DistributedFs__ChildStatus *children[3][3];
	DistributedFs__TimesyncStatus clocks[3];
	DistributedFs__RaftStatus rafts[3];
	DistributedFs__RaftPeer peer[3][2];
	DistributedFs__RaftPeer *peers[3][2];
	DistributedFs__StorageStatus stores[3];
};

static const char *const names[] = {"n1", "n2", "n3"};
static const char *const daemons[] = {"timesyncd", "raftd", "storaged"};

static void draw_node(struct scene *s, size_t i)
{
	struct collect_node *node = &s->nodes.node[i];

	strcpy(node->name, names[i]);
	distributed_fs__control_reply__init(&s->supervisor[i]);
	distributed_fs__control_reply__init(&s->timesync[i]);
	distributed_fs__control_reply__init(&s->raft[i]);
	distributed_fs__control_reply__init(&s->storage[i]);
	distributed_fs__supervisor_status__init(&s->supervisors[i]);
	for (size_t c = 0; c < 3; c++) {
		distributed_fs__child_status__init(&s->child[i][c]);
		s->child[i][c].name = (char *)daemons[c];
		s->child[i][c].state = (char *)"ready";
		s->children[i][c] = &s->child[i][c];
	}
	s->supervisors[i].children = s->children[i];
	s->supervisors[i].n_children = 3;
	s->supervisor[i].supervisor = &s->supervisors[i];
	distributed_fs__timesync_status__init(&s->clocks[i]);
	s->clocks[i].quality = (char *)"SYNCED";
	s->clocks[i].bound_ns = 1000 * (int64_t)(i + 33);
	s->timesync[i].timesync = &s->clocks[i];
	distributed_fs__raft_status__init(&s->rafts[i]);
	s->rafts[i].role = (char *)(i == 1 ? "leader" : "follower");
	s->rafts[i].term = 4;
	s->rafts[i].leader = 2;
	s->rafts[i].leader_name = (char *)"n2";
	s->rafts[i].commit_index = 1234;
	s->rafts[i].lease_valid = i == 1;
	for (size_t p = 0; p < 2; p++) {
		distributed_fs__raft_peer__init(&s->peer[i][p]);
		s->peer[i][p].name = (char *)names[(i + p + 1) % 3];
		s->peer[i][p].connected = true;
		s->peers[i][p] = &s->peer[i][p];
	}
	s->rafts[i].peers = s->peers[i];
	s->rafts[i].n_peers = 2;
	s->raft[i].raft = &s->rafts[i];
	distributed_fs__storage_status__init(&s->stores[i]);
	s->stores[i].attached = true;
	s->stores[i].applied_index = 1234;
	s->storage[i].storage = &s->stores[i];
	node->supervisor = &s->supervisor[i];
	node->timesync = &s->timesync[i];
	node->raft = &s->raft[i];
	node->storage = &s->storage[i];
}

static void draw(struct scene *s)
{
	memset(s, 0, sizeof(*s));
	s->nodes.count = 3;
	s->nodes.cluster_size = 3;
	for (size_t i = 0; i < 3; i++)
		draw_node(s, i);
}

static void remove_node(struct scene *s, size_t i, enum rfs_err err)
{
	struct collect_node *node = &s->nodes.node[i];

	node->supervisor = NULL;
	node->timesync = NULL;
	node->raft = NULL;
	node->storage = NULL;
	node->supervisor_err = err;
}

static void a_healthy_cluster_takes_one_line(void **state)
{
	(void)state;
	struct verdict verdict;
	struct scene s;

	draw(&s);
	health_check(&s.nodes, "-d run", &verdict);
	assert_int_equal(verdict.exit, CLI_OK);
	assert_int_equal(verdict.fault_count, 0);
	assert_string_equal(verdict.line,
			    "healthy: 3 of 3 nodes, leader n2 of term 4, "
			    "lease valid, commit 1234, clock SYNCED +- "
			    "35.0 us");
}

static void a_dead_node_is_named_with_the_command_that_helps(void **state)
{
	(void)state;
	struct verdict verdict;
	struct scene s;

	draw(&s);
	remove_node(&s, 2, RFS_ERR_CLOSED);
	health_check(&s.nodes, "-d run", &verdict);
	assert_int_equal(verdict.exit, CLI_FAILED);
	assert_int_equal(verdict.fault_count, 1);
	assert_string_equal(verdict.faults[0].fault, "n3: does not run");
	assert_string_equal(verdict.faults[0].next,
			    "raftfs cluster restart n3 --dir run");
	assert_non_null(strstr(verdict.line, "degraded: 2 of 3 nodes"));
}

/* n3 was removed: two are left, and both are there. */
static void who_was_removed_is_not_missed(void **state)
{
	(void)state;
	struct verdict verdict;
	struct scene s;

	draw(&s);
	for (size_t i = 0; i < 2; i++) {
		s.rafts[i].node = (char *)names[i];
		s.rafts[i].standing = (char *)"voter";
		s.rafts[i].members_index = 900;
		s.rafts[i].n_peers = 1;
		s.peer[i][0].name = (char *)names[1 - i];
	}
	remove_node(&s, 2, RFS_ERR_CLOSED);
	health_check(&s.nodes, "-d run", &verdict);
	assert_int_equal(verdict.exit, CLI_OK);
	assert_non_null(strstr(verdict.line, "healthy: 2 of 2 nodes"));
}

static void a_learner_is_no_voter(void **state)
{
	(void)state;
	struct verdict verdict;
	struct scene s;

	draw(&s);
	for (size_t i = 0; i < 3; i++) {
		s.rafts[i].node = (char *)names[i];
		s.rafts[i].standing = (char *)(i == 2 ? "learner" : "voter");
		s.rafts[i].members_index = 900;
		for (size_t p = 0; p < 2; p++)
			s.peer[i][p].learner =
				strcmp(s.peer[i][p].name, "n3") == 0;
	}
	health_check(&s.nodes, "-d run", &verdict);
	assert_int_equal(verdict.exit, CLI_OK);
	assert_non_null(strstr(verdict.line, "healthy: 2 of 2 nodes"));
	/* One of two voters is no majority, whatever the learner does. */
	remove_node(&s, 1, RFS_ERR_CLOSED);
	health_check(&s.nodes, "-d run", &verdict);
	assert_int_equal(verdict.exit, CLI_NO_QUORUM);
}

static void few_voters_tolerate_no_failure(void **state)
{
	(void)state;
	struct verdict verdict;
	struct scene s;

	draw(&s);
	health_check(&s.nodes, "", &verdict);
	assert_int_equal(verdict.failures_tolerated, 1);
	for (size_t i = 0; i < 3; i++) {
		s.rafts[i].standing = (char *)(i == 2 ? "learner" : "voter");
		s.rafts[i].members_index = 900;
		for (size_t p = 0; p < 2; p++)
			s.peer[i][p].learner =
				strcmp(s.peer[i][p].name, "n3") == 0;
	}
	health_check(&s.nodes, "", &verdict);
	assert_int_equal(verdict.exit, CLI_OK);
	assert_int_equal(verdict.fault_count, 0);
	assert_int_equal(verdict.failures_tolerated, 0);
	assert_non_null(strstr(verdict.line, "; no failure is tolerated: add a "
					     "node with \"raftfs invite\""));
	assert_non_null(
		strstr(verdict.topics[VERDICT_HEALTH], "; no node may fail"));
	health_check(&s.nodes, "-d run", &verdict);
	assert_non_null(strstr(verdict.line, "raftfs cluster add --dir run"));

	/* Three voters need a repair, not another node. */
	draw(&s);
	remove_node(&s, 2, RFS_ERR_CLOSED);
	health_check(&s.nodes, "", &verdict);
	assert_true(verdict.knows_tolerance);
	assert_int_equal(verdict.failures_tolerated, 0);
	assert_null(strstr(verdict.line, "invite"));
	remove_node(&s, 0, RFS_ERR_CLOSED);
	health_check(&s.nodes, "", &verdict);
	assert_false(verdict.knows_tolerance);
}

static void a_node_that_is_out_says_so_and_nothing_else(void **state)
{
	(void)state;
	struct verdict verdict;
	struct scene s;

	draw(&s);
	s.nodes.count = 1;
	s.rafts[0].standing = (char *)"removed";
	s.rafts[0].standing_why = (char *)"removed from the cluster "
					  "(membership entry 14)";
	s.peer[0][0].connected = s.peer[0][1].connected = false;
	health_check(&s.nodes, "", &verdict);
	assert_int_equal(verdict.exit, CLI_FAILED);
	assert_int_equal(verdict.fault_count, 1);
	assert_string_equal(verdict.line, "removed: n1: removed from the "
					  "cluster (membership entry 14)");
	s.rafts[0].standing = (char *)"joiner";
	s.rafts[0].standing_why = (char *)"waits to be added";
	health_check(&s.nodes, "", &verdict);
	assert_non_null(
		strstr(verdict.faults[0].next,
		       "on a member: raftfs members add n1 --config FILE"));
	assert_non_null(strstr(verdict.faults[0].next,
			       "on n1: raftfs join --replace --name n1"));
}

static void a_node_that_lost_its_log_is_not_counted(void **state)
{
	(void)state;
	struct verdict verdict;
	struct scene s;

	draw(&s);
	s.rafts[2].founding = (char *)"lost";
	s.rafts[2].standing_why = (char *)"n3 was a voter and has lost its log";
	s.rafts[2].leader = 0;
	health_check(&s.nodes, "-d run", &verdict);
	assert_int_equal(verdict.exit, CLI_FAILED);
	assert_non_null(strstr(verdict.line, "degraded: 2 of 3 nodes"));
	assert_int_equal(verdict.fault_count, 1);
	assert_non_null(strstr(verdict.faults[0].fault, "lost its log"));
	assert_non_null(strstr(verdict.faults[0].next, "mount the data_dir"));
	assert_non_null(
		strstr(verdict.faults[0].next, "on n3: raftfs join --replace"));
	/* Asked alone, it knows nothing of the others. */
	s.nodes.node[0] = s.nodes.node[2];
	s.nodes.count = 1;
	health_check(&s.nodes, "", &verdict);
	assert_int_equal(verdict.exit, CLI_FAILED);
	assert_non_null(strstr(verdict.line, "shut out: n3 was a voter"));
}

static void founders_that_wait_are_told_once(void **state)
{
	(void)state;
	struct verdict verdict;
	struct scene s;

	draw(&s);
	remove_node(&s, 2, RFS_ERR_CLOSED);
	for (size_t i = 0; i < 2; i++) {
		s.rafts[i].founding = (char *)"waits";
		s.rafts[i].standing_why = (char *)"it waits for n3";
		s.rafts[i].leader = 0;
		s.rafts[i].role = (char *)"follower";
	}
	health_check(&s.nodes, "-d run", &verdict);
	assert_int_equal(verdict.exit, CLI_NO_QUORUM);
	assert_int_equal(verdict.fault_count, 3);
	assert_non_null(strstr(verdict.faults[0].fault, "waits for n3"));
	assert_true(verdict.faults[1].is_consequence);
	assert_string_equal(verdict.faults[2].fault, "n3: does not run");
}

static void a_silent_node_is_told_from_a_dead_one(void **state)
{
	(void)state;
	struct verdict verdict;
	struct scene s;

	draw(&s);
	remove_node(&s, 2, RFS_ERR_TIMEDOUT);
	health_check(&s.nodes, "-d run", &verdict);
	assert_string_equal(verdict.faults[0].next,
			    "raftfs cluster resume n3 --dir run");
}

static void a_log_with_holes_is_told_with_what_helps(void **state)
{
	(void)state;
	struct verdict verdict;
	struct scene s;

	draw(&s);
	s.rafts[2].lost_from = 7;
	s.rafts[2].lost_to = 1200;
	health_check(&s.nodes, "-d run", &verdict);
	assert_int_equal(verdict.fault_count, 1);
	assert_string_equal(verdict.faults[0].fault,
			    "n3: the disk lost log entries 7 to 1200");
	assert_string_equal(verdict.faults[0].next,
			    "the leader is sending them");
	s.rafts[2].leader = 0;
	health_check(&s.nodes, "-d run", &verdict);
	assert_string_equal(verdict.faults[0].next,
			    "bring a node back that has them");
}

/* The one that is left may still believe in its leader. */
static void a_minority_is_no_quorum_whatever_it_says(void **state)
{
	(void)state;
	struct verdict verdict;
	struct scene s;

	draw(&s);
	remove_node(&s, 1, RFS_ERR_CLOSED);
	remove_node(&s, 2, RFS_ERR_CLOSED);
	health_check(&s.nodes, "-d run", &verdict);
	assert_int_equal(verdict.exit, CLI_NO_QUORUM);
	assert_string_equal(verdict.line, "no quorum: 1 of 3 nodes, no leader");
	assert_non_null(strstr(verdict.faults[0].next, "until 2 run"));
	assert_non_null(strstr(verdict.faults[0].next, "members rescue"));
}

static void a_clock_in_holdover_names_the_likely_cause(void **state)
{
	(void)state;
	struct verdict verdict;
	struct scene s;

	draw(&s);
	remove_node(&s, 2, RFS_ERR_CLOSED);
	s.clocks[0].quality = (char *)"HOLDOVER";
	health_check(&s.nodes, "-d run", &verdict);
	assert_int_equal(verdict.faults[1].code, FAULT_CLOCK_HOLDOVER);
	assert_ptr_equal(verdict_cause(&verdict, &verdict.faults[1]),
			 &verdict.faults[0]);
}

static size_t count_holdovers(const struct scene *s)
{
	struct verdict verdict;
	size_t count = 0;

	health_check(&s->nodes, "-d run", &verdict);
	for (size_t i = 0; i < verdict.fault_count; i++)
		count += verdict.faults[i].code == FAULT_CLOCK_HOLDOVER;
	return count;
}

static void a_dead_node_is_no_fault_of_the_other_clocks(void **state)
{
	(void)state;
	DistributedFs__TimesyncPeer n2 = DISTRIBUTED_FS__TIMESYNC_PEER__INIT;
	DistributedFs__TimesyncPeer n3 = n2;
	DistributedFs__TimesyncPeer *rows[] = {&n2, &n3};
	struct scene s;

	draw(&s);
	n2.name = (char *)"n2";
	n2.truechimer = true;
	n3.name = (char *)"n3";
	s.clocks[0].peers = rows;
	s.clocks[0].n_peers = 2;
	s.clocks[0].why = (char *)"fewer sources than min_peers";
	s.clocks[0].quality = s.clocks[1].quality = (char *)"HOLDOVER";
	s.nodes.node[1].reported = true;
	assert_int_equal(count_holdovers(&s), 2); /* n3 runs, and disagrees */
	s.child[2][0].state = (char *)"held";
	assert_int_equal(count_holdovers(&s), 0);
	remove_node(&s, 2, RFS_ERR_CLOSED);
	assert_int_equal(count_holdovers(&s), 0);

	n2.truechimer = false;
	assert_int_equal(count_holdovers(&s), 2);
	n2.truechimer = true;
	s.clocks[0].why = (char *)"a source contradicts the bound";
	assert_int_equal(count_holdovers(&s), 1);
	s.clocks[0].why = (char *)"fewer sources than min_peers";
	s.nodes.node[1].reported = false;
	remove_node(&s, 1, RFS_ERR_CLOSED);
	assert_int_equal(count_holdovers(&s), 1);
}

static void a_lost_reference_is_named_with_its_cause(void **state)
{
	(void)state;
	DistributedFs__TimesyncPeer server =
		DISTRIBUTED_FS__TIMESYNC_PEER__INIT;
	DistributedFs__TimesyncPeer *rows[] = {&server};
	struct verdict verdict;
	struct scene s;

	draw(&s);
	server.name = (char *)"ntp.example";
	server.why = (char *)"does not answer";
	s.clocks[0].peers = rows;
	s.clocks[0].n_peers = 1;
	s.clocks[0].quality = (char *)"HOLDOVER";
	s.clocks[0].utc_quality = (char *)"HOLDOVER";
	health_check(&s.nodes, "-d run", &verdict);
	assert_int_equal(verdict.fault_count, 1);
	assert_int_equal(verdict.faults[0].code, FAULT_CLOCK_HOLDOVER);
	assert_non_null(strstr(verdict.faults[0].next, "reference of n1"));

	s.clocks[0].utc_quality = (char *)"UNSYNCED";
	health_check(&s.nodes, "-d run", &verdict);
	assert_int_equal(verdict.fault_count, 1);
	assert_int_equal(verdict.faults[0].code, FAULT_UTC_LOST);
	assert_string_equal(
		verdict.faults[0].fault,
		"n1: no bound to UTC: ntp.example: does not answer");
}

/* The scene's node i measures the next two nodes with these drifts. */
static void draw_drifts(struct scene *s, size_t i, int32_t first_ppm,
			int32_t second_ppm)
{
	static DistributedFs__TimesyncPeer rows[3][2], *pointers[3][2];

	for (size_t p = 0; p < 2; p++) {
		DistributedFs__TimesyncPeer *row = pointers[i][p] = &rows[i][p];

		distributed_fs__timesync_peer__init(row);
		row->name = (char *)names[(i + p + 1) % 3];
		row->time_port = 7103;
		row->reach = 0xff;
		row->chosen = true;
		row->drift_ppb = 1000 * (p == 0 ? first_ppm : second_ppm);
		row->drifting = row->drift_ppb != 0;
	}
	s->clocks[i].peers = pointers[i];
	s->clocks[i].n_peers = 2;
}

static void every_node_names_the_clock_that_drifts(void **state)
{
	(void)state;
	static const int32_t seen_ppm[3][2] = {
		{0, 150}, {150, 0}, {-150, -150}};
	struct verdict verdict;
	struct scene s;

	/* The view of each node alone, then of all three. */
	for (size_t asked = 0; asked <= 3; asked++) {
		draw(&s);
		for (size_t i = 0; i < 3; i++)
			if (i == asked || asked == 3)
				draw_drifts(&s, i, seen_ppm[i][0],
					    seen_ppm[i][1]);
		health_check(&s.nodes, "", &verdict);
		assert_int_equal(verdict.exit, CLI_FAILED);
		assert_int_equal(verdict.fault_count, 1);
		assert_int_equal(verdict.faults[0].code, FAULT_CLOCK_DRIFT);
		assert_non_null(strstr(verdict.faults[0].fault,
				       "n3: its clock runs 150.0 ppm faster"));
	}
}

static void a_drift_is_the_nodes_own_before_all_sources_prove_it(void **state)
{
	(void)state;
	struct verdict verdict;
	struct scene s;

	draw(&s);
	draw_drifts(&s, 2, -150, -140);
	s.clocks[2].peers[1]->drifting = false;
	health_check(&s.nodes, "", &verdict);
	assert_int_equal(verdict.fault_count, 1);
	assert_string_equal(verdict.faults[0].node, "n3");
}

static void a_drift_against_a_reference_is_the_nodes_own(void **state)
{
	(void)state;
	struct verdict verdict;
	struct scene s;

	draw(&s);
	draw_drifts(&s, 0, 0, 150);
	s.clocks[0].peers[1]->name = (char *)"192.0.2.1";
	s.clocks[0].peers[1]->time_port = 0;
	health_check(&s.nodes, "", &verdict);
	assert_int_equal(verdict.fault_count, 1);
	assert_non_null(strstr(verdict.faults[0].fault,
			       "n1: its clock runs 150.0 ppm slower than that "
			       "of 192.0.2.1"));
	s.clocks[0].peers[1]->drift_ppb = -148148148; /* 0.92 / 1.08 */
	health_check(&s.nodes, "", &verdict);
	assert_non_null(strstr(verdict.faults[0].fault, "173913.0 ppm faster"));
	s.clocks[0].peers[1]->reach = 0;
	health_check(&s.nodes, "", &verdict);
	assert_int_equal(verdict.fault_count, 0);
}

static void an_election_is_no_quorum_for_now(void **state)
{
	(void)state;
	struct verdict verdict;
	struct scene s;

	draw(&s);
	for (size_t i = 0; i < 3; i++) {
		s.rafts[i].leader = 0;
		s.rafts[i].leader_name = (char *)"";
		s.rafts[i].role = (char *)"candidate";
	}
	health_check(&s.nodes, "", &verdict);
	assert_int_equal(verdict.exit, CLI_NO_QUORUM);
	assert_non_null(strstr(verdict.faults[0].next, "election"));
}

#define HOUR_NS (3600 * NS_PER_SEC)

/* The status as node `asked` collects it. The offsets are from cluster time. */
static void check_dates(struct scene *s, size_t asked, const int ahead_h[3],
			struct verdict *verdict)
{
	const int64_t now_ns = 500000 * HOUR_NS;

	for (size_t i = 0; i < 3; i++) {
		s->clocks[i].cluster_ns = now_ns;
		s->clocks[i].host_offset_ns = ahead_h[i] * HOUR_NS;
		s->nodes.node[i].reported = i != asked;
	}
	s->stores[1].file_time_ns = now_ns;
	s->nodes.wall_ns = now_ns + ahead_h[asked] * HOUR_NS;
	health_check(&s->nodes, "", verdict);
}

static void every_node_names_the_one_wrong_clock(void **state)
{
	(void)state;
	struct verdict verdict;
	struct scene s;

	for (size_t asked = 0; asked < 3; asked++) {
		draw(&s);
		check_dates(&s, asked, (int[]){0, 0, 5}, &verdict);
		assert_int_equal(verdict.fault_count, 1);
		assert_int_equal(verdict.faults[0].code, FAULT_HOST_CLOCK);
		assert_string_equal(
			verdict.faults[0].fault,
			"n3: the host's clock is 18000.00 s ahead of "
			"cluster time (5 h)");
		assert_string_equal(verdict.faults[0].next,
				    "set only this clock; on n3: date -us "
				    "'-18000.000 seconds'");
		check_dates(&s, asked, (int[]){-5, 0, 5}, &verdict);
		assert_int_equal(verdict.fault_count, 2);
		assert_non_null(
			strstr(verdict.faults[0].next, "n1: date -us '+18"));
	}
}

static void most_clocks_against_the_date_get_both_cures(void **state)
{
	(void)state;
	struct verdict verdict;
	struct scene s;

	for (size_t asked = 0; asked < 3; asked++) {
		for (int by = 0; by < 3; by++) {
			const struct verdict_fault *fault = &verdict.faults[0];

			draw(&s);
			s.stores[1].date_held = by == 1;
			if (by == 2)
				s.clocks[0].utc_quality = (char *)"SYNCED";
			check_dates(&s, asked, (int[]){0, -5, -5}, &verdict);
			assert_int_equal(verdict.fault_count, 1);
			assert_int_equal(fault->code, FAULT_FILE_TIME_WRONG);
			assert_int_equal(strstr(fault->fault, "since") != NULL,
					 by == 1);
			assert_non_null(strstr(
				fault->next,
				by == 2 ? "n2 is right, correct the references"
					: "n2 is right, run there: raftfs "
					  "clock "
					  "set now"));
			assert_non_null(strstr(
				fault->next, "date -us '+18000.000 seconds'"));
		}
	}
}

static void a_guess_is_one_fault_that_sets_no_clock(void **state)
{
	(void)state;
	struct verdict verdict;
	struct scene s;

	for (size_t asked = 0; asked < 3; asked++) {
		draw(&s);
		for (size_t i = 0; i < 3; i++) {
			s.clocks[i].quality = (char *)"HOLDOVER";
			s.clocks[i].date_is_guess = true;
		}
		check_dates(&s, asked, (int[]){0, -5, 5}, &verdict);
		assert_int_equal(verdict.fault_count, 1);
		assert_int_equal(verdict.faults[0].code, FAULT_DATE_GUESSED);
		assert_non_null(
			strstr(verdict.faults[0].next, "raftfs clock set"));
	}
}

static void a_held_child_a_bad_clock_and_a_full_disk_are_faults(void **state)
{
	(void)state;
	struct verdict verdict;
	struct scene s;

	draw(&s);
	s.child[0][2].state = (char *)"held";
	s.child[0][2].last_exit = (char *)"signal 6";
	s.clocks[1].quality = (char *)"UNSYNCED";
	s.rafts[2].disk_full = true;
	health_check(&s.nodes, "-d run", &verdict);
	assert_int_equal(verdict.exit, CLI_FAILED);
	assert_int_equal(verdict.fault_count, 4);
	assert_non_null(strstr(verdict.faults[0].fault, "signal 6"));
	assert_non_null(strstr(verdict.faults[1].fault, "storaged is held"));
	assert_non_null(strstr(verdict.faults[2].fault, "n3: disk full"));
	assert_non_null(strstr(verdict.faults[3].fault, "n2: clock UNSYNCED"));
	assert_non_null(strstr(verdict.line, "clock UNSYNCED"));
}

static void a_full_disk_is_worse_once_it_stops_the_writes(void **state)
{
	(void)state;
	struct verdict verdict;
	struct scene s;

	draw(&s);
	s.nodes.node[1].storage->storage->disk_full = true;
	health_check(&s.nodes, "-d run", &verdict);
	assert_int_equal(verdict.faults[0].code, FAULT_DISK_FULL);
	assert_int_equal(verdict.faults[0].weight, 0);
	s.nodes.node[2].supervisor = s.nodes.node[2].timesync = NULL;
	s.nodes.node[2].raft = s.nodes.node[2].storage = NULL;
	health_check(&s.nodes, "-d run", &verdict);
	assert_int_equal(verdict.faults[1].code, FAULT_DISK_FULL);
	assert_int_equal(verdict.faults[1].weight, 1);
	assert_non_null(
		strstr(verdict.faults[1].effect, "writes have stopped"));
}

static void a_node_without_evidence_of_its_data_is_not_healthy(void **state)
{
	DistributedFs__CopiesStatus copies =
		DISTRIBUTED_FS__COPIES_STATUS__INIT;
	struct verdict verdict;
	struct scene s;

	(void)state;
	draw(&s);
	s.stores[2].copies = &copies;
	health_check(&s.nodes, "-d run", &verdict);
	assert_int_equal(verdict.fault_count, 1);
	assert_non_null(strstr(verdict.faults[0].fault, "n3: has not yet"));
	copies.complete = true;
	health_check(&s.nodes, "-d run", &verdict);
	assert_int_equal(verdict.fault_count, 0);
	s.stores[2].chunks_missing = 1;
	health_check(&s.nodes, "-d run", &verdict);
	assert_int_equal(verdict.fault_count, 1);
}

static void a_held_grpc_face_is_told_and_harms_nobody(void **state)
{
	DistributedFs__ChildStatus grpc = DISTRIBUTED_FS__CHILD_STATUS__INIT;
	DistributedFs__ChildStatus *children[4];
	struct verdict verdict;
	struct scene s;

	(void)state;
	draw(&s);
	grpc.name = (char *)"grpc";
	grpc.state = (char *)"held";
	memcpy(children, s.children[0], sizeof(s.children[0]));
	children[3] = &grpc;
	s.supervisors[0].children = children;
	s.supervisors[0].n_children = 4;
	health_check(&s.nodes, "-d run", &verdict);
	assert_int_equal(verdict.exit, CLI_OK);
	assert_int_equal(strncmp(verdict.line, "healthy", 7), 0);
	assert_int_equal(verdict.fault_count, 1);
	assert_non_null(strstr(verdict.faults[0].fault, "grpc is held"));
	assert_non_null(strstr(verdict.faults[0].effect, "files are not"));
}

/* Only n1 was asked, and has reports of the others. */
static void draw_reported(struct scene *s)
{
	draw(s);
	s->nodes.node[1].reported = true;
	s->nodes.node[2].reported = true;
}

static void one_node_tells_what_the_others_report(void **state)
{
	(void)state;
	struct verdict verdict;
	struct scene s;

	draw_reported(&s);
	health_check(&s.nodes, "", &verdict);
	assert_int_equal(verdict.exit, CLI_OK);
	assert_non_null(strstr(verdict.line, "3 of 3 nodes, leader n2"));
	s.child[2][2].state = (char *)"held";
	s.nodes.node[2].storage = NULL;
	s.nodes.node[2].storage_err = RFS_ERR_CLOSED;
	health_check(&s.nodes, "", &verdict);
	assert_int_equal(verdict.exit, CLI_FAILED);
	assert_int_equal(verdict.fault_count, 2);
	assert_non_null(strstr(verdict.faults[0].fault, "n3: storaged"));
	/* It runs, but does not answer. */
	s.child[2][2].state = (char *)"ready";
	s.nodes.node[2].storage_err = RFS_ERR_TIMEDOUT;
	health_check(&s.nodes, "", &verdict);
	assert_int_equal(verdict.fault_count, 1);
	assert_string_equal(verdict.faults[0].fault,
			    "n3: storaged runs but does not answer");
}

static void a_quorum_is_known_while_the_raftd_here_is_down(void **state)
{
	(void)state;
	struct verdict verdict;
	struct scene s;

	draw_reported(&s);
	s.nodes.node[0].raft = NULL;
	health_check(&s.nodes, "", &verdict);
	assert_int_equal(verdict.exit, CLI_FAILED);
	assert_non_null(strstr(verdict.line, "2 of 3 nodes, leader n2"));
	assert_string_equal(verdict.faults[0].fault,
			    "n1: raftd runs but does not answer");
}

static void a_port_that_is_blocked_is_named(void **state)
{
	DistributedFs__LinkStatus link = DISTRIBUTED_FS__LINK_STATUS__INIT;
	DistributedFs__LinkStatus *links[] = {&link};
	struct verdict verdict;
	struct scene s;

	(void)state;
	draw_reported(&s);
	link.name = (char *)"n3";
	link.address = (char *)"10.0.0.3";
	link.port = 7102;
	s.stores[0].links = links;
	s.stores[0].n_links = 1;
	s.nodes.node[2].storage = NULL;
	s.nodes.node[2].storage_err = RFS_ERR_CLOSED;
	health_check(&s.nodes, "", &verdict);
	assert_int_equal(verdict.fault_count, 1);
	assert_string_equal(verdict.faults[0].fault,
			    "n1: no connection to storaged of n3 (10.0.0.3 "
			    "port 7102)");
	/* Dropped packets: the report fails before TCP gives up. */
	link.out = true;
	health_check(&s.nodes, "", &verdict);
	assert_int_equal(verdict.fault_count, 1);
	assert_int_equal(verdict.faults[0].code, FAULT_LINK_DOWN);
}

static void a_node_that_no_daemon_reaches_is_one_fault(void **state)
{
	(void)state;
	struct verdict verdict;
	struct scene s;

	draw_reported(&s);
	remove_node(&s, 2, RFS_ERR_CLOSED);
	s.nodes.node[2].raft_err = s.nodes.node[2].storage_err = RFS_ERR_CLOSED;
	s.peer[0][1].connected = false;
	health_check(&s.nodes, "", &verdict);
	assert_int_equal(verdict.exit, CLI_FAILED);
	assert_non_null(strstr(verdict.line, "2 of 3 nodes"));
	assert_int_equal(verdict.fault_count, 1);
	assert_string_equal(verdict.faults[0].fault, "n1: no connection to n3");
}

static void a_node_that_misses_the_log_is_not_up_to_date(void **state)
{
	(void)state;
	struct verdict verdict;
	struct scene s;

	draw(&s);
	health_check(&s.nodes, "", &verdict);
	assert_string_equal(verdict.topics[VERDICT_COPIES],
			    "3 data nodes are up to date");
	s.rafts[2].leader = 0;
	health_check(&s.nodes, "", &verdict);
	assert_non_null(strstr(verdict.topics[VERDICT_COPIES], "2 data nodes"));
	s.nodes.node[2].raft = NULL;
	health_check(&s.nodes, "", &verdict);
	assert_string_equal(verdict.topics[VERDICT_COPIES],
			    "2 data nodes are up to date; no further node may "
			    "fail or be stopped");
}

static void the_node_that_was_asked_tells_the_reach_of_the_window(void **state)
{
	(void)state;
	DistributedFs__TreeUsage tree = DISTRIBUTED_FS__TREE_USAGE__INIT;
	struct verdict verdict;
	struct scene s;

	draw_reported(&s);
	tree.window_oldest_ns = 1;
	tree.window_reach_ns = 240 * NS_PER_SEC;
	s.stores[0].tree_usage = &tree;
	health_check(&s.nodes, "", &verdict);
	assert_non_null(strstr(verdict.line, "; window reaches back 4 min"));
}

static void a_node_shut_out_elsewhere_is_not_counted(void **state)
{
	(void)state;
	struct verdict verdict;
	struct scene s;

	draw_reported(&s);
	s.rafts[2].from_page = true;
	s.rafts[2].leader = 0;
	s.nodes.node[2].raft_err = RFS_ERR_CLOSED;
	s.peer[0][1].connected = false;
	s.peer[0][1].refused = (char *)"n3 has lost its log";
	s.peer[0][1].refused_code = (char *)"lost_log";
	health_check(&s.nodes, "", &verdict);
	assert_non_null(strstr(verdict.line, "degraded: 2 of 3 nodes"));
	assert_int_equal(verdict.fault_count, 1);
	assert_string_equal(verdict.faults[0].fault,
			    "n1: no connection to n3: n3 has lost its log");
	assert_non_null(strstr(verdict.faults[0].next, "join --replace"));
}

static void one_node_speaks_for_its_peers(void **state)
{
	(void)state;
	struct verdict verdict;
	struct scene s;

	draw(&s);
	s.nodes.count = 1;
	s.nodes.cluster_size = 0; /* only its socket is known */
	health_check(&s.nodes, "", &verdict);
	assert_int_equal(verdict.exit, CLI_OK);
	assert_non_null(strstr(verdict.line, "3 of 3 nodes, leader n2"));
	s.peer[0][1].connected = false;
	s.peer[0][1].refused = (char *)"wrong key";
	health_check(&s.nodes, "", &verdict);
	assert_int_equal(verdict.exit, CLI_FAILED);
	assert_string_equal(verdict.faults[0].fault,
			    "n1: no connection to n3: wrong key");
}

static enum fault_code fault_of_refusal(const char *code, const char *text)
{
	struct verdict verdict;
	struct scene s;

	draw(&s);
	s.nodes.count = 1;
	s.peer[0][1].connected = false;
	s.peer[0][1].refused = (char *)text;
	s.peer[0][1].refused_code = (char *)code;
	health_check(&s.nodes, "", &verdict);
	assert_int_equal(verdict.exit, CLI_FAILED);
	assert_non_null(strstr(verdict.faults[0].fault, text));
	return verdict.faults[0].code;
}

static void the_code_of_a_refusal_decides_and_not_its_text(void **state)
{
	(void)state;
	assert_int_equal(fault_of_refusal("version", "any words"),
			 FAULT_PROTOCOL_MISMATCH);
	assert_int_equal(fault_of_refusal("lost_log", "any words"),
			 FAULT_LOG_MISSING);
	assert_int_equal(fault_of_refusal("other", "n3 has lost its log"),
			 FAULT_LINK_REFUSED);
}

static bool advises(const struct scene *s, const char *text)
{
	struct verdict verdict;

	health_check(&s->nodes, "", &verdict);
	for (size_t i = 0; i < verdict.fault_count; i++)
		if (strstr(verdict.faults[i].next, text) != NULL)
			return true;
	return false;
}

static void a_replacement_is_advised_only_beside_a_leader(void **state)
{
	(void)state;
	static const char *const codes[] = {"", "lost_log", "peer_key"};
	struct scene s;

	for (size_t i = 0; i < sizeof(codes) / sizeof(codes[0]); i++) {
		draw(&s);
		s.nodes.count = 2;
		s.nodes.node[1].reported = true;
		s.peer[0][1].connected = false;
		s.peer[0][1].refused = s.peer[0][1].refused_code =
			(char *)codes[i];
		assert_true(advises(&s, "raftfs join --replace --name n3"));
		assert_false(advises(&s, "raftfs init"));
		s.rafts[0].leader = s.rafts[1].leader = 0;
		assert_false(advises(&s, "--name n3"));
	}
}

static void a_founder_without_its_log_is_not_told_to_start(void **state)
{
	(void)state;
	struct scene s;

	draw(&s);
	s.nodes.count = 1;
	remove_node(&s, 0, RFS_ERR_CLOSED);
	assert_true(advises(&s, "systemctl start"));
	s.nodes.node[0].lacks_log = true;
	assert_false(advises(&s, "systemctl start"));
	assert_true(advises(&s, "raftfs join --replace --name n1"));
	assert_true(advises(&s, "if a majority is lost, see RECOVERY"));
}

/* Returns the faults that are no consequences, as "CODE node, CODE node". */
static const char *causes_of(const struct scene *s)
{
	static char text[512];
	struct verdict verdict;
	size_t used = 0;

	health_check(&s->nodes, "", &verdict);
	text[0] = '\0';
	for (size_t i = 0; i < verdict.fault_count; i++) {
		const struct verdict_fault *fault = &verdict.faults[i];

		assert_int_equal(fault->is_consequence, fault->next[0] == '\0');
		assert_null(strstr(fault->next, "kill"));
		assert_false(verdict_cause(&verdict, fault)->is_consequence);
		if (!fault->is_consequence)
			used += (size_t)snprintf(
				text + used, sizeof(text) - used, "%s%s %s",
				used > 0 ? ", " : "",
				faults_kind(fault->code)->name, fault->node);
	}
	return text;
}

static DistributedFs__DiskFailure dead_disk(void)
{
	DistributedFs__DiskFailure disk = DISTRIBUTED_FS__DISK_FAILURE__INIT;

	disk.dir = (char *)"/srv/raft fs";
	disk.device = (char *)"/dev/sdb1";
	disk.reason = (char *)"Input/output error";
	return disk;
}

static void a_failed_disk_is_the_one_cause(void **state)
{
	(void)state;
	DistributedFs__DiskFailure disk = dead_disk();
	struct verdict verdict;
	struct scene s;

	draw_reported(&s);
	s.supervisors[2].disk_failure = &disk;
	assert_string_equal(causes_of(&s), "DISK_FAILED n3");
	health_check(&s.nodes, "", &verdict);
	assert_string_equal(verdict.faults[0].fault,
			    "n3: the disk of /srv/raft fs (/dev/sdb1) has "
			    "failed: Input/output error");
	assert_string_equal(verdict.faults[0].next,
			    "on n3: systemctl stop raftfs; then mount a new "
			    "disk at '/srv/raft fs'; then on n1: raftfs "
			    "invite; then on n3: raftfs join --replace --name "
			    "n3 HOST TOKEN");
	assert_int_equal(verdict.failures_tolerated, 0);

	s.child[2][1].state = (char *)"held";
	s.nodes.node[2].raft = NULL;
	s.stores[2].attached = false;
	s.stores[2].failed_syncs = 1;
	s.clocks[2].quality = (char *)"UNSYNCED";
	assert_string_equal(causes_of(&s), "DISK_FAILED n3");

	/* Only the datagrams of its supervisor still arrive. */
	remove_node(&s, 2, RFS_ERR_CLOSED);
	s.peer[0][1].connected = false;
	assert_string_equal(causes_of(&s), "NODE_DOWN n3");
	s.peer[0][1].disk_notice = &s.supervisors[2];
	assert_string_equal(causes_of(&s), "DISK_FAILED n3");
	disk.is_full = true;
	assert_string_equal(causes_of(&s), "DISK_FULL n3");
}

static void without_a_majority_the_failed_disk_is_kept(void **state)
{
	(void)state;
	DistributedFs__DiskFailure disk = dead_disk();
	struct scene s;

	draw_reported(&s);
	remove_node(&s, 1, RFS_ERR_CLOSED);
	remove_node(&s, 2, RFS_ERR_CLOSED);
	s.peer[0][0].connected = s.peer[0][1].connected = false;
	s.supervisors[2].disk_failure = &disk;
	s.peer[0][1].disk_notice = &s.supervisors[2];
	s.clocks[0].quality = (char *)"HOLDOVER";
	assert_string_equal(causes_of(&s),
			    "DISK_FAILED n3, NO_QUORUM , NODE_DOWN n2");
	assert_true(advises(&s, "keep the old one"));
	assert_true(advises(&s, "on n1: raftfs members rescue"));
	assert_false(advises(&s, "join --replace"));
}

static void a_dying_daemon_stays_one_cause(void **state)
{
	(void)state;
	static const char *const states[] = {"ready", "backoff", "starting",
					     "held"};
	struct scene s;

	draw_reported(&s);
	s.child[2][1].unstable_failures = 3;
	s.stores[2].attached = false;
	for (size_t i = 0; i < sizeof(states) / sizeof(*states); i++) {
		s.child[2][1].state = (char *)states[i];
		assert_string_equal(causes_of(&s), "DAEMON_UNSTABLE n3");
	}
	s.child[2][1].unstable_failures = 0;
	assert_string_equal(causes_of(&s), "DAEMON_UNSTABLE n3");
	assert_true(advises(&s, "then: systemctl reload raftfs"));
	s.supervisors[2].is_standalone = true;
	s.supervisors[2].pid = 1865;
	assert_true(advises(&s, "then: raftfs-supervisor --reload 1865"));
}

static void a_fault_with_its_own_repair_is_no_consequence(void **state)
{
	(void)state;
	struct scene s;

	/* A disk at its reserve does not explain a crash. */
	draw_reported(&s);
	s.stores[2].disk_full = true;
	s.child[2][2].unstable_failures = 3;
	assert_string_equal(causes_of(&s), "DAEMON_UNSTABLE n3, DISK_FULL n3");
	s.stores[2].lacks_blocks = true;
	assert_string_equal(causes_of(&s), "DISK_FULL n3");

	/* Nor does a lost node explain a lost reference. */
	draw(&s);
	remove_node(&s, 2, RFS_ERR_CLOSED);
	s.clocks[0].quality = s.clocks[0].utc_quality = (char *)"HOLDOVER";
	assert_string_equal(causes_of(&s), "NODE_DOWN n3, CLOCK_HOLDOVER n1");
}

static void a_refusal_of_another_release_is_still_a_fault(void **state)
{
	(void)state;
	assert_int_equal(fault_of_refusal("", "n3 has lost its log"),
			 FAULT_LINK_REFUSED);
	assert_int_equal(fault_of_refusal("a_later_code", "any words"),
			 FAULT_LINK_REFUSED);
}

static void the_highest_term_names_the_leader(void **state)
{
	(void)state;
	const char *name = NULL;
	struct scene s;

	draw(&s);
	/* n2 was cut off and has not heard of the election. */
	s.rafts[0].term = s.rafts[2].term = 5;
	s.rafts[0].leader_name = s.rafts[2].leader_name = (char *)"n3";
	s.rafts[2].role = (char *)"leader";
	assert_ptr_equal(health_leader(&s.nodes, &name), &s.rafts[2]);
	assert_string_equal(name, "n3");
}

static void more_faults_than_fit_are_counted(void **state)
{
	(void)state;
	struct verdict verdict;
	struct scene s;

	draw(&s);
	/* Two faults for each of 3 children, and a clock; nine such nodes. */
	for (size_t i = 0; i < 3; i++)
		for (size_t c = 0; c < 3; c++)
			s.child[i][c].state = (char *)"held";
	for (size_t i = 3; i < CONFIG_NODES_MAX; i++)
		s.nodes.node[i] = s.nodes.node[i % 3];
	s.nodes.count = CONFIG_NODES_MAX;
	s.clocks[0].quality = (char *)"UNSYNCED";
	s.clocks[1].quality = (char *)"UNSYNCED";
	s.clocks[2].quality = (char *)"UNSYNCED";
	health_check(&s.nodes, "", &verdict);
	assert_int_equal(verdict.fault_count, VERDICT_FAULTS_MAX);
	assert_int_equal(verdict.faults_dropped, 31);
}

static void an_upgrade_under_way_is_told_and_is_no_fault(void **state)
{
	(void)state;
	struct verdict verdict;
	struct scene s;

	draw(&s);
	for (size_t i = 0; i < 3; i++)
		s.rafts[i].release = (char *)"0.4.0";
	health_check(&s.nodes, "", &verdict);
	assert_non_null(strstr(verdict.line, ", version 0.4.0"));
	assert_string_equal(verdict.versions, "");
	s.rafts[1].release = (char *)"0.3.1";
	health_check(&s.nodes, "", &verdict);
	assert_int_equal(verdict.exit, CLI_OK);
	assert_null(strstr(verdict.line, "version"));
	assert_string_equal(verdict.versions, "0.4.0 on n1 n3, 0.3.1 on n2");
}

static void one_node_knows_the_versions_of_those_it_hears(void **state)
{
	(void)state;
	struct verdict verdict;
	struct scene s;

	draw(&s);
	s.nodes.count = 1;
	s.rafts[0].release = (char *)"0.4.0";
	s.peer[0][0].release = (char *)"0.3.1";
	s.peer[0][1].connected = false;
	health_check(&s.nodes, "", &verdict);
	assert_string_equal(verdict.versions, "0.4.0 on n1, 0.3.1 on n2");
}

static void expect_none(const struct scene *s)
{
	struct verdict verdict;

	health_check(&s->nodes, "", &verdict);
	assert_int_equal(verdict.fault_count, 0);
}

static void expect_only(const struct scene *s, enum fault_code code,
			const char *node, enum cli_exit exit)
{
	struct verdict verdict;

	health_check(&s->nodes, "", &verdict);
	assert_int_equal(verdict.fault_count, 1);
	assert_int_equal(verdict.faults[0].code, code);
	assert_string_equal(verdict.faults[0].node, node);
	assert_int_equal(verdict.exit, exit);
}

static DistributedFs__Mute *draw_mute(struct scene *s, char *code, char *node)
{
	static DistributedFs__Mute mute, *mutes[] = {&mute};

	distributed_fs__mute__init(&mute);
	mute.fault_code = code;
	mute.only_node = node;
	s->stores[0].tells_mutes = true;
	s->stores[0].mutes = mutes;
	s->stores[0].n_mutes = 1;
	return &mute;
}

static DistributedFs__LinkStatus *draw_link_from_n2_to_n3(struct scene *s)
{
	static DistributedFs__LinkStatus link, *links[] = {&link};

	distributed_fs__link_status__init(&link);
	link.name = (char *)"n3";
	s->rafts[1].links = links;
	s->rafts[1].n_links = 1;
	return &link;
}

static void a_restart_is_a_notice_for_ten_minutes(void **state)
{
	struct scene s;

	(void)state;
	draw_reported(&s);
	s.child[2][1].restarts = 1;
	s.child[2][1].uptime_ns = 599 * NS_PER_SEC;
	expect_only(&s, FAULT_DAEMON_RESTARTED, "n3", CLI_OK);
	s.child[2][1].uptime_ns = 601 * NS_PER_SEC;
	expect_none(&s);
}

static void a_daemon_that_keeps_dying_is_a_fault_while_it_is_up(void **state)
{
	struct verdict verdict;
	struct scene s;

	(void)state;
	draw_reported(&s);
	s.child[2][2].restarts = s.child[2][2].unstable_failures = 14;
	s.child[2][2].uptime_ns = 20 * NS_PER_SEC;
	s.child[2][2].last_exit = (char *)"exit 1 (failure)";
	s.child[2][2].last_error = (char *)"state: bad page";
	expect_only(&s, FAULT_DAEMON_UNSTABLE, "n3", CLI_FAILED);
	health_check(&s.nodes, "", &verdict);
	assert_string_equal(verdict.faults[0].fault,
			    "n3: storaged keeps dying, 14 times lately; last: "
			    "exit 1 (failure): state: bad page");
}

static void a_refused_call_is_a_notice(void **state)
{
	struct scene s;

	(void)state;
	draw_reported(&s);
	s.child[2][1].refused_calls = (char *)"fstat";
	expect_only(&s, FAULT_CALL_REFUSED, "n3", CLI_OK);
}

static void a_mute_covers_its_node_until_it_ends(void **state)
{
	struct scene s;

	(void)state;
	draw_reported(&s);
	s.rafts[2].disk_full = true;
	draw_mute(&s, "DISK_FULL", "n2");
	expect_only(&s, FAULT_DISK_FULL, "n3", CLI_FAILED);
	draw_mute(&s, "DISK_FULL", "n3")->until_wall_ns = 100;
	s.nodes.wall_ns = 99;
	expect_only(&s, FAULT_DISK_FULL, "n3", CLI_OK);
	s.nodes.wall_ns = 100;
	expect_only(&s, FAULT_DISK_FULL, "n3", CLI_FAILED);
}

static void the_newest_state_decides_on_mutes(void **state)
{
	struct scene s;

	(void)state;
	draw_reported(&s);
	s.rafts[2].sync_now_ns = 2 * NS_PER_SEC;
	draw_mute(&s, "DISK_SLOW", "");
	s.stores[1].applied_index++;
	expect_only(&s, FAULT_DISK_SLOW, "n3", CLI_OK);
	s.stores[1].tells_mutes = true;
	expect_only(&s, FAULT_DISK_SLOW, "n3", CLI_FAILED);
}

static void a_node_that_others_reach_is_not_down(void **state)
{
	struct scene s;

	(void)state;
	draw_reported(&s);
	remove_node(&s, 2, RFS_ERR_CLOSED);
	s.peer[0][1].connected = false;
	expect_only(&s, FAULT_NODE_DOWN, "n3", CLI_FAILED);
	draw_link_from_n2_to_n3(&s)->out = true;
	expect_only(&s, FAULT_LINK_DOWN, "n3", CLI_FAILED);
}

static void other_nodes_get_the_time_to_dial(void **state)
{
	struct scene s;

	(void)state;
	draw_reported(&s);
	draw_link_from_n2_to_n3(&s)->out_ns = 9 * NS_PER_SEC;
	expect_none(&s);
	s.child[2][1].uptime_ns = 9 * NS_PER_SEC;
	expect_only(&s, FAULT_LINK_DOWN, "n3", CLI_FAILED);
	draw_link_from_n2_to_n3(&s)->out_ns = NS_PER_MS;
	expect_none(&s);
}

static void draw_store(struct scene *s, DistributedFs__ObjectsStatus store[3])
{
	draw(s);
	for (size_t i = 0; i < 3; i++) {
		distributed_fs__objects_status__init(&store[i]);
		store[i].mode = (char *)"on";
		store[i].configured = store[i].reachable = true;
		store[i].stored_bytes = 900;
		store[i].cached_bytes = 100 * i;
		store[i].waiting_bytes = 7;
		store[i].checkpoint_interval_ns = 60 * NS_PER_SEC;
		s->stores[i].objects = &store[i];
	}
}

static void expect_one(struct scene *s, enum fault_code code, const char *node,
		       struct verdict *verdict)
{
	health_check(&s->nodes, "", verdict);
	assert_int_equal(verdict->fault_count, 1);
	assert_int_equal(verdict->faults[0].code, code);
	assert_string_equal(verdict->faults[0].node, node);
}

static void the_store_and_its_faults_are_shown(void **state)
{
	(void)state;
	char *paths[] = {(char *)"/a", (char *)"/b\033c"};
	DistributedFs__ObjectsStatus store[3];
	struct verdict verdict;
	struct scene s;

	draw_store(&s, store);
	health_check(&s.nodes, "", &verdict);
	assert_int_equal(verdict.fault_count, 0);
	assert_non_null(strstr(verdict.line, "; objects on: 900 B stored, "
					     "200 B cached, 7 B waiting"));
	store[1].configured = false;
	expect_one(&s, FAULT_STORE_UNREACHABLE, "n2", &verdict);
	draw_store(&s, store);
	store[2].slows_writers = true;
	expect_one(&s, FAULT_UPLOADS_BEHIND, "n3", &verdict);
	store[2].waiting_bytes = 0;
	expect_one(&s, FAULT_UPLOADS_BEHIND, "n3", &verdict);
	assert_non_null(strstr(verdict.faults[0].fault, "its cache"));
	draw_store(&s, store);
	store[0].checkpoint_age_ns = -1;
	store[0].on_for_ns = 200 * NS_PER_SEC;
	expect_one(&s, FAULT_CHECKPOINT_OLD, "", &verdict);
	draw_store(&s, store);
	store[0].forked = true;
	expect_one(&s, FAULT_OBJECTS_FORKED, "", &verdict);
	assert_int_equal(verdict.exit, CLI_OK);
	draw_store(&s, store);
	store[0].damaged_objects = 1;
	store[1].damaged_files = 5;
	store[1].damaged_paths = paths;
	store[1].n_damaged_paths = 2;
	expect_one(&s, FAULT_OBJECTS_DAMAGED, "", &verdict);
	assert_memory_equal(verdict.faults[0].files, "/a ", 3);
	assert_non_null(strstr(verdict.faults[0].files, " and 3 more"));
	assert_null(strchr(verdict.faults[0].files, '\033'));
}

static void objectd_counts_only_while_the_store_is_used(void **state)
{
	(void)state;
	DistributedFs__ObjectsStatus store[3];
	struct verdict verdict;
	struct scene s;

	draw_store(&s, store);
	s.child[2][0].name = (char *)"objectd";
	s.child[2][0].state = (char *)"waiting";
	expect_one(&s, FAULT_DAEMON_DOWN, "n3", &verdict);
	store[2].mode = (char *)"off";
	expect_one(&s, FAULT_SERVICE_DOWN, "n3", &verdict);
}

static void a_filling_disk_is_a_notice_with_an_honest_forecast(void **state)
{
	static const struct {
		int64_t mib_per_day, hours;
		const char *words;
	} cases[] = {
		{0, 0,
		 "n3: 85 % of its disk is used, room for 150.0 MiB; days left "
		 "unknown"},
		{10, 168, "about 15 days left at the growth of the last 7 d"},
		{10, 2, "more than 4 days left at the growth of the last 2 h"},
		{600, 2, "about 6 hours left"},
		{9000, 2, "less than 2 hours left"},
		{-5, 168, "no growth over the last 7 d"},
	};
	DistributedFs__DiskSupply space = {.capacity = 1000 * MIB,
					   .remaining = 150 * MIB};
	DistributedFs__DiskSupply no_limit = {.capacity = 0};
	struct verdict verdict;
	struct scene s;

	(void)state;
	draw(&s);
	s.stores[0].free_bytes = s.stores[1].free_bytes = GIB;
	s.stores[2].disk_space = &space;
	s.stores[2].disk_inodes = &no_limit;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		space.growth_per_day = cases[i].mib_per_day * (int64_t)MIB;
		space.growth_span_ns = cases[i].hours * 3600 * NS_PER_SEC;
		health_check(&s.nodes, "", &verdict);
		assert_int_equal(verdict.exit, CLI_OK);
		assert_int_equal(verdict.available_bytes, 150 * MIB);
		assert_non_null(
			strstr(verdict.faults[0].fault, cases[i].words));
	}
	space.remaining++;
	health_check(&s.nodes, "", &verdict);
	assert_int_equal(verdict.fault_count, 0);
}

/* --- roles --- */

static DistributedFs__MemberRole member_roles[3];

static void draw_roles(struct scene *s, enum role n1, enum role n2,
		       enum role n3)
{
	static DistributedFs__MemberRole *list[3];
	const enum role roles[] = {n1, n2, n3};

	for (size_t i = 0; i < 3; i++) {
		distributed_fs__member_role__init(&member_roles[i]);
		member_roles[i].name = (char *)names[i];
		member_roles[i].role = roles[i];
		member_roles[i].voter = true;
		list[i] = &member_roles[i];
		s->stores[i].roles = list;
		s->stores[i].n_roles = 3;
		s->stores[i].free_bytes = roles[i] == ROLE_WITNESS ? 900 : GIB;
	}
}

static void draw_witness(struct scene *s)
{
	draw(s);
	draw_roles(s, ROLE_DATA, ROLE_DATA, ROLE_WITNESS);
}

static const struct verdict_fault *fault_with(const struct verdict *verdict,
					      enum fault_code code)
{
	for (size_t i = 0; i < verdict->fault_count; i++)
		if (verdict->faults[i].code == code)
			return &verdict->faults[i];
	return NULL;
}

static void a_witness_is_not_the_capacity(void **state)
{
	struct verdict verdict;
	struct scene s;

	(void)state;
	draw_witness(&s);
	s.stores[2].chunk_bytes = 70;
	health_check(&s.nodes, "", &verdict);
	assert_int_equal(verdict.exit, CLI_OK);
	assert_int_equal(verdict.available_bytes, GIB);
	assert_string_equal(strchr(verdict.line, ';'),
			    "; witness n3: 70 B held, room for 900 B");
	s.nodes.node[0].storage = s.nodes.node[1].storage = NULL;
	health_check(&s.nodes, "", &verdict);
	assert_false(verdict.knows_room);
}

static void room_is_that_of_chunk_dir_without_its_reserve(void **state)
{
	DistributedFs__ChunkDiskStatus disk = {.fault = (char *)"",
					       .free_bytes = 500};
	struct verdict verdict;
	struct scene s;

	(void)state;
	draw_witness(&s);
	s.stores[1].chunk_disk = s.stores[2].chunk_disk = &disk;
	s.stores[1].available_bytes = s.stores[2].available_bytes = 400;
	health_check(&s.nodes, "", &verdict);
	assert_int_equal(verdict.available_bytes, 400);
	assert_int_equal(verdict.witnesses.available_bytes, 400);
}

static void no_room_is_shown_without_a_majority_of_chunk_dirs(void **state)
{
	DistributedFs__ChunkDiskStatus disk = {.fault = (char *)"I/O error",
					       .next = (char *)""};
	struct verdict verdict;
	struct scene s;

	(void)state;
	draw(&s);
	s.stores[1].free_bytes = s.stores[2].free_bytes = 400;
	s.stores[0].chunk_disk = &disk;
	health_check(&s.nodes, "", &verdict);
	assert_int_equal(verdict.available_bytes, 400);
	assert_null(strstr(verdict.faults[0].effect, "ENOSPC"));
	s.stores[1].chunk_disk = &disk;
	health_check(&s.nodes, "", &verdict);
	assert_int_equal(verdict.available_bytes, 0);
	assert_non_null(strstr(verdict.faults[0].effect, "ENOSPC"));
}

static void a_full_data_dir_is_named_by_its_path(void **state)
{
	DistributedFs__ChunkDiskStatus disks = {.fault = (char *)"",
						.data_dir = (char *)"/ssd"};
	struct verdict verdict;
	struct scene s;

	(void)state;
	draw(&s);
	s.stores[0].chunk_disk = &disks;
	s.stores[0].disk_full = true;
	s.stores[0].full_dir = (char *)"storaged";
	expect_one(&s, FAULT_DISK_FULL, "n1", &verdict);
	assert_non_null(strstr(verdict.faults[0].next, "/ssd/storaged"));
}

static void removals_are_promised_only_with_a_majority_of_logs(void **state)
{
	struct verdict verdict;
	struct scene s;

	(void)state;
	draw(&s);
	s.stores[0].disk_full = true;
	s.rafts[1].disk_full = true;
	health_check(&s.nodes, "", &verdict);
	assert_non_null(strstr(verdict.faults[0].effect, "removing works"));
	assert_non_null(strstr(verdict.faults[1].effect, "other nodes go on"));
	s.stores[2].lacks_blocks = true;
	health_check(&s.nodes, "", &verdict);
	assert_int_equal(verdict.fault_count, 3);
	for (size_t i = 0; i < verdict.fault_count; i++)
		assert_null(strstr(verdict.faults[i].effect, "removing works"));
	assert_non_null(strstr(verdict.faults[2].effect, "removals too"));
}

static void a_new_role_needs_room_on_each_disk(void **state)
{
	DistributedFs__ChunkDiskStatus disks = {.fault = (char *)"",
						.data_dir = (char *)"/ssd",
						.data_dir_room_bytes = 99,
						.room_bytes = 849};
	const DistributedFs__StorageStatus whole = {.bytes = 1000,
						    .packed_bytes = 100};
	const DistributedFs__StorageStatus node = {.chunk_bytes = 50,
						   .chunk_disk = &disks};
	struct capacity_need need;

	(void)state;
	assert_false(capacity_takes_all(&node, &whole, &need));
	assert_string_equal(need.where, " in data_dir");
	disks.data_dir_room_bytes++;
	assert_false(capacity_takes_all(&node, &whole, &need));
	assert_string_equal(need.where, " in chunk_dir");
	disks.room_bytes++;
	assert_true(capacity_takes_all(&node, &whole, &need));
}

static void old_data_with_one_copy_is_told(void **state)
{
	struct verdict verdict;
	struct scene s;

	(void)state;
	draw_witness(&s);
	s.stores[0].files_lacking = 1;
	health_check(&s.nodes, "", &verdict);
	assert_non_null(strstr(verdict.line, "; some data may have only one "
					     "copy: n1 has not caught up"));
	remove_node(&s, 0, RFS_ERR_CLOSED);
	health_check(&s.nodes, "", &verdict);
	assert_string_equal(verdict.witnesses.one_copy, "n1 is away");

	DistributedFs__ChunkDiskStatus disk = {.fault = (char *)"I/O error",
					       .next = (char *)""};

	draw_witness(&s);
	s.stores[0].chunk_disk = &disk;
	health_check(&s.nodes, "", &verdict);
	assert_string_equal(verdict.witnesses.outage, "n1 lacks its chunk_dir");
	assert_string_equal(verdict.witnesses.one_copy,
			    "n1 lacks its chunk_dir");

	draw_witness(&s);
	remove_node(&s, 2, RFS_ERR_CLOSED);
	expect_one(&s, FAULT_NODE_DOWN, "n3", &verdict);
	assert_string_equal(strchr(verdict.line, ';'),
			    "; witness n3: no answer");

	draw(&s);
	draw_roles(&s, ROLE_WITNESS, ROLE_DATA, ROLE_DATA);
	s.stores[0].n_roles = 2;
	health_check(&s.nodes, "", &verdict);
	assert_string_equal(verdict.witnesses.one_copy,
			    "there is only one data node");
}

static void a_witness_may_be_slow_until_writes_need_it(void **state)
{
	static const enum fault_code codes[] = {
		FAULT_DISK_SLOW, FAULT_READS_FAILING, FAULT_LINK_SLOW,
		FAULT_STATE_UNCOMPARED};
	struct verdict verdict;
	struct scene s;

	(void)state;
	draw_witness(&s);
	s.rafts[2].sync_now_ns = 2 * NS_PER_SEC;
	s.rafts[2].unread_ns = 25 * NS_PER_SEC;
	s.peer[1][0].link_flaw = (char *)"slow";
	s.stores[2].applied_index = 1;
	s.stores[2].uncompared_ns = 25 * NS_PER_SEC;
	s.stores[2].files_lacking = 5;
	expect_none(&s);
	remove_node(&s, 0, RFS_ERR_CLOSED);
	health_check(&s.nodes, "", &verdict);
	for (size_t i = 0; i < sizeof(codes) / sizeof(codes[0]); i++)
		assert_non_null(fault_with(&verdict, codes[i]));
}

static void a_lag_is_judged_by_the_time_to_catch_up(void **state)
{
	struct verdict verdict;
	struct scene s;

	(void)state;
	draw_witness(&s);
	DistributedFs__RaftPeer *third = &s.peer[1][0];

	s.stores[0].applied_index = s.stores[2].applied_index = 1;
	third->lag_ns = 4 * NS_PER_SEC;
	expect_none(&s);
	third->lag_ns = 50 * NS_PER_SEC;
	third->behind_bytes = 50 * MIB;
	third->taken_bytes_per_sec = MIB;
	expect_one(&s, FAULT_NODE_BEHIND, "n3", &verdict);
	assert_non_null(strstr(verdict.faults[0].fault,
			       "would pause writes for about 50 s"));
	assert_int_equal(verdict.failure_pause_ns, third->lag_ns);
	assert_int_equal(verdict.failures_tolerated, 1);
	third->counts_as_away = true;
	expect_one(&s, FAULT_NODE_BEHIND, "n3", &verdict);
	assert_non_null(strstr(verdict.faults[0].effect, "counts as away"));
	assert_int_equal(verdict.failures_tolerated, 0);

	draw(&s);
	third->snapshotting = true;
	expect_one(&s, FAULT_NODE_BEHIND, "n3", &verdict);
	draw(&s);
	s.rafts[1].from_page = true;
	s.stores[2].applied_index = 1;
	health_check(&s.nodes, "", &verdict);
	assert_non_null(fault_with(&verdict, FAULT_NODE_BEHIND));
	draw(&s);
	s.rafts[0].lag_ns = 5 * NS_PER_SEC;
	expect_one(&s, FAULT_NODE_BEHIND, "n1", &verdict);
	assert_non_null(strstr(verdict.faults[0].fault, "to apply its log"));
}

static bool is_silent_when_late(size_t late, enum role role, int64_t heard_ns)
{
	struct verdict verdict;
	struct scene s;

	draw_reported(&s);
	draw_roles(&s, ROLE_DATA, ROLE_DATA, role);
	s.nodes.node[late].raft_err = RFS_ERR_TIMEDOUT;
	s.peer[0][late - 1].heard_ns = heard_ns;
	collect_allow_for_thin_links(&s.nodes);
	health_check(&s.nodes, "", &verdict);
	return fault_with(&verdict, FAULT_DAEMON_SILENT) != NULL;
}

static void a_witness_that_is_heard_may_answer_late(void **state)
{
	(void)state;
	assert_false(is_silent_when_late(2, ROLE_WITNESS, NS_PER_SEC));
	assert_true(is_silent_when_late(2, ROLE_WITNESS, 4 * NS_PER_SEC));
	assert_true(is_silent_when_late(2, ROLE_WITNESS, -1));
	assert_true(is_silent_when_late(2, ROLE_DATA, NS_PER_SEC));
	assert_true(is_silent_when_late(1, ROLE_WITNESS, NS_PER_SEC));
}

/* n1 is asked, n2 has a full link, and n3 is dead. */
static void judge_full_link(int64_t heard_ns, struct verdict *verdict)
{
	struct scene s;

	draw_reported(&s);
	remove_node(&s, 1, RFS_ERR_CLOSED);
	remove_node(&s, 2, RFS_ERR_CLOSED);
	s.nodes.node[1].raft_err = RFS_ERR_BUSY;
	s.nodes.node[1].storage_err = RFS_ERR_TIMEDOUT;
	s.nodes.node[2].raft_err = s.nodes.node[2].storage_err = RFS_ERR_CLOSED;
	s.peer[0][0].heard_ns = heard_ns;
	s.peer[0][1].connected = false;
	collect_allow_for_thin_links(&s.nodes);
	health_check(&s.nodes, "", verdict);
}

static void a_late_voter_on_a_full_link_counts_while_it_is_heard(void **state)
{
	struct verdict verdict;

	(void)state;
	judge_full_link(NS_PER_SEC, &verdict);
	assert_non_null(strstr(verdict.line, "degraded: 2 of 3 nodes"));
	assert_non_null(strstr(fault_with(&verdict, FAULT_NODE_SILENT)->fault,
			       "its link may be full"));
	judge_full_link(4 * NS_PER_SEC, &verdict);
	assert_int_equal(verdict.exit, CLI_NO_QUORUM);

	/* Only its storaged has reported, between two late heartbeats. */
	struct scene s;

	draw_reported(&s);
	remove_node(&s, 2, RFS_ERR_CLOSED);
	s.nodes.node[2].raft_err = s.nodes.node[2].storage_err = RFS_ERR_CLOSED;
	s.nodes.node[1].raft->raft->from_page = true;
	s.nodes.node[1].raft->raft->leader = 0;
	health_check(&s.nodes, "", &verdict);
	assert_non_null(strstr(verdict.line, "degraded: 2 of 3 nodes"));
}

static void a_full_witness_explains_enospc_in_an_outage(void **state)
{
	const struct verdict_fault *full;
	struct verdict verdict;
	struct scene s;

	(void)state;
	draw_witness(&s);
	s.stores[2].disk_full = true;
	expect_one(&s, FAULT_DISK_FULL, "n3", &verdict);
	assert_null(strstr(verdict.faults[0].effect, "ENOSPC"));
	remove_node(&s, 0, RFS_ERR_CLOSED);
	health_check(&s.nodes, "", &verdict);
	full = fault_with(&verdict, FAULT_DISK_FULL);
	assert_string_equal(full->fault,
			    "n3: the witness is full, and n1 is away");
	assert_non_null(strstr(full->effect, "ENOSPC"));
	assert_non_null(strstr(full->next, "raftfs members one-copy on"));
	assert_non_null(strstr(full->next, "members remove"));
	assert_null(fault_with(&verdict, FAULT_ONE_COPY));

	member_roles[2].excused = true;
	health_check(&s.nodes, "", &verdict);
	assert_null(strstr(fault_with(&verdict, FAULT_DISK_FULL)->effect,
			   "ENOSPC"));
	assert_non_null(fault_with(&verdict, FAULT_ONE_COPY));
	assert_non_null(strstr(verdict.line, "one-copy is on; old and new"));
	assert_string_equal(verdict.witnesses.stopped, "");
	draw_witness(&s);
	member_roles[2].excused = true;
	expect_only(&s, FAULT_ONE_COPY, "", CLI_FAILED);
}

static void a_node_that_keeps_all_needs_no_store(void **state)
{
	DistributedFs__ObjectsStatus store[3];
	struct verdict verdict;
	struct scene s;

	(void)state;
	draw_store(&s, store);
	store[0].checkpoint_age_ns = 30 * NS_PER_SEC;
	draw_roles(&s, ROLE_KEEP_ALL, ROLE_DATA, ROLE_DATA);
	store[0].reachable = false;
	store[0].fault = (char *)"refused";
	expect_one(&s, FAULT_STORE_UNREACHABLE, "n1", &verdict);
	assert_non_null(strstr(verdict.faults[0].effect, "its reads go on"));
	assert_non_null(strstr(verdict.line, "7 B waiting, a recovery gives "
					     "the state of 30 s ago"));
	store[0].reachable = true;
	store[0].damaged_objects = 1;
	expect_one(&s, FAULT_OBJECTS_DAMAGED, "", &verdict);
	assert_null(strstr(verdict.faults[0].effect, "I/O error"));
	assert_non_null(strstr(verdict.line, "only a part of the state"));
	s.stores[0].chunks_missing = 1;
	health_check(&s.nodes, "", &verdict);
	assert_non_null(strstr(verdict.faults[0].effect, "I/O error"));
}

static void an_unusable_bucket_is_no_copy(void **state)
{
	DistributedFs__ObjectsStatus store[3];
	struct verdict verdict;
	struct scene s;

	(void)state;
	draw_store(&s, store);
	for (size_t i = 0; i < 3; i++) {
		store[i].reachable = false;
		store[i].fault = (char *)"NoSuchBucket";
		store[i].waiting_bytes = 0;
	}
	health_check(&s.nodes, "", &verdict);
	assert_non_null(strstr(verdict.faults[0].effect, "the only copy"));
	draw_roles(&s, ROLE_KEEP_ALL, ROLE_KEEP_ALL, ROLE_WITNESS);
	remove_node(&s, 0, RFS_ERR_CLOSED);
	health_check(&s.nodes, "", &verdict);
	assert_non_null(strstr(verdict.line, "a recovery may fail"));
	assert_string_equal(verdict.witnesses.one_copy, "n1 is away");
}

static void data_without_a_reachable_copy_is_told(void **state)
{
	DistributedFs__ChunkDiskStatus disk = {.fault = (char *)"I/O error",
					       .next = (char *)""};
	struct verdict verdict;
	struct scene s;

	(void)state;
	draw_witness(&s);
	s.stores[1].files_lacking = 3;
	expect_one(&s, FAULT_COPIES_MISSING, "n2", &verdict);
	assert_null(strstr(verdict.faults[0].effect, "wait or fail"));
	remove_node(&s, 0, RFS_ERR_CLOSED);
	health_check(&s.nodes, "", &verdict);
	assert_non_null(strstr(verdict.line, "reads may wait or fail: n1 is"));
	assert_non_null(
		strstr(fault_with(&verdict, FAULT_COPIES_MISSING)->effect,
		       "wait or fail"));
	draw_witness(&s);
	s.stores[0].chunk_disk = s.stores[1].chunk_disk = &disk;
	health_check(&s.nodes, "", &verdict);
	assert_null(strstr(verdict.line, "one copy"));
	assert_non_null(strstr(verdict.line, "; large writes are stopped"));
	assert_non_null(strstr(verdict.faults[0].effect, "wait or fail"));
}

static void stopped_writes_are_told(void **state)
{
	struct verdict verdict;
	struct scene s;

	(void)state;
	draw_witness(&s);
	s.stores[1].disk_full = true;
	health_check(&s.nodes, "", &verdict);
	assert_null(strstr(verdict.line, "stopped"));
	remove_node(&s, 0, RFS_ERR_CLOSED);
	health_check(&s.nodes, "", &verdict);
	assert_non_null(strstr(verdict.line,
			       "; writes are stopped: n1 is away, n2 is full"));
	assert_non_null(strstr(fault_with(&verdict, FAULT_DISK_FULL)->effect,
			       "ENOSPC"));
}

static void a_public_verdict_names_no_files(void **state)
{
	struct verdict verdict = {
		.fault_count = 1,
		.faults =
			{{.fault = "/dev/pps0: I/O error in \"/a/b\", /c and /",
			  .files = "/secret",
			  .next = "ls /srv/x; 3 MB/s"}},
	};

	(void)state;
	verdict_hide_files(&verdict);
	assert_string_equal(verdict.faults[0].fault,
			    "...: I/O error in \"...\", .. and .");
	assert_string_equal(verdict.faults[0].files, "");
	assert_string_equal(verdict.faults[0].next, "ls ...; 3 MB/s");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_dead_node_is_no_fault_of_the_other_clocks),
		cmocka_unit_test(a_full_disk_is_worse_once_it_stops_the_writes),
		cmocka_unit_test(
			a_node_without_evidence_of_its_data_is_not_healthy),
		cmocka_unit_test(a_healthy_cluster_takes_one_line),
		cmocka_unit_test(a_failed_disk_is_the_one_cause),
		cmocka_unit_test(without_a_majority_the_failed_disk_is_kept),
		cmocka_unit_test(a_dying_daemon_stays_one_cause),
		cmocka_unit_test(a_fault_with_its_own_repair_is_no_consequence),
		cmocka_unit_test(the_store_and_its_faults_are_shown),
		cmocka_unit_test(objectd_counts_only_while_the_store_is_used),
		cmocka_unit_test(
			a_dead_node_is_named_with_the_command_that_helps),
		cmocka_unit_test(who_was_removed_is_not_missed),
		cmocka_unit_test(a_learner_is_no_voter),
		cmocka_unit_test(few_voters_tolerate_no_failure),
		cmocka_unit_test(a_node_that_is_out_says_so_and_nothing_else),
		cmocka_unit_test(a_node_that_lost_its_log_is_not_counted),
		cmocka_unit_test(founders_that_wait_are_told_once),
		cmocka_unit_test(a_silent_node_is_told_from_a_dead_one),
		cmocka_unit_test(a_log_with_holes_is_told_with_what_helps),
		cmocka_unit_test(a_minority_is_no_quorum_whatever_it_says),
		cmocka_unit_test(a_clock_in_holdover_names_the_likely_cause),
		cmocka_unit_test(a_lost_reference_is_named_with_its_cause),
		cmocka_unit_test(every_node_names_the_clock_that_drifts),
		cmocka_unit_test(
			a_drift_is_the_nodes_own_before_all_sources_prove_it),
		cmocka_unit_test(every_node_names_the_one_wrong_clock),
		cmocka_unit_test(most_clocks_against_the_date_get_both_cures),
		cmocka_unit_test(a_guess_is_one_fault_that_sets_no_clock),
		cmocka_unit_test(a_drift_against_a_reference_is_the_nodes_own),
		cmocka_unit_test(an_election_is_no_quorum_for_now),
		cmocka_unit_test(
			a_held_child_a_bad_clock_and_a_full_disk_are_faults),
		cmocka_unit_test(a_held_grpc_face_is_told_and_harms_nobody),
		cmocka_unit_test(one_node_speaks_for_its_peers),
		cmocka_unit_test(
			the_code_of_a_refusal_decides_and_not_its_text),
		cmocka_unit_test(a_replacement_is_advised_only_beside_a_leader),
		cmocka_unit_test(
			a_founder_without_its_log_is_not_told_to_start),
		cmocka_unit_test(a_refusal_of_another_release_is_still_a_fault),
		cmocka_unit_test(the_highest_term_names_the_leader),
		cmocka_unit_test(more_faults_than_fit_are_counted),
		cmocka_unit_test(one_node_tells_what_the_others_report),
		cmocka_unit_test(
			a_quorum_is_known_while_the_raftd_here_is_down),
		cmocka_unit_test(a_port_that_is_blocked_is_named),
		cmocka_unit_test(a_node_that_no_daemon_reaches_is_one_fault),
		cmocka_unit_test(a_node_shut_out_elsewhere_is_not_counted),
		cmocka_unit_test(a_node_that_misses_the_log_is_not_up_to_date),
		cmocka_unit_test(
			the_node_that_was_asked_tells_the_reach_of_the_window),
		cmocka_unit_test(an_upgrade_under_way_is_told_and_is_no_fault),
		cmocka_unit_test(one_node_knows_the_versions_of_those_it_hears),
		cmocka_unit_test(a_restart_is_a_notice_for_ten_minutes),
		cmocka_unit_test(
			a_filling_disk_is_a_notice_with_an_honest_forecast),
		cmocka_unit_test(a_public_verdict_names_no_files),
		cmocka_unit_test(a_witness_is_not_the_capacity),
		cmocka_unit_test(a_witness_that_is_heard_may_answer_late),
		cmocka_unit_test(
			a_late_voter_on_a_full_link_counts_while_it_is_heard),
		cmocka_unit_test(room_is_that_of_chunk_dir_without_its_reserve),
		cmocka_unit_test(
			no_room_is_shown_without_a_majority_of_chunk_dirs),
		cmocka_unit_test(a_full_data_dir_is_named_by_its_path),
		cmocka_unit_test(
			removals_are_promised_only_with_a_majority_of_logs),
		cmocka_unit_test(a_new_role_needs_room_on_each_disk),
		cmocka_unit_test(old_data_with_one_copy_is_told),
		cmocka_unit_test(a_witness_may_be_slow_until_writes_need_it),
		cmocka_unit_test(a_lag_is_judged_by_the_time_to_catch_up),
		cmocka_unit_test(a_full_witness_explains_enospc_in_an_outage),
		cmocka_unit_test(a_node_that_keeps_all_needs_no_store),
		cmocka_unit_test(an_unusable_bucket_is_no_copy),
		cmocka_unit_test(data_without_a_reachable_copy_is_told),
		cmocka_unit_test(stopped_writes_are_told),
		cmocka_unit_test(
			a_daemon_that_keeps_dying_is_a_fault_while_it_is_up),
		cmocka_unit_test(a_refused_call_is_a_notice),
		cmocka_unit_test(a_mute_covers_its_node_until_it_ends),
		cmocka_unit_test(the_newest_state_decides_on_mutes),
		cmocka_unit_test(a_node_that_others_reach_is_not_down),
		cmocka_unit_test(other_nodes_get_the_time_to_dial),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
