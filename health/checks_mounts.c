/* Finds the mounts that have stopped, or on which a loss has stopped files. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "health/checks.h"
#include "health/health.h"
#include "common/output/quote.h"
#include "proto/request_fields.h"

static struct verdict_fault *add_fault(struct findings *found,
				       enum fault_code code, const char *node,
				       const DistributedFs__StoppedFiles *files)
{
	struct verdict_fault *fault = findings_add(found, code, node);

	if (files->client[0] != '\0')
		SAY(fault->part, "client %s", files->client);
	else
		SAY(fault->part, "user %" PRIu32, files->uid);
	return fault;
}

static void add_files(struct findings *found, const char *node,
		      const DistributedFs__StoppedFiles *files,
		      const char *host)
{
	struct verdict_fault *fault =
		add_fault(found, FAULT_FILES_STOPPED, node, files);

	SAY(fault->fault,
	    "%s: a mount of %s on host %s has lost writes or locks of %" PRIu32
	    " file%s",
	    node, fault->part, host, files->file_count,
	    files->file_count == 1 ? "" : "s");
	findings_name_files(fault, files->paths, files->n_paths,
			    files->file_count);
	SAY(fault->next,
	    "on that host, restart the programs that have these files open, "
	    "and the mount if it was fenced; check each file, then run: sync "
	    "FILE");
}

/* `unsent` is the mount's sentence about its saved files, or NULL. The command
 * comes last, so that it can be pasted. */
static void say_repair(struct verdict_fault *fault,
		       const DistributedFs__StoppedFiles *files,
		       const char *host, const char *path, const char *unsent)
{
	const uint32_t repair = files->repair;
	char first[REQUEST_STOPS_TEXT_BYTES + 64] = "";

	if (unsent != NULL)
		SAY(first, "%s (see \"Unsent files\" in raftfs-mount(8)); ",
		    unsent + strlen("; "));
	if (repair == REQUEST_REPAIR_VOLUME)
		SAY(fault->next,
		    "%son %s, restart the containers that use this volume",
		    first, host);
	else if (repair == REQUEST_REPAIR_UNIT)
		SAY(fault->next,
		    "%son %s, run: systemctl restart %s (then restart the "
		    "programs that use it)",
		    first, host, path);
	else if (repair != REQUEST_REPAIR_REMOUNT)
		SAY(fault->next,
		    "%son %s, run: umount %s (then mount it again, and restart "
		    "the programs that use it); if it is busy, the mount "
		    "command alone replaces it",
		    first, host, path);
	else
		SAY(fault->next,
		    "%sprograms must open their files again after the "
		    "remount; on %s, run: %s -o remount %s",
		    first, host, files->uid == 0 ? "mount" : "raftfs-mount",
		    path);
}

static void add_mount(struct findings *found, const char *node,
		      const DistributedFs__StoppedFiles *files,
		      const char *host)
{
	struct verdict_fault *fault =
		add_fault(found, FAULT_MOUNT_STOPPED, node, files);
	char *path = quote_name(files->paths[0]);
	const char *unsent = strstr(files->reason, REQUEST_STOPS_UNSENT);
	const size_t reason_bytes = unsent != NULL
					    ? (size_t)(unsent - files->reason)
					    : strlen(files->reason);

	SAY(fault->fault, "%s: the mount %s of %s on host %s has stopped: %.*s",
	    node, path != NULL ? path : "?", fault->part, host,
	    (int)reason_bytes, files->reason);
	findings_name_files(fault, files->paths + 1, files->n_paths - 1,
			    files->file_count - 1);
	say_repair(fault, files, host, path != NULL ? path : "?", unsent);
	free(path);
}

static void add_report(struct findings *found, const char *node,
		       const DistributedFs__StoppedFiles *files)
{
	char *host = quote_name(files->host);

	if (files->repair != REQUEST_REPAIR_NONE && files->n_paths > 0)
		add_mount(found, node, files, host != NULL ? host : "?");
	else
		add_files(found, node, files, host != NULL ? host : "?");
	free(host);
}

void checks_mounts(struct findings *found, const struct collect_node *node)
{
	const DistributedFs__StorageStatus *storage = collect_storage(node);

	for (size_t i = 0; storage != NULL && i < storage->n_stopped_files; i++)
		add_report(found, collect_name(node),
			   storage->stopped_files[i]);
}

void health_add_own_mount(struct verdict *verdict,
			  const DistributedFs__StoppedFiles *mount)
{
	static const struct collect_nodes none;
	struct findings found = {.nodes = &none, .verdict = verdict};

	add_report(&found, mount->client, mount);
	if (verdict->exit == CLI_OK)
		verdict->exit = CLI_FAILED;
}
