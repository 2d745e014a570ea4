/* One pass over the text: tokens, and what may follow what.
 *
 * A fault of form ends it, for the rest would be guesswork; after a wrong name
 * it goes on. */
#include "common/config/config_text.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "common/check.h"
#include "common/units.h"

#define REASON_BYTES (CONFIG_PATH_MAX + OPTION_REASON_MAX)

/* -- faults -------------------------------------------------------------- */

int config_source_add(struct config_source *source, const char *path)
{
	if (source->file_count == CONFIG_FILES_MAX) {
		config_fault(source, (struct config_place){0}, "conf.d",
			     "more than %d files", CONFIG_FILES_MAX - 1);
		return -1;
	}
	snprintf(source->files[source->file_count], CONFIG_PATH_MAX, "%s",
		 path);
	return source->file_count++;
}

static void tell(struct config_source *source, struct config_place place,
		 const char *where, const char *reason,
		 void (*line)(void *ctx, const char *text))
{
	char text[CONFIG_PATH_MAX + REASON_BYTES + 160];
	char number[16] = "";

	if (place.line > 0)
		snprintf(number, sizeof(number), "%d:", place.line);
	snprintf(text, sizeof(text), "%s:%s %s%s%s", source->files[place.file],
		 number, where, where[0] != '\0' ? ": " : "", reason);
	if (line != NULL)
		line(source->errors->ctx, text);
}

void config_fault(struct config_source *source, struct config_place place,
		  const char *where, const char *format, ...)
{
	char reason[REASON_BYTES];
	va_list args;

	va_start(args, format);
	vsnprintf(reason, sizeof(reason), format, args);
	va_end(args);
	source->bad = true;
	tell(source, place, where, reason,
	     source->errors != NULL ? source->errors->line : NULL);
}

static struct config_section *find_section(struct config_section *sections,
					   int count, const char *name)
{
	for (int i = 0; i < count; i++)
		if (strcmp(sections[i].name, name) == 0)
			return &sections[i];
	return NULL;
}

struct config_titled *config_source_titled(struct config_source *source,
					   const char *section)
{
	if (!option_section_is_titled(section))
		return NULL;
	return strcmp(section, CONFIG_NODE_SECTION) == 0 ? &source->nodes
							 : &source->clients;
}

int config_titled_find(const struct config_titled *titled, const char *title)
{
	for (int i = 0; i < titled->count; i++)
		if (strcmp(titled->list[i].name, title) == 0)
			return i;
	return -1;
}

struct config_place *config_source_option(struct config_source *source,
					  const struct option *option,
					  int instance)
{
	size_t index = (size_t)(option - config_options);

	CHECK(index < CONFIG_OPTIONS_MAX && instance < CONFIG_CLIENTS_MAX);
	return &source->set[instance < 0 ? 0 : instance][index];
}

/* "raft.lease", "self", or: node "n1".key */
static void tell_option(struct config_source *source,
			const struct option *option, int instance,
			const char *format, va_list args,
			void (*line)(void *ctx, const char *text))
{
	struct config_place place =
		*config_source_option(source, option, instance);
	const struct config_section *section =
		instance >= 0
			? &config_source_titled(source, option->section)
				   ->list[instance]
			: find_section(source->sections, source->section_count,
				       option->section);
	char reason[REASON_BYTES];
	char label[128];

	vsnprintf(reason, sizeof(reason), format, args);
	if (place.line == 0)
		place = section != NULL ? section->place
					: (struct config_place){0, 1};
	if (instance >= 0)
		snprintf(label, sizeof(label), "%s \"%s\".%s", option->section,
			 section->name, option->name);
	else
		snprintf(label, sizeof(label), "%s%s%s", option->section,
			 option->section[0] != '\0' ? "." : "", option->name);
	tell(source, place, label, reason, line);
}

void config_option_fault(struct config_source *source,
			 const struct option *option, int instance,
			 const char *format, ...)
{
	va_list args;

	va_start(args, format);
	source->bad = true;
	tell_option(source, option, instance, format, args,
		    source->errors != NULL ? source->errors->line : NULL);
	va_end(args);
}

