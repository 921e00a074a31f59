#include <entrances/suites/runners/rust_examples.hpp>

#include <algorithm>
#include <cctype>
#include <cstdlib>

#include <partita/text/files.hpp>

namespace partita::engine::suites {
namespace {

namespace fs = std::filesystem;

/// Takes the place of rustdoc. The keeper exits with 0, so rustdoc reports each example that should
/// panic as failed. Any other failure is one of the build. `--show-output` keeps it from merging
/// the examples into one program. Newer versions of cargo pass the keeper themselves.
constexpr const char* rustdoc_script = R"sh(#!/bin/sh
export RUSTC_BOOTSTRAP=1
tool=--runtool
"$PARTITA_RUSTDOC" -Zunstable-options --help | grep -q -e --test-runtool && tool=--test-runtool
last=
for each; do
    shift
    case "$last $each" in
    "--test-args --list") set -- "$@" --show-output ;;
    "--test-args --quiet") set -- "$@" " " ;;
    *) set -- "$@" "$each" ;;
    esac
    [ "$each" != $tool ] || has_tool=1
    last=$each
done
[ -n "$has_tool" ] || set -- "$@" $tool partita-keep
built=$(mktemp -d "$PARTITA_KEPT/../examples-XXXXXX")
"$PARTITA_RUSTDOC" "$@" -Zunstable-options --persist-doctests "$built" -Cstrip=debuginfo \
    >"$built/log" && exit
failed=$(grep -c '^test .* \.\.\. FAILED$' "$built/log")
[ "$failed" != 0 ] && [ "$failed" = "$(grep -c 'marked .should_panic' "$built/log")" ] && exit
grep '^error\|^test .* \.\.\. FAILED$' "$built/log" >&2
exit 1
)sh";

/// rustdoc builds `src/lib.rs - pay (line 12)` in the directory `src_lib_rs_12_0`.
bool is_directory_of_example(std::string directory, const std::string& name) {
    std::string prefix =
        name.substr(0, name.find(" - ")) + "_" + between(name, "(line ", ")").value_or("") + "_";
    // Versions differ in the characters that they replace.
    const auto is_sign = [](char it) { return std::isalnum(static_cast<unsigned char>(it)) == 0; };
    std::ranges::replace_if(prefix, is_sign, '_');
    std::ranges::replace_if(directory, is_sign, '_');
    return directory.starts_with(prefix);
}

}  // namespace

word_list rustdoc_variables() {
    const char* const own = std::getenv("RUSTDOC");
    const fs::path script = absolute(own_path("partita-rustdoc")).lexically_normal();
    put_own_file(script, rustdoc_script, true);
    return {"RUSTDOC=" + script.string(),
            std::string("PARTITA_RUSTDOC=") + (own != nullptr ? own : "rustdoc")};
}

std::optional<listed_test> rust_example_of(const kept_program& program) {
    const fs::path built = program.original.parent_path();
    if (!built.parent_path().filename().string().starts_with("examples-")) return std::nullopt;
    const std::string directory = project_path(program.directory);
    const fs::path folder = "bin" / fs::path(directory).relative_path();
    word_list own = program.variables;
    std::erase(own, "RUSTC_BOOTSTRAP=1");  // from the script above
    const word_list variables{put_variables(folder / "examples.variables", own)};
    listed_test test{
        .runner = "cargo", .name = built.filename(), .command = variables, .directory = directory};
    const fs::path file = own_path((folder / test.name).lexically_normal());
    put_own_file(file, read_file(program.copy, program_bytes_max), true);
    for (const std::string& line : lines_in(read_file(built.parent_path() / "log"))) {
        const std::optional<std::string> name = between(line, "test ", " ... ");
        if (!line.starts_with("test ") || !name ||
            !is_directory_of_example(built.filename(), *name))
            continue;
        test.name = *name;
        if (line.ends_with("FAILED")) {
            const std::string path = with_simulated_paths(absolute(file).lexically_normal());
            test.command = variables + word_list{"sh", "-c", R"(! "$0")", path};
            return test;
        }
        break;
    }
    test.command.push_back(file);
    return test;
}

}  // namespace partita::engine::suites
