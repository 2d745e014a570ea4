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

#include "client/cli/backup/backup.h"
#include "client/cli/backup/backup_series.h"
#include "client/cli/files/schedule.h"
#include "common/os/mounts.h"
#include "common/output/quote.h"
#include "common/units.h"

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
	return open(path, flags | O_RDWR | O_NOFOLLOW | O_CLOEXEC, 0600);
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

/* Would a full backup leave a tenth of the disk free? */
static bool has_spare_room(const char *dir, uint64_t used_bytes)
{
	struct statvfs disk;

	return statvfs(dir, &disk) == 0 &&
	       (uint64_t)disk.f_bavail * disk.f_frsize >=
		       used_bytes +
			       (uint64_t)disk.f_blocks / 10 * disk.f_frsize;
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

static int note_run(struct cli *cli, int64_t good_ns, const char *failure)
{
	DistributedFs__Schedules run = DISTRIBUTED_FS__SCHEDULES__INIT;

	run.backup_run_ns = good_ns;
	if (failure != NULL)
		run.backup_failure = (char *)failure;
	return schedule_write(cli, SCHEDULES_BACKUP_RUN, &run);
}

/* --- run --- */

/* Returns the failure, or NULL. */
static const char *fill_directory(struct cli *cli,
				  const struct schedule_survey *survey,
				  int label_fd)
{
	const char *dir = survey->sum.schedules->backup_dir;
	struct label label;
	uint64_t lineage;

	if (!read_label(label_fd, &label))
		return "its file " LABEL_NAME
		       " is damaged; schedule the backups again";
	if (!find_lineage(&survey->nodes, &lineage))
		return "raftd does not answer";
	if (label.lineage != lineage)
		return "it has the backups of another cluster";
	if (is_on_root_disk(dir) && !label.allows_root_disk)
		return "it is on the root disk; is its own disk mounted?";
	if (is_on_root_disk(dir) &&
	    !has_spare_room(dir, survey->sum.used_bytes))
		return "a full backup would leave less than a tenth of the "
		       "root disk free";
	return backup_series_add(cli, dir, label.keep, survey->sum.now_ns);
}

/* The open label also keeps the disk from being unmounted. */
static int run(struct cli *cli, const struct schedule_survey *survey)
{
	const DistributedFs__Schedules *plan = survey->sum.schedules;
	const int fd = open_label(plan->backup_dir, 0);
	const char *failure = NULL;
	int status;

	if (fd < 0)
		failure = errno == ENOENT
				  ? "the directory or its file " LABEL_NAME
				    " is missing; is the disk mounted?"
				  : strerror(errno);
	if (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) != 0 &&
	    errno == EWOULDBLOCK) {
		backup_say("backup", plan->backup_dir,
			   "another backup is running");
		close(fd);
		return CLI_FAILED;
	}
	if (fd >= 0)
		failure = fill_directory(cli, survey, fd);
	if (failure != NULL) {
		backup_say("backup", plan->backup_dir, failure);
		note_run(cli, plan->backup_run_ns, failure);
		status = CLI_FAILED;
	} else {
		backup_note(cli, survey->sum.now_ns);
		status = note_run(cli, survey->sum.now_ns, NULL);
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

	return every_ns <= 0 || plan->backup_failure[0] != '\0' ||
	       plan->last_backup_ns < plan->backup_run_ns ||
	       now_ns / every_ns != plan->backup_run_ns / every_ns;
}

int backup_schedule_run(struct cli *cli, bool if_due)
{
	struct schedule_survey survey;
	int status = schedule_survey(cli, "backup", &survey);

	if (status != CLI_OK)
		return status;
	const DistributedFs__Schedules *plan = survey.sum.schedules;
	const bool is_mine = plan->backup_node[0] != '\0' &&
			     is_here(&survey.nodes, plan->backup_node);

	if (is_mine && (!if_due || is_due(plan, survey.sum.now_ns))) {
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

/* --- schedule --- */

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

/* label->keep 0: as before. Returns the failure, or NULL. */
static const char *label_directory(const char *dir, struct label *label)
{
	const char *failure = judge_directory(dir, label->allows_root_disk);
	struct label old;

	if (failure != NULL)
		return failure;
	const int fd = open_label(dir, O_CREAT);

	if (fd < 0)
		return strerror(errno);
	if (!read_label(fd, &old))
		old = (struct label){label->lineage, DEFAULT_KEEP, false};
	if (label->keep == 0)
		label->keep = old.keep;
	if (old.lineage != label->lineage)
		failure = "it has the backups of another cluster; choose "
			  "another directory";
	else if (!write_label(fd, label))
		failure = strerror(errno);
	close(fd);
	return failure;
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

static int turn_on(struct cli *cli, const struct schedule_survey *survey,
		   const char *operand,
		   const struct backup_schedule_options *options)
{
	DistributedFs__Schedules plan = DISTRIBUTED_FS__SCHEDULES__INIT;
	DistributedFs__Schedules first = DISTRIBUTED_FS__SCHEDULES__INIT;
	struct label label = {0, options->keep, options->allows_root_disk};
	char dir[PATH_MAX];

	if (realpath(operand, dir) == NULL)
		return cli_fail_errno(operand);
	const char *failure = find_lineage(&survey->nodes, &label.lineage)
				      ? label_directory(dir, &label)
				      : "raftd does not answer";

	if (failure != NULL) {
		backup_say("backup schedule", dir, failure);
		return CLI_FAILED;
	}
	plan.backup_node = (char *)collect_name(&survey->nodes.node[0]);
	plan.backup_dir = dir;
	plan.backup_every_ns =
		options->every_ns ? options->every_ns : DEFAULT_EVERY_NS;
	first.backup_run_ns = survey->sum.now_ns;
	int status = schedule_write(cli, SCHEDULES_BACKUP_RUN, &first);

	if (status == CLI_OK)
		status = schedule_write(cli, SCHEDULES_BACKUP_PLAN, &plan);
	if (status != CLI_OK)
		return status;
	print_plan(&plan);
	printf("the newest %" PRIu32
	       " are kept; \"raftfs backup schedule run\" makes one now\n",
	       label.keep);
	return CLI_OK;
}

int backup_schedule_set(struct cli *cli, const char *dir,
			const struct backup_schedule_options *options)
{
	const DistributedFs__Schedules none = DISTRIBUTED_FS__SCHEDULES__INIT;
	struct schedule_survey survey;
	int status = schedule_survey(cli, "backup", &survey);

	if (status != CLI_OK)
		return status;
	if (dir == NULL)
		print_plan(survey.sum.schedules);
	else if ((status = cli_open(cli)) == CLI_OK)
		status = strcmp(dir, "off") == 0
				 ? schedule_write(cli, SCHEDULES_BACKUP_PLAN,
						  &none)
				 : turn_on(cli, &survey, dir, options);
	collect_nodes_free(&survey.nodes);
	return status;
}
