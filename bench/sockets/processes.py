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
    """A process in its own session, so that Ctrl-C reaches only the harness. As a context
    manager, it stops the process and its process group on exit."""

    def __init__(
        self,
        arguments,
        *,
        environment=None,
        cpu=None,
        stdin=subprocess.PIPE,
        stop_signal=signal.SIGTERM,
    ):
        self._stop_signal = stop_signal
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
        except (OSError, subprocess.SubprocessError) as error:
            self._errors.close()
            raise Failed(f"cannot be started: {error}") from None

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.stop()

    def wait_for_line(self, prefix, timeout_s):
        """Waits for the first line of output and checks its prefix."""
        deadline = time.monotonic() + timeout_s
        received = b""
        while b"\n" not in received:
            remaining_s = max(0.0, deadline - time.monotonic())
            if not select.select([self._process.stdout], [], [], remaining_s)[0]:
                raise Failed(f"not ready within {timeout_s:g} s")
            chunk = os.read(self._process.stdout.fileno(), 4096)
            if not chunk:
                raise Failed(self._failure_message())
            received += chunk
        line = received.decode().splitlines()[0]
        if not line.startswith(prefix):
            raise Failed(f"printed '{line}', expected '{prefix}'")
        return line

    def lines(self, timeout_s):
        """Yields each line of output until the process exits, which it must do successfully."""
        if self._process.stdin is not None:
            self._process.stdin.close()
        deadline = time.monotonic() + timeout_s
        partial_line = b""
        while True:
            remaining_s = max(0.0, deadline - time.monotonic())
            if not select.select([self._process.stdout], [], [], remaining_s)[0]:
                errors = self._error_lines()
                detail = f", last error '{errors[-1]}'" if errors else ""
                raise Failed(f"no result within {timeout_s:g} s{detail}")
            chunk = os.read(self._process.stdout.fileno(), 4096)
            if not chunk:
                break
            *complete_lines, partial_line = (partial_line + chunk).split(b"\n")
            yield from (line.decode() for line in complete_lines)
        if self._process.wait() != 0:
            raise Failed(self._failure_message())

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

    def exit_reason(self):
        """Returns why the process exited, or None if it is running."""
        return None if self.running() else self._failure_message()

    def stop(self):
        if self.running():
            self._process.send_signal(self._stop_signal)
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

    def _failure_message(self):
        """Returns the last error message, or else the exit status."""
        status = self._process.wait()
        errors = self._error_lines()
        return errors[-1] if errors else f"ended with status {status}"

    def _error_lines(self):
        self._errors.seek(0)
        return self._errors.read().decode(errors="replace").strip().splitlines()
