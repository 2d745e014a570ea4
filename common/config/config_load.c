/* raftfs.conf from text to struct config.
 *
 *	1. config_text.c checks the form of every file
 *	2. libconfuse reads them: each value is parsed and checked by itself
 *	3. what is required, and what options demand of one another
 *
 * A step begins only when the one before found no fault. libconfuse gets text
 * values alone; option_parse() knows numbers and units.
 */
#include "common/config/config.h"

#include <confuse.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <sodium.h>

#include "common/check.h"
#include "common/config/config_given.h"
#include "common/config/config_objects.h"
#include "common/config/config_refclocks.h"
#include "common/config/config_schema.h"
#include "common/config/config_servers.h"
#include "common/config/config_text.h"
#include "common/config/members_sum.h"
#include "common/crc32c.h"
#include "common/units.h"

#define FILE_BYTES_MAX (1024 * 1024)

static void log_fault(void *ctx, const char *text)
{
	(void)ctx;
	log_error("%s", text);
}

static void log_warning(void *ctx, const char *text)
{
	(void)ctx;
	log_warn("%s", text);
}

const struct config_errors config_errors_log = {.line = log_fault,
						.warning = log_warning};

/* Plain lines, as a compiler's: editors jump to them. */
static void print_line(void *ctx, const char *text)
{
	(void)ctx;
	fprintf(stderr, "%s\n", text);
}

const struct config_errors config_errors_print = {.line = print_line};
const struct config_errors config_errors_check = {.line = print_line,
						  .warning = print_line};

/* All the files of one configuration, and what was read of them. */
struct load {
	struct config_source source;
	char *texts[CONFIG_FILES_MAX];
	bool unreadable;
	bool may_be_client;
	bool handed; /* its nodes may be those of members.conf */
	int file;    /* the one that libconfuse reads */
	struct config config;
};

/* libconfuse's scanner is global, and its callbacks have no context. The mutex
 * covers every call of it, the schema and `loading`. */
static pthread_mutex_t parsing = PTHREAD_MUTEX_INITIALIZER;
static struct load *loading;

static void confuse_error(cfg_t *cfg, const char *format, va_list args)
{
	char reason[OPTION_REASON_MAX];

	vsnprintf(reason, sizeof(reason), format, args);
	config_fault(&loading->source,
		     (struct config_place){loading->file, (int)cfg->line},
		     "syntax", "%s", reason);
}

/* The struct in which an option has its place. */
static void *base_of(struct config *config, const struct option *option,
		     int instance)
{
	if (instance < 0)
		return config;
	if (strcmp(option->section, CONFIG_NODE_SECTION) == 0)
		return &config->nodes[instance];
	return &config->clients[instance];
}

/* Only numbers are repeated. Other text may be a secret in the wrong place. */
static void refuse_value(struct config_source *source,
			 const struct option *option, int instance,
			 const char *text, const char *reason)
{
	switch (option->kind) {
	case OPTION_U32:
	case OPTION_I32:
	case OPTION_U64:
	case OPTION_PORT:
	case OPTION_DOUBLE:
	case OPTION_DURATION:
	case OPTION_SIZE:
		config_option_fault(source, option, instance, "%s, not \"%s\"",
				    reason, text);
		break;
	default:
		config_option_fault(source, option, instance, "%s", reason);
	}
}

/* "storage.reserve", by the index in the schema. */
static char full_names[CONFIG_OPTIONS_MAX][2 * CONFIG_NAME_MAX];

static const struct option *option_of(const cfg_t *cfg, const cfg_opt_t *opt)
{
	for (size_t i = 0; i < config_option_count; i++)
		if (strcmp(full_names[i], opt->name) == 0)
			return &config_options[i];
	return option_find(strcmp(cfg->name, "root") == 0 ? "" : cfg->name,
			   opt->name);
}

/* One option of the file, as text: a callback of libconfuse. Its error would
 * end the reading, so a fault is only told. */
