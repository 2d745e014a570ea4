"""Work of two hosts in one directory: shared_dirs.py CASE DIRECTORY THE_SAME_ON_ANOTHER_MOUNT."""
import os
import sys
import time
from concurrent.futures import ThreadPoolExecutor


def put(path, text):
    with open(path, 'x', encoding='ascii') as file:
        file.write(text)


def content(directory):
    found = {}
    for name in os.listdir(directory):
        with open(f'{directory}/{name}', encoding='ascii') as file:
            found[name] = file.read()
    return found


def on_both(function, here, there):
    with ThreadPoolExecutor(2) as pool:
        return list(pool.map(function, (here, there), 'ab'))


def unnamed(here, there):
    directory = os.open(here, os.O_RDONLY)
    for number in range(40):
        fd = os.open(here, os.O_TMPFILE | os.O_WRONLY)
        os.write(fd, b'%d' % number)
        os.link(f'/proc/self/fd/{fd}', str(number), dst_dir_fd=directory)
        os.close(fd)
    assert content(there) == {str(number): str(number) for number in range(40)}


def both(here, there):
    def make(directory, host):
        for number in range(300):
            put(f'{directory}/{host}{number}', f'{host}{number}')

    on_both(make, here, there)
    wanted = {f'{host}{number}': f'{host}{number}' for host in 'ab' for number in range(300)}
    assert content(here) == wanted and content(there) == wanted


def races(here, there):
    def claim(directory, host):
        won = {}
        for number in range(150):
            try:
                put(f'{directory}/{number}', host)
                won[str(number)] = host
            except FileExistsError:
                pass
        return won

    first, second = on_both(claim, here, there)
    assert len(first) + len(second) == 150
    assert content(here) == content(there) == first | second


def watched(here, there):
    done = []

    def make():
        for number in range(500):
            put(f'{here}/{number}', str(number))
            done.append(str(number))
            time.sleep(0.005)

    with ThreadPoolExecutor(1) as pool:
        writer = pool.submit(make)
        while not writer.done():
            time.sleep(0.2)
            names = done[:]
            assert set(names) <= set(os.listdir(there))
            for name in names[-1:]:
                with open(f'{there}/{name}', encoding='ascii') as file:
                    assert file.read() == name
        writer.result()


globals()[sys.argv[1]](*sys.argv[2:])
