#pragma once

#include <memory>
#include <variant>
#include <vector>

#include <partita/faults/drawn_stalls.hpp>
#include <partita/faults/nemesis.hpp>
#include <partita/runtime/channel_options.hpp>
#include <partita/runtime/overlay.hpp>
#include <partita/schedules/excuse_log.hpp>
#include <partita/sim/latency.hpp>
#include <partita/sim/link_model.hpp>
#include <partita/trials/application.hpp>
#include <partita/trials/drawn_arguments.hpp>
#include <partita/trials/system_kind.hpp>

namespace partita::detail {

struct prepared_command {
    const command_definition* definition = nullptr;
    partita::command command;
    node_id node;
    std::string text;                     ///< of the command
    std::optional<argument_draw> draw{};  ///< which `command` no longer has
    /// Set once a draw is evaluated, if only its generator knows which values the model allows.
    std::optional<argument_draw> model_draw{};
};
struct prepared_check {
    const partita::property* property = nullptr;
};
using prepared_step =
    std::variant<prepared_command, read_fault, wait_step, await_step, prepared_check>;

/// A schedule with all names resolved, so that repeated trials parse no text. Points into the
/// application.
struct prepared_schedule {
    const partita::application* application = nullptr;
    system_kind system;
    partita::settings settings;
    std::vector<node_id> nodes;
    latency_model latency;
    link_model link;
    queue_limits limits;
    std::uint64_t seed = 0;
    refused_excuses refused;
    overlay_factory overlay;                        // null: all are connected from the start
    std::shared_ptr<const channel_table> channels;  // null: none declared
    std::vector<prepared_step> steps;
    action_table actions;  ///< the actions that `decisions` refers to
    decision_set decisions;
    site_windows windows;                     ///< of some `decisions`, which have no site
    std::vector<fault_kind> deviation_kinds;  ///< one for each of `decisions`
    std::vector<thread_site> stalls;          ///< the sites of its stalls
    std::optional<drawn_stalls> stall_draw;
    std::vector<site_label> file_patterns;  ///< the sites that have one
    bool names_requests = false;
    bool checks_preconditions = false;
    bool after_others = false;    ///< a decision depends on another node; see nemesis_environment
    std::vector<node_id> faulty;  ///< nodes that the schedule itself makes faulty
    /// What it was prepared from. Null unless the application has an excuse, which may need it.
    std::shared_ptr<const schedule> source;
};

[[nodiscard]] result<prepared_schedule> prepare(const application&, const schedule&);
/// Prepares an additional step for the schedule.
[[nodiscard]] result<prepared_step> prepare(const prepared_schedule&, const step&);

}  // namespace partita::detail
