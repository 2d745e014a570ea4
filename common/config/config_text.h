/* Checks and prepares the text of raftfs.conf before libconfuse parses it.
 *
 * libconfuse accepts some files that are wrong (a section that is never closed,
 * an unknown character), and its errors do not say enough. So the form is
 * checked first, and every fault names its line. The text is also rewritten so
 * that libconfuse understands it, because the original may have a byte-order
 * mark, no-break spaces, typographic quotes, and a space between a number and
 * its unit.
 *
 *	file    = { [ name "." ] option | section }
 *	section = name [ title ] "{" { option } "}"
 *	option  = name "=" value
 *	value   = word | number unit | "..." | '...'	(on one line)
 *	comments: # ..., // ..., / * ... * /
 */
#ifndef RAFTFS_COMMON_CONFIG_CONFIG_TEXT_H
#define RAFTFS_COMMON_CONFIG_CONFIG_TEXT_H

#include "common/config/config_schema.h"

#define CONFIG_FILES_MAX    64
#define CONFIG_OPTIONS_MAX  120
#define CONFIG_SECTIONS_MAX 16

struct config_place {
	int file; /* index into config_source.files */
	/* The line number; 0 for the file as a whole, or for an option that is
	 * not set. */
	int line;
};

struct config_section {
	/* The section's name, or its title if it has one. */
	char name[CONFIG_NAME_MAX];
	/* Where the section is; its last occurrence if there are several. */
	struct config_place place;
};

/* All node sections, or all client sections. These have a title, as in node
 * "n1" { ... }. */
struct config_titled {
	struct config_section list[CONFIG_CLIENTS_MAX];
	int count;
};

/* All files of one configuration, and where each section and option is in
 * them. */
struct config_source {
	const struct config_errors *errors;
	bool bad; /* an error was reported through `errors` */

	char files[CONFIG_FILES_MAX][CONFIG_PATH_MAX];
	int file_count;
	struct config_titled nodes;
	struct config_titled clients;
	/* The sections without a title. */
	struct config_section sections[CONFIG_SECTIONS_MAX];
	int section_count;
	/* File and line at which each option was set. The first index selects
	 * the node or client section, and the second the option in
	 * config_options[]. */
	struct config_place set[CONFIG_CLIENTS_MAX][CONFIG_OPTIONS_MAX];
};

/* Adds a file and returns its index. With too many files it sets source->bad
 * and returns -1. */
int config_source_add(struct config_source *source, const char *path);

/* Checks the syntax of one file's NUL-terminated text, and rewrites the text in
 * place so that libconfuse can parse it. */
void config_text_check(struct config_source *source, int file, char *text);

/* Returns the list of node sections or of client sections, as `section` says.
 * Returns NULL for any other section. */
struct config_titled *config_source_titled(struct config_source *source,
					   const char *section);

/* Returns the index of the section with this title in titled->list, or -1. */
int config_titled_find(const struct config_titled *titled, const char *title);

/* Returns the file and line at which an option was set; the line is 0 if it was
 * not set. `instance` is the index of the node or client section, or -1 for
 * other options. */
struct config_place *config_source_option(struct config_source *source,
					  const struct option *option,
					  int instance);

/* Reports the error "file:line: where: reason" through source->errors, and sets
 * source->bad. */
void config_fault(struct config_source *source, struct config_place place,
		  const char *where, const char *format, ...)
	__attribute__((format(printf, 4, 5)));

/* Like config_fault(), for an error in one option. The message names the
 * option's line, or the start of its section if the option was not set. */
void config_option_fault(struct config_source *source,
			 const struct option *option, int instance,
			 const char *format, ...)
	__attribute__((format(printf, 4, 5)));

/* Like config_option_fault(), but only warns about a value that is accepted and
 * may not be what was meant. */
void config_option_warning(struct config_source *source,
			   const struct option *option, int instance,
			   const char *format, ...)
	__attribute__((format(printf, 4, 5)));

#endif
