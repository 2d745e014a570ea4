/* Printed values read back: seeded random values go through each printer and
 * its parser. SEED in the environment chooses other values. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <locale.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/output/quote.h"
#include "common/output/show.h"
#include "client/lib/when.h"
#include "common/config/config_schema.h"
#include "common/prng.h"
#include "common/units.h"
#include "common/value.h"

#define ROUNDS 5000

static struct prng prng;

/* Every magnitude is as likely, and some values are multiples of a unit. */
static uint64_t draw(uint64_t max)
{
	static const uint64_t steps[] = {1, 1, 1024, GIB, 1000, 3600000000000};
	const uint64_t value =
		prng_below(&prng, max + 1) >> prng_below(&prng, 62);

	return value - value % steps[prng_below(&prng, 6)];
}

static void assert_near(const char *text, uint64_t read, uint64_t value,
			uint64_t error)
{
	if ((read > value ? read - value : value - read) > error)
		fail_msg("%s is read as %ju, not %ju", text, (uintmax_t)read,
			 (uintmax_t)value);
}

static void assert_duration(const char *text, int64_t ns, int64_t error_ns)
{
	int64_t read_ns;

	if (!value_duration(text, 0, VALUE_DURATION_MAX_NS, &read_ns))
		fail_msg("%s is refused", text);
	assert_near(text, (uint64_t)read_ns, (uint64_t)ns, (uint64_t)error_ns);
}

static void durations_read_back(void **state)
{
	char text[SHOW_SPAN_BYTES];

	(void)state;
	for (int i = 0; i < ROUNDS; i++) {
		const int64_t ns = (int64_t)draw(VALUE_DURATION_MAX_NS);

		assert_duration(value_format_duration(ns, text), ns, 0);
		assert_duration(units_format_duration(ns, text, sizeof(text)),
				ns, ns / 20);
		assert_duration(show_span(ns, text), ns, ns / 3 + NS_PER_SEC);
	}
}

static void assert_size(const char *text, uint64_t bytes, uint64_t error)
{
	uint64_t read;

	if (!value_size(text, 0, VALUE_SIZE_MAX_BYTES, &read))
		fail_msg("%s is refused", text);
	assert_near(text, read, bytes, error);
}

static void sizes_read_back(void **state)
{
	char text[SHOW_SIZE_BYTES];

	(void)state;
	for (int i = 0; i < ROUNDS; i++) {
		const uint64_t bytes = draw(VALUE_SIZE_MAX_BYTES);

		assert_size(value_format_size(bytes, text), bytes, 0);
		assert_size(show_size(bytes, false, text), bytes, 0);
		assert_size(show_size(bytes, true, text), bytes,
			    bytes / 10 + 1);
		assert_size(units_format_size(bytes, text, sizeof(text)), bytes,
			    bytes / 20);
	}
}

static void the_limits_are_exact(void **state)
{
	uint64_t number;
	int64_t ns;

	(void)state;
	assert_duration("3153600000000000000ns", VALUE_DURATION_MAX_NS, 0);
	assert_false(
		value_duration("3153600000000000001ns", 0, INT64_MAX, &ns));
	assert_size("4E", VALUE_SIZE_MAX_BYTES, 0);
	assert_false(value_size("4611686018427387905", 0, UINT64_MAX, &number));
	assert_true(
		value_number("18446744073709551615", 0, UINT64_MAX, &number));
	assert_false(
		value_number("18446744073709551616", 0, UINT64_MAX, &number));
	assert_false(value_number("-1", 0, UINT64_MAX, &number));
	assert_false(value_number("", 0, 9, &number));
	assert_string_equal(value_expected(), "a whole number from 0 to 9");
}

static void assert_time(const char *text, int64_t ns)
{
	struct when when;

	if (when_parse(text, &when) != RFS_ERR_OK)
		fail_msg("%s is refused", text);
	assert_false(when.relative);
	assert_near(text, (uint64_t)when.ns, (uint64_t)ns, 0);
}

static void times_read_back_in_every_zone(void **state)
{
	static const char *const zones[] = {"UTC0", "AAA-5:45", "AAA11",
					    "AAA-1BBB,M3.5.0,M10.5.0/3"};
	char text[SHOW_TIME_BYTES];
	struct tm tm;

	(void)state;
	for (size_t zone = 0; zone < sizeof(zones) / sizeof(*zones); zone++) {
		setenv("TZ", zones[zone], 1);
		tzset();
		assert_time(show_time(0, text), 0);
		for (int i = 0; i < ROUNDS / 4; i++) {
			const int64_t ns =
				(int64_t)prng_below(&prng, INT64_MAX);
			const time_t seconds = ns / NS_PER_SEC;

			assert_time(show_time(ns, text), ns);
			/* As backups and checkpoints are dated. */
			strftime(text, sizeof(text), "%F %T UTC",
				 gmtime_r(&seconds, &tm));
			assert_time(text, seconds * NS_PER_SEC);
		}
	}
}

static void draw_text(char *text, size_t bytes, const char *letters)
{
	const size_t length = prng_below(&prng, bytes);

	for (size_t i = 0; i < length; i++)
		text[i] = letters[prng_below(&prng, strlen(letters))];
	text[length] = '\0';
}

