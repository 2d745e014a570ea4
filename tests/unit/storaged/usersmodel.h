/* Tests the state machine against the permission rules of Linux.
 *
 * Random commands by root and three users run on a small tree. A model that
 * knows nothing but those rules predicts the result of each command, and what
 * mode, owner and links each inode has afterwards. The prediction of
 * machine_foresee() must agree as well.
 */
#ifndef RAFTFS_TESTS_UNIT_STORAGED_USERSMODEL_H
#define RAFTFS_TESTS_UNIT_STORAGED_USERSMODEL_H

#include <stddef.h>
#include <stdint.h>

/* Runs the commands that the bytes of `data` choose. At the first difference
 * from the model, it fails the running test, or aborts if no test is running.
 */
void usersmodel_run(const uint8_t *data, size_t bytes);

#endif
