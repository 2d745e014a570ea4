/* The default window, in half of the runs of `files`. Users turn it on and off
 * among the random faults, while some disks are small and others fill. A drill
 * follows in a healthy cluster:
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

/* Draws an operation that sets an administrator's window, the default window,
 * or no window. */
struct fs_op fswindow_draw(struct world *world);

/* Poll this after the faults. Returns true when the drill is over. */
bool fswindow_advance(struct fswindow *window);

#endif
