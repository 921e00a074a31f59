#!/usr/bin/env python3
"""Checks what a compiler does not: banned calls, include rules, wording and the shape of files.

usage: check_style.py ROOT      prints `file:line: what is wrong; what to use`, exit 1 if any
       check_style.py --self    tries every rule on code it must find and code it must let pass

Comments and string literals are blanked first, so that prose may name what code may not use.
"""

import re
import sys
from dataclasses import dataclass, field
from pathlib import Path

import plain_language

COLUMNS_MAX = 100
FILE_LINES_MAX = 600
FUNCTION_LINES_MAX = 90

TOPS = ("text", "schedules", "runtime", "sim", "faults", "models", "engine", "entrances", "corpus",
        "cli")
FOLDERS = TOPS + ("tests", "bench", "examples")
CODE = (".cpp", ".hpp")
TEXT = CODE + (".cmake", ".txt", ".json", ".py", ".sh", ".in")

# The libraries that each library may include, in addition to itself and text.
WORLD = {"schedules", "runtime", "sim", "faults"}
TRIALS = WORLD | {"checkers", "trials"}
ENGINE = TRIALS | {"corpus", "workers", "wording", "replaying", "searching"}
COMMANDS = ENGINE | {"explaining", "crash_test", "suites"}
PROGRAMS = TRIALS | {"applications", "processes", "images", "suites", "workloads", "compose"}
USES = {
    "text": set(),
    "schedules": set(),
    "runtime": set(),
    "runtime/discovery": {"runtime"},
    "sim/linux/images": set(),
    "sim/linux": {"runtime", "images", "processes"},
    "runtime/sockets": {"runtime"},
    "runtime/sqlite": {"runtime"},
    "sim": {"runtime", "schedules"},
    "faults": {"runtime", "schedules"},
    "corpus": {"schedules"},
    "models/checkers": {"schedules"},
    "models/trials": WORLD | {"checkers"},
    "models/histories": TRIALS,
    "models/asking": TRIALS,
    "models/applications": TRIALS | {"sqlite"},
    "engine/editing": TRIALS,
    "engine/shrinking": TRIALS | {"editing"},
    "engine/drawing": TRIALS | {"editing"},
    "engine/workers": TRIALS,
    "engine/wording": TRIALS | {"workers"},
    "engine/replaying": TRIALS | {"corpus", "workers", "wording"},
    "engine/explaining": TRIALS | {"corpus", "workers", "wording", "replaying"},
    "engine/searching": TRIALS | {"corpus", "workers", "wording", "replaying"},
    "entrances/crash_test": ENGINE | {"applications"},
    "entrances/suites": ENGINE,
    "entrances/suites/lists": TRIALS | {"suites"},
    "entrances/suites/runners": TRIALS | {"suites", "processes", "images"},
    "entrances/workloads": TRIALS,
    "entrances/compose": {"images"},
    "entrances/cluster": PROGRAMS,
    "entrances/maelstrom": PROGRAMS,
    "cli/report": COMMANDS,
    "cli/options": COMMANDS | {"report"},
    "cli/why": COMMANDS | {"report", "options"},
    "cli/searches": COMMANDS | {"report", "options", "why"},
    "cli/campaign": COMMANDS | {"report", "options", "searches"},
    "cli/suites": COMMANDS | {"report", "options", "searches", "why"},
    "cli/debug": COMMANDS | {"processes", "report", "options"},
    "cli/recordings": COMMANDS | {"report", "options", "why", "nodes"},
    "cli/real_cluster": COMMANDS | {"report", "options", "why", "recordings"},
    "cli/nodes": COMMANDS | {"report", "options"},
    "cli/monitoring": COMMANDS | {"report"},
    "cli/testing": COMMANDS | {"report", "options", "why"},
    "cli/command_line": COMMANDS | {"report", "options", "searches", "recordings", "why"},
    "cli/crash_test": COMMANDS | {"report", "options", "searches", "why", "applications"},
    "cli/first": COMMANDS | {"command_line", "crash_test", "applications"},
    "cli/commands": COMMANDS
    | {"report", "options", "searches", "campaign", "real_cluster", "nodes", "why", "recordings",
       "monitoring",
       "command_line"},
    "cli/main": TRIALS | {"commands", "cli", "applications"},
    "cli/full": COMMANDS
    | {"report", "options", "searches", "commands", "cli", "discovery", "applications", "studies",
       "command_line"},
    "cli/executable": COMMANDS
    | {"processes", "applications", "cli", "full", "commands", "options", "report", "searches",
       "debug", "why", "images", "command_line", "compose"},
}
LIBRARIES = {library.split("/")[-1] for library in USES} | {"cli", "processes"}


