#include "command_overlap.hpp"

#include <algorithm>

namespace partita::detail {
namespace {

constexpr std::size_t usual_clients = 3;

/// Returns 0 if unspecified. Background commands in the usual workload imply that overlap is safe.
std::size_t declared_clients_of(const application& app) {
    const bool overlaps = std::ranges::any_of(app.workload, [](const step& it) {
        const auto* const request = std::get_if<command>(&it);
        return request != nullptr && request->background;
    });
    return app.clients_most != 0 || !overlaps ? app.clients_most : usual_clients;
}

}  // namespace

command_overlap::command_overlap(const search_space& space)
    : declared_(space.times_work() && !space.commands.empty() ? declared_clients_of(space.app)
                                                              : SIZE_MAX) {}

std::size_t command_overlap::draw_clients() const {
    if (declared_ != 0) return declared_;
    return *gen::coin() ? usual_clients : 1;
}

bool command_overlap::allows_faults(std::size_t clients) const {
    constexpr std::uint64_t overlaps_tested = 64;
    return !is_undeclared(clients) || held_ >= overlaps_tested;
}

void command_overlap::learn(const schedule& input, const trial_report& report) {
    if (is_undeclared(report.tally.clients) && fault_count(input) == 0 &&
        report.verdict == verdict::holds)
        ++held_;
}

}  // namespace partita::detail
