// The calls that describe the machine and a process's use of it, and prctl.

#include <sys/prctl.h>
#include <sys/random.h>
#include <sys/sysinfo.h>
#include <sys/times.h>
#include <sys/utsname.h>

#include "../host/machine.hpp"
#include "../tasks/gaps.hpp"
#include "../tasks/scheduler.hpp"
#include "capability_calls.hpp"
#include "dispatch.hpp"

namespace partita::guest {
namespace {

constexpr long kibibyte = 1024;

long read_random(user<char> target, std::size_t size, unsigned flags) {
    if (has(flags, ~(GRND_NONBLOCK | GRND_RANDOM | GRND_INSECURE))) return -EINVAL;
    // Every program of glibc takes such a word for its allocator, where it has no effect.
    if (size != sizeof(long) || flags != GRND_NONBLOCK) machine().uses_chance = true;
    io_buffer buffer = TRY(io_buffer::of_user(target, size));
    for (std::array<char, page_bytes> bytes; buffer.remaining() != 0;) {
        const std::size_t count = std::min(bytes.size(), buffer.remaining());
        fill_random(std::span(bytes).first(count));
        TRY(buffer.fill({bytes.data(), count}));
    }
    return as<long>(buffer.position());
}

long describe_system(user<utsname> target) {
    utsname system{"Linux", "", "", "", "", "(none)"};
    processor::linux_name.copy(system.machine, sizeof system.machine - 1);
    machine().host_name.copy(system.nodename, sizeof system.nodename - 1);
    kernel_release.copy(system.release, sizeof system.release - 1);
    kernel_version.copy(system.version, sizeof system.version - 1);
    return target.write(system);
}

long describe_memory(user<struct sysinfo> target) {
    struct sysinfo memory {};
    memory.uptime = now() / second;
    memory.totalram = memory_bytes;
    memory.freeram = free_memory_bytes;
    memory.procs = as<unsigned short>(thread_count());
    memory.mem_unit = 1;
    return target.write(memory);
}

long describe_usage(int subject, user<rusage> target) {
    if (subject != RUSAGE_SELF && subject != RUSAGE_CHILDREN && subject != RUSAGE_THREAD)
        return -EINVAL;
    count_clock_read();
    const thread& self = this_thread();
    rusage usage{};
    usage.ru_utime = to_timeval(subject == RUSAGE_SELF     ? self.owner->processor_time
                                : subject == RUSAGE_THREAD ? self.processor_time
                                                           : self.owner->children_time);
    usage.ru_maxrss = resident_bytes / kibibyte;
    return target.write(usage);
}

long describe_times(user<tms> target) {
    count_clock_read();
    const process& self = this_process();
    TRY(target.write_if_set(
        {self.processor_time / clock_tick, 0, self.children_time / clock_tick, 0}));
    return now() / clock_tick;
}

long set_thread_name(user<char> source) {
    constexpr std::size_t name_bytes_max = 15;
    std::string name;
    while (name.size() < name_bytes_max && TRY((source + name.size()).read()) != '\0')
        name += TRY((source + name.size()).read());
    this_thread().name = name;
    return 0;
}

/// The options that are stored and read back, and have no other effect.
long control_setting(int option, long value) {
    constexpr long usual_timer_slack = 50 * microsecond;
    std::map<int, long>& settings = this_process().settings;
    switch (option) {
        case PR_GET_TIMERSLACK:
            return settings[PR_SET_TIMERSLACK] != 0 ? settings[PR_SET_TIMERSLACK]
                                                    : usual_timer_slack;
        case PR_GET_THP_DISABLE:
            return settings[PR_SET_THP_DISABLE];
        default:
            settings[option] = value;
            return 0;
    }
}

long control_process(int option, long value, unsigned long third, unsigned long fourth,
                     unsigned long fifth) {
    TRY(enter_row(row_family::prctl, option, -EINVAL));
    process& self = this_process();
    switch (option) {
        case PR_SET_NAME:
            return set_thread_name({value});
        case PR_GET_NAME: {
            std::array<char, 16> name{};
            this_thread().name.copy(name.data(), name.size() - 1);
            return user<decltype(name)>{value}.write(name);
        }
        case PR_SET_PDEATHSIG:
            if (value < 0 || value > signal_max) return -EINVAL;
            self.parent_death_signal = as<int>(value);
            return 0;
        case PR_GET_PDEATHSIG:
            return user<int>{value}.write(self.parent_death_signal);
        case PR_SET_CHILD_SUBREAPER:
            self.is_subreaper = value != 0;
            return 0;
        case PR_GET_CHILD_SUBREAPER:
            return user<int>{value}.write(self.is_subreaper);
        case PR_SET_DUMPABLE:
            if (value != 0 && value != 1) return -EINVAL;
            self.is_dumpable = value != 0;
            return 0;
        case PR_GET_DUMPABLE:
            return self.is_dumpable;
        case PR_SET_NO_NEW_PRIVS:
            if (value != 1 || (third | fourth | fifth) != 0) return -EINVAL;
            self.has_no_new_privileges = true;
            return 0;
        case PR_GET_NO_NEW_PRIVS:
            if (value != 0 || (third | fourth | fifth) != 0) return -EINVAL;
            return self.has_no_new_privileges;
        case PR_SET_THP_DISABLE:
        case PR_GET_THP_DISABLE:
            if ((third | fourth | fifth) != 0 || (option == PR_GET_THP_DISABLE && value != 0))
                return -EINVAL;
            return control_setting(option, value);
        case PR_CAP_AMBIENT:
        case PR_CAPBSET_READ:
        case PR_CAPBSET_DROP:
        case PR_GET_SECUREBITS:
        case PR_SET_SECUREBITS:
        case PR_GET_KEEPCAPS:
        case PR_SET_KEEPCAPS:
            return control_capabilities(option, {as<unsigned long>(value), third, fourth, fifth});
        default:
            return control_setting(option, value);
    }
}

}  // namespace

void add_machine_calls() {
    on(SYS_getrandom, read_random);
    on(SYS_uname, describe_system);
    on(SYS_sysinfo, describe_memory);
    on(SYS_getrusage, describe_usage);
    on(SYS_times, describe_times);
    on(SYS_prctl, control_process);
    on(SYS_personality, [](unsigned persona) -> long {
        constexpr unsigned query = ~0U;
        // Addresses are never random, so the flag that sanitizers ask for is only read back.
        constexpr unsigned without_random_addresses = 0x40000;
        if (persona == query) return this_process().persona;
        if (has(persona, ~without_random_addresses)) return missing("another personality", -EINVAL);
        return std::exchange(this_process().persona, persona);
    });
}

}  // namespace partita::guest
