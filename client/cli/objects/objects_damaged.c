/* objects damaged: prints the paths that a walk of storaged finds. */
#include <inttypes.h>
#include <stdio.h>
#include <time.h>

#include "client/cli/admin/ask.h"
#include "client/cli/objects/objects.h"
#include "client/cli/output/json.h"
#include "client/cli/output/quote.h"
#include "common/units.h"

#define POLL_NS (50 * NS_PER_MS)

static void print_paths(const struct cli *cli,
			const DistributedFs__DamagedFiles *page)
{
	struct json json;

	for (size_t i = 0; i < page->n_paths; i++) {
		if (cli->json) {
			json_init(&json, stdout);
			json_open(&json, NULL, '{');
			json_text(&json, "path", page->paths[i]);
			json_close(&json, '}');
		} else {
			quote_print(stdout, page->paths[i]);
			putchar('\n');
		}
	}
}

int objects_damaged(struct cli *cli, const struct objects_wish *wish)
{
	DistributedFs__ControlRequest request =
		DISTRIBUTED_FS__CONTROL_REQUEST__INIT;
	const struct timespec nap = {.tv_nsec = POLL_NS};
	uint64_t count = 0;

	request.kind = DISTRIBUTED_FS__CONTROL_KIND__CONTROL_DAMAGED;
	for (bool end = false; !end;) {
		DistributedFs__ControlReply *reply;
		int status = ask_storaged(cli, wish->what, &request, &reply);

		if (status != CLI_OK)
			return status;
		const DistributedFs__DamagedFiles *page = reply->damaged;

		print_paths(cli, page);
		request.damaged_walk = page->walk;
		request.damaged_from += page->n_paths;
		count = page->count;
		end = page->end;
		if (!end && page->n_paths == 0)
			nanosleep(&nap, NULL);
		collect_free(reply);
	}
	if (count <= request.damaged_from)
		return CLI_OK;
	fprintf(stderr,
		"raftfs: %s: %" PRIu64 " more files did not fit into the "
		"list; remove or restore these, then repeat\n",
		wish->what, count - request.damaged_from);
	return CLI_FAILED;
}
