#!/usr/bin/env python3
"""A plain NTP client and a lying NTP server, for ntp_test.sh.

    ntp.py query HOST          leap, stratum, offset to the wall clock in s,
                               root distance in s
    ntp.py flood HOST COUNT    how many of so many questions are answered
    ntp.py mode HOST MODE      whether a packet of that mode is answered
    ntp.py serve ADDRESS PORT OFFSET
                               serve the wall clock plus OFFSET, stratum 3
    ntp.py odd ADDRESS PORT RATE|DENY|RSTR|LOOP
                               answer the first question with that kiss of death,
                               or all as a client of the asker; print a line for each
    ntp.py script ADDRESS PORT FILE
                               serve as the JSON object in FILE says at that moment:
                               offset, leap, stratum, refid, dispersion, poll, version,
                               hold (seconds before the answer), origin
    ntp.py watch LIBRARY STOP OFFSET_FILE PAGE...
                               read clock pages until the file STOP exists; print
                               how often they went back, were DISRUPTED, had no bound
                               and missed the wall clock plus the file's offset
"""
import ctypes
import json
import os
import socket
import struct
import subprocess
import sys
import time

HEAD = struct.Struct("!BBbbIIIQQQQ")
TO_1900 = 2208988800


def stamp(t):
    return int((t + TO_1900) * 2**32)


def seconds(v):
    return v / 2**32 - TO_1900


def question(mode=3):
    return HEAD.pack(4 << 3 | mode, 0, 0, 0, 0, 0, 0, 0, 0, 0, stamp(time.time()))


def ask(host, mode=3, wait=1.0):
    s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    s.settimeout(wait)
    s.sendto(question(mode), (host, 123))
    t1 = time.time()
    try:
        data = s.recv(512)
    except TimeoutError:
        return None
    t4 = time.time()
    f = HEAD.unpack(data[:48])
    offset = (seconds(f[9]) - t1 + seconds(f[10]) - t4) / 2
    return t4 - t1, f[0] >> 6, f[1], offset, f[4] / 65536 / 2 + f[5] / 65536


def query(host):
    """The quickest of five answers."""
    answers = [a for a in (ask(host) for _ in range(5)) if a]
    return min(answers)[1:] if answers else ["silence"]


def flood(host, count):
    s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    for _ in range(count):
        s.sendto(question(), (host, 123))
    s.settimeout(0.5)
    answered = 0
    try:
        while s.recv(512):
            answered += 1
    except TimeoutError:
        pass
    return answered


def serve(address, port, offset):
    s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    s.bind((address, port))
    while True:
        data, who = s.recvfrom(512)
        origin = HEAD.unpack(data[:48])[10]
        now = stamp(time.time() + offset)
        s.sendto(HEAD.pack(4 << 3 | 4, 3, 6, -20, 1, 1, 0x7F000001,
                           now, origin, now, stamp(time.time() + offset)), who)


def serve_oddly(address, port, kind):
    s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    s.bind((address, port))
    stratum, refid = 0, kind.encode()
    while True:
        data, who = s.recvfrom(512)
        print(who, flush=True)
        if kind == "LOOP":
            stratum, refid = 3, socket.inet_aton(who[0])
        now = stamp(time.time())
        s.sendto(HEAD.pack(4 << 3 | 4, stratum, 0, -20, 1, 1,
                           int.from_bytes(refid, "big"), now,
                           HEAD.unpack(data[:48])[10], now, now), who)
        stratum = 3


def load(path):
    with open(path, encoding="ascii") as f:
        return json.load(f)


def scripted_time(script, wall):
    """With "midnight", leap 1 is announced until then, and then made."""
    t = wall + script.get("offset", 0)
    if t < script.get("midnight", t + 1):
        return t, script.get("leap", 0)
    return t - 1, 0


def serve_by_script(address, port, path):
    s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    s.bind((address, port))
    while True:
        data, who = s.recvfrom(512)
        script = load(path)
        time.sleep(script.get("hold", 0))
        t, leap = scripted_time(script, time.time())
        origin = script.get("origin", HEAD.unpack(data[:48])[10])
        s.sendto(HEAD.pack(leap << 6 | script.get("version", 4) << 3 | 4,
                           script.get("stratum", 3), script.get("poll", 0), -20, 1,
                           int(script.get("dispersion", 1e-4) * 65536),
                           int.from_bytes(script.get("refid", "TEST").encode(), "big"),
                           stamp(t), origin, stamp(t), stamp(t)), who)


def watch_on_hosts(library: str, stop: str, path: str, pages: list[str]) -> None:
    """Only a process with the clocks of a node's host can read its page."""
    beside = os.path.join(os.path.dirname(__file__), "../lib/beside.sh")
    watchers = [subprocess.Popen([beside, sys.executable, __file__, "watch-here", library, stop, path, page],
                                 stdout=subprocess.PIPE, text=True) for page in pages]
    counts: dict[str, int] = {}
    for watcher in watchers:
        for figure in watcher.communicate()[0].split():
            name, count = figure.split("=")
            counts[name] = counts.get(name, 0) + int(count)
        if watcher.returncode:
            sys.exit(1)
    print(*(f"{name}={count}" for name, count in counts.items()))


def watch(library, stop, path, pages):
    lib, parent = ctypes.CDLL(library), os.getppid()
    clocks = [ctypes.c_void_p() for _ in pages]
    for page, clock in zip(pages, clocks):
        if lib.rfsclock_open(page.encode(), ctypes.byref(clock)):
            sys.exit(f"cannot open {page}")
    out = ctypes.create_string_buffer(32)
    seen = [0] * len(pages)
    counts = dict.fromkeys(("readings", "back", "disrupted", "without", "missed"), 0)
    while not os.path.exists(stop) and os.getppid() == parent:
        script = load(path)
        for i, clock in enumerate(clocks):
            before = time.time()
            lib.rfsclock_now(clock, out)
            utc = [scripted_time(script, t)[0] * 1e9 for t in (before, time.time())]
            low, high, _, quality, _ = struct.unpack("qqQII", out.raw)
            counts["readings"] += 1
            counts["disrupted"] += quality == 3
            if quality not in (1, 2):
                counts["without"] += 1
                continue
            counts["missed"] += high < min(utc) - 1e5 or low > max(utc) + 1e5
            counts["back"] += low + high < seen[i]
            seen[i] = low + high
        time.sleep(0.02)
    print(*(f"{name}={count}" for name, count in counts.items()))


if sys.argv[1] == "query":
    print(*query(sys.argv[2]))
elif sys.argv[1] == "flood":
    print(flood(sys.argv[2], int(sys.argv[3])))
elif sys.argv[1] == "mode":
    print("answered" if ask(sys.argv[2], int(sys.argv[3])) else "silence")
elif sys.argv[1] == "serve":
    serve(sys.argv[2], int(sys.argv[3]), float(sys.argv[4]))
elif sys.argv[1] == "script":
    serve_by_script(sys.argv[2], int(sys.argv[3]), sys.argv[4])
elif sys.argv[1] == "watch":
    watch_on_hosts(sys.argv[2], sys.argv[3], sys.argv[4], sys.argv[5:])
elif sys.argv[1] == "watch-here":
    watch(sys.argv[2], sys.argv[3], sys.argv[4], sys.argv[5:])
elif sys.argv[1] == "odd":
    serve_oddly(sys.argv[2], int(sys.argv[3]), sys.argv[4])
