/* Sets the schedule of backups, checks its directory, and records each run. */
#include "client/cli/backup/backup_schedule.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "client/cli/admin/members.h"
#include "client/cli/backup/backup.h"
#include "client/cli/backup/backup_damage.h"
#include "client/cli/backup/backup_list.h"
#include "client/cli/backup/backup_owner.h"
#include "client/cli/backup/backup_series.h"
#include "client/cli/files/schedule.h"
#include "client/cli/target.h"
#include "common/check.h"
#include "common/os/mounts.h"
#include "common/output/quote.h"
#include "common/output/show.h"
#include "common/units.h"
#include "health/health.h"

#define LABEL_NAME	 "raftfs-backups"
#define DEFAULT_KEEP	 7
#define DEFAULT_EVERY_NS (24 * 3600 * NS_PER_SEC)
#define HOUR_NS		 (3600 * NS_PER_SEC)

/* --- the directory --- */

struct label {
	uint64_t lineage;
	uint32_t keep;
	int allows_root_disk;
};

static int open_label(const char *dir, int flags)
{
	char path[PATH_MAX + sizeof("/" LABEL_NAME)];

	snprintf(path, sizeof(path), "%s/" LABEL_NAME, dir);
	return open(path, flags | O_NOFOLLOW | O_CLOEXEC, 0600);
}

static const char *explain_open_label(void)
{
	return errno == ENOENT ? "the directory or its file " LABEL_NAME
				 " is missing; is the disk mounted?"
			       : strerror(errno);
}

static bool read_label(int fd, struct label *label)
{
	char text[128] = "";

	return pread(fd, text, sizeof(text) - 1, 0) > 0 &&
	       sscanf(text, "lineage=%" SCNx64 " keep=%" SCNu32 " root-disk=%d",
		      &label->lineage, &label->keep,
		      &label->allows_root_disk) == 3 &&
	       label->keep > 0;
}

/* False: the directory has no sound label. */
static bool find_label(const char *dir, struct label *label)
{
	const int fd = open_label(dir, O_RDONLY | O_NONBLOCK);
	const bool is_found = fd >= 0 && read_label(fd, label);

	if (fd >= 0)
		close(fd);
	return is_found;
}

