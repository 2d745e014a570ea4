/* Tests the default "window", the period for which the cluster keeps past
 * states of the tree. It runs in half of the seeds of the scenario `files`.
 * Users turn the window on and off among the random faults, and limit its size,
 * while some disks fill. These scripted steps follow in a healthy cluster:
 *
 *  window-keeps      V13: the window keeps all its trees while a fifth of each
 *                    disk is free, even within the margin
 *  window-margin     V13: with less, it gives way without any writer
 *  window-gives-way  V13: when all disks fill, a write waits for the window's
 *                    data instead of getting ENOSPC
 *  window-limit      V13: the window shrinks to the administrator's limit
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
struct fs_op fswindow_draw(const struct fswindow *window);

/* Advances the scripted checks of the window. Poll it after the random faults.
 * Returns true when they are over. */
bool fswindow_advance(struct fswindow *window);

#endif
