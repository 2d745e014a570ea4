#!/usr/bin/env python3
"""A client of proto/objects.proto. As a program, `objectd_calls.py SOCKET START`
tries each call on names that begin with START, and leaves START + "kept"."""
import os
import socket
import struct
import sys
from dataclasses import dataclass, field

GET, PUT, DELETE, LIST = range(4)
OK, IO, CORRUPT, INVALID, NOENT = 0, 2, 3, 9, 10
FRAME_REQUEST, FRAME_VERSION, WITH_FD = 700, 1, 0x8000


@dataclass
class Reply:
    err: int = OK
    reason: str = ""
    data: bytes = b""
    names: list[str] = field(default_factory=list)
    has_more: bool = False


def varint(number: int) -> bytes:
    if number < 128:
        return bytes([number])
    return bytes([number & 127 | 128]) + varint(number >> 7)


def take_varint(body: bytes, at: int) -> tuple[int, int]:
    if body[at] < 128:
        return body[at], at + 1
    rest, end = take_varint(body, at + 1)
    return body[at] & 127 | rest << 7, end


def parse(body: bytes) -> Reply:
    reply, at = Reply(), 0
    while at < len(body):
        tag = body[at]
        number, at = take_varint(body, at + 1)
        value = body[at:at + number] if tag & 7 == 2 else b""
        at += len(value)
        if tag >> 3 == 2:
            reply.err = number
        elif tag >> 3 == 3:
            reply.reason = value.decode()
        elif tag >> 3 == 4:
            reply.data = value
        elif tag >> 3 == 5:
            reply.names.append(value.decode())
        elif tag >> 3 == 6:
            reply.has_more = number != 0
    return reply


class Client:
    def __init__(self, connection: socket.socket) -> None:
        connection.settimeout(60)
        self.connection = connection
        self.stream = connection.makefile("rb")

    def send(self, op: int, name: str, offset: int = 0, size: int = 0,
             after: str = "", fd: int = -1) -> None:
        body = (b"\x10" + varint(op) + b"\x1a" + varint(len(name)) + name.encode()
                + b"\x20" + varint(offset) + b"\x28" + varint(size)
                + b"\x32" + varint(len(after)) + after.encode())
        version = FRAME_VERSION | (WITH_FD if fd >= 0 else 0)
        frame = struct.pack("<IHH", len(body), FRAME_REQUEST, version) + body
        if fd >= 0:
            socket.send_fds(self.connection, [frame], [fd])
        else:
            self.connection.sendall(frame)

    def receive(self) -> Reply:
        size = struct.unpack("<IHH", self.stream.read(8))[0]
        return parse(self.stream.read(size))

    def call(self, op: int, name: str, offset: int = 0, size: int = 0,
             after: str = "") -> Reply:
        self.send(op, name, offset, size, after)
        return self.receive()

    def send_put(self, name: str, content: bytes) -> None:
        fd = os.memfd_create("body")
        os.write(fd, content)
        self.send(PUT, name, size=len(content), fd=fd)
        os.close(fd)

    def put(self, name: str, content: bytes) -> Reply:
        self.send_put(name, content)
        return self.receive()


def expect(reply: Reply, err: int = OK) -> Reply:
    assert reply.err == err, f"{reply.err} instead of {err}: {reply.reason}"
    return reply


def try_reads(client: Client, name: str, content: bytes) -> None:
    end = len(content)
    for offset, size in ((0, 1), (16383, 2), (70000, 3 << 20), (end - 5, 5)):
        reply = expect(client.call(GET, name, offset, size))
        assert reply.data == content[offset:offset + size]
    for offset, size in ((end - 5, 6), (end, 1), (2 * end, 1)):
        expect(client.call(GET, name, offset, size), CORRUPT)
    # More calls than run at once, and more replies than objectd's queue holds.
    for _ in range(50):
        client.send(GET, name, 1, 1 << 20)
    for _ in range(50):
        assert expect(client.receive()).data == content[1:1 + (1 << 20)]


def try_all(client: Client, start: str) -> None:
    content = os.urandom((32 << 20) - 7)
    large, kept, empty = start + "a/large", start + "kept", start + "void"
    expect(client.put(large, content))
    expect(client.put(kept, b"plain text" * 100))
    expect(client.put(empty, b""))
    try_reads(client, large, content)
    assert expect(client.call(LIST, start)).names == [large, kept, empty]
    assert expect(client.call(LIST, start, after=large)).names == [kept, empty]
    assert expect(client.call(LIST, start + "no such+name/")).names == []
    for name in (large, large, empty):
        expect(client.call(DELETE, name))
    expect(client.call(GET, large, 0, 1), NOENT)
    assert expect(client.call(LIST, start)).names == [kept]


if __name__ == "__main__":
    with socket.socket(socket.AF_UNIX) as unix:
        unix.connect(sys.argv[1])
        try_all(Client(unix), sys.argv[2])
