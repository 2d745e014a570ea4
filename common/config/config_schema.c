/* The table of options, and their values as text and back. */
#include "common/config/config_schema.h"

#include <ctype.h>
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "common/config/config_servers.h"
#include "common/os/keys.h"
#include "common/nearest.h"
#include "common/units.h"
#include "common/value.h"

#define US  1e3
#define MS  1e6
#define SEC 1e9
#define MIN (60 * SEC)
#define DAY (86400 * SEC)

#define MEMBER(type, field)                                                    \
	offsetof(struct type, field), sizeof(((struct type *)0)->field)
#define TOP(name, kind, flags, min, max, def)                                  \
	{                                                                      \
		"", #name, kind, flags, MEMBER(config, name), min, max, def    \
	}
#define NODE(name, kind, flags, min, max, def)                                 \
	{                                                                      \
		CONFIG_NODE_SECTION, #name, kind, flags,                       \
			MEMBER(config_node, name), min, max, def               \
	}
#define CLIENT(name, kind, flags, min, max, def)                               \
	{                                                                      \
		CONFIG_CLIENT_SECTION, #name, kind, flags,                     \
			MEMBER(config_client, name), min, max, def             \
	}
#define OPT(section, name, field, kind, flags, min, max, def)                  \
	{                                                                      \
#section, name, kind, flags, MEMBER(config, section.field),    \
			min, max, def                                          \
	}

#define D OPTION_DURATION
#define S OPTION_SIZE

/* Upper ends are where a value stops making sense, not what is wise. Durations
 * stay below 2^53 ns, so that their text reads back exactly. run_dir leaves
 * room for a socket's name in the 108 bytes of sun_path. */
