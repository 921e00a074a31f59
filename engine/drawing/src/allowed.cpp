#include <algorithm>
#include <array>
#include <set>

#include <partita/faults/kind.hpp>
#include <partita/text/list.hpp>
#include <partita/trials/drawn_arguments.hpp>

#include "allowed.hpp"

namespace partita::detail {
namespace {

/// Removes the steps and deviations that the plan or the model does not allow.
class plan_filter {
   public:
    plan_filter(const application& application, const fault_plan& plan,
                const workload_bounds& bounds)
        : application_(application),
          plan_(plan),
          clients_max_(bounds.clients),
          commands_left_(bounds.commands),
          state_(application.initial_state) {}

    schedule filter(schedule input) {
        schedule output{std::move(input.application), {}, {}};
        for (deviation& each : input.deviations) {
            if (allows(each)) output.deviations.push_back(std::move(each));
        }
        for (step& each : input.steps) {
            if (allows(each, output.steps)) output.steps.push_back(std::move(each));
        }
        return canonical(std::move(output));
    }

    std::vector<step> filter_commands(std::vector<step> input) {
        std::vector<step> output;
        for (step& each : input) {
            if (std::holds_alternative<fault_step>(each) || allows(each, output))
                output.push_back(std::move(each));
        }
        return output;
    }

   private:
    struct open_fault {
        read_fault fault;
        std::vector<node_id> victims;
    };

    [[nodiscard]] bool use_budget(fault_kind kind) {
        std::uint32_t& count = used_[static_cast<std::size_t>(kind)];
        if (count >= plan_.most_of(kind)) return false;
        ++count;
        return true;
    }
    [[nodiscard]] bool tolerates(const std::vector<node_id>& victims) const {
        std::set<node_id> faulty(faulty_.begin(), faulty_.end());
        for (const open_fault& each : open_)
            faulty.insert(each.victims.begin(), each.victims.end());
        faulty.insert(victims.begin(), victims.end());
        const bool covered =
            std::ranges::all_of(victims, [&](node_id id) { return plan_.covers(id); });
        // Nodes that restart at once are never down together, so all of them count as one.
        const bool has_restart =
            std::ranges::any_of(restarted_, [&](node_id id) { return !faulty.contains(id); });
        return covered && faulty.size() + (has_restart ? 1 : 0) <= plan_.tolerance;
    }

    bool allows(const deviation& each) {
        const auto action = parse_action(each);
        if (!action) return false;
        const site_parts site = each.site.parts();
        std::vector<node_id> victims;
        if (action->form->at_node() && row_of(action->kind).makes_faulty) {
            victims.emplace_back(site.node());
            for (const auto& group : action->arguments.groups)
                victims.insert(victims.end(), group.begin(), group.end());
        } else if (!plan_.covers(node_id(site.node())) &&
                   (action->form->at_node() || !plan_.covers(node_id(site.event_node())))) {
            return false;
        }
        if (action->kind == fault_kind::crash && !crash_sites_.insert(each.site.text()).second)
            return false;
        if (each.action == "restart") {
            restarted_.push_back(victims.front());
            const bool is_allowed =
                plan_.covers(victims.front()) && tolerates({}) && use_budget(action->kind);
            if (!is_allowed) restarted_.pop_back();
            return is_allowed;
        }
        if (!tolerates(victims) || !use_budget(action->kind)) return false;
        faulty_.insert(faulty_.end(), victims.begin(), victims.end());
        return true;
    }
    bool allows(const step& each, std::vector<step>& prefix) {
        if (const auto* request = std::get_if<command>(&each)) return allows(*request, prefix);
        if (const auto* fault = std::get_if<fault_step>(&each)) return allows(*fault);
        return true;
    }
    bool allows(const command& request, std::vector<step>& prefix) {
        const command_definition* const definition = application_.find_command(request.name);
        if (commands_left_ == 0 || definition == nullptr) return false;
        if (knows_state_) {
            if (definition->precondition && !definition->precondition(state_, request))
                return false;
            if (definition->next_state) definition->next_state(state_, request, response::ok());
        }
        if (clients_ != 0 && clients_ + 1 > clients_max_) {
            prefix.emplace_back(await_step{});
            clients_ = 0;
        }
        clients_ += request.background ? 1 : 0;
        --commands_left_;
        return true;
    }
    bool allows(const fault_step& words) {
        auto fault = parse_fault(application_, words);
        if (!fault) return false;
        const fault_kind kind = fault->kind;
        if (words.name == "heal" || words.name == "resolve_all") {
            const auto old_size = open_.size();
            std::erase_if(open_, [&](const open_fault& each) {
                return words.name != "heal" || each.fault.kind == fault_kind::partition;
            });
            return open_.size() != old_size;
        }
        if (fault->ends) {
            const auto is_ended = [&](const open_fault& each) {
                return each.fault.ending().words == words;
            };
            // One restart ends a kill and the crash that followed it.
            if (kind == fault_kind::crash) return std::erase_if(open_, is_ended) != 0;
            const auto match = std::ranges::find_if(open_, is_ended);
            if (match == open_.end()) return false;
            open_.erase(match);
            return true;
        }
        const auto same = [&](const open_fault& each) { return each.fault.words == words; };
        if (std::ranges::any_of(open_, same)) return false;
        if (fault->arguments.node != node_id{} && !plan_.covers(fault->arguments.node))
            return false;
        std::vector<node_id> victims;
        if (row_of(kind).makes_faulty) victims = fault->faulty();
        if (!tolerates(victims) || !use_budget(kind)) return false;
        // A reset is over at once, so it may repeat.
        if (kind != fault_kind::reset) open_.push_back({std::move(*fault), std::move(victims)});
        return true;
    }

    const application& application_;
    const fault_plan& plan_;
    std::size_t clients_max_;
    std::size_t commands_left_;
    std::any state_;
    // Otherwise only the trial knows the arguments, and it checks the preconditions.
    bool knows_state_ = std::ranges::none_of(application_.commands, has_own_generator);
    std::size_t clients_ = 0;  // background commands that may still be running
    std::array<std::uint32_t, fault_kinds> used_{};
    std::vector<open_fault> open_;
    std::vector<node_id> faulty_;  // made faulty by deviations, at unknown times
    std::set<std::string> crash_sites_;
    std::vector<node_id> restarted_;
};

}  // namespace

bool is_crash(const deviation& line) {
    return line.action == "crash" || line.action == "restart" || line.action == "kill";
}

fault_step ending_of(const application& application, const fault_step& start) {
    const auto fault = parse_fault(application, start);
    return fault ? fault->ending().words : end(start);
}

fault_step split_after(std::size_t count, std::vector<node_id> nodes) {
    std::sort(nodes.begin(), iterator_at(nodes, count));
    std::sort(iterator_at(nodes, count), nodes.end());
    fault_step split{"partition", {"{"}};
    for (std::size_t index = 0; index < nodes.size(); ++index) {
        if (index == count) split.arguments.insert(split.arguments.end(), {"}", "{"});
        split.arguments.push_back(nodes[index].name());
    }
    split.arguments.emplace_back("}");
    return split;
}

std::vector<step> restrict_commands(const application& application, const workload_bounds& bounds,
                                    std::vector<step> input) {
    return plan_filter(application, {}, bounds).filter_commands(std::move(input));
}

schedule restrict_to_plan(const application& application, const fault_plan& plan,
                          const workload_bounds& bounds, schedule input) {
    if (has_preconditions(application))
        input.application.parameters.emplace(preconditions_parameter, "on");
    return plan_filter(application, plan, bounds).filter(std::move(input));
}

}  // namespace partita::detail