static int take_value(cfg_t *cfg, cfg_opt_t *opt, const char *text,
		      void *result)
{
	struct config_source *source = &loading->source;
	const struct config_place here = {loading->file, (int)cfg->line};
	int instance = cfg->title != NULL
			       ? config_titled_find(config_source_titled(
							    source, cfg->name),
						    cfg->title)
			       : -1;
	const struct option *option = option_of(cfg, opt);
	struct config_place *set =
		config_source_option(source, option, instance);
	char reason[OPTION_REASON_MAX];

	*(const char **)result = text;
	if (set->line != 0) {
		const struct config_place before = *set;

		*set = here;
		config_option_fault(source, option, instance,
				    "already set at %s:%d",
				    source->files[before.file], before.line);
		return 0;
	}
	*set = here;
	if (option_set_offset(option) != 0)
		*((bool *)&loading->config + option_set_offset(option)) = true;
	if (!option_parse(option, text,
			  base_of(&loading->config, option, instance), reason))
		refuse_value(source, option, instance, text, reason);
	else if (option->kind == OPTION_DURATION &&
		 !(option->flags & OPTION_SECONDS) && strtod(text, NULL) > 0 &&
		 strpbrk(text, "smhdwySMHDWY") == NULL)
		config_option_warning(source, option, instance,
				      "%s means %ss; write the unit", text,
				      text);
	return 0;
}

/* The schema as libconfuse wants it: every option a string without a default.
 * Zeroes end a list. */
static void fill_schema(cfg_opt_t *root, cfg_opt_t *options)
{
	const char *section = "";

	for (size_t i = 0; i < config_option_count; i++) {
		const struct option *option = &config_options[i];
		const cfg_opt_t value =
			CFG_STR_CB(option->name, NULL, CFGF_NONE, take_value);
		bool titled = option_section_is_titled(option->section);

		if (option->section[0] == '\0') {
			*root++ = value;
			continue;
		}
		if (strcmp(option->section, section) != 0)
			*root++ = (cfg_opt_t)CFG_SEC(
				option->section, ++options,
				titled ? CFGF_MULTI | CFGF_TITLE : CFGF_NONE);
		section = option->section;
		*options++ = value;
		if (titled)
			continue;
		snprintf(full_names[i], sizeof(full_names[i]), "%s.%s", section,
			 option->name);
		*root = value;
		(root++)->name = full_names[i];
	}
}

static void read_values(struct load *load)
{
	static cfg_opt_t root[2 * CONFIG_OPTIONS_MAX];
	static cfg_opt_t options[2 * CONFIG_OPTIONS_MAX];
	struct config_source *source = &load->source;

	pthread_mutex_lock(&parsing);
	if (root[0].name == NULL)
		fill_schema(root, options);
	loading = load;
	for (load->file = 0; load->file < source->file_count; load->file++) {
		cfg_t *cfg = cfg_init(root, CFGF_NONE);

		CHECK(cfg != NULL);
		cfg_set_error_function(cfg, confuse_error);
		if (cfg_parse_buf(cfg, load->texts[load->file]) !=
			    CFG_SUCCESS &&
		    !source->bad)
			config_fault(source,
				     (struct config_place){load->file, 0},
				     "syntax", "cannot be parsed");
		cfg_free(cfg);
	}
	pthread_mutex_unlock(&parsing);
}

static void set_defaults(struct config_source *source, struct config *config)
{
	char reason[OPTION_REASON_MAX];

	for (size_t i = 0; i < config_option_count; i++) {
		const struct option *option = &config_options[i];
		const struct config_titled *titled =
			config_source_titled(source, option->section);

		if (option->fallback == NULL)
			continue;
		for (int n = titled ? 0 : -1; n < (titled ? titled->count : 0);
		     n++)
			CHECK(option_parse(option, option->fallback,
					   base_of(config, option, n), reason));
	}
}

static void set_ports_of_relays(struct config_source *source,
				struct config *config)
{
	const struct option *port =
		option_find(CONFIG_CLIENT_SECTION, "time_port");

	for (int i = 0; i < source->clients.count; i++)
		if (config->clients[i].address[0] != '\0' &&
		    config_source_option(source, port, i)->line == 0)
			config->clients[i].time_port = CONFIG_TIME_PORT;
}

/* Required options must be set. nodes_only: no others than those of nodes may
 * be. */
