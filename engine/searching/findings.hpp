#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <partita/corpus/corpus.hpp>
#include <partita/schedules/search.hpp>

#include <engine/replaying/failure_needs.hpp>
#include <engine/replaying/search_origin.hpp>
#include <engine/replaying/subject.hpp>
#include <partita/workers/isolation.hpp>

namespace partita::engine {

struct finding_options {
    std::string corpus_file;
    bool save = true;
    std::uint64_t save_most = 100;
    std::string strategy;
    std::string seed;
    /// Sees each finding before it is stored, and may throw to abandon the search.
    std::function<void(const schedule&)> screen{};
    search_origin origin{};
};

/// Stores each finding of a search immediately, so that killing the process loses none. Keeps a set
/// of decisions only if no subset failed before, which makes it minimal if smaller sets come first.
/// The first finding creates the corpus. A write error does not stop the search.
class findings {
   public:
    using describe_function = std::function<schedule(const decision_set&)>;

    /// Throws failure if the corpus exists but is unusable.
    findings(const application&, const isolation_options&, finding_options);

    /// If the trial is minimal so far, runs it again for a full report and stores it.
    void add(const failing_trial&, const describe_function&);
    /// Stores a violated schedule that was just run. Returns it as a counterexample.
    const counterexample& add(schedule, const trial_report&);
    /// Replaces the last finding with its shrunk form.
    const counterexample& replace(schedule, const trial_report&, const failure_needs&);
    /// Removes the last finding, also from the corpus unless it was already there.
    void withdraw();

    /// For a search to count in, so that its findings store what it has seen of their assertions.
    [[nodiscard]] assertion_counts& assertions() { return options_.origin.assertions; }
    [[nodiscard]] const std::vector<counterexample>& all() const { return found_; }
    [[nodiscard]] const std::vector<std::string>& stored_ids() const { return stored_; }
    /// Returns the finding's shortest id prefix, or nullopt if it was not stored.
    [[nodiscard]] std::optional<std::string> name_of(const std::string& id) const;
    [[nodiscard]] const std::string& corpus_file() const { return options_.corpus_file; }
    void warn_if_unsaved() const;
    /// The first nondeterministic trial.
    [[nodiscard]] const std::optional<nondeterminism>& leak() const { return leak_; }

   private:
    [[nodiscard]] counterexample entry_for(schedule, const trial_report&) const;
    [[nodiscard]] bool is_minimal(const decision_set&);
    void compare(const failing_trial&, const schedule&, const outcome&);
    void update_last(const failure_needs&);
    void store(const counterexample&);
    void remove(const std::string& id);

    const application& application_;
    isolation_options isolation_;
    finding_options options_;
    std::optional<corpus> corpus_;
    std::vector<decision_set> minimal_;  ///< each sorted
    std::vector<counterexample> found_;
    schedule last_input_;  ///< of the last of them, as it was passed
    std::vector<std::string> stored_;
    bool last_is_new_ = false;  ///< to the corpus
    std::optional<error> error_;
    std::optional<nondeterminism> leak_;
};

}  // namespace partita::engine
