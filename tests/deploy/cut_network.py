"""A private network of namespaces that nftables can partition.

Everything in it ends when the process ends, for any reason."""

import os
import shutil
import subprocess
import sys

INSIDE = "PARTITA_CUT_NETWORK"
NOT_ALLOWED = 77  # the exit code of a skipped test


def enter():
    """Restarts this program with permission to create networks, as root or in a user namespace.
    Exits with NOT_ALLOWED if neither is possible."""
    if os.environ.get(INSIDE):
        return
    missing = [each for each in ("unshare", "nsenter", "ip", "nft") if not shutil.which(each)]
    apart = ["unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"]
    if os.geteuid() != 0:
        apart.append("--map-root-user")
    if missing or subprocess.run([*apart, "true"], capture_output=True, check=False).returncode:
        print("skipped:", f"no {missing[0]}" if missing else "no right to make network namespaces")
        sys.exit(NOT_ALLOWED)
    os.environ[INSIDE] = "1"
    sys.stdout.flush()
    os.execvp(apart[0], [*apart, sys.executable, *sys.argv])


class Network:
    """Machines that reach each other through a router, which is this process."""

    def __init__(self, machines):
        self.numbers = {name: number for number, name in enumerate(machines)}
        self.holders = {}
        with open("/proc/sys/net/ipv4/ip_forward", "w", encoding="ascii") as forward:
            forward.write("1")
        run("ip", "link", "set", "lo", "up")
        for name, number in self.numbers.items():
            self.connect(name, number)

    def connect(self, name, number):
        # The child prints a line once it has the namespace, and exits when its input closes.
        holder = subprocess.Popen(["unshare", "--net", "sh", "-c", "echo; exec cat"],
                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        holder.stdout.readline()
        self.holders[name] = holder
        port = f"to-{number}"
        run("ip", "link", "add", port, "type", "veth", "peer", "name", "eth0", "netns",
            str(holder.pid))
        run("ip", "addr", "add", f"10.77.{number}.1/24", "dev", port)
        run("ip", "link", "set", port, "up")
        for words in (["link", "set", "lo", "up"], ["addr", "add", f"{self.address(name)}/24",
                                                    "dev", "eth0"],
                      ["link", "set", "eth0", "up"],
                      ["route", "add", "default", "via", f"10.77.{number}.1"]):
            run(*self.inside(name), "ip", *words)

    def address(self, name):
        return f"10.77.{self.numbers[name]}.2"

    def inside(self, name):
        """Returns the command prefix that runs a program on that machine."""
        return ["nsenter", f"--net=/proc/{self.holders[name].pid}/ns/net"]

    def cut(self, some):
        """Partitions these machines from the others. All can still reach the router."""
        ours = ", ".join(self.address(name) for name in some)
        run("nft", "-f", "-", given=f"""
table ip partita {{
    chain cut {{
        type filter hook forward priority 0
        ip saddr {{ {ours} }} ip daddr != {{ {ours} }} drop
        ip saddr != {{ {ours} }} ip daddr {{ {ours} }} drop
    }}
}}
""")

    def heal(self):
        run("nft", "flush", "ruleset")


def run(*words, given=None):
    done = subprocess.run(words, input=given, capture_output=True, text=True, check=False)
    assert done.returncode == 0, f"{' '.join(words)}: {done.stderr}"
