/* The "terms" of a delegated inode: its quota and extended attributes. The
 * mount that has the delegation needs them to change the inode exactly as the
 * cluster will. Only that mount can change them. They are sent in the answer to
 * the last COMMAND_HOLD of a directory, if that command has HOLD_RESERVING.
 * They also come with a GETATTR that names the delegation. The encoding:
 *
 *	u64 number of its quota, or 0; u8 1 if any user has a quota;
 *	u32 traits; u32 xattr bytes; then for each extended attribute
 *	u8 length, name, u32 length, value
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_HOLD_TERMS_H
#define RAFTFS_STORAGED_CORE_SESSION_HOLD_TERMS_H

#include "storaged/core/record/inode.h"

/* Encodes the quota number and extended attributes of the inode `dir`.
 * Attributes in "trusted." are included only if for_root is set. The caller
 * frees *image. Returns NOENT, NOMEM, or the error of kv. */
RFS_MUST_USE enum rfs_err hold_terms_encode(struct kv *kv, uint64_t dir,
					    bool for_root, uint8_t **image,
					    size_t *bytes);

/* Decodes the output of hold_terms_encode() in a mount. The extended attributes
 * go into kv, the mount's copy of the state. The rest goes into *dir, which the
 * caller saves. An empty image means no quota and no attributes. A malformed
 * image makes kv fail. Returns true if any user has a quota. */
bool hold_terms_adopt(struct kv *kv, struct bytes image, struct inode *dir);

#endif
