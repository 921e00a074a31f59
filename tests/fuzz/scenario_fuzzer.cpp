// Parsing any bytes as a scenario returns a scenario or a one-line error. A parsed scenario has its
// schedule in schedule_text. After a rewrite from a trial it has the same schedule and meets its
// expectations, and a second rewrite changes nothing.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <string_view>

#include <partita/trials/scenario.hpp>

namespace {

using namespace partita;

void require(bool holds, const char* problem, const std::string& detail) {
    if (holds) return;
    std::fprintf(stderr, "scenario_fuzzer: %s:\n%s\n", problem, detail.c_str());
    std::abort();
}

bool is_line(std::string_view text) {
    return !text.empty() && std::none_of(text.begin(), text.end(), [](unsigned char character) {
        return character < ' ' || character == 0x7f;
    });
}

/// What some trial of the schedule might have shown.
outcome outcome_of(const schedule& content, std::size_t number) {
    outcome result;
    result.steps_taken = content.steps.size() - number % (content.steps.size() + 1);
    for (std::size_t index = 0; index < content.deviations.size(); ++index) {
        result.met.push_back((number + index) % 2 == 0);
    }
    for (std::size_t index = 0; index < content.steps.size(); index += 2) {
        operation& entry = result.history.emplace_back();
        entry.step = index;
        entry.shown = "OK, 1";
    }
    if (number % 3 == 0) {
        result.verdict = verdict::violated;
        result.violation = violation{"agreement", "two values", "n1 has 1, but n2 has 2"};
    } else if (number % 3 == 1) {
        result.verdict = verdict::inconclusive;
    }
    return result;
}

void check(const scenario& read, std::size_t number) {
    const outcome result = outcome_of(read.schedule, number);
    (void)mismatch(read, result);
    const std::string text = rewritten(read, result);
    const auto again = parse_scenario(text, "s");
    require(again.has_value(), "cannot be read once it is rewritten", text);
    require(again->schedule == read.schedule, "has another schedule once it is rewritten", text);
    const auto wrong = mismatch(*again, result);
    require(!wrong, "not as expected once it is rewritten", text + (wrong ? wrong->message : ""));
    require(rewritten(*again, result) == text, "another rewrite changes it", text);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
    const std::string_view text(reinterpret_cast<const char*>(bytes), size);
    const auto read = parse_scenario(text, "s", {.bytes_max = 1 << 16});
    if (!read) {
        const std::string& message = read.error().message;
        require(message.starts_with("s:") && is_line(message), "an error that is no line", message);
        return 0;
    }
    const auto content = parse_schedule(schedule_text(text), "s");
    require(content && *content == read->schedule, "schedule_text is another", std::string(text));
    check(*read, size);
    return 0;
}
