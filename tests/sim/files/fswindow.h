/* Tests the default "window", the period for which the cluster keeps past
 * states of the tree. It runs in half of the seeds of the scenario `files`.
 * Users turn the window on and off among the random faults, while some disks
 * are small and others fill. These scripted steps follow in a healthy cluster:
 *
 *  window-keeps      with room, the window keeps overwritten data
 *  window-gives-way  V13: when all disks fill, a write waits for the window's
 *                    data instead of getting ENOSPC
 *  window-limit      V13: on a small disk, the window shrinks to a fifth of it
 *  window-off        the window can be turned off
 *
 * fsorder.h checks the entries by which the window gives way.
 */
#ifndef RAFTFS_TESTS_SIM_FILES_FSWINDOW_H
#define RAFTFS_TESTS_SIM_FILES_FSWINDOW_H

#include "tests/sim/files/fsorder.h"

struct fswindow;

struct fswindow *fswindow_new(struct fsorder *order);

/* Draws an operation that sets the "window", the period for which past states
 * of the tree are kept. It sets an administrator's value, the default, or no
 * window. */
struct fs_op fswindow_draw(struct world *world);

/* Advances the scripted checks of the window. Poll it after the random faults.
 * Returns true when they are over. */
bool fswindow_advance(struct fswindow *window);

#endif
