/* The terms of a held inode: what its holder must know, beside names and
 * attributes, to change it as the cluster will. They travel in the answer to
 * the last HOLD_RESERVING of a directory, or to a GETATTR that names the hold.
 * Only the holder can change them:
 *
 *	u64 number of its quota, or 0; u8 1 if any user has a quota;
 *	u32 traits; u32 xattr bytes; then for each extended attribute
 *	u8 length, name, u32 length, value
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_HOLD_TERMS_H
#define RAFTFS_STORAGED_CORE_SESSION_HOLD_TERMS_H

#include "storaged/core/record/inode.h"

/* Only root gets the attributes in "trusted.". The caller frees *image. NOENT,
 * NOMEM, or the engine's error. */
RFS_MUST_USE enum rfs_err hold_terms_encode(struct kv *kv, uint64_t dir,
					    bool for_root, uint8_t **image,
					    size_t *bytes);

/* Put the extended attributes into the holder's copy, and the rest into *dir,
 * which the caller saves. An empty image says that there is nothing of this.
 * One that is malformed makes the kv fail. Returns whether any user has a
 * quota. */
bool hold_terms_adopt(struct kv *kv, struct bytes image, struct inode *dir);

#endif
