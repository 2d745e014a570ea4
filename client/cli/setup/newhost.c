/* Finds a host's places, and writes its key and configuration. */
#include "client/cli/setup/newhost.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <pwd.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cli/admin/cluster_process.h"
#include "client/lib/relocate.h"
#include "common/check.h"
#include "common/config/node_dir.h"
#include "common/output/quote.h"
#include "common/config/config_solo.h"
#include "common/os/clock.h"
#include "common/os/directory.h"
#include "common/os/host.h"
#include "common/config/ports.h"
#include "common/value.h"
#include "health/collect.h"
#include "proto/sockets.h"

#define KEY_FILE   "/etc/raftfs/node.key"
#define DRAFT	   ".raftfs-new" /* the administrator may have a ".new" */
#define USER	   "raftfs"
#define PATH_BYTES (CONFIG_PATH_MAX + 32)

struct newhost *newhost_new(const char *command)
{
	struct newhost *host = calloc(1, sizeof(*host));

	if (host != NULL) {
		host->command = command;
		host->lock_fd = -1;
	}
	return host;
}

static void remove_drafts(const char *path)
{
	char draft[PATH_BYTES];

	snprintf(draft, sizeof(draft), "%s" DRAFT, path);
	(void)unlink(draft);
	snprintf(draft, sizeof(draft), "%s" DRAFT ".tmp", path);
	(void)unlink(draft);
}

void newhost_free(struct newhost *host)
{
	keys_wipe(&host->key);
	if (host->config.path[0] != '\0')
		remove_drafts(host->config.path);
	if (host->is_dir_new) /* it stays if the command has used it */
		(void)rmdir(dirname(host->config.path));
	if (host->lock_fd >= 0)
		close(host->lock_fd);
	free(host);
}

int newhost_fail(const struct newhost *host, const char *format, ...)
{
	char text[1024];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	fprintf(stderr, "raftfs: %s: ", host->command);
	quote_print_text(stderr, text);
	fputc('\n', stderr);
	return CLI_FAILED;
}

static int fail_errno(const struct newhost *host, const char *path)
{
	return newhost_fail(host, "%s: %s%s", path, strerror(errno),
			    errno == EACCES ? "; run this as root" : "");
}

static bool set_text(char *place, size_t bytes, const char *text)
{
	return *text != '\0' && snprintf(place, bytes, "%s", text) < (int)bytes;
}

static void set_ports(struct config_node *node, unsigned long first)
{
	node->raft_port = (uint16_t)first;
	node->storage_port = (uint16_t)(first + 1);
	node->time_port = (uint16_t)(first + 2);
}

bool newhost_option(struct newhost *host, int letter, const char *value)
{
	struct config_node *node = &host->node;
	uint64_t port;

	if (letter == 'n')
		return set_text(node->name, sizeof(node->name), value);
	if (letter == 'a')
		return host_canonical(value, node->address);
	if (letter == 'K' || letter == 'W') {
		const enum role before = node->role;

		node->role = letter == 'W' ? ROLE_WITNESS : ROLE_KEEP_ALL;
		host->has_role = true;
		host->has_two_roles |=
			before != ROLE_DATA && before != node->role;
		return true;
	}
	if (letter == 'D' || letter == 'B') {
		*(letter == 'D' ? &host->data_dir : &host->chunk_dir) = value;
		return value[0] == '/' && strlen(value) < CONFIG_PATH_MAX &&
		       strpbrk(value, "\"\\$\n") == NULL;
	}
	if (!value_number(value, 1, UINT16_MAX - 2, &port))
		return false;
	set_ports(node, port);
	return true;
}

/* --- reading --- */

