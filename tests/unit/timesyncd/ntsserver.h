/* The server's side of NTS packets, written out byte by byte from RFC 8915. */
#ifndef RAFTFS_TESTS_UNIT_TIMESYNCD_NTSSERVER_H
#define RAFTFS_TESTS_UNIT_TIMESYNCD_NTSSERVER_H

#include "timesyncd/core/nts.h"

/* Keys of 1s to the server and of 2s from it; cookie k consists of the byte k.
 */
void ntsserver_session(struct nts_session *session, uint32_t cookies,
		       size_t cookie_bytes);

/* Make a request whose unique id consists of the byte `id`; its length. */
size_t ntsserver_ask(struct nts_session *session, uint8_t id,
		     uint8_t packet[NTS_PACKET_BYTES]);

/* The answer to it at that time, with cookies of 100 bytes. Static storage. */
struct bytes ntsserver_answer(uint8_t id, uint32_t cookies, int64_t unix_ns);
struct bytes ntsserver_nak(uint8_t id);

#endif
