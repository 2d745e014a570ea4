/* Writes heads, labels and histograms in the text format of Prometheus. */
#include "health/metrics_text.h"

#include <fnmatch.h>
#include <inttypes.h>

#include "common/units.h"

#define PREFIX "raftfs_"
/* 1 us to 17 s. Powers of two are edges of struct latency: counts are exact. */
#define FIRST_EDGE_NS (UINT64_C(1) << 10)
#define LAST_EDGE_NS  (UINT64_C(1) << 34)

static const char *type_of(const char *name)
{
	if (fnmatch("*_total", name, 0) == 0)
		return "counter";
	if (fnmatch("*_duration_seconds", name, 0) == 0)
		return "histogram";
	return "gauge";
}

void metrics_text_head(FILE *out, const char *name, const char *help)
{
	fprintf(out, "# HELP " PREFIX "%s %s\n# TYPE " PREFIX "%s %s\n", name,
		help, name, type_of(name));
}

static void print_quoted(FILE *out, const char *value)
{
	fputc('"', out);
	for (; *value != '\0'; value++) {
		if (*value == '"' || *value == '\\' || *value == '\n')
			fputc('\\', out);
		fputc(*value == '\n' ? 'n' : *value, out);
	}
	fputc('"', out);
}

static void begin_sample(FILE *out, const char *name, const char *suffix,
			 const char *node)
{
	fprintf(out, PREFIX "%s%s{node=", name, suffix);
	print_quoted(out, node);
}

void metrics_text_begin(FILE *out, const char *name, const char *node)
{
	begin_sample(out, name, "", node);
}

void metrics_text_label(FILE *out, const char *key, const char *value)
{
	fprintf(out, ",%s=", key);
	print_quoted(out, value);
}

void metrics_text_histogram(FILE *out, const char *name, const char *node,
			    const struct latency *latency)
{
	for (uint64_t ns = FIRST_EDGE_NS; ns <= LAST_EDGE_NS; ns *= 2) {
		begin_sample(out, name, "_bucket", node);
		fprintf(out, ",le=\"%.11g\"} %" PRIu64 "\n",
			(double)ns / NS_PER_SEC,
			latency_count_below(latency, ns));
	}
	begin_sample(out, name, "_bucket", node);
	fprintf(out, ",le=\"+Inf\"} %" PRIu64 "\n", latency->count);
	begin_sample(out, name, "_sum", node);
	fprintf(out, "} %.9f\n", (double)latency->sum_ns / NS_PER_SEC);
	begin_sample(out, name, "_count", node);
	fprintf(out, "} %" PRIu64 "\n", latency->count);
}
