/* The scenario `past`: who may read earlier trees, amid the random faults.
 *
 * Root changes files, owners and modes one at a time, and notes a moment after
 * each change. Root also switches the kind of window, keeps snapshots, forgets,
 * and gives the remote client a new section. In between, two users and the
 * remote client read moments, list versions and watch. A model that shares no
 * code with storaged judges each answer:
 *
 *  past-rights     V20: a file is read only with the permissions of then, and
 *                  in the default window only by its owner of then and now
 *  past-no-path    V20: a mount that has not asked finds no private moment
 *  past-cached     V22: replies let mounts cache snapshots, and no other moment
 *  past-admission  X10, X11: the client sees nothing from before its admission
 *  past-forgotten  nobody sees what root has made the cluster forget
 *  past-watch      W2: a watch shows no name that the present permissions hide
 *  past-withheld   what these rules allow is shown, as long as the moment lasts
 */
#ifndef RAFTFS_TESTS_SIM_FILES_FSPAST_H
#define RAFTFS_TESTS_SIM_FILES_FSPAST_H

#include "tests/sim/daemon/port.h"

extern const struct workload fspast_workload;

#endif
