/* The store, and one request to it: s3.h carries it out. */
#ifndef RAFTFS_SERVICES_OBJECTD_REQUEST_H
#define RAFTFS_SERVICES_OBJECTD_REQUEST_H

#include "services/objectd/document.h"
#include "services/objectd/http.h"
#include "services/objectd/secrets.h"

#define S3_REASON_BYTES SECRETS_FAULT_BYTES
/* For x-amz-content-sha256. The signed Content-MD5 protects the body. */
#define S3_CONTENT_HASH "UNSIGNED-PAYLOAD"

struct s3 {
	struct ev_loop *loop;
	struct http *http;
	/* Both may change between turns of the loop. */
	struct config_objects config;
	struct secrets secrets;
	int64_t skew_ns; /* the store's clock minus ours, once it has refused */
	/* Totals of object data, also of requests that have not ended. */
	uint64_t received_bytes, sent_bytes;
};

enum s3_op { S3_GET, S3_PUT, S3_DELETE, S3_LIST };

/* All zero but for the first part. Everything is borrowed until done. */
struct s3_request {
	enum s3_op op;
	const char *name;  /* below the prefix; LIST: the start of the names */
	const char *after; /* LIST */
	uint64_t offset;   /* GET */
	size_t bytes;	   /* GET: at most; PUT */
	uint8_t *data;	   /* GET: room; PUT: the content */
	uint8_t md5[16];   /* PUT: s3_digest() */
	bool is_encrypted; /* PUT: is noted with the object; GET: was */
	void (*done)(struct s3_request *request);

	/* results */
	enum rfs_err err;
	char reason[S3_REASON_BYTES];
	long status;	   /* of HTTP; 0: none */
	size_t got_bytes;  /* GET: fewer than `bytes` if the object ends */
	bool is_range;	   /* GET: the answer is not the whole object */
	bool is_versioned; /* PUT: the bucket keeps what is deleted */
	struct document document; /* LIST: the names are below the prefix */

	/* private */
	struct s3 *s3;
	struct http_transfer transfer;
	struct curl_slist *headers;
	uint64_t moved_bytes; /* of the object, in this attempt */
	uint8_t *text;	      /* any other body */
	size_t text_bytes;
	unsigned int attempts;
	int64_t since_raw_ns;
	ev_timer pause;
};

#endif
