/* Reads run_cnt and run_time_ns of BPF programs. */
#include "bpf/meter.h"

#include <bpf/bpf.h>
#include <unistd.h>

#include "common/check.h"

static void add_counts(struct probe_cost *cost, int program)
{
	struct bpf_prog_info info = {0};
	__u32 bytes = sizeof(info);

	if (bpf_obj_get_info_by_fd(program, &info, &bytes) != 0)
		return;
	cost->events += info.run_cnt;
	cost->run_ns += info.run_time_ns;
}

static void add_program(struct meter *meter, int program)
{
	CHECK(meter->program_count < METER_PROGRAMS_MAX);
	meter->programs[meter->program_count++] = program;
	add_counts(&meter->before, program);
}

void meter_add_object(struct meter *meter, const struct bpf_object *object)
{
	struct bpf_program *program = NULL;

	while ((program = bpf_object__next_program(object, program)) != NULL)
		add_program(meter, bpf_program__fd(program));
}

void meter_add_link(struct meter *meter, const struct pins *pins,
		    const char *name)
{
	struct bpf_link_info info = {0};
	__u32 bytes = sizeof(info);
	int link = pins_get(pins, name);

	if (link < 0)
		return;
	if (bpf_obj_get_info_by_fd(link, &info, &bytes) == 0)
		add_program(meter, bpf_prog_get_fd_by_id(info.prog_id));
	close(link);
}

struct probe_cost meter_read(const struct meter *meter)
{
	struct probe_cost cost = {0};

	for (unsigned int i = 0; i < meter->program_count; i++)
		add_counts(&cost, meter->programs[i]);
	cost.events -= meter->before.events;
	cost.run_ns -= meter->before.run_ns;
	return cost;
}
