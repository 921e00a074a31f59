"""Prints the results of system calls. The test compares the guest kernel with the real one."""
import errno
import fcntl
import mmap
import os
import select
import shutil
import signal
import socket
import struct
import subprocess
import threading
from typing import Any, Callable


def show(function: Callable[..., object], *arguments: Any) -> None:
    try:
        print(function.__name__, function(*arguments))
    except OSError as error:
        print(function.__name__, errno.errorcode[error.errno])


def files() -> None:
    os.makedirs("a/b")
    file = os.open("a/b/f", os.O_RDWR | os.O_CREAT)
    show(os.pwrite, file, b"xyz", 2)
    show(os.rename, "a", "c")
    show(os.listdir, "c/b")
    for function in os.rmdir, os.unlink, os.mkdir:
        show(function, "c")
    show(os.rename, "c", "c/b/d")
    show(os.open, "c/b/f", os.O_CREAT | os.O_EXCL)
    show(os.stat, "a/b/f")
    show(os.unlink, "c/b/../b/f")
    show(os.ftruncate, file, 4)
    print(list(os.read(file, 9)), mmap.mmap(file, 0, prot=mmap.PROT_READ)[2:])
    show(os.lseek, file, -9, os.SEEK_END)


def pipes() -> None:
    reader, writer = os.pipe2(os.O_NONBLOCK)
    events = select.epoll()
    events.register(reader, select.EPOLLIN | select.EPOLLET)
    show(os.read, reader, 1)
    for _ in range(2):
        os.write(writer, b"ab")
        print(len(events.poll(0)), len(events.poll(0)))
    show(events.register, reader)
    show(os.read, reader, 3)
    os.close(reader)
    show(os.write, writer, b"x")


def sockets() -> None:
    server = socket.create_server(("127.0.0.1", 0))
    show(socket.socket().bind, server.getsockname())
    client = socket.create_connection(server.getsockname())
    peer, address = server.accept()
    print(address == client.getsockname())
    sender = threading.Thread(target=lambda: [client.sendall(b"x" * 50_000) for _ in range(9)])
    sender.start()
    print(len(peer.recv(450_000, socket.MSG_WAITALL)))
    sender.join()
    client.shutdown(socket.SHUT_WR)
    show(peer.recv, 1)
    peer.send(b"abc")
    show(client.recv, 2, socket.MSG_PEEK)
    show(client.recv, 9)
    first, second = socket.socketpair(type=socket.SOCK_DGRAM)
    first.send(b"abc")
    first.send(b"d")
    print(second.recv(2), second.recv(2))


def processes() -> None:
    show(subprocess.check_output, ["sh", "-c", "yes | head -n 2 > out; wc -l < out"])
    child = subprocess.Popen(["sleep", "100"])
    child.terminate()
    show(child.wait)
    show(subprocess.call, ["./missing"])
    show(os.wait)
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGALRM])
    signal.setitimer(signal.ITIMER_REAL, 0.01)
    show(signal.sigwait, [signal.SIGALRM])
    signal.signal(signal.SIGUSR1, lambda number, frame: print("handled", number))
    os.kill(os.getpid(), signal.SIGUSR1)


def unix_sockets() -> None:
    server, client = socket.socket(socket.AF_UNIX), socket.socket(socket.AF_UNIX)
    server.bind("socket")
    server.listen()
    show(os.chmod, "socket", 0o600)
    show(client.connect, os.path.abspath("socket"))
    client.setsockopt(socket.SOL_SOCKET, socket.SO_SNDTIMEO, struct.pack("ll", 0, 1000))
    show(lambda: [client.send(bytes(9999)) for _ in range(999)])


def tools() -> None:
    show(subprocess.call, ["bash", "-c", "cmp -s <(echo a) <(echo b)"])
    show(subprocess.call, ["timeout", ".01", "sleep", "100"])
    show(shutil.copy2, "out", "copy")


def signal_thread() -> None:
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGCHLD])
    subprocess.call(["sh", "-c", "exit 3"])
    waiter = threading.Thread(target=lambda: print(signal.sigwaitinfo([signal.SIGCHLD]).si_status))
    waiter.start()
    waiter.join()


def locks() -> None:
    first, second = (os.open("lock", os.O_CREAT) for _ in range(2))
    for file, mode in (first, fcntl.LOCK_SH), (second, fcntl.LOCK_SH), (second, fcntl.LOCK_EX):
        show(fcntl.flock, file, mode | fcntl.LOCK_NB)
    show(subprocess.call, ["flock", "-n", "lock", "true"])
    threading.Timer(0.01, os.close, [first]).start()
    show(fcntl.flock, second, fcntl.LOCK_EX)
    show(fcntl.flock, 2, fcntl.LOCK_SH)
    for access in os.O_RDONLY, os.O_RDWR:
        show(fcntl.flock, os.open("a.cluster", access), fcntl.LOCK_EX | fcntl.LOCK_NB)


def refusals() -> None:
    show(os.open, "/bin/sh", os.O_NOFOLLOW)
    show(mmap.mmap, os.open("out", os.O_RDONLY), 1)
    with socket.create_server(("127.0.0.1", 0)) as server:
        show(socket.socket().bind, ("", server.getsockname()[1]))
    with socket.create_server("path", family=socket.AF_UNIX):
        os.unlink("path")
        show(socket.socket(socket.AF_UNIX).connect, "path")
        show(socket.socket(socket.AF_UNIX).bind, "path")
    child = subprocess.Popen(["true"], process_group=0)
    show(os.waitpid, 0, 0)
    print(os.waitpid(-child.pid, 0)[1])


for part in files, pipes, sockets, processes, unix_sockets, tools, signal_thread, locks, refusals:
    part()
