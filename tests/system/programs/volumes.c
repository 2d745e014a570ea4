/* A driver for tests, which makes one call of services/volume:
 *
 *	volumes VERB NAME [KEY=VALUE...]
 *
 * It prints the result, or the name and reason of an error. With then=kill it
 * dies after the call. With then=stay its background work goes on, and with
 * then=rest for a second. With then=follow it also records its mounts. With
 * then=renew it waits for a new cluster, and makes the volume "after" there. */
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "services/volume/users.h"
#include "common/os/log.h"
#include "common/units.h"

static char **settings;

static const char *text_of(const char *key)
{
	for (char **at = settings; *at != NULL; at++)
		if (!strncmp(*at, key, strlen(key)) &&
		    (*at)[strlen(key)] == '=')
			return *at + strlen(key) + 1;
	return NULL;
}

static uint64_t number_of(const char *key, uint64_t otherwise)
{
	const char *text = text_of(key);

	return text ? strtoull(text, NULL, 0) : otherwise;
}

static bool is_set(const char *key, const char *value)
{
	const char *text = text_of(key);

	return text != NULL && strcmp(text, value) == 0;
}

static enum volume_kind kind_of(const char *key)
{
	return is_set(key, "snapshot") ? VOLUME_KIND_SNAPSHOT
				       : VOLUME_KIND_VOLUME;
}

static enum rfs_err create(struct volume_pool *pool, const char *name,
			   struct volume *volume)
{
	struct volume_spec spec = {
		.kind = kind_of("kind"),
		.name = name,
		.bytes = number_of("bytes", 0),
		.source_id = text_of("from"),
		.source_kind = kind_of("from_kind"),
		.existing = text_of("path"),
	};
	const int64_t wait_ns = (int64_t)number_of("wait_s", 300) * NS_PER_SEC;
	enum rfs_err err = volume_create(pool, &spec, wait_ns, volume);
	char numbered[VOLUME_ID_BYTES];

	spec.name = numbered;
	for (uint64_t i = 1; i < number_of("count", 1) && !err; i++) {
		snprintf(numbered, sizeof(numbered), "%s%" PRIu64, name, i);
		err = volume_create(pool, &spec, wait_ns, volume);
	}
	return err;
}

static enum rfs_err list(struct volume_pool *pool, const char *after)
{
	const struct volume_query query = {
		kind_of("kind"), after, text_of("from"), number_of("most", 0)};
	struct volume *all = NULL;
	bool has_more = false;
	size_t count = 0;
	const enum rfs_err err =
		volume_list(pool, &query, &all, &count, &has_more);

	for (size_t i = 0; i < count; i++)
		printf("%s ", all[i].id);
	puts(has_more ? "more" : "end");
	free(all);
	return err;
}

static enum rfs_err use_host(const char *verb, const char *path,
			     const struct volume *volume)
{
	const struct volume_host host = {.driver = "test"};
	struct volume_usage usage = {.total_bytes = 0};

	if (strcmp(verb, "mount") == 0)
		return volume_host_mount(&host, volume, text_of("options"),
					 text_of("at"));
	if (strcmp(verb, "bind") == 0)
		return volume_host_bind(&host, path, text_of("at"),
					is_set("access", "ro"));
	if (strcmp(verb, "own") == 0)
		return volume_host_own(&host, path);
	if (strcmp(verb, "unbind") == 0)
		return volume_host_unbind(&host, path);
	if (strcmp(verb, "unmount") == 0)
		return volume_host_unmount(&host, path);
	if (strcmp(verb, "check") != 0)
		return volume_fail(RFS_ERR_NOTSUP, "unknown verb");
	const enum rfs_err err = volume_host_check(&host, path, &usage);

	printf("total=%" PRIu64 "\n", usage.total_bytes);
	return err;
}

static enum rfs_err run(struct volume_pool *pool, const char *verb,
			const char *name, struct volume *volume)
{
	enum rfs_err err = RFS_ERR_OK;

	if (strcmp(verb, "create") == 0)
		return create(pool, name, volume);
	if (strcmp(verb, "list") == 0)
		return list(pool, name);
	if (strcmp(verb, "delete") == 0)
		return volume_delete(pool, kind_of("kind"), name);
	if (strcmp(verb, "expand") == 0)
		return volume_expand(pool, name, number_of("bytes", 0), volume);
	if (strcmp(verb, "claim") == 0)
		return volume_claim(pool, name, text_of("host"));
	if (strcmp(verb, "release") == 0)
		return volume_release(pool, name, text_of("host"));
	if (strcmp(verb, "find") == 0)
		return volume_find(pool, kind_of("kind"), name, volume);
	if (strcmp(verb, "locate") == 0)
		return volume_locate(pool, name, volume);
	if (strcmp(verb, "mount") == 0)
		err = volume_locate(pool, name, volume);
	if (err || (err = use_host(verb, name, volume)) || !text_of("user"))
		return err;
	return users_add(&(struct users_host){pool, "test", text_of("user")},
			 volume);
}

static enum rfs_err renew(struct volume_pool *first)
{
	struct volume volume;

	while (volume_pool_probe(first, NS_PER_SEC) != RFS_ERR_OTHER_CLUSTER)
		usleep(100000);
	const enum rfs_err err =
		run(volume_pool_current(first), "create", "after", &volume);

	printf("%s\n", err ? volume_reason() : "renewed");
	return err;
}

int main(int argc, char **argv)
{
	struct volume_pool *pool = NULL;
	struct volume volume = {.ino = 0};

	if (argc < 3)
		return 2;
	settings = argv + 3;
	log_init("volumes", NULL);
	const struct volume_pool_config config = {
		.root = text_of("root"),
		.abandoned_ns =
			(int64_t)number_of("abandoned_s", 0) * NS_PER_SEC,
	};
	enum rfs_err err = volume_pool_open(&config, &pool);

	if (err || (err = run(pool, argv[1], argv[2], &volume)))
		printf("%s: %s\n", rfs_err_name(err), volume_reason());
	else if (volume.id[0] != '\0')
		printf("%s ready=%d bytes=%" PRIu64 " ino=%" PRIu64
		       " created=%" PRId64 "\n",
		       volume.id, volume.is_ready, volume.bytes, volume.ino,
		       volume.record.created_ns);
	fflush(stdout);
	if (is_set("then", "kill"))
		raise(SIGKILL);
	if (is_set("then", "stay"))
		pause();
	if (is_set("then", "follow") && pool != NULL)
		users_follow(&(struct users_host){pool, "test", "here"},
			     volume_pool_current);
	if (is_set("then", "renew") && pool != NULL)
		err = renew(pool);
	if (is_set("then", "rest"))
		sleep(1);
	volume_pool_close(pool);
	return err != RFS_ERR_OK;
}
