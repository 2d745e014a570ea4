/* Answers the calls of an engine, and cleans up after crashes and outages. */
#include "services/docker/plugin.h"

#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "client/lib/raftfs.h"
#include "services/docker/attach.h"
#include "services/docker/create_options.h"
#include "services/docker/dockerd.h"
#include "services/docker/namefile.h"
#include "common/list.h"
#include "common/os/clock.h"
#include "common/config/config.h"
#include "common/os/log.h"
#include "common/units.h"
#include "common/value.h"

/* dockerd takes each error of Get for "no such volume", and would give a
 * container a new local one. So these names answer while the cluster does not.
 */
#define KNOWN ATTACH_STATE_DIR "/known"

/* Time limits of requests to the cluster. dockerd asks about each new name,
 * also for its local volumes, so only the first question waits out an election.
 */
#define QUESTION_NS VOLUME_BRIEF_NS
#define OUTAGE_NS   (250 * NS_PER_MS)

#define SWEEP_S	   2
#define REFRESH_NS (60 * NS_PER_SEC)

/* dockerd stores the error of a container some time after a refusal. So the
 * plugin looks for such containers in several rounds. */
#define ROUND_S 5
#define ROUNDS	12

/* The right to change one volume. It lies on the stack of its thread. */
struct volume_lock {
	struct volume_lock *prev, *next;
	const char *id;
};

struct plugin {
	struct plugin_config config;
	struct attach attach;
	struct volume_pool *_Atomic pool; /* NULL until it is configured */
	struct volume_pool *first_pool;	  /* under the lock */
	atomic_bool is_cluster_away;
	atomic_int rounds_left;

	pthread_mutex_t lock; /* for opening the pool, and for the rest */
	pthread_cond_t unlocked;
	struct volume_lock *locks;
};

struct plugin_request {
	const char *id;
	const json_t *body;
	json_t *reply;
};

static bool is_locked(const struct plugin *plugin, const char *id)
{
	for (const struct volume_lock *at = plugin->locks; at; at = at->next)
		if (strcmp(at->id, id) == 0)
			return true;
	return false;
}

static void lock_volume(struct plugin *plugin, const char *id,
			struct volume_lock *lock)
{
	*lock = (struct volume_lock){.id = id};
	pthread_mutex_lock(&plugin->lock);
	while (is_locked(plugin, id))
		pthread_cond_wait(&plugin->unlocked, &plugin->lock);
	DL_APPEND(plugin->locks, lock);
	pthread_mutex_unlock(&plugin->lock);
}

static void unlock_volume(struct plugin *plugin, struct volume_lock *lock)
{
	pthread_mutex_lock(&plugin->lock);
	DL_DELETE(plugin->locks, lock);
	pthread_cond_broadcast(&plugin->unlocked);
	pthread_mutex_unlock(&plugin->lock);
}

static void warn_of(enum rfs_err err)
{
	if (err != RFS_ERR_OK)
		log_warn("%s", volume_reason());
}

/* --- the cluster --- */

/* The package's sample is valid, but no node will ever answer for it. */
static bool uses_sample(const char *source)
{
	if (source != NULL || getenv("RAFTFS_SOCKET") != NULL)
		return false;
	struct config *config = malloc(sizeof(*config));
	const bool is_sample =
		config != NULL &&
		config_load_any(RAFTFS_CONF, NULL, config) == RFS_ERR_OK &&
		config->node_count > 0 &&
		config_key_is_sample(config->nodes[0].key);

	free(config);
	return is_sample;
}

static enum rfs_err open_pool(struct plugin *plugin)
{
	enum rfs_err err = RFS_ERR_OK;

	pthread_mutex_lock(&plugin->lock);
	struct volume_pool *pool = plugin->first_pool;