const struct option config_options[] = {
	TOP(self, OPTION_NAME, OPTION_REQUIRED | OPTION_FIXED, 0, 0, NULL),
	TOP(data_dir, OPTION_PATH, OPTION_FIXED, 1, 255, "/var/lib/raftfs"),
	TOP(chunk_dir, OPTION_PATH, OPTION_FIXED, 0, 255, ""),
	TOP(run_dir, OPTION_PATH, OPTION_FIXED, 1, 80, "/run/raftfs"),
	TOP(key_file, OPTION_PATH, OPTION_FIXED, 1, 255,
	    "/etc/raftfs/node.key"),
	TOP(join, OPTION_BOOL, 0, 0, 0, "false"),
	TOP(founded, OPTION_BOOL, 0, 0, 0, "false"),

	{"cluster", "id", OPTION_NAME, OPTION_REQUIRED | OPTION_AGREED,
	 MEMBER(config, cluster_id), 0, 0, NULL},

	NODE(id, OPTION_U32, OPTION_REQUIRED, 1, 1e6, NULL),
	NODE(address, OPTION_ADDRESS, OPTION_REQUIRED, 0, 0, NULL),
	NODE(raft_port, OPTION_PORT, 0, 1, 65535, "7101"),
	NODE(storage_port, OPTION_PORT, 0, 1, 65535, "7102"),
	NODE(time_port, OPTION_PORT, 0, 1, 65535, "7103"),
	NODE(key, OPTION_KEY, OPTION_REQUIRED, 0, 0, NULL),
	NODE(role, OPTION_ROLE, OPTION_RARE, 0, 0, "data"),

	CLIENT(key, OPTION_KEY, OPTION_REQUIRED, 0, 0, NULL),
	CLIENT(allow, OPTION_ALLOW, OPTION_REQUIRED, 0, 0, NULL),
	CLIENT(squash, OPTION_SQUASH, 0, 0, 0, "root"),
	CLIENT(anon_uid, OPTION_U32, 0, 1, UINT32_MAX - 1, "65534"),
	CLIENT(anon_gid, OPTION_U32, 0, 1, UINT32_MAX - 1, "65534"),
	CLIENT(connections, OPTION_U64, 0, 0, 1e6, "0"),
	CLIENT(flight, S, 0, 0, 0x1p40, "0"),
	CLIENT(sessions, OPTION_U64, 0, 0, 1e6, "0"),
	CLIENT(open_files, OPTION_U64, 0, 0, 1e9, "0"),
	CLIENT(address, OPTION_ADDRESS, OPTION_EMPTY, 0, 0, ""),
	CLIENT(time_port, OPTION_PORT, 0, 0, 65535, "0"),

	OPT(time_sync, "sync_interval", sync_interval_ns, D, OPTION_SECONDS,
	    10 * MS, DAY, "60"),
	OPT(time_sync, "min_peers", min_peers, OPTION_U32, 0, 1, 9, "3"),
	OPT(time_sync, "max_peers", max_peers, OPTION_U32, 0, 1, 9, "5"),
	OPT(time_sync, "timeout", timeout_ns, D, OPTION_SECONDS, 1 * MS, MIN,
	    "1.0"),
	OPT(time_sync, "drift_threshold", drift_threshold, OPTION_DOUBLE, 0,
	    1e-9, 1e6, "0.1"),
	OPT(time_sync, "adjustment_rate", adjustment_rate, OPTION_DOUBLE, 0,
	    1e-6, 1, "0.1"),
	OPT(time_sync, "history_size", history_size, OPTION_U32, 0, 1, 64,
	    "10"),
	OPT(time_sync, "burst", burst, OPTION_U32, 0, 1, 8, "1"),
	OPT(time_sync, "max_rate_ppm", max_rate_ppm, OPTION_DOUBLE,
	    OPTION_AGREED, 1, 10000, "200"),
	OPT(time_sync, "bound_growth_ppm", bound_growth_ppm, OPTION_DOUBLE, 0,
	    0, 10000, "0"),
	OPT(time_sync, "max_slew_ppm", max_slew_ppm, OPTION_DOUBLE, 0, 1, 10000,
	    "500"),
	OPT(time_sync, "max_correction", max_correction_ns, D, 0, 1 * MS,
	    60 * MIN, "250ms"),
	OPT(time_sync, "target_bound", target_bound_ns, D, 0, 1 * US, MIN,
	    "1ms"),
	OPT(time_sync, "busy_bound", busy_bound_ns, D, 0, 1 * US, MIN, "100us"),
	OPT(time_sync, "void_after", void_after_ns, D, 0, SEC, 7 * DAY,
	    "10min"),
	OPT(time_sync, "max_rtt", max_rtt_ns, D, 0, 100 * US, MIN, "500ms"),
	OPT(time_sync, "reference", reference, OPTION_REFERENCE, OPTION_FIXED,
	    0, 0, "cluster"),
	OPT(time_sync, "servers", servers, OPTION_SERVERS, 0, 0, 0, ""),
	OPT(time_sync, "servers_dir", servers_dir, OPTION_PATH, OPTION_FIXED, 0,
	    255, ""),
	OPT(time_sync, "refclocks", refclocks, OPTION_TEXT, OPTION_FIXED, 0, 0,
	    ""),
	OPT(time_sync, "nts_ca", nts_ca, OPTION_PATH, OPTION_FIXED, 0, 255, ""),
	OPT(time_sync, "nts_bootstrap", nts_bootstrap, OPTION_BOOL, 0, 0, 0,
	    "false"),
	OPT(time_sync, "serve_ntp", serve_ntp, OPTION_PORT, OPTION_FIXED, 0,
	    65535, "0"),
	OPT(time_sync, "serve_local", serve_local, OPTION_BOOL, 0, 0, 0,
	    "false"),
	OPT(time_sync, "discipline_system_clock", discipline_system_clock,
	    OPTION_BOOL, OPTION_FIXED, 0, 0, "false"),
	OPT(time_sync, "step_threshold", step_threshold_ns, D, OPTION_SECONDS,
	    1 * MS, DAY, "1s"),
	OPT(time_sync, "step_limit", step_limit, OPTION_I32, 0, -1, 1e6, "3"),
	OPT(time_sync, "max_change", max_change_ns, D, OPTION_SECONDS, 0,
	    365 * DAY, "1d"),
	OPT(time_sync, "follow_wall_clock", follow_wall_clock, OPTION_BOOL, 0, 0,
	    0, "true"),
	OPT(time_sync, "vmclock", vmclock, OPTION_PATH, OPTION_FIXED, 0, 255,
	    "/dev/vmclock0"),
	OPT(time_sync, "clockbound", clockbound, OPTION_PATH, OPTION_FIXED, 0,
	    255, ""),
	OPT(time_sync, "clockbound_version", clockbound_version, OPTION_U32,
	    OPTION_FIXED, 1, 2, "2"),
	OPT(time_sync, "clockbound_cluster", clockbound_cluster, OPTION_BOOL,
	    OPTION_FIXED, 0, 0, "false"),
	OPT(time_sync, "site", site, OPTION_NAME, 0, 0, 0, ""),

	OPT(raft, "election_timeout_min", election_timeout_min_ns, D, 0,
	    10 * MS, MIN, "50ms"),
	OPT(raft, "election_timeout_max", election_timeout_max_ns, D, 0,
	    20 * MS, 10 * MIN, "3s"),
	OPT(raft, "heartbeat_min", heartbeat_min_ns, D, 0, 1 * MS, MIN, "20ms"),
	OPT(raft, "heartbeat_idle", heartbeat_idle_ns, D, OPTION_FIXED, 0,
	    1000 * MS, "400ms"),
	OPT(raft, "lease", lease_ns, D, 0, 0, MIN, "50ms"),
	OPT(raft, "readers", readers, OPTION_TEXT, OPTION_FIXED, 0, 0, "all"),
	OPT(raft, "segment", segment_bytes, S, OPTION_FIXED, 0x1p23, 0x1p30,
	    "16MiB"),
	OPT(raft, "snapshot_after", snapshot_after_bytes, S, 0, 0x1p16, 0x1p40,
	    "64MiB"),
	OPT(raft, "snapshot_after_entries", snapshot_after_entries, OPTION_U64,
	    0, 10, 1e12, "100000"),
	OPT(raft, "scrub_interval", scrub_interval_ns, D, 0, 0, 30 * DAY, "1h"),
	OPT(raft, "log_bytes_max", log_bytes_max, S, OPTION_FIXED, 0, 0x1p40,
	    "192MiB"),

	OPT(storage, "inline_max", inline_max_bytes, S, OPTION_AGREED, 0,
	    0x1p18, "64KiB"),
	OPT(storage, "chunk", chunk_bytes, S, OPTION_AGREED, 0x1p16, 0x1p20,
	    "1MiB"),
	OPT(storage, "map", map_bytes, S, OPTION_FIXED, 0x1p20, 0x1p45,
	    "64GiB"),
	OPT(storage, "journal", journal_bytes, S, OPTION_FIXED, 0x1p16, 0x1p30,
	    "16MiB"),
	OPT(storage, "watch_memory", watch_bytes, S, OPTION_FIXED, 0x1p20,
	    0x1p32, "256MiB"),
	OPT(storage, "reserve", reserve_bytes, S, 0, 0, 0x1p45, "64MiB"),
	OPT(storage, "scrub_interval", scrub_interval_ns, D, 0, 0, 365 * DAY,
	    "7d"),
	OPT(storage, "scrub_rate", scrub_rate_bytes, S, 0, 0x1p16, 0x1p40,
	    "32MiB"),
	OPT(storage, "session_timeout", session_timeout_ns, D, OPTION_AGREED,
	    SEC, DAY, "60s"),
	OPT(storage, "clients_per_user", clients.per_user, OPTION_U64, 0, 0,
	    1e6, "512"),
	OPT(storage, "clients_max", clients.total, OPTION_U64, 0, 0, 1e6,
	    "4096"),
	OPT(storage, "flight_per_user", flight.per_user, S, 0, 0, 0x1p40,
	    "128MiB"),
	OPT(storage, "flight_max", flight.total, S, 0, 0, 0x1p40, "512MiB"),
	OPT(storage, "sessions_per_user", sessions.per_user, OPTION_U64, 0, 0,
	    1e6, "1024"),
	OPT(storage, "sessions_max", sessions.total, OPTION_U64, 0, 0, 1e6,
	    "16384"),
	OPT(storage, "open_files_per_user", open_files.per_user, OPTION_U64, 0,
	    0, 1e9, "65536"),
	OPT(storage, "open_files_max", open_files.total, OPTION_U64, 0, 0, 1e9,
	    "1000000"),

	OPT(objects, "endpoint", endpoint, OPTION_TEXT, 0, 0, 0, ""),
	OPT(objects, "bucket", bucket, OPTION_NAME, 0, 0, 0, ""),
	OPT(objects, "prefix", prefix, OPTION_TEXT, 0, 0, 0, ""),
	OPT(objects, "region", region, OPTION_NAME, 0, 0, 0, "us-east-1"),
	OPT(objects, "ca", ca, OPTION_PATH, 0, 0, 255, ""),
	OPT(objects, "credentials", credentials, OPTION_PATH, 0, 1, 255,
	    "/etc/raftfs/objects.credentials"),
	OPT(objects, "encryption_key", encryption_key, OPTION_PATH, 0, 0, 255,
	    ""),
	OPT(objects, "cache", cache_bytes, S, 0, 0, 0x1p50, "10GiB"),
	OPT(objects, "checkpoint_interval", checkpoint_interval_ns, D, 0, SEC,
	    7 * DAY, "15min"),
	OPT(objects, "scrub_interval", scrub_interval_ns, D, 0, 0, 3650 * DAY,
	    "60d"),
	OPT(objects, "scrub_rate", scrub_bytes_per_sec, S, 0, 1024, 0x1p40,
	    "4MiB"),

	OPT(grpc, "address", address, OPTION_ADDRESS, 0, 0, 0, "127.0.0.1"),
	OPT(grpc, "port", port, OPTION_PORT, 0, 0, 65535, "0"),
	OPT(grpc, "certificate", certificate, OPTION_PATH, 0, 0, 255, ""),
	OPT(grpc, "key", key, OPTION_PATH, 0, 0, 255, ""),
	OPT(grpc, "client_ca", client_ca, OPTION_PATH, 0, 0, 255, ""),

	OPT(metrics, "enabled", enabled, OPTION_BOOL, 0, 0, 0, "true"),
	OPT(metrics, "address", address, OPTION_ADDRESS, OPTION_ANY, 0, 0,
	    "127.0.0.1"),
	OPT(metrics, "port", port, OPTION_PORT, 0, 0, 65535, "0"),
	OPT(metrics, "interval", interval_ns, D, 0, SEC, 10 * MIN, "10s"),

	OPT(supervisor, "user", user, OPTION_NAME, OPTION_FIXED, 0, 0, ""),
	OPT(supervisor, "cgroups", cgroups, OPTION_BOOL, OPTION_FIXED, 0, 0,
	    "true"),
	OPT(supervisor, "bpf", bpf, OPTION_BOOL, OPTION_FIXED, 0, 0, "true"),
	OPT(supervisor, "watchdog", watchdog_ns, D, 0, 0, 10 * MIN, "5s"),
	OPT(supervisor, "stop_timeout", stop_timeout_ns, D, 0, 10 * MS,
	    10 * MIN, "5s"),
	OPT(supervisor, "restarts", restarts_max, OPTION_U32, 0, 1, 64, "10"),
	OPT(supervisor, "restarts_window", restarts_window_ns, D, 0, SEC, DAY,
	    "60s"),

	{"log", "level", OPTION_LEVEL, 0, MEMBER(config, log_level), 0, 0,
	 "notice"},
};
const size_t config_option_count =
	sizeof(config_options) / sizeof(config_options[0]);

