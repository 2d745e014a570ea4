/* Describes this process. */
#include "client/lib/introduce.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "common/version.h"
#include "proto/holders.pb-c.h"

size_t introduce_self(const char *mount_point, const char *options,
		      uint8_t image[WIRE_NOTE_MAX_BYTES])
{
	DistributedFs__ClientInfo info = DISTRIBUTED_FS__CLIENT_INFO__INIT;
	char host[HOST_NAME_MAX + 1] = "", program[32];
	char place[WIRE_NOTE_MAX_BYTES / 3], settings[WIRE_NOTE_MAX_BYTES / 3];

	(void)gethostname(host, sizeof(host));
	snprintf(program, sizeof(program), "%s", program_invocation_short_name);
	snprintf(place, sizeof(place), "%s", mount_point ? mount_point : "");
	snprintf(settings, sizeof(settings), "%s", options ? options : "");
	info.host = host;
	info.program = program;
	info.pid = (uint32_t)getpid();
	info.uid = geteuid();
	info.release = RAFTFS_VERSION;
	info.mount_point = place;
	info.options = settings;
	return distributed_fs__client_info__pack(&info, image);
}
