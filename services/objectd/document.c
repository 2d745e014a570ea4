/* S3's XML, by Expat. */
#include "services/objectd/document.h"

#include <ctype.h>
#include <expat.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#define DEPTH_MAX 16

struct reading {
	XML_Parser parser;
	struct document *document;
	unsigned int depth;
	bool is_in_contents;
	bool tells_truncation;
	char text[DOCUMENT_TEXT_BYTES];
	size_t text_bytes; /* sizeof(text): too long */
};

void document_take_word(char word[DOCUMENT_WORD_BYTES], const char *text)
{
	size_t length = 0;

	while (isalnum((uint8_t)text[length]) || text[length] == '-')
		length++;
	if (text[length] != '\0' || length >= DOCUMENT_WORD_BYTES)
		length = 0;
	memcpy(word, text, length);
	word[length] = '\0';
}

/* A message that does not fit loses its last word whole, which may be a part of
 * a secret. */
static void take_message(struct document *document, struct bytes text)
{
	char *message = document->message;
	size_t length = 0, at = 0;

	for (; at < text.bytes && length < DOCUMENT_TEXT_BYTES - 1; at++)
		if (text.data[at] > ' ')
			message[length++] =
				(char)(text.data[at] <= '~' ? text.data[at]
							    : '?');
		else if (length > 0 && message[length - 1] != ' ')
			message[length++] = ' ';
	while (at < text.bytes && length > 0 && message[length - 1] != ' ')
		length--;
	message[length - (length > 0 && message[length - 1] == ' ')] = '\0';
}

/* In HTML, that is the title. */
static void take_first_text(struct document *document, struct bytes page)
{
	size_t at = 0;

	while (at < page.bytes && document->message[0] == '\0') {
		const size_t start = at;

		while (at < page.bytes && page.data[at] != '<')
			at++;
		take_message(document,
			     (struct bytes){page.data + start, at - start});
		while (at < page.bytes && page.data[at++] != '>')
			continue;
	}
}

static void on_start(void *ctx, const char *name, const char **attributes)
{
	struct reading *reading = ctx;

	(void)attributes;
	reading->text_bytes = 0;
	if (++reading->depth > DEPTH_MAX)
		XML_StopParser(reading->parser, XML_FALSE);
	else if (reading->depth == 2)
		reading->is_in_contents = strcmp(name, "Contents") == 0;
	else if (reading->depth == 1 && strcmp(name, "Error") == 0)
		reading->document->kind = DOCUMENT_ERROR;
	else if (reading->depth == 1 && strcmp(name, "ListBucketResult") == 0)
		reading->document->kind = DOCUMENT_LISTING;
}

static void on_text(void *ctx, const char *text, int length)
{
	struct reading *reading = ctx;

	if (reading->text_bytes + (size_t)length >= sizeof(reading->text)) {
		reading->text_bytes = sizeof(reading->text);
		return;
	}
	memcpy(reading->text + reading->text_bytes, text, (size_t)length);
	reading->text_bytes += (size_t)length;
}

static bool add_name(struct document *document, const char *name)
{
	if (document->names == NULL)
		document->names = calloc(DOCUMENT_NAMES_MAX, sizeof(char *));
	if (document->names == NULL || name[0] == '\0' ||
	    document->name_count == DOCUMENT_NAMES_MAX)
		return false;
	document->names[document->name_count] = strdup(name);
	return document->names[document->name_count++] != NULL;
}

static void take_field(struct reading *reading, const char *name)
{
	struct document *document = reading->document;
	const char *text = reading->text;

	if (strcmp(name, "Code") == 0) {
		document_take_word(document->code, text);
	} else if (strcmp(name, "Message") == 0) {
		take_message(document, (struct bytes){(const uint8_t *)text,
						      strlen(text)});
	} else if (strcmp(name, "Region") == 0) {
		document_take_word(document->region, text);
	} else if (strcmp(name, "NextContinuationToken") == 0) {
		memcpy(document->token, text, strlen(text) + 1);
	} else if (strcmp(name, "IsTruncated") == 0) {
		document->is_truncated = strcmp(text, "true") == 0;
		reading->tells_truncation =
			document->is_truncated || strcmp(text, "false") == 0;
	}
}

static void on_end(void *ctx, const char *name)
{
	struct reading *reading = ctx;

	/* A text that is too long counts as empty. */
	reading->text[reading->text_bytes % sizeof(reading->text)] = '\0';
	if (reading->depth == 2)
		take_field(reading, name);
	else if (reading->depth == 3 && reading->is_in_contents &&
		 strcmp(name, "Key") == 0 &&
		 !add_name(reading->document, reading->text))
		XML_StopParser(reading->parser, XML_FALSE);
	reading->depth--;
	reading->text_bytes = 0;
}

/* S3 has no document type, and entities could make a small answer large. */
static void on_doctype(void *ctx, const char *name, const char *system_id,
		       const char *public_id, int has_subset)
{
	const struct reading *reading = ctx;

	(void)name;
	(void)system_id;
	(void)public_id;
	(void)has_subset;
	XML_StopParser(reading->parser, XML_FALSE);
}

void document_parse(struct document *document, struct bytes text)
{
	struct reading reading = {.document = document};

	document_clear(document);
	/* S3 may send blanks to keep a connection alive. */
	while (text.bytes > 0 && isspace(text.data[0]))
		text = (struct bytes){text.data + 1, text.bytes - 1};
	if (text.bytes == 0 || text.bytes > INT_MAX ||
	    (reading.parser = XML_ParserCreate(NULL)) == NULL)
		return;
	XML_SetUserData(reading.parser, &reading);
	XML_SetElementHandler(reading.parser, on_start, on_end);
	XML_SetCharacterDataHandler(reading.parser, on_text);
	XML_SetStartDoctypeDeclHandler(reading.parser, on_doctype);
	if (XML_Parse(reading.parser, (const char *)text.data, (int)text.bytes,
		      XML_TRUE) != XML_STATUS_OK ||
	    document->kind == DOCUMENT_OTHER ||
	    (document->kind == DOCUMENT_LISTING && !reading.tells_truncation)) {
		document_clear(document);
		take_first_text(document, text);
	}
	XML_ParserFree(reading.parser);
}

void document_clear(struct document *document)
{
	for (size_t i = 0; i < document->name_count; i++)
		free(document->names[i]);
	free(document->names);
	memset(document, 0, sizeof(*document));
}