static void check_presence(struct config_source *source, bool nodes_only)
{
	for (size_t i = 0; i < config_option_count; i++) {
		const struct option *option = &config_options[i];
		const struct config_titled *titled =
			config_source_titled(source, option->section);
		int from = titled ? 0 : -1;
		int to = titled ? titled->count : 0;
		bool stray = nodes_only && titled != &source->nodes;

		for (int instance = from; instance < to; instance++) {
			bool set =
				config_source_option(source, option, instance)
					->line != 0;

			if (stray && set)
				config_option_fault(source, option, instance,
						    "only node sections are "
						    "allowed in this file");
			else if (!stray && !set &&
				 (option->flags & OPTION_REQUIRED))
				config_option_fault(source, option, instance,
						    "required, but not set");
		}
	}
	if (source->nodes.count == 0)
		config_fault(source, (struct config_place){0, 1}, "node",
			     "required: one section per node");
}

static void node_clash(struct config_source *source,
		       const struct config_node *nodes, const char *option,
		       uint32_t a, uint32_t b)
{
	const struct option *where = option_find("node", option);

	if (strstr(option, "port") != NULL)
		config_option_fault(source, where, (int)b,
				    "port already used by node \"%s\"",
				    nodes[a].name);
	else
		config_option_fault(source, where, (int)b,
				    "already the %s of node \"%s\"", option,
				    nodes[a].name);
}

/* config_text.c has checked that names differ. */
static void check_nodes(struct config_source *source,
			const struct config_node *nodes)
{
	static const char *const unique[] = {"id", "key", "raft_port",
					     "storage_port", "time_port"};

	for (uint32_t b = 0; b < (uint32_t)source->nodes.count; b++) {
		for (uint32_t a = 0; a <= b; a++) {
			for (size_t i = 0; i < sizeof(unique) / sizeof(*unique);
			     i++) {
				if (option_clashes(&nodes[a], &nodes[b],
						   unique[i]))
					node_clash(source, nodes, unique[i], a,
						   b);
			}
		}
	}
}

static void check_founders(struct config_source *source,
			   const struct config *config)
{
	uint32_t witness_count = 0;
	int last = 0;

	for (uint32_t i = 0; i < config->node_count; i++) {
		if (config->nodes[i].role == ROLE_WITNESS) {
			witness_count++;
			last = (int)i;
		}
	}
	if (!role_set_is_sound(config->node_count - witness_count,
			       witness_count))
		config_option_fault(
			source, option_find(CONFIG_NODE_SECTION, "role"), last,
			"at most half of the nodes may be "
			"witnesses, or a majority could have no "
			"data node");
}

/* A key or a name stands for one machine. */
static void check_client(struct config_source *source,
			 const struct config *config, int instance)
{
	const struct config_client *client = &config->clients[instance];
	const struct config_client *first =
		config_client_by_key(config, client->key);
	const struct option *key = option_find(CONFIG_CLIENT_SECTION, "key");

	if (first != client)
		config_option_fault(source, key, instance,
				    "already the key of client \"%s\"",
				    first->name);
	for (uint32_t i = 0; i < config->node_count; i++)
		if (memcmp(config->nodes[i].key, client->key,
			   CONFIG_KEY_BYTES) == 0)
			config_option_fault(source, key, instance,
					    "already the key of node \"%s\"",
					    config->nodes[i].name);
	if (config_titled_find(&source->nodes, client->name) >= 0)
		config_fault(source, source->clients.list[instance].place,
			     CONFIG_CLIENT_SECTION,
			     "\"%s\" is already the name of a node",
			     client->name);
	if ((client->address[0] == '\0') != (client->time_port == 0))
		config_option_fault(source,
				    option_find(CONFIG_CLIENT_SECTION,
						client->time_port ? "time_port"
								  : "address"),
				    instance,
				    "a relay needs both address and time_port");
	if (client->flight != 0 && client->flight < 8 * MIB)
		config_option_fault(
			source, option_find(CONFIG_CLIENT_SECTION, "flight"),
			instance,
			"must be 0, or at least 8 MiB: the largest request "
			"must fit");
}

static void demand(struct config_source *source, bool fact, const char *section,
		   const char *name, const char *reason)
{
	if (!fact)
		config_option_fault(source, option_find(section, name), -1,
				    "%s", reason);
}

/* Of one kind of limit; 0 is none. */
static void check_limit(struct config_source *source,
			const struct config_limit *limit, const char *per_user)
{
	demand(source, limit->total == 0 || limit->per_user <= limit->total,
	       "storage", per_user, "must not exceed the limit of all users");
}

