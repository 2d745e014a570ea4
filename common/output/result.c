/* Prints a command's result as a sentence or as JSON. */
#include "common/output/result.h"

#include <inttypes.h>
#include <stdarg.h>
#include <string.h>

#include "common/check.h"
#include "common/output/json.h"
#include "common/output/quote.h"

static bool uses_json;

void result_use_json(void)
{
	uses_json = true;
}

struct result_field result_text(const char *key, const char *text)
{
	return (struct result_field){key, RESULT_TEXT, text, 0};
}

struct result_field result_path(const char *key, const char *path)
{
	return (struct result_field){key, RESULT_PATH, path, 0};
}

struct result_field result_int(const char *key, int64_t value)
{
	return (struct result_field){key, RESULT_INT, NULL, (uint64_t)value};
}

struct result_field result_uint(const char *key, uint64_t value)
{
	return (struct result_field){key, RESULT_UINT, NULL, value};
}

struct result_field result_bool(const char *key, bool value)
{
	return (struct result_field){key, RESULT_BOOL, NULL, value};
}

static void print_object(const char *kind, const struct result_field *field)
{
	struct json json;

	json_init(&json, stdout);
	json_open(&json, NULL, '{');
	json_text(&json, "result", kind);
	for (; field->key != NULL; field++) {
		if (field->type == RESULT_INT)
			json_int(&json, field->key, (int64_t)field->number);
		else if (field->type == RESULT_UINT)
			json_uint(&json, field->key, field->number);
		else if (field->type == RESULT_BOOL)
			json_bool(&json, field->key, field->number != 0);
		else
			json_text(&json, field->key, field->text);
	}
	json_close(&json, '}');
}

static void print_value(const struct result_field *field)
{
	if (field->type == RESULT_INT)
		printf("%" PRId64, (int64_t)field->number);
	else if (field->type == RESULT_UINT)
		printf("%" PRIu64, field->number);
	else if (field->type == RESULT_BOOL)
		fputs(field->number != 0 ? "yes" : "no", stdout);
	else if (field->text != NULL && field->type == RESULT_PATH)
		quote_print(stdout, field->text);
	else if (field->text != NULL)
		quote_print_text(stdout, field->text);
}

static const struct result_field *find_field(const struct result_field *field,
					     const char *key, size_t length)
{
	for (;; field++) {
		CHECK(field->key != NULL);
		if (strlen(field->key) == length &&
		    memcmp(field->key, key, length) == 0)
			return field;
	}
}

static void print_sentence(const char *rest, const struct result_field *fields)
{
	const char *open;

	while ((open = strchr(rest, '{')) != NULL) {
		const char *key = open + 1, *close = strchr(key, '}');

		CHECK(close != NULL);
		fwrite(rest, 1, (size_t)(open - rest), stdout);
		print_value(find_field(fields, key, (size_t)(close - key)));
		rest = close + 1;
	}
	puts(rest);
}

void result_print_fields(const char *kind, const char *sentence,
			 const struct result_field *fields)
{
	flockfile(stdout);
	if (uses_json)
		print_object(kind, fields);
	else if (sentence != NULL)
		print_sentence(sentence, fields);
	funlockfile(stdout);
}

void result_advise(const char *format, ...)
{
	va_list args;

	if (uses_json)
		return;
	va_start(args, format);
	vprintf(format, args);
	va_end(args);
}
