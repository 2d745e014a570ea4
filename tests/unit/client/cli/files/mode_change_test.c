/* Modes as GNU chmod 9.1 applies them under umask 022. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <sys/stat.h>

#include "client/cli/files/mode_change.h"

static void modes_are_applied(void **state)
{
	static const struct {
		const char *text;
		uint32_t type, before, after;
	} cases[] = {
		{"640", S_IFREG, 06777, 0640},
		{"0750", S_IFDIR, 03777, 02750},
		{"00750", S_IFDIR, 03777, 0750},
		{"=750", S_IFDIR, 02777, 0750},
		{"-22,u+x", S_IFREG, 0666, 0744},
		{"+w", S_IFREG, 0444, 0644},
		{"-w", S_IFREG, 0666, 0466},
		{"=rw", S_IFREG, 04777, 0644},
		{"a=", S_IFDIR, 07777, 06000},
		{"g-s", S_IFDIR, 06755, 04755},
		{"a+X", S_IFREG, 0600, 0600},
		{"a+X", S_IFREG, 0700, 0711},
		{"a+X", S_IFDIR, 0600, 0711},
		{"go=u-w", S_IFREG, 04700, 04755},
		{"u+t,o+s", S_IFREG, 0600, 0600},
		{"+st", S_IFREG, 0600, 07600},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		uint32_t mode = cases[i].type | cases[i].before;

		assert_true(mode_change(cases[i].text, 022, &mode));
		if (mode != (cases[i].type | cases[i].after))
			fail_msg("%s gives %o", cases[i].text, mode);
	}
}

static void other_texts_change_nothing(void **state)
{
	static const char *const texts[] = {
		"",	"8",   "10000", "644,u+x",    "u",     "u+x,",
		",u+x", "u+z", "g=uo",	"g=ur",	      "u=644", "+1+2",
		" 644", "-R",  "0x1f",	"40000000644"};

	(void)state;
	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		uint32_t mode = S_IFREG | 0600;

		if (mode_change(texts[i], 022, &mode))
			fail_msg("\"%s\" is accepted", texts[i]);
		assert_int_equal(mode, S_IFREG | 0600);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(modes_are_applied),
		cmocka_unit_test(other_texts_change_nothing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
