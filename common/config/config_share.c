/* Chooses and prints the options that a joining host takes over. */
#include "common/config/config_share.h"

#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "common/config/config_schema.h"

/* objects.encryption_key does travel: a node that lacks the file must fail, and
 * not store plain text. So does time_sync.refclocks, which may be the only
 * reference. */
static bool is_about_this_host(const struct option *option)
{
	static const char *const names[] = {
		"site",	       "nts_ca",      "serve_ntp",
		"serve_local", "max_change",  "discipline_system_clock",
		"vmclock",     "clockbound",  "clockbound_version",
		"ca",	       "credentials", "step_threshold",
		"step_limit"};

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		if (strcmp(option->name, names[i]) == 0)
			return true;
	return false;
}

static void set_defaults(const char *section, void *base)
{
	char reason[OPTION_REASON_MAX];

	for (size_t i = 0; i < config_option_count; i++) {
		const struct option *option = &config_options[i];

		if (strcmp(option->section, section) == 0 && option->fallback)
			CHECK(option_parse(option, option->fallback, base,
					   reason));
	}
}

static bool is_set(const struct option *option, const void *base)
{
	const size_t offset = option_set_offset(option);

	return offset != 0 && *((const bool *)base + offset);
}

/* `usual` has room for any section. A section of defaults is left out. */
static void print_changed(const char *section, const char *title,
			  const void *base, struct config *usual, FILE *out)
{
	char value[OPTION_VALUE_MAX], fallback[OPTION_VALUE_MAX];
	bool is_open = false;

	memset(usual, 0, sizeof(*usual));
	set_defaults(section, usual);
	for (size_t i = 0; i < config_option_count; i++) {
		const struct option *option = &config_options[i];

		if (strcmp(option->section, section) != 0 ||
		    is_about_this_host(option))
			continue;
		option_show(option, base, value);
		option_show(option, usual, fallback);
		if (strcmp(value, fallback) == 0 && !is_set(option, base) &&
		    !(option->flags & OPTION_REQUIRED))
			continue;
		if (!is_open && title != NULL)
			fprintf(out, "%s \"%s\" {\n", section, title);
		else if (!is_open)
			fprintf(out, "%s {\n", section);
		is_open = true;
		fprintf(out, "\t%s = %s\n", option->name, value);
	}
	if (is_open)
		fprintf(out, "}\n");
}

void config_share_print(const struct config *config, FILE *out)
{
	static const char *const sections[] = {"cluster", "time_sync", "raft",
					       "storage", "objects"};
	struct config *usual = malloc(sizeof(*usual));

	CHECK(usual != NULL);
	for (size_t i = 0; i < sizeof(sections) / sizeof(sections[0]); i++)
		print_changed(sections[i], NULL, config, usual, out);
	for (uint32_t i = 0; i < config->node_count; i++)
		print_changed(CONFIG_NODE_SECTION, config->nodes[i].name,
			      &config->nodes[i], usual, out);
	for (uint32_t i = 0; i < config->client_count; i++)
		print_changed(CONFIG_CLIENT_SECTION, config->clients[i].name,
			      &config->clients[i], usual, out);
	free(usual);
}

void config_share_print_section(const struct config *config,
				const char *section, FILE *out)
{
	struct config *usual = malloc(sizeof(*usual));

	CHECK(usual != NULL);
	print_changed(section, NULL, config, usual, out);
	free(usual);
}

bool config_share_is_name(const char *text)
{
	return option_is_title(text);
}

void config_share_new_client(struct config_client *client, const char *name)
{
	memset(client, 0, sizeof(*client));
	set_defaults(CONFIG_CLIENT_SECTION, client);
	strcpy(client->name, name);
}

const char *config_share_set(struct config_client *client, const char *option,
			     const char *text)
{
	static char reason[OPTION_REASON_MAX];

	return option_parse(option_find(CONFIG_CLIENT_SECTION, option), text,
			    client, reason)
		       ? NULL
		       : reason;
}

void config_share_get(const struct config_client *client, const char *option,
		      char text[CONFIG_SHARE_VALUE_BYTES])
{
	char value[OPTION_VALUE_MAX];

	option_format(option_find(CONFIG_CLIENT_SECTION, option), client,
		      value);
	const char *bare = value + (value[0] == '"');

	snprintf(text, CONFIG_SHARE_VALUE_BYTES, "%.*s",
		 (int)strcspn(bare, "\""), bare);
}
