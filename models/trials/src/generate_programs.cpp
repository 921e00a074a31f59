// Random schedules for nodes that run programs. Their trials are slow, so these shapes reach each
// fault of a program within the first few dozen trials.

#include <algorithm>

#include <partita/text/list.hpp>

#include "generate.hpp"

namespace partita::detail {

schedule schedule_generator::draw_for_programs() {
    const kind_list ends = allowed_of({fault_kind::kill, fault_kind::stop});
    if (!ends.empty() && random_.chance(1, 3)) return draw_recoveries(ends);
    const kind_list kinds = allowed_of({fault_kind::kill, fault_kind::stop, fault_kind::freeze,
                                        fault_kind::reset, fault_kind::segmentation});
    const tried_schedules& origins = fault_free_.all.empty() ? recent_ : fault_free_;
    if (origins.all.empty()) return draw_story(kinds);
    const tried_schedule& origin = pick(origins.all, random_);
    schedule draft = origin.schedule;
    for (std::uint64_t left = 1 + random_.below(2); left > 0; --left)
        add_deviation(kinds, origin, draft);
    return draft;
}

/// Ends the program of one node and lets it recover, then often cuts the node's power. After a kill
/// the program reads data that is not durable yet, and must not rely on it.
schedule schedule_generator::draw_recoveries(const kind_list& ends) {
    schedule draft = draw_empty();
    const fault_step first = *draw_fault(ends);
    const std::string& target = first.arguments.front();
    const auto add = [&](const fault_step& fault) {
        draft.steps.push_back(draw_wait());
        draft.steps.emplace_back(fault);
        if (random_.chance(1, 2)) draft.steps.push_back(draw_wait());
        draft.steps.emplace_back(end(fault));
    };
    add(first);
    if (plan_.allows(fault_kind::crash) && random_.chance(2, 3)) {
        add(crash(target));
    } else if (random_.chance(1, 2)) {
        add(*draw_fault(ends));
    }
    return draft;
}

schedule_generator::kind_list schedule_generator::allowed_of(kind_list kinds) const {
    std::erase_if(kinds, [this](fault_kind kind) { return !plan_.allows(kind); });
    return kinds;
}

/// Whether a search may place the action at the site, as far as the label shows. The packets of
/// clients are sites only for the faults of programs, and clients themselves only for segmentation.
bool schedule_generator::suits_programs(const site_action& action, std::string_view label) const {
    constexpr std::string_view stream_data = "tcp_data";
    const auto is_inside = [this](std::string_view name) {
        return std::ranges::count(nodes_, node_id(name)) != 0;
    };
    if (action.form->place != site_place::received_packet &&
        !is_inside(label.substr(0, label.find(' '))))
        return false;
    if (!is_site_of(site_place::packet, label)) return true;
    // NODE at send|receive SOURCE -> DESTINATION TYPE #N
    const std::vector<std::string> words = words_in(label);
    if (!row_of(action.kind).needs_program) return is_inside(words[3]) && is_inside(words[5]);
    return action.form->place < site_place::packet || words[words.size() - 2] == stream_data;
}

}  // namespace partita::detail