void config_option_warning(struct config_source *source,
			   const struct option *option, int instance,
			   const char *format, ...)
{
	va_list args;

	va_start(args, format);
	tell_option(source, option, instance, format, args,
		    source->errors != NULL ? source->errors->warning : NULL);
	va_end(args);
}

/* -- tokens -------------------------------------------------------------- */

enum token_kind {
	TOKEN_END,
	TOKEN_WORD,
	TOKEN_QUOTED,
	TOKEN_EQUALS,
	TOKEN_OPEN,
	TOKEN_CLOSE,
	TOKEN_BAD, /* already told */
};

struct token {
	enum token_kind kind;
	int line;
	char *start; /* of a word, or behind the opening quote */
	size_t length;
	char text[CONFIG_NAME_MAX + 32]; /* the beginning, for messages */
};

struct reader {
	struct config_source *source;
	struct config_place place;
	char *at;
	char section[CONFIG_NAME_MAX]; /* "" at top level */
	int opened;		       /* its line */
	bool skip;		       /* it is unknown: check its form only */
};

/* Characters that programs put in place of others, in UTF-8. */
static const struct substitute {
	const char *bytes;
	char meant; /* ' ', '"' or '\'' */
} substitutes[] = {
	{"\xc2\xa0", ' '},	{"\xe2\x80\xaf", ' '},	{"\xe3\x80\x80", ' '},
	{"\xe2\x80\x9c", '"'},	{"\xe2\x80\x9d", '"'},	{"\xe2\x80\x9e", '"'},
	{"\xc2\xab", '"'},	{"\xc2\xbb", '"'},	{"\xe2\x80\x98", '\''},
	{"\xe2\x80\x99", '\''}, {"\xe2\x80\x9a", '\''},
};

static const struct substitute *find_substitute(const char *at)
{
	for (size_t i = 0; i < sizeof(substitutes) / sizeof(*substitutes); i++)
		if (strncmp(at, substitutes[i].bytes,
			    strlen(substitutes[i].bytes)) == 0)
			return &substitutes[i];
	return NULL;
}

/* Put what was meant there, and spaces before or after it for the other bytes.
 */
static void replace(char *at, const struct substitute *with, bool before)
{
	size_t length = strlen(with->bytes);

	memset(at, ' ', length);
	at[before ? length - 1 : 0] = with->meant;
}

static __attribute__((format(printf, 2, 3))) enum token_kind
syntax(struct reader *r, const char *format, ...)
{
	char reason[OPTION_REASON_MAX];
	va_list args;

	va_start(args, format);
	vsnprintf(reason, sizeof(reason), format, args);
	va_end(args);
	config_fault(r->source, r->place,
		     r->section[0] != '\0' ? r->section : "syntax", "%s",
		     reason);
	return TOKEN_BAD;
}

/* libconfuse counts too many lines for each comment, so it sees none. */
static void erase_comment(struct reader *r, const char *end)
{
	for (; r->at < end; r->at++) {
		if (*r->at == '\n')
			r->place.line++;
		else
			*r->at = ' ';
	}
}

/* Past blanks and comments; false when a comment never ends. */
static bool skip_blanks(struct reader *r)
{
	for (;; r->at++) {
		const struct substitute *blank = find_substitute(r->at);

		if (*r->at == '#' || (r->at[0] == '/' && r->at[1] == '/')) {
			erase_comment(r, r->at + strcspn(r->at, "\n"));
		} else if (r->at[0] == '/' && r->at[1] == '*') {
			char *end = strstr(r->at + 2, "*/");

			if (end == NULL) {
				syntax(r, "comment is never closed");
				return false;
			}
			erase_comment(r, end + 2);
			r->at--; /* its last blank */
		} else if (blank != NULL && blank->meant == ' ') {
			replace(r->at, blank, false);
		}
		if (*r->at == '\n')
			r->place.line++;
		else if (*r->at != ' ' && *r->at != '\t')
			return true;
	}
}

/* The closing quote: the same sign, or a typographic one that stands for it. */
static char *closing_quote(char *at, char quote, const struct substitute *open)
{
	for (; *at != '\0' && *at != '\n'; at++) {
		const struct substitute *other = find_substitute(at);

		if (*at == quote)
			return at;
		if (open != NULL && other != NULL && other->meant == quote) {
			replace(at, other, false);
			return at;
		}
	}
	return NULL;
}