def library_of(path):
    """The key of USES that a file belongs to; None outside the libraries."""
    parts = path.split("/")
    for length in (3, 2, 1):
        if "/".join(parts[:length]) in USES:
            return "/".join(parts[:length])
    return None


PROGRAM_PARTS = ("models/trials/src/programs/", "engine/drawing/src/programs/",
                 "engine/shrinking/src/programs/", "engine/shrinking/src/stalls/",
                 "entrances/cluster/", "entrances/maelstrom/")
# They declare the members and the function that select the parts for programs.
SEAM_HEADERS = ("models/trials/include/partita/trials/application.hpp",
                "models/trials/include/partita/trials/programs.hpp")

# Paths that may use clocks, threads and the environment.
OUTSIDE = ("runtime/sockets/src/", "runtime/discovery/", "sim/linux/guest/",
           "sim/linux/images/", "entrances/compose/src/compose_file.cpp",
           "text/src/secret_variables.cpp", "sim/linux/src/machine/guest_process.cpp",
           "sim/linux/src/machine/launch.cpp",
           "sim/linux/processor/",
           "sim/linux/src/machine/surroundings.cpp",
           "examples/threads/", "engine/workers/", "engine/replaying/", "engine/searching/",
           "entrances/crash_test/", "entrances/suites/")
INSIDE = ("entrances/suites/lists/",)

# The folders of the guest kernel. Each may include only earlier ones.
GUEST_LAYERS = ("base", "host", "tasks", "files", "tree", "net", "memory", "sites", "async",
                "proc", "calls")

# The path prefixes that may include each third-party library.
THIRD_PARTIES = {
    "nlohmann/": ("text/src/",),
    "pugixml.hpp": ("cli/report/",),
    "boost/asio": ("runtime/sockets/src/",),
    "boost/": ("runtime/",),
    "openssl/": ("runtime/sockets/src/", "corpus/src/", "sim/linux/src/machine/",
                 "sim/linux/images/src/"),
    "archive": ("sim/linux/images/src/",),
    "ares": ("runtime/discovery/",),
    "nghttp2/": ("sim/linux/src/requests/",),
    "http_parser.h": ("sim/linux/src/requests/",),
    "zstd": ("runtime/sockets/src/",),
    "xxhash": ("runtime/sockets/src/",),
    "sqlite3.h": ("corpus/src/", "runtime/sqlite/src/", "models/applications/src/sqlite/"),
    "raft.h": ("models/applications/libraft/src/",),
    "valgrind/": ("runtime/src/foreign.cpp",),
    "rapidcheck": ("faults/", "models/", "engine/", "entrances/"),
    "CLI/": ("cli/",),
    "gtest/": (),
    "gmock/": (),
    "benchmark/": (),
}


@dataclass(frozen=True)
class Ban:
    """What a line must not contain outside cli and sockets, and what to use instead."""

    pattern: str
    use: str
    bad: str  # the self-test finds this line
    good: str  # and leaves this one alone
    allowed_by: str = ""  # a comment on the line that says why it is harmless
    regex: re.Pattern = field(init=False, repr=False)

    def __post_init__(self):
        object.__setattr__(self, "regex", re.compile(self.pattern))


CLOCK = "the clock port of the context (virtual time)"
RANDOM = "the random port of the context, or a seeded generator of the schedule"
TASKS = "an actor, or the task scheduling port"