	if (pool == NULL && uses_sample(plugin->config.pool.source))
		err = volume_fail(RFS_ERR_INVALID,
				  RAFTFS_CONF " is only the sample");
	else if (pool == NULL)
		err = volume_pool_open(&plugin->config.pool, &pool);
	plugin->first_pool = pool;
	plugin->pool = pool != NULL ? volume_pool_current(pool) : NULL;
	pthread_mutex_unlock(&plugin->lock);
	if (err != RFS_ERR_OK)
		return volume_fail(RFS_ERR_INVALID,
				   "%s; is this host in a cluster? See `raftfs "
				   "init` and `raftfs join`",
				   volume_reason());
	return RFS_ERR_OK;
}

/* Checks that the cluster answers within limit_ns. INVALID: none is configured.
 */
static enum rfs_err reach_cluster(struct plugin *plugin, int64_t limit_ns)
{
	enum rfs_err err = open_pool(plugin);

	if (err != RFS_ERR_OK)
		return err;
	err = volume_pool_probe(plugin->pool, limit_ns);
	if (err == RFS_ERR_OTHER_CLUSTER && open_pool(plugin) == RFS_ERR_OK)
		err = volume_pool_probe(plugin->pool, limit_ns);
	plugin->is_cluster_away = err != RFS_ERR_OK;
	return err ? volume_fail(err, "%s; see `raftfs status`",
				 volume_reason())
		   : err;
}

static bool cluster_answers(struct plugin *plugin)
{
	return reach_cluster(plugin, plugin->is_cluster_away
					     ? OUTAGE_NS
					     : QUESTION_NS) == RFS_ERR_OK;
}

static enum rfs_err await_cluster(struct plugin *plugin)
{
	return reach_cluster(plugin, plugin->config.wait_ns);
}

/* Looks a volume up, and records the answer. */
static enum rfs_err find_volume(struct plugin *plugin, const char *id,
				struct volume *volume)
{
	const enum rfs_err err = volume_find(volume_pool_brief(plugin->pool),
					     VOLUME_KIND_VOLUME, id, volume);

	if (err == RFS_ERR_OK || err == RFS_ERR_NOENT)
		warn_of(namefile_change(KNOWN,
					err ? NAMEFILE_REMOVE_ONE
					    : NAMEFILE_ADD_IF_MISSING,
					id));
	return err;
}

/* A known name that the listing lacks may be newer, so it is looked up again.
 */
static void record_names(struct plugin *plugin, const json_t *names)
{
	json_t *known = NULL;
	struct volume volume;

	warn_of(namefile_merge(KNOWN, names));
	warn_of(namefile_read(KNOWN, &known));
	for (size_t i = 0; i < json_array_size(known); i++) {
		const char *id = json_string_value(json_array_get(known, i));

		if (namefile_index(names, id) < 0)
			(void)find_volume(plugin, id, &volume);
	}
	json_decref(known);
}

/* Returns the names of all volumes, and records them. NULL: no answer. */
static json_t *fetch_names(struct plugin *plugin)
{
	const struct volume_query all = {.kind = VOLUME_KIND_VOLUME};
	struct volume *list;
	bool has_more;
	size_t count;

	if (!cluster_answers(plugin) ||
	    volume_list(volume_pool_brief(plugin->pool), &all, &list, &count,
			&has_more))
		return NULL;
	json_t *names = json_array();

	for (size_t i = 0; i < count; i++)
		json_array_append_new(names, json_string(list[i].id));
	free(list);
	record_names(plugin, names);
	return names;
}

/* --- questions --- */

/* Empty text is left out. */
static void set_text(json_t *object, const char *key, const char *text)
{
	if (text[0] != '\0')
		json_object_set_new(object, key, json_string(text));
}

/* dockerd keeps the first mount point that it hears of, so it never changes. */
static json_t *describe_name(const char *id)
{
	char path[VOLUME_PATH_BYTES];

	return json_pack("{s:s, s:s}", "Name", id, "Mountpoint",
			 attach_path(id, path));
}