/* One such command at a time: the lock is on the configuration's directory. */
static int find_path(struct newhost *host, const char *given)
{
	char copy[PATH_MAX], dir[PATH_MAX];
	const char *slash = strrchr(given, '/');

	snprintf(copy, sizeof(copy), "%s", given);
	const char *parent = dirname(copy);

	host->is_dir_new = mkdir(parent, 0755) == 0;
	if (realpath(parent, dir) == NULL || access(dir, W_OK) != 0 ||
	    (host->lock_fd = open(dir, O_RDONLY | O_CLOEXEC)) < 0)
		return fail_errno(host, parent);
	if (flock(host->lock_fd, LOCK_EX | LOCK_NB) != 0 &&
	    errno == EWOULDBLOCK)
		return newhost_fail(
			host, "another raftfs command is at work in %s", dir);
	if (snprintf(host->config.path, CONFIG_PATH_MAX - 8, "%s/%s", dir,
		     slash ? slash + 1 : given) >= CONFIG_PATH_MAX - 8)
		return newhost_fail(host, "%s: the path is too long", given);
	return CLI_OK;
}

/* A configuration in another place has everything beside it. */
static void choose_places(struct config *config, bool is_usual)
{
	const char *path = config->path;
	const int dir = (int)(strrchr(path, '/') - path);

	if (is_usual) {
		strcpy(config->data_dir, NODE_DIR_DATA);
		strcpy(config->run_dir, NODE_DIR_RUN);
		strcpy(config->key_file, KEY_FILE);
		if (geteuid() == 0 && getpwnam(USER) != NULL)
			strcpy(config->supervisor.user, USER);
		return;
	}
	snprintf(config->data_dir, CONFIG_PATH_MAX, "%.*s/data", dir, path);
	snprintf(config->run_dir, CONFIG_PATH_MAX, "%.*s/run", dir, path);
	snprintf(config->key_file, CONFIG_PATH_MAX, "%.*s/node.key", dir, path);
}

static bool is_sample(const struct config *config)
{
	for (uint32_t i = 0; i < config->node_count; i++)
		if (!config_key_is_sample(config->nodes[i].key))
			return false;
	return true;
}

static int check_options(const struct newhost *host)
{
	const struct config *config = &host->config;
	const struct config_node *given = &host->node;
	const struct config_node *self =
		config->is_client ? given : config_self(config);
	const char *option = NULL;

	if (given->name[0] != '\0' && strcmp(given->name, self->name) != 0)
		option = "name";
	if (given->address[0] && strcmp(given->address, self->address) != 0)
		option = "address";
	if (given->raft_port != 0 && given->raft_port != self->raft_port)
		option = "port";
	if (host->data_dir && strcmp(host->data_dir, config->data_dir) != 0)
		option = "data-dir";
	if (host->chunk_dir && strcmp(host->chunk_dir, config->chunk_dir) != 0)
		option = "chunk-dir";
	if (given->role != ROLE_DATA && given->role != self->role)
		return newhost_fail(host,
				    "by %s this host is a node already; on a "
				    "node, run: raftfs members role %s %s",
				    config->path, self->name,
				    role_name(given->role));
	return option == NULL
		       ? CLI_OK
		       : newhost_fail(host,
				      "%s exists and has another value for "
				      "--%s; see JOINING in raftfs(7)",
				      config->path, option);
}

/* `members role` and `members update` do not change raftfs.conf. */
static void find_former(struct newhost *host)
{
	struct config_members members;
	char path[PATH_BYTES];

	host->former = *config_self(&host->config);
	snprintf(path, sizeof(path), "%s/" CONFIG_MEMBERS_FILE,
		 host->config.data_dir);
	if (config_load_members(path, &config_errors_print, &members))
		return;
	for (uint32_t i = 0; i < members.count; i++)
		if (members.nodes[i].id == host->former.id)
			host->former = members.nodes[i];
}

static int read_config(struct newhost *host, bool is_usual)
{
	struct config *config = &host->config;
	struct relocation relocation;
	char path[CONFIG_PATH_MAX];

	strcpy(path, config->path);
	if (access(path, F_OK) != 0 && errno == ENOENT)
		choose_places(config, is_usual);
	else if (config_load_any(path, &config_errors_print, config))
		return newhost_fail(host,
				    "%s exists and is faulty; correct it, or "
				    "move it away",
				    path);
	else if (config_is_solo(config))
		return newhost_fail(host,
				    "%s keeps the clock of a single host; stop "
				    "raftfs-follower, and move the file away",
				    path);
	else if (relocate_find(config, &relocation))
		return newhost_fail(host,
				    "%s was copied or moved, and still names "
				    "the files in %s; correct its paths, or "
				    "run: raftfs cluster up --dir %s",
				    path, relocation.old_dir,
				    relocation.new_dir);
	else if (!is_sample(config))
		host->is_configured = true;
	if (host->is_configured && !config->is_client)
		find_former(host);
	if (host->is_configured)
		return host->gives_up_key ? CLI_OK : check_options(host);
	if (host->data_dir != NULL)
		strcpy(config->data_dir, host->data_dir);
	if (host->chunk_dir != NULL)
		strcpy(config->chunk_dir, host->chunk_dir);
	return CLI_OK;
}

