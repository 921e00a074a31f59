"""Child processes that always end with the harness and are never killed by name."""

import ctypes
import os
import select
import signal
import subprocess
import tempfile
import time

PR_SET_PDEATHSIG = 1
GRACE_S = 2.0

libc = ctypes.CDLL(None, use_errno=True)


class Failed(Exception):
    """A program failed. The message is one line."""


def dies_with_parent(cpu):
    """Runs in the child before exec, so that the child exits even if the harness is killed."""

    def prepare():
        libc.prctl(PR_SET_PDEATHSIG, signal.SIGKILL)
        if cpu is not None:
            os.sched_setaffinity(0, {cpu})

    return prepare


class Child:
    """One process in a session of its own, so that Ctrl-C reaches only the harness. A context
    manager: the process, and what it started in that session, are ended on exit."""

    def __init__(
        self,
        arguments,
        *,
        environment=None,
        cpu=None,
        stdin=subprocess.PIPE,
        end_with=signal.SIGTERM,
    ):
        self._end_with = end_with
        self._errors = tempfile.TemporaryFile()
        try:
            self._process = subprocess.Popen(
                arguments,
                stdin=stdin,
                stdout=subprocess.PIPE,
                stderr=self._errors,
                env=None if environment is None else {**os.environ, **environment},
                start_new_session=True,
                preexec_fn=dies_with_parent(cpu),
            )
        except (OSError, subprocess.SubprocessError) as refused:
            self._errors.close()
            raise Failed(f"cannot be started: {refused}") from None

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.stop()

    def line(self, starts_with, timeout_s):
        """Waits for the first line of output and checks its prefix."""
        deadline = time.monotonic() + timeout_s
        seen = b""
        while b"\n" not in seen:
            left_s = max(0.0, deadline - time.monotonic())
            if not select.select([self._process.stdout], [], [], left_s)[0]:
                raise Failed(f"not ready within {timeout_s:g} s")
            more = os.read(self._process.stdout.fileno(), 4096)
            if not more:
                raise Failed(self._why())
            seen += more
        line = seen.decode().splitlines()[0]
        if not line.startswith(starts_with):
            raise Failed(f"said '{line}', expected '{starts_with}'")
        return line

    def lines(self, timeout_s):
        """Yields each line of output until the process exits, which it must do successfully."""
        if self._process.stdin is not None:
            self._process.stdin.close()
        deadline = time.monotonic() + timeout_s
        rest = b""
        while True:
            left_s = max(0.0, deadline - time.monotonic())
            if not select.select([self._process.stdout], [], [], left_s)[0]:
                said = self._complaints()
                why = f", said '{said[-1]}'" if said else ""
                raise Failed(f"no result within {timeout_s:g} s{why}")
            more = os.read(self._process.stdout.fileno(), 4096)
            if not more:
                break
            *whole, rest = (rest + more).split(b"\n")
            yield from (line.decode() for line in whole)
        if self._process.wait() != 0:
            raise Failed(self._why())

    def output(self, timeout_s):
        """Returns all lines of output."""
        return "\n".join(self.lines(timeout_s))

    def processor_s(self):
        """Returns the processor time that all its threads have used."""
        with open(f"/proc/{self._process.pid}/stat", encoding="ascii") as file:
            after_name = file.read().rpartition(")")[2].split()
        ticks = int(after_name[11]) + int(after_name[12])
        return ticks / os.sysconf("SC_CLK_TCK")

    def running(self):
        return self._process.poll() is None

    def ended(self):
        """Returns why the process exited, or None if it is running."""
        return None if self.running() else self._why()

    def stop(self):
        if self.running():
            self._process.send_signal(self._end_with)
            try:
                self._process.wait(GRACE_S)
            except subprocess.TimeoutExpired:
                self._process.kill()
        try:
            os.killpg(self._process.pid, signal.SIGKILL)  # its child processes
        except ProcessLookupError:
            pass
        self._process.wait()
        for stream in (self._process.stdin, self._process.stdout, self._errors):
            if stream is not None and not stream.closed:
                stream.close()

    def _why(self):
        """Returns the last error message, or else the exit status."""
        status = self._process.wait()
        said = self._complaints()
        return said[-1] if said else f"ended with status {status}"

    def _complaints(self):
        self._errors.seek(0)
        return self._errors.read().decode(errors="replace").strip().splitlines()
