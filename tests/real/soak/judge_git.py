"""git as a judge. The subjects of the commits are the list, and each slot is a file."""
import os

from judge import SLOTS, Judge, ProgramError, execute, value_of

CONFIG = """
[core]
fsync = all
logAllRefUpdates = false
compression = 1
[user]
name = soak
email = soak@example.org
[maintenance]
auto = false
[pack]
threads = 1
window = 0
"""


class Git(Judge):
    transactional = False
    pause_s = 0.5

    def git(self, *words: object) -> bytes:
        return execute("git", *words, cwd=self.mount, env={"PATH": os.environ["PATH"], "GIT_CONFIG_NOSYSTEM": "1",
                                                           "GIT_DIR": str(self.mount / ".git")})

    def create(self) -> None:
        self.git("init", "--template=", "--initial-branch=main")
        with open(self.mount / ".git/config", "a") as file:
            file.write(CONFIG)
        self.git("commit", "--allow-empty", "-m", "start")

    def start(self) -> None:
        for pattern in "*.lock", "refs/heads/*.lock", "packed-refs.new", "objects/pack/*tmp*":
            for path in (self.mount / ".git").glob(pattern):
                path.unlink()
        self.git("reset", "--hard")

    def commit(self, number: int) -> None:
        (self.mount / str(number % SLOTS)).write_bytes(value_of(number))
        self.pause()
        self.git("add", number % SLOTS)
        # git does not sync the rename of a reference. Closing a copy of a directory commits nothing.
        heads = os.open(self.mount / ".git/refs/heads", os.O_RDONLY)
        try:
            self.git("commit", "-q", "-m", number)
            os.fsync(heads)
        finally:
            os.close(heads)

    def numbers(self) -> list[int]:
        return [int(word) for word in self.git("log", "--format=%s").split() if word != b"start"]

    def value(self, slot: int) -> bytes | None:
        try:
            return self.git("cat-file", "blob", f"HEAD:{slot}")
        except ProgramError:
            if self.git("ls-tree", "HEAD", slot):
                raise
            return None

    def check(self) -> None:
        self.git("fsck", "--full", "--strict", "--no-dangling")

    def maintain(self) -> None:
        self.git("repack", "-d", "-n", "--geometric=2")
        self.git("pack-refs", "--all")
