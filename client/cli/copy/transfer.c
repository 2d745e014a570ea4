/* Counts copied files, and prints the progress line and the summary. */
#include "client/cli/copy/transfer.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "client/lib/session.h"
#include "client/tree/handle.h"
#include "client/tree/interrupt.h"
#include "common/os/clock.h"
#include "common/units.h"

#define SHOW_NS (200 * NS_PER_MS)
/* A file takes about as long as so much data. */
#define FILE_COST_BYTES 16384u

static void on_failure(void *report, const char *path, enum rfs_err err)
{
	transfer_fail_handle(report, path, err);
}

static bool is_dry(const struct transfer *transfer)
{
	return transfer->cli != NULL && transfer->cli->is_dry;
}

void transfer_begin(struct transfer *transfer, struct cli *cli,
		    const char *verb)
{
	memset(transfer, 0, sizeof(*transfer));
	transfer->report.fail = on_failure;
	transfer->report.tick = transfer_show;
	transfer->cli = cli;
	transfer->verb = verb;
	transfer->started_ns = clock_raw_ns();
	transfer->report.is_in_order = is_dry(transfer);
	transfer->report.is_far =
		cli != NULL && cli->fs != NULL && session_is_remote(cli->fs);
	transfer->progress = isatty(STDERR_FILENO) && !is_dry(transfer);
}

enum rfs_err transfer_make_dir(const struct transfer *transfer,
			       struct walk_item *item,
			       const struct raftfs_new *as)
{
	item->is_new = cli_skips(transfer->cli, "create", item->to_path);
	return item->is_new ? RFS_ERR_OK
			    : place_make_dir(item->dir, item->name, as,
					     &item->to, &item->is_new);
}

int transfer_print_tree(struct cli *cli, const struct walk_verb *verb,
			void *ctx, const struct listing_entry *top)
{
	struct transfer transfer = {.report.fail = on_failure, .cli = cli};

	walk_tree(verb, &transfer.report, ctx,
		  handle_of_inode(cli->fs, cli->who, &top->attr), top->name);
	return cli_worst(transfer.status, ferror(stdout) ? CLI_FAILED : CLI_OK);
}

void transfer_fini(struct transfer *transfer)
{
	if (transfer->progress)
		dprintf(STDERR_FILENO, "\r\033[K");
	transfer->progress = false;
}

static void count_failure(struct transfer *transfer, int status)
{
	int ok = CLI_OK;

	atomic_compare_exchange_strong(&transfer->status, &ok, status);
}

void transfer_fail(struct transfer *transfer, const char *path,
		   enum rfs_err err)
{
	count_failure(transfer, cli_fail(path, err));
}

/* Each further file would wait for the whole time limit again. A file whose
 * data is out of reach has the same errors, so another request decides. */
static bool is_outage(const struct transfer *transfer, enum rfs_err err)
{
	struct raftfs_space space;

	if (err != RFS_ERR_NO_QUORUM && err != RFS_ERR_CLOSED &&
	    err != RFS_ERR_TIMEDOUT && err != RFS_ERR_UNKNOWN)
		return false;
	return !transfer->report.gives_up && !interrupt_is_pending() &&
	       transfer->cli != NULL && transfer->cli->fs != NULL &&
	       raftfs_statfs(transfer->cli->fs, &space) != RFS_ERR_OK;
}

/* After a signal all work fails, and the program is about to end. */
void transfer_fail_handle(struct transfer *transfer, const char *path,
			  enum rfs_err err)
{
	count_failure(transfer, interrupt_is_pending()
					? CLI_FAILED
					: cli_fail_handle(path, err));
	if (is_outage(transfer, err) &&
	    !atomic_exchange(&transfer->report.gives_up, true))
		fputs("raftfs: the cluster does not answer, so any further "
		      "files are left out\n",
		      stderr);
}

/* --- what a person sees --- */

static double seconds(const struct transfer *transfer)
{
	int64_t ns = clock_raw_ns() - transfer->started_ns;

	return ns > 0 ? (double)ns / 1e9 : 1e-9;
}

/* By bytes and by files; the slower of the two is the honest guess. */
static double eta_s(uint64_t done, uint64_t found, double spent)
{
	if (done == 0 || found <= done)
		return 0;
	return spent * (double)(found - done) / (double)done;
}

static void show_bytes(const struct transfer *transfer)
{
	const uint64_t total = transfer->total_bytes;
	const uint64_t passed =
		transfer->passed_bytes < total ? transfer->passed_bytes : total;
	const double spent = seconds(transfer);
	char done[24], all[24], rate[24], files[64] = "";

	if (transfer->report.found_files > 0)
		snprintf(files, sizeof(files),
			 "%" PRIu64 " of %" PRIu64 " files, ",
			 transfer->done_files, transfer->report.found_files);
	dprintf(STDERR_FILENO, "\r%s: %s of %s, %s%s/s, ETA %.0f s\033[K",
		transfer->verb, units_format_size(passed, done, sizeof(done)),
		units_format_size(total, all, sizeof(all)), files,
		units_format_size((uint64_t)((double)passed / spent), rate,
				  sizeof(rate)),
		eta_s(passed + transfer->done_files * FILE_COST_BYTES,
		      total + transfer->report.found_files * FILE_COST_BYTES,
		      spent));
}

void transfer_show(void *ctx)
{
	const struct transfer *transfer = ctx;
	char done[24], rate[24];
	double spent = seconds(transfer);
	double by_bytes = eta_s(transfer->done_bytes,
				transfer->report.found_bytes, spent);
	double by_files = eta_s(transfer->done_files,
				transfer->report.found_files, spent);

	if (!transfer->progress)
		return;
	if (transfer->total_bytes > 0) {
		show_bytes(transfer);
		return;
	}
	dprintf(STDERR_FILENO,
		"\r%s: %" PRIu64 " of %" PRIu64 " files, %s, %s/s, "
		"%.0f files/s, ETA %.0f s\033[K",
		transfer->verb, transfer->done_files,
		transfer->report.found_files,
		units_format_size(transfer->done_bytes, done, sizeof(done)),
		units_format_size(
			(uint64_t)((double)transfer->done_bytes / spent), rate,
			sizeof(rate)),
		(double)transfer->done_files / spent,
		by_bytes > by_files ? by_bytes : by_files);
}

void transfer_add_done(struct transfer *transfer, uint64_t bytes)
{
	transfer->passed_bytes += bytes;
	if (!transfer->progress ||
	    clock_raw_ns() - transfer->shown_ns < SHOW_NS)
		return;
	transfer->shown_ns = clock_raw_ns();
	transfer_show(transfer);
}

void transfer_summary(struct transfer *transfer)
{
	double spent = seconds(transfer);
	char rate[24];

	transfer_fini(transfer);
	if (transfer->quiet || is_dry(transfer))
		return;
	fprintf(stderr, "%s: %" PRIu64 " files", transfer->verb,
		transfer->done_files);
	if (transfer->done_bytes > 0)
		fprintf(stderr, ", %.1f MiB",
			(double)transfer->done_bytes / (double)MIB);
	fprintf(stderr, " in %.2f s (%.0f files/s)", spent,
		(double)transfer->done_files / spent);
	if (transfer->done_bytes > 0)
		fprintf(stderr, ", %s/s",
			units_format_size(
				(uint64_t)((double)transfer->done_bytes /
					   spent),
				rate, sizeof(rate)));
	fprintf(stderr, "\n");
}
