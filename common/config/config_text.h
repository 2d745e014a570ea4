/* The text of raftfs.conf before libconfuse reads it.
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
	int line; /* 0 for the file as a whole, or if not set */
};

struct config_section {
	/* The section's name, or its title if it has one. */
	char name[CONFIG_NAME_MAX];
	/* If the section occurs several times, the last. */
	struct config_place place;
};

/* The instances of one section with a title. */
struct config_titled {
	struct config_section list[CONFIG_CLIENTS_MAX];
	int count;
};

/* All files of one configuration, and where each section and option is in
 * them. */
struct config_source {
	const struct config_errors *errors;
	bool bad; /* a fault was given to errors */

	char files[CONFIG_FILES_MAX][CONFIG_PATH_MAX];
	int file_count;
	struct config_titled nodes;
	struct config_titled clients;
	/* The sections without a title. */
	struct config_section sections[CONFIG_SECTIONS_MAX];
	int section_count;
	/* The places of all options: by instance, and by index in the schema.
	 */
	struct config_place set[CONFIG_CLIENTS_MAX][CONFIG_OPTIONS_MAX];
};

/* Adds a file and returns its index. With too many files it sets source->bad
 * and returns -1. */
int config_source_add(struct config_source *source, const char *path);

/* Check one file's text, NUL-terminated, and make it fit for libconfuse. */
void config_text_check(struct config_source *source, int file, char *text);

/* Returns the instances of a section, or NULL if that section takes no
 * title. */
struct config_titled *config_source_titled(struct config_source *source,
					   const char *section);

/* Returns the index of the instance with this title, or -1. */
int config_titled_find(const struct config_titled *titled, const char *title);

/* Returns the place where an option was set; its line is 0 if the option was
 * not set. `instance` is -1 outside of sections with a title. */
struct config_place *config_source_option(struct config_source *source,
					  const struct option *option,
					  int instance);

/* Give "file:line: where: reason" to errors and set bad. */
void config_fault(struct config_source *source, struct config_place place,
		  const char *where, const char *format, ...)
	__attribute__((format(printf, 4, 5)));

/* Like config_fault(), for an option. The place is the option's line, or the
 * start of its section if it was not set. */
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