BANS = (
    Ban(r"\bsystem_clock\b", CLOCK, "auto t = std::chrono::system_clock::now();", "clock.now();"),
    Ban(r"\bsteady_clock\b", CLOCK, "using c = std::chrono::steady_clock;", "int steady_clocks;"),
    Ban(r"\bhigh_resolution_clock\b", CLOCK, "high_resolution_clock::now()", "resolution();"),
    Ban(
        r"\b(?:clock_gettime|gettimeofday)\s*\(|\bstd::time\s*\(",
        CLOCK,
        "clock_gettime(CLOCK_MONOTONIC, &t);",
        "world.time();",
    ),
    Ban(r"\brandom_device\b", RANDOM, "std::random_device{}();", "random_devices();"),
    Ban(r"(?<![\w.>])(?:std::)?s?rand\s*\(", RANDOM, "int i = rand();", "int i = operand();"),
    Ban(
        r"\buniform_(?:int|real)_distribution\b",
        "a bounded draw of the random port: the standard distributions differ between libraries",
        "std::uniform_int_distribution<int> d(0, 9);",
        "int uniform_distribution = 0;",
    ),
    Ban(
        r"\bstd::(?:shuffle|sample)\s*\(",
        "a shuffle over the random port: the standard ones differ between libraries",
        "std::shuffle(a.begin(), a.end(), g);",
        "shuffle(a, random);",
    ),
    Ban(
        r"\bsleep_(?:for|until)\b|\b(?:usleep|nanosleep)\s*\(|(?<![\w.>:])(?<!\w )sleep\s*\(",
        "a timer of the clock port, or sleep() of the context",
        "std::this_thread::sleep_for(1s);",
        "context.sleep(1s); void sleep(duration);",
    ),
    Ban(r"\bstd::j?thread\b", TASKS, "std::thread t(f);", "thread_count = 1;"),
    Ban(r"\bstd::async\b|\bstd::launch\b", TASKS, "auto f = std::async(g);", "async(g);"),
    Ban(
        r"\b(?:secure_)?getenv\s*\(",
        "an option of the application or a flag of the program",
        'auto v = std::getenv("HOME");',
        "environment(name);",
    ),
    Ban(
        r"\bunordered_(?:multi)?(?:map|set)\s*<",
        "std::map, std::set or a sorted vector; if it is never iterated, say so on the line: "
        "// order: REASON",
        "std::unordered_map<int, int> m;",
        "std::map<int, int> m;",
        allowed_by="order:",
    ),
    Ban(
        r"\b(?:map|set|multimap|multiset)\s*<\s*[^<>,]*\*\s*(?:const\s*)?[,>]",
        "a key with an order of its own (node_id, actor_id): addresses differ between runs",
        "std::map<const actor*, int> m;",
        "std::map<int, actor*> m;",
    ),
    Ban(
        r"\b(?:map|set|multimap|multiset)\s*<\s*std::(?:shared|unique)_ptr\b",
        "a key with an order of its own (node_id, actor_id): addresses differ between runs",
        "std::set<std::shared_ptr<actor>> s;",
        "std::vector<std::shared_ptr<actor>> s;",
    ),
    Ban(
        r"\bstd::(?:less|greater|hash)\s*<[^<>]*\*\s*>",
        "an order or hash of the value pointed to: addresses differ between runs",
        "std::hash<actor*>{}(a);",
        "std::hash<int>{}(a);",
    ),
)

# Features that one of the two compilers lacks. They are banned everywhere.
PORTABILITY = (
    Ban(r"#\s*include\s*<format>", "to_text() or string concatenation", "#include <format>", "<x>"),
    Ban(r"#\s*include\s*<expected>", "partita::result", "#include <expected>", "<x>"),
    Ban(
        r"\bsource_location\b",
        "__FILE__ and __LINE__ in a macro",
        "std::source_location here;",
        "int location;",
    ),
    Ban(r"\bstd::(?:ranges::)?views\b", "a loop", "for (x : std::views::all(v)) {}", "views;"),
)


