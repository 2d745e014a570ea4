/* The XML documents that S3 answers with: an error, or a page of a listing. */
#ifndef RAFTFS_SERVICES_OBJECTD_DOCUMENT_H
#define RAFTFS_SERVICES_OBJECTD_DOCUMENT_H

#include "common/bytes.h"

#define DOCUMENT_NAMES_MAX  1000
#define DOCUMENT_TEXT_BYTES 1025 /* S3's longest name, and a NUL */
#define DOCUMENT_WORD_BYTES 64

enum document_kind {
	DOCUMENT_OTHER, /* also if it is malformed or exceeds a limit */
	DOCUMENT_ERROR,
	DOCUMENT_LISTING,
};

struct document {
	enum document_kind kind;
	char code[DOCUMENT_WORD_BYTES]; /* an error's code */
	/* The bucket's region, if an error names it. */
	char region[DOCUMENT_WORD_BYTES];
	/* One line of ASCII: an error's message, or the first text of an OTHER
	 * document, such as a proxy's page. It may quote credentials. */
	char message[DOCUMENT_TEXT_BYTES];
	char **names;
	size_t name_count;
	bool is_truncated;
	/* continuation token for the next page */
	char token[DOCUMENT_TEXT_BYTES];
};

/* Parses the XML in `text` into *document. *document must be all zero, or hold
 * the result of an earlier call. */
void document_parse(struct document *document, struct bytes text);
/* Frees what the document holds, and sets it to all zero. */
void document_clear(struct document *document);

/* Copies `text`, a word from a server, into `word` if it is safe to put into a
 * log line. Otherwise makes `word` empty. */
void document_take_word(char word[DOCUMENT_WORD_BYTES], const char *text);

#endif
