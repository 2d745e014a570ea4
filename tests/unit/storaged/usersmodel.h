/* The state machine against the permission rules of Linux.
 *
 * Random commands by root and three users run on a small tree. A model that
 * knows nothing but those rules says what each must come to, and what mode,
 * owner and links each inode has afterwards. What storaged foresees before each
 * command must agree as well.
 */
#ifndef RAFTFS_TESTS_UNIT_STORAGED_USERSMODEL_H
#define RAFTFS_TESTS_UNIT_STORAGED_USERSMODEL_H

#include <stddef.h>
#include <stdint.h>

/* The bytes choose the commands. Fails the running test, or aborts without one,
 * at the first difference. */
void usersmodel_run(const uint8_t *data, size_t bytes);

#endif
