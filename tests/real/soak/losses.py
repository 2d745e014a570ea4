"""Which later error a loss in a mount's log implies: "Losses" in docs/internals/MOUNT.md."""
import errno
import os
import re
from dataclasses import dataclass
from typing import NamedTuple

UNTOLD = 0  # in place of an errno


class Symptom(NamedTuple):
    """A call that has failed, as far as its program tells."""
    errno: int
    may_be_barrier: bool  # fsync(2) or rename(2)


def symptoms_in(text: str) -> list[Symptom]:
    """For messages with the text of an errno. Python shows a failed rename by an arrow."""
    return [Symptom(number, bool(re.search("sync|renam| -> ", line)))
            for line in text.splitlines() for number in errno.errorcode if os.strerror(number) in line]


# The first pattern that fits a line gives the errno values, and what a later run of the program may meet.
NOTHING, BARRIER, ANY_CALL = "nothing", "barrier", "any call"
KINDS = (
    ("written back: no space left", {errno.ENOSPC}, BARRIER),
    ("written back: disk quota exceeded", {errno.EDQUOT}, BARRIER),
    ("written back: ", {errno.EIO}, BARRIER),
    ("Lost: the last", {errno.EIO}, ANY_CALL),  # the writers are unknown after a crash
    ("open files are lost", {errno.ESTALE, errno.EIO}, NOTHING),
    (r"locks of \d+ files are lost", {errno.EIO}, NOTHING),
)


@dataclass
class Loss:
    line: str
    run_number: int  # the last run that can have had the file open

    def explains(self, symptom: Symptom, run_number: int, kernel_writes: bool) -> bool:
        """If the kernel has written for the program, the mount does not know the writer."""
        for pattern, numbers, later in KINDS:
            if re.search(pattern, self.line):
                fits_call = (run_number <= self.run_number or later == ANY_CALL or
                             (later == BARRIER and (symptom.may_be_barrier or kernel_writes)))
                return fits_call and symptom.errno in {UNTOLD, *numbers}
        return False
