// Parsing any bytes as an external history returns valid operations or a one-line error, and a
// checker judges or rejects the result. The first byte selects the format, whether values are
// keyed, and the checker.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

#include <partita/checkers/check.hpp>
#include <partita/checkers/history_codec.hpp>

namespace {

using namespace partita;

void require(bool holds) {
    if (!holds) std::abort();
}

bool is_line(std::string_view text) {
    return !text.empty() && std::none_of(text.begin(), text.end(),
                                         [](unsigned char character) { return character < ' '; });
}

history_options options_of(unsigned flags) {
    history_options options;
    options.form = flags % 2 == 0 ? history_form::json_lines : history_form::edn;
    options.keyed_values = flags / 2 % 2 != 0;
    options.bounds = {1 << 16, 1 << 12, 8};
    return options;
}

/// Invocations in order.
void check_history(const client_history& history) {
    std::uint64_t before = 0;
    for (const client_operation& each : history) {
        require(each.invoked >= before && each.responded > each.invoked && each.line > 0);
        require(each.outcome != response_kind::unknown ||
                each.responded == client_operation::never);
        before = each.invoked;
        require(!to_text(each).empty());
    }
}

void judge(const client_history& history, const history_checker& checker) {
    const auto found = checker.check(history, {.steps_max = 10'000, .memory_bytes_max = 1 << 26});
    if (!found) return require(!found.error().message.empty());
    for (const auto* indices : {&found->evidence, &found->witness}) {
        for (const std::size_t index : *indices) require(index < history.size());
    }
    require(found->verdict == verdict::holds ||
            !(found->kind.empty() || found->explanation.empty()));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
    if (size == 0) return 0;
    const std::string_view text(reinterpret_cast<const char*>(bytes) + 1, size - 1);
    history_options options = options_of(bytes[0]);
    if (form_of(text) == history_form::log) options.form = history_form::log;
    const auto read = parse_history(text, "s", options);
    if (!read) {
        require(read.error().message.starts_with("s:") && is_line(read.error().message));
        return 0;
    }
    check_history(*read);
    const auto& checkers = history_checkers();
    const std::size_t chosen = bytes[0] / 4;
    if (chosen < checkers.size()) judge(*read, checkers[chosen]);
    return 0;
}