const struct option *option_find(const char *section, const char *name)
{
	for (size_t i = 0; i < config_option_count; i++) {
		if (strcmp(config_options[i].section, section) == 0 &&
		    strcmp(config_options[i].name, name) == 0)
			return &config_options[i];
	}
	return NULL;
}

bool option_section_is_titled(const char *section)
{
	return strcmp(section, CONFIG_NODE_SECTION) == 0 ||
	       strcmp(section, CONFIG_CLIENT_SECTION) == 0;
}

bool option_section_exists(const char *section)
{
	for (size_t i = 0; i < config_option_count; i++) {
		if (strcmp(config_options[i].section, section) == 0)
			return true;
	}
	return false;
}

bool option_is_left_out(const struct option *option, const void *base)
{
	const uint8_t *place = (const uint8_t *)base + option->offset;

	if (!(option->flags & OPTION_RARE))
		return false;
	for (size_t i = 0; i < option->bytes; i++)
		if (place[i] != 0)
			return false;
	return true;
}

size_t option_set_offset(const struct option *option)
{
	if (option_section_is_titled(option->section))
		return 0;
	switch (option->offset) {
	case offsetof(struct config, time_sync.sync_interval_ns):
		return offsetof(struct config, time_sync.sync_interval_set);
	case offsetof(struct config, time_sync.min_peers):
		return offsetof(struct config, time_sync.min_peers_set);
	case offsetof(struct config, time_sync.max_peers):
		return offsetof(struct config, time_sync.max_peers_set);
	case offsetof(struct config, time_sync.timeout_ns):
		return offsetof(struct config, time_sync.timeout_set);
	case offsetof(struct config, time_sync.void_after_ns):
		return offsetof(struct config, time_sync.void_after_set);
	case offsetof(struct config, time_sync.max_rtt_ns):
		return offsetof(struct config, time_sync.max_rtt_set);
	case offsetof(struct config, time_sync.max_slew_ppm):
		return offsetof(struct config, time_sync.max_slew_set);
	case offsetof(struct config, time_sync.step_threshold_ns):
		return offsetof(struct config, time_sync.step_threshold_set);
	case offsetof(struct config, time_sync.step_limit):
		return offsetof(struct config, time_sync.step_limit_set);
	case offsetof(struct config, storage.reserve_bytes):
		return offsetof(struct config, storage.reserve_set);
	default:
		return 0;
	}
}

