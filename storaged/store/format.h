/* The newest format of log commands that was ever applied here.
 *
 * A command of a new format is proposed only when every node can apply it. Once
 * one was committed, that stays true: a node that cannot apply it stops there.
 * So this number allows a format also while some nodes are away.
 *
 * A record of the host (KV_HOST_PREFIX), in the transaction of the entry.
 */
#ifndef RAFTFS_STORAGED_STORE_FORMAT_H
#define RAFTFS_STORAGED_STORE_FORMAT_H

#include <stdint.h>

#include "storaged/core/record/kv.h"

#define FORMAT_KEY 0xfe

/* 0: none is recorded. */
uint32_t format_load(struct kv *kv);

/* An entry with this command is applied. *newest as format_load() gave it. */
void format_note(struct kv *kv, struct bytes command, uint32_t *newest);

#endif
