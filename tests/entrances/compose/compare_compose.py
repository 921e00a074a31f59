"""Compares the faults `recreate` and `reboot` with the real Compose on podman.

One project runs in both, and its services print what they observe. It is started, some services
are deployed again, and then the host reboots. The real host cannot lose power, so its containers
are killed instead, and all files are synced: this does not compare what a disk loses.

tools/try_compose runs this as root in a network namespace of its own. It needs a podman at
$DOCKER_HOST that has no other containers, and the program docker-compose at $PARTITA_COMPOSE.
"""
import json
import os
import pathlib
import re
import shutil
import subprocess
import time
import unittest

from cluster_case import write
from image_case import ImageCase, directory, script

PROJECT = "host-faults"
IMAGE = "localhost/" + PROJECT

# Each start adds a line to a file in each place, so a count shows how many starts that place has
# outlasted. Compose removes the log with the old container, so `report` also writes a journal.
OBSERVE = """name=$1
report() { echo "$*"; echo "$name $*" >> /bind/journal; }
report host $(hostname)
report address $(hostname -i)
for place in layer named anonymous declared bind tmpfs; do
    report $place $(cat /$place/$name 2> /dev/null | wc -l)
    echo start >> /$place/$name
done
sync
serve() {
    wc -l < /bind/$name > /tmpfs/incarnation
    httpd -p 8000 -h /tmpfs
}
fetch() { timeout 1 wget -q -O - $1:8000/incarnation 2> /dev/null; }
for signal in TERM INT QUIT HUP USR1; do
    trap "report signal $signal; exit" $signal
done
case $name in
job | finished) exit 0 ;;
stubborn) trap 'report signal TERM; sleep 1; report waits 1s; sleep 5; report waits 6s' TERM ;;
slow) sleep 10; serve ;;
dependent) report slow $(fetch slow > /dev/null && echo ready || echo absent) ;;
caller) while sleep 0.5; do
        incarnation=$(fetch plain) && [ "$incarnation" != "$last" ] || continue
        last=$incarnation
        report reaches incarnation $incarnation of plain
    done ;;
*) serve ;;
esac
sleep 100000 &
while true; do wait; done"""

# What each service changes in the keys of write_project().
SERVICES = {
    "plain": {},
    "fixed": {"hostname": "own-name", "stop_signal": "SIGUSR1",
              "networks": {"default": {"ipv4_address": "10.77.0.200"}}},
    "stubborn": {"stop_grace_period": "3s"},
    "caller": {},
    "slow": {"healthcheck": {"test": "test -e /tmpfs/incarnation", "interval": "1s",
                             "retries": 100}},
    "dependent": {"depends_on": {"slow": {"condition": "service_healthy"},
                                 "manual": {"condition": "service_started"},
                                 "job": {"condition": "service_completed_successfully"}}},
    "manual": {"restart": "no"},
    "job": {"restart": "no"},
    "finished": {"restart": "on-failure"},
    "on-failure": {"restart": "on-failure"},
    "unless-stopped": {"restart": "unless-stopped"},
}
DEPLOYED = ["plain", "fixed", "stubborn"]

# Podman's boot unit starts only the policy `always`. Partita follows Docker, which also starts:
# - `unless-stopped`: https://docs.docker.com/engine/containers/start-containers-automatically/
# - `on-failure`: that page denies it for a restart of the daemon. But a container that was running
#   at a power loss gets the exit code 255, which is a failure:
#   https://github.com/moby/moby/pull/45800 and https://github.com/moby/moby/issues/47846
STARTED_ONLY_BY_DOCKER = ["on-failure", "unless-stopped"]

# How long each phase is watched: less than the 10 seconds after which Partita starts the services
# without a restart policy.
PHASE_SECONDS = 8
COMMAND_SECONDS_MAX = 120


def write_project():
    """Writes the Compose file as JSON, which is also YAML, and empties the bind mount."""
    # The grace period is Docker's default. Without one, the API of podman 4.3 kills at once.
    services = {name: {"image": IMAGE, "command": ["/observe", name], "restart": "always",
                       "stop_grace_period": "10s",
                       "volumes": [f"{name}:/named", "/anonymous", "./bind:/bind"],
                       "tmpfs": ["/tmpfs"], **keys} for name, keys in SERVICES.items()}
    write("compose.yaml", json.dumps({
        "name": PROJECT, "services": services, "volumes": {it: {} for it in SERVICES},
        "networks": {"default": {"ipam": {"config": [{"subnet": "10.77.0.0/24"}]}}}}))
    shutil.rmtree("bind", ignore_errors=True)
    write("bind/journal")


