#include <guest/sites/breakpoints.hpp>

#include <algorithm>
#include <map>
#include <optional>

#include <guest/base/heap.hpp>
#include <guest/host/link.hpp>
#include <guest/host/machine.hpp>
#include <guest/memory/address_space.hpp>
#include <guest/sites/coverage.hpp>
#include <guest/sites/loops.hpp>
#include <guest/sites/visits.hpp>
#include <guest/tasks/scheduler.hpp>
#include "copied_code.hpp"

#include "trap_flag.hpp"

namespace partita::guest {

struct watched_point : protocol::code_point {
    std::uint16_t visits_left = 0;  ///< of the survey
    bool is_resting = false;        ///< see spin_outcome::rests
    bool is_muted = false;          ///< see mute_if_futile()
    bool was_planted = false;       ///< in a file, by any process
};

/// The points of one file, or those of all generated code.
class watched_code {
   public:
    [[nodiscard]] auto first_from(long offset) {
        return std::ranges::lower_bound(points, offset, {}, &watched_point::offset);
    }

    std::uint32_t number = 0;  ///< 0: the simulator has not described it yet
    std::vector<watched_point> points;
    unsigned renewed_for = 0;  ///< the last thread when the survey's visits were renewed
};

namespace {

constexpr std::uint8_t lock_prefix = 0xf0;

struct breakpoint_state {
    std::map<std::pair<std::string, long>, watched_code> files;  ///< by path and size
    watched_code generated;
    std::vector<watched_point> received;
    std::vector<watched_point*> resting;  ///< or muted
    long futile_visits = 0;               ///< since the last trap
    bool has_generated_loops = false;
    /// The results of first_byte_of_original(). A runtime fills whole pages with one template.
    std::map<code_window, std::uint8_t> copied_bytes;
};
constinit shared_state<breakpoint_state> breakpoints;

/// The step over a breakpoint. The next signal of this real process ends it.
struct step_state {
    long address = 0;  ///< 0: there is no step
    bool replants = false;
    bool schedules = false;  ///< signals have been held back for it
};
constinit step_state stepping;
constinit bool is_tracing = false;  ///< the step is one of trace_turn()
constinit long pending_stall = 0;

// ---- the program's code ----

/// Returns 0 if the address cannot be read.
std::uint32_t word_at(long address) {
    std::uint32_t word = 0;
    return copy_from_user(&word, address, sizeof word) == 0 ? word : 0;
}

/// Whether these are the first bytes of `lock cmpxchg` or `lock xadd`. Generated code has no table
/// of functions from which a decoder could start, but no other code is likely to contain these.
bool is_atomic_update(std::uint32_t word) {
    constexpr std::uint32_t rex_prefixes = 0x40;
    if ((word & 0xff) != lock_prefix) return false;
    word >>= (word >> 8 & 0xf0) == rex_prefixes ? 16 : 8;
    return (word & 0xffff) == 0xb10f || (word & 0xffff) == 0xc10f;
}

std::uint32_t with_first_byte(std::uint32_t word, std::uint8_t byte) {
    return (word & ~0xffU) | byte;
}

// ---- planting ----

bool is_surveyed(const watched_point& point) {
    return point.visits_left > 0 && has_survey_visits();
}

bool is_loop_site(const watched_point& point) {
    return point.loop_level != 0 && !point.is_resting &&
           point.loop != protocol::loop_kind::unpaused;
}

bool is_wanted(const watched_point& point) {
    if (is_loop_site(point)) return true;
    return watching().has_threads && !point.is_muted &&
           (is_surveyed(point) || has_choices(point.place));
}

void describe(watched_code& code, const std::string& path, long file_bytes) {
    if (code.number != 0) return;
    send(protocol::describe_code{file_bytes}, real_path(path));
    code.number = as<std::uint32_t>(exchange_records_unnoticed());
    code.points = std::exchange(breakpoints->received, {});
    code.renewed_for = watching().last_thread;
}

/// A lock is often taken many times before the threads that race for it exist.
void renew_survey(watched_code& code) {
    if (std::exchange(code.renewed_for, watching().last_thread) == watching().last_thread) return;
    for (watched_point& each : code.points) {
        if (each.is_per_thread != 0) each.visits_left = each.survey_visits;
    }
}

void plant_in_file(long start, const mapping& range) {
    const mapping_source& source = *range.source;
    if (source.code == nullptr) source.code = &breakpoints->files[{source.name, source.file_bytes}];
    watched_code& code = *source.code;
    describe(code, source.name, source.file_bytes);
    renew_survey(code);
    for (auto it = code.first_from(range.offset); it != code.points.end(); ++it) {
        const long address = start + it->offset - range.offset;
        if (address >= range.end) break;
        if (!is_wanted(*it) || byte_at(address) != it->first_byte) continue;
        write_code(address, breakpoint_byte);
        it->was_planted = true;
    }
}

watched_point* generated_point(long offset, std::uint32_t word) {
    watched_code& code = breakpoints->generated;
    for (auto it = code.first_from(offset); it != code.points.end() && it->offset == offset; ++it) {
        if (as<std::uint32_t>(it->displacement) == with_first_byte(word, it->first_byte))
            return &*it;
    }
    return nullptr;
}

void add_generated_point(long offset, std::uint32_t word) {
    constexpr std::uint16_t survey_visits = 256;
    watched_point* point = generated_point(offset, word);
    if (point == nullptr) {
        watched_code& code = breakpoints->generated;
        point = &*code.points.insert(code.first_from(offset), watched_point{});
        point->offset = as<std::uint32_t>(offset);
        point->displacement = as<std::int32_t>(word);
        point->first_byte = lock_prefix;
    }
    if (point->survey_visits != 0) return;
    point->survey_visits = point->visits_left = survey_visits;
    point->is_per_thread = watching().mode.asks == 0;
}

/// Code is generated from the start of a range, so a long run of zeros ends the search.
void survey_generated(long start, long end) {
    constexpr int empty_pages_max = 64;
    constexpr long bytes_max = 16 << 20;
    std::array<std::uint8_t, page_bytes> page{};
    int empty_pages = 0;
    for (long offset = 0; offset < std::min(end - start, bytes_max); offset += page_bytes) {
        if (copy_from_user(page.data(), start + offset, page.size()) != 0) return;
        bool is_empty = true;
        for (std::size_t index = 0; index < page.size(); ++index) {
            is_empty = is_empty && page[index] == 0;
            if (page[index] != lock_prefix) continue;
            const std::uint32_t word = word_at(start + offset + as<long>(index));
            if (is_atomic_update(word)) add_generated_point(offset + as<long>(index), word);
        }
        empty_pages = is_empty ? empty_pages + 1 : 0;
        if (empty_pages == empty_pages_max) return;
    }
}

void plant_in_generated(long start, long end, bool loops_only) {
    watched_code& code = breakpoints->generated;
    describe(code, "", 0);
    if (!loops_only && watching().mode.surveys_generated != 0 && watching().has_threads &&
        has_survey_visits()) {
        survey_generated(start, end);
        renew_survey(code);
    }
    for (const watched_point& each : code.points) {
        if (each.loop_level != 0) breakpoints->has_generated_loops = true;
        const long address = start + each.offset;
        if ((each.loop_level != 0 || !loops_only) && address < end && is_wanted(each) &&
            word_at(address) == as<std::uint32_t>(each.displacement))
            write_code(address, breakpoint_byte);
    }
}

// ---- visits ----

struct located_point {
    watched_point* point = nullptr;
    const watched_code* code = nullptr;
};

located_point point_at(long address) {
    const address_space& memory = *this_process().memory;
    const auto it = memory.find(address);
    if (it == memory.ranges().end()) return {};
    const auto& [start, range] = *it;
    if (!range.source)
        return {generated_point(address - start, word_at(address)), &breakpoints->generated};
    watched_code* const code = range.source->code;
    if (code == nullptr) return {};
    const long offset = address - start + range.offset;
    const auto match = code->first_from(offset);
    return {match != code->points.end() && match->offset == offset ? &*match : nullptr, code};
}

/// The byte that a breakpoint at this address hides, if its code is a copy from a mapped file.
std::optional<std::uint8_t> first_byte_of_original(long address) {
    const code_window copy = window_around(address);
    if (const auto it = breakpoints->copied_bytes.find(copy); it != breakpoints->copied_bytes.end())
        return it->second;
    origin_search search(copy);
    for (const auto& [start, range] : this_process().memory->ranges()) {
        if (!has(range.protection, PROT_EXEC) || !range.source || range.source->code == nullptr)
            continue;
        watched_code& code = *range.source->code;
        for (auto it = code.first_from(range.offset); it != code.points.end(); ++it) {
            const long original = start + it->offset - range.offset;
            if (original >= range.end) break;
            if (it->was_planted) search.consider(original, it->first_byte);
        }
    }
    const std::optional<std::uint8_t> byte = search.first_byte();
    constexpr std::size_t windows_max = 4'096;
    if (breakpoints->copied_bytes.size() == windows_max) breakpoints->copied_bytes.clear();
    if (byte) breakpoints->copied_bytes.emplace(copy, *byte);
    return byte;
}

/// A runtime may have copied code that had a breakpoint: generated code, or a template in its own
/// file. Returns false if the breakpoint remains, as one of the program's own does.
bool repair_copied_breakpoint(long address) {
    if (byte_at(address) != breakpoint_byte) return false;
    const bool is_generated = !breakpoints->generated.points.empty() &&
                              is_atomic_update(with_first_byte(word_at(address), lock_prefix));
    const std::optional<std::uint8_t> byte =
        is_generated ? std::optional(lock_prefix) : first_byte_of_original(address);
    if (byte) write_code(address, *byte);
    return byte_at(address) != breakpoint_byte;
}

bool is_pinned(const thread& each) { return (each.affinity & (each.affinity - 1)) == 0; }

/// Threads that are pinned to one processor use it to exclude each other.
bool may_run_in_parallel(const thread& self) {
    if (machine().processors == 1) return false;
    return !is_pinned(self) || std::ranges::any_of(self.owner->threads, [&](const thread* it) {
        return is_pinned(*it) && it->affinity != self.affinity;
    });
}

/// With several processors, another one can write between the read and the write of `add [x], 1`.
void read_operand(thread& self, const watched_point& point, const greg_t* registers) {
    if (point.operand_bytes == 0 || !may_run_in_parallel(self)) return;
    breakpoint_stop& stop = self.stop;
    long address = point.displacement;
    if (point.base != protocol::no_register) address += registers[point.base];
    if (point.index != protocol::no_register) address += registers[point.index] * point.scale;
    if (copy_from_user(&stop.value, address, point.operand_bytes) != 0) return;
    stop.operand = address;
    stop.bytes = point.operand_bytes;
}

void step_over(long address, const watched_point& point, greg_t* registers, bool schedules) {
    write_code(address, point.first_byte);
    if (!is_wanted(point) && !schedules) return;
    stepping = {address, is_wanted(point), schedules};
    registers[REG_EFL] |= trap_flag;
}

void step_if_traced(thread& self, greg_t* registers, bool has_stepped) {
    is_tracing = trace_turn(self, registers[REG_RIP], has_stepped);
    if (is_tracing) registers[REG_EFL] |= trap_flag;
}

long count_point_visit(thread& self, watched_point& point, const watched_code& code) {
    if (!watching().is_active || !watching().has_threads) return 0;
    const bool is_in_survey = is_surveyed(point);
    if (is_in_survey) --point.visits_left;
    const bool is_generated = &code == &breakpoints->generated;
    return visit(self,
                 {.code = code.number,
                  .point = point.offset,
                  .first_bytes = is_generated ? as<std::uint32_t>(point.displacement) : 0,
                  .is_last = is_in_survey && point.visits_left == 0},
                 point.place, is_in_survey);
}

/// A thread that spins over a place where only other threads can stall would trap in each round,
/// which hides its loop from the probe. So that place is ignored until the next trap.
void mute_if_futile(const thread& self, watched_point& point) {
    constexpr long futile_visits_max = 256;
    if (!is_wanted(point) || is_loop_site(point) || is_surveyed(point) ||
        may_stall_at(self, point.place) || ++breakpoints->futile_visits < futile_visits_max)
        return;
    point.is_muted = true;
    breakpoints->resting.push_back(&point);
}

trap_outcome visit_breakpoint(thread& self, ucontext_t& context) {
    greg_t* const registers = context.uc_mcontext.gregs;
    const long address = registers[REG_RIP] - 1;
    const auto [point, code] = point_at(address);
    if (point == nullptr && !repair_copied_breakpoint(address)) return trap_outcome::of_program;
    registers[REG_RIP] = address;
    if (point == nullptr) return trap_outcome::continues;
    pending_stall = count_point_visit(self, *point, *code);
    const spin_outcome spin = pending_stall > 0 || !is_loop_site(*point)
                                  ? spin_outcome::continues
                                  : visit_loop(self, *point, context);
    if (spin == spin_outcome::rests) {
        point->is_resting = true;
        breakpoints->resting.push_back(point);
    }
    if (pending_stall == 0 && spin != spin_outcome::pauses) {
        mute_if_futile(self, *point);
        step_over(address, *point, registers, false);
        return trap_outcome::continues;
    }
    self.stop = {address};
    if (pending_stall > 0) read_operand(self, *point, registers);
    return trap_outcome::schedules;
}

/// Any trap or switch may have changed what a loop waits for.
void end_rests() {
    if (breakpoints->resting.empty()) return;
    for (watched_point* const each : std::exchange(breakpoints->resting, {}))
        each->is_resting = each->is_muted = false;
    ++watching().version;
}

/// Whether each site that rests would do so again at the thread's first visit.
bool are_rests_lasting(const thread& self) {
    return std::ranges::all_of(breakpoints->resting, [&](const watched_point* it) {
        return !it->is_muted && spares(*it, self);
    });
}

}  // namespace

void receive_code_points(std::string_view data) {
    for (protocol::code_point point; !data.empty(); data.remove_prefix(sizeof point)) {
        data.copy(as<char*>(&point), sizeof point);
        breakpoints->received.push_back({point, point.survey_visits});
    }
}

// The new points of each file include the old ones, which were only those of loops.
void forget_code_points() {
    end_rests();
    for (auto& [name, each] : breakpoints->files) each.number = 0;
    breakpoints->generated.number = 0;
}

void plant_breakpoints(thread& self) {
    const watch_settings& settings = watching();
    const bool watches_code =
        settings.is_active && settings.has_threads && settings.mode.has_instructions != 0;
    if (self.number == 0 || (!watches_code && !settings.has_loops)) return;
    breakpoints->futile_visits = 0;
    address_space& memory = *self.owner->memory;
    // With a new version, a survey may move the points.
    if (memory.breakpoint_version != settings.version || !are_rests_lasting(self)) end_rests();
    const bool is_current =
        std::exchange(memory.breakpoint_version, settings.version) == settings.version;
    // The code of a loop may have been generated since the last trap.
    if (is_current && (!breakpoints->has_generated_loops ||
                       std::ranges::none_of(breakpoints->generated.points, is_loop_site)))
        return;
    for (const auto& [start, range] : memory.ranges()) {
        if (!has(range.protection, PROT_EXEC) || range.is_shared()) continue;
        if (!range.source) {
            plant_in_generated(start, range.end, is_current);
        } else if (!is_current) {
            plant_in_file(start, range);
        }
    }
}

trap_outcome handle_breakpoint(thread& self, const siginfo_t& details, ucontext_t& context) {
    greg_t* const registers = context.uc_mcontext.gregs;
    if (std::exchange(is_tracing, false) || stepping.address != 0) {
        const step_state step = std::exchange(stepping, {});
        registers[REG_EFL] &= ~trap_flag;
        if (step.replants) write_code(step.address, breakpoint_byte);
        if (details.si_signo == SIGTRAP && details.si_code == TRAP_TRACE) {
            if (step.schedules) return trap_outcome::schedules;
            step_if_traced(self, registers, true);
            return trap_outcome::continues;
        }
    }
    if (details.si_signo != SIGTRAP || details.si_code != SI_KERNEL)
        return trap_outcome::of_program;
    const trap_outcome outcome = visit_breakpoint(self, context);
    if (outcome == trap_outcome::continues) step_if_traced(self, registers, false);
    return outcome;
}

void apply_breakpoint(thread& self) {
    if (self.stop.address == 0) return;
    if (pending_stall == 0) return pause_in_loop(self);
    count_memory_change();
    self.spin.turn = {};
    stall(self, std::exchange(pending_stall, 0));
}

void leave_breakpoint(thread& self, greg_t* registers) {
    const breakpoint_stop stop = std::exchange(self.stop, {});
    // Otherwise a signal handler runs first, and the thread visits the breakpoint again.
    if (stop.address != registers[REG_RIP]) return;
    const watched_point* const point = point_at(stop.address).point;
    if (point == nullptr) return;
    // The instruction reads its operand again, so it must find the value that it has read.
    if (stop.bytes != 0) (void)copy_to_user(stop.operand, &stop.value, stop.bytes);
    step_over(stop.address, *point, registers, stop.bytes != 0);
    step_if_traced(self, registers, false);
}

protocol::code_point code_point_at(long address) {
    const watched_point* const point = point_at(address).point;
    if (point == nullptr || spares(*point, this_thread())) return {};
    return static_cast<const protocol::code_point&>(*point);
}

}  // namespace partita::guest
