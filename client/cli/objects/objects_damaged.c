/* objects damaged: prints the paths that a walk of storaged finds. */
#include "client/cli/admin/copies.h"
#include "client/cli/objects/objects.h"

int objects_damaged(struct cli *cli, const struct objects_wish *wish)
{
	return copies_list_files(cli, wish->what, NULL, stdout, NULL);
}
