"""git as a judge. The subjects of the commits are the list, and each slot is a file.

git syncs as it does by default: packs, but neither loose objects nor references.
"""
import os

from judge import SLOTS, Judge, ProgramError, Wrong, execute, value_of
from losses import UNTOLD, Symptom

CONFIG = """
[core]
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
# The files that each command has for a time, and that keep other commands out.
LOCKS = {
    "add and commit": {"index.lock", "HEAD.lock", "refs/heads/main.lock"},
    "pack-refs": {"packed-refs.lock", "packed-refs.new", "refs/heads/main.lock"},
}


class Git(Judge):
    transactional = False
    syncs = False
    maintenance_syncs = True  # it follows a commit, so it always writes a pack
    pause_s = 0.5

    def git(self, *words: object) -> bytes:
        """git only warns if it cannot remove a lock file."""
        env = {"PATH": os.environ["PATH"], "GIT_CONFIG_NOSYSTEM": "1", "GIT_DIR": str(self.mount / ".git")}
        return execute("git", *words, complaint=b"unable to unlink", cwd=self.mount, env=env)

    def create(self) -> None:
        self.git("init", "--template=", "--initial-branch=main")
        with open(self.mount / ".git/config", "a") as file:
            file.write(CONFIG)
        self.git("commit", "--allow-empty", "-m", "start")

    def start(self) -> None:
        """On a local disk too, a command that ends halfway leaves its lock files, and git asks to remove them."""
        top = self.mount / ".git"
        names = [directory + name for directory in ("", "refs/heads/") for name in os.listdir(top / directory)]
        left = {name for name in names if name.endswith((".lock", ".new"))}
        if left and not self.record.has("interrupted"):
            raise Wrong(f"no command was interrupted, but these files are left: {sorted(left)}")
        if not any(left <= locks for locks in LOCKS.values()):
            raise Wrong(f"these files of more than one command are left: {sorted(left)}")
        for name in left:
            print("removing", name, flush=True)
            (top / name).unlink()

    def commit(self, number: int) -> None:
        (self.mount / str(number % SLOTS)).write_bytes(value_of(number))
        self.pause()
        self.git("add", number % SLOTS)
        self.git("commit", "-q", "-m", number)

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

    def symptoms(self, error: Exception) -> list[Symptom]:
        """Many messages of git name no errno, but that of a failed sync does."""
        return super().symptoms(error) or [Symptom(UNTOLD, False)]
