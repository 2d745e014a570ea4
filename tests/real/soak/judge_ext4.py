"""ext4 in an image as a judge, in place of a virtual machine. The list and each slot are files."""
import errno
import fcntl
import os
import struct
from pathlib import Path
from typing import BinaryIO

from judge import NUMBER_BYTES, SLOTS, Judge, decode, encode, execute, sync_path, value_of
from losses import UNTOLD, Symptom
from processes import Command, detach, mount_types, text_of

LOOP_CONFIGURE, LOOP_CTL_GET_FREE, LO_FLAGS_AUTOCLEAR = 0x4C0A, 0x4C82, 4
LOOP_CONFIG = struct.Struct("=I56xI240x")  # fd and info.lo_flags of struct loop_config
# By default, e2fsck writes each changed field of the superblock, and then its checksum, by a call of its own.
# A fault between these calls leaves a wrong checksum on any file system. A virtual disk gets whole sectors.
WHOLE_BLOCKS = {"UNIX_IO_FORCE_BOUNCE": "1"}


def attach(image: Path) -> BinaryIO:
    """Returns a loop device that ends with its last user; see loop(4).

    `mount -o loop` examines the files of all loop devices, and would hang in that of a frozen host.
    """
    with open("/dev/loop-control", "rb") as control, open(image, "r+b") as file:
        while True:
            device = open(f"/dev/loop{fcntl.ioctl(control, LOOP_CTL_GET_FREE)}", "r+b")
            try:
                fcntl.ioctl(device, LOOP_CONFIGURE, LOOP_CONFIG.pack(file.fileno(), LO_FLAGS_AUTOCLEAR))
                return device
            except OSError as error:
                device.close()
                if error.errno != errno.EBUSY:
                    raise


class Ext4(Judge):
    transactional = False
    kernel_writes = True

    @property
    def image(self) -> Path:
        return self.mount / "image"

    def create(self) -> None:
        content = self.run_dir / "content"
        content.mkdir()
        (content / "list").touch()
        execute("mkfs.ext4", "-q", "-b", 4096, "-N", 512, "-E", "nodiscard,lazy_itable_init=0", "-d", content,
                self.image, "32M")

    def start(self) -> None:
        execute("e2fsck", "-p", "-E", "journal_only", self.image, env=os.environ | WHOLE_BLOCKS)
        execute("e2fsck", "-fn", self.image)
        top = self.run_dir / "ext4"
        top.mkdir()
        with attach(self.image) as device:
            execute("mount", "-t", "ext4", "-o", "errors=remount-ro,data_err=abort", device.name, top)
        # Only the working directory keeps it mounted. e2fsck examines each loop device in the
        # mount table, so that of the other host would hang while this host is frozen.
        os.chdir(top)
        detach(top, abort=False)

    def commit(self, number: int) -> None:
        with open("new", "wb") as file:
            file.write(value_of(number))
            file.flush()
            # This starts the write-back into the image, without a flush of the device.
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
            self.pause()
            os.fsync(file.fileno())
        os.rename("new", str(number % SLOTS))
        sync_path(Path("."))
        with open("list", "ab", buffering=0) as numbers:
            numbers.write(encode(number))
            os.fsync(numbers.fileno())

    def read_from_image(self, name: str) -> bytes:
        with open(name, "rb") as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
            return file.read()

    def numbers(self) -> list[int]:
        """An append that failed can leave zeros."""
        data = self.read_from_image("list")
        return [n for at in range(0, len(data), NUMBER_BYTES) if (n := decode(data[at:at + NUMBER_BYTES]))]

    def value(self, slot: int) -> bytes | None:
        try:
            return self.read_from_image(str(slot))
        except FileNotFoundError:
            return None

    def check(self) -> None:
        """e2fsck needs an unmounted image, so start() and stop() run it."""

    def maintain(self) -> None:
        with open("bulk", "wb") as file:
            file.write(self.chance.randbytes(self.chance.randrange(1 << 20)))

    def stop(self) -> None:
        os.chdir("/")
        execute("e2fsck", "-fn", self.image)

    def symptoms(self, error: Exception) -> list[Symptom]:
        """e2fsck uses the image itself. The loop device and ext4 turn each errno into one of a few."""
        untold = [Symptom(UNTOLD, True)]
        if isinstance(error, OSError):
            return untold if error.errno in (errno.EIO, errno.EROFS, errno.ENOSPC) else super().symptoms(error)
        return (super().symptoms(error) if str(error).startswith("e2fsck") else []) or untold

    @staticmethod
    def release(mount: Path, run_dir: Path) -> bool:
        if run_dir / "ext4" in mount_types():
            Command("umount", "-c", run_dir / "ext4")
            return False
        return not any(text_of(path).startswith(f"{mount}/")
                       for path in Path("/sys/block").glob("loop*/loop/backing_file"))
