#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <partita/faults/kind.hpp>
#include <partita/schedules/search.hpp>
#include <partita/sim/workspace.hpp>
#include <partita/trials/programs.hpp>

#include "lines.hpp"
#include "machines.hpp"

/// Compares the outcomes of written lines with those of the search that claims to cover them.
namespace closure_test {

/// A reduction decides what two equal outcomes must have in common.
enum class reduction : std::uint8_t {
    none,          ///< each node's events, in order
    unobservable,  ///< each node's notes in order, and its responses
    commuting,     ///< the same
    symmetry       ///< the same, but n2 and n3 may have changed places
};
inline constexpr std::array reduction_names{"none", "unobservable", "commuting", "symmetry"};

/// Digests a trial without its times.
class outcome_digest final : public observer {
   public:
    event_id record(const trace_event& event) override {
        const bool is_visible =
            event.kind == event_kind::note || event.kind == event_kind::respond ||
            event.kind == event_kind::failure || event.kind == event_kind::bound;
        if (!is_visible && event.kind != event_kind::deliver && event.kind != event_kind::fire)
            return {};
        std::uint64_t digest = name_hash(event.text);
        if (const envelope* const message = event.message; message && message->type != nullptr)
            digest += message->type->hash + digest_of(message->payload.bytes());
        const auto node = event.node == node_id("c1")
                              ? client
                              : static_cast<std::size_t>(event.node.name().back() - '1');
        if (event.kind == event_kind::respond) {
            // In any order: when the client of a crashed node gives up is no event of that node.
            responses_.at(node) += mix_bits(digest);
            return {};
        }
        events_.at(node) = mix_bits(events_.at(node) ^ digest);
        if (is_visible) notes_.at(node) = mix_bits(notes_.at(node) ^ digest);
        return {};
    }

    [[nodiscard]] std::uint64_t under(reduction used) const {
        auto nodes = used == reduction::none ? events_ : notes_;
        for (std::size_t node = 0; node < nodes.size(); ++node)
            nodes.at(node) += responses_.at(node);
        if (used == reduction::symmetry && nodes[1] > nodes[2]) std::swap(nodes[1], nodes[2]);
        std::uint64_t digest = 0;
        for (const std::uint64_t each : nodes) digest = mix_bits(digest + 1) ^ each;
        return digest;
    }

   private:
    static constexpr std::size_t client = 3;  // after the three nodes
    std::array<std::uint64_t, client + 1> events_{};
    std::array<std::uint64_t, client + 1> notes_{};
    std::array<std::uint64_t, client + 1> responses_{};
};

/// Runs the trials of a search, and keeps their outcomes.
class digesting_runner final : public runner {
   public:
    digesting_runner(const application& machine, const fault_plan& plan, reduction used)
        : trials_(machine, plan), used_(used) {}

    void run(std::span<const trial_request> requests, const sink& on_report) override {
        for (std::size_t index = 0; index < requests.size(); ++index) {
            const trial_request& request = requests[index];
            outcome_digest digest;
            trials_.prepare(*request.base);
            const trial_report report =
                trials_.run_prepared(request.decisions, request.what, &digest);
            if (!report.vain) outcomes.insert(digest.under(used_));
            on_report(index, report);
        }
    }
    [[nodiscard]] schedule describe(const trial_request& request) const override {
        return trials_.describe(request);
    }
    [[nodiscard]] decision renamed(const decision& one, const name_map& names) const override {
        return trials_.renamed(one, names);
    }
    [[nodiscard]] std::size_t batch_size() const override { return trials_.batch_size(); }

    std::set<std::uint64_t> outcomes;

   private:
    local_runner trials_;
    reduction used_;
};

struct closure_tally {
    std::map<std::string, std::uint64_t> searches;  ///< by reduction
    std::map<std::string, std::uint64_t> required;  ///< by kind: lines that no gap excludes
    std::map<std::string, std::uint64_t> excused;   ///< by gap: schedules with another outcome
    std::uint64_t lines = 0;
    std::uint64_t pairs = 0;
    std::vector<std::string> failures;  ///< the first of each comparison and reduction
};

/// One machine and one plan.
class closure_check {
   public:
    /// `deviations_max` bounds the search. The tally must outlive this.
    closure_check(machine_shape shape, const fault_plan& plan, std::uint32_t deviations_max,
                  closure_tally& tally)
        : shape_(shape), plan_(plan), tally_(tally) {
        plan_.tolerance = fault_plan::unbounded;
        search(reduction::none, deviations_max);
        search(reduction::unobservable, deviations_max);
        if (shape.kind() == family::collector) search(reduction::commuting, deviations_max);
        if (shape.kind() == family::alike) search(reduction::symmetry, deviations_max);
    }

    void run_each_line(fault_kind kind) {
        for (const written_line& line : lines_of(kind, offer_, names_in({}))) {
            ++tally_.lines;
            if (gap_of(line) == nullptr) ++tally_.required[std::string(to_text(kind))];
            compare({line});
        }
    }

    /// The second line is at any site of the trial with the first. Lines that a gap excludes by
    /// themselves are skipped.
    void run_each_pair(fault_kind one, fault_kind other) {
        for (const written_line& first : lines_of(one, offer_, names_in({}))) {
            if (gap_of(first) != nullptr) continue;
            for (const written_line& second : lines_of(other, offer_, names_in({first}))) {
                if (gap_of(second) != nullptr) continue;
                ++tally_.pairs;
                ++tally_.required[std::string(to_text(other))];
                compare({first, second});
            }
        }
    }

