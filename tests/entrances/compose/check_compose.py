"""From the JSON of Compose to a cluster file; see docs/programs/compose.md.

tools/try_compose compares with Compose itself, which CI does not have.
"""
import json
import os
import pathlib
import shutil
import subprocess
import unittest.mock

from case import ROOT
from cluster_case import write
from image_case import ImageCase, script

STORED = ROOT / "tests/entrances/compose"


class ComposeCase(ImageCase):
    def project(self, services, **top):
        return write("project.json", json.dumps({"name": "shop", "services": services, **top}))

    def mapped(self, services, **top):
        return self.partita("doctor", "--print", self.project(services, **top)).splitlines()


class Mapping(ComposeCase):
    def test_each_honoured_key_has_its_line(self):
        """all_keys.json is what Compose 5.5 prints for all_keys.yaml."""
        shutil.copy(STORED / "all_keys.json", ".")
        self.enterContext(unittest.mock.patch.dict(os.environ, TOKEN="se'cret"))
        self.assertEqual(self.partita("doctor", "--print", "all_keys.json"),
                         (STORED / "all_keys.cluster").read_text())

    def test_doctor_names_each_key_that_it_does_not_honour(self):
        project = self.project({
            "a": {"image": "a", "ports": [{"target": 80}], "shm_size": "1", "privileged": False},
            "b": {"image": "b", "shm_size": "1", "newest_key": 1, "network_mode": "host"},
            "c": {"image": "c", "privileged": True, "profiles": ["debug"]}})
        text = self.text("doctor", project, code=2)
        for each in ["left out: c", "harmless: ports of a:", "ignored: shm_size of a, b:",
                     "refused: network_mode of b:",
                     "refused: newest_key of b: Partita does not know",
                     "add `x-partita: {skip: [b]}`"]:
            self.assertIn(each, text)
        self.assertIn("is refused", self.refusal("explore", project))

    def test_skipping_a_service_makes_the_others_run(self):
        socket = {"type": "bind", "source": "/var/run/docker.sock", "target": "/s"}
        services = {"a": {"image": "a", "depends_on": {"proxy": {"condition": "service_healthy"}}},
                    "proxy": {"image": "proxy", "volumes": [socket]}}
        self.assertIn("is a socket of this computer", self.refusal("run", self.project(services)))
        self.assertEqual(self.mapped(services, **{"x-partita": {"skip": "proxy"}}),
                         ["app processes", "", "image a: a", "first-start a: off", "node a:",
                          "restart a: no", "",
                          "note: 'left out, because of profiles or `skip`: proxy'"])

    def test_the_variable_activates_profiles_in_json_too(self):
        services = {"a": {"image": "a"}, "deviations": {"image": "b", "profiles": ["debug"]}}
        self.assertNotIn("node deviations:", self.mapped(services))
        self.enterContext(unittest.mock.patch.dict(os.environ, COMPOSE_PROFILES="x,debug"))
        self.assertIn("node deviations:", self.mapped(services))

    def test_no_nested_key_is_dropped_silently(self):
        service = {"build": {"context": ".", "extra_hosts": ["a=1.1.1.1"]}, "tmpfs": "/t:noexec",
                   "cap_add": ["ALL"], "deploy": {"restart_policy": {"delay": "20s"}},
                   "volumes": [{"type": "volume", "source": "v", "target": "/v"},
                               {"type": "tmpfs", "target": "/u", "tmpfs": {"size": 9}}]}
        notes = " ".join(self.mapped({"a": service}, volumes={"v": {"driver": "nfs"}},
                                     networks={"n": {"driver_opts": {"mtu": "9"}}}))
        for each in ["build.extra_hosts", "tmpfs.noexec", "tmpfs.size", "cap_add", "volumes.driver",
                     "deploy.restart_policy.delay", "networks.driver_opts"]:
            self.assertIn("note: '" + each, notes)

    def test_a_value_with_an_equals_sign_is_a_variable_unless_its_key_is_a_machine(self):
        own = {"x-partita": {"env": {"URL": "db?ssl=off", "a": "B=c"}}}
        self.assertEqual(self.mapped({"a": {"image": "a"}}, **own)[-2:],
                         ["env: 'URL=db?ssl=off'", "env a: B=c"])

    def test_the_text_does_not_depend_on_the_directory(self):
        texts = set()
        for each in "one", "two":
            place = os.path.abspath(each)
            bind = {"type": "bind", "source": place + "/data", "target": "/d"}
            services = {"a": {"build": {"context": place}, "volumes": [bind]}}
            write(each + "/a.json", json.dumps({"name": each, "services": services}))
            texts.add(self.partita("doctor", "--print", each + "/a.json"))
        self.assertEqual(len(texts), 1)

    def test_bad_input(self):
        image = {"image": "a"}
        for services, own, reason in [
                ({}, {}, "no service would run"),
                ({"a": {}}, {}, "image of a is refused"),
                ({"a": {**image, "command": 7}}, {}, "$.services.a.command: expected"),
                ({"a\nnode b": image}, {}, "expected the name of a service"),
                ({"a": {**image, "scale": 1000}}, {}, "at most 254 replicas"),
                ({"a": {**image, "stop_grace_period": "soon"}}, {}, "a duration such as"),
                ({"a": image}, {"client": ["b"]}, 'found "b", expected a service: a'),
                ({"a": image}, {"client": "a", "final": "a"}, "has another role too"),
                ({"a": image}, {"profiles": "b"}, 'no service has the profile "b"'),
                ({"a": image}, {"check": "set-full\nnode b: sh"}, "one line of a cluster file"),
                ({"a": image}, {"chek": "set-full"}, "of `partita doctor --print`)")]:
            self.assertIn(reason, self.refusal("run", self.project(services, **{"x-partita": own})))


