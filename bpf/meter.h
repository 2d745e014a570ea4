/* The kernel's count of runs and run time, summed over one probe's programs.
 * The kernel counts only while somebody holds bpf_enable_stats(). */
#ifndef RAFTFS_BPF_METER_H
#define RAFTFS_BPF_METER_H

#include <bpf/libbpf.h>

#include "bpf/pins.h"
#include "bpf/traced.h"

#define METER_PROGRAMS_MAX 8

/* Initialize a meter with zeros. Its descriptors stay open until the process
 * ends. */
struct meter {
	int programs[METER_PROGRAMS_MAX];
	unsigned int program_count;
	struct probe_cost
		before; /* the programs' counts when they were added */
};

/* Add all programs of an object, or the program of a pinned link if it exists.
 */
void meter_add_object(struct meter *meter, const struct bpf_object *object);
void meter_add_link(struct meter *meter, const struct pins *pins,
		    const char *name);

/* Returns the counts in events and run_ns. All other fields are zero. */
struct probe_cost meter_read(const struct meter *meter);

#endif
