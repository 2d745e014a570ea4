/* Sets the schedule of backups, checks its directory, and records each run. */
#include "client/cli/backup/backup_schedule.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/param.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "client/cli/admin/members.h"
#include "client/cli/backup/backup.h"
#include "client/cli/backup/backup_damage.h"
#include "client/cli/backup/backup_offsite.h"
#include "client/cli/backup/backup_owner.h"
#include "client/cli/backup/backup_series.h"
#include "client/cli/files/schedule.h"
#include "client/cli/target.h"
#include "common/check.h"
#include "common/os/clock.h"
#include "common/os/mounts.h"
#include "common/output/quote.h"
#include "common/output/show.h"
#include "common/units.h"
#include "health/health.h"

#define DEFAULT_KEEP	 7
#define DEFAULT_EVERY_NS (24 * 3600 * NS_PER_SEC)
#define HOUR_NS		 (3600 * NS_PER_SEC)

/* --- the directory --- */

static const char *explain_open_label(void)
{
	return errno == ENOENT ? SCHEDULES_NO_LABEL : strerror(errno);
}

static bool is_locked_by_other(int label_fd)
{
	return flock(label_fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
}

static bool is_on_root_disk(const char *dir)
{
	struct stat root, own;

	return stat("/", &root) == 0 && stat(dir, &own) == 0 &&
	       root.st_dev == own.st_dev;
}

static bool is_on_raftfs(const char *dir)
{
	struct mounts_entry entry;
	struct mounts mounts;
	bool is_found = false;
	struct stat own;

	if (stat(dir, &own) != 0 || !mounts_open(&mounts, MOUNTS_OWN))
		return false;
	while (!is_found && mounts_next(&mounts, &entry))
		is_found =
			entry.device == own.st_dev && mounts_is_raftfs(&entry);
	mounts_close(&mounts);
	return is_found;
}

/* A full backup must leave a tenth of the root disk free. */
static uint64_t spare_bytes_of(const char *dir, uint64_t used_bytes)
{
	struct statvfs disk;

	if (!is_on_root_disk(dir) || statvfs(dir, &disk) != 0)
		return 0;
	return used_bytes + (uint64_t)disk.f_blocks / 10 * disk.f_frsize;
}

/* --- this node --- */

/* A cluster on one machine has several nodes here. NULL: it is not here. */
static const struct collect_node *find_here(const struct collect_nodes *nodes,
					    const char *name)
{
	for (size_t i = 0; i < nodes->count; i++)
		if (!nodes->node[i].reported &&
		    strcmp(collect_name(&nodes->node[i]), name) == 0)
			return &nodes->node[i];
	return NULL;
}

static bool is_here(const struct collect_nodes *nodes, const char *name)
{
	return find_here(nodes, name) != NULL;
}

/* The node for a schedule: the present one if it runs here. NULL: only
 * witnesses do. */
static const char *choose_node(const struct collect_nodes *nodes,
			       const char *present)
{
	const char *chosen = NULL;

	for (size_t i = 0; i < nodes->count; i++) {
		const char *name = collect_name(&nodes->node[i]);

		if (nodes->node[i].reported ||
		    !collect_has_answered(&nodes->node[i]) ||
		    members_has_witness_role(nodes, name))
			continue;
		if (strcmp(name, present) == 0)
			return present;
		if (chosen == NULL)
			chosen = name;
	}
	return chosen;
}

/* Show a drill that this cluster lives, and where (B10). */
static void sign_label(struct backup_label *label,
		       const struct collect_node *node)
{
	char real[PATH_MAX];

	label->seen_ns = clock_wall_ns();
	if (gethostname(label->host, sizeof(label->host)) != 0)
		label->host[0] = '\0';
	if (realpath(node->run_dir, real) == NULL ||
	    strlen(real) >= sizeof(label->run_dir))
		real[0] = '\0';
	strcpy(label->run_dir, real);
}

/* A cluster that takes its directory back must not get the counts of a drill.
 * An earlier release has recorded none in the cluster. */
static void take_back_counts(struct backup_label *label, uint64_t lineage,
			     const DistributedFs__Schedules *plan)
{
	DistributedFs__Schedules own = *plan;

	if (!backup_owner_returns(label, lineage, clock_wall_ns()))
		return;
	if (own.backup_keep == 0) {
		label->keep = MAX(label->keep, DEFAULT_KEEP);
		return;
	}
	label->keep = own.backup_keep;
	for (enum schedule_kind kind = 0; kind < SCHEDULE_KINDS; kind++)
		label->periods[kind] = *schedule_backup_count(&own, kind);
}

/* The runs follow the label, which an earlier release may have changed. */
static DistributedFs__Schedules
plan_in_force(const struct schedule_survey *survey)
{
	DistributedFs__Schedules plan = *survey->sum.schedules;
	struct backup_label label;
	uint64_t lineage;

	if (!is_here(&survey->nodes, plan.backup_node) ||
	    !backup_label_find(plan.backup_dir, &label) ||
	    !schedule_find_lineage(&survey->nodes, &lineage) ||
	    label.lineage != lineage)
		return plan;
	plan.backup_keep = label.keep;
	for (enum schedule_kind kind = 0; kind < SCHEDULE_KINDS; kind++)
		*schedule_backup_count(&plan, kind) = label.periods[kind];
	return plan;
}

/* --- the result of the last run --- */

struct report {
	DistributedFs__Schedules run;
	struct backup_series_health health;	       /* has a text of `run` */
	char dropped[2 * BACKUP_RETENTION_NAME_BYTES]; /* may be its warning */
};

/* The result of the last run, and what this host sees in the directory now. */
static void review(const struct schedule_survey *survey,
		   const DistributedFs__Schedules *plan,
		   const DistributedFs__Schedules *last, struct report *report)
{
	const struct backup_series_health *health = &report->health;
	DistributedFs__Schedules *now = &report->run;
	struct backup_label label;

	*report = (struct report){.run = *last, .health.warning = ""};
	if (!is_here(&survey->nodes, plan->backup_node) ||
	    !backup_label_find(plan->backup_dir, &label))
		return;
	const struct backup_retention rules = backup_label_retention(&label);

	report->health =
		backup_series_judge(plan->backup_dir, &rules,
				    survey->sum.now_ns, plan->backup_every_ns);
	if (!health->has_damage &&
	    label.dropped_sec > survey->sum.now_ns / NS_PER_SEC -
					BACKUP_RETENTION_HELD_SEC) {
		snprintf(report->dropped, sizeof(report->dropped),
			 "the disk was full, so %s was removed before its time",
			 label.dropped);
		report->health.warning = report->dropped;
	}
	if (health->is_broken && now->backup_failure[0] == '\0')
		now->backup_failure = (char *)SCHEDULES_DAMAGED;
	if (health->is_proved &&
	    strcmp(now->backup_failure, SCHEDULES_DAMAGED) == 0)
		now->backup_failure = (char *)"";
	if (health->is_proved || health->warning[0] != '\0')
		now->backup_warning = (char *)health->warning;
	if (health->is_known) {
		now->large_backup = report->health.large;
		now->large_expiry_ns = health->large_expiry_ns;
	}
}

/* It stores only the fields of that part. */
static int note_run(struct cli *cli, const DistributedFs__Schedules *from)
{
	DistributedFs__Schedules run = DISTRIBUTED_FS__SCHEDULES__INIT;

	run.backup_run_ns = from->backup_run_ns;
	run.backup_failure = from->backup_failure;
	run.backup_warning = from->backup_warning;
	run.large_backup = from->large_backup;
	run.large_expiry_ns = from->large_expiry_ns;
	return schedule_write(cli, SCHEDULES_BACKUP_RUN, &run);
}

static void note_failure(struct cli *cli, const DistributedFs__Schedules *last,
			 const char *failure)
{
	DistributedFs__Schedules run = *last;

	run.backup_failure = (char *)failure;
	note_run(cli, &run);
}

static bool has_news(const struct schedule_survey *survey)
{
	const DistributedFs__Schedules *plan = survey->sum.schedules;
	struct report now;

	if (plan == NULL || plan->backup_node[0] == '\0' ||
	    !backup_damage_has_notes(plan->backup_dir))
		return false;
	review(survey, plan, plan, &now);
	return strcmp(now.run.backup_failure, plan->backup_failure) != 0 ||
	       strcmp(now.run.backup_warning, plan->backup_warning) != 0 ||
	       strcmp(now.run.large_backup, plan->large_backup) != 0;
}

void backup_schedule_review(struct cli *cli)
{
	DistributedFs__Schedules *last = NULL;
	struct schedule_survey survey;
	struct report now;

	if (!backup_damage_has_notes("") ||
	    !target_try_cluster(cli, COLLECT_STORAGED, &survey.nodes))
		return;
	survey.sum = usage_summary_of(&survey.nodes);
	if (has_news(&survey) && cli_open(cli) == CLI_OK)
		last = schedule_read(cli, SCHEDULES_BACKUP_RUN);
	if (last != NULL) {
		review(&survey, survey.sum.schedules, last, &now);
		note_run(cli, &now.run);
	}
	schedule_free(last);
	collect_nodes_free(&survey.nodes);
}

/* --- run --- */

static bool has_run_well(const DistributedFs__Schedules *plan)
{
	return plan->backup_failure[0] == '\0' &&
	       plan->last_backup_ns >= plan->backup_run_ns;
}

/* Returns the failure, which is reported; or NULL. */
static const char *hold_directory(struct cli *cli,
				  const struct schedule_survey *survey,
				  int label_fd, struct backup_label *label)
{
	const DistributedFs__Schedules *plan = survey->sum.schedules;
	struct backup_owner_claim claim = {.dir = plan->backup_dir,
					   .plan = plan,
					   .label = label,
					   .has_label = true};
	const char *failure = NULL;

	if (label_fd < 0)
		failure = explain_open_label();
	else if (!backup_label_read(label_fd, label))
		failure = SCHEDULES_BAD_LABEL;
	else if (!schedule_find_lineage(&survey->nodes, &claim.lineage))
		failure = "raftd does not answer";
	else if (is_on_root_disk(claim.dir) && !label->allows_root_disk)
		failure = SCHEDULES_ROOT_DISK;
	else if (is_on_raftfs(claim.dir))
		failure = SCHEDULES_ON_RAFTFS;
	if (failure != NULL) {
		backup_say("backup", claim.dir, failure);
		return failure;
	}
	const bool is_own = label->lineage == claim.lineage;

	take_back_counts(label, claim.lineage, plan);
	failure = is_own ? NULL : backup_owner_claim(cli, &claim);
	if (failure != NULL || cli->is_dry)
		return failure;
	sign_label(label, find_here(&survey->nodes, plan->backup_node));
	if (is_own) {
		/* A disk that refuses this may still get room for a backup. */
		(void)backup_label_write_owner(label_fd, label);
	} else if (!backup_label_write(label_fd, label)) {
		failure = strerror(errno);
		backup_say("backup", claim.dir, failure);
	}
	return failure;
}

static void say_shrunk(const char *dir, const DistributedFs__Schedules *run)
{
	char text[USAGE_SUMMARY_SHRUNK_BYTES];

	if (run->large_backup[0] != '\0')
		backup_say("warning", dir, usage_summary_shrunk(run, text));
}

static int note_success(struct cli *cli, const struct schedule_survey *survey)
{
	const DistributedFs__Schedules *plan = survey->sum.schedules;
	DistributedFs__Schedules good = DISTRIBUTED_FS__SCHEDULES__INIT;
	struct report now;

	if (cli->is_dry)
		return CLI_OK;
	good.backup_run_ns = survey->sum.now_ns;
	review(survey, plan, &good, &now);
	if (now.run.backup_warning[0] != '\0')
		backup_say("warning", plan->backup_dir, now.run.backup_warning);
	say_shrunk(plan->backup_dir, &now.run);
	backup_note(cli, survey->sum.now_ns);
	return note_run(cli, &now.run);
}

/* A run that fails may still have set a backup aside, or removed one. */
static int note_failed_run(struct cli *cli,
			   const struct schedule_survey *survey,
			   const char *failure)
{
	const DistributedFs__Schedules *plan = survey->sum.schedules;
	struct report now;

	review(survey, plan, plan, &now);
	say_shrunk(plan->backup_dir, &now.run);
	backup_say("backup", plan->backup_dir, failure);
	note_failure(cli, &now.run, failure);
	return CLI_FAILED;
}

/* The label is read again, because a command may have changed it. */
static void note_dropped(int label_fd, const char *name, int64_t now_ns)
{
	struct backup_label label;

	if (name[0] == '\0' || !backup_label_read(label_fd, &label))
		return;
	label.dropped_sec = now_ns / NS_PER_SEC;
	snprintf(label.dropped, sizeof(label.dropped), "%s", name);
	/* If this fails, only the run has told of it. */
	(void)backup_label_write_owner(label_fd, &label);
}

static int fill_directory(struct cli *cli, const struct schedule_survey *survey,
			  int label_fd)
{
	const DistributedFs__Schedules *plan = survey->sum.schedules;
	char dropped[BACKUP_RETENTION_NAME_BYTES];
	struct backup_label label;
	const char *failure = hold_directory(cli, survey, label_fd, &label);

	if (failure != NULL) {
		note_failure(cli, plan, failure);
		return CLI_FAILED;
	}
	const struct backup_series_order order = {
		.dir = plan->backup_dir,
		.rules = backup_label_retention(&label),
		.spare_bytes = spare_bytes_of(plan->backup_dir,
					      survey->sum.used_bytes),
		.now_ns = survey->sum.now_ns,
		.every_sec = plan->backup_every_ns / NS_PER_SEC,
		.taken_ns = label.taken_ns,
		/* A read-only disk has taken no marks of damage. */
		.rereads = !has_run_well(plan),
	};

	failure = backup_series_add(cli, &order, dropped);
	note_dropped(label_fd, dropped, order.now_ns);
	if (failure != NULL)
		return note_failed_run(cli, survey, failure);
	const int status = note_success(cli, survey);

	return cli_worst(status, backup_offsite_run(cli, plan, order.now_ns));
}

/* A node without a quorum must not sign the label, or take it back. */
static int prove_quorum(struct cli *cli)
{
	const int status = cli_open(cli);

	if (status != CLI_OK)
		return status;
	DistributedFs__Schedules *plan =
		schedule_read(cli, SCHEDULES_BACKUP_PLAN);
	const bool is_read = plan != NULL;

	schedule_free(plan);
	return is_read ? CLI_OK : CLI_FAILED;
}

/* The open label also keeps the disk from being unmounted. */
static int run(struct cli *cli, const struct schedule_survey *survey)
{
	const char *dir = survey->sum.schedules->backup_dir;
	int status = prove_quorum(cli);

	if (status != CLI_OK)
		return status;
	const int fd = backup_label_open(dir, O_RDWR);

	if (fd >= 0 && is_locked_by_other(fd)) {
		backup_say("backup", dir, "another backup is running");
		status = CLI_FAILED;
	} else {
		status = fill_directory(cli, survey, fd);
	}
	if (fd >= 0)
		close(fd);
	return status;
}

/* One backup in each interval since the epoch: daily ones follow 00:00 UTC.
 * The first one is due at once, and so is one after a drill has taken the
 * directory. */
static bool is_due(const struct schedule_survey *survey)
{
	const DistributedFs__Schedules *plan = survey->sum.schedules;
	const int64_t every_ns = plan->backup_every_ns;
	struct backup_label label;
	struct report now;
	uint64_t lineage;

	if (every_ns <= 0 || !has_run_well(plan) ||
	    survey->sum.now_ns / every_ns != plan->backup_run_ns / every_ns)
		return true;
	if (backup_label_find(plan->backup_dir, &label) &&
	    schedule_find_lineage(&survey->nodes, &lineage) &&
	    label.lineage != lineage)
		return true;
	review(survey, plan, plan, &now);
	return now.run.backup_failure[0] != '\0';
}

/* Between two backups, the timer signs the label, and repeats a copy to another
 * site that has failed. */
static int tend_directory(struct cli *cli, const struct schedule_survey *survey)
{
	const DistributedFs__Schedules *plan = survey->sum.schedules;
	const int fd = backup_label_open(plan->backup_dir, O_RDWR);
	struct backup_label label;
	int status = CLI_OK;
	uint64_t lineage;

	if (fd < 0)
		return status;
	if (!cli->is_dry && backup_owner_has_quorum(&survey->nodes) &&
	    !is_locked_by_other(fd) && backup_label_read(fd, &label) &&
	    schedule_find_lineage(&survey->nodes, &lineage) &&
	    label.lineage == lineage) {
		sign_label(&label,
			   find_here(&survey->nodes, plan->backup_node));
		(void)backup_label_write_owner(fd, &label);
		status = backup_offsite_run(cli, plan, plan->backup_run_ns);
	}
	close(fd);
	return status;
}

int backup_schedule_run(struct cli *cli, bool if_due)
{
	struct schedule_survey survey;
	int status = schedule_survey(cli, "backup", true, &survey);

	if (status != CLI_OK)
		return status;
	const DistributedFs__Schedules *plan = survey.sum.schedules;
	const bool is_mine = plan->backup_node[0] != '\0' &&
			     is_here(&survey.nodes, plan->backup_node);

	if (is_mine && (!if_due || is_due(&survey))) {
		status = run(cli, &survey);
	} else if (is_mine) {
		status = tend_directory(cli, &survey);
	} else if (!if_due) {
		fprintf(stderr, "raftfs: backup schedule run: this node has no "
				"schedule; see: raftfs backup schedule show\n");
		status = CLI_FAILED;
	}
	collect_nodes_free(&survey.nodes);
	return status;
}

/* --- questions --- */

static uint32_t count_of(const DistributedFs__Schedules *plan,
			 enum schedule_kind kind)
{
	DistributedFs__Schedules copy = *plan;

	return *schedule_backup_count(&copy, kind);
}

/* In the words that set them. Prints nothing if all counts are 0. */
static void print_periods(const char *start,
			  const DistributedFs__Schedules *plan)
{
	bool has_one = false;

	for (enum schedule_kind kind = 0; kind < SCHEDULE_KINDS; kind++) {
		if (count_of(plan, kind) == 0)
			continue;
		printf("%s%s=%" PRIu32, has_one ? " " : start,
		       schedule_kind_name(kind), count_of(plan, kind));
		has_one = true;
	}
	if (has_one)
		putchar('\n');
}

static void print_plan(const DistributedFs__Schedules *plan)
{
	if (plan->backup_node[0] == '\0') {
		puts("off");
		return;
	}
	printf("%s makes a backup every %" PRId64 "h in ", plan->backup_node,
	       plan->backup_every_ns / HOUR_NS);
	quote_print(stdout, plan->backup_dir);
	putchar('\n');
}

static void put_positive(struct json *json, const char *key, int64_t value)
{
	if (value > 0)
		json_int(json, key, value);
	else
		json_text(json, key, NULL);
}

/* The caller closes the object. */
static void open_plan(struct json *json, const DistributedFs__Schedules *plan)
{
	const bool is_on = plan->backup_node[0] != '\0';

	json_init(json, stdout);
	json_open(json, NULL, '{');
	json_bool(json, "scheduled", is_on);
	json_text(json, "node", is_on ? plan->backup_node : NULL);
	json_text(json, "directory", is_on ? plan->backup_dir : NULL);
	put_positive(json, "every_ns", plan->backup_every_ns);
	put_positive(json, "keep", plan->backup_keep);
	for (enum schedule_kind kind = 0; kind < SCHEDULE_KINDS; kind++)
		json_uint(json, schedule_kind_name(kind), count_of(plan, kind));
}

static void show_plan(const struct cli *cli,
		      const DistributedFs__Schedules *plan)
{
	struct json json;

	if (cli->json) {
		open_plan(&json, plan);
		json_close(&json, '}');
	} else {
		print_plan(plan);
		print_periods("it also keeps ", plan);
	}
}

/* json NULL: as text. */
static void show_running(struct json *json, const struct collect_nodes *nodes)
{
	char age[SHOW_SPAN_BYTES], idle[SHOW_SPAN_BYTES];

	for (size_t i = 0; i < nodes->count; i++) {
		const DistributedFs__StorageStatus *storage =
			collect_storage(&nodes->node[i]);

		if (storage == NULL || storage->backup == NULL)
			continue;
		const DistributedFs__RunningBackup *backup = storage->backup;

		if (json == NULL) {
			printf("running:     process %" PRIu32
			       " on %s for %s, idle for %s; it keeps deleted "
			       "data\n",
			       backup->pid, storage->node,
			       show_span(backup->age_ns, age),
			       show_span(backup->idle_ns, idle));
			continue;
		}
		json_open(json, NULL, '{');
		json_text(json, "node", storage->node);
		json_uint(json, "pid", backup->pid);
		json_int(json, "age_ns", backup->age_ns);
		json_int(json, "idle_ns", backup->idle_ns);
		json_close(json, '}');
	}
}

static void show_status(const struct cli *cli,
			const struct schedule_survey *survey,
			const struct verdict_fault *fault)
{
	const struct usage_summary *sum = &survey->sum;
	const DistributedFs__Schedules *plan = sum->schedules;
	const bool warns =
		plan->backup_node[0] != '\0' && plan->backup_warning[0] != '\0';
	const bool has_shrunk =
		plan->backup_node[0] != '\0' && plan->large_backup[0] != '\0';
	char age[SHOW_SPAN_BYTES], shrunk[USAGE_SUMMARY_SHRUNK_BYTES];
	struct json json;

	if (cli->json) {
		open_plan(&json, plan);
		put_positive(&json, "last_backup_ns", plan->last_backup_ns);
		put_positive(&json, "offsite_ns", plan->offsite_ns);
		json_text(&json, "fault", fault != NULL ? fault->fault : NULL);
		json_text(&json, "next", fault != NULL ? fault->next : NULL);
		json_text(&json, "warning",
			  warns ? plan->backup_warning : NULL);
		json_text(&json, "large_backup",
			  has_shrunk ? plan->large_backup : NULL);
		put_positive(&json, "large_expiry_ns",
			     has_shrunk ? plan->large_expiry_ns : 0);
		json_open(&json, "running", '[');
		show_running(&json, &survey->nodes);
		json_close(&json, ']');
		json_close(&json, '}');
		return;
	}
	printf("schedule:    ");
	print_plan(plan);
	if (plan->backup_keep > 0)
		printf("keep:        %" PRIu32 "\n", plan->backup_keep);
	print_periods("also keep:   ", plan);
	if (sum->backup_age_ns >= 0)
		printf("last backup: %s ago\n",
		       show_span(sum->backup_age_ns, age));
	else
		puts("last backup: none");
	if (sum->offsite_age_ns >= 0)
		printf("other site:  has the backup of %s ago\n",
		       show_span(sum->offsite_age_ns, age));
	else if (sum->has_offsite)
		puts("other site:  has no backup yet");
	show_running(NULL, &survey->nodes);
	if (warns)
		printf("warning:     %s\n", plan->backup_warning);
	if (has_shrunk)
		printf("warning:     %s\n", usage_summary_shrunk(plan, shrunk));
	if (fault != NULL)
		printf("fault:       %s\nnext:        %s\n", fault->fault,
		       fault->next);
}

static int answer_status(const struct cli *cli,
			 const struct schedule_survey *survey)
{
	struct verdict *verdict = malloc(sizeof(*verdict));
	struct verdict_fault *fault = NULL;
	DistributedFs__Schedules *plan =
		(DistributedFs__Schedules *)survey->sum.schedules;
	const DistributedFs__Schedules reported = *plan;
	const DistributedFs__Schedules in_force = plan_in_force(survey);
	struct report now;

	CHECK(verdict != NULL);
	/* Another host may have marked a file, or removed one. */
	review(survey, &reported, &in_force, &now);
	*plan = now.run;
	health_check(&survey->nodes, "", verdict);
	for (size_t i = 0; i < verdict->fault_count; i++)
		if (verdict->faults[i].code == FAULT_BACKUP_FAILING ||
		    (verdict->faults[i].code == FAULT_OFFSITE_FAILING &&
		     fault == NULL))
			fault = &verdict->faults[i];
	if (fault != NULL && fault->is_consequence)
		memcpy(fault->next, verdict_cause(verdict, fault)->next,
		       sizeof(fault->next));
	show_status(cli, survey, fault);
	*plan = reported;
	const int status = fault != NULL ? CLI_FAILED : CLI_OK;

	free(verdict);
	return status;
}

/* For a command without DIR. False: the reason is reported. */
static bool has_directory_here(const struct schedule_survey *survey,
			       const DistributedFs__Schedules *plan,
			       const char *command)
{
	if (plan->backup_node[0] == '\0')
		fprintf(stderr,
			"raftfs: %s: there is no schedule of backups; name a "
			"directory\n",
			command);
	else if (!is_here(&survey->nodes, plan->backup_node))
		fprintf(stderr,
			"raftfs: %s: the backups are in %s on %s; run "
			"this there, or name a directory\n",
			command, plan->backup_dir, plan->backup_node);
	else
		return true;
	return false;
}

static bool is_labelled(const char *dir, const char *command)
{
	const int fd = backup_label_open(dir, O_PATH);

	if (fd < 0)
		backup_say(command, dir, explain_open_label());
	else
		close(fd);
	return fd >= 0;
}

int backup_schedule_find_directory(struct cli *cli, const char *command,
				   char dir[SCHEDULES_DIR_MAX])
{
	struct schedule_survey survey;
	int status = schedule_survey(cli, "backup", true, &survey);

	if (status != CLI_OK)
		return status;
	const DistributedFs__Schedules *plan = survey.sum.schedules;

	if (has_directory_here(&survey, plan, command) &&
	    is_labelled(plan->backup_dir, command))
		snprintf(dir, SCHEDULES_DIR_MAX, "%s", plan->backup_dir);
	else
		status = CLI_FAILED;
	collect_nodes_free(&survey.nodes);
	return status;
}

int backup_schedule_ask(struct cli *cli, enum backup_schedule_question question)
{
	struct schedule_survey survey;
	int status = schedule_survey(cli, "backup", false, &survey);

	if (status != CLI_OK)
		return status;
	const DistributedFs__Schedules plan = plan_in_force(&survey);

	if (question == BACKUP_SCHEDULE_STATUS)
		status = answer_status(cli, &survey);
	else
		show_plan(cli, &plan);
	collect_nodes_free(&survey.nodes);
	return status;
}

/* --- changes --- */

static const char *judge_directory(const char *dir, bool allows_root_disk)
{
	for (const char *at = dir; *at != '\0'; at++)
		if ((unsigned char)*at < ' ' || *at == 0x7f)
			return "the path has a control character";
	if (strlen(dir) >= SCHEDULES_DIR_MAX)
		return "the path is longer than 255 bytes";
	if (is_on_raftfs(dir))
		return "it is on a raftfs mount; choose another file system";
	if (is_on_root_disk(dir) && !allows_root_disk)
		return "it is on the root disk; mount its own disk, or add "
		       "--root-disk";
	return NULL;
}

struct change {
	struct cli *cli;
	const struct schedule_survey *survey;
	const struct backup_schedule_options *options;
	const DistributedFs__Schedules *old;
	const char *operand; /* NULL: the directory stays */
	DistributedFs__Schedules plan;
	char dir[PATH_MAX];
};

/* A new disk lacks the directory of the schedule, which the advice names. */
static void remake_directory(const struct change *change)
{
	char parent[SCHEDULES_DIR_MAX];

	if (strcmp(change->operand, change->old->backup_dir) != 0)
		return;
	snprintf(parent, sizeof(parent), "%s", change->operand);
	if (judge_directory(dirname(parent), change->old->backup_root_disk) ==
	    NULL)
		(void)mkdir(change->operand, 0700);
}

/* An option decides a setting, else the label, else the old schedule. */
static void choose_settings(struct change *change, struct backup_label *label,
			    bool has_label)
{
	const struct backup_schedule_options *options = change->options;
	const struct backup_retention found = backup_label_retention(label);
	const bool has_periods = backup_retention_has_periods(&found);
	DistributedFs__Schedules *plan = &change->plan;

	if (!has_label)
		label->keep = plan->backup_keep > 0 ? plan->backup_keep
						    : DEFAULT_KEEP;
	if (options->keep > 0)
		label->keep = options->keep;
	plan->backup_keep = label->keep;
	for (enum schedule_kind kind = 0; kind < SCHEDULE_KINDS; kind++) {
		uint32_t *count = schedule_backup_count(plan, kind);

		if (options->has_period[kind])
			*count = options->periods[kind];
		else if (has_periods)
			*count = label->periods[kind];
		label->periods[kind] = *count;
	}
	label->allows_root_disk |=
		options->allows_root_disk ||
		(plan->backup_root_disk &&
		 strcmp(plan->backup_dir, change->old->backup_dir) == 0);
	plan->backup_root_disk = label->allows_root_disk;
	if (options->every_ns > 0)
		plan->backup_every_ns = options->every_ns;
	if (plan->backup_every_ns <= 0)
		plan->backup_every_ns = DEFAULT_EVERY_NS;
}

static bool refuse(const struct change *change, const char *reason)
{
	backup_say("backup schedule", change->plan.backup_dir, reason);
	return false;
}

/* The advice of `status` must not repeat a command that was refused. */
static bool claim_directory(const struct change *change,
			    const struct backup_owner_claim *claim)
{
	const char *failure = backup_owner_claim(change->cli, claim);

	if (failure != NULL && schedules_is_foreign(failure) &&
	    strcmp(claim->dir, change->old->backup_dir) == 0)
		note_failure(change->cli, claim->plan, failure);
	return failure == NULL;
}

/* *fd is -1 while there is no label. False: the reason is reported. */
static bool label_directory(struct change *change, int *fd)
{
	const struct collect_nodes *nodes = &change->survey->nodes;
	struct backup_label label;
	struct backup_owner_claim claim = {
		.dir = change->plan.backup_dir,
		.plan = change->survey->sum.schedules,
		.label = &label,
		.has_label = *fd >= 0 && backup_label_read(*fd, &label),
		.is_command = change->operand != NULL,
	};

	if (!claim.has_label)
		label = (struct backup_label){.lineage = 0};
	if (!schedule_find_lineage(nodes, &claim.lineage))
		return refuse(change, "raftd does not answer");
	take_back_counts(&label, claim.lineage, change->old);
	choose_settings(change, &label, claim.has_label);
	const char *failure =
		judge_directory(claim.dir, label.allows_root_disk);

	if (failure != NULL)
		return refuse(change, failure);
	const bool is_own = claim.has_label && label.lineage == claim.lineage;

	if (!is_own && *fd >= 0 && is_locked_by_other(*fd))
		return refuse(change, "another backup is running");
	if (!is_own && !claim_directory(change, &claim))
		return false;
	if (*fd < 0)
		*fd = backup_label_open(claim.dir, O_RDWR | O_CREAT | O_EXCL);
	sign_label(&label, find_here(nodes, change->plan.backup_node));
	return (*fd >= 0 && backup_label_write(*fd, &label)) ||
	       refuse(change, strerror(errno));
}

static bool prepare_directory(struct change *change)
{
	/* A sticky directory may refuse O_CREAT for a mapped owner's file. */
	int fd = backup_label_open(change->plan.backup_dir, O_RDWR);

	if (fd < 0 && (errno != ENOENT || change->operand == NULL))
		return refuse(change, explain_open_label());
	const bool ok = label_directory(change, &fd);

	if (fd >= 0)
		close(fd);
	return ok;
}

/* A command that names the directory begins anew: a backup is due at once. New
 * counts change when a large backup expires. */
static int note_change(const struct change *change)
{
	DistributedFs__Schedules begun = DISTRIBUTED_FS__SCHEDULES__INIT;
	DistributedFs__Schedules *last =
		schedule_read(change->cli, SCHEDULES_BACKUP_RUN);
	struct report now;

	if (last == NULL)
		return CLI_FAILED;
	begun.backup_run_ns = change->survey->sum.now_ns;
	DistributedFs__Schedules run = change->operand != NULL ? begun : *last;

	review(change->survey, &change->plan, &run, &now);
	run.large_backup = now.run.large_backup;
	run.large_expiry_ns = now.run.large_expiry_ns;
	const int status = note_run(change->cli, &run);

	schedule_free(last);
	return status;
}

static int store_plan(const struct change *change)
{
	const DistributedFs__Schedules *plan = &change->plan,
				       *old = change->old;
	int status = note_change(change);

	if (status == CLI_OK)
		status = schedule_write(change->cli, SCHEDULES_BACKUP_PLAN,
					plan);
	if (status != CLI_OK)
		return status;
	show_plan(change->cli, plan);
	result_advise("the newest %" PRIu32 " are kept; \"raftfs backup "
		      "schedule run\" makes one now\n",
		      plan->backup_keep);
	if (old->backup_node[0] != '\0' &&
	    plan->backup_node != old->backup_node)
		fprintf(stderr,
			"raftfs: warning: a cluster has one schedule, so %s "
			"makes no more backups in %s\n",
			old->backup_node, old->backup_dir);
	return CLI_OK;
}

static int change_plan(struct cli *cli, const struct schedule_survey *survey,
		       const DistributedFs__Schedules *old, const char *operand,
		       const struct backup_schedule_options *options)
{
	struct change change = {.cli = cli,
				.survey = survey,
				.options = options,
				.old = old,
				.operand = operand,
				.plan = *old};

	if (operand == NULL &&
	    !has_directory_here(survey, old, "backup schedule"))
		return CLI_FAILED;
	change.plan.backup_node =
		(char *)choose_node(&survey->nodes, old->backup_node);
	if (change.plan.backup_node == NULL) {
		fprintf(stderr, "raftfs: backup schedule: a witness has no "
				"file data to back up; run this on a data "
				"node\n");
		return CLI_FAILED;
	}
	if (operand != NULL) {
		remake_directory(&change);
		change.plan.backup_dir = realpath(operand, change.dir);
		if (change.plan.backup_dir == NULL)
			return cli_fail_errno(operand);
	}
	return prepare_directory(&change) ? store_plan(&change) : CLI_FAILED;
}

int backup_schedule_set(struct cli *cli, const char *dir,
			const struct backup_schedule_options *options)
{
	const DistributedFs__Schedules none = DISTRIBUTED_FS__SCHEDULES__INIT;
	struct schedule_survey survey;
	int status = schedule_survey(cli, "backup", true, &survey);

	if (status != CLI_OK)
		return status;
	status = cli_open(cli);
	if (status == CLI_OK && dir != NULL && strcmp(dir, "off") == 0) {
		status = schedule_write(cli, SCHEDULES_BACKUP_PLAN, &none);
		if (status == CLI_OK && survey.sum.has_offsite)
			status = backup_offsite_forget(cli);
	} else if (status == CLI_OK) {
		DistributedFs__Schedules *old =
			schedule_read(cli, SCHEDULES_BACKUP_PLAN);

		status = old != NULL
				 ? change_plan(cli, &survey, old, dir, options)
				 : CLI_FAILED;
		schedule_free(old);
	}
	collect_nodes_free(&survey.nodes);
	return status;
}