static void describe_status(struct plugin *plugin, const struct volume *volume,
			    json_t *status)
{
	char hosts[VOLUME_REASON_BYTES], size[VALUE_TEXT_BYTES];
	struct volume_usage usage;

	set_text(status, "path", volume->path);
	set_text(status, "mount", volume->record.options);
	set_text(status, "from", volume->record.source_id);
	if (volume->bytes != 0)
		set_text(status, "size",
			 value_format_size(volume->bytes, size));
	if (volume->files != 0)
		json_object_set_new(status, "files",
				    json_integer((json_int_t)volume->files));
	if ((volume->bytes != 0 || volume->files != 0) &&
	    !volume_measure(volume_pool_brief(plugin->pool), volume, &usage))
		json_object_update_new(status,
				       json_pack("{s:I, s:I}", "used_bytes",
						 (json_int_t)usage.used_bytes,
						 "used_files",
						 (json_int_t)usage.used_files));
	if (!volume_claims(volume_pool_brief(plugin->pool), volume->id, hosts,
			   sizeof(hosts)))
		set_text(status, "hosts", hosts);
}

static bool is_known(const char *id)
{
	json_t *known = NULL;

	warn_of(namefile_read(KNOWN, &known));
	const bool is_listed = namefile_index(known, id) >= 0;

	json_decref(known);
	return is_listed;
}

static enum rfs_err serve_get(struct plugin *plugin,
			      const struct plugin_request *request)
{
	struct volume volume;
	const enum rfs_err err =
		cluster_answers(plugin)
			? find_volume(plugin, request->id, &volume)
			: RFS_ERR_CLOSED;

	if (err == RFS_ERR_NOENT || (err && !is_known(request->id)))
		return err;
	json_t *found = describe_name(request->id), *status = json_object();

	if (err == RFS_ERR_OK) {
		const time_t created = volume.record.created_ns / NS_PER_SEC;
		char text[32];
		struct tm tm;

		strftime(text, sizeof(text), "%FT%TZ", gmtime_r(&created, &tm));
		set_text(found, "CreatedAt", text);
		describe_status(plugin, &volume, status);
	} else {
		set_text(status, "error", volume_reason());
	}
	json_object_set_new(found, "Status", status);
	json_object_set_new(request->reply, "Volume", found);
	return RFS_ERR_OK;
}

static enum rfs_err serve_list(struct plugin *plugin,
			       const struct plugin_request *request)
{
	json_t *names = fetch_names(plugin), *list = json_array();
	const enum rfs_err err =
		names ? RFS_ERR_OK : namefile_read(KNOWN, &names);

	for (size_t i = 0; i < json_array_size(names); i++)
		json_array_append_new(list, describe_name(json_string_value(
						    json_array_get(names, i))));
	json_decref(names);
	json_object_set_new(request->reply, "Volumes", list);
	return err;
}

static enum rfs_err serve_path(struct plugin *plugin,
			       const struct plugin_request *request)
{
	char path[VOLUME_PATH_BYTES];

	(void)plugin;
	set_text(request->reply, "Mountpoint", attach_path(request->id, path));
	return RFS_ERR_OK;
}

/* --- changes --- */

static enum rfs_err serve_create(struct plugin *plugin,
				 const struct plugin_request *request)
{
	struct volume_spec spec;
	struct volume volume;
	enum rfs_err err = create_options_parse(
		request->id, json_object_get(request->body, "Opts"), &spec);

	if (err || (err = await_cluster(plugin)) ||
	    (err = volume_create(plugin->pool, &spec, plugin->config.wait_ns,
				 &volume)))
		return err;
	if (!volume.is_ready)
		return volume_fail(RFS_ERR_BUSY,
				   "\"%s\" is still being copied: repeat the "
				   "command until it succeeds",
				   volume.record.source_id);
	return namefile_change(KNOWN, NAMEFILE_ADD_IF_MISSING, request->id);
}

