"""check_folders.py BUILD: the folders are layers, and each builds only its own sources."""
import json
import os
import re
import sys
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BUILD = Path(sys.argv.pop(1)).resolve()
sys.path.insert(0, str(ROOT / "tools"))
from sources import PATTERNS, Tree  # noqa: E402

# A folder may include only those before it, so no two include each other.
PRODUCT = ("text", "schedules", "corpus", "runtime", "faults", "sim", "models", "engine",
           "entrances", "cli")
LAYERS = (*PRODUCT, "deploy", "examples", "bench", "tests")


def top_of(name):
    return name.partition("/")[0]


def upward_includes(tree):
    return [f"{name} includes {header}" for name, headers in tree.included.items()
            for header in headers if header in tree.texts
            and LAYERS.index(top_of(header)) > LAYERS.index(top_of(name))]


def owner_of(source):
    """The nearest folder that has a CMakeLists.txt."""
    return next(str(it) for it in Path(source).parents if (ROOT / it / "CMakeLists.txt").exists())


def foreign_sources(compiled, tree):
    return [f"{folder} compiles {source}" for folder, unit in compiled
            for source in sorted(tree.closure(unit))
            if source.endswith(".cpp") and owner_of(source) != folder]


def compiled_sources():
    """Pairs of a folder and a source of the checkout that one of its targets compiles."""
    for entry in json.loads((BUILD / "compile_commands.json").read_text()):
        output = re.search(r' -o "?(.*?)CMakeFiles/', entry["command"])[1]
        folder = os.path.relpath(Path(entry["directory"], output).resolve(), BUILD)
        files = [entry["file"]]
        if "/Unity/" in entry["file"]:
            files = re.findall(r'#include "(.*)"', Path(entry["file"]).read_text())
        for path in (Path(it).resolve() for it in files):
            if not path.is_relative_to(BUILD):
                yield folder, os.path.relpath(path, ROOT)


class Checkout(unittest.TestCase):
    maxDiff = None
    tree = Tree({str(it.relative_to(ROOT)): it.read_text(errors="replace") for folder in LAYERS
                 for pattern in PATTERNS for it in (ROOT / folder).rglob(pattern)})

    def test_no_two_folders_include_each_other(self):
        self.assertEqual(upward_includes(self.tree), [])

    def test_no_folder_is_compiled_into_the_library_of_another(self):
        compiled = list(compiled_sources())
        self.assertIn(("engine/drawing", "engine/drawing/src/explore.cpp"), compiled)
        self.assertEqual(foreign_sources(compiled, self.tree), [])

    def test_no_library_takes_the_objects_of_another(self):
        self.assertEqual([it for folder in PRODUCT for it in (ROOT / folder).rglob("CMakeLists.txt")
                          if "TARGET_OBJECTS" in it.read_text()], [])

    def test_each_folder_that_is_built_is_a_layer(self):
        self.assertLessEqual({top_of(folder) for folder, _ in compiled_sources()}, set(LAYERS))


class Rules(unittest.TestCase):
    def test_an_include_of_a_higher_folder_is_found_in_each_spelling(self):
        header = "engine/x/include/partita/trials/b.hpp"
        for spelling in ("<partita/trials/b.hpp>", f"<{header}>", f'"../{header}"'):
            tree = Tree({"models/a.cpp": f"#include {spelling}", header: "",
                         "cli/a.cpp": f"#include {spelling}"})
            self.assertEqual(upward_includes(tree), [f"models/a.cpp includes {header}"])

    def test_a_source_of_another_folder_is_found(self):
        tree = Tree({"sim/src/a.cpp": '#include "../linux/b.cpp"', "sim/linux/b.cpp": ""})
        for unit in tree.texts:
            self.assertEqual(foreign_sources([("sim", unit)], tree),
                             ["sim compiles sim/linux/b.cpp"])


if __name__ == "__main__":
    unittest.main()