static int find_key(struct newhost *host)
{
	const char *path = host->config.key_file;
	enum rfs_err err;

	keys_init();
	if (host->is_configured && host->gives_up_key)
		return CLI_OK;
	host->is_key_saved = host->is_configured || access(path, F_OK) == 0;
	err = host->is_key_saved ? keys_load(path, &host->key)
				 : keys_generate(&host->key);
	return err == RFS_ERR_OK ? CLI_OK : CLI_FAILED;
}

int newhost_open(struct newhost *host, const struct cli *cli)
{
	const char *given = cli->where != NULL ? cli->where : RAFTFS_CONF;
	int status = find_path(host, given);

	if (status == CLI_OK)
		status = read_config(host, strcmp(given, RAFTFS_CONF) == 0);
	return status == CLI_OK ? find_key(host) : status;
}

/* --- a new node --- */

static void change_dir(char *dir, const char *wanted)
{
	if (wanted == NULL || strcmp(dir, wanted) == 0)
		return;
	if (dir[0] != '\0')
		result_advise("The node's old data stays in %s.\n", dir);
	strcpy(dir, wanted);
}

void newhost_change_dirs(struct newhost *host)
{
	host->has_changed_data_dir |=
		host->data_dir != NULL &&
		strcmp(host->data_dir, host->config.data_dir) != 0;
	change_dir(host->config.data_dir, host->data_dir);
	change_dir(host->config.chunk_dir, host->chunk_dir);
}

bool newhost_has_data(const char *data_dir)
{
	static const char *const names[] = {"raftd", "storaged",
					    CONFIG_MEMBERS_FILE};
	char path[PATH_BYTES];

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		snprintf(path, sizeof(path), "%s/%s", data_dir, names[i]);
		if (access(path, F_OK) == 0)
			return true;
	}
	return false;
}

/* A node that joins writes members.conf with its first log entries. That file
 * alone could be lost, so small data is looked for too. */
bool newhost_is_empty(const struct newhost *host)
{
	const struct config *config = &host->config;
	char path[PATH_BYTES];

	if (!newhost_has_data(config->data_dir))
		return true;
	snprintf(path, sizeof(path), "%s/" CONFIG_MEMBERS_FILE,
		 config->data_dir);
	if (!host->is_configured || !config->join || access(path, F_OK) == 0)
		return false;
	snprintf(path, sizeof(path), "%s/storaged/packs", config->data_dir);
	DIR *packs = opendir(path);
	const struct dirent *entry = NULL;

	if (packs == NULL)
		return errno == ENOENT;
	while ((entry = readdir(packs)) != NULL &&
	       !strstr(entry->d_name, ".pack"))
		continue;
	closedir(packs);
	return entry == NULL;
}

bool newhost_has_lost_log(const struct newhost *host)
{
	const DistributedFs__ControlRequest request =
		DISTRIBUTED_FS__CONTROL_REQUEST__INIT;
	DistributedFs__ControlReply *reply;
	const bool is_lost = collect_one(host->config.run_dir, SOCKETS_RAFTD,
					 &request, &reply) == RFS_ERR_OK &&
			     reply->raft != NULL &&
			     strcmp(reply->raft->founding, "lost") == 0;

	collect_free(reply);
	return is_lost;
}

static void print_line(const char *text)
{
	fprintf(stderr, "raftfs: %s\n", text);
}