static void check_limits(struct config_source *source,
			 const struct config *config)
{
	const struct config_limit *flight = &config->storage.flight;

	check_limit(source, &config->storage.clients, "clients_per_user");
	check_limit(source, flight, "flight_per_user");
	check_limit(source, &config->storage.sessions, "sessions_per_user");
	check_limit(source, &config->storage.open_files, "open_files_per_user");
	demand(source, flight->per_user == 0 || flight->per_user >= 8 * MIB,
	       "storage", "flight_per_user",
	       "must be 0, or at least 8 MiB: the largest request must fit");
	demand(source, flight->total == 0 || flight->total >= 16 * MIB,
	       "storage", "flight_max",
	       "must be 0, or at least 16 MiB: a user has half of it");
}

/* Options that refer to other nodes. Those may leave the cluster later. */
static void check_references(struct config_source *source,
			     const struct config *config)
{
	struct config_readers readers;

	demand(source, config_readers(config, &readers), "raft", "readers",
	       "must be all, none, or nodes by their names in this file or "
	       "by id");
	demand(source, !config->join || config->node_count > 1, "", "join",
	       "needs the node section of an existing member as well");
}

/* False: time_sync.refclocks is empty. */
static bool check_refclocks(struct config_source *source,
			    const struct config *config)
{
	char reason[CONFIG_REFCLOCKS_REASON_BYTES];
	struct config_refclocks refclocks;

	if (!config_refclocks_parse(config->time_sync.refclocks, &refclocks,
				    reason)) {
		demand(source, false, "time_sync", "refclocks", reason);
		return true;
	}
	demand(source,
	       refclocks.count == 0 ||
		       config->time_sync.reference == CONFIG_REFERENCE_NTP,
	       "time_sync", "refclocks", "needs time_sync.reference = ntp");
	/* The core sees twice the error, and that of reading, as a round trip.
	 */
	for (uint32_t i = 0; i < refclocks.count; i++)
		demand(source,
		       refclocks.list[i].error_ns <=
			       config->time_sync.max_rtt_ns * 2 / 5,
		       "time_sync", "refclocks",
		       "an error must not exceed 40 % of time_sync.max_rtt");
	return refclocks.count > 0;
}

/* Options that limit one another. */
static void check_together(struct config_source *source, struct config *config)
{
	const bool has_refclocks = check_refclocks(source, config);

	if (!config->time_sync.min_peers_set &&
	    config->time_sync.min_peers > config->time_sync.max_peers)
		config->time_sync.min_peers = config->time_sync.max_peers;
	demand(source,
	       config->time_sync.min_peers <= config->time_sync.max_peers,
	       "time_sync", "min_peers", "must not exceed time_sync.max_peers");
	demand(source,
	       config->time_sync.timeout_ns <=
		       config->time_sync.sync_interval_ns,
	       "time_sync", "timeout",
	       "must not exceed time_sync.sync_interval");
	demand(source,
	       config->time_sync.reference != CONFIG_REFERENCE_NTP ||
		       config->time_sync.servers.count > 0 || has_refclocks ||
		       config->time_sync.servers_dir[0] != '\0',
	       "time_sync", "servers",
	       "must name a server when time_sync.reference is ntp, unless "
	       "time_sync.refclocks names a clock");
	if (config_servers_are_mixed(&config->time_sync.servers))
		config_option_warning(source,
				      option_find("time_sync", "servers"), -1,
				      "some have NTS; the others are not used");
	demand(source,
	       config->time_sync.reference != CONFIG_REFERENCE_SYSTEM ||
		       !config->time_sync.discipline_system_clock,
	       "time_sync", "discipline_system_clock",
	       "cannot be combined with time_sync.reference = system: the "
	       "clock would follow itself");
	demand(source,
	       config->raft.election_timeout_min_ns <
		       config->raft.election_timeout_max_ns,
	       "raft", "election_timeout_min",
	       "must be below raft.election_timeout_max");
	demand(source,
	       config->raft.heartbeat_min_ns <
		       config->raft.election_timeout_min_ns,
	       "raft", "heartbeat_min",
	       "must be below raft.election_timeout_min");
	demand(source, config_log_bytes(config) >= MIB, "raft", "log_bytes_max",
	       "must be 0, or 1MiB or more");
	demand(source,
	       config->raft.snapshot_after_bytes < config_log_bytes(config),
	       "raft", "snapshot_after",
	       "must be below raft.log_bytes_max, or 192MiB if that is 0");
	demand(source,
	       config->storage.inline_max_bytes <= config->storage.chunk_bytes,
	       "storage", "inline_max", "must not exceed storage.chunk");
	demand(source, config->storage.chunk_bytes % 4096 == 0, "storage",
	       "chunk", "must be a multiple of 4 KiB");
	demand(source, config->storage.map_bytes % 4096 == 0, "storage", "map",
	       "must be a multiple of 4 KiB");
	demand(source,
	       config->supervisor.watchdog_ns == 0 ||
		       config->supervisor.watchdog_ns >= 3 * NS_PER_SEC,
	       "supervisor", "watchdog",
	       "must be 0, or at least 3 s: daemons send a heartbeat every "
	       "second");
	demand(source,
	       (config->grpc.certificate[0] == '\0') ==
		       (config->grpc.key[0] == '\0'),
	       "grpc", config->grpc.key[0] == '\0' ? "certificate" : "key",
	       "grpc.certificate and grpc.key go together");
	check_limits(source, config);
	for (int i = 0; i < source->clients.count; i++)
		check_client(source, config, i);
}

