"""Sends a mount's broker the requests that raftfs(1) never makes (client/lib/broker_call.h)."""
import errno
import fcntl
import os
import struct
import sys

PACKET = struct.Struct('=Q6I16320s')
IOCTL = 3 << 30 | PACKET.size << 16 | ord('r') << 8 | 0xb1
FIELDS = dict(session=2, op=5, ino=6, name=7, target_ino=8, target_name=9, length=11, flags=14, mode=15, uid=16,
              gid=17, ticket=35, caller_uid=120, note=1860)
OPEN_SESSION, LOOKUP, GETATTR, READ, CREATE, MKDIR, LINK, WRITE, SET_QUOTA = 1, 10, 11, 14, 30, 31, 34, 39, 51
SNAPSHOT, FIND_MOMENT, UNDO_POINT, FENCE, FORGET, VERSIONS, LOST_NAMES = 100, 104, 105, 212, 222, 230, 231
PIN_WINDOW = 226
INVALID, NOENT, PERM, ACCESS, NAMETOOLONG, RANGE, STALE, ROFS = 9, 10, 15, 16, 17, 24, 26, 100


def varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def pack(name, value):
    tag = FIELDS[name] << 3
    if name == 'ticket':
        return varint(tag | 1) + struct.pack('<Q', value)
    if isinstance(value, str):
        return varint(tag | 2) + varint(len(value)) + value.encode()
    return varint(tag) + varint(value)


def unpack(data):
    """Returns the values of each field, by its number."""
    fields, rest = {}, iter(data)

    def number(byte):
        return byte if byte < 128 else byte & 127 | number(next(rest)) << 7

    for first in rest:
        tag = number(first)
        if tag & 7 == 1:
            value = int.from_bytes(bytes(next(rest) for _ in range(8)), 'little')
        else:
            value = number(next(rest))
        if tag & 7 == 2:
            value = bytes(next(rest) for _ in range(value))
        fields.setdefault(tag >> 3, []).append(value)
    return fields


def errno_of(function, *arguments, **named):
    try:
        function(*arguments, **named)
    except OSError as error:
        return error.errno
    return 0


def grant(point, number, changes):
    name = f'system.raftfs.broker.{number:x}'
    return errno_of(os.setxattr, point, name, b'') if changes else errno_of(os.getxattr, point, name)


class Caller:
    def __init__(self, point, path, changes=True):
        self.point, self.path, self.changes = point, path, changes
        self.fd = os.open(point, os.O_RDONLY)
        self.top = self.reach(op=GETATTR)

    def send(self, data, number=None, step=1, lane=0, offset=0, total=None, head=None):
        assert grant(self.point, os.getpid(), self.changes) == errno.EALREADY
        packet = bytearray(PACKET.pack(number or os.getpid(), step, lane, offset, total or len(data),
                                       head or len(data), 30000, data))
        fcntl.ioctl(self.fd, IOCTL, packet)
        answer = PACKET.unpack(packet)
        return unpack(answer[7][:answer[4]])

    def ask(self, **fields):
        return self.send(b''.join(pack(*item) for item in {'note': self.path, **fields}.items()))

    def error(self, **fields):
        return self.ask(**fields).get(2, [0])[0]

    def reach(self, **fields):
        attr = unpack(self.ask(**fields)[3][0])
        return dict(ino=attr[1][0], ticket=attr[20][0])

    def names(self, **fields):
        answer = self.ask(**fields)
        assert 2 not in answer, answer
        return [unpack(entry).get(2, [b''])[0] for entry in answer.get(5, [])]

    def end(self):
        self.send(b'', step=3)


