/* A core's trace of its decisions, for story tests and logs.
 *
 * A core calls story() with a finished sentence. The host decides where it
 * goes: to the daemon's log at debug level, to a story test's buffer, or
 * nowhere.
 */
#ifndef RAFTFS_COMMON_STORY_H
#define RAFTFS_COMMON_STORY_H

struct story {
	void (*line)(void *ctx, const char *text); /* NULL discards the trace */
	void *ctx;
};

void story(const struct story *to, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

#endif
