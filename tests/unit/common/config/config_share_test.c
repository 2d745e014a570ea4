/* What the new configuration of a used host takes from whom. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/config/config_share.h"
#include "common/units.h"

#define KEY(letter)                                                            \
	"key = \"" letter "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=\""
#define NODE(name, cluster)                                                    \
	"self = " name "\ncluster.id = " cluster "\n"                          \
	"node " name " { id = 1  address = 192.0.2.1  " KEY("B") " }\n"
#define OLD	     NODE("old", "before") "founded = true\n"
#define NEW	     NODE("new", "after")
#define CLIENT(name) "client " name " { allow = none  " KEY("C") " }\n"
#define BUCKET(host, name)                                                     \
	"objects { endpoint = \"https://" host "\"  bucket = " name " }\n"

static struct config config;

static void write_file(const char *path, const char *text)
{
	FILE *out = fopen(path, "we");

	assert_non_null(out);
	fputs(text, out);
	assert_int_equal(fclose(out), 0);
}

/* Loads the result into `config`. */
static enum rfs_err merge(const char *new, const char *old, const char *conf_d,
			  enum config_carry carry)
{
	char dir[] = "/tmp/config_share_test.XXXXXX";

	assert_true(mkdtemp(dir) && !chdir(dir) && !mkdir("conf.d", 0700));
	write_file("old", old);
	write_file("conf.d/own.conf", conf_d);
	FILE *out = fopen("new", "we");

	assert_true(out != NULL && config_share_merge(new, "old", carry, out));
	assert_int_equal(fclose(out), 0);
	const enum rfs_err err =
		config_load("new", &config_errors_print, &config);

	assert_false(unlink("old") || unlink("new") ||
		     unlink("conf.d/own.conf") || rmdir("conf.d") ||
		     chdir("/") || rmdir(dir));
	return err;
}

static void the_host_keeps_what_it_has_set(void **state)
{
	(void)state;
	assert_false(merge(NEW
			   "storage { reserve = 1GiB  scrub_rate = 2MiB }\n",
			   OLD "storage.reserve = 64MiB\nlog.level = debug\n"
			       "time_sync.site = cellar\n",
			   "", CONFIG_CARRY_HOST));
	assert_int_equal(config.storage.reserve_bytes, 64 * MIB);
	assert_int_equal(config.storage.scrub_rate_bytes, 2 * MIB);
	assert_int_equal(config.log_level, LOG_LEVEL_DEBUG);
	assert_string_equal(config.time_sync.site, "cellar");
	assert_string_equal(config.cluster_id, "after");
	assert_false(config.founded || config.time_sync.timeout_set);
}

static void the_cluster_decides_what_nodes_share(void **state)
{
	static const char old[] = OLD CLIENT(
		"laptop") "storage.chunk = 512KiB\nraft.readers = old\n";

	(void)state;
	assert_false(merge(NEW, old, "", CONFIG_CARRY_HOST));
	assert_int_equal(config.storage.chunk_bytes, MIB);
	assert_int_equal(config.client_count, 0);
	assert_false(merge(NEW, old, "", CONFIG_CARRY_ALL));
	assert_int_equal(config.storage.chunk_bytes, 512 * KIB);
	assert_int_equal(config.client_count, 1);
	assert_string_equal(config.raft.readers, "all");
}

static void only_another_bucket_replaces_that_of_the_host(void **state)
{
	static const char old[] =
		OLD BUCKET("near", "files") "objects.encryption_key = "
					    "/key\nobjects.cache = 1GiB\n";

	(void)state;
	assert_false(
		merge(NEW BUCKET("far", "files"), old, "", CONFIG_CARRY_HOST));
	assert_non_null(strstr(config.objects.endpoint, "near"));
	assert_false(
		merge(NEW BUCKET("far", "other"), old, "", CONFIG_CARRY_HOST));
	assert_non_null(strstr(config.objects.endpoint, "far"));
	assert_string_equal(config.objects.encryption_key, "");
	assert_int_equal(config.objects.cache_bytes, 1024 * MIB);
}

static void conf_d_stays_in_force_unless_it_contradicts(void **state)
{
	static const char new[] = NEW CLIENT(
		"laptop") "storage { reserve = 1GiB  chunk = 512KiB }\n";

	(void)state;
	assert_false(merge(
		new, "",
		CLIENT("laptop") "storage { reserve = 2MiB  chunk = 512KiB }\n",
		CONFIG_CARRY_NOTHING));
	assert_int_equal(config.storage.reserve_bytes, 2 * MIB);
	assert_int_equal(
		merge(NEW, OLD, "storage.chunk = 512KiB\n", CONFIG_CARRY_HOST),
		RFS_ERR_INVALID);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_host_keeps_what_it_has_set),
		cmocka_unit_test(the_cluster_decides_what_nodes_share),
		cmocka_unit_test(only_another_bucket_replaces_that_of_the_host),
		cmocka_unit_test(conf_d_stays_in_force_unless_it_contradicts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