static enum rfs_err serve_remove(struct plugin *plugin,
				 const struct plugin_request *request)
{
	struct volume_lock lock;
	enum rfs_err err = await_cluster(plugin);

	if (err != RFS_ERR_OK)
		return err;
	lock_volume(plugin, request->id, &lock);
	attach_forget_dead_users(request->id);
	err = attach_release(&plugin->attach, plugin->pool, request->id);
	if (err == RFS_ERR_OK)
		err = volume_delete(plugin->pool, VOLUME_KIND_VOLUME,
				    request->id);
	if (err == RFS_ERR_OK)
		warn_of(namefile_change(KNOWN, NAMEFILE_REMOVE_ONE,
					request->id));
	unlock_volume(plugin, &lock);
	return err;
}

static const char *user_of(const struct plugin_request *request)
{
	const char *user =
		json_string_value(json_object_get(request->body, "ID"));

	return user ? user : "";
}

static enum rfs_err refuse_for_outage(struct plugin *plugin, enum rfs_err err)
{
	plugin->rounds_left = ROUNDS;
	return volume_fail(err, DOCKERD_OUTAGE ": %s", volume_reason());
}

static bool is_outage(enum rfs_err err)
{
	return err == RFS_ERR_BUSY || err == RFS_ERR_TIMEDOUT ||
	       err == RFS_ERR_UNKNOWN || err == RFS_ERR_NO_QUORUM ||
	       err == RFS_ERR_NO_SESSION || err == RFS_ERR_CLOSED;
}

/* The next sweep undoes the first steps of a call that fails. */
static enum rfs_err serve_mount(struct plugin *plugin,
				const struct plugin_request *request)
{
	struct volume_lock lock;
	enum rfs_err err = await_cluster(plugin);

	if (err != RFS_ERR_OK)
		return refuse_for_outage(plugin, err);
	lock_volume(plugin, request->id, &lock);
	err = attach_add_user(&plugin->attach, plugin->pool, request->id,
			      user_of(request));
	unlock_volume(plugin, &lock);
	if (is_outage(err))
		return refuse_for_outage(plugin, err);
	return err ? err : serve_path(plugin, request);
}

/* The call fails while a write of the mount can still arrive. The container
 * stops all the same, and a sweep does the rest. */
static enum rfs_err serve_unmount(struct plugin *plugin,
				  const struct plugin_request *request)
{
	struct volume_pool *pool = cluster_answers(plugin)
					   ? volume_pool_brief(plugin->pool)
					   : NULL;
	struct volume_lock lock;

	lock_volume(plugin, request->id, &lock);
	enum rfs_err err = attach_remove_user(request->id, user_of(request));

	if (err == RFS_ERR_OK)
		err = attach_unmount(&plugin->attach, request->id);
	if (err == RFS_ERR_OK && pool != NULL)
		warn_of(attach_release(&plugin->attach, pool, request->id));
	unlock_volume(plugin, &lock);
	return err;
}

static const struct plugin_method {
	const char *path;
	enum rfs_err (*serve)(struct plugin *plugin,
			      const struct plugin_request *request);
	bool has_name;
	const char *fixed_reply;
} methods[] = {
	{"/Plugin.Activate",
	 .fixed_reply = "{\"Implements\": [\"VolumeDriver\"]}"},
	{"/VolumeDriver.Capabilities",
	 .fixed_reply = "{\"Capabilities\": {\"Scope\": \"global\"}}"},
	{"/VolumeDriver.List", serve_list, .has_name = false},
	{"/VolumeDriver.Get", serve_get, .has_name = true},
	{"/VolumeDriver.Path", serve_path, .has_name = true},
	{"/VolumeDriver.Create", serve_create, .has_name = true},
	{"/VolumeDriver.Remove", serve_remove, .has_name = true},
	{"/VolumeDriver.Mount", serve_mount, .has_name = true},
	{"/VolumeDriver.Unmount", serve_unmount, .has_name = true},
};