static void settle_objects(struct config_source *source,
			   struct config_objects *objects)
{
	const char *fault = config_objects_settle_endpoint(objects);

	demand(source, fault == NULL, "objects", "endpoint", fault);
	fault = config_objects_settle_prefix(objects);
	demand(source, fault == NULL, "objects", "prefix", fault);
	if (objects->endpoint[0] == '\0')
		return;
	demand(source, objects->bucket[0] != '\0', "objects", "bucket",
	       "required with objects.endpoint");
	demand(source, config_objects_is_name(objects->bucket), "objects",
	       "bucket", "is not the name of a bucket");
	demand(source, objects->region[0] != '\0', "objects", "region",
	       "may not be empty");
}

static int node_order(const void *a, const void *b)
{
	const struct config_node *x = a;
	const struct config_node *y = b;

	return (x->id > y->id) - (x->id < y->id);
}

static void find_self(struct config_source *source, struct config *config,
		      bool may_be_client)
{
	for (uint32_t i = 0; i < config->node_count; i++) {
		if (strcmp(config->nodes[i].name, config->self) == 0) {
			config->self_index = i;
			return;
		}
	}
	config->is_client = config_client_named(config, config->self) != NULL;
	demand(source, config->is_client, "", "self",
	       "there is no node section of this name");
	demand(source, !config->is_client || may_be_client, "", "self",
	       "names a remote client, but this works only on a node");
}

static void digest_text(crypto_hash_sha256_state *hash, const char *name,
			const char *value)
{
	crypto_hash_sha256_update(hash, (const uint8_t *)name, strlen(name));
	crypto_hash_sha256_update(hash, (const uint8_t *)"=", 1);
	crypto_hash_sha256_update(hash, (const uint8_t *)value, strlen(value));
	crypto_hash_sha256_update(hash, (const uint8_t *)"\n", 1);
}

/* "section.name=value" of one option. */
static void digest_option(crypto_hash_sha256_state *hash,
			  const struct option *option, const void *base)
{
	char name[96];
	char value[OPTION_VALUE_MAX];

	snprintf(name, sizeof(name), "%s.%s", option->section, option->name);
	option_format(option, base, value);
	digest_text(hash, name, value);
}

/* Over the lines of what is agreed, in the schema's order. */
static void make_digest(struct config *config)
{
	crypto_hash_sha256_state hash;

	crypto_hash_sha256_init(&hash);
	digest_text(&hash, "raftfs.conf", "2");
	for (size_t i = 0; i < config_option_count; i++) {
		if (config_options[i].flags & OPTION_AGREED)
			digest_option(&hash, &config_options[i], config);
	}
	crypto_hash_sha256_final(&hash, config->digest);
}

/* Over the lines of each node, ascending by id. */
static void make_nodes_digest(struct config *config)
{
	crypto_hash_sha256_state hash;

	crypto_hash_sha256_init(&hash);
	for (uint32_t n = 0; n < config->node_count; n++) {
		digest_text(&hash, "node", config->nodes[n].name);
		for (size_t i = 0; i < config_option_count; i++) {
			const struct option *option = &config_options[i];

			if (strcmp(option->section, CONFIG_NODE_SECTION) == 0 &&
			    !option_is_left_out(option, &config->nodes[n]))
				digest_option(&hash, option, &config->nodes[n]);
		}
	}
	crypto_hash_sha256_final(&hash, config->nodes_digest);
}