static enum token_kind quoted(struct reader *r, struct token *token)
{
	const struct substitute *open = find_substitute(r->at);
	char *end;

	if (open != NULL) {
		replace(r->at, open, true);
		r->at += strlen(open->bytes) - 1;
	}
	end = closing_quote(r->at + 1, *r->at, open);
	if (end == NULL)
		return syntax(r, "quote is never closed on its line");
	token->start = r->at + 1;
	token->length = (size_t)(end - token->start);
	r->at = end + 1;
	if (memchr(token->start, '\\', token->length) != NULL)
		return syntax(r, "backslashes are not allowed in quotes");
	if (memmem(token->start, token->length, "${", 2) != NULL)
		return syntax(r, "${...} is not supported");
	return TOKEN_QUOTED;
}

/* Bytes beyond ASCII are letters. */
static bool is_word_byte(const char *at)
{
	return isalnum((unsigned char)*at) || (*at & 0x80) != 0 ||
	       (*at != '\0' && strchr("_.:-", *at) != NULL) ||
	       (*at == '/' && at[1] != '/' && at[1] != '*');
}

static enum token_kind word(struct reader *r, struct token *token)
{
	token->start = r->at;
	while (is_word_byte(r->at) && find_substitute(r->at) == NULL)
		r->at++;
	token->length = (size_t)(r->at - token->start);
	if (*r->at == '\0' || strchr(" \t\n#={}/", *r->at) != NULL ||
	    find_substitute(r->at) != NULL)
		return TOKEN_WORD;
	if (*r->at == '(')
		return syntax(r, "include() is not supported: put files into "
				 "conf.d beside this one");
	if (*r->at == ';' || *r->at == ',')
		return syntax(r, "no '%c' here: one option per line is enough",
			      *r->at);
	if (isprint((unsigned char)*r->at))
		return syntax(r, "'%c': quote values with such characters",
			      *r->at);
	return syntax(r, "control character 0x%02x", *r->at);
}

static enum token_kind next(struct reader *r, struct token *token)
{
	static const char signs[] = "={}";
	const struct substitute *quote;
	const char *sign;

	*token = (struct token){.kind = TOKEN_BAD};
	if (!skip_blanks(r))
		return TOKEN_BAD;
	token->line = r->place.line;
	sign = strchr(signs, *r->at);
	quote = find_substitute(r->at);
	if (*r->at == '\0') {
		token->kind = TOKEN_END;
	} else if (sign != NULL) {
		token->kind = TOKEN_EQUALS + (enum token_kind)(sign - signs);
		r->at++;
	} else if (*r->at == '"' || *r->at == '\'' || quote != NULL) {
		token->kind = quoted(r, token);
	} else {
		token->kind = word(r, token);
	}
	snprintf(token->text, sizeof(token->text), "%.*s", (int)token->length,
		 token->start != NULL ? token->start : "");
	return token->kind;
}

/* The token after this place, unread and without complaints. */
static struct token peek(struct reader ahead, char **end)
{
	static struct config_source nobody; /* large */
	struct token token;

	ahead.source = &nobody;
	next(&ahead, &token);
	*end = ahead.at;
	return token;
}

/* "250 ms": the unit moves to its number. */
static void join_unit(struct reader *r, const struct token *number)
{
	char *end, both[32];
	struct token unit = peek(*r, &end);
	int64_t ns;
	uint64_t bytes;

	if (number->kind != TOKEN_WORD || unit.kind != TOKEN_WORD ||
	    unit.line != number->line ||
	    !isdigit((unsigned char)number->start[0]) ||
	    isdigit((unsigned char)unit.start[0]) ||
	    snprintf(both, sizeof(both), "%s%s", number->text, unit.text) >=
		    (int)sizeof(both) ||
	    (units_parse_duration(both, &ns) == RFS_ERR_INVALID &&
	     units_parse_size(both, &bytes) == RFS_ERR_INVALID))
		return;
	memset(unit.start, ' ', unit.length);
	memcpy(number->start + number->length, unit.text, unit.length);
	r->at = end;
}

