/* Texts to socket addresses; no resolver is ever asked. */
#ifndef RAFTFS_PROTO_ADDRESS_H
#define RAFTFS_PROTO_ADDRESS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>
#include <sys/un.h>

#define ADDRESS_BACKLOG 128

/* IPv4 or IPv6; false when text is neither. */
bool address_parse(const char *text, uint16_t port,
		   struct sockaddr_storage *where, socklen_t *bytes);

/* "HOST", "HOST:PORT", "[IPV6]:PORT" or a bare IPv6 address; HOST may be a
 * name. The host comes back as host_canonical() spells it. Returns false, and
 * writes nothing, if the text is malformed or its host does not fit. */
bool address_split(const char *text, uint16_t default_port, char *host,
		   size_t host_bytes, uint16_t *port);

/* An IPv4 or IPv6 address as text, without its port; room for 46 bytes. */
void address_text(const struct sockaddr *where, char *text);

/* Like address_text(), for a socket's peer; "" if unknown. An IPv4 address
 * never appears in its IPv6-mapped form. */
void address_of_peer(int fd, char *text);

/* Returns false and sets errno if the path is too long. */
bool address_unix(const char *path, struct sockaddr_un *where);

/* Connect a non-blocking unix stream socket, without waiting. Returns -1 and
 * sets errno if nobody listens there, or if too many connections wait to be
 * accepted. */
int address_connect(const char *path);

/* The program that has connected by address_connect(), as it calls itself; ""
 * for others. This works also where /proc hides the process. */
void address_peer_program(int fd, char *name, size_t size);

/* bind(2), also to an address that this host does not have yet, as at boot.
 * That is logged, and the socket works once the address is there. -1 with
 * errno. */
int address_bind(int fd, const struct sockaddr_storage *where, socklen_t bytes);

/* A non-blocking TCP socket that listens there, by address_bind(). -1 with
 * errno. */
int address_listen(const char *text, uint16_t port);

/* Make a TCP connection fail 5 s after its peer vanished, also when nothing is
 * being sent. */
void address_notice_silence(int fd);

/* Suspends the limit of address_notice_silence(), or restores it. On a slow
 * link, acknowledgements and retransmissions wait longer than 5 s behind data
 * that keeps arriving. */
void address_excuse_delay(int fd, bool excuses);

/* Sets the limit of address_notice_silence() to limit_ms; 0 restores the 5
 * s. */
void address_limit_silence(int fd, int limit_ms);

/* Returns true if the peer's host has acknowledged data or a keep-alive probe
 * in the last 5 s. */
bool address_is_answered(int fd);

/* Returns true if data was sent in the last 30 s, and queues add 100 ms or more
 * to its round trip. */
bool address_is_queued(int fd);

/* Counts the TCP segments with data, also those behind a lost one, which no
 * read returns yet. It wraps around. */
uint32_t address_segments_received(int fd);

/* Returns true if TCP has sent the same data three times without an
 * acknowledgement. The kernel of a peer whose process merely hangs does
 * acknowledge. */
bool address_loses_packets(int fd);

/* Replaces TCP's congestion control if it is `from` and the peer is on a LAN.
 * Returns false if nothing was changed. */
bool address_swap_congestion(int fd, const char *from, const char *to);

#endif
