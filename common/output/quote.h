/* File names for a terminal, quoted as ls(1) does it, so that a name cannot
 * send control characters to the terminal and can be pasted into a shell. */
#ifndef RAFTFS_COMMON_OUTPUT_QUOTE_H
#define RAFTFS_COMMON_OUTPUT_QUOTE_H

#include <stdio.h>

/* The name as a shell word. A name that needs no quoting is copied as it is.
 * Characters that the LC_CTYPE locale cannot print become escapes in $'...'.
 * The caller frees the result, which is NULL if memory is lacking. */
char *quote_name(const char *name);

/* Write the name to out: quoted when out is a terminal, else as by
 * quote_print_text(). */
void quote_print(FILE *out, const char *name);

/* Writes text that may contain file names, such as the reason of an error. On a
 * terminal, unprintable bytes become octal escapes (\ooo). On stderr, control
 * characters are escaped even if it is not a terminal. */
void quote_print_text(FILE *out, const char *text);

#endif