   private:
    using line_list = std::vector<written_line>;

    void search(reduction used, std::uint32_t deviations_max) {
        fault_plan plan = plan_;
        plan.skips_unobservable = used == reduction::unobservable;
        plan.skips_commuting = used == reduction::commuting;
        exhaust_options options{.decisions_max = deviations_max};
        if (used == reduction::symmetry) options.alike = {"n2", "n3"};
        digesting_runner trials(machine_, plan, used);
        if (!exhaust_dynamic(trials, base_, options).asymmetry.empty()) return;  // it refuses
        ++tally_.searches[reduction_names.at(static_cast<std::size_t>(used))];
        outcomes_[used] = std::move(trials.outcomes);
    }

    [[nodiscard]] schedule schedule_with(const line_list& lines) const {
        schedule written = base_;
        for (const written_line& each : lines) written.deviations.push_back(each.words);
        return canonical(std::move(written));
    }
    [[nodiscard]] label_list sites_in(const line_list& lines) {
        return run(machine_, schedule_with(lines), {.detail = trace_detail::notes}, space_).sites;
    }
    [[nodiscard]] trial_names names_in(const line_list& lines) {
        return trial_names(sites_in(lines));
    }
    /// Returns nullopt if the schedule is refused, as two crashes at one site are.
    [[nodiscard]] std::optional<outcome_digest> outcome_of(const schedule& written) {
        outcome_digest digest;
        const run_options options{
            .detail = trace_detail::notes, .record_sites = false, .listener = &digest};
        const auto failure = run(machine_, written, options, space_).violation;
        return failure && failure->kind == "bad schedule" ? std::nullopt : std::optional(digest);
    }

    [[nodiscard]] const search_gap* gap_of(const written_line& line) const {
        const auto gap = std::ranges::find_if(
            gaps_, [&](const search_gap& each) { return excludes(each, line, offer_); });
        return gap == gaps_.end() ? nullptr : &*gap;
    }
    [[nodiscard]] const search_gap* gap_of(const line_list& lines) {
        for (const written_line& line : lines)
            if (const search_gap* const gap = gap_of(line)) return gap;
        const schedule written = schedule_with(lines);
        const label_list sites = sites_in(lines);
        for (const search_gap& gap : gaps_) {
            if (gap.subject == gap_subject::same_site && lines.size() == 2 &&
                hide_each_other(lines[0], lines[1]))
                return &gap;
            for (const written_line& line : lines)
                if (excludes_wait(gap, line, written, sites)) return &gap;
        }
        return nullptr;
    }

    /// A wait that only `delay` tries counts against the bound of that kind, not that of `order`.
    [[nodiscard]] bool exceeds_delays(const line_list& lines) {
        if (!plan_.reverses(fault_kind::delay)) return false;
        const std::vector<search_gap> gaps =
            gaps_of(fault_plan::of(fault_kind::order), all_fault_kinds(machine_));
        const schedule written = schedule_with(lines);
        const label_list sites = sites_in(lines);
        const auto is_delay = [&](const written_line& line) {
            if (line.action.kind == fault_kind::local_order)
                return !plan_.allows(fault_kind::local_order);
            return std::ranges::any_of(
                gaps, [&](const auto& it) { return excludes_wait(it, line, written, sites); });
        };
        return std::cmp_greater(std::ranges::count_if(lines, is_delay),
                                plan_.most_of(fault_kind::delay));
    }

    /// --symmetry assumes that this is false, and says so.
    [[nodiscard]] bool is_asymmetric(schedule written, std::uint64_t outcome) {
        const name_map swapped{{"n2", "n3"}, {"n3", "n2"}};
        for (deviation& each : written.deviations) {
            each.site = site_label(with_names(each.site.text(), swapped));
            for (std::string& word : each.arguments) word = with_names(word, swapped);
        }
        return outcome_of(canonical(std::move(written)))->under(reduction::symmetry) != outcome;
    }

    void compare(const line_list& lines) {
        const schedule written = schedule_with(lines);
        const auto digest = outcome_of(written);
        if (!digest) return;
        for (const auto& [used, outcomes] : outcomes_) {
            if (outcomes.contains(digest->under(used))) continue;
            if (const search_gap* const gap = gap_of(lines)) {
                ++tally_.excused[gap->text];
                return;
            }
            if (exceeds_delays(lines)) return;
            if (used == reduction::symmetry && is_asymmetric(written, digest->under(used)))
                continue;
            if (!has_failed_.insert(used).second) return;
            tally_.failures.push_back(
                (shape_.is_small ? "small machine " : "machine ") + std::to_string(shape_.seed) +
                ", reduction " + reduction_names.at(static_cast<std::size_t>(used)) + ": " +
                in_words(plan_) + " misses the outcome of\n" + to_text(written));
            return;
        }
    }

    machine_shape shape_;
    fault_plan plan_;
    closure_tally& tally_;
    application machine_ = random_machine(shape_);
    schedule base_ = undisturbed(machine_, {});
    std::vector<node_id> nodes_ = nodes_of(settings_of(machine_, base_.application).value());
    std::vector<fault_step> custom_{{"forget", {"NODE", "key"}}};
    site_offer offer_{plan_, machine_.rewrites, nodes_, custom_};
    std::vector<search_gap> gaps_ = gaps_of(plan_, all_fault_kinds(machine_));
    std::map<reduction, std::set<std::uint64_t>> outcomes_;
    std::set<reduction> has_failed_;
    workspace space_;
};

}  // namespace closure_test
