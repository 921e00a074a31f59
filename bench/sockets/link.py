"""Places the nodes of a run on loopback, or in network namespaces joined by a link with a delay."""

import socket
from contextlib import contextmanager

from processes import Child, Failed

STARTUP_TIMEOUT_S = 10
SIDES = ("client", "server", "second")  # only ring workloads use the second server


class Site:
    """The sides of a run, which may share a machine."""

    def __init__(self, addresses, *, link=None, namespaces=None, pin=False):
        self.addresses = addresses
        self.link = link  # the delay_link process; None on loopback
        self._namespaces = namespaces
        self._pin = pin

    def one_side_per_machine(self, sides):
        """Returns one side for each distinct machine."""
        return sides if self._namespaces else sides[:1]

    def address(self, side):
        return self.addresses[side]

    def cpu(self, side):
        return {"client": 0, "server": 1, "second": 1}.get(side) if self._pin else None

    def start(self, side, arguments, **child_options):
        if self._namespaces:
            arguments = ["nsenter", f"--net={self._namespaces[side]}", *arguments]
        return Child(arguments, cpu=self.cpu(side), **child_options)

    def free_port(self):
        """Returns a port that was just free. In a private namespace, all ports are free."""
        with socket.socket() as probe:
            probe.bind(("127.0.0.1", 0))
            return probe.getsockname()[1]


@contextmanager
def open_site(rtt_ms, programs, pin):
    """Creates the site for this round-trip time. Leaving the context stops the process that owns
    the namespaces and their devices."""
    if rtt_ms == 0:
        yield Site(dict.fromkeys(SIDES, "127.0.0.1"), pin=pin)
        return
    addresses = {side: f"10.99.1.{number}" for number, side in enumerate(SIDES, 1)}
    program = programs / "delay_link"
    if not program.exists():
        raise Failed("delay_link is not built")
    one_way_us = str(rtt_ms * 500)
    with Child([str(program), one_way_us, *addresses.values()]) as link:
        namespaces = link.wait_for_line("up ", STARTUP_TIMEOUT_S).split()[1:]
        yield Site(addresses, link=link, namespaces=dict(zip(SIDES, namespaces)), pin=pin)