/* A file's whole text, NUL-terminated, the caller's to free; NULL: told. */
static char *read_text(struct config_source *source, int file, int fd)
{
	char *text = malloc(FILE_BYTES_MAX + 1);
	size_t used = 0;
	ssize_t got = 0;

	if (text == NULL) {
		config_fault(source, (struct config_place){file, 0}, "",
			     "out of memory");
		return NULL;
	}
	/* pread: the descriptor, and so its offset, may be shared. */
	while (used <= FILE_BYTES_MAX &&
	       (got = pread(fd, text + used, FILE_BYTES_MAX + 1 - used,
			    (off_t)used)) > 0)
		used += (size_t)got;
	if (got < 0)
		config_fault(source, (struct config_place){file, 0}, "", "%s",
			     strerror(errno));
	else if (used > FILE_BYTES_MAX)
		config_fault(source, (struct config_place){file, 0}, "",
			     "larger than 1 MiB");
	else if (used >= 2 && (memcmp(text, "\xff\xfe", 2) == 0 ||
			       memcmp(text, "\xfe\xff", 2) == 0))
		config_fault(source, (struct config_place){file, 0}, "",
			     "UTF-16 text: save it as UTF-8");
	else if (memchr(text, '\0', used) != NULL)
		config_fault(source, (struct config_place){file, 0}, "",
			     "not a text file");
	else {
		text[used] = '\0';
		return text;
	}
	free(text);
	return NULL;
}

static void load_fd(struct load *load, int fd, const char *path)
{
	int file = config_source_add(&load->source, path);

	if (file < 0)
		return;
	load->texts[file] = read_text(&load->source, file, fd);
	if (load->texts[file] == NULL)
		load->unreadable = true;
	else
		config_text_check(&load->source, file, load->texts[file]);
}

static void load_path(struct load *load, const char *path)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY);
	int file;

	if (fd >= 0) {
		load_fd(load, fd, path);
		close(fd);
		return;
	}
	file = config_source_add(&load->source, path);
	if (file >= 0)
		config_fault(&load->source, (struct config_place){file, 0}, "",
			     "%s", strerror(errno));
	load->unreadable = true;
}

static int is_conf(const struct dirent *entry)
{
	size_t length = strlen(entry->d_name);

	return entry->d_name[0] != '.' && length > 5 &&
	       strcmp(entry->d_name + length - 5, ".conf") == 0;
}

/* *.conf of conf.d beside the main file, in the order of their names. */
static void load_conf_d(struct load *load, const char *path)
{
	char dir[CONFIG_PATH_MAX + 8];
	char file[2 * CONFIG_PATH_MAX + 16];
	const char *slash = strrchr(path, '/');
	struct dirent **names = NULL;
	int count;

	snprintf(dir, sizeof(dir), "%.*sconf.d",
		 slash != NULL ? (int)(slash - path) + 1 : 0, path);
	count = scandir(dir, &names, is_conf, alphasort);
	for (int i = 0; i < count; i++) {
		snprintf(file, sizeof(file), "%s/%s", dir, names[i]->d_name);
		load_path(load, file);
		free(names[i]);
	}
	free(names);
}

/* See config_solo.h. */
static bool is_solo(const struct load *load)
{
	return load->source.nodes.count == 0 &&
	       load->source.clients.count == 0 &&
	       load->config.self[0] == '\0' &&
	       load->config.time_sync.reference != CONFIG_REFERENCE_CLUSTER;
}

static bool complete_solo(struct load *load)
{
	struct config *config = &load->config;
	struct config_node *self = &config->nodes[0];

	if (!load->may_be_client)
		config_fault(&load->source, (struct config_place){0, 1}, "node",
			     "required: without a node section this file is "
			     "only for raftfs-timesyncd and \"raftfs clock\"");
	if (!load->source.bad)
		check_together(&load->source, config);
	if (load->source.bad)
		return false;
	*self = (struct config_node){.id = 1, .name = "local"};
	snprintf(self->address, sizeof(self->address), "%s",
		 config->time_sync.serve_ntp != 0 ? "0.0.0.0" : "127.0.0.1");
	memcpy(config->self, self->name, sizeof(config->self));
	memcpy(config->cluster_id, self->name, sizeof(config->cluster_id));
	config->node_count = 1;
	make_digest(config);
	make_nodes_digest(config);
	return true;
}