/* -- names --------------------------------------------------------------- */

/* "; is it \"lease\"?" or nothing. */
static const char *hint(const char *near, char text[CONFIG_NAME_MAX + 16])
{
	text[0] = '\0';
	if (near != NULL)
		snprintf(text, CONFIG_NAME_MAX + 16, "; is it \"%s\"?", near);
	return text;
}

static void check_option(struct reader *r, struct config_place place,
			 const char *within, const char *name)
{
	const char *near = option_nearest(within, name, false);
	char text[CONFIG_NAME_MAX + 16];

	if (option_find(within, name) != NULL)
		return;
	for (size_t i = 0; near == NULL && i < config_option_count; i++) {
		const char *section = config_options[i].section;

		if (strcmp(config_options[i].name, name) != 0)
			continue;
		config_fault(r->source, place, name,
			     "belongs in %s%s, not here",
			     section[0] != '\0' ? "section " : "no section",
			     section);
		return;
	}
	config_fault(r->source, place, within[0] != '\0' ? within : name,
		     "unknown option \"%s\"%s", name, hint(near, text));
}

/* "reserve" in its section, or "storage.reserve" outside of all. */
static void check_name(struct reader *r, const struct token *name)
{
	const struct config_place place = {r->place.file, name->line};
	const size_t dot = strcspn(name->text, ".");
	char section[sizeof(name->text)] = "", text[CONFIG_NAME_MAX + 16];

	memcpy(section, name->text, dot);
	if (dot == 0 || name->text[dot] == '\0')
		check_option(r, place, r->section, name->text);
	else if (r->section[0] != '\0')
		config_fault(r->source, place, name->text,
			     "a name with a dot belongs outside of sections");
	else if (!option_section_exists(section))
		config_fault(r->source, place, section, "unknown section%s",
			     hint(option_nearest("", section, true), text));
	else if (option_section_is_titled(section))
		config_fault(r->source, place, name->text,
			     "needs its section: %s \"NAME\" { ... }", section);
	else
		check_option(r, place, section, name->text + dot + 1);
}

/* The fault in a section's title; NULL: none. */
static const char *title_fault(const struct config_titled *titled,
			       const char *section, const struct token *title)
{
	const bool node = strcmp(section, CONFIG_NODE_SECTION) == 0;
	const int max = node ? CONFIG_NODES_MAX : CONFIG_CLIENTS_MAX;
	static char reason[96];

	if (titled == NULL)
		return title->length > 0 ? "takes no title" : NULL;
	if (title->length == 0)
		return node ? "needs a name: node \"n1\" { ... }"
			    : "needs a name: client \"c1\" { ... }";
	if (title->length >= CONFIG_NAME_MAX || !option_is_title(title->text))
		snprintf(reason, sizeof(reason),
			 "a name is at most %d letters, digits, '.', '_' and "
			 "'-'",
			 CONFIG_NAME_MAX - 1);
	else if (titled->count == max)
		snprintf(reason, sizeof(reason), "more than %d %ss", max,
			 section);
	else
		return NULL;
	return reason;
}

static void add_titled(struct reader *r, struct config_titled *titled,
		       const char *name)
{
	struct config_source *source = r->source;
	int known = config_titled_find(titled, name);
	struct config_section *added = &titled->list[titled->count];

	if (known >= 0) {
		const struct config_place *before = &titled->list[known].place;

		config_fault(source, r->place, r->section,
			     "\"%s\" already described at %s:%d", name,
			     source->files[before->file], before->line);
		r->skip = true;
		return;
	}
	titled->count++;
	snprintf(added->name, CONFIG_NAME_MAX, "%.31s", name);
	added->place = r->place;
}

/* Another file may open an untitled section again, but not the same file:
 * libconfuse would forget the first without a word. */
