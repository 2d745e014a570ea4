"""LMDB as a judge. It reads through a shared mapping, and in some runs writes through it too."""
import lmdb

from judge import SLOTS, Judge, Wrong, decode, encode, value_of

MAP_BYTES = 128 << 20


class Lmdb(Judge):
    maps_for_writing = True  # its table of readers
    errors = (lmdb.Error,)
    kernel_writes = True

    def create(self) -> None:
        self.start()
        self.stop()

    def start(self) -> None:
        self.env = lmdb.open(str(self.mount), map_size=MAP_BYTES, max_dbs=3, writemap=self.chance.random() < 0.3)
        self.tables = {name: self.env.open_db(name.encode()) for name in ("list", "slots", "bulk")}

    def commit(self, number: int) -> None:
        with self.env.begin(write=True) as transaction:
            transaction.put(encode(number % SLOTS), value_of(number), db=self.tables["slots"])
            transaction.put(encode(number), b"", db=self.tables["list"])
            self.pause()

    def numbers(self) -> list[int]:
        with self.env.begin(self.tables["list"]) as transaction:
            return [decode(key) for key, _ in transaction.cursor()]

    def value(self, slot: int) -> bytes | None:
        with self.env.begin(self.tables["slots"]) as transaction:
            return transaction.get(encode(slot))

    def check(self) -> None:
        """LMDB has no checker, so this walks each tree."""
        for name, table in self.tables.items():
            with self.env.begin(table) as transaction:
                keys = [key for key, _ in transaction.cursor()]
                if keys != sorted(set(keys)) or len(keys) != transaction.stat(table)["entries"]:
                    raise Wrong(f"the keys of the table {name} have a wrong order or count")

    def maintain(self) -> None:
        with self.env.begin(self.tables["bulk"], write=True) as transaction:
            for key in self.chance.sample(range(3000), 200):
                if not transaction.delete(encode(key)):
                    transaction.put(encode(key), self.chance.randbytes(500))

    def stop(self) -> None:
        self.env.close()

    def proves_damage(self, error: Exception) -> bool:
        return isinstance(error, (lmdb.CorruptedError, lmdb.PageNotFoundError, lmdb.InvalidError))
