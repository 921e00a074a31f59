"""A `kv` node in a process that can be stopped, killed and restarted."""

import atexit
import subprocess


class Node:
    """One process at a time, with the same name, storage and (after the first start) address.

    `inside` is a command prefix that selects the namespace of the node, `contacts` are addresses
    or nodes to join, `words` are further arguments of `partita node`."""

    def __init__(self, partita, folder, name, words, *, listen="127.0.0.1:0", inside=(),
                 contacts=()):
        self.partita, self.folder, self.name, self.words = partita, folder, name, words
        self.address, self.inside, self.contacts = listen, inside, list(contacts)
        self.start()

    def start(self):
        command = [*self.inside, self.partita, "node", "--app", "kv", "--name", self.name,
                   "--listen", self.address, "--data", str(self.folder / self.name), *self.words]
        for contact in self.contacts:
            command += ["--join", contact.address if isinstance(contact, Node) else contact]
        with open(self.folder / (self.name + ".log"), "a", encoding="utf-8") as log:
            self.process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=log, text=True)
        atexit.register(self.process.kill)  # also after an error
        self.address = self.process.stdout.readline().split()[-1]

    def stop(self):
        self.process.terminate()
        assert self.process.wait(timeout=30) == 0, self.name

    def kill(self):
        """Kills the process. Unlike a power failure, this keeps unsynced writes."""
        self.process.kill()
        self.process.wait()

    def ask(self, *words, seconds=20):
        """Retries until the node responds. Use it only for idempotent commands."""
        done = subprocess.run([self.partita, "ask", "--retry", "--timeout", f"{seconds}s",
                               self.address, *words], capture_output=True, text=True, check=False)
        assert done.returncode == 0, f"{self.name}: {' '.join(words)}: {done.stdout}{done.stderr}"
        return done.stdout.strip()
