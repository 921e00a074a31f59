#!/usr/bin/python3
"""Each number is an entry below o=set."""
import re
import subprocess

from workload import main

LOGIN = ["-x", "-D", "cn=admin,o=set", "-w", "example"]


def ldap(*command: str, text: str = "") -> str:
    return subprocess.check_output([*command, *LOGIN], input=text, text=True, timeout=1)


main(lambda number: ldap("ldapadd", text=f"dn: cn={number},o=set\nobjectClass: device\n"),
     lambda: map(int, re.findall(r"dn: cn=(\d+)", ldap("ldapsearch"))))