/* "10 ms", "64 KiB" or "3", as the kind wants it. */
static const char *bound_text(const struct option *option, double bound,
			      char *buf, size_t size)
{
	if (option->kind == OPTION_DURATION)
		return units_format_duration((int64_t)bound, buf, size);
	if (option->kind == OPTION_SIZE)
		return units_format_size((uint64_t)bound, buf, size);
	snprintf(buf, size, "%.10g", bound);
	return buf;
}

static bool in_range(const struct option *option, double value, char *reason)
{
	char low[32];
	char high[32];

	if (value >= option->min && value <= option->max)
		return true;
	snprintf(reason, OPTION_REASON_MAX, "must be from %s to %s",
		 bound_text(option, option->min, low, sizeof(low)),
		 bound_text(option, option->max, high, sizeof(high)));
	return false;
}

static bool fail(char *reason, const char *text)
{
	snprintf(reason, OPTION_REASON_MAX, "%s", text);
	return false;
}

/* Text that is printed between double quotes must read back unchanged. */
static bool printable(const char *text)
{
	for (const char *at = text; *at != '\0'; at++) {
		if ((unsigned char)*at < ' ' || *at == 0x7f || *at == '"' || *at == '\\' ||
		    *at == '$')
			return false;
	}
	return true;
}

static bool name_like(const char *text)
{
	for (const char *at = text; *at != '\0'; at++) {
		if (!isalnum((unsigned char)*at) && strchr("._-", *at) == NULL)
			return false;
	}
	return true;
}

