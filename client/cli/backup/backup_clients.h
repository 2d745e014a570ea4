/* Saves and restores the remote clients that `raftfs client add` has
 * registered: their names, rights and public keys. Clients defined in
 * raftfs.conf, and join tokens, are not saved. */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_CLIENTS_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_CLIENTS_H

#include "client/cli/backup/manifest.h"
#include "client/cli/cli.h"

/* Fetches the registered clients into settings->clients, which the caller
 * frees. It asks the node from which the backup reads through `view`. Prints
 * the error and returns false on failure. */
bool backup_clients_read(const struct cli *cli, struct raftfs *view,
			 struct manifest_settings *settings);

/* Print "restore: WHAT: client NAME" and its rights, for each client. */
void backup_clients_name(const char *what,
			 const struct manifest_settings *settings);

/* Adds the clients to the cluster, and prints their names. A client that exists
 * with another key or other rights stays as it is. Returns false if some
 * clients could not be added; those are printed too. */
bool backup_clients_restore(struct cli *cli,
			    const struct manifest_settings *settings);

#endif