# Matches comments, raw literals and other literals, in that order.
NOT_CODE = re.compile(
    r"//[^\n]*|/\*.*?\*/|R\"(?P<tag>[^(\s]*)\(.*?\)(?P=tag)\""
    r"|\"(?:\\.|[^\"\\\n])*\"|(?<![0-9a-fA-F])'(?:\\.|[^'\\\n])+'",
    re.DOTALL,
)


def blanked(text, only_raw_literals=False):
    """The code with comments and literals turned to blanks, line for line."""

    def blanks(match):
        if only_raw_literals and not match.group().startswith("R"):
            return match.group()
        return re.sub(r"[^\n]", " ", match.group())

    return NOT_CODE.sub(blanks, text)


def lines_of(text):
    """Splits at newlines only, as an editor does."""
    return text.removesuffix("\n").split("\n")


def in_deterministic_code(path):
    """Whether the bans on nondeterminism apply to the file."""
    top = path.split("/")[0]
    if top in ("cli", "tests", "bench") or path.startswith(OUTSIDE):
        return path.startswith(INSIDE)
    return top in FOLDERS


def ban_findings(path, raw_lines, code_lines):
    bans = PORTABILITY + (BANS if in_deterministic_code(path) else ())
    for number, (raw, code) in enumerate(zip(raw_lines, code_lines), 1):
        for ban in bans:
            match = ban.regex.search(code)
            if match and not (ban.allowed_by and f"// {ban.allowed_by}" in raw):
                yield number, f"{match.group().strip()} is banned here; use {ban.use}"


def seam_findings(path, code_lines):
    """General code must not ask whether it has actors or programs."""
    if not path.startswith(TOPS) or path.startswith(PROGRAM_PARTS) or path in SEAM_HEADERS:
        return
    for number, code in enumerate(code_lines, 1):
        if match := re.search(r"\b(runs_programs|has_slow_trials|has_own_clients)\b", code):
            yield number, f"{match[1]} is for the parts for programs; use a part of system_kind"


def include_findings(path, raw_lines):
    """The include rules, for ours and for third parties."""
    top = path.split("/")[0]
    for number, line in enumerate(raw_lines, 1):
        match = re.match(r"\s*#\s*include\s*[<\"]([^>\"]+)[>\"]", line)
        if not match:
            continue
        name = match.group(1)
        foreign = re.match(r"(?:\.\./)*(?:(\w+)/)?src/", name)
        # Tests and benchmarks may include private headers.
        if foreign and top != "bench" and not path.startswith(f"tests/{foreign.group(1)}/"):
            yield number, f"{name} is another folder's own; include a public header"
        own_layer = re.match(r"sim/linux/guest/(\w+)/", path)
        layer = re.match(r"\.\./(\w+)/", name)
        if own_layer and layer and layer[1] not in GUEST_LAYERS[:GUEST_LAYERS.index(own_layer[1])]:
            yield number, f"{own_layer[1]} must not include {name}, which is not below it"
        library = library_of(path)
        if library is None:
            continue
        ours = re.match(r"(?:partita|cli|engine|entrances)/(\w+)/", name)
        own = {library.split("/")[-1], "cli" if library == "cli/commands" else "text", "text"}
        if ours and ours.group(1) in LIBRARIES and ours.group(1) not in USES[library] | own:
            allowed = ", ".join(sorted(USES[library] | own))
            yield number, f"{library} must not include {name}; it may include {allowed}"
        if name == "partita/partita.hpp" and top not in ("models", "engine", "entrances", "cli"):
            yield number, f"{top} must not include {name}; include the headers it needs"
        for prefix, places in THIRD_PARTIES.items():
            if name.startswith(prefix):
                if not path.startswith(places):
                    where = " and ".join(places) or "tests/ and bench/"
                    yield number, f"{name} belongs to {where}; keep it there behind an interface"
                break