bool option_is_title(const char *text)
{
	size_t length = strlen(text);

	return length > 0 && length < CONFIG_NAME_MAX && name_like(text);
}

static bool parse_string(const struct option *option, const char *text,
			 char *place, char *reason)
{
	size_t length = strlen(text);

	if (length >= option->bytes) {
		snprintf(reason, OPTION_REASON_MAX, "longer than %zu bytes",
			 option->bytes - 1);
		return false;
	}
	if (!printable(text))
		return fail(reason, "must not contain control characters, "
				    "quotes, backslashes or $");
	if (option->kind == OPTION_NAME && !name_like(text))
		return fail(
			reason,
			"must contain only letters, digits, '.', '_' and '-'");
	if (length == 0 && (option->flags & OPTION_REQUIRED))
		return fail(reason, "may not be empty");
	if (option->kind == OPTION_PATH &&
	    (length > 0 || option->min > 0)) {
		if (text[0] != '/')
			return fail(reason, "must be an absolute path");
		if ((double)length > option->max) {
			snprintf(reason, OPTION_REASON_MAX,
				 "longer than %.0f bytes", option->max);
			return false;
		}
	}
	memset(place, 0, option->bytes);
	memcpy(place, text, length);
	return true;
}

static bool parse_address(const struct option *option, const char *text,
			  char *place, char *reason)
{
	char host[HOST_BYTES] = "";

	if ((text[0] != '\0' || !(option->flags & OPTION_EMPTY)) &&
	    !host_canonical(text, host))
		return fail(reason, "must be a host name, or an IPv4 or IPv6 "
				    "address, without a port");
	if (!(option->flags & OPTION_ANY) &&
	    (strcmp(host, "0.0.0.0") == 0 || strcmp(host, "::") == 0))
		return fail(reason, "must be an address peers can reach");
	CHECK(option->bytes == sizeof(host));
	memcpy(place, host, sizeof(host));
	return true;
}

