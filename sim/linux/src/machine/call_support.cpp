#include <partita/processes/call_support.hpp>

#include <cstring>
#include <map>

#include "../../protocol/call_table.hpp"
#include "guest_process.hpp"

namespace partita {
namespace {

void for_each_row(const auto& visit) {
    for (const protocol::table_section* const section : protocol::call_table) {
        for (const protocol::table_row& row : section->rows) {
            if (row.exists()) visit(section->title, row);
        }
    }
}

}  // namespace

std::vector<call_support> supported_calls() {
    using protocol::support;
    constexpr std::array<std::string_view, 4> levels{"complete", "partial", "ignored", "refused"};
    std::vector<call_support> all;
    for_each_row([&](std::string_view subject, const protocol::table_row& row) {
        all.push_back({.subject = subject,
                       .name = row.name,
                       .level = levels.at(static_cast<std::size_t>(row.level)),
                       .note = row.note,
                       .error = row.error == 0 ? "" : strerrorname_np(row.error),
                       .is_harmless = row.level == support::complete ||
                                      row.level == support::ignored || row.is_optional});
    });
    return all;
}

std::string trap_signal_name() { return std::string("SIG") + sigabbrev_np(processor::trap_signal); }

std::string_view processor_name() { return processor::name; }

bool has_single_steps() { return processor::has_single_steps; }

std::string detail::system_call_name(long number) {
    static const auto names = [] {
        std::map<long, std::string_view> all;
        for_each_row([&](std::string_view, const protocol::table_row& row) {
            if (row.family == protocol::row_family::call) all[row.key] = row.name;
        });
        return all;
    }();
    const auto it = names.find(number);
    return it == names.end() ? "system call " + std::to_string(number) : std::string(it->second);
}

}  // namespace partita
