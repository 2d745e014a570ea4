"""The tree that the cluster has before the judges begin. Its metadata exceeds every reserve and buffer of a node.

Most of that metadata is extended attributes, because 200,000 files would take minutes to make.
"""
import os
import random
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from lab import BUFFER_BYTES_MAX, Host, Lab, Node
from processes import Command
from timeline import Failure

NAME = "old"
ATTRIBUTE, ATTRIBUTE_BYTES = "user.soak", 60_000
METADATA_BYTES = BUFFER_BYTES_MAX * 5 // 4
FILE_COUNT, DIR_COUNT = METADATA_BYTES // ATTRIBUTE_BYTES, 30


def path_of(number: int) -> str:
    return f"{NAME}/{number % DIR_COUNT}/{number}"


def attributes() -> Iterator[tuple[str, bytes]]:
    for number in range(FILE_COUNT):
        yield path_of(number), random.Random(number).randbytes(ATTRIBUTE_BYTES)


def plant(lab: Lab) -> None:
    chance = random.Random(0)
    for number in range(FILE_COUNT):
        original = lab.dir / path_of(number)
        original.parent.mkdir(parents=True, exist_ok=True)
        original.write_bytes(chance.randbytes(chance.randrange(4000 if number % 100 else 400_000)))
    lab.raftfs("put", "-r", lab.dir / NAME, "/").must_succeed()
    host = Host(lab, "planter", lab.leader() or lab.nodes[0], "rw", None)
    host.mount()
    with ThreadPoolExecutor(8) as pool:
        for call in [pool.submit(os.setxattr, host.path / path, ATTRIBUTE, value) for path, value in attributes()]:
            call.result()
    host.unmount()
    lab.timeline.say(f"/{NAME} has {FILE_COUNT} files and {METADATA_BYTES >> 20} MiB of attributes")


def verify(lab: Lab, node: Node, planted_in: Path) -> None:
    """Reads the whole tree through this node. Call it after the last fault."""
    host = Host(lab, "verifier", node, "ro,noatime", None)
    host.mount()
    difference = Command("diff", "-rq", planted_in / NAME, host.path / NAME)
    if not lab.timeline.finish(difference):
        raise Failure(f"/{NAME} has changed on {node.name}: {difference.output()[:500]}")
    for path, value in attributes():
        if os.getxattr(host.path / path, ATTRIBUTE) != value:
            raise Failure(f"the attribute of /{path} has changed on {node.name}")
    host.unmount()
