/* The XML documents that S3 answers with: an error, or a page of a listing. */
#ifndef RAFTFS_SERVICES_OBJECTD_DOCUMENT_H
#define RAFTFS_SERVICES_OBJECTD_DOCUMENT_H

#include "common/bytes.h"

#define DOCUMENT_NAMES_MAX  1000
#define DOCUMENT_TEXT_BYTES 1025 /* S3's longest name, and its end */
#define DOCUMENT_WORD_BYTES 64

enum document_kind {
	DOCUMENT_OTHER, /* also if it is malformed or exceeds a limit */
	DOCUMENT_ERROR,
	DOCUMENT_LISTING,
};

struct document {
	enum document_kind kind;
	char code[DOCUMENT_WORD_BYTES];	  /* of an error */
	char region[DOCUMENT_WORD_BYTES]; /* the bucket's, if an error tells */
	/* One line of ASCII: an error's message, or the first text of an OTHER
	 * document, such as a proxy's page. It may quote credentials. */
	char message[DOCUMENT_TEXT_BYTES];
	char **names;
	size_t name_count;
	bool is_truncated;
	char token[DOCUMENT_TEXT_BYTES]; /* of the next page */
};

/* *document is all zero, or was parsed before. */
void document_parse(struct document *document, struct bytes text);
/* It is all zero afterwards. */
void document_clear(struct document *document);

/* Copy a server's word if it is fit for a log line; else the word is empty. */
void document_take_word(char word[DOCUMENT_WORD_BYTES], const char *text);

#endif