static void take_values(struct load *load)
{
	struct config_source *source = &load->source;
	struct config *config = &load->config;

	set_defaults(source, config);
	config->node_count = (uint32_t)source->nodes.count;
	for (int i = 0; i < source->nodes.count; i++)
		snprintf(config->nodes[i].name, CONFIG_NAME_MAX, "%s",
			 source->nodes.list[i].name);
	config->client_count = (uint32_t)source->clients.count;
	for (int i = 0; i < source->clients.count; i++)
		memcpy(config->clients[i].name, source->clients.list[i].name,
		       CONFIG_NAME_MAX);
	read_values(load);
}

/* The checked texts become load->config. nodes_only: they hold nodes alone. */
static bool evaluate(struct load *load, bool nodes_only)
{
	struct config_source *source = &load->source;
	struct config *config = &load->config;

	take_values(load);
	if (!nodes_only && is_solo(load))
		return complete_solo(load);
	set_ports_of_relays(source, config);
	check_presence(source, nodes_only);
	if (source->bad)
		return false;
	if (!nodes_only && !load->handed)
		check_references(source, config);
	if (!nodes_only && !load->handed && !config->join &&
	    config_client_named(config, config->self) == NULL)
		check_founders(source, config);
	if (!nodes_only) {
		check_together(source, config);
		settle_objects(source, &config->objects);
	}
	check_nodes(source, config->nodes);
	qsort(config->nodes, config->node_count, sizeof(config->nodes[0]),
	      node_order);
	if (!nodes_only && !source->bad)
		find_self(source, config, load->may_be_client);
	if (source->bad)
		return false;
	make_digest(config);
	make_nodes_digest(config);
	return true;
}

static void load_free(struct load *load)
{
	for (int i = 0; i < load->source.file_count; i++)
		free(load->texts[i]);
	free(load);
}

/* load is freed; *config is written only on RFS_ERR_OK. */
static enum rfs_err complete(struct load *load, bool nodes_only,
			     const char *path, struct config *config)
{
	enum rfs_err err = RFS_ERR_INVALID;

	if (load->unreadable)
		err = RFS_ERR_IO;
	else if (!load->source.bad && evaluate(load, nodes_only))
		err = RFS_ERR_OK;
	if (err == RFS_ERR_OK) {
		*config = load->config;
		snprintf(config->path, sizeof(config->path), "%s", path);
	}
	load_free(load);
	return err;
}

static struct load *load_new(const struct config_errors *errors)
{
	struct load *load = calloc(1, sizeof(*load));

	if (load != NULL)
		load->source.errors = errors;
	return load;
}

static enum rfs_err load_files(const char *path, bool may_be_client,
			       const struct config_errors *errors,
			       struct config *config)
{
	struct load *load = load_new(errors);

	if (load == NULL)
		return RFS_ERR_NOMEM;
	load->may_be_client = may_be_client;
	if (strlen(path) >= CONFIG_PATH_MAX) {
		config_source_add(&load->source, path);
		config_fault(&load->source, (struct config_place){0}, "",
			     "path too long");
		load->unreadable = true;
	} else {
		load_path(load, path);
		load_conf_d(load, path);
	}
	return complete(load, false, path, config);
}

enum rfs_err config_load(const char *path, const struct config_errors *errors,
			 struct config *config)
{
	return load_files(path, false, errors, config);
}

enum rfs_err config_load_any(const char *path,
			     const struct config_errors *errors,
			     struct config *config)
{
	return load_files(path, true, errors, config);
}

static void load_text(struct load *load, const char *text)
{
	const int file =
		config_source_add(&load->source, "the new raftfs.conf");

	load->texts[file] = strdup(text);
	CHECK(load->texts[file] != NULL);
	config_text_check(&load->source, file, load->texts[file]);
}

bool config_given_read(enum config_part part, const char *from,
		       struct config_given *given)
{
	struct load *load = load_new(&config_errors_print);

	CHECK(load != NULL);
	if (part == CONFIG_PART_TEXT)
		load_text(load, from);
	else if (part == CONFIG_PART_FILE)
		load_path(load, from);
	else
		load_conf_d(load, from);
	if (!load->source.bad)
		take_values(load);
	const bool is_good = !load->source.bad;

