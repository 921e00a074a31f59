#include "gaps.hpp"

#include <sys/ioctl.h>
#include <sys/socket.h>

#include <algorithm>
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
constexpr int option_bits = 32;  // see option_key()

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

// ---- what Linux 5.10 knows ----
// Linux gives each new call and option a number that was free, so these ranges never change.

struct number_range {
    long first = 0;
    long last = 0;
};

bool is_in_any(long number, std::initializer_list<number_range> ranges) {
    return std::ranges::any_of(
        ranges, [&](const number_range& it) { return it.first <= number && number <= it.last; });
}

/// Only the requests of the files that a machine has count. Others fail with ENOTTY on Linux too.
bool is_known_request(long request) {
    const long number = _IOC_NR(request);
    switch (_IOC_TYPE(request)) {
        case 0:    // FIBMAP and FIGETBSZ
        case 'I':  // inotify
        case 'v':  // the version of a file
            return number <= 2;
        case 'R':  // random devices
            return number <= 7;
        case 'T':  // terminals, any descriptor, and timerfd
            return number <= 0x60;
        case 'X':  // file systems, up to EXT4_IOC_SHUTDOWN
            return number <= 125;
        case 'f':  // ext4 and fs-verity; /proc has since used 16 and 17 with both directions
            return is_in_any(number, {{1, 15}, {18, 42}, {133, 134}}) ||
                   (number <= 17 && _IOC_DIR(request) != (_IOC_READ | _IOC_WRITE));
        case 0x89:  // sockets
        case 0x8b:  // wireless interfaces
            return true;
        case 0xb7:  // namespaces
            return number <= 4;
        default:
            return false;
    }
}

bool is_known_option(long level, long option) {
    switch (level) {
        case SOL_SOCKET:  // up to SO_DETACH_REUSEPORT_BPF
            return is_in_any(option, {{1, 68}});
        case 0:  // IP, up to IP_UNICAST_IF; then netfilter, multicast routing and IPVS
            return is_in_any(option, {{1, 26}, {32, 50}, {64, 1167}});
        case 6:  // TCP, up to TCP_TX_DELAY
            return is_in_any(option, {{1, 37}});
        case 17:  // UDP, up to UDP_GRO
            return is_in_any(option, {{1, 11}, {100, 104}});
        case 41:  // IPv6, up to IPV6_FREEBIND; then netfilter and multicast routing
            return is_in_any(option, {{1, 78}, {80, 80}, {200, 212}});
        case 270:  // netlink, up to NETLINK_GET_STRICT_CHK
            return is_in_any(option, {{1, 12}});
        default:  // up to SOL_XDP
            return level <= 283;
    }
}

/// Otherwise a refusal is what the release that `uname` reports would answer, and so is no gap.
bool is_known_to_linux(row_family family, long key) {
    switch (family) {
        case row_family::ioctl:
            return is_known_request(key);
        case row_family::fcntl:  // up to F_SET_FILE_RW_HINT
            return is_in_any(key, {{0, 17}, {36, 38}, {1024, 1026}, {1030, 1038}});
        case row_family::prctl:  // up to PR_GET_IO_FLUSHER
            return is_in_any(key, {{1, 58}});
        case row_family::socket_option:
            return is_known_option(key >> option_bits, as<int>(key));
        case row_family::socket_family:  // up to AF_XDP
            return is_in_any(key, {{1, 44}});
        default:  // the calls of each processor; then the common ones, up to process_madvise
            return is_in_any(key, {{0, std::max(SYS_rseq, SYS_kexec_file_load)}, {424, 440}});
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
    if (is_known_to_linux(family, key)) {
        report_gap(name_of_unknown(family, key), "Partita does not know it", {});
    } else {
        report_harmless(name_of_unknown(family, key), "Linux 5.10 does not know it");
    }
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