static bool parse_integer(const struct option *option, const char *text,
			  void *place, char *reason)
{
	const bool negative = option->kind == OPTION_I32 && text[0] == '-';
	uint64_t value = UINT64_MAX;

	if (value_parse_digits(text + negative, 10, &value) == RFS_ERR_INVALID)
		return fail(reason, "must be a whole number");
	if (!in_range(option, negative ? -(double)value : (double)value,
		      reason))
		return false;
	if (option->kind == OPTION_I32)
		*(int32_t *)place = negative ? -(int32_t)value : (int32_t)value;
	else if (option->kind == OPTION_PORT)
		*(uint16_t *)place = (uint16_t)value;
	else if (option->kind == OPTION_U64)
		*(uint64_t *)place = value;
	else
		*(uint32_t *)place = (uint32_t)value;
	return true;
}

static bool parse_quantity(const struct option *option, const char *text,
			   void *place, char *reason)
{
	int64_t ns = INT64_MAX;
	uint64_t bytes = UINT64_MAX;
	bool duration = option->kind == OPTION_DURATION;
	enum rfs_err err = duration ? units_parse_duration(text, &ns) :
				      units_parse_size(text, &bytes);

	if (err == RFS_ERR_INVALID)
		return fail(reason, duration ? "must be " VALUE_DURATION_FORMS :
					       "must be " VALUE_SIZE_FORMS);
	if (!in_range(option, duration ? (double)ns : (double)bytes, reason))
		return false;
	if (duration)
		*(int64_t *)place = ns;
	else
		*(uint64_t *)place = bytes;
	return true;
}

static bool parse_double(const struct option *option, const char *text,
			 double *place, char *reason)
{
	char *end;
	double value = strtod(text, &end);

	if (end == text || *end != '\0' || !isfinite(value))
		return fail(reason, "must be a number");
	if (!in_range(option, value, reason))
		return false;
	*place = value;
	return true;
}

static bool parse_bool(const char *text, bool *place, char *reason)
{
	static const char *const words[] = {"false", "true", "no", "yes",
					    "off",   "on",   "0",  "1"};

	for (size_t i = 0; i < sizeof(words) / sizeof(*words); i++) {
		if (strcasecmp(text, words[i]) == 0) {
			*place = i % 2 == 1;
			return true;
		}
	}
	return fail(reason, "must be true or false");
}

static const char *const reference_names[] = {
	[CONFIG_REFERENCE_CLUSTER] = "cluster",
	[CONFIG_REFERENCE_SYSTEM] = "system",
	[CONFIG_REFERENCE_NTP] = "ntp",
};

