"""A network of this process alone, whose machines are network namespaces, and which nftables cuts.

Everything in it ends when the process ends, for any reason."""

import os
import shutil
import subprocess
import sys

INSIDE = "PARTITA_CUT_NETWORK"
NOT_ALLOWED = 77  # what a test exits with that could not run


def enter():
    """Begins this program again where it may make networks: as root, or as root of a namespace of
    its own. Exits with NOT_ALLOWED where neither is possible."""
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
    """Machines around a router, which is this process: each reaches each over it."""

    def __init__(self, machines):
        self.numbers = {name: number for number, name in enumerate(machines)}
        self.holders = {}
        with open("/proc/sys/net/ipv4/ip_forward", "w", encoding="ascii") as forward:
            forward.write("1")
        run("ip", "link", "set", "lo", "up")
        for name, number in self.numbers.items():
            self.connect(name, number)

    def connect(self, name, number):
        # It says something once it has the namespace, and ends when its input does: with us.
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
        """The command that runs another one on that machine."""
        return ["nsenter", f"--net=/proc/{self.holders[name].pid}/ns/net"]

    def cut(self, some):
        """What these and the others send each other is lost from now on; the router hears all."""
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