class Files(ComposeCase):
    def install_compose(self):
        """A stand-in that notes its arguments, and prints project.json."""
        write("bin/docker-compose", "#!/bin/sh", 'test "$1" = version && echo 2.30.0 && exit',
              'echo "$@" >> calls', "exec /bin/cat project.json")
        os.chmod("bin/docker-compose", 0o755)
        self.enterContext(unittest.mock.patch.dict(os.environ, PATH=os.path.abspath("bin")))
        self.project({"a": {"image": "a"}})

    def files_of(self, target):
        pathlib.Path("calls").unlink(missing_ok=True)
        self.partita("doctor", "--keys", target)
        first_call = pathlib.Path("calls").read_text().splitlines()[0]
        return [os.path.basename(it) for it in first_call.split() if "/" in it]

    def test_new_writes_an_override_that_is_added_after_that_of_the_team(self):
        self.install_compose()
        self.assertIn("expected a directory with one of", self.refusal("new", "--compose"))
        for each in "docker-compose.yml", "docker-compose.override.yml", "other.yaml":
            write(each, "services: {}")
        self.assertIn("partita explore docker-compose.yml", self.partita("new", "--compose"))
        self.assertIn("already exists", self.refusal("new", "--compose"))
        for target in "docker-compose.yml", "compose.partita.yaml":
            self.assertEqual(self.files_of(target), [
                "docker-compose.yml", "docker-compose.override.yml", "compose.partita.yaml"])
        self.assertEqual(self.files_of("other.yaml"), ["other.yaml"])

    def test_the_key_within_a_service_is_not_lost_silently(self):
        self.install_compose()
        write("compose.yaml", "services:", "  a:", "    x-partita: {client: a}")
        self.assertIn("compose.yaml:3: expected x-partita at the top level",
                      self.refusal("run", "compose.yaml"))

    def test_without_compose_the_message_says_what_to_do(self):
        self.enterContext(unittest.mock.patch.dict(os.environ, PATH="/nonexistent"))
        self.assertIn("`docker compose config --format json`",
                      self.refusal("run", write("compose.yaml", "services: {}")))


