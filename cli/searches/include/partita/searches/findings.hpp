#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <partita/corpus/corpus.hpp>
#include <partita/schedules/search.hpp>

#include <partita/options/trial_options.hpp>
#include <partita/workers/isolation.hpp>

namespace partita::cli {

struct finding_options {
    std::string corpus_file;
    bool save = true;
    std::uint64_t save_most = 100;
    std::string strategy;
    std::string seed;
};

/// What a search has found, stored as soon as it is found, so that an end by force loses nothing. A
/// failing set of decisions of which no proper subset failed before is minimal when sets come
/// fewest first; that is what is kept. The corpus is made with the first finding and not before;
/// when it cannot be written the search goes on.
class findings {
   public:
    using describe_function = std::function<schedule(const decision_set&)>;

    /// Throws failure when the corpus is there but cannot be used.
    findings(const application&, const isolation_options&, finding_options);

    /// Runs the failing trial once more for its words, and stores it when it is minimal so far.
    void add(const failing_trial&, const describe_function&);
    /// Stores a violated schedule that was just run. Returns it as a counterexample.
    const counterexample& add(schedule, const trial_report&);
    /// The same in place of the one added last, which it was shrunk from.
    const counterexample& replace(schedule, const trial_report&);
    /// Forgets the one added last; in the corpus, too, unless it was there before.
    void withdraw();

    [[nodiscard]] const std::vector<counterexample>& all() const { return found_; }
    [[nodiscard]] std::vector<std::string> stored_ids() const;
    /// The shortest name of a finding in the corpus, or nothing when it is not there.
    [[nodiscard]] std::optional<std::string> name_of(const counterexample&) const;
    void warn_if_unsaved() const;
    /// The first trial that did not come out the same again.
    [[nodiscard]] const std::optional<nondeterminism>& leak() const { return leak_; }

   private:
    [[nodiscard]] bool is_minimal(const decision_set&);
    void compare(const failing_trial&, const schedule&, const outcome&);
    [[nodiscard]] counterexample made_of(schedule, const trial_report&) const;
    void store(const counterexample&);
    void remove(const std::string& id);

    const application& application_;
    isolation_options isolation_;
    finding_options options_;
    std::optional<corpus> corpus_;
    std::vector<decision_set> minimal_;  ///< each sorted
    std::vector<counterexample> found_;
    std::vector<std::string> stored_;
    bool last_is_new_ = false;  ///< to the corpus
    std::optional<error> error_;
    std::optional<nondeterminism> leak_;
};

}  // namespace partita::cli
