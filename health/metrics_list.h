/* The metrics for Prometheus: one row for each series, with the field of a
 * daemon's status that it shows. */
#ifndef RAFTFS_HEALTH_METRICS_LIST_H
#define RAFTFS_HEALTH_METRICS_LIST_H

#include <stddef.h>

/* The part of a daemon's status from which a metric is read. Every series has
 * the label node="NAME". Some sources add more labels, as noted below. */
enum metrics_source {
	METRICS_SUPERVISOR,
	METRICS_CHILD, /* adds the label daemon= */
	METRICS_CLOCK,
	METRICS_CLOCK_PEER, /* adds peer= */
	METRICS_RAFT,
	METRICS_RAFT_PEER, /* adds peer= */
	METRICS_STORAGE,
	METRICS_COPIES,
	METRICS_SCRUB,
	METRICS_DISK_SPACE,
	METRICS_DISK_INODES,
	METRICS_TREE,
	METRICS_QUOTA_GROUP, /* adds kind= */
	METRICS_QUOTA,	     /* adds kind= and id= */
	METRICS_OBJECTS,     /* only while an object store is in use */
	METRICS_CLOCK_ACTIVITY,
	METRICS_RAFT_ACTIVITY,
	METRICS_STORAGE_ACTIVITY,
	METRICS_RAFT_LINK,    /* adds peer= */
	METRICS_STORAGE_LINK, /* adds peer= */
};

/* Describes one series. A field in nanoseconds (_ns) is shown in seconds, a
 * field in parts per billion (_ppb) as a ratio, and any other unchanged. The
 * ending of `name` decides between counter, histogram and gauge
 * (metrics_text_head()). */
struct metrics_row {
	enum metrics_source source;
	/* a field of the source's message in control.proto */
	const char *field;
	const char *name;  /* the metric's name without the prefix "raftfs_" */
	const char *label; /* a further label, as KEY="VALUE"; or NULL */
	const char *help;
};

/* Rows with the same name are adjacent, and share the first row's help text. */
extern const struct metrics_row metrics_rows[];
extern const size_t metrics_row_count;

#endif
