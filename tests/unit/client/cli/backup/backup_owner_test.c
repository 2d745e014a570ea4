/* Who gets a directory of backups, and how its label records that. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <inttypes.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

#include "client/cli/backup/backup_owner.h"
#include "common/units.h"

#define HOUR_NS (3600 * NS_PER_SEC)
#define NOW_NS	(500000 * HOUR_NS)

enum { OWNER = 1, DRILL, SECOND_DRILL };

/* The owner was last seen before the one who asks was born. */
static struct backup_owner_facts heir_of(struct backup_label *label)
{
	*label = (struct backup_label){
		.lineage = OWNER, .keep = 7, .seen_ns = NOW_NS - 2 * HOUR_NS};
	return (struct backup_owner_facts){
		.label = label,
		.lineage = DRILL,
		.now_ns = NOW_NS,
		.born_ns = NOW_NS - HOUR_NS,
		.has_backups = true,
		.last_backup_ns = NOW_NS - 3 * HOUR_NS,
		.is_heir = true,
	};
}

static void only_an_heir_gets_the_backups(void **state)
{
	struct backup_label label;
	struct backup_owner_facts facts = heir_of(&label);

	(void)state;
	assert_int_equal(backup_owner_decide(&facts), BACKUP_OWNER_PASSES);
	facts.is_heir = false;
	assert_int_equal(backup_owner_decide(&facts), BACKUP_OWNER_UNRELATED);
	facts.label = NULL;
	assert_int_equal(backup_owner_decide(&facts), BACKUP_OWNER_UNRELATED);
	facts.has_backups = false;
	assert_int_equal(backup_owner_decide(&facts), BACKUP_OWNER_FREE);
}

static void each_sign_of_life_stops_a_drill(void **state)
{
	struct backup_label label;
	struct backup_owner_facts facts = heir_of(&label);

	(void)state;
	facts.answer = BACKUP_OWNER_USES;
	assert_int_equal(backup_owner_decide(&facts), BACKUP_OWNER_RUNS_HERE);
	facts = heir_of(&label);
	label.seen_ns = facts.born_ns + 1;
	assert_int_equal(backup_owner_decide(&facts), BACKUP_OWNER_WAS_SEEN);
	facts = heir_of(&label);
	facts.last_backup_ns = facts.born_ns + 1;
	assert_int_equal(backup_owner_decide(&facts), BACKUP_OWNER_WAS_SEEN);
}

static void the_cures_of_a_refusal_work(void **state)
{
	struct backup_label label;
	struct backup_owner_facts facts = heir_of(&label);

	(void)state;
	facts.last_backup_ns = label.seen_ns = NOW_NS;
	facts.answer = BACKUP_OWNER_RELEASES;
	assert_int_equal(backup_owner_decide(&facts), BACKUP_OWNER_PASSES);
	facts.answer = BACKUP_OWNER_SILENT;
	facts.label = NULL;
	assert_int_equal(backup_owner_decide(&facts), BACKUP_OWNER_PASSES);
}

static bool returns(const struct backup_label *label, uint64_t lineage,
		    int64_t now_ns)
{
	const struct backup_owner_facts facts = {.label = label,
						 .lineage = lineage,
						 .now_ns = now_ns,
						 .has_backups = true,
						 .is_heir = true};

	return backup_owner_decide(&facts) == BACKUP_OWNER_RETURNS;
}

static void only_a_living_owner_takes_the_directory_back(void **state)
{
	struct backup_label label = {.lineage = OWNER};

	(void)state;
	backup_owner_pass(&label, true, DRILL, 4, NOW_NS);
	assert_int_equal(label.first_own, 5);
	assert_false(returns(&label, OWNER, NOW_NS + 3 * HOUR_NS));
	backup_owner_pass(&label, true, SECOND_DRILL, 5, NOW_NS);
	assert_true(returns(&label, OWNER, NOW_NS + HOUR_NS));
	backup_owner_pass(&label, true, OWNER, 6, NOW_NS + HOUR_NS);
	assert_false(returns(&label, DRILL, NOW_NS + HOUR_NS));
	assert_false(returns(&label, SECOND_DRILL, NOW_NS + HOUR_NS));
}

static void a_later_succession_gives_no_old_owner_a_new_chance(void **state)
{
	struct backup_label label = {.lineage = OWNER};

	(void)state;
	backup_owner_pass(&label, true, DRILL, 4, NOW_NS);
	backup_owner_pass(&label, true, SECOND_DRILL, 5, NOW_NS + 9 * HOUR_NS);
	assert_false(returns(&label, OWNER, NOW_NS + 9 * HOUR_NS));
}

static void earlier_releases_share_the_label(void **state)
{
	static const char old[] =
		"lineage=00000000000000ab keep=00003 root-disk=1\n";
	const int fd = memfd_create("label", MFD_CLOEXEC);
	struct backup_label label, found;
	char text[128] = "";
	uint32_t keep;

	(void)state;
	assert_int_equal(pwrite(fd, old, strlen(old), 0), strlen(old));
	assert_true(backup_label_read(fd, &label));
	assert_true(label.lineage == 0xab && label.keep == 3 &&
		    label.allows_root_disk);
	label.periods[SCHEDULE_MONTHLY] = 12;
	strcpy(label.run_dir, "/run/a b");
	backup_owner_pass(&label, true, DRILL, 4, NOW_NS);
	backup_owner_pass(&label, true, SECOND_DRILL, 4, NOW_NS);
	assert_true(backup_label_write_owner(fd, &label));
	assert_true(backup_label_read(fd, &found));
	assert_true(found.keep == 3 && found.periods[SCHEDULE_MONTHLY] == 12 &&
		    found.first_own == 5);
	assert_string_equal(found.run_dir, "/run/a b");
	assert_true(returns(&found, 0xab, NOW_NS) &&
		    returns(&found, DRILL, NOW_NS));

	/* They must not remove the monthly backups. */
	assert_true(pread(fd, text, sizeof(text) - 1, 0) > 0);
	assert_int_equal(sscanf(text, "lineage=%*x keep=%" SCNu32, &keep), 1);
	assert_int_equal(keep, SCHEDULE_KEEP_MAX);
	assert_int_equal(pwrite(fd, old, strlen(old), 0), strlen(old));
	assert_true(backup_label_read(fd, &found));
	assert_true(found.keep == 3 && found.periods[SCHEDULE_MONTHLY] == 12);

	/* Nor may this release, if it cannot read their count. */
	assert_int_equal(ftruncate(fd, (off_t)strlen(old) + 20), 0);
	assert_false(backup_label_read(fd, &found));
	close(fd);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_an_heir_gets_the_backups),
		cmocka_unit_test(each_sign_of_life_stops_a_drill),
		cmocka_unit_test(the_cures_of_a_refusal_work),
		cmocka_unit_test(only_a_living_owner_takes_the_directory_back),
		cmocka_unit_test(
			a_later_succession_gives_no_old_owner_a_new_chance),
		cmocka_unit_test(earlier_releases_share_the_label),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