/* All labels have one length, so a new one overwrites the old one whole. */
static bool write_label(int fd, const struct label *label)
{
	return dprintf(fd,
		       "lineage=%016" PRIx64 " keep=%05" PRIu32
		       " root-disk=%d\n",
		       label->lineage, label->keep,
		       label->allows_root_disk) > 0 &&
	       fsync(fd) == 0;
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
		is_found = entry.device == own.st_dev &&
			   strcmp(entry.type, MOUNTS_RAFTFS) == 0;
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

/* A cluster on one machine has several nodes here. */
static bool is_here(const struct collect_nodes *nodes, const char *name)
{
	for (size_t i = 0; i < nodes->count; i++)
		if (!nodes->node[i].reported &&
		    strcmp(collect_name(&nodes->node[i]), name) == 0)
			return true;
	return false;
}

/* The node for a schedule: the present one if it is here. NULL: only witnesses
 * are here. */
static const char *choose_node(const struct collect_nodes *nodes,
			       const char *present)
{
	if (is_here(nodes, present) &&
	    !members_has_witness_role(nodes, present))
		return present;
	for (size_t i = 0; i < nodes->count; i++) {
		const char *name = collect_name(&nodes->node[i]);

		if (!nodes->node[i].reported &&
		    !members_has_witness_role(nodes, name))
			return name;
	}
	return NULL;
}

/* False: no raftd answers. */
static bool find_lineage(const struct collect_nodes *nodes, uint64_t *lineage)
{
	for (size_t i = 0; i < nodes->count; i++) {
		const DistributedFs__RaftStatus *raft =
			collect_raft(&nodes->node[i]);

		if (raft != NULL && !raft->from_page) {
			*lineage = raft->lineage;
			return true;
		}
	}
	return false;
}

static int note_run(struct cli *cli, int64_t good_ns, const char *failure,
		    const char *warning)
{
	DistributedFs__Schedules run = DISTRIBUTED_FS__SCHEDULES__INIT;

	run.backup_run_ns = good_ns;
	run.backup_failure = (char *)failure;
	run.backup_warning = (char *)warning;
	return schedule_write(cli, SCHEDULES_BACKUP_RUN, &run);
}

/* --- damage --- */

/* The result of the last run, and what this host sees in the directory now. */
static DistributedFs__Schedules reviewed(const struct schedule_survey *survey,
					 const DistributedFs__Schedules *last)
{
	const DistributedFs__Schedules *plan = survey->sum.schedules;
	DistributedFs__Schedules now = *last;
	struct label label;

	if (!is_here(&survey->nodes, plan->backup_node) ||
	    !find_label(plan->backup_dir, &label))
		return now;
	const struct backup_series_health health =
		backup_series_judge(plan->backup_dir, label.keep);

	if (health.is_broken && now.backup_failure[0] == '\0')
		now.backup_failure = (char *)SCHEDULES_DAMAGED;
	if (health.is_proved &&
	    strcmp(now.backup_failure, SCHEDULES_DAMAGED) == 0)
		now.backup_failure = (char *)"";
	if (health.is_proved || health.warning[0] != '\0')
		now.backup_warning = (char *)health.warning;
	return now;
}

static bool has_news(const struct schedule_survey *survey)
{
	const DistributedFs__Schedules *plan = survey->sum.schedules;

	if (plan == NULL || plan->backup_node[0] == '\0' ||
	    !backup_damage_has_notes(plan->backup_dir))
		return false;
	const DistributedFs__Schedules now = reviewed(survey, plan);

	return strcmp(now.backup_failure, plan->backup_failure) != 0 ||
	       strcmp(now.backup_warning, plan->backup_warning) != 0;
}

void backup_schedule_review(struct cli *cli)
{
	DistributedFs__Schedules *last = NULL;
	struct schedule_survey survey;

	if (!backup_damage_has_notes("") ||
	    !target_try_cluster(cli, &survey.nodes))
		return;
	survey.sum = usage_summary_of(&survey.nodes);
	if (has_news(&survey) && cli_open(cli) == CLI_OK)
		last = schedule_read(cli, SCHEDULES_BACKUP_RUN);
	if (last != NULL) {
		const DistributedFs__Schedules now = reviewed(&survey, last);

		note_run(cli, now.backup_run_ns, now.backup_failure,
			 now.backup_warning);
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

/* Returns the failure, or NULL. */
static const char *fill_directory(struct cli *cli,
				  const struct schedule_survey *survey,
				  int label_fd, const char **warning)
{
	char *dir = survey->sum.schedules->backup_dir;
	struct label label;
	uint64_t lineage;

	if (!read_label(label_fd, &label))
		return "its file " LABEL_NAME
		       " is damaged; schedule the backups again";
	if (!find_lineage(&survey->nodes, &lineage))
		return "raftd does not answer";
	if (label.lineage != lineage)
		return SCHEDULES_OTHER_CLUSTER;
	if (is_on_root_disk(dir) && !label.allows_root_disk)
		return "it is on the root disk; is its own disk mounted?";
	if (is_on_raftfs(dir))
		return "it is on a raftfs mount";
	const struct backup_series_order order = {
		.dir = dir,
		.keep = label.keep,
		.spare_bytes = spare_bytes_of(dir, survey->sum.used_bytes),
		.now_ns = survey->sum.now_ns,
		/* A read-only disk has taken no marks of damage. */
		.rereads = !has_run_well(survey->sum.schedules),
	};
	const char *failure = backup_series_add(cli, &order);

	if (failure == NULL && !cli->is_dry)
		*warning = backup_series_judge(dir, label.keep).warning;
	return failure;
}

/* The open label also keeps the disk from being unmounted. */
static int run(struct cli *cli, const struct schedule_survey *survey)
{
	const DistributedFs__Schedules *plan = survey->sum.schedules;
	const int fd = open_label(plan->backup_dir, O_RDWR);
	const char *failure = NULL, *warning = "";
	int status;

	if (fd < 0)
		failure = explain_open_label();
	if (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) != 0 &&
	    errno == EWOULDBLOCK) {
		backup_say("backup", plan->backup_dir,
			   "another backup is running");
		close(fd);
		return CLI_FAILED;
	}
	if (fd >= 0)
		failure = fill_directory(cli, survey, fd, &warning);
	if (failure != NULL) {
		backup_say("backup", plan->backup_dir, failure);
		note_run(cli, plan->backup_run_ns, failure,
			 plan->backup_warning);
		status = CLI_FAILED;
	} else {
		if (warning[0] != '\0')
			backup_say("warning", plan->backup_dir, warning);
		backup_note(cli, survey->sum.now_ns);
		status = note_run(cli, survey->sum.now_ns, "", warning);
	}
	if (fd >= 0)
		close(fd);
	return status;
}

/* One backup in each interval since the epoch: daily ones follow 00:00 UTC.
 * The first one is due at once. */
static bool is_due(const DistributedFs__Schedules *plan, int64_t now_ns)
{
	const int64_t every_ns = plan->backup_every_ns;

	return every_ns <= 0 || !has_run_well(plan) ||
	       now_ns / every_ns != plan->backup_run_ns / every_ns;
}

int backup_schedule_run(struct cli *cli, bool if_due)
{
	struct schedule_survey survey;
	int status = schedule_survey(cli, "backup", cli->timeout_ns, &survey);

	if (status != CLI_OK)
		return status;
	const DistributedFs__Schedules *plan = survey.sum.schedules;
	const bool is_mine = plan->backup_node[0] != '\0' &&
			     is_here(&survey.nodes, plan->backup_node);

	if (is_mine && (!if_due || is_due(plan, survey.sum.now_ns) ||
			reviewed(&survey, plan).backup_failure[0] != '\0')) {
		status = cli_open(cli);
		if (status == CLI_OK)
			status = run(cli, &survey);
	} else if (!if_due) {
		fprintf(stderr, "raftfs: backup schedule run: this node has no "
				"schedule; see: raftfs backup schedule show\n");
		status = CLI_FAILED;
	}
	collect_nodes_free(&survey.nodes);
	return status;
}

/* --- questions --- */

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
	char age[SHOW_SPAN_BYTES];
	struct json json;

	if (cli->json) {
		open_plan(&json, plan);
		put_positive(&json, "last_backup_ns", plan->last_backup_ns);
		json_text(&json, "fault", fault != NULL ? fault->fault : NULL);
		json_text(&json, "next", fault != NULL ? fault->next : NULL);
		json_text(&json, "warning",
			  warns ? plan->backup_warning : NULL);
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
	if (sum->backup_age_ns >= 0)
		printf("last backup: %s ago\n",
		       show_span(sum->backup_age_ns, age));
	else
		puts("last backup: none");
	show_running(NULL, &survey->nodes);
	if (warns)
		printf("warning:     %s\n", plan->backup_warning);
	if (fault != NULL)
		printf("fault:       %s\nnext:        %s\n", fault->fault,
		       fault->next);
}

static int answer_status(const struct cli *cli,
			 const struct schedule_survey *survey)
{
	struct verdict *verdict = malloc(sizeof(*verdict));
	const struct verdict_fault *fault = NULL;
	DistributedFs__Schedules *plan =
		(DistributedFs__Schedules *)survey->sum.schedules;
	const DistributedFs__Schedules reported = *plan;

	CHECK(verdict != NULL);
	/* Another host may have marked a file, or removed one. */
	*plan = reviewed(survey, &reported);
	health_check(&survey->nodes, "", verdict);
	for (size_t i = 0; i < verdict->fault_count; i++)
		if (verdict->faults[i].code == FAULT_BACKUP_FAILING)
			fault = &verdict->faults[i];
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
	const int fd = open_label(dir, O_PATH);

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
	int status = schedule_survey(cli, "backup", 0, &survey);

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
	int status = schedule_survey(cli, "backup", 0, &survey);

	if (status != CLI_OK)
		return status;
	if (question == BACKUP_SCHEDULE_STATUS)
		status = answer_status(cli, &survey);
	else
		show_plan(cli, survey.sum.schedules);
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

/* Returns the failure, or NULL. */
static const char *label_directory(const char *dir, bool creates,
				   const struct label *label, bool takes_over)
{
	const char *failure = NULL;
	/* A sticky directory may refuse O_CREAT for a mapped owner's file. */
	int fd = open_label(dir, O_RDWR);

	if (fd < 0 && errno == ENOENT && creates)
		fd = open_label(dir, O_RDWR | O_CREAT | O_EXCL);
	if (fd < 0)
		return explain_open_label();
	if (takes_over && flock(fd, LOCK_EX | LOCK_NB) != 0 &&
	    errno == EWOULDBLOCK)
		failure = "another backup is running";
	else if (!write_label(fd, label))
		failure = strerror(errno);
	close(fd);
	return failure;
}

/* Only a command that names the directory takes it from another cluster.
 * Returns the failure, or NULL. */
static const char *claim_directory(struct cli *cli,
				   const DistributedFs__Schedules *old,
				   char *dir, bool is_named,
				   const struct label *label)
{
	const char *failure = judge_directory(dir, label->allows_root_disk);
	struct label found = {.lineage = 0};
	const struct backup_owner_claim claim = {
		.dir = dir,
		.has_label = find_label(dir, &found),
		.is_planned = strcmp(dir, old->backup_dir) == 0,
	};
	const bool is_own = claim.has_label && found.lineage == label->lineage;

	if (failure == NULL && !is_own)
		failure = is_named || !claim.has_label
				  ? backup_owner_judge(cli, &claim)
				  : SCHEDULES_OTHER_CLUSTER
				  "; name a directory";
	if (failure == NULL)
		failure = label_directory(dir, is_named, label, !is_own);
	if (failure == NULL && claim.has_label && !is_own)
		backup_say("backup schedule", dir,
			   "this cluster continues the directory; the old "
			   "cluster can make no more backups there");
	return failure;
}

/* A command that names the directory begins anew: a backup is due at once. */
static int store_plan(struct cli *cli, const DistributedFs__Schedules *plan,
		      bool begins, int64_t now_ns)
{
	int status = begins ? note_run(cli, now_ns, "", "") : CLI_OK;

	if (status == CLI_OK)
		status = schedule_write(cli, SCHEDULES_BACKUP_PLAN, plan);
	if (status != CLI_OK)
		return status;
	show_plan(cli, plan);
	result_advise("the newest %" PRIu32 " are kept; \"raftfs backup "
		      "schedule run\" makes one now\n",
		      plan->backup_keep);
	return CLI_OK;
}

static int change_plan(struct cli *cli, const struct schedule_survey *survey,
		       const DistributedFs__Schedules *old, const char *operand,
		       const struct backup_schedule_options *options)
{
	DistributedFs__Schedules plan = *old;
	struct label label;
	char dir[PATH_MAX];

	if (operand == NULL &&
	    !has_directory_here(survey, old, "backup schedule"))
		return CLI_FAILED;
	plan.backup_node =
		(char *)choose_node(&survey->nodes, old->backup_node);
	if (plan.backup_node == NULL) {
		fprintf(stderr, "raftfs: backup schedule: a witness has no "
				"file data to back up; run this on a data "
				"node\n");
		return CLI_FAILED;
	}
	if (operand != NULL &&
	    (plan.backup_dir = realpath(operand, dir)) == NULL)
		return cli_fail_errno(operand);
	if (!find_label(plan.backup_dir, &label))
		label = (struct label){.keep = old->backup_keep
						       ? old->backup_keep
						       : DEFAULT_KEEP};
	plan.backup_keep = label.keep =
		options->keep ? options->keep : label.keep;
	label.allows_root_disk |= options->allows_root_disk;
	const char *failure =
		find_lineage(&survey->nodes, &label.lineage)
			? claim_directory(cli, old, plan.backup_dir,
					  operand != NULL, &label)
			: "raftd does not answer";

	if (failure != NULL) {
		backup_say("backup schedule", plan.backup_dir, failure);
		return CLI_FAILED;
	}
	if (options->every_ns > 0)
		plan.backup_every_ns = options->every_ns;
	if (plan.backup_every_ns <= 0)
		plan.backup_every_ns = DEFAULT_EVERY_NS;
	const int status =
		store_plan(cli, &plan, operand != NULL, survey->sum.now_ns);

	if (status == CLI_OK && old->backup_node[0] != '\0' &&
	    plan.backup_node != old->backup_node)
		fprintf(stderr,
			"raftfs: warning: a cluster has one schedule, so %s "
			"makes no more backups in %s\n",
			old->backup_node, old->backup_dir);
	return status;
}

int backup_schedule_set(struct cli *cli, const char *dir,
			const struct backup_schedule_options *options)
{
	const DistributedFs__Schedules none = DISTRIBUTED_FS__SCHEDULES__INIT;
	struct schedule_survey survey;
	int status = schedule_survey(cli, "backup", cli->timeout_ns, &survey);

	if (status != CLI_OK)
		return status;
	status = cli_open(cli);
	if (status == CLI_OK && dir != NULL && strcmp(dir, "off") == 0) {
		status = schedule_write(cli, SCHEDULES_BACKUP_PLAN, &none);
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
