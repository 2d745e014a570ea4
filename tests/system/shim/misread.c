/* A preloaded shim for bad memory. If the file MISREAD_FILE exists, the next
 * "right" that storaged receives in the clear becomes "wrong". The shim then
 * removes the file. */
#include <dlfcn.h>
#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "allow.h"

#define WORD_BYTES 5

static const char *trigger;

__attribute__((constructor)) static void begin(void)
{
	if (strcmp(program_invocation_short_name, "raftfs-storaged") != 0)
		return;
	trigger = getenv("MISREAD_FILE");
	allow_beside("MISREAD_FILE");
}

ssize_t recvmsg(int fd, struct msghdr *message, int flags)
{
	ssize_t (*next)(int, struct msghdr *, int) =
		dlsym(RTLD_NEXT, "recvmsg");
	const ssize_t bytes = next(fd, message, flags);

	if (!trigger || bytes <= 0 || (size_t)bytes > message->msg_iov->iov_len)
		return bytes;
	void *word = memmem(message->msg_iov->iov_base, (size_t)bytes, "right",
			    WORD_BYTES);

	if (word && unlink(trigger) == 0)
		memcpy(word, "wrong", WORD_BYTES);
	return bytes;
}
