/* A text trace of the decisions of a core, the part of a daemon that does no
 * I/O.
 *
 * The core calls story() with a finished sentence. The program that runs the
 * core decides where the sentence goes: to the daemon's log at debug level, to
 * the buffer of a test that compares traces, or nowhere.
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
