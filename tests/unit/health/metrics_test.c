/* What Prometheus is told: every row is a number that is there, and the text
 * is one it accepts. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "health/metrics.h"
#include "health/metrics_list.h"
#include "proto/activity.h"

static const ProtobufCMessageDescriptor *message_of(enum metrics_source source)
{
	switch (source) {
	case METRICS_SUPERVISOR:
		return &distributed_fs__supervisor_status__descriptor;
	case METRICS_CHILD:
		return &distributed_fs__child_status__descriptor;
	case METRICS_CLOCK:
		return &distributed_fs__timesync_status__descriptor;
	case METRICS_CLOCK_PEER:
		return &distributed_fs__timesync_peer__descriptor;
	case METRICS_RAFT:
		return &distributed_fs__raft_status__descriptor;
	case METRICS_RAFT_PEER:
		return &distributed_fs__raft_peer__descriptor;
	case METRICS_STORAGE:
		return &distributed_fs__storage_status__descriptor;
	case METRICS_COPIES:
		return &distributed_fs__copies_status__descriptor;
	case METRICS_SCRUB:
		return &distributed_fs__scrub_pass__descriptor;
	case METRICS_DISK_SPACE:
	case METRICS_DISK_INODES:
		return &distributed_fs__disk_supply__descriptor;
	case METRICS_TREE:
		return &distributed_fs__tree_usage__descriptor;
	case METRICS_QUOTA_GROUP:
		return &distributed_fs__quota_group__descriptor;
	case METRICS_QUOTA:
		return &distributed_fs__quota_use__descriptor;
	case METRICS_OBJECTS:
		return &distributed_fs__objects_status__descriptor;
	case METRICS_CLOCK_ACTIVITY:
	case METRICS_RAFT_ACTIVITY:
	case METRICS_STORAGE_ACTIVITY:
		return &distributed_fs__activity__descriptor;
	case METRICS_RAFT_LINK:
	case METRICS_STORAGE_LINK:
		return &distributed_fs__link_status__descriptor;
	}
	return NULL;
}

static bool ends_with(const char *text, const char *end)
{
	return strlen(text) >= strlen(end) &&
	       strcmp(text + strlen(text) - strlen(end), end) == 0;
}

static void every_row_shows_a_number_of_its_message(void **state)
{
	(void)state;
	for (size_t r = 0; r < metrics_row_count; r++) {
		const struct metrics_row *row = &metrics_rows[r];
		const ProtobufCFieldDescriptor *field =
			protobuf_c_message_descriptor_get_field_by_name(
				message_of(row->source), row->field);

		assert_non_null(field);
		assert_int_not_equal(field->label, PROTOBUF_C_LABEL_REPEATED);
		assert_true(field->type != PROTOBUF_C_TYPE_STRING &&
			    field->type != PROTOBUF_C_TYPE_BYTES);
		assert_ptr_equal(
			field->descriptor,
			ends_with(row->name, "_duration_seconds")
				? &distributed_fs__durations__descriptor
				: NULL);
	}
}

static void names_tell_the_unit(void **state)
{
	(void)state;
	for (size_t r = 0; r < metrics_row_count; r++) {
		const struct metrics_row *row = &metrics_rows[r];

		if (ends_with(row->field, "_ns"))
			assert_non_null(strstr(row->name, "_seconds"));
		if (ends_with(row->field, "_ppb"))
			assert_true(ends_with(row->name, "_ratio"));
		if (ends_with(row->field, "bytes"))
			assert_true(ends_with(row->name, "bytes") ||
				    ends_with(row->name, "bytes_total"));
		assert_null(strstr(row->name, "_ns"));
	}
}

static void rows_of_one_name_lie_together_and_differ(void **state)
{
	(void)state;
	for (size_t r = 0; r < metrics_row_count; r++) {
		const struct metrics_row *row = &metrics_rows[r];
		bool first = r == 0 || strcmp(row[-1].name, row->name) != 0;

		assert_int_equal(row->help[0] != '\0', first);
		for (size_t o = 0; first && o < r; o++)
			assert_string_not_equal(metrics_rows[o].name,
						row->name);
		if (!first) {
			assert_non_null(row->label);
			assert_string_not_equal(row->label, row[-1].label);
		}
	}
}

/* One node whose raftd and one peer of its clock answered. */
static char *text_of_scene(void)
{
	static struct collect_nodes nodes;
	DistributedFs__ControlReply raft = DISTRIBUTED_FS__CONTROL_REPLY__INIT;
	DistributedFs__ControlReply time = DISTRIBUTED_FS__CONTROL_REPLY__INIT;
	DistributedFs__RaftStatus status = DISTRIBUTED_FS__RAFT_STATUS__INIT;
	DistributedFs__TimesyncStatus clock =
		DISTRIBUTED_FS__TIMESYNC_STATUS__INIT;
	DistributedFs__TimesyncPeer peer = DISTRIBUTED_FS__TIMESYNC_PEER__INIT;
	DistributedFs__TimesyncPeer *peers[] = {&peer, &peer};
	struct latency syncs = {0};
	char *text = NULL;
	size_t bytes;
	FILE *out = open_memstream(&text, &bytes);

	strcpy(nodes.node[0].name, "n1");
	strcpy(nodes.node[1].run_dir, "/a\"b\\c\n");
	nodes.count = 2;
	status.role = (char *)"leader";
	status.commit_index = UINT64_MAX;
	status.lease_valid = true;
	status.release = (char *)"1.2.3";
	raft.raft = &status;
	latency_add(&syncs, 2047);
	latency_add(&syncs, 2049);
	latency_add(&syncs, INT64_C(20000000000));
	raft.activity = activity_begin();
	raft.activity->fsync = activity_durations(&syncs);
	nodes.node[0].raft = &raft;
	peer.name = (char *)"n2";
	peer.claims = true;
	peer.offset_ns = -1500;
	peer.drift_ppb = 20;
	clock.quality = (char *)"SYNCED";
	clock.peers = peers;
	clock.n_peers = 2;
	time.timesync = &clock;
	nodes.node[0].timesync = &time;
	metrics_print(&nodes, out);
	fclose(out);
	return text;
}