/* Begins with the whole former node, so no field can be forgotten. */
static void inherit(struct newhost *host)
{
	const struct config_node given = host->node;
	struct config_node *node = &host->node;

	*node = host->former;
	if (!ports_address_is_local(node->address))
		strcpy(node->address, config_self(&host->config)->address);
	if (given.address[0] != '\0' || !ports_address_is_local(node->address))
		strcpy(node->address, given.address);
	if (given.name[0] != '\0')
		strcpy(node->name, given.name);
	if (given.raft_port != 0)
		set_ports(node, given.raft_port);
	if (host->has_role)
		node->role = given.role;
}

/* A node with a host name may listen at all addresses. */
static bool listens_at(const struct config_node *old, const char *address,
		       uint16_t port)
{
	return (port == old->raft_port || port == old->storage_port ||
		port == old->time_port) &&
	       (strcmp(address, old->address) == 0 ||
		!host_is_numeric(address) || !host_is_numeric(old->address));
}

/* The node that is being replaced will free its ports. Port 0 is always free.
 */
static int check_ports(const struct newhost *host)
{
	struct config_node node = host->node;
	uint16_t *ports[] = {&node.raft_port, &node.storage_port,
			     &node.time_port};
	const bool runs = cluster_process_find(&host->config) != 0;

	/* Without its configuration, the ports of that node are not known. */
	if (runs && !host->is_configured)
		return CLI_OK;
	for (size_t i = 0; runs && i < sizeof(ports) / sizeof(*ports); i++)
		if (listens_at(&host->former, node.address, *ports[i]) ||
		    listens_at(config_self(&host->config), node.address,
			       *ports[i]))
			*ports[i] = 0;
	return ports_of_node_are_free(&node, clock_raw_ns(), print_line)
		       ? CLI_OK
		       : newhost_fail(host, "choose other ports with --port");
}

int newhost_describe(struct newhost *host, const char *address)
{
	struct config_node *node = &host->node;
	char name[HOST_BYTES] = "";
	const char *fault;

	if (host->is_configured)
		inherit(host);
	else if (!host->gives_up_key && newhost_has_data(host->config.data_dir))
		return newhost_fail(host,
				    "%s holds the data of a node; restore its "
				    "configuration, or set the data aside: "
				    "raftfs leave --force",
				    host->config.data_dir);
	if (node->name[0] == '\0' && gethostname(name, sizeof(name) - 1) == 0)
		snprintf(node->name, sizeof(node->name), "%.*s",
			 (int)strcspn(name, "."), name);
	if (node->address[0] == '\0' &&
	    !set_text(node->address, sizeof(node->address), address))
		return newhost_fail(host, "this host has no network address; "
					  "name one with --address");
	if (node->raft_port == 0)
		set_ports(node, CONFIG_RAFT_PORT);
	node->id = 1;
	memcpy(node->key, host->key.public_key, sizeof(node->key));
	fault = config_node_fault(node);
	if (fault != NULL)
		return newhost_fail(host, "%s: %s; see --name and --address",
				    node->name, fault);
	if (!ports_address_is_local(node->address))
		return newhost_fail(host,
				    "this host does not have the address %s",
				    node->address);
	return check_ports(host);
}

/* --- writing --- */

static const char *key_path(const struct newhost *host)
{
	return host->next_key_file[0] != '\0' ? host->next_key_file
					      : host->config.key_file;
}

int newhost_save_key(struct newhost *host)
{
	const char *path = key_path(host);
	char draft[PATH_BYTES];

	if (host->is_key_saved)
		return CLI_OK;
	snprintf(draft, sizeof(draft), "%s" DRAFT, path);
	(void)unlink(draft);
	if (keys_save(draft, &host->key) != RFS_ERR_OK)
		return CLI_FAILED;
	if (rename(draft, path) != 0 || directory_sync_of(path) != 0)
		return fail_errno(host, path);
	host->is_key_saved = host->is_key_new = true;
	return CLI_OK;
}

void newhost_drop_key(struct newhost *host)
{
	if (host->is_key_new)
		(void)unlink(key_path(host));
	host->is_key_new = false;
}

bool newhost_has_next_key(const struct newhost *host, const char *ending)
{
	char path[PATH_BYTES];

	snprintf(path, sizeof(path), "%s.%s", host->config.key_file, ending);
	return access(path, F_OK) == 0;
}

