/* Names in the bucket, below objects.prefix. All numbers have 16 hex digits.
 *
 *	GENERATION/identity			the generation, as text
 *	GENERATION/data/ID-SALT			chunks, end to end
 *	GENERATION/checkpoints/ID-SALT/...	the parts of a checkpoint
 */
#ifndef RAFTFS_PROTO_OBJECT_NAME_H
#define RAFTFS_PROTO_OBJECT_NAME_H

#include <stdbool.h>
#include <stdint.h>

/* The largest size of an object in the bucket, before encryption. */
#define OBJECT_BYTES_MAX (16u << 20)

#define OBJECT_NAME_BYTES	128
#define OBJECT_NAME_IDENTITY	"identity"
#define OBJECT_NAME_DATA	"data/"
#define OBJECT_NAME_CHECKPOINTS "checkpoints/"

/* Writes "GENERATION/" and `what`, which is one of the three names above. */
void object_name_in(char name[OBJECT_NAME_BYTES], uint64_t generation,
		    const char *what);
/* Writes the name of a data object, or of a checkpoint if is_checkpoint. The
 * name of a checkpoint ends with a slash. */
void object_name_of(char name[OBJECT_NAME_BYTES], uint64_t generation,
		    bool is_checkpoint, uint64_t id, uint64_t salt);
/* Parses the name of a data object, of a checkpoint, or of one of its parts.
 * Returns false for any other name. */
bool object_name_parse(const char *name, uint64_t *id, uint64_t *salt);

/* The text in ObjectsStatus.fault if the object store answers, but lacks the
 * object GENERATION/identity, which marks this cluster's folder. */
#define OBJECT_NAME_NO_IDENTITY                                                \
	"this cluster's objects are not below objects.bucket and "             \
	"objects.prefix"

#endif
