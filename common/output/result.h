/* What a command has done, on stdout: as a sentence, or as one JSON object on
 * one line. Both come from the same fields.
 *
 *	result_print("killed", "killed {daemon}", result_text("daemon", name),
 *		     result_int("pid", pid));
 *
 *	killed raftd
 *	{"result":"killed","daemon":"raftd","pid":17}
 *
 * Scripts rely on the kinds and keys. Any thread may print. */
#ifndef RAFTFS_COMMON_OUTPUT_RESULT_H
#define RAFTFS_COMMON_OUTPUT_RESULT_H

#include <stdbool.h>
#include <stdint.h>

struct result_field {
	const char *key;
	enum {
		RESULT_TEXT,
		RESULT_PATH,
		RESULT_INT,
		RESULT_UINT,
		RESULT_BOOL
	} type;
	const char *text;
	uint64_t number;
};

/* A text of NULL is null in JSON, and empty in a sentence. */
struct result_field result_text(const char *key, const char *text);
/* Like result_text(), but on a terminal the path is quoted for the shell. */
struct result_field result_path(const char *key, const char *path);
struct result_field result_int(const char *key, int64_t value);
struct result_field result_uint(const char *key, uint64_t value);
struct result_field result_bool(const char *key, bool value);

/* Switches this process's stdout to JSON. Call it before any thread starts. */
void result_use_json(void);

/* Prints a command's result, as the sentence or as JSON. The arguments are the
 * kind, the sentence, and the fields. Each {key} in the sentence must name a
 * field, so never pass a user's text as the sentence. A newline is added. With
 * a sentence of NULL, the result appears only in JSON mode. */
#define result_print(kind, ...) RESULT_PRINT(kind, __VA_ARGS__, {0})
#define RESULT_PRINT(kind, sentence, ...)                                      \
	result_print_fields(kind, sentence,                                    \
			    (const struct result_field[]){__VA_ARGS__})

/* `fields` ends with a field whose key is NULL. */
void result_print_fields(const char *kind, const char *sentence,
			 const struct result_field *fields);

/* Like printf(), for headings and advice on what to do next. Prints nothing in
 * JSON mode. */
void result_advise(const char *format, ...)
	__attribute__((format(printf, 1, 2)));

#endif