static bool parse_reference(const char *text, enum config_reference *place,
			    char *reason)
{
	for (size_t i = 0;
	     i < sizeof(reference_names) / sizeof(*reference_names); i++) {
		if (strcasecmp(text, reference_names[i]) == 0) {
			*place = (enum config_reference)i;
			return true;
		}
	}
	return fail(reason, "must be cluster, system or ntp");
}

_Static_assert(CONFIG_SERVERS_REASON_BYTES <= OPTION_REASON_MAX &&
		       CONFIG_SERVERS_TEXT_BYTES <= OPTION_VALUE_MAX,
	       "config_servers.h writes into the buffers of options");

static bool parse_allow(const char *text, struct config_allow *place,
			char *reason)
{
	static const struct option path = {.kind = OPTION_TEXT,
					   .bytes = sizeof(place->path)};
	const bool writes = strncmp(text, "rw:/", 4) == 0;
	char ended[OPTION_VALUE_MAX];

	if (strcasecmp(text, "none") == 0) {
		*place = (struct config_allow){.writes = false};
		return true;
	}
	if (!writes && strncmp(text, "ro:/", 4) != 0)
		return fail(reason,
			    "must be ro:/DIRECTORY or rw:/DIRECTORY, or none");
	snprintf(ended, sizeof(ended), "%s/", text);
	if (strstr(ended, "/./") != NULL || strstr(ended, "/../") != NULL)
		return fail(reason, "the path must not contain . or ..");
	if (!parse_string(&path, text + 3, place->path, reason))
		return false;
	place->writes = writes;
	return true;
}

static void format_allow(const struct config_allow *allow, char *text)
{
	if (allow->path[0] == '\0')
		snprintf(text, OPTION_VALUE_MAX, "\"none\"");
	else
		snprintf(text, OPTION_VALUE_MAX, "\"%s:%s\"",
			 allow->writes ? "rw" : "ro", allow->path);
}

static const char *const squash_names[] = {
	[CONFIG_SQUASH_ROOT] = "root",
	[CONFIG_SQUASH_ALL] = "all",
	[CONFIG_SQUASH_NONE] = "none",
};

static bool parse_squash(const char *text, enum config_squash *place,
			 char *reason)
{
	for (enum config_squash i = 0; i <= CONFIG_SQUASH_NONE; i++) {
		if (strcasecmp(text, squash_names[i]) == 0) {
			*place = i;
			return true;
		}
	}
	return fail(reason, "must be root, all or none");
}

bool option_parse(const struct option *option, const char *text, void *base,
		  char reason[OPTION_REASON_MAX])
{
	void *place = (uint8_t *)base + option->offset;

	switch (option->kind) {
	case OPTION_TEXT:
	case OPTION_NAME:
	case OPTION_PATH:
		return parse_string(option, text, place, reason);
	case OPTION_ADDRESS:
		return parse_address(option, text, place, reason);
	case OPTION_KEY:
		return keys_public_parse(text, place) == RFS_ERR_OK ||
		       fail(reason, "must be a public key as printed by "
				    "raftfs keygen (44 characters)");
	case OPTION_U32:
	case OPTION_I32:
	case OPTION_U64:
	case OPTION_PORT:
		return parse_integer(option, text, place, reason);
	case OPTION_DURATION:
	case OPTION_SIZE:
		return parse_quantity(option, text, place, reason);
	case OPTION_DOUBLE:
		return parse_double(option, text, place, reason);
	case OPTION_BOOL:
		return parse_bool(text, place, reason);
	case OPTION_LEVEL:
		return log_level_parse(text, place) ||
		       fail(reason, "must be error, warn, notice, info or "
				    "debug");
	case OPTION_REFERENCE:
		return parse_reference(text, place, reason);
	case OPTION_SERVERS:
		return config_servers_parse(text, place, reason);
	case OPTION_ALLOW:
		return parse_allow(text, place, reason);
	case OPTION_SQUASH:
		return parse_squash(text, place, reason);
	case OPTION_ROLE:
		return role_parse(text, place) ||
		       fail(reason, "must be " ROLE_NAMES);
	}
	return fail(reason, "unknown kind");
}

