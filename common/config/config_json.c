/* Walks the schema, and gives each value its type in JSON. */
#include "common/config/config_json.h"

#include <stdlib.h>
#include <string.h>

#include "common/config/config_schema.h"
#include "common/output/json.h"

static void put_option(struct json *json, const struct option *option,
		       const void *base)
{
	char text[OPTION_VALUE_MAX];

	option_format(option, base, text);
	/* No value contains a quote. */
	char *value = text + (text[0] == '"');

	value[strcspn(value, "\"")] = '\0';
	switch (option->kind) {
	case OPTION_U32:
	case OPTION_U64:
	case OPTION_PORT:
	case OPTION_SIZE:
		json_uint(json, option->name, strtoull(value, NULL, 10));
		break;
	case OPTION_I32:
	case OPTION_DURATION:
		json_int(json, option->name, strtoll(value, NULL, 10));
		break;
	case OPTION_DOUBLE:
		json_real(json, option->name, strtod(value, NULL), 9);
		break;
	case OPTION_BOOL:
		json_bool(json, option->name, strcmp(value, "true") == 0);
		break;
	default:
		json_text(json, option->name, value);
	}
}

static void put_options(struct json *json, const char *section,
			const void *base)
{
	for (size_t i = 0; i < config_option_count; i++)
		if (strcmp(config_options[i].section, section) == 0)
			put_option(json, &config_options[i], base);
}

static void put_section(struct json *json, const char *key, const char *section,
			const void *base)
{
	json_open(json, key, '{');
	put_options(json, section, base);
	json_close(json, '}');
}

void config_json_print(const struct config *config, FILE *out)
{
	const char *last = "";
	struct json json;

	json_init(&json, out);
	json_open(&json, NULL, '{');
	put_options(&json, "", config);
	for (size_t i = 0; i < config_option_count; i++) {
		const char *section = config_options[i].section;

		if (strcmp(section, last) != 0 &&
		    !option_section_is_titled(section))
			put_section(&json, section, section, config);
		last = section;
	}
	json_open(&json, CONFIG_NODE_SECTION, '{');
	for (uint32_t i = 0; i < config->node_count; i++)
		put_section(&json, config->nodes[i].name, CONFIG_NODE_SECTION,
			    &config->nodes[i]);
	json_close(&json, '}');
	json_open(&json, CONFIG_CLIENT_SECTION, '{');
	for (uint32_t i = 0; i < config->client_count; i++)
		put_section(&json, config->clients[i].name,
			    CONFIG_CLIENT_SECTION, &config->clients[i]);
	json_close(&json, '}');
	json_close(&json, '}');
}
