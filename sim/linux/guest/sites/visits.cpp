#include "visits.hpp"

#include <algorithm>
#include <set>

#include "../base/heap.hpp"
#include "../host/link.hpp"
#include "../tasks/scheduler.hpp"
#include "body.hpp"
#include "breakpoints.hpp"
#include "coverage.hpp"
#include "go_tests.hpp"
#include "loopback.hpp"
#include "position.hpp"
#include "stack_dump.hpp"
#include "stall_draw.hpp"

namespace partita::guest {
namespace {

struct place_state {
    /// By the number of the thread; 0 stands for all threads.
    std::map<unsigned, std::uint64_t> visits;
    std::set<std::pair<unsigned, std::uint64_t>> choices;  ///< that are still to come
};

struct visit_state {
    watch_settings settings;
    std::vector<place_state> places;
    std::map<std::uint32_t, std::uint32_t> point_places;
    /// Reported by the survey so far: of other points, and of instructions.
    std::array<std::uint64_t, 2> surveyed{};
};
constinit shared_state<visit_state> visits;

void receive_thread_record(const protocol::record& next) {
    watch_settings& settings = visits->settings;
    if (next.is<protocol::code_points>()) return receive_code_points(next.data);
    if (next.is<protocol::watch_coverage>()) return start_coverage();
    if (next.is<protocol::await_body>()) return await_body(next.data);
    if (next.is<protocol::await_dump>()) return await_dump(next.as<protocol::await_dump>().stall);
    if (next.is<protocol::go_layout>()) return receive_go_layout(next.as<protocol::go_layout>());
    if (next.is<protocol::draw_stalls>()) return start_stall_draw(next.as<protocol::draw_stalls>());
    if (next.is<protocol::loopback_fault>())
        return receive_loopback_fault(next.as<protocol::loopback_fault>());
    ++settings.version;
    if (next.is<protocol::watch_threads>()) {
        settings.is_active = true;
        settings.mode = next.as<protocol::watch_threads>();
        forget_code_points();
    } else if (next.is<protocol::watch_loops>()) {
        settings.has_loops = true;
    } else if (next.is<protocol::name_point>()) {
        const auto [point, place] = next.as<protocol::name_point>();
        visits->point_places[point] = place;
    } else {
        GUEST_ASSERT(next.is<protocol::choose_visit>());
        const auto [place, number, ordinal] = next.as<protocol::choose_visit>();
        if (place >= visits->places.size()) visits->places.resize(place + 1);
        visits->places[place].choices.emplace(number, ordinal);
    }
}

/// Returns whether this visit was chosen for a stall. Requires: has_choices().
bool count_visit(std::uint32_t place_number, unsigned number) {
    place_state& place = visits->places[place_number];
    const std::size_t met = place.choices.erase({0, ++place.visits[0]}) +
                            place.choices.erase({number, ++place.visits[number]});
    if (place.visits[0] == protocol::place_visits_max) place.choices.clear();
    return met > (begin_draw_at(place_number, place.visits[0]) ? 1U : 0U);
}

std::uint64_t surveyed_visits_max() {
    return draws_stalls() ? protocol::drawing_visits_max : protocol::survey_visits_max;
}

/// A shell that only waits for its command does not race with it.
bool has_rival(const thread& self) {
    if (self.owner->threads.size() > 1 || self.work != nullptr) return true;
    if (!visits->settings.has_threads) return false;
    return std::ranges::any_of(all_processes(), [&](const auto& it) {
        const process& other = it.second;
        return other.job == self.owner->job && &other != self.owner &&
               !std::ranges::all_of(other.threads, [](auto* each) { return awaits_child(*each); });
    });
}

/// A thread that a stall holds is ready too: on Linux it would only lack a processor.
bool has_ready_sibling(const thread& self) {
    return std::ranges::any_of(self.owner->threads, [&](const thread* other) {
        return other != &self && (!other->call.is_retry || other->held_until > now() ||
                                  other->state == thread::phase::runnable);
    });
}

}  // namespace

bool awaits_child(const thread& other) {
    const long number = other.call.number;
    return other.call.is_retry && (number == SYS_wait4 || number == SYS_waitid ||
                                   number == SYS_vfork || number == SYS_clone);
}

watch_settings& watching() { return visits->settings; }

void start_sites() {
    set_receiver(protocol::subject::threads, receive_thread_record);
    start_loopback();
    set_idle_check(check_go_deadlock);
}

void number_thread(thread& added, bool begins_program) {
    watch_settings& settings = visits->settings;
    if (begins_program) {
        settings.job = added.owner->job;
        settings.last_thread = 0;
        // The children of an earlier run have no sites, because this one takes their numbers.
        for (const auto& [id, owner] : all_processes()) {
            for (thread* const each : owner.threads) each->number = 0;
        }
    }
    if (added.owner->job != settings.job) return;
    added.number = ++settings.last_thread;
    added.has_started = begins_program;
    settings.has_threads = !begins_program;
    ++settings.version;
}

bool has_choices(std::uint32_t place) {
    return place != 0 && place < visits->places.size() && !visits->places[place].choices.empty();
}

bool may_stall_at(const thread& self, std::uint32_t place) {
    if (!has_choices(place)) return false;
    const auto& choices = visits->places[place].choices;
    const auto own = choices.lower_bound({self.number, 0});
    return visits->settings.mode.asks != 0 || choices.begin()->first == 0 ||
           (own != choices.end() && own->first == self.number);
}

bool has_survey_visits() { return visits->surveyed.back() < surveyed_visits_max(); }

long visit(thread& self, protocol::point_visit report, std::uint32_t place, bool is_surveyed) {
    const bool is_watched = has_choices(place);
    if (!is_watched && !is_surveyed) return 0;
    const bool is_chosen = is_watched && count_visit(place, self.number);
    report.thread = self.number;
    // A process that is held at its exit without such a thread only makes others wait for it.
    const bool is_exit =
        report.code == 0 && report.point == protocol::call_point(SYS_exit_group, false);
    report.is_concurrent = is_exit ? has_ready_sibling(self) : has_rival(self);
    report.asks = is_chosen || (visits->settings.mode.asks != 0 && report.is_concurrent != 0);
    if (is_surveyed && ++visits->surveyed[report.code != 0 ? 1 : 0] == surveyed_visits_max())
        report.is_last = 1;
    if (is_surveyed && report.is_concurrent != 0 && report.asks == 0)
        report.drawn_stall = draw_stall(self, report);
    if (report.drawn_stall != 0) report.asks = 1;
    send(report);
    return report.asks != 0 ? exchange_records_unnoticed() : 0;
}

void stall(thread& self, long time) {
    // No such trial is explained, and the names of a stack cost more than the stall.
    if (!draws_stalls()) {
        send_position(self);
        if (takes_dump(self)) return;
    }
    hold(self, time);
    send(protocol::thread_stalled{self.number, self.stop.bytes != 0}, self.name);
}

void visit_point(thread& self, std::uint32_t point) {
    visit_state& state = *visits;
    if (!state.settings.is_active || self.number == 0) return;
    const auto named = state.point_places.find(point);
    const bool is_surveyed =
        (state.settings.mode.surveys_calls != 0 || (draws_stalls() && draws_at_point(point))) &&
        state.surveyed.front() < surveyed_visits_max();
    const long time = visit(self, {.point = point},
                            named == state.point_places.end() ? 0 : named->second, is_surveyed);
    if (time > 0) stall(self, time);
}

}  // namespace partita::guest