def tickets(point, path, outside):
    caller = Caller(point, path)
    then = caller.reach(op=FIND_MOMENT, name='monday')
    past_root = then['ino'] >> 40 << 40 | 1
    for ino in 1, past_root, int(outside), past_root - 1 + int(outside):
        for ticket in 0, caller.top['ticket'], then['ticket']:
            assert caller.error(op=GETATTR, ino=ino, ticket=ticket) == STALE
    assert caller.error(op=LINK, name='link', target_ino=int(outside), **caller.top) == STALE
    for top in caller.top, then:
        assert caller.reach(op=LOOKUP, name='..', **top) == top
    assert caller.error(op=CREATE, name='..', uid=os.getuid(), gid=os.getgid(), **caller.top) != 0
    for claimed in '', os.path.dirname(path).rstrip('/'), path + '/..':
        assert caller.error(op=GETATTR, note=claimed) in (NOENT, INVALID)
        assert caller.error(op=FIND_MOMENT, name='monday', note=claimed) in (NOENT, INVALID)
    caller.end()


def confined(point, path, outside, above):
    tickets(point, path, outside)
    caller = Caller(point, path)
    assert caller.names(op=VERSIONS, name='/in')
    assert not caller.names(op=VERSIONS, name='/large', note=os.path.dirname(path))
    assert caller.error(op=VERSIONS, name='/../large') == INVALID
    # This directory has left the top, and has then lost a file.
    left = caller.reach(op=LOOKUP, name='leaves', **caller.reach(op=FIND_MOMENT, name='monday'))
    assert not caller.names(op=LOST_NAMES, **left)
    new = dict(op=MKDIR, mode=0o755, uid=os.getuid(), gid=os.getgid())
    upper = caller.reach(name='upper', **new, **caller.top)
    lower = caller.reach(name='lower', **new, **upper)
    assert caller.reach(op=LOOKUP, name='..', **lower) == upper
    os.rename(f'{above}/box/upper', f'{above}/upper')
    assert caller.error(op=LOOKUP, name='..', **lower) == caller.error(op=LOOKUP, name='..', **upper) == ACCESS
    assert b'gone' in caller.names(op=LOST_NAMES, **caller.top)
    assert caller.error(op=PIN_WINDOW, flags=1) == 0
    # The mount names the user, whatever the request says.
    assert caller.error(op=CREATE, name='roots', mode=0o4755, uid=0, caller_uid=0, **caller.top) != 0
    caller.end()


def read_only(point, path):
    assert grant(point, 1, True) == errno.EROFS
    caller = Caller(point, path, changes=False)
    assert caller.error(op=MKDIR, name='new', uid=os.getuid(), gid=os.getgid(), **caller.top) == ROFS
    assert caller.error(op=UNDO_POINT, length=10**9) == ROFS
    caller.end()


def refusals(point, path):
    caller = Caller(point, path)
    for op in OPEN_SESSION, SET_QUOTA, SNAPSHOT, FENCE, FORGET, 0x10000 | LOOKUP, 9999:
        assert caller.error(op=op, name='x') == PERM
    assert caller.error(op=WRITE, flags=4, **caller.top) == PERM
    assert caller.error(op=UNDO_POINT, length=10**15) == RANGE
    assert caller.error(op=READ, length=2**30, **caller.top) == RANGE
    for fields in dict(op=LOOKUP, name='n' * 300), dict(op=VERSIONS, name='n' * 2040):
        assert caller.error(**fields, **caller.top) == NAMETOOLONG
    assert caller.error(op=GETATTR, note='/' + 'n' * 300) == NAMETOOLONG
    for packet in dict(lane=8), dict(step=9), dict(total=2**31), dict(head=9), dict(head=9000, total=9000), {}:
        assert errno_of(caller.send, b'\xff', **packet) == errno.EINVAL
    for packet in dict(offset=1), dict(step=2):
        assert errno_of(caller.send, b'\xff', **packet) == errno.EAGAIN
    assert errno_of(caller.send, b'', number=2**40) == errno.ENOKEY
    # Another user can use neither the grant nor a ticket.
    packet = bytearray(PACKET.pack(os.getpid(), 3, 0, 0, 0, 0, 0, b''))
    os.seteuid(1000)
    assert errno_of(fcntl.ioctl, caller.fd, IOCTL, packet) == errno.ENOKEY
    assert caller.error(op=GETATTR, **caller.top) == STALE


def limits(point):
    assert errno.EAGAIN in [grant(point, number, False) for number in range(1, 6)]


globals()[sys.argv[1]](*sys.argv[2:])
