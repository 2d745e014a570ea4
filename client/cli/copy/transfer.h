/* The output of a command that handles many files: progress, failures, and one
 * line of totals. */
#ifndef RAFTFS_CLIENT_CLI_COPY_TRANSFER_H
#define RAFTFS_CLIENT_CLI_COPY_TRANSFER_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "client/cli/cli.h"
#include "client/tree/walk.h"

struct transfer {
	struct walk_report report; /* must be first, for transfer_of() */
	struct cli *cli;
	const char *verb; /* the command's name, such as "put" */
	bool quiet;	  /* do not print the line of totals */
	bool progress;	  /* show a progress line; stderr is a terminal */
	int64_t started_ns;
	int64_t shown_ns;
	/* If the amount of work is known beforehand, progress is shown as
	 * passed_bytes out of total_bytes. */
	uint64_t total_bytes;
	uint64_t passed_bytes;

	_Atomic uint64_t done_files;
	_Atomic uint64_t done_bytes;
	_Atomic int status; /* enum cli_exit of the first failure, or CLI_OK */
};

void transfer_begin(struct transfer *transfer, struct cli *cli,
		    const char *verb);

/* Returns the transfer of a tree walk. The walk must have been begun with
 * &transfer->report. */
static inline struct transfer *transfer_of(const struct walk *walk)
{
	return (struct transfer *)walk->report;
}

/* Walks the cluster's tree below `top` with the callbacks of `verb`, for a
 * command that only prints it. Returns the exit code. */
RFS_MUST_USE int transfer_print_tree(struct cli *cli,
				     const struct walk_verb *verb, void *ctx,
				     const struct listing_entry *top);

/* Creates the destination directory, and opens the handle item->to on it. A dry
 * run creates nothing and leaves the handle closed, but the walk can still
 * descend. */
RFS_MUST_USE enum rfs_err transfer_make_dir(const struct transfer *transfer,
					    struct walk_item *item,
					    const struct raftfs_new *as);

/* Updates the progress line. Call it periodically; ctx is the transfer. */
void transfer_show(void *ctx);

/* Adds to passed_bytes, and periodically updates the progress line. Not
 * thread-safe. */
void transfer_add_done(struct transfer *transfer, uint64_t bytes);

/* Both erase the progress line. transfer_summary() also prints the totals on
 * stderr. */
void transfer_summary(struct transfer *transfer);
void transfer_fini(struct transfer *transfer);

/* Print an error, and record it in transfer->status. The first is for errors of
 * libraftfs (raftfs.h), the second for those of a struct handle. Any thread may
 * call them. */
void transfer_fail(struct transfer *transfer, const char *path,
		   enum rfs_err err);
void transfer_fail_handle(struct transfer *transfer, const char *path,
			  enum rfs_err err);

#endif