# Acknowledges each number that it has appended to its file, and answers `read` with all of them.
SERVE = """set -e; read -r request
if test "$request" = read; then echo $(cat /data/numbers); exit; fi
echo $request >> /data/numbers; $SYNC /data/numbers /data; echo ok"""
EVENT = """event() {
    echo "{\\"process\\": $1, \\"type\\": \\"$2\\", \\"f\\": \\"$3\\", \\"value\\": $4}"
}
"""
ADD = EVENT + """for it in 1 2 3; do
    event $it invoke add $it
    if test "$(echo $it | timeout 2 nc store 7)" = ok; then kind=ok; else kind=info; fi
    event $it $kind add $it; sleep 1
done"""
READ = EVENT + """event 0 invoke read null
if numbers=$(echo read | nc store 7); then event 0 ok read "[$(echo $numbers | tr ' ' ,)]"
else event 0 fail read null; fi"""


class Searches(ComposeCase):
    def test_a_search_finds_a_lost_write_and_the_fix_holds(self):
        image = self.image(script("serve", SERVE), script("add", ADD), script("read", READ))

        def store(sync):
            return self.project({
                "db": {"image": image, "command": "nc -ll -p 7 -e /serve".split(),
                       "environment": {"SYNC": sync},
                       "networks": {"default": {"aliases": ["store"]}},
                       "volumes": [{"type": "volume", "source": "data", "target": "/data"}],
                       "depends_on": {"init": {"condition": "service_completed_successfully"}}},
                "init": {"image": image, "command": ["touch", "/v/numbers"],
                         "volumes": [{"type": "volume", "source": "data", "target": "/v"}]},
                "writer": {"image": image, "command": ["/add"], "profiles": ["test"]},
                "reader": {"image": image, "command": ["/read"], "profiles": ["test"]}},
                **{"x-partita": {"client": ["writer"], "final": ["reader"], "check": "set-full"}})
        self.assertEqual(self.report("doctor", store("true"))["verdict"], "supported")
        self.assertIn("kind: lost element", self.text("explore", store("true"), code=1))
        self.partita("regress", code=1)
        self.partita("explore", store("sync"), "--trials=100", "--no-save")
        self.partita("regress")

    def excuses_in(self, *words, code=0):
        report = self.report("explore", *words, "--kinds=kill", "--trials=10", "--seed=1",
                             "--no-save", code=code)
        return {it["name"]: it["sentence"] for it in report["excuses"]}

    def test_a_restart_without_a_policy_is_an_excuse(self):
        service = {"image": self.image(), "command": ["httpd", "-f"]}
        project = self.project({"web": service, "api": {**service, "restart": "always"}})
        self.assertIn("restarted web without", self.excuses_in(project)["operator-restart"])
        self.assertIn("web has no restart policy", self.text(
            "explore", project, "--kinds=kill", "--set=no-excuse=operator-restart", code=1))

    def test_a_service_that_has_ended_is_named(self):
        image = self.image()
        services = {"web": {"image": image, "command": ["httpd", "-f"], "restart": "always"},
                    "worker": {"image": image, "command": ["true"], "restart": "on-failure"}}
        project = self.project(services)
        self.assertIn("{task: [worker]}", self.text("run", project, code=2))
        self.partita("run", self.project(services, **{"x-partita": {"task": "worker"}}))

    def test_only_a_service_that_the_project_builds_has_faults_in_its_first_start(self):
        start = "test -e /id || echo 1 > /id; test -s /id && exec httpd -f"
        services = {"web": {"image": self.image(), "command": ["sh", "-c", start],
                            "restart": "always"}}
        search = "--kinds=kill", "--trials=200"
        self.assertIn("faults in the first start of web",
                      self.text("explore", self.project(services), *search))
        for choice in {"web": "on"}, "on":
            project = self.project(services, **{"x-partita": {"first-start": choice}})
            self.assertIn('first-start: {web: "off"}',
                          self.text("explore", project, *search, code=1))

    def test_an_image_that_is_older_than_its_files_is_not_tested(self):
        project = self.project({"web": {"image": self.image(), "build": {"context": "web"},
                                        "command": ["httpd", "-f"]}})
        write("web/start.sh", "exit 1")
        # Without a Dockerfile, it cannot be built again.
        self.assertIn("is older than web/start.sh", self.text("explore", project, code=2))
        os.utime("web/start.sh", (0, 0))
        self.assertNotIn("is older", self.text("explore", project, "--trials=3"))

    def test_words_reach_the_program_as_compose_has_them(self):
        words = ["mode=fast", "two\nlines", "it's", "$$HOME $${A}", "#", "\\", "a:", "",
                 "\x1b\u00e9"]
        image = self.image(script("show", "printf '%s|' \"$@\" \"$V\" | xxd -p -c 99 >&2"))
        project = self.project(
            {"a": {"image": image, "entrypoint": ["/show"], "command": words,
                   "environment": {"V": "a\n#b"}}}, **{"x-partita": {"client": "a"}})
        expected = "".join(it.replace("$$", "$") + "|" for it in [*words, "a\n#b"])
        self.assertEqual(self.lines(project), ["a " + expected.encode().hex()])


