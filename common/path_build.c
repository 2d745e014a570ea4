/* Edits a path in its buffer. */
#include "common/path_build.h"

#include <string.h>
#include <sys/param.h>

#include "common/check.h"

/* Ends the path at the last slash up to this offset. */
static void cut(char *path, size_t at)
{
	while (at > 0 && path[at] != '/')
		at--;
	path[MAX(at, 1)] = '\0';
}

void path_build_prepend(char *path, size_t size, const char *names)
{
	CHECK(size >= 2);
	if (names[0] == '\0')
		return;
	const size_t head = MIN(1 + strlen(names), size);
	const size_t tail = path[1] ? MIN(strlen(path), size - head) : 0;

	memmove(path + head, path, tail);
	memcpy(path + 1, names, head - 1);
	if (head + tail < size)
		path[head + tail] = '\0';
	else
		cut(path, size - 1);
}

void path_build_shorten(char *path)
{
	if (path[0] != '\0')
		cut(path, strlen(path));
}