# The text before the brace of a body: `)` and qualifiers, or the end of a member initialiser.
BODY = re.compile(
    r"[)}]\s*(?:(?:const|noexcept|override|final|mutable|&&?)\s*)*(?:->\s*[\w:<>,&*\s]+)?$"
)
# The text before the brace of a member initialiser: `) : x_(1), y_`.
INITIALISER = re.compile(r"\)[^;]*:[^;]*[\w>]\s*$")


def function_findings(code_lines):
    """Functions that are too long: outermost bodies only, including nested ones."""
    before, saved, body_depth, body_line = "", [], None, 0
    for number, line in enumerate(code_lines, 1):
        if line.lstrip().startswith("#"):
            continue
        for letter in line + "\n":
            if letter == "{":
                saved.append("")
                if body_depth is None and BODY.search(before):
                    body_depth, body_line = len(saved), number
                elif body_depth is None and INITIALISER.search(before):
                    saved[-1] = before + "{}"
                before = ""
            elif letter == "}" and saved:
                if len(saved) == body_depth:
                    length = number - body_line + 1
                    if length > FUNCTION_LINES_MAX:
                        most = f"at most {FUNCTION_LINES_MAX}"
                        yield body_line, f"a function of {length} lines ({most}); split it"
                    body_depth = None
                before = saved.pop()
            elif letter == ";" and body_depth is None:
                before = ""
            elif body_depth is None:
                before += letter


def shape_findings(path, raw_lines, lines):
    """`lines` excludes raw literals, whose layout may be the subject of a test."""
    for number, line in enumerate(lines, 1):
        columns = len(line.rstrip())
        if columns > COLUMNS_MAX:
            yield number, f"{columns} columns; at most {COLUMNS_MAX}"
        if "\t" in line:
            yield number, "a tab; indent with four blanks"
        if raw_lines[number - 1] != raw_lines[number - 1].rstrip() and line.strip():
            yield number, "blanks at the end of the line; remove them"
        if re.search(r"\b(?:TO" r"DO|FIX" r"ME)\b", line):
            yield number, "unfinished work noted in the code; finish it, or open an issue"
    if path.endswith(CODE) and len(raw_lines) > FILE_LINES_MAX:
        yield FILE_LINES_MAX, f"{len(raw_lines)} lines; at most {FILE_LINES_MAX}: one idea a file"


def findings_of(path, text):
    """All findings in one file: (line, message)."""
    raw_lines = lines_of(text)
    if path.endswith(".md"):
        yield from plain_language.page_findings(raw_lines)
        return
    if not path.endswith(CODE):
        yield from shape_findings(path, raw_lines, raw_lines)
        return
    yield from shape_findings(path, raw_lines, lines_of(blanked(text, only_raw_literals=True)))
    code_lines = lines_of(blanked(text))
    yield from ban_findings(path, raw_lines, code_lines)
    yield from seam_findings(path, code_lines)
    yield from include_findings(path, raw_lines)
    yield from function_findings(code_lines)
    for match in NOT_CODE.finditer(text):
        prose = match.group()
        if not prose.startswith("/"):
            prose = plain_language.message_in(prose) if path.startswith(TOPS) else ""
        for message in plain_language.word_findings(prose):
            yield text.count("\n", 0, match.start()) + 1, message
    yield from plain_language.name_findings(code_lines, "/include/" in path)
    yield from plain_language.test_name_findings("\n".join(code_lines))
    if path.endswith(".hpp") and not any("#pragma once" in line for line in raw_lines):
        yield 1, "no #pragma once; begin the header with it"


def files_below(root):
    """The files to check. Under tests/ and examples/ only code: data there has its own format."""
    for path in sorted([*root.glob("*.md"), *root.glob("bench/*.md"), *root.glob("docs/**/*.md")]):
        yield path.relative_to(root).as_posix(), path
    for folder in FOLDERS + ("cmake", "tools"):
        for path in sorted((root / folder).rglob("*")):
            relative = path.relative_to(root).as_posix()
            if relative.startswith("tests/compatibility/releases/"):
                continue
            if "__pycache__" in relative or not path.is_file():
                continue
            is_data = relative.split("/")[0] in ("tests", "examples") and (
                path.suffix in (".txt", ".json") and path.name != "CMakeLists.txt"
            )
            is_tool = folder == "tools" and not path.suffix
            if (path.suffix in TEXT or is_tool) and not is_data:
                yield relative, path


