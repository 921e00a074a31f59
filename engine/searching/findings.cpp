#include <engine/searching/findings.hpp>

#include <algorithm>
#include <filesystem>
#include <span>

#include <engine/replaying/counterexamples.hpp>
#include <engine/replaying/lost_checks.hpp>
#include <engine/wording/failure.hpp>
#include <partita/workers/interruptions.hpp>

namespace partita::engine {

findings::findings(const application& application, const isolation_options& isolation,
                   finding_options options)
    : application_(application), isolation_(isolation), options_(std::move(options)) {
    std::error_code ignored;
    if (!options_.save) return;
    const std::filesystem::path file = options_.corpus_file;
    const bool can_wait =
        !std::filesystem::exists(file, ignored) &&
        (!file.has_parent_path() || std::filesystem::is_directory(file.parent_path()));
    if (can_wait) return;
    auto store = corpus::open(file, corpus::access::write);
    // A corpus that can only be read is no reason to refuse the search.
    if (store || !corpus::open(file, corpus::access::read))
        corpus_ = value_or_throw(std::move(store));
}

void findings::warn_if_unsaved() const {
    if (error_) warn("warning: not saved: " + error_->message);
}

void findings::add(const failing_trial& failing, const describe_function& describe) {
    if (found_.size() >= options_.save_most || leak_ || !is_minimal(failing.decisions)) return;
    const schedule described = describe(failing.decisions);
    const outcome again = run_isolated(application_, described, isolation_);
    compare(failing, described, again);
    if (leak_ || again.verdict != verdict::violated) return;
    schedule named = with_named_events(described, again);
    trial_report report = static_cast<const trial_report&>(again);
    name_requests(application_, named, report, traced_in_worker(application_, isolation_));
    (void)add(std::move(named), report);
}

const counterexample& findings::add(schedule input, const trial_report& report) {
    if (options_.screen) options_.screen(input);
    if (report.verdict == verdict::violated)
        interruptions::note_failure(true);  // storing can take long
    last_input_ = input;
    found_.push_back(entry_for(std::move(input), report));
    if (options_.save) store(found_.back());
    return found_.back();
}

const counterexample& findings::replace(schedule input, const trial_report& report,
                                        const failure_needs& needs) {
    if (found_.empty()) return add(std::move(input), report);
    // Storing runs the trial again, which an unchanged finding does not need.
    if (input == last_input_ && report.trace_hash == found_.back().trace_hash) {
        update_last(needs);
        return found_.back();
    }
    last_input_ = input;
    counterexample smaller = entry_for(std::move(input), report);
    store_needs(needs, smaller);
    const std::string before = std::exchange(found_.back(), std::move(smaller)).id;
    if (found_.back().id == before || !options_.save) return found_.back();
    // Add before removing, so that one entry survives if the process is killed.
    const bool was_new = last_is_new_;
    store(found_.back());
    if (was_new && !error_) remove(before);
    return found_.back();
}

/// A shrink that has changed nothing may still have seen the assertion of the finding hold.
void findings::update_last(const failure_needs& needs) {
    counterexample& last = found_.back();
    counterexample updated = last;
    store_needs(needs, updated);
    store_assertion(application_, options_.origin.assertions, updated);
    if (updated == last) return;
    last = std::move(updated);
    if (!options_.save || !last_is_new_ || error_) return;
    remove(last.id);
    store(last);
}

counterexample findings::entry_for(schedule input, const trial_report& report) const {
    const counterexample finding = counterexample_of(
        application_, std::move(input), report, options_.strategy, options_.seed, options_.origin);
    return options_.save ? for_corpus(application_, finding, options_.corpus_file) : finding;
}

void findings::withdraw() {
    if (last_is_new_) remove(found_.back().id);
    found_.pop_back();
    if (found_.empty()) interruptions::note_failure(false);
}

bool findings::is_minimal(const decision_set& decisions) {
    decision_set sorted = decisions;
    std::erase_if(sorted, [](const decision& each) { return each.action == wait_longer; });
    std::sort(sorted.begin(), sorted.end());
    const bool has_failing_subset = std::ranges::any_of(minimal_, [&](const auto& subset) {
        return std::includes(sorted.begin(), sorted.end(), subset.begin(), subset.end());
    });
    if (!has_failing_subset) minimal_.push_back(std::move(sorted));
    return !has_failing_subset;
}

void findings::compare(const failing_trial& failing, const schedule& described,
                       const outcome& again) {
    const bool same = again.verdict == failing.report.verdict &&
                      (may_kill_worker(again) || again.trace_hash == failing.report.trace_hash);
    if (same) return;
    const divergence hashes{0, "trace hash " + to_hex(failing.report.trace_hash),
                            "trace hash " + to_hex(again.trace_hash)};
    leak_ = nondeterminism{
        described, isolated_determinism(application_, described, isolation_).value_or(hashes)};
}

void findings::store(const counterexample& found) {
    if (error_) return;
    if (!corpus_) {
        auto opened = corpus::open(options_.corpus_file, corpus::access::write);
        if (!opened) {
            error_ = opened.error();
            return;
        }
        corpus_ = std::move(*opened);
    }
    if (const auto added = corpus_->add(found); !added) {
        error_ = added.error();
    } else {
        last_is_new_ = *added;
        stored_.push_back(found.id);
    }
}

void findings::remove(const std::string& id) {
    std::erase(stored_, id);
    if (const auto removed = corpus_->remove(id); !removed) error_ = removed.error();
}

std::optional<std::string> findings::name_of(const std::string& id) const {
    if (std::ranges::count(stored_, id) == 0) return std::nullopt;
    return short_id(*corpus_, id);
}

}  // namespace partita::engine
