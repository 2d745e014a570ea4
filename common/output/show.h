/* Formats file attributes, times and durations for people and for programs. */
#ifndef RAFTFS_COMMON_OUTPUT_SHOW_H
#define RAFTFS_COMMON_OUTPUT_SHOW_H

#include <stdbool.h>
#include <stdint.h>

#define SHOW_TIME_BYTES 48
#define SHOW_MODE_BYTES 11
#define SHOW_SIZE_BYTES 24
#define SHOW_SPAN_BYTES 32
/* The length of the text of show_time() up to and including the seconds. */
#define SHOW_SECONDS_LENGTH 19

/* "regular file", "directory", ... */
const char *show_type(uint32_t mode);

/* Writes a time like "2026-01-02 03:04:05.678901234 +0100"; returns text. */
const char *show_time(int64_t ns, char text[SHOW_TIME_BYTES]);

/* An age or uptime, rounded down: "45 s", "12 min", "3 h", "20 d". */
const char *show_span(int64_t ns, char text[SHOW_SPAN_BYTES]);

/* Writes the plain number. With `human`, it is rounded up as by ls -h: "999",
 * "1.1K", "24M". Returns text. */
const char *show_size(uint64_t bytes, bool human, char text[SHOW_SIZE_BYTES]);

/* Writes a mode like "drwxr-xr-x"; returns text. */
const char *show_mode(uint32_t mode, char text[SHOW_MODE_BYTES]);

#endif