enum rfs_err plugin_call(struct plugin *plugin, const char *path,
			 const json_t *request, json_t *reply)
{
	const char *id = json_string_value(json_object_get(request, "Name"));

	for (size_t i = 0; i < sizeof(methods) / sizeof(*methods); i++) {
		const struct plugin_method *method = &methods[i];

		if (strcmp(method->path, path) != 0)
			continue;
		if (method->fixed_reply != NULL) {
			json_object_update_new(
				reply,
				json_loads(method->fixed_reply, 0, NULL));
			return RFS_ERR_OK;
		}
		/* List gives ids, so each name must be its own id. */
		if (method->has_name &&
		    (!volume_id_is_valid(id) || strchr(id, '+') != NULL))
			return volume_fail(
				RFS_ERR_INVALID,
				"a volume's name is a letter or digit, and "
				"then up to 127 letters, digits and \"_.-\"");
		return method->serve(
			plugin, &(struct plugin_request){id, request, reply});
	}
	return volume_fail(RFS_ERR_NOTSUP, "unknown call %.64s", path);
}

/* --- in the background --- */

static void release_unused(struct plugin *plugin)
{
	enum rfs_err err = RFS_ERR_OK;
	json_t *claimed = NULL;
	struct volume_lock lock;

	warn_of(namefile_read(ATTACH_CLAIMED, &claimed));
	for (size_t i = 0; i < json_array_size(claimed); i++) {
		const char *id = json_string_value(json_array_get(claimed, i));

		if (err != RFS_ERR_OK && !cluster_answers(plugin))
			break;
		lock_volume(plugin, id, &lock);
		err = attach_release(&plugin->attach,
				     volume_pool_brief(plugin->pool), id);
		unlock_volume(plugin, &lock);
		warn_of(err);
	}
	json_decref(claimed);
}

/* On a host without a cluster, other threads look for the configuration. */
static void *run_sweeps(void *ctx)
{
	struct plugin *plugin = ctx;
	int64_t refresh_raw_ns = 0;

	warn_of(open_pool(plugin));
	for (;; sleep(SWEEP_S)) {
		if (plugin->pool == NULL ||
		    (plugin->is_cluster_away &&
		     reach_cluster(plugin, QUESTION_NS) != RFS_ERR_OK))
			continue;
		if (clock_raw_ns() >= refresh_raw_ns) {
			json_decref(fetch_names(plugin));
			if (plugin->is_cluster_away)
				continue;
			refresh_raw_ns = clock_raw_ns() + REFRESH_NS;
		}
		release_unused(plugin);
	}
	return NULL;
}

/* This has its own thread, because a starting dockerd answers late. */
static void *assist_dockerd(void *ctx)
{
	struct plugin *plugin = ctx;
	int64_t loaded_by = 0;

	for (;; sleep(ROUND_S)) {
		const int64_t instance = dockerd_instance();

		if (instance == 0 || open_pool(plugin) != RFS_ERR_OK)
			continue;
		if (instance != loaded_by && dockerd_load_plugin()) {
			loaded_by = instance;
			plugin->rounds_left = ROUNDS;
		}
		if (plugin->rounds_left > 0 &&
		    reach_cluster(plugin, QUESTION_NS) == RFS_ERR_OK &&
		    dockerd_start_stranded())
			plugin->rounds_left--;
	}
	return NULL;
}

static void *upgrade_mounts(void *host)
{
	volume_host_upgrade(host);
	return NULL;
}

static bool start_thread(void *(*run)(void *), void *ctx)
{
	pthread_t thread;

	return !pthread_create(&thread, NULL, run, ctx) &&
	       !pthread_detach(thread);
}

enum rfs_err plugin_start(const struct plugin_config *config,
			  struct plugin **plugin)
{
	static struct plugin only = {
		.lock = PTHREAD_MUTEX_INITIALIZER,
		.unlocked = PTHREAD_COND_INITIALIZER,
	};
	const enum rfs_err err = attach_init(&only.attach, config->pool.source);

	if (err != RFS_ERR_OK)
		return err;
	only.config = *config;
	if (!start_thread(run_sweeps, &only) ||
	    !start_thread(assist_dockerd, &only) ||
	    !start_thread(upgrade_mounts, &only.attach.host))
		return volume_fail(RFS_ERR_NOMEM, "cannot start a thread");
	*plugin = &only;
	return RFS_ERR_OK;
}