class Docker(ComposeCase):
    """A schedule of release 0.5 lacks `docker-rules=on`, and keeps its meaning."""

    def client(self, program, *words, replicas=2, **keys):
        image = self.image()
        web = {"image": image, "command": ["httpd", "-f"], "restart": "always", "scale": replicas}
        user = {"image": image, "command": ["sh", "-c", program], **keys, "volumes": [
            {"type": "bind", "source": os.path.abspath(it), "target": "/" + it} for it in words]}
        write("old.schedule", "app processes cluster=project.json")
        return self.project({"web": web, "user": user}, networks={"default": {"name": "shop_net"}},
                            **{"x-partita": {"client": ["user"]}})

    def test_each_answer_has_its_own_order(self):
        project = self.client("seq 12 | xargs -I N sh -c 'nslookup -type=a web | grep -m1 "
                              "Address:.[0-9]*[.]0[.]0[.].$' | sort -u | wc -l | grep -x 1")
        self.partita("run", project, code=1)
        self.partita("run", "old.schedule")

    def test_a_counterexample_without_these_rules_is_still_known(self):
        project = self.client("false")
        self.partita("explore", project, "--set=docker-rules=off", code=1)
        self.assertIn("known-failure", [it["name"] for it in self.report(
            "explore", project, "--skip-known", "--trials=3")["excuses"]])

    def test_the_names_of_containers_resolve(self):
        write("visit.sh", "for name in shop-web-1 web.shop_net shop-web-1.shop_net; do",
              "nslookup -type=a $name || exit 1; done; ! nslookup -type=a other-web-1")
        for replicas in 1, 2:
            self.partita("run", self.client("sh /visit.sh", "visit.sh", replicas=replicas))
            self.partita("run", "old.schedule", code=1)

    def test_a_ring_is_refused_and_a_failure_says_so(self):
        write("ring.c", "#include <errno.h>", "long syscall(long, ...); char settings[120];",
              "int main(void) { return syscall(425, 1, settings) < 0 ? errno : 0; }")
        subprocess.run(["gcc", "-static", "ring.c", "-o", "ring"], check=True)
        self.assertRegex(self.text("run", self.client("/ring", "ring"), code=1),
                         "exited with code 1.* called io_uring_setup, .* as Docker does")
        self.partita("run", "old.schedule")
        self.partita("run", self.client("/ring", "ring", security_opt=["seccomp:unconfined"]))


if __name__ == "__main__":
    unittest.main()