static void add_section(struct reader *r, const char *name)
{
	struct config_source *source = r->source;
	struct config_section *section =
		find_section(source->sections, source->section_count, name);

	if (section != NULL && section->place.file == r->place.file)
		config_fault(source, r->place, name,
			     "section already opened at line %d",
			     section->place.line);
	if (section == NULL) {
		CHECK(source->section_count < CONFIG_SECTIONS_MAX);
		section = &source->sections[source->section_count++];
		snprintf(section->name, CONFIG_NAME_MAX, "%.31s", name);
	}
	section->place = r->place;
}

static void open_section(struct reader *r, const struct token *name,
			 const struct token *title)
{
	struct config_titled *titled =
		config_source_titled(r->source, name->text);
	const char *fault = title_fault(titled, name->text, title);
	char text[CONFIG_NAME_MAX + 16];

	snprintf(r->section, sizeof(r->section), "%.31s", name->text);
	r->opened = r->place.line;
	r->skip = fault != NULL || !option_section_exists(name->text);
	if (!option_section_exists(name->text))
		config_fault(r->source, r->place, name->text,
			     "unknown section%s",
			     hint(option_nearest("", name->text, true), text));
	else if (fault != NULL)
		config_fault(r->source, r->place, name->text, "%s", fault);
	else if (titled != NULL)
		add_titled(r, titled, title->text);
	else
		add_section(r, name->text);
}

/* -- what may follow what ------------------------------------------------ */

/* name = value; false: no use to go on. */
static bool read_value(struct reader *r, const struct token *name)
{
	int line = r->place.line;
	struct token value, after;
	char *end;

	if (!r->skip)
		check_name(r, name);
	if (next(r, &value) == TOKEN_BAD)
		return false;
	after = peek(*r, &end);
	/* A word of the next line that begins something is no value. */
	if ((value.kind == TOKEN_WORD || value.kind == TOKEN_QUOTED) &&
	    (value.line == line ||
	     (after.kind != TOKEN_EQUALS && after.kind != TOKEN_OPEN))) {
		join_unit(r, &value);
		return true;
	}
	r->place.line = line;
	config_fault(r->source, r->place, name->text,
		     "a value must follow '='");
	return false;
}

/* An option or a section; both begin with a name. */
static bool read_item(struct reader *r, const struct token *name)
{
	struct token title = {.kind = TOKEN_END};
	struct token sign;

	next(r, &sign);
	if (sign.kind == TOKEN_EQUALS)
		return read_value(r, name);
	if (r->section[0] != '\0') {
		r->place.line = name->line;
		if (sign.kind != TOKEN_BAD)
			syntax(r, option_section_exists(name->text)
					  ? "a section inside a section: is a "
					    "'}' missing above?"
					  : "expected: option = value");
		return false;
	}
	if (sign.kind == TOKEN_WORD || sign.kind == TOKEN_QUOTED) {
		title = sign;
		next(r, &sign);
	}
	if (sign.kind == TOKEN_OPEN) {
		open_section(r, name, &title);
		return true;
	}
	if (sign.kind != TOKEN_BAD)
		config_fault(r->source, r->place, name->text,
			     "expected: option = value, or section { ... }");
	return false;
}

void config_text_check(struct config_source *source, int file, char *text)
{
	struct reader r = {.source = source, .place = {file, 1}, .at = text};
	bool has_newlines = strchr(text, '\n') != NULL;
	struct token token;

	if (strncmp(text, "\xef\xbb\xbf", 3) == 0) /* byte-order mark */
		memset(text, ' ', 3);
	for (char *at = text; (at = strchr(at, '\r')) != NULL;)
		*at = has_newlines ? ' ' : '\n';
	for (;;) {
		switch (next(&r, &token)) {
		case TOKEN_WORD:
			if (!read_item(&r, &token))
				return;
			break;
		case TOKEN_CLOSE:
			if (r.section[0] == '\0') {
				syntax(&r, "'}' closes nothing");
				return;
			}
			r.section[0] = '\0';
			r.skip = false;
			break;
		case TOKEN_END:
			r.place.line = r.opened;
			if (r.section[0] != '\0')
				syntax(&r, "section is never closed");
			return;
		case TOKEN_BAD:
			return;
		default:
			syntax(&r, r.section[0] != '\0'
					   ? "expected: option = value"
					   : "expected: option = value, or "
					     "section { ... }");
			return;
		}
	}
}
