#include "gaps.hpp"

#include <array>
#include <set>

#include "../base/heap.hpp"
#include "../host/link.hpp"
#include "../host/machine.hpp"
#include "scheduler.hpp"

namespace partita::guest {
namespace {

using protocol::support;
using protocol::table_row;

constexpr long call_numbers = 512;

struct row_index {
    row_index() {
        for (const protocol::table_section* const section : protocol::call_table) {
            for (const table_row& row : section->rows) {
                if (row.exists()) add(row);
            }
        }
    }
    void add(const table_row& row) {
        if (row.family == row_family::call) {
            GUEST_ASSERT(std::exchange(calls[as<std::size_t>(row.key)], &row) == nullptr);
        } else if (row.family != row_family::file) {
            GUEST_ASSERT(others.emplace(std::pair(row.family, row.key), &row).second);
        }
    }

    std::array<const table_row*, call_numbers> calls{};
    std::map<std::pair<row_family, long>, const table_row*> others;
    std::set<std::string_view> used;
    std::set<std::string> reported;
};
constinit shared_state<row_index> rows;

void report_gap(std::string_view subject, std::string_view explanation, protocol::gap record) {
    if (record.is_harmless != 0 && record.is_withheld == 0 && !machine().reports_limits) return;
    std::string data = current_thread() == nullptr ? "" : this_process().name;
    data.append(1, '\0').append(subject).append(1, '\0').append(explanation).append(1, '\0');
    if (rows->reported.insert(data).second) send(record, data);
}

std::string name_of_unknown(row_family family, long key) {
    constexpr int option_bits = 32;
    switch (family) {
        case row_family::ioctl:
            return "ioctl " + std::to_string(key);
        case row_family::fcntl:
            return "fcntl " + std::to_string(key);
        case row_family::prctl:
            return "prctl " + std::to_string(key);
        case row_family::socket_option:
            return "socket option " + std::to_string(as<int>(key)) + " of level " +
                   std::to_string(key >> option_bits);
        case row_family::socket_family:
            return "socket family " + std::to_string(key);
        default:
            return "system call " + std::to_string(key);
    }
}

}  // namespace

const table_row* find_row(row_family family, long key) {
    if (family == row_family::call)
        return key >= 0 && key < call_numbers ? rows->calls[as<std::size_t>(key)] : nullptr;
    const auto it = rows->others.find({family, key});
    return it == rows->others.end() ? nullptr : it->second;
}

long enter_row(const table_row& row) {
    if (machine().traces_calls && rows->used.insert(row.name).second)
        send(protocol::row_used{}, row.name);
    if (row.level == support::ignored) report_gap(row.name, row.note, {.is_harmless = 1});
    if (row.level != support::refused) return 0;
    report_gap(row.name, row.note, {.is_harmless = row.is_optional});
    return -row.error;
}

long enter_row(row_family family, long key, long unknown_error) {
    if (const table_row* const row = find_row(family, key)) return enter_row(*row);
    report_gap(name_of_unknown(family, key), "Partita does not know it", {});
    return unknown_error;
}

long missing(row_family family, long key, std::string_view part, long result) {
    const table_row* const row = find_row(family, key);
    report_gap(row != nullptr ? std::string(row->name) : name_of_unknown(family, key),
               std::string(part) + " is not simulated", {});
    return result;
}

long missing(std::string_view part, long result) {
    return missing(row_family::call, this_thread().call.number, part, result);
}

long withhold_call(std::string_view reason, long error) {
    report_gap(find_row(row_family::call, this_thread().call.number)->name, reason,
               {.is_harmless = 1, .is_withheld = 1});
    return error;
}

void report_harmless(std::string_view subject, std::string_view explanation) {
    report_gap(subject, explanation, {.is_harmless = 1});
}

}  // namespace partita::guest
