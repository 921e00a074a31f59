#include "program_threads.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <filesystem>

#include <partita/runtime/progress.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/hash.hpp>

#include "go_layout.hpp"
#include "machine/guest_process.hpp"
#include "output/job_output.hpp"
#include "runtime_stacks.hpp"
#include "uncontrolled.hpp"

namespace partita::detail {
namespace {

constexpr std::string_view start_place = "start";
constexpr std::string_view return_prefix = "return from ";

std::string place_of_point(std::uint32_t point) {
    if (point == protocol::start_point) return std::string(start_place);
    const std::string call = system_call_name(point / 2);
    if (point % 2 != 0) return std::string(return_prefix) + call;
    return call == "sync" ? "sync()" : call;  // `NODE at sync` is a site of the disk
}

/// A thread without a rival races only with its own timers and with I/O. Their order is decided
/// where it waits for them, so a stall elsewhere shows little more.
bool is_wait_for_events(const protocol::point_visit& report) {
    constexpr std::array<long, 10> calls{SYS_epoll_wait,    SYS_epoll_pwait, SYS_epoll_pwait2,
                                         SYS_poll,          SYS_ppoll,       SYS_select,
                                         SYS_pselect6,      SYS_nanosleep,   SYS_clock_nanosleep,
                                         SYS_io_uring_enter};
    return report.code == 0 && report.point != protocol::start_point &&
           std::ranges::count(calls, report.point / 2) != 0;
}

/// Returns nothing for the place of an instruction.
std::optional<std::uint32_t> point_named(const std::string& place) {
    static const std::map<std::string, std::uint32_t> points = [] {
        std::map<std::string, std::uint32_t> all;
        for (std::uint32_t each = 0; each <= protocol::start_point; ++each)
            all.emplace(place_of_point(each), each);
        return all;
    }();
    const auto it = points.find(place);
    return it == points.end() ? std::nullopt : std::optional(it->second);
}

protocol::draw_stalls record_of(const stall_odds& odds, std::uint32_t first_place) {
    static_assert(protocol::draw_stalls::whole == stall_odds::whole);
    return {.seed = odds.seed,
            .unit = odds.unit.count(),
            .length_min = odds.length_min.count(),
            .length_max = odds.length_max.count(),
            .delay_max = odds.delay_max.count(),
            .first_visit = odds.first_visit ? odds.first_visit->ordinal : 0,
            .first_place = first_place,
            .stalls_max = odds.stalls_max,
            .call_share = odds.shares.at(static_cast<std::size_t>(place_kind::call)),
            .chance = odds.chance,
            .thread_doublings = odds.thread_doublings,
            .favours_first_visits = odds.favours_first_visits,
            .doubling_chance = odds.doubling_chance,
            .is_eager = odds.is_eager};
}

thread_wait wait_in(const protocol::record& next, std::int64_t uptime) {
    const auto header = next.as<protocol::thread_wait>();
    std::string_view data = next.data;
    return {
        .program = take_text(data),
        .thread = header.thread,
        .name = take_text(data),
        .call = header.call < 0 ? "" : system_call_name(header.call),
        .subject = take_text(data),
        .holder = header.holder,
        .waited = duration(header.call < 0 ? 0 : std::max<std::int64_t>(uptime - header.since, 0)),
        .has_timeout = header.has_timeout != 0,
        .awaits_input = header.awaits_input != 0};
}

}  // namespace

program_threads::program_threads(const program& target, node_id id, thread_site_port* sites,
                                 trial_resources* resources)
    : program_(target),
      node_(id),
      sites_(sites),
      resources_(resources),
      awaits_body_(!target.body_text.empty()) {}

void program_threads::take_records(std::string& records) {
    coverage_.take_records(records);
    if (!std::exchange(has_sent_settings_, true)) {
        if (!program_.loops.empty()) protocol::append_record(records, protocol::watch_loops{});
        if (awaits_body_)
            protocol::append_record(records, protocol::await_body{}, program_.body_text);
    }
    if (awaits_body_) return;
    const auto watch = sites_ == nullptr ? std::nullopt : sites_->watch(node_);
    if (!watch) return;
    watcher_ = std::exchange(sites_, nullptr);
    // Each surveyed visit may draw a stall, and a trial must not depend on what it reports.
    needs_.depth = watch->odds ? survey_depth::none : watch->depth;
    needs_.odds = watch->odds;
    if (program_.dumped_stall != 0)
        protocol::append_record(records, protocol::await_dump{program_.dumped_stall});
    for (const chosen_visit& each : watch->choices) (void)choose(each, records);
    if (const auto& odds = watch->odds) {
        const std::uint32_t place = odds->first_visit ? choose(*odds->first_visit, records) : 0;
        protocol::append_record(records, record_of(*odds, place));
    }
    const bool has_instructions =
        needs_.depth >= survey_depth::all || watch->odds ||
        std::ranges::any_of(needs_.places, [](const auto& it) { return !point_named(it.first); });
    protocol::append_record(
        records, protocol::watch_threads{.surveys_calls = needs_.depth != survey_depth::none,
                                         .surveys_generated = needs_.depth >= survey_depth::all,
                                         .asks = needs_.depth == survey_depth::offers,
                                         .has_instructions = has_instructions,
                                         .reads_loopback = watch->reads_loopback});
}

std::uint32_t program_threads::choose(const chosen_visit& choice, std::string& records) {
    const auto number = static_cast<std::uint32_t>(needs_.places.size() + 1);
    const std::uint32_t place = needs_.places.emplace(choice.place, number).first->second;
    if (const auto point = point_named(choice.place))
        protocol::append_record(records, protocol::name_point{*point, place});
    protocol::append_record(records, protocol::choose_visit{place, choice.thread, choice.ordinal});
    return place;
}

// ---- code ----

void program_threads::describe_code(const protocol::record& request, const record_sink& sink) {
    constexpr std::size_t batch_points = protocol::data_bytes_max / sizeof(protocol::code_point);
    const code_file* const file = code_file::open(std::string(request.data),
                                                  request.as<protocol::describe_code>().file_bytes);
    files_.push_back(file);
    std::vector<protocol::code_point> points;
    if (file != nullptr || request.data.empty())
        points = watched_points(file, needs_, program_.loops);
    std::string records;
    for (std::size_t first = 0; first < points.size(); first += batch_points) {
        const std::size_t count = std::min(batch_points, points.size() - first);
        protocol::append_record(
            records, protocol::code_points{},
            {reinterpret_cast<const char*>(&points[first]), count * sizeof points[first]});
        sink(std::exchange(records, {}));
    }
    protocol::append_record(records, protocol::reply{std::ssize(files_)});
    sink(records);
}

// ---- visits ----

const program_threads::place_details& program_threads::details_of(
    const protocol::point_visit& report) {
    const auto [entry, is_new] =
        details_.try_emplace({report.code, report.point, report.first_bytes});
    place_details& details = entry->second;
    if (!is_new) return details;
    if (report.code == 0) return details = {place_of_point(report.point)};
    const code_file* const file = files_.at(report.code - 1);
    if (file == nullptr) {
        return details = {generated_place(report.first_bytes, report.point), place_kind::atomic,
                          name_hash(generated_prefix), true};
    }
    const std::uint64_t address = file->address_of(report.point).value();
    details = {file->place_of(address), place_kind::access, file->group_of(address),
               file->is_own_code(address)};
    const code_file::function* const owner = file->function_at(address);
    if (owner == nullptr || (needs_.depth < survey_depth::all && !needs_.odds)) return details;
    const auto sites = cached_sites_in(*file, *owner);
    const auto site = std::ranges::lower_bound(sites, report.point, {},
                                               [](const auto& it) { return it.point.offset; });
    if (site != sites.end() && site->point.offset == report.point) details.kind = site->kind;
    return details;
}

void program_threads::visit(const protocol::point_visit& report, const record_sink& sink) {
    const place_details& details = details_of(report);
    const bool is_test = !program_.selection.empty();
    const bool can_race = report.is_concurrent != 0 || (is_test && is_wait_for_events(report));
    const duration time = watcher_->visit(node_, {.place = details.name,
                                                  .kind = details.kind,
                                                  .group = details.group,
                                                  .is_own_code = details.is_own_code,
                                                  .thread = report.thread,
                                                  .is_concurrent = can_race,
                                                  .is_last = report.is_last != 0,
                                                  .drawn_stall = duration(report.drawn_stall)});
    if (report.asks == 0) return;
    stall_ = {.place = details.name, .time = time};
    std::string reply;
    protocol::append_record(reply, protocol::reply{time.count()});
    sink(reply);
}

void program_threads::visit_loopback(const protocol::record& next, const record_sink& sink) {
    const auto write = next.as<protocol::loopback_write>();
    constexpr std::uint64_t token_bytes_max = 8;
    loopback_effect effect{.is_token = write.bytes <= token_bytes_max};
    for (const std::string& place : loopback_.places_in(write, next.data)) {
        const duration earlier = effect.stall;
        watcher_->visit_loopback(node_,
                                 {.place = place,
                                  .group = name_hash(loopback_prefix),
                                  .is_own_code = false,
                                  .thread = write.thread,
                                  .is_concurrent = true},
                                 effect);
        if (effect.stall != earlier) stall_ = {.place = place, .time = effect.stall};
    }
    std::uint64_t first_bytes = effect.split.value_or(0);
    if (effect.split && first_bytes == 0) first_bytes = write.bytes / 2;
    first_bytes = std::min<std::uint64_t>(first_bytes, write.bytes - 1);
    std::string reply;
    if (effect.resets || effect.delay != duration{0} || first_bytes != 0) {
        protocol::append_record(reply, protocol::loopback_fault{
                                           effect.delay.count(),
                                           static_cast<std::uint32_t>(first_bytes), effect.resets});
    }
    protocol::append_record(reply, protocol::reply{effect.stall.count()});
    sink(reply);
}

void program_threads::end_at_dump(context& self, const protocol::record& next) {
    std::map<std::uint64_t, std::uint32_t> threads;
    protocol::dumped_thread each;
    for (std::string_view rest = next.data; !rest.empty(); rest.remove_prefix(sizeof each)) {
        std::memcpy(&each, rest.data(), sizeof each);
        threads[each.pointer] = static_cast<std::uint32_t>(each.number);
    }
    self.note(read_runtime_stacks(dump_, threads, next.as<protocol::dump_ended>().thread));
    cannot_simulate("dumped stall: the program has printed its stacks, and cannot continue");
}

std::vector<stack_frame> program_threads::take_stack() {
    return call_stack(std::exchange(position_, {}));
}

void program_threads::end_at_loop(context& self, const protocol::loop_found& report) {
    const std::string place = place_at(position_, report.first_bytes);
    const std::string where = stack_text(take_stack());
    const std::string thread =
        report.thread == 0 ? "a thread" : "thread " + std::to_string(report.thread);
    if (report.is_hang == 0 && !processor::has_single_steps)
        cannot_simulate("loop bound: " + thread + " loops without system calls" + where +
                        ", and Partita cannot pause such a loop on " +
                        std::string(processor::name));
    const auto earlier = std::ranges::find(program_.loops, place, &loop_site::place);
    const auto kind = static_cast<std::uint8_t>(report.site);
    const bool is_repeated = earlier != program_.loops.end() && earlier->kind == kind &&
                             earlier->first_thread <= report.thread;
    const int level = is_repeated ? earlier->level + 1 : 1;
    if (report.is_hang == 0 && !place.empty() && level <= protocol::loop_levels) {
        const bool counted = earlier != program_.loops.end() && earlier->counts;
        // All code of an interpreter passes the same instructions, which may be generated.
        const bool may_be_shared =
            report.site != protocol::loop_kind::waits || place.starts_with(generated_prefix);
        std::uint32_t first_thread = may_be_shared ? report.thread : 0;
        if (earlier != program_.loops.end())
            first_thread = std::min<std::uint32_t>(first_thread, earlier->first_thread);
        first_thread = std::min<std::uint32_t>(first_thread, UINT8_MAX);
        self.note(loop_site{.place = place,
                            .level = static_cast<std::uint8_t>(level),
                            .counts = counted || report.counts != 0,
                            .kind = kind,
                            .first_thread = static_cast<std::uint8_t>(first_thread)});
        cannot_simulate("loop bound: a thread loops without system calls" + where);
    }
    if (report.is_hang == 0)
        cannot_simulate("loop bound: " + thread + " loops in code that can have no site" + where);
    if (report.is_waiting != 0)
        cannot_simulate("hang: " + thread + " loops indefinitely" + where +
                        ", and no other thread ends the loop");
    if (resources_ != nullptr) resources_->is_timed_out = true;
    cannot_simulate("hang: " + thread + " made no system call for " +
                    to_text(duration(program_hang_time)) + " of processor time" + where);
}

void program_threads::apply(context& self, const protocol::record& next, std::int64_t uptime,
                            const record_sink& sink) {
    if (next.is<protocol::point_visit>()) {
        visit(next.as<protocol::point_visit>(), sink);
    } else if (next.is<protocol::loopback_write>()) {
        visit_loopback(next, sink);
    } else if (next.is<protocol::choose_dump>()) {
        std::string reply;
        protocol::append_record(reply, protocol::reply{dump_entry_for(position_)});
        sink(reply);
    } else if (next.is<protocol::dump_text>()) {
        dump_ += next.data;
    } else if (next.is<protocol::dump_ended>()) {
        end_at_dump(self, next);
    } else if (next.is<protocol::describe_go>()) {
        sink(goroutines_.describe(next));
    } else if (next.is<protocol::goroutine_wait>()) {
        goroutines_.add(next);
    } else if (next.is<protocol::goroutines_stuck>()) {
        goroutines_.note_stuck(self, next.as<protocol::goroutines_stuck>());
    } else if (next.is<protocol::goroutines_unchecked>()) {
        goroutines_.note_unchecked(self, next.as<protocol::goroutines_unchecked>());
    } else if (next.is<protocol::point_entered>()) {
        coverage_.add(next.as<protocol::point_entered>());
    } else if (next.is<protocol::describe_coverage>()) {
        sink(coverage_.describe(next));
    } else if (next.is<protocol::describe_uncontrolled>()) {
        sink(uncontrolled_records(std::string(next.data),
                                  next.as<protocol::describe_uncontrolled>().file_bytes));
    } else if (next.is<protocol::describe_code>()) {
        describe_code(next, sink);
    } else if (next.is<protocol::code_range>()) {
        position_.ranges.push_back({next.as<protocol::code_range>(), std::string(next.data)});
    } else if (next.is<protocol::thread_position>()) {
        position_.header = next.as<protocol::thread_position>();
        position_.stack = next.data;
    } else if (next.is<protocol::thread_stalled>()) {
        stall_.thread = next.as<protocol::thread_stalled>().thread;
        stall_.splits_access = next.as<protocol::thread_stalled>().splits_access != 0;
        stall_.name = next.data;
        stall_.stack = take_stack();
        self.note(stall_);
    } else if (next.is<protocol::thread_wait>()) {
        waits_.push_back(wait_in(next, uptime));
        waits_.back().stack = take_stack();
    } else if (next.is<protocol::thread_crashed>()) {
        crash_ = {std::string(next.data), signal_name(next.as<protocol::thread_crashed>().signal),
                  take_stack()};
        self.note(*crash_);
    } else if (next.is<protocol::mutex_cycle>()) {
        const std::vector<thread_wait> threads = take_waits();
        self.note(program_deadlock{waits_text(threads)});
        attach_failure(self, std::make_shared<program_failure>(deadlock_of(threads)));
    } else if (next.is<protocol::work_paused>()) {
        const auto pause = next.as<protocol::work_paused>();
        self.note(loop_pause{pause.thread, take_stack(), pause.is_tentative != 0});
    } else if (next.is<protocol::work_released>()) {
        self.note(loop_release{next.as<protocol::work_released>().thread});
    } else if (next.is<protocol::loop_found>()) {
        end_at_loop(self, next.as<protocol::loop_found>());
    } else {
        cannot_simulate("defect of Partita: the guest kernel sent an unknown record of a thread");
    }
}

}  // namespace partita::detail

void partita::prepare_places(const std::string& executable) {
    const detail::code_file* const file = detail::code_file::open(executable);
    if (file == nullptr) return;
    (void)detail::sites_in(*file);
    std::error_code ignored;
    const std::filesystem::path path = std::filesystem::canonical(executable, ignored);
    (void)detail::uncontrolled_records(
        path, static_cast<std::int64_t>(std::filesystem::file_size(path, ignored)));
    (void)detail::go_layout_of(*file, 0);
}