	given->values = load->config;
	for (size_t i = 0; i < config_option_count; i++) {
		const struct option *option = &config_options[i];

		given->is_set[i] =
			!option_section_is_titled(option->section) &&
			config_source_option(&load->source, option, -1)->line !=
				0;
	}
	load_free(load);
	return is_good;
}

static enum rfs_err load_open(int fd, const char *path, bool handed,
			      const struct config_errors *errors,
			      struct config *config)
{
	struct load *load = load_new(errors);

	if (load == NULL)
		return RFS_ERR_NOMEM;
	load->handed = handed;
	load_fd(load, fd, path);
	return complete(load, false, path, config);
}

enum rfs_err config_load_fd(int fd, const char *path,
			    const struct config_errors *errors,
			    struct config *config)
{
	return load_open(fd, path, false, errors, config);
}

enum rfs_err config_load_handed(int fd, struct config *config)
{
	const struct config_errors errors = {.line = config_errors_log.line};

	return load_open(fd, "raftfs.conf", true, &errors, config);
}

/* A wrong bit in a key or an address would keep the node from starting. Files
 * of earlier releases have no sum. */
static void check_members_sum(struct load *load, const char *path)
{
	FILE *in = fopen(path, "re");
	const size_t length = strlen(MEMBERS_SUM_PREFIX);
	uint32_t sum = 0;
	char line[256];

	if (in == NULL)
		return;
	while (fgets(line, sizeof(line), in) != NULL) {
		if (strncmp(line, MEMBERS_SUM_PREFIX, length) == 0 &&
		    strtoul(line + length, NULL, 16) != sum)
			config_fault(&load->source, (struct config_place){0, 0},
				     "",
				     "wrong checksum; raftd will write the "
				     "file again");
		sum = crc32c(sum, line, strlen(line));
	}
	fclose(in);
}

enum rfs_err config_load_members(const char *path,
				 const struct config_errors *errors,
				 struct config_members *members)
{
	struct load *load;
	struct config *config;
	enum rfs_err err = RFS_ERR_NOMEM;

	if (access(path, F_OK) != 0 && errno == ENOENT)
		return RFS_ERR_NOENT;
	load = load_new(errors);
	config = calloc(1, sizeof(*config));
	if (load != NULL && config != NULL) {
		load_path(load, path);
		check_members_sum(load, path);
		err = complete(load, true, path, config);
	} else {
		free(load);
	}
	if (err == RFS_ERR_OK) {
		members->count = config->node_count;
		memcpy(members->nodes, config->nodes, sizeof(members->nodes));
	}
	free(config);
	return err;
}

enum config_standing config_set_members(struct config *config,
					const struct config_members *members)
{
	const struct config_node self = *config_self(config);
	uint32_t count = members->count;
	bool among = false;

	memcpy(config->nodes, members->nodes, sizeof(config->nodes));
	for (uint32_t i = 0; i < count; i++)
		among |= members->nodes[i].id == self.id;
	if (!among && count == CONFIG_NODES_MAX)
		count--; /* one less to be heard of: it is out anyway */
	if (!among)
		config->nodes[count++] = self;
	config->node_count = count;
	qsort(config->nodes, count, sizeof(config->nodes[0]), node_order);
	for (uint32_t i = 0; i < count; i++) {
		if (config->nodes[i].id == self.id)
			config->self_index = i;
	}
	make_nodes_digest(config);
	return among ? CONFIG_STANDING_MEMBER : CONFIG_STANDING_REMOVED;
}

enum rfs_err config_overlay(struct config *config,
			    const struct config_errors *errors,
			    enum config_standing *standing)
{
	char path[CONFIG_PATH_MAX + sizeof(CONFIG_MEMBERS_FILE) + 1];
	struct config_members members;
	enum rfs_err err;

	snprintf(path, sizeof(path), "%s/" CONFIG_MEMBERS_FILE,
		 config->data_dir);
	err = config_load_members(path, errors, &members);
	if (err == RFS_ERR_NOENT)
		*standing = CONFIG_STANDING_NONE;
	else if (err == RFS_ERR_OK)
		*standing = config_set_members(config, &members);
	return err == RFS_ERR_NOENT ? RFS_ERR_OK : err;
}