int newhost_next_key(struct newhost *host, const char *ending)
{
	const struct config *config = &host->config;
	const uint8_t *previous = host->key.public_key;

	if (host->is_configured)
		previous =
			config->is_client
				? config_client_named(config, config->self)->key
				: config_self(config)->key;
	memcpy(host->previous_key, previous, KEY_PUBLIC_BYTES);
	snprintf(host->next_key_file, sizeof(host->next_key_file), "%s.%s",
		 config->key_file, ending);
	host->is_key_saved = newhost_has_next_key(host, ending);
	const enum rfs_err err =
		host->is_key_saved ? keys_load(host->next_key_file, &host->key)
				   : keys_generate(&host->key);

	return err == RFS_ERR_OK ? CLI_OK : CLI_FAILED;
}

int newhost_present_key(struct newhost *host)
{
	newhost_drop_key(host);
	host->next_key_file[0] = '\0';
	host->is_key_saved = true;
	return keys_load(host->config.key_file, &host->key) == RFS_ERR_OK
		       ? CLI_OK
		       : CLI_FAILED;
}

/* `draft` takes the place of `path`, and its owner and mode if it exists. */
static int succeed(const struct newhost *host, const char *draft,
		   const char *path)
{
	struct stat st;

	if ((stat(path, &st) == 0 && (chown(draft, st.st_uid, st.st_gid) != 0 ||
				      chmod(draft, st.st_mode & 0777) != 0)) ||
	    rename(draft, path) != 0 || directory_sync_of(path) != 0)
		return fail_errno(host, path);
	return CLI_OK;
}

int newhost_install_key(struct newhost *host)
{
	host->is_key_new = false;
	return host->next_key_file[0] == '\0'
		       ? CLI_OK
		       : succeed(host, host->next_key_file,
				 host->config.key_file);
}

/* The text of the configuration with the next key; free() it. NULL: the reason
 * was printed. */
static char *text_with_next_key(const struct newhost *host)
{
	char old[KEY_TEXT_BYTES], new[KEY_TEXT_BYTES], *text = NULL;
	FILE *in = fopen(host->config.path, "re");
	size_t room = 0;

	keys_public_text(host->previous_key, old);
	keys_public_text(host->key.public_key, new);
	char *at = in != NULL && getdelim(&text, &room, '\0', in) > 0
			   ? strstr(text, old)
			   : NULL;

	if (in != NULL)
		fclose(in);
	if (at == NULL) {
		newhost_fail(host, "cannot find this node's key in %s",
			     host->config.path);
		free(text);
		return NULL;
	}
	for (; at != NULL; at = strstr(at + 1, old))
		memcpy(at, new, strlen(old));
	return text;
}

int newhost_draft_key_line(const struct newhost *host)
{
	char *text = text_with_next_key(host);
	char draft[PATH_BYTES];

	if (text == NULL)
		return CLI_FAILED;
	snprintf(draft, sizeof(draft), "%s" DRAFT, host->config.path);
	const int status =
		directory_replace_file(draft, text, strlen(text)) == 0
			? CLI_OK
			: fail_errno(host, draft);

	free(text);
	return status;
}

int newhost_write_key_line(const struct newhost *host)
{
	char draft[PATH_BYTES];

	snprintf(draft, sizeof(draft), "%s" DRAFT, host->config.path);
	return succeed(host, draft, host->config.path);
}

static void print_place(FILE *out, const char *option, const char *value,
			const char *usual)
{
	if (strcmp(value, usual) != 0)
		fprintf(out, "%s = \"%s\"\n", option, value);
}

/* The caller frees it. */
static char *text_with_places(const struct config *config, const char *text,
			      bool is_node)
{
	char *whole;
	size_t bytes;
	FILE *out = open_memstream(&whole, &bytes);

	CHECK(out != NULL);
	print_place(out, "data_dir", config->data_dir, NODE_DIR_DATA);
	print_place(out, "chunk_dir", config->chunk_dir, "");
	print_place(out, "run_dir", config->run_dir, NODE_DIR_RUN);
	print_place(out, "key_file", config->key_file, KEY_FILE);
	fputs(text, out);
	if (is_node && config->supervisor.user[0] != '\0')
		fprintf(out, "supervisor {\n\tuser = \"%s\"\n}\n",
			config->supervisor.user);
	CHECK(fclose(out) == 0);
	return whole;
}

