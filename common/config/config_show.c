/* A configuration as text, and two of them compared. */
#include "common/config/config.h"

#include <stdio.h>
#include <string.h>

#include "common/check.h"
#include "common/config/config_schema.h"
#include "common/units.h"

const struct config_node *config_self(const struct config *config)
{
	CHECK(!config->is_client);
	CHECK(config->self_index < config->node_count);
	return &config->nodes[config->self_index];
}

uint16_t config_metrics_port(const struct config *config)
{
	return config->metrics.port != 0 ? config->metrics.port
					 : config_self(config)->time_port;
}

uint64_t config_log_bytes(const struct config *config)
{
	return config->raft.log_bytes_max != 0 ? config->raft.log_bytes_max
					       : 192 * MIB;
}

double config_bound_growth_ppm(const struct config *config)
{
	return config->time_sync.bound_growth_ppm > 0
		       ? config->time_sync.bound_growth_ppm
		       : config->time_sync.max_rate_ppm;
}

const struct config_node *config_node(const struct config *config, uint32_t id)
{
	for (uint32_t i = 0; i < config->node_count; i++) {
		if (config->nodes[i].id == id)
			return &config->nodes[i];
	}
	return NULL;
}

bool config_key_is_sample(const uint8_t key[CONFIG_KEY_BYTES])
{
	for (int i = 0; i < CONFIG_KEY_BYTES - 1; i++)
		if (key[i] != 0)
			return false;
	return true;
}

const struct config_client *config_client_named(const struct config *config,
						const char *name)
{
	for (uint32_t i = 0; i < config->client_count; i++)
		if (strcmp(config->clients[i].name, name) == 0)
			return &config->clients[i];
	return NULL;
}

const struct config_client *
config_client_by_key(const struct config *config,
		     const uint8_t key[CONFIG_KEY_BYTES])
{
	for (uint32_t i = 0; i < config->client_count; i++)
		if (memcmp(config->clients[i].key, key, CONFIG_KEY_BYTES) == 0)
			return &config->clients[i];
	return NULL;
}

static bool same_value(const struct option *option, const void *a,
		       const void *b)
{
	char x[OPTION_VALUE_MAX];
	char y[OPTION_VALUE_MAX];

	option_format(option, a, x);
	option_format(option, b, y);
	return strcmp(x, y) == 0;
}

const char *config_reload_blocker(const struct config *a,
				  const struct config *b)
{
	static char name[96];

	for (size_t i = 0; i < config_option_count; i++) {
		const struct option *option = &config_options[i];

		if (!(option->flags & (OPTION_FIXED | OPTION_AGREED)) ||
		    strcmp(option->section, CONFIG_NODE_SECTION) == 0 ||
		    same_value(option, a, b))
			continue;
		snprintf(name, sizeof(name), "%s%s%s", option->section,
			 option->section[0] != '\0' ? "." : "", option->name);
		return name;
	}
	/* The sandbox of timesyncd cannot be widened. */
	if (!config_uses_nts(a) && config_uses_nts(b))
		return "time_sync.servers (the first with NTS)";
	return NULL;
}

/* title: of a node or client, or NULL. One of the bases is NULL where a file
 * has no such section. is_shared: the section with that title must agree. */
static void diff_section(const char *section, const char *title, const void *a,
			 const void *b, bool is_shared,
			 const struct config_diff *diff)
{
	char name[96], x[OPTION_VALUE_MAX] = "-", y[OPTION_VALUE_MAX] = "-";

	for (size_t i = 0; i < config_option_count; i++) {
		const struct option *option = &config_options[i];

		if (strcmp(option->section, section) != 0 ||
		    (a != NULL && b != NULL && same_value(option, a, b)))
			continue;
		if (a != NULL)
			option_show(option, a, x);
		if (b != NULL)
			option_show(option, b, y);
		if (title != NULL)
			snprintf(name, sizeof(name), "%s \"%s\".%s", section,
				 title, option->name);
		else
			snprintf(name, sizeof(name), "%s%s%s", section,
				 section[0] != '\0' ? "." : "", option->name);
		diff->option(diff->ctx, name, x, y,
			     title != NULL ? is_shared
					   : option->flags & OPTION_AGREED);
	}
}

static const struct config_node *node_named(const struct config *config,
					    const char *name)
{
	for (uint32_t i = 0; i < config->node_count; i++)
		if (strcmp(config->nodes[i].name, name) == 0)
			return &config->nodes[i];
	return NULL;
}

