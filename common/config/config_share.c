/* Chooses and prints the options that a joining host takes over. */
#include "common/config/config_share.h"

#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "common/config/config_given.h"
#include "common/config/config_objects.h"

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

/* --- a new configuration on a used host --- */

struct merge {
	struct config_given new, old, conf_d;
	struct config usual;
	enum config_carry carry;
	bool has_other_bucket;
};

static bool is_named(const struct option *option, const char *section,
		     const char *name)
{
	return option == option_find(section, name);
}

static bool names_other_bucket(struct config_objects new,
			       struct config_objects old)
{
	(void)config_objects_settle_prefix(&new);
	(void)config_objects_settle_prefix(&old);
	return new.endpoint[0] != '\0' &&
	       (strcmp(new.bucket, old.bucket) != 0 ||
		strcmp(new.prefix, old.prefix) != 0);
}

static bool describes_bucket(const struct option *option)
{
	return is_named(option, "objects", "endpoint") ||
	       is_named(option, "objects", "bucket") ||
	       is_named(option, "objects", "prefix") ||
	       is_named(option, "objects", "region") ||
	       is_named(option, "objects", "encryption_key");
}

/* The node would be another one, or could not link, with another value. */
static bool is_binding(const struct merge *merge, const struct option *option)
{
	return option->section[0] == '\0' ||
	       is_named(option, "cluster", "id") ||
	       (merge->carry == CONFIG_CARRY_HOST &&
		(option->flags & OPTION_AGREED));
}

static bool is_carried(const struct merge *merge, const struct option *option)
{
	if (is_binding(merge, option) ||
	    (merge->carry == CONFIG_CARRY_ALL &&
	     merge->new.is_set[option - config_options]))
		return false;
	if (is_named(option, "raft", "readers"))
		return merge->carry == CONFIG_CARRY_ALL &&
		       strcmp(merge->old.values.raft.readers, "none") == 0;
	return !merge->has_other_bucket || !describes_bucket(option);
}

/* False: the new file leaves the option out. A binding value that conf.d
 * contradicts is printed, so that loading the result names both places. */
static bool choose_value(const struct merge *merge, size_t index,
			 char value[OPTION_VALUE_MAX])
{
	const struct option *option = &config_options[index];
	const struct config_given *from =
		merge->old.is_set[index] && is_carried(merge, option)
			? &merge->old
			: &merge->new;
	char other[OPTION_VALUE_MAX];

	option_show(option, &from->values, value);
	if (!merge->conf_d.is_set[index])
		return from->is_set[index];
	option_show(option, &merge->conf_d.values, other);
	return is_binding(merge, option) && strcmp(value, other) != 0;
}

static void print_options(const struct merge *merge, FILE *out)
{
	char value[OPTION_VALUE_MAX];
	const char *open = "";

	for (size_t i = 0; i < config_option_count; i++) {
		const struct option *option = &config_options[i];

		if (option_section_is_titled(option->section) ||
		    !choose_value(merge, i, value))
			continue;
		if (strcmp(open, option->section) != 0)
			fprintf(out, "%s%s {\n", open[0] != '\0' ? "}\n" : "",
				option->section);
		open = option->section;
		fprintf(out, "%s%s = %s\n", open[0] != '\0' ? "\t" : "",
			option->name, value);
	}
	if (open[0] != '\0')
		fprintf(out, "}\n");
}

static void print_machines(struct merge *merge, FILE *out)
{
	const struct config *new = &merge->new.values;
	const struct config *from =
		merge->carry == CONFIG_CARRY_ALL ? &merge->old.values : new;

	for (uint32_t i = 0; i < new->node_count; i++)
		print_changed(CONFIG_NODE_SECTION, new->nodes[i].name,
			      &new->nodes[i], &merge->usual, out);
	for (uint32_t i = 0; i < from->client_count; i++) {
		struct config_client client = from->clients[i];

		if (client.address[0] != '\0' && client.time_port == 0)
			client.time_port = CONFIG_TIME_PORT;
		if (!config_client_named(&merge->conf_d.values, client.name))
			print_changed(CONFIG_CLIENT_SECTION, client.name,
				      &client, &merge->usual, out);
	}
}

bool config_share_merge(const char *text, const char *path,
			enum config_carry carry, FILE *out)
{
	struct merge *merge = calloc(1, sizeof(*merge));

	CHECK(merge != NULL);
	merge->carry = carry;
	const bool is_good =
		config_given_read(CONFIG_PART_TEXT, text, &merge->new) &&
		config_given_read(CONFIG_PART_CONF_D, path, &merge->conf_d) &&
		(carry == CONFIG_CARRY_NOTHING ||
		 config_given_read(CONFIG_PART_FILE, path, &merge->old));

	if (is_good) {
		merge->has_other_bucket = names_other_bucket(
			merge->new.values.objects, merge->old.values.objects);
		print_options(merge, out);
		print_machines(merge, out);
	}
	free(merge);
	return is_good;
}

/* --- clients --- */

bool config_share_is_name(const char *text)
{
	return option_is_title(text);
}

void config_share_new_client(struct config_client *client, const char *name)
{
	CHECK(strlen(name) < sizeof(client->name));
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