def check_tree(root):
    count, failed = 0, 0
    for relative, path in files_below(root):
        count += 1
        for line, message in sorted(findings_of(relative, path.read_text(encoding="utf-8"))):
            failed += 1
            print(f"{relative}:{line}: {message}")
    print(f"{count} files checked, {failed} findings")
    if count == 0:
        print(f"{root} holds nothing to check; give the root of the checkout")
        return 2
    return 1 if failed else 0


def self_cases():
    """(what, expected to be found, path, text)"""
    guard = "#pragma once\n"
    for ban in BANS:
        yield ban.pattern, True, "sim/src/a.cpp", ban.bad
        yield ban.pattern, False, "sim/src/a.cpp", ban.good
        yield "in net", False, "runtime/sockets/src/a.cpp", ban.bad
        yield "in cli", False, "cli/src/a.cpp", ban.bad
        yield "in a comment", False, "sim/src/a.cpp", "int x;  // " + ban.bad
    for ban in PORTABILITY:
        yield ban.pattern, True, "cli/src/a.cpp", ban.bad
        yield ban.pattern, False, "cli/src/a.cpp", ban.good
    order = "std::unordered_map<int, int> m;  // order: only looked up"
    yield "order comment", False, "sim/src/a.cpp", order
    yield "other comment", True, "sim/src/a.cpp", order.replace("order:", "fast:")
    yield "string", False, "sim/src/a.cpp", 'auto s = "std::thread \\" std::async";'
    yield "after a string", True, "sim/src/a.cpp", 'f("//"); std::thread t;'
    yield "digit separator", True, "sim/src/a.cpp", "int a = 1'000; std::thread t; int b = 2'000;"
    yield "include", True, "runtime/src/a.cpp", "#include <partita/sim/world.hpp>"
    yield "include", False, "sim/src/a.cpp", "#include <partita/runtime/ids.hpp>"
    yield "include", True, "corpus/src/a.cpp", "#include <partita/runtime/ids.hpp>"
    yield "include", False, "tests/sim/a_test.cpp", "#include <partita/cli/program.hpp>"
    yield "include", True, "cli/report/a.cpp", "#include <cli/options/declaration.hpp>"
    yield "include", True, "engine/searching/a.cpp", "#include <cli/report/terminal.hpp>"
    yield "layer", True, "sim/linux/guest/tasks/a.cpp", '#include "../files/pipe.hpp"'
    yield "layer", False, "sim/linux/guest/net/a.cpp", '#include "../files/pipe.hpp"'
    yield "seam", True, "cli/report/a.cpp", "if (app.runs_programs) f();"
    yield "seam", False, "models/trials/src/programs/a.cpp", "if (app.runs_programs) f();"
    yield "umbrella", True, "sim/src/a.cpp", "#include <partita/partita.hpp>"
    yield "third party", True, "schedules/include/a.hpp", guard + "#include <nlohmann/json.hpp>"
    yield "third party", False, "text/src/a.cpp", "#include <nlohmann/json.hpp>"
    yield "third party", True, "runtime/src/a.cpp", "#include <boost/asio.hpp>"
    yield "third party", False, "runtime/src/a.cpp", "#include <boost/context/fiber.hpp>"
    yield "third party", True, "sim/src/a.cpp", "#include <gtest/gtest.h>"
    yield "foreign src", True, "tests/sim/a_test.cpp", '#include "../../runtime/src/node.hpp"'
    yield "foreign src", True, "sim/src/a.cpp", '#include "../../runtime/src/node.hpp"'
    yield "own src", False, "tests/sim/a_test.cpp", '#include "../../sim/src/queue.hpp"'
    yield "columns", True, "sim/src/a.cpp", "x" * (COLUMNS_MAX + 1)
    yield "columns", False, "sim/src/a.cpp", "x" * COLUMNS_MAX
    yield "raw literal", False, "sim/src/a.cpp", 'f(R"(\n\t' + "x" * COLUMNS_MAX + '\n)");'
    yield "word", True, "sim/src/a.cpp", "int x;  // Nobody reads it."
    yield "word", False, "sim/src/a.cpp", 'f("nobody");  // sets `life`'
    yield "word", True, "sim/src/a.cpp", 'f("it waits for ever");'
    yield "word", False, "sim/src/a.cpp", 'f("no sign of life");'
    yield "word", True, "docs/a.md", "It waits for ever."
    yield "word", False, "docs/a.md", "```\nfor ever\n```"
    yield "word", True, "docs/a.md", "```cpp\n// for ever\n```"
    yield "word", True, "tests/sim/a_test.cpp", "TEST(a, nobody_replies) {}"
    yield "word", False, "tests/sim/a_test.cpp", "TEST(a, no_node_replies) {}"
    yield "name", True, "docs/a.md", "```cpp\nconst auto told = f();\n```"
    yield "name", True, "sim/src/a.cpp", "void f(const application& of);"
    yield "name", False, "sim/src/a.cpp", "const auto offset = target.of;"
    yield "name", True, "tests/sim/a_test.cpp", "std::vector<int> seen;"
    yield "name", True, "bench/a.cpp", "for (auto& [key, what] : table) f(key);"
    yield "name", True, "sim/src/a.cpp", "struct s { void f(node_id who); };"
    yield "name", True, "sim/src/a.cpp", "class s { int asked_ = 0; };"
    yield "name", True, "sim/src/a.cpp", "struct s { node_id who; };"
    yield "name", False, "sim/include/a.hpp", guard + "struct s { node_id who; };"
    yield "name", False, "sim/src/a.cpp", "struct s { node_id who; };\nPARTITA_MESSAGE(s, who)"
    yield "name", True, "sim/src/a.cpp", "std::vector<std::set<int>>\n    seen;"
    yield "name", False, "sim/src/a.cpp", "const char* what() const; bool b = a > at(1);"
    yield "name", False, "sim/src/a.cpp", "struct s { int f() { return who; } };"
    yield "tab", True, "sim/src/a.cpp", "\tint x;"
    yield "blanks", True, "sim/src/a.cpp", "int x; "
    yield "unfinished", True, "sim/src/a.cpp", "// TO" + "DO: later"
    yield "guard", True, "sim/include/a.hpp", "int x;"
    yield "guard", False, "sim/include/a.hpp", guard + "int x;"
    yield "file", True, "sim/src/a.cpp", "int x;\n" * (FILE_LINES_MAX + 1)
    for head in ("int f()", "int a::f(int x) const noexcept", "a::a(int x) : x_(x), y_{x}",
                 "auto f() -> std::vector<int>"):
        for filling, long in ((FUNCTION_LINES_MAX - 2, False), (FUNCTION_LINES_MAX, True)):
            body = "namespace p {\n" + head + " {\n" + "    if (x) { y(); }\n" * filling + "}\n}\n"
            yield f"function {head}", long, "sim/src/a.cpp", body
    members = "struct s {\n" + "    int f() { return 1; }\n" * FUNCTION_LINES_MAX + "};\n"
    yield "long type", False, "sim/src/a.cpp", members


def check_self():
    count, failed = 0, 0
    for what, expected, path, text in self_cases():
        count += 1
        found = [message for _, message in findings_of(path, text)]
        if bool(found) != expected:
            failed += 1
            print(f"{what}: {'missed' if expected else 'wrongly found'} in {path}: {text[:80]!r}")
            print(f"  {found}")
    print(f"{count} cases, {failed} failed")
    return 1 if failed else 0


def main(arguments):
    if len(arguments) != 1:
        print(__doc__.split("\n\n")[1])
        return 2
    return check_self() if arguments[0] == "--self" else check_tree(Path(arguments[0]))


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