static void diff_clients(const struct config *a, const struct config *b,
			 const struct config_diff *diff)
{
	for (uint32_t i = 0; i < a->client_count; i++)
		diff_section(CONFIG_CLIENT_SECTION, a->clients[i].name,
			     &a->clients[i],
			     config_client_named(b, a->clients[i].name), true,
			     diff);
	for (uint32_t i = 0; i < b->client_count; i++)
		if (config_client_named(a, b->clients[i].name) == NULL)
			diff_section(CONFIG_CLIENT_SECTION, b->clients[i].name,
				     NULL, &b->clients[i], true, diff);
}

void config_compare(const struct config *a, const struct config *b,
		    const struct config_diff *diff)
{
	/* A node that joins gets the members from the log. */
	const bool are_founders = !a->join && !b->join;

	for (size_t i = 0; i < config_option_count; i++) {
		const char *section = config_options[i].section;

		if (!option_section_is_titled(section) &&
		    (i == 0 ||
		     strcmp(section, config_options[i - 1].section) != 0))
			diff_section(section, NULL, a, b, false, diff);
	}
	for (uint32_t i = 0; i < a->node_count; i++)
		diff_section(CONFIG_NODE_SECTION, a->nodes[i].name,
			     &a->nodes[i], node_named(b, a->nodes[i].name),
			     are_founders, diff);
	for (uint32_t i = 0; i < b->node_count; i++)
		if (node_named(a, b->nodes[i].name) == NULL)
			diff_section(CONFIG_NODE_SECTION, b->nodes[i].name,
				     NULL, &b->nodes[i], are_founders, diff);
	diff_clients(a, b, diff);
}

/* An empty text leaves the option out. */
typedef void formatter(const struct option *option, const void *base,
		       char text[OPTION_VALUE_MAX]);

/* base: a struct config, or with a title that of a node or client. */
static void print_section(const char *section, const char *title,
			  const void *base, formatter *format, FILE *out)
{
	char value[OPTION_VALUE_MAX];
	bool top = section[0] == '\0';

	if (!top)
		fprintf(out, "%s%s%s%s {\n", section,
			title != NULL ? " \"" : "", title != NULL ? title : "",
			title != NULL ? "\"" : "");
	for (size_t i = 0; i < config_option_count; i++) {
		const struct option *option = &config_options[i];

		if (strcmp(option->section, section) != 0)
			continue;
		format(option, base, value);
		if (value[0] == '\0')
			continue;
		fprintf(out, "%s%s = %s\n", top ? "" : "\t", option->name,
			value);
	}
	if (!top)
		fprintf(out, "}\n");
}

static void print_all(const struct config *config, formatter *format,
		      FILE *out_file)
{
	const char *last = NULL;

	for (size_t i = 0; i < config_option_count; i++) {
		const char *section = config_options[i].section;

		if (last != NULL && strcmp(section, last) == 0)
			continue;
		last = section;
		if (!option_section_is_titled(section))
			print_section(section, NULL, config, format, out_file);
		else if (strcmp(section, CONFIG_NODE_SECTION) == 0)
			config_print_members(config->nodes, config->node_count,
					     out_file);
	}
	for (uint32_t i = 0; i < config->client_count; i++)
		print_section(CONFIG_CLIENT_SECTION, config->clients[i].name,
			      &config->clients[i], format, out_file);
}

void config_print(const struct config *config, void *out_file)
{
	print_all(config, option_show, out_file);
}

void config_print_plain(const struct config *config, void *out_file)
{
	print_all(config, option_format, out_file);
}

static void show_if_set(const struct option *option, const void *base,
			char text[OPTION_VALUE_MAX])
{
	const size_t set = option_set_offset(option);

	text[0] = '\0';
	if (set == 0 || *((const bool *)base + set))
		option_show(option, base, text);
}

void config_print_exact(const struct config *config, void *out_file)
{
	print_all(config, show_if_set, out_file);
}

static void show_unless_left_out(const struct option *option, const void *base,
				 char text[OPTION_VALUE_MAX])
{
	text[0] = '\0';
	if (!option_is_left_out(option, base))
		option_show(option, base, text);
}

void config_print_members(const struct config_node *nodes, uint32_t count,
			  void *out_file)
{
	for (uint32_t n = 0; n < count; n++)
		print_section(CONFIG_NODE_SECTION, nodes[n].name, &nodes[n],
			      show_unless_left_out, out_file);
}
