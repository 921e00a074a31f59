"""What a program does to its own machine, which a test must not do to the real one."""
import unittest

from case import Case

POWER_LOSS = ["fault crash n1", "fault restart n1"]


class SystemFiles(Case):
    def root_server(self, script: str) -> str:
        with open("server.sh", "w") as file:
            file.write(script + "\nexec sleep 100000\n")
        return self.cluster("user: root", "node: sh -e server.sh")

    def test_root_changes_users_and_hosts_and_they_survive_a_power_loss(self) -> None:
        file = self.root_server("""
            if ! test -e done; then
                cp /etc/passwd /etc/new && echo guest:x:4400:4400::/:/bin/sh >> /etc/new
                mv /etc/new /etc/passwd
                echo 127.0.0.9 other >> /etc/hosts
                touch done && sync
            fi
            echo $(id -u guest) $(id -u node) $(getent hosts other) $(ls /etc | grep -cx hosts)""")
        self.assertEqual(self.printed(file, "sleep 1", *POWER_LOSS, "sleep 1"),
                         ["4400 1000 127.0.0.9 other 1"] * 2)

    def test_localhost_has_both_addresses_unless_a_schedule_is_older(self) -> None:
        command = "--", "python3", "-c", "import socket; socket.getaddrinfo('localhost', 1, 10)"
        self.partita("run", *command)
        self.partita("run", "--set=ipv6-localhost=off", *command, code=1)

    def test_another_user_only_reads_them(self) -> None:
        self.partita("run", "--", "sh", "-c", "test -r /etc/passwd && ! test -w /etc/passwd")

    def test_setpriv_changes_the_user(self) -> None:
        file = self.root_server(
            "setpriv --reuid 12 --regid 34 --clear-groups --inh-caps=-all --bounding-set=-all"
            " sh -c 'echo $(id -u) $(id -G)'")
        self.assertEqual(self.printed(file), ["12 34"])


class FreeSpace(Case):
    def test_no_space_is_free_while_the_disk_is_full(self) -> None:
        file = self.servers("last = None\nwhile True:\n"
                            "    is_full = os.statvfs('.').f_bavail == 0\n"
                            "    if is_full != last: print(is_full)\n"
                            "    last = is_full\n    time.sleep(0.1)")
        steps = ["sleep 1", "fault full_disk n1", "sleep 1", "fault end full_disk n1", "sleep 1"]
        self.assertEqual(self.printed(file, *steps), ["False", "True", "False"])

    def test_used_space_and_times_of_birth_survive_a_power_loss(self) -> None:
        file = self.servers("if not os.path.exists('a'):\n"
                            "    print(os.statvfs('.').f_bavail)\n"
                            "    with open('a', 'wb') as it: it.write(b'x' * 40960)\n"
                            "    os.sync()\n"
                            "print(os.statvfs('.').f_bavail)\nos.system('stat -c %w a')")
        empty, used, birth, *later = self.printed(
            file, "sleep 1", *POWER_LOSS, "sleep 1")
        self.assertEqual(int(empty) - int(used), 10)
        self.assertRegex(birth, r"^2023-")
        self.assertEqual(later, [used, birth])


if __name__ == "__main__":
    unittest.main()