static void bash_reads_quoted_paths_back(void **state)
{
	enum { COUNT = 1000 };
	static char names[COUNT][12];
	char command[64], *read = NULL;
	size_t room = 0;
	const int script = memfd_create("script", 0);

	(void)state;
	setlocale(LC_CTYPE, "C.UTF-8");
	for (int i = 0; i < COUNT; i++) {
		/* No command can be spelled with these letters. */
		draw_text(names[i], sizeof(names[i]),
			  "qqq7//..,,{}[]-=~#!*?$&;|()'\"\\` \t\n\r\033\177"
			  "\303\251\302\233\377");
		char *word = quote_name(names[i]);

		dprintf(script, "printf '%%s\\0' %s\n", word);
		free(word);
	}
	snprintf(command, sizeof(command), "bash /dev/fd/%d", script);
	FILE *shell = popen(command, "r");

	for (int i = 0; i < COUNT; i++) {
		assert_true(getdelim(&read, &room, '\0', shell) > 0);
		assert_string_equal(read, names[i]);
	}
	assert_int_equal(pclose(shell), 0);
	free(read);
	close(script);
}

static void a_directory_has_one_spelling(void **state)
{
	char text[16], path[32], again[40], longer[32];

	(void)state;
	for (int i = 0; i < ROUNDS; i++) {
		draw_text(text, sizeof(text), "ab.//");
		snprintf(longer, sizeof(longer), "//./%s/./", text);
		const bool is_valid = value_path(text, path, sizeof(path));

		assert_int_equal(is_valid, strstr(longer, "/../") == NULL);
		if (!is_valid)
			continue;
		assert_true(value_path(longer, again, sizeof(again)));
		assert_string_equal(again, path);
		assert_true(value_path(path, again, sizeof(again)));
		assert_string_equal(again, path);
	}
	assert_true(value_path("ci//a.b/", path, sizeof(path)));
	assert_string_equal(path, "/ci/a.b");
	assert_false(value_path("abc", path, 4));
}

static enum rfs_err load_from(FILE *file, struct config *config)
{
	char path[32];

	fflush(file);
	snprintf(path, sizeof(path), "/proc/self/fd/%d", fileno(file));
	const enum rfs_err err = config_load(path, NULL, config);

	fclose(file);
	return err;
}

static FILE *sample_with(const struct option *option, const char *value)
{
	FILE *file = fdopen(memfd_create("conf", MFD_CLOEXEC), "w");

	fputs("self = n1\ncluster { id = test }\n"
	      "node n1 {\n id = 1\n address = 127.0.0.1\n raft_port = 1\n"
	      " storage_port = 2\n time_port = 3\n"
	      " key = \"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAE=\"\n}\n",
	      file);
	if (option->section[0] == '\0')
		fprintf(file, "%s = '%s'\n", option->name, value);
	else
		fprintf(file, "%s { %s = '%s' }\n", option->section,
			option->name, value);
	return file;
}

static void draw_value(const struct option *option, char *text, size_t bytes)
{
	const double span = option->max - option->min;
	const uintmax_t whole =
		(uint64_t)option->min +
		draw(span < 0x1p62 ? (uint64_t)span : 1ull << 62);

	if (option->kind == OPTION_DURATION) {
		snprintf(text, bytes, "%juns", whole);
	} else if (option->kind == OPTION_DOUBLE) {
		snprintf(text, bytes, "%.17g",
			 option->min + span * prng_unit(&prng));
	} else if (option->kind == OPTION_BOOL) {
		snprintf(text, bytes, "%s", prng_below(&prng, 2) ? "on" : "no");
	} else if (option->kind == OPTION_PATH || option->kind == OPTION_TEXT) {
		text[0] = '/';
		draw_text(text + 1, bytes - 1, "ab/ #*{}=,;+()\303\251");
	} else {
		snprintf(text, bytes, "%ju", whole);
	}
}

static void assert_config_reads_back(const struct config *config,
				     void (*print)(const struct config *,
						   void *))
{
	static struct config again;
	FILE *file = fdopen(memfd_create("conf", MFD_CLOEXEC), "w");

	print(config, file);
	assert_int_equal(load_from(file, &again), RFS_ERR_OK);
	for (size_t i = 0; i < config_option_count; i++) {
		const struct option *option = &config_options[i];
		char before[OPTION_VALUE_MAX], after[OPTION_VALUE_MAX];

		if (option_section_is_titled(option->section))
			continue;
		option_format(option, config, before);
		option_format(option, &again, after);
		assert_string_equal(after, before);
	}
}

static void configurations_read_back(void **state)
{
	static struct config config;
	size_t valid_count = 0;
	char value[32];

	(void)state;
	for (size_t i = 0; i < 3 * config_option_count; i++) {
		const struct option *option = &config_options[i / 3];

		if (option_section_is_titled(option->section))
			continue;
		draw_value(option, value, sizeof(value));
		/* Some values do not fit the defaults of other options. */
		if (load_from(sample_with(option, value), &config) !=
		    RFS_ERR_OK)
			continue;
		valid_count++;
		assert_config_reads_back(&config, config_print);
		assert_config_reads_back(&config, config_print_plain);
	}
	assert_true(valid_count > config_option_count);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(durations_read_back),
		cmocka_unit_test(sizes_read_back),
		cmocka_unit_test(the_limits_are_exact),
		cmocka_unit_test(times_read_back_in_every_zone),
		cmocka_unit_test(bash_reads_quoted_paths_back),
		cmocka_unit_test(a_directory_has_one_spelling),
		cmocka_unit_test(configurations_read_back),
	};
	const char *seed = getenv("SEED");

	prng_seed(&prng, seed != NULL ? strtoull(seed, NULL, 10) : 1);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
