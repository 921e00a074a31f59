// `try_ext4 IMAGE DIRECTORY` compares generated programs on ext4 and in a crash test, as many as
// RC_PARAMS asks for. With a PROGRAM as a third word, it prints the states of that one instead.
// tools/try_ext4 starts it.

#include <rapidcheck.h>

#include <fstream>
#include <iostream>
#include <iterator>

#include "real_ext4.hpp"

namespace partita::test {

void showValue(const file_program& program, std::ostream& output) {  // NOLINT: RapidCheck's name
    output << to_text(program);
}

namespace {

/// Few paths and places, so that calls meet. Most places are near the end of a block.
rc::Gen<file_call> any_call() {
    std::vector<const call_form*> forms;
    for (const call_form& each : call_forms())
        forms.insert(forms.end(), static_cast<std::size_t>(each.weight), &each);
    const auto path = rc::gen::element<std::string>("a", "a", "a", "b", "b", "c", "c", "d/e");
    const auto any_path =
        rc::gen::weightedOneOf<std::string>({{15, path}, {1, rc::gen::just<std::string>("d")}});
    return rc::gen::apply(
        [](const call_form* form, std::string first, std::string second, long offset, long length) {
            const bool may_be_empty = std::string_view(form->verb) == "truncate" && offset == 0;
            return file_call{.verb = form->verb,
                             .path = std::move(first),
                             .other = std::move(second),
                             .offset = offset,
                             .length = may_be_empty ? 0 : length};
        },
        rc::gen::elementOf(forms), any_path, any_path,
        rc::gen::element<long>(0, 0, 50, 4'000, 4'096, 4'900, 8'192, 9'000),
        rc::gen::element<long>(10, 10, 200, 700, 4'096, 4'500, 8'192));
}

rc::Gen<file_program> any_program() {
    constexpr int size = 12;  // RapidCheck draws up to this many calls
    constexpr std::size_t calls_max = 9;
    return rc::gen::map(rc::gen::resize(size, rc::gen::nonEmpty(rc::gen::container<file_program>(
                                                  rc::gen::resize(rc::kNominalSize, any_call())))),
                        [](file_program program) {
                            if (program.size() > calls_max) program.resize(calls_max);
                            return program;
                        });
}

std::string line_of(const crash_picture& state) {
    return "    " + std::to_string(state.ended_calls) + " " + state.files + "\n";
}

int compare_generated_programs(real_ext4& disk) {
    std::size_t programs = 0;
    std::size_t states = 0;
    std::size_t undecided = 0;
    const bool holds = rc::check("a crash test lists each state of ext4", [&] {
        const file_program program = *any_program();
        const real_run real = disk.run(program);
        const listing_check listed = look_for_states(program, real.states);
        RC_ASSERT(listed.errors == real.errors);
        if (!listed.lacks.empty() && !listed.is_complete) {
            ++undecided;
            RC_DISCARD("the listing has reached its bound");
        }
        std::string lacks;
        for (const crash_picture& each : listed.lacks) lacks += line_of(each);
        if (!lacks.empty()) RC_FAIL("not listed:\n" + to_text(program) + "\n" + lacks);
        ++programs;
        states += real.states.size();
    });
    std::cout << programs << " programs with " << states << " states of ext4; " << undecided
              << " further ones had too many states to list\n";
    return holds ? 0 : 1;
}

int print_states(real_ext4& disk, const file_program& program) {
    constexpr int runs = 10;
    std::set<crash_picture> states;
    for (int run = 0; run < runs; ++run) states.merge(disk.run(program).states);
    std::cout << to_text(program) << "\n";
    for (const crash_picture& each : states) std::cout << line_of(each);
    const std::set<crash_picture> lacks = look_for_states(program, states).lacks;
    if (!lacks.empty()) std::cout << "not listed:\n";
    for (const crash_picture& each : lacks) std::cout << line_of(each);
    return lacks.empty() ? 0 : 1;
}

}  // namespace
}  // namespace partita::test

int main(int count, char** arguments) try {
    using namespace partita::test;
    const std::vector<std::string> words(arguments, arguments + count);
    std::ifstream image(words.at(1), std::ios::binary);
    real_ext4 disk({std::istreambuf_iterator<char>(image), {}}, words.at(2));
    return words.size() > 3 ? print_states(disk, parse_program(words[3]))
                            : compare_generated_programs(disk);
} catch (const std::exception& error) {
    std::cerr << "try_ext4: " << error.what() << "\n";
    return 2;
}
