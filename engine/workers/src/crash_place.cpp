#include <partita/workers/crash_place.hpp>

#include <dlfcn.h>
#include <elf.h>
#include <execinfo.h>
#include <signal.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <map>
#include <memory>
#include <vector>

#include <partita/text/number.hpp>
#include <partita/text/own_program.hpp>
#include <partita/text/quote.hpp>
#include <partita/workers/worker.hpp>

namespace partita::engine {
namespace {

constexpr int fatal_signals[] = {SIGSEGV, SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGTRAP};
/// The frames of the handler and the signal trampoline.
constexpr int handler_frames = 2;

crash_place* recorded_place = nullptr;
volatile sig_atomic_t first_signal = 0;

void record_backtrace(int number) {
    // An unreadable stack re-enters this handler. Exit with the first signal.
    if (first_signal == 0) {
        end_if_short_of_memory();
        first_signal = number;
        recorded_place->count = ::backtrace(recorded_place->frames, crash_place::frames_max);
    }
    ::signal(first_signal, SIG_DFL);
    ::raise(first_signal);
}

/// Returns the offset of an address in this executable, or 0 if it is outside.
std::uintptr_t offset_in_program(void* address) {
    Dl_info found{};
    Dl_info own{};
    const bool has_info = ::dladdr(address, &found) != 0 &&
                          ::dladdr(reinterpret_cast<void*>(&record_backtrace), &own) != 0;
    if (!has_info || found.dli_fbase != own.dli_fbase) return 0;
    const auto value = reinterpret_cast<std::uintptr_t>(address);
    const bool is_relocated = static_cast<const Elf64_Ehdr*>(found.dli_fbase)->e_type == ET_DYN;
    return is_relocated ? value - reinterpret_cast<std::uintptr_t>(found.dli_fbase) : value;
}

std::string first_known_line(const std::vector<std::uintptr_t>& offsets) {
    const std::filesystem::path program = find_own_program().name;
    std::string command =
        shell_line({"addr2line", "--inlines", "--exe", program.string()}) + " 2>/dev/null";
    for (const std::uintptr_t each : offsets) command += " " + to_hex(each);
    const std::unique_ptr<FILE, int (*)(FILE*)> lines(::popen(command.c_str(), "r"), &::pclose);
    char line[4'096];
    std::string found;
    while (lines != nullptr && std::fgets(line, sizeof line, lines.get()) != nullptr) {
        std::string place(line);
        place.resize(std::min(place.size(), place.find_first_of(" \n")));
        const bool is_known = !place.starts_with("?") && !place.ends_with("?") &&
                              !place.ends_with(":0") && !place.starts_with("/usr/") &&
                              place.find("/partita/runtime/") == std::string::npos;
        if (is_known && found.empty()) found = std::filesystem::path(place).filename().string();
    }
    return found;
}

}  // namespace

void take_down_crash(crash_place& place) {
    static char stack[1 << 16];  // the crash may be a stack overflow
    const stack_t other{stack, 0, sizeof stack};
    ::sigaltstack(&other, nullptr);
    recorded_place = &place;
    (void)::backtrace(place.frames, 1);  // loads the unwinder in advance
    struct sigaction action {};
    action.sa_handler = &record_backtrace;
    action.sa_flags = SA_ONSTACK | SA_NODEFER;
    for (const int each : fatal_signals) ::sigaction(each, &action, nullptr);
}

std::string source_line(const crash_place& crash) {
    std::vector<std::uintptr_t> offsets;
    const int count = std::min<int>(crash.count, crash_place::frames_max);
    for (int index = handler_frames; index < count; ++index) {
        const std::uintptr_t offset = offset_in_program(crash.frames[index]);
        // A return address follows its call, so look up the preceding byte.
        if (offset != 0) offsets.push_back(index == handler_frames ? offset : offset - 1);
    }
    if (offsets.empty()) return {};
    static std::map<std::vector<std::uintptr_t>, std::string> cache;
    const auto [place, fresh] = cache.try_emplace(offsets);
    if (fresh) place->second = first_known_line(offsets);
    return place->second;
}

}  // namespace partita::engine