static void assert_line(const char *text, const char *line)
{
	const char *found = strstr(text, line);

	if (found == NULL)
		fail_msg("no line \"%s\" in:\n%s", line, text);
	assert_int_equal(found[strlen(line)], '\n');
}

static void values_come_in_seconds_with_node_and_peer(void **state)
{
	char *text = text_of_scene();

	(void)state;
	assert_line(text, "raftfs_clock_peer_offset_seconds{node=\"n1\","
			  "peer=\"n2\"} -0.000001500");
	assert_line(text, "raftfs_clock_peer_drift_ratio{node=\"n1\","
			  "peer=\"n2\"} 0.000000020");
	assert_line(text, "raftfs_raft_commit_index{node=\"n1\"} "
			  "18446744073709551615");
	assert_line(text, "raftfs_raft_lease_valid{node=\"n1\"} 1");
	assert_line(text, "raftfs_raft_role{node=\"n1\",role=\"leader\"} 1");
	assert_line(text, "raftfs_raft_role{node=\"n1\",role=\"follower\"} 0");
	assert_line(text, "# TYPE raftfs_raft_fsyncs_total counter");
	assert_line(text, "# TYPE raftfs_raft_commit_index gauge");
	free(text);
}

static void who_does_not_answer_is_down_and_missing(void **state)
{
	char *text = text_of_scene();

	(void)state;
	assert_line(text, "raftfs_up{node=\"n1\",daemon=\"raftd\"} 1");
	assert_line(text, "raftfs_up{node=\"n1\",daemon=\"storaged\"} 0");
	assert_line(text, "# TYPE raftfs_storage_files gauge");
	assert_null(strstr(text, "raftfs_storage_files{"));
	free(text);
}