void option_format(const struct option *option, const void *base,
		   char text[OPTION_VALUE_MAX])
{
	static const char *const levels[] = { "error", "warn", "notice", "info",
					      "debug" };
	const void *place = (const uint8_t *)base + option->offset;
	char key[KEY_TEXT_BYTES];

	switch (option->kind) {
	case OPTION_TEXT:
	case OPTION_NAME:
	case OPTION_PATH:
	case OPTION_ADDRESS:
		snprintf(text, OPTION_VALUE_MAX, "\"%s\"", (const char *)place);
		break;
	case OPTION_KEY:
		keys_public_text(place, key);
		snprintf(text, OPTION_VALUE_MAX, "\"%s\"", key);
		break;
	case OPTION_U32:
		snprintf(text, OPTION_VALUE_MAX, "%" PRIu32,
			 *(const uint32_t *)place);
		break;
	case OPTION_I32:
		snprintf(text, OPTION_VALUE_MAX, "%" PRId32,
			 *(const int32_t *)place);
		break;
	case OPTION_PORT:
		snprintf(text, OPTION_VALUE_MAX, "%u",
			 *(const uint16_t *)place);
		break;
	case OPTION_DURATION:
		snprintf(text, OPTION_VALUE_MAX, "%" PRId64 "ns",
			 *(const int64_t *)place);
		break;
	case OPTION_U64:
	case OPTION_SIZE:
		snprintf(text, OPTION_VALUE_MAX, "%" PRIu64,
			 *(const uint64_t *)place);
		break;
	case OPTION_DOUBLE:
		/* An exponent's '+' is an operator to libconfuse: quote. */
		snprintf(text, OPTION_VALUE_MAX, "\"%.17g\"",
			 *(const double *)place);
		break;
	case OPTION_BOOL:
		snprintf(text, OPTION_VALUE_MAX, "%s",
			 *(const bool *)place ? "true" : "false");
		break;
	case OPTION_LEVEL:
		snprintf(text, OPTION_VALUE_MAX, "%s",
			 levels[*(const enum log_level *)place]);
		break;
	case OPTION_REFERENCE:
		snprintf(text, OPTION_VALUE_MAX, "\"%s\"",
			 reference_names[*(const enum config_reference *)
						 place]);
		break;
	case OPTION_SERVERS:
		config_servers_format(place, text);
		break;
	case OPTION_ALLOW:
		format_allow(place, text);
		break;
	case OPTION_SQUASH:
		snprintf(text, OPTION_VALUE_MAX, "\"%s\"",
			 squash_names[*(const enum config_squash *)place]);
		break;
	case OPTION_ROLE:
		snprintf(text, OPTION_VALUE_MAX, "\"%s\"",
			 role_name(*(const enum role *)place));
		break;
	}
}

void option_show(const struct option *option, const void *base,
		 char text[OPTION_VALUE_MAX])
{
	const void *place = (const uint8_t *)base + option->offset;

	if (option->kind == OPTION_DURATION) {
		value_format_duration(*(const int64_t *)place, text);
	} else if (option->kind == OPTION_SIZE) {
		value_format_size(*(const uint64_t *)place, text);
	} else if (option->kind == OPTION_DOUBLE) {
		double value = *(const double *)place;

		/* A '+' would be an operator; no option is that large. */
		for (int digits = 1; digits <= 17; digits++) {
			snprintf(text, OPTION_VALUE_MAX, "%.*g", digits, value);
			if (strtod(text, NULL) == value && !strchr(text, '+'))
				break;
		}
	} else {
		option_format(option, base, text);
	}
}

const char *option_nearest(const char *section, const char *name, bool sections)
{
	struct nearest nearest = nearest_to(name, strlen(name) / 3 + 1);

	for (size_t i = 0; i < config_option_count; i++) {
		const struct option *option = &config_options[i];
		const char *known = sections ? option->section : option->name;

		if (known[0] != '\0' &&
		    (sections || strcmp(option->section, section) == 0))
			nearest_offer(&nearest, known);
	}
	return nearest.word;
}