def observations(phases):
    """Maps a phase and a service to its lines. Host names and addresses differ between engines, so
    only their changes count."""
    result, previous = {}, {}
    for phase, lines in phases.items():
        for service, subject, value in (it.split(" ", 2) for it in lines):
            if subject in ("host", "address"):
                old = previous.get((service, subject))
                previous[service, subject] = value
                value = "first" if old is None else "same" if old == value else "new"
            # An engine assigns addresses again at a boot, and promises only those of the file.
            if phase == "reboot" and subject == "address" and service != "fixed":
                continue
            result.setdefault((phase, service), []).append(f"{subject} {value}")
    return result


class HostFaults(ImageCase):
    def setUp(self):
        super().setUp()
        # The tests have a fixed PATH, but podman needs iptables, and both runs need Compose.
        os.environ["PATH"] += ":/usr/sbin:" + os.path.dirname(os.environ["PARTITA_COMPOSE"])

    def tool(self, *words):
        result = subprocess.run(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                                timeout=COMMAND_SECONDS_MAX)
        self.assertEqual(result.returncode, 0, result.stdout)
        return result.stdout

    def create_bridge(self):
        """A bridge takes the lowest MAC address of its ports. If a container takes that away, the
        others cannot reach podman's name server until their ARP entries expire. So this adds a
        permanent port with a lower address."""
        self.tool("docker-compose", "up", "--detach", "plain")
        bridge = self.tool("podman", "network", "inspect", "--format={{.NetworkInterface}}",
                           f"{PROJECT}_default").strip()
        self.tool("ip", "link", "add", "anchor", "address", "02:00:00:00:00:00", "master", bridge,
                  "type", "veth")

    def start_project(self):
        """Podman leaves health checks to the timers of systemd, which may not be running."""
        command = ["timeout", str(COMMAND_SECONDS_MAX), "docker-compose", "--progress=quiet", "up",
                   "--detach", "--no-recreate"]
        with subprocess.Popen(command) as compose:
            while compose.poll() is None:
                subprocess.run(["podman", "healthcheck", "run", f"{PROJECT}-slow-1"],
                               capture_output=True)
                time.sleep(1)
        self.assertEqual(compose.returncode, 0)

    def real_phases(self):
        phases = {}

        def record(phase):
            time.sleep(PHASE_SECONDS)
            journal = pathlib.Path("bind/journal").read_text().strip().splitlines()
            phases[phase] = journal[sum(map(len, phases.values())):]

        try:
            self.create_bridge()
            self.start_project()
            record("start")
            for name in DEPLOYED:
                self.tool("docker-compose", "up", "--force-recreate", "--detach", name)
            record("recreate")
            # Podman applies no restart policy after its own `kill`.
            self.tool("podman", "kill", "--all")
            self.tool("podman", "wait", *(f"{PROJECT}-{it}-1" for it in SERVICES))
            # The command of podman-restart.service.
            self.tool("podman", "start", "--all", "--filter", "restart-policy=always")
            record("reboot")
        finally:
            self.tool("docker-compose", "down", "--volumes", "--timeout=0")
        return phases

    def simulated_phases(self):
        watch = f"sleep {PHASE_SECONDS}"
        steps = [watch]
        for name in DEPLOYED:
            steps += [f"fault recreate {name}", f"fault restart {name}", watch]
        # `dependent` starts first, which is the order that `depends_on` forbids.
        steps += ["fault reboot dependent", "sleep 1", "fault restart dependent", watch]
        text = self.partita("run", "compose.yaml", "--set=logs=on",
                            *(f"--with={it}" for it in steps))
        self.assertIn("all faults end", text)
        phases = {"start": []}
        lines = phases["start"]
        for source, verb, rest in re.findall(r"^(\S+) (\S+) ?(.*)  \(", text, re.MULTILINE):
            if (source, verb) == ("all", "faults"):  # the end of the steps
                break
            if source == "fault" and verb in ("recreate", "reboot"):
                lines = phases.setdefault(verb, [])
            elif verb == "prints":
                lines.append(f"{source} {rest}")
        return phases

    def test_the_services_observe_the_same_in_both(self):
        image = self.image(script("observe", OBSERVE), directory("layer"), directory("declared"),
                           Env=["PATH=/bin"], Volumes={"/declared": {}})
        self.tool("skopeo", "copy", image, "containers-storage:" + IMAGE)
        write_project()
        real = observations(self.real_phases())
        write_project()
        simulated = observations(self.simulated_phases())
        for name in STARTED_ONLY_BY_DOCKER:
            self.assertNotIn(("reboot", name), real)
            # They have the same past as `slow`, so they must find the same.
            real["reboot", name] = real["reboot", "slow"]
        for key in sorted(real.keys() | simulated.keys()):
            with self.subTest(" of ".join(key)):
                self.assertEqual(real.get(key, []), simulated.get(key, []), "- real, + Partita")


if __name__ == "__main__":
    unittest.main()