static void buckets_are_cumulative_and_exact(void **state)
{
	char *text = text_of_scene();

	(void)state;
	assert_line(text, "# TYPE raftfs_fsync_duration_seconds histogram");
	assert_line(text, "le=\"1.024e-06\"} 0");
	assert_line(text, "le=\"2.048e-06\"} 1");
	assert_line(text, "le=\"4.096e-06\"} 2");
	assert_line(text, "le=\"17.179869184\"} 2");
	assert_line(text, "_bucket{node=\"n1\",le=\"+Inf\"} 3");
	assert_line(text, "_sum{node=\"n1\"} 20.000004096");
	assert_line(text, "fsync_duration_seconds_count{node=\"n1\"} 3");
	assert_null(strstr(text, "exchange_rtt_duration_seconds_count"));
	free(text);
}

static void labels_are_unique_and_escaped(void **state)
{
	char *text = text_of_scene();

	(void)state;
	assert_line(text, "peer_reach{node=\"n1\",peer=\"n2\"} 0");
	assert_line(text, "peer_reach{node=\"n1\",peer=\"n2#2\"} 0");
	assert_line(text, "up{node=\"/a\\\"b\\\\c\\n\",daemon=\"raftd\"} 0");
	assert_line(text, "build_info{node=\"n1\",version=\"1.2.3\"} 1");
	free(text);
}

static char *text_of_clock(DistributedFs__TimesyncStatus *clock)
{
	DistributedFs__ControlReply reply = DISTRIBUTED_FS__CONTROL_REPLY__INIT;
	const struct collect_node node = {.name = "h", .timesync = &reply};
	char *text = NULL;
	size_t bytes;
	FILE *out = open_memstream(&text, &bytes);

	reply.timesync = clock;
	metrics_print_clock(&node, out);
	fclose(out);
	return text;
}

static void only_a_bound_to_the_wanted_time_is_finite(void **state)
{
	static const struct {
		char *quality, *utc_quality;
		bool is_finite;
	} cases[] = {
		{"SYNCED", "", true},
		{"HOLDOVER", "", true},
		{"HOLDOVER", "HOLDOVER", true},
		{"UNSYNCED", "", false},
		{"HOLDOVER", "UNSYNCED", false},
		{"DISRUPTED", "", false},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		DistributedFs__TimesyncStatus clock =
			DISTRIBUTED_FS__TIMESYNC_STATUS__INIT;

		clock.quality = cases[i].quality;
		clock.utc_quality = cases[i].utc_quality;
		clock.bound_ns = 2;
		char *text = text_of_clock(&clock);

		assert_line(
			text,
			cases[i].is_finite
				? "clock_bound_seconds{node=\"h\"} 0.000000002"
				: "clock_bound_seconds{node=\"h\"} +Inf");
		assert_int_equal(strstr(text, "bound_part_seconds{") != NULL,
				 cases[i].is_finite);
		assert_line(text, "timeline_bound_seconds{node=\"h\"} +Inf");
		free(text);
	}
}

static void what_was_never_measured_is_absent(void **state)
{
	static const char *const series[] = {
		"clock_stratum{",
		"clock_epoch{",
		"clock_peer_delay_seconds{",
		"clock_peer_delay_floor_seconds{",
		"clock_peer_jitter_seconds{",
		"clock_peer_tcp_rtt_seconds{",
		"raft_quorum_rtt_seconds{",
		"raft_leader_silence_seconds{",
		"raft_fsync_median_seconds{",
		"raft_fsync_p99_seconds{",
	};
	char *text = text_of_scene();

	(void)state;
	for (size_t i = 0; i < sizeof(series) / sizeof(series[0]); i++)
		if (strstr(text, series[i]) != NULL)
			fail_msg("%s is shown", series[i]);
	free(text);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_row_shows_a_number_of_its_message),
		cmocka_unit_test(names_tell_the_unit),
		cmocka_unit_test(only_a_bound_to_the_wanted_time_is_finite),
		cmocka_unit_test(what_was_never_measured_is_absent),
		cmocka_unit_test(buckets_are_cumulative_and_exact),
		cmocka_unit_test(labels_are_unique_and_escaped),
		cmocka_unit_test(rows_of_one_name_lie_together_and_differ),
		cmocka_unit_test(values_come_in_seconds_with_node_and_peer),
		cmocka_unit_test(who_does_not_answer_is_down_and_missing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
