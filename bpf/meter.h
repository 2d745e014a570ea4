/* Measures the cost of one probe: how often its BPF programs have run, and for
 * how long. The kernel keeps these counts only while some process holds the
 * descriptor from bpf_enable_stats(). */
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
	/* The kernel's counts at the time when the programs were added to the
	 * meter. meter_read() subtracts them. */
	struct probe_cost before;
};

/* Add BPF programs to the meter: all programs of an object, or the program of
 * the pinned link `name` if that link exists. */
void meter_add_object(struct meter *meter, const struct bpf_object *object);
void meter_add_link(struct meter *meter, const struct pins *pins,
		    const char *name);

/* Returns the number of runs (`events`) and the run time (run_ns) of the
 * programs since they were added. All other fields are zero. */
struct probe_cost meter_read(const struct meter *meter);

#endif
