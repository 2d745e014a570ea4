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
	const char *verb; /* "put" */
	bool quiet;	  /* no summary */
	bool progress;	  /* stderr is a terminal */
	int64_t started_ns;
	int64_t shown_ns;
	/* If the work is known beforehand, progress goes by these. */
	uint64_t total_bytes;
	uint64_t passed_bytes;

	_Atomic uint64_t done_files;
	_Atomic uint64_t done_bytes;
	_Atomic int status; /* enum cli_exit of the first failure, or CLI_OK */
};

void transfer_begin(struct transfer *transfer, struct cli *cli,
		    const char *verb);

/* For a walk that was begun with the report of a transfer. */
static inline struct transfer *transfer_of(const struct walk *walk)
{
	return (struct transfer *)walk->report;
}

/* A walk of one tree of the cluster, for a command that prints it. Returns the
 * exit code. */
RFS_MUST_USE int transfer_print_tree(struct cli *cli,
				     const struct walk_verb *verb, void *ctx,
				     const struct listing_entry *top);

/* Creates the directory item->to. In a dry run that handle stays closed, and
 * the walk can still descend. */
RFS_MUST_USE enum rfs_err transfer_make_dir(const struct transfer *transfer,
					    struct walk_item *item,
					    const struct raftfs_new *as);

/* Updates the progress line. Call it periodically; ctx is the transfer. */
void transfer_show(void *ctx);

/* Adds to passed_bytes, and periodically updates the progress line. Not
 * thread-safe. */
void transfer_add_done(struct transfer *transfer, uint64_t bytes);

/* Both erase the progress line. The totals go to stderr. */
void transfer_summary(struct transfer *transfer);
void transfer_fini(struct transfer *transfer);

/* Print and count a failure of raftfs.h, or of a handle (handle.h). Any
 * thread. */
void transfer_fail(struct transfer *transfer, const char *path,
		   enum rfs_err err);
void transfer_fail_handle(struct transfer *transfer, const char *path,
			  enum rfs_err err);

#endif
