/* Finds the mounts on which a loss has stopped files. */
#include <inttypes.h>
#include <stdlib.h>

#include "health/checks.h"
#include "common/output/quote.h"

static void add_mount(struct findings *found, const char *node,
		      const DistributedFs__StoppedFiles *files)
{
	struct verdict_fault *fault =
		findings_add(found, FAULT_FILES_STOPPED, node);
	char *host = quote_name(files->host);

	if (files->client[0] != '\0')
		SAY(fault->part, "client %s", files->client);
	else
		SAY(fault->part, "user %" PRIu32, files->uid);
	SAY(fault->fault,
	    "%s: a mount of %s on host %s has lost writes or locks of %" PRIu32
	    " file%s",
	    node, fault->part, host != NULL ? host : "?", files->file_count,
	    files->file_count == 1 ? "" : "s");
	free(host);
	findings_name_files(fault, files->paths, files->n_paths,
			    files->file_count);
	SAY(fault->next,
	    "on that host, restart the programs that have these files open, "
	    "and the mount if it was fenced; check each file, then run: sync "
	    "FILE");
}

void checks_mounts(struct findings *found, const struct collect_node *node)
{
	const DistributedFs__StorageStatus *storage = collect_storage(node);

	for (size_t i = 0; storage != NULL && i < storage->n_stopped_files; i++)
		add_mount(found, collect_name(node), storage->stopped_files[i]);
}
