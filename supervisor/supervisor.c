/* The children that a supervisor can have, and which of them it wants. */
#include "supervisor/supervisor.h"

const char *const supervisor_names[ORDER_CHILDREN] = {
	"timesyncd", "raftd", "objectd", "storaged", "grpc", "monitor",
};

bool supervisor_wants(const struct supervisor *supervisor,
		      enum order_child which)
{
	if (which == ORDER_OBJECTD)
		return supervisor->config.objects.endpoint[0] != '\0';
	if (which == ORDER_MONITOR)
		return supervisor->config.metrics.enabled;
	return which != ORDER_GRPC || supervisor->config.grpc.port != 0;
}