static enum config_carry carry_of(const struct newhost *host)
{
	if (!host->is_configured)
		return CONFIG_CARRY_NOTHING;
	return host->founds ? CONFIG_CARRY_ALL : CONFIG_CARRY_HOST;
}

static int fail_text(const struct newhost *host)
{
	return newhost_fail(host,
			    "cannot use the new configuration; correct those "
			    "options in %s or conf.d, and repeat this command",
			    host->config.path);
}

static int write_draft(const struct newhost *host, const char *draft,
		       const char *text, bool is_node)
{
	FILE *out = fopen(draft, "we");

	if (out == NULL)
		return fail_errno(host, draft);
	char *whole = text_with_places(&host->config, text, is_node);
	bool is_sound = true;

	fprintf(out, "# Made by \"raftfs %s\"; see raftfs.conf(5).\n",
		host->command);
	if (is_node)
		is_sound = config_share_merge(whole, host->config.path,
					      carry_of(host), out);
	else
		fputs(whole, out);
	free(whole);
	const bool good = fflush(out) == 0 && fchmod(fileno(out), 0644) == 0 &&
			  fsync(fileno(out)) == 0;

	if (fclose(out) != 0 || !good)
		return fail_errno(host, draft);
	return is_sound ? CLI_OK : fail_text(host);
}

/* The text has come from another host, so it must not move this one's places.
 */
static bool has_same_places(const struct config *a, const struct config *b)
{
	return strcmp(a->data_dir, b->data_dir) == 0 &&
	       strcmp(a->chunk_dir, b->chunk_dir) == 0 &&
	       strcmp(a->run_dir, b->run_dir) == 0 &&
	       strcmp(a->key_file, b->key_file) == 0;
}

static bool is_same_client(const struct config *a, const struct config *b)
{
	const struct config_client *x = config_client_named(a, a->self);
	const struct config_client *y = config_client_named(b, b->self);

	return x != NULL && y != NULL && strcmp(x->name, y->name) == 0 &&
	       memcmp(x->key, y->key, sizeof(x->key)) == 0 &&
	       !memcmp(a->nodes_digest, b->nodes_digest,
		       sizeof(a->nodes_digest)) &&
	       x->allow.writes == y->allow.writes &&
	       strcmp(x->allow.path, y->allow.path) == 0;
}

static int install(struct newhost *host, const char *draft, struct config *new)
{
	const char *path = host->config.path;
	char old[PATH_BYTES];

	if (host->is_configured && is_same_client(new, &host->config))
		return CLI_OK;
	snprintf(old, sizeof(old), "%s.old", path);
	if ((rename(path, old) != 0 && errno != ENOENT) ||
	    rename(draft, path) != 0 || directory_sync_of(path) != 0)
		return fail_errno(host, path);
	if (host->is_configured && !host->is_replaced)
		fprintf(stderr, "raftfs: the earlier configuration is in %s\n",
			old);
	strcpy(new->path, path);
	host->config = *new;
	host->is_configured = true;
	return CLI_OK;
}

static int write_text(struct newhost *host, const char *text, bool is_node,
		      bool installs)
{
	struct config *new = malloc(sizeof(*new));
	char draft[PATH_BYTES];

	CHECK(new != NULL);
	snprintf(draft, sizeof(draft), "%s" DRAFT, host->config.path);
	int status = write_draft(host, draft, text, is_node);

	if (status == CLI_OK &&
	    (config_load_any(draft, &config_errors_print, new) != RFS_ERR_OK ||
	     !has_same_places(new, &host->config)))
		status = fail_text(host);
	if (status == CLI_OK && installs)
		status = install(host, draft, new);
	free(new);
	return status;
}

int newhost_check_text(struct newhost *host, const char *text)
{
	return write_text(host, text, true, false);
}

int newhost_write(struct newhost *host, const char *text, bool is_node)
{
	return write_text(host, text, is_node, true);
}
