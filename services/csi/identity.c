/* The identity service, and the registration with a kubelet. */
#include "services/csi/rpc.h"
#include "common/os/log.h"
#include "common/units.h"
#include "common/version.h"

#define PROBE_NS (3 * NS_PER_SEC)

/* Numbers of the specification. */
#define SERVICE_CONTROLLER 1
#define EXPANSION_ONLINE   1

static void get_info(struct rpc *rpc)
{
	Csi__Identity reply = CSI__IDENTITY__INIT;

	reply.name = (char *)rpc->driver->host.driver;
	reply.version = RAFTFS_VERSION;
	rpc_reply(rpc, &reply.base);
}

static void get_capabilities(struct rpc *rpc)
{
	Csi__Features reply = CSI__FEATURES__INIT;
	Csi__Feature service = CSI__FEATURE__INIT, growth = CSI__FEATURE__INIT;
	Csi__Number controller = CSI__NUMBER__INIT, online = CSI__NUMBER__INIT;

	controller.value = SERVICE_CONTROLLER;
	service.service = &controller;
	online.value = EXPANSION_ONLINE;
	growth.expansion = &online;
	reply.features = (Csi__Feature *[]){&service, &growth};
	reply.n_features = 2;
	rpc_reply(rpc, &reply.base);
}

/* An error would ask for a restart of the driver, which ends no outage. */
static void probe(struct rpc *rpc)
{
	Csi__Readiness reply = CSI__READINESS__INIT;
	Csi__Flag ready = CSI__FLAG__INIT;

	ready.value = volume_pool_probe(rpc_pool(rpc), PROBE_NS) == RFS_ERR_OK;
	if (!ready.value)
		log_warn("not ready: %s", volume_reason());
	reply.ready = &ready;
	rpc_reply(rpc, &reply.base);
}

/* The reply names no endpoint, so the kubelet keeps using this socket. */
static void get_registration(struct rpc *rpc)
{
	Csi__Registration reply = CSI__REGISTRATION__INIT;

	reply.type = "CSIPlugin";
	reply.name = (char *)rpc->driver->host.driver;
	reply.versions = (char *[]){"1.0.0"};
	reply.n_versions = 1;
	rpc_reply(rpc, &reply.base);
}

/* After a failure, the kubelet tries again by itself. */
static void log_registration(struct rpc *rpc)
{
	const Csi__Registered *request = rpc->request;

	if (request->is_registered)
		log_notice("registered with the kubelet");
	else
		log_error("the kubelet refuses the driver: %s", request->error);
	rpc_finish(rpc, RFS_ERR_OK);
}

#define IDENTITY     "/csi.v1.Identity/"
#define REGISTRATION "/pluginregistration.Registration/"

const struct rpc_method identity_methods[] = {
	{IDENTITY "GetPluginInfo", get_info, .type = &csi__empty__descriptor},
	{IDENTITY "GetPluginCapabilities", get_capabilities,
	 .type = &csi__empty__descriptor},
	{IDENTITY "Probe", probe, .type = &csi__empty__descriptor,
	 .lane = RPC_LANE_CLUSTER},
	{REGISTRATION "GetInfo", get_registration,
	 .type = &csi__empty__descriptor},
	{REGISTRATION "NotifyRegistrationStatus", log_registration,
	 .type = &csi__registered__descriptor},
	{.path = NULL},
};
