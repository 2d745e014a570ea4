/* Single calls, and families of common/os/syscalls.c. */
#include "storaged/calls.h"

#include <stddef.h>

#include "common/os/confine.h"

void calls_confine(void)
{
	static const char *const all[] = {
		/* the loop; threads that come as they are needed */
		"@epoll", "@clone",
		/* chunks, packs, snapshots; LMDB, which a snapshot opens anew
		 */
		"@open", "@close", "@read", "@write", "@seek", "@sync",
		"@fadvise", "@ftruncate", "copy_file_range", "@stat", "@statfs",
		"@access", "@readdir", "@mkdir", "@rename", "@unlink", "@fcntl",
		"@chmod", "memfd_create", "@symlink",
		/* clients, peers, raftd, the supervisor */
		"socket", "connect", "bind", "listen", "@accept", "@send",
		"@receive", "@sockopt", "@user", "@dup", "ioctl",
		/* is there room for a new TLS key */
		"@poll", NULL};

	confine_calls(all);
}
