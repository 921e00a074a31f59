#!/usr/bin/env python3
"""Fails if a link in the site points to a missing file or anchor.

    check_links.py FOLDER
"""

import collections
import html.parser
import pathlib
import posixpath
import sys
import urllib.parse


class Page(html.parser.HTMLParser):
    def __init__(self, text):
        super().__init__()
        self.places = set()
        self.links = set()
        self.feed(text)

    def handle_starttag(self, tag, attrs):
        for name, value in attrs:
            if name in ("id", "name"):
                self.places.add(value)
            elif name in ("href", "src") and value:
                self.links.add(value)


def leads_somewhere(site, pages, name, link):
    to = urllib.parse.urlsplit(link)
    if to.scheme or to.netloc:
        return True
    path = urllib.parse.unquote(to.path)
    target = posixpath.normpath(posixpath.join(posixpath.dirname(name), path)) if path else name
    if target not in pages:
        return (site / target).is_file()
    return not to.fragment or urllib.parse.unquote(to.fragment) in pages[target].places


def main():
    site = pathlib.Path(sys.argv[1])
    pages = {path.relative_to(site).as_posix(): Page(path.read_text())
             for path in site.rglob("*.html")}
    dead = collections.defaultdict(list)
    for name, page in sorted(pages.items()):
        for link in sorted(page.links):
            if not leads_somewhere(site, pages, name, link):
                dead[link].append(name)
    for link, names in dead.items():
        print(f"{names[0]}: dead link {link}")
    sys.exit(1 if dead or not pages else 0)


main()
