#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include <engine/replaying/failure_needs.hpp>
#include <engine/replaying/schedule_source.hpp>
#include <partita/workers/isolation.hpp>

namespace partita::engine {

/// Stored counterexamples, as a reason to pass over a failure. A status in a corpus is only as new
/// as the last regress, so an entry counts only after a replay has shown that it still fails.
class known_bugs {
   public:
    /// The catalog must outlive this.
    known_bugs(const catalog&, const std::vector<stored_schedule>&, const isolation_options&);

    /// What the entries with this symptom need in the present build.
    [[nodiscard]] std::vector<failure_needs> needs_with(const violation&);

    /// Whether an entry has this failure, by whichever faults.
    [[nodiscard]] bool has_entry_for(const violation&);

    /// An entry whose replay has not ended by then excuses nothing, and is_cut() is true.
    void set_deadline(std::chrono::steady_clock::time_point deadline) { deadline_ = deadline; }
    [[nodiscard]] bool is_cut() const { return is_cut_; }

   private:
    struct entry {
        stored_schedule input;
        bool is_replayed = false;
        std::optional<failure_needs> needs{};  ///< if the replay fails as stored
        bool is_identified = true;  ///< otherwise the replay may have met any bug of its kind
    };

    void replay(entry&, const isolation_options&) const;
    void replay_in_time(entry&);
    [[nodiscard]] bool has_symptom(entry&, const violation&);

    const catalog& systems_;
    isolation_options isolation_;
    std::vector<entry> entries_;
    std::chrono::steady_clock::time_point deadline_ = std::chrono::steady_clock::time_point::max();
    bool is_cut_ = false;
};

/// The counterexamples that are about this application with these parameters, and are not marked
/// as fixed. `base` has the parameters.
[[nodiscard]] std::vector<stored_schedule> entries_about(const application&, const schedule& base,
                                                         std::vector<stored_schedule>);

/// All entries of a corpus. A missing file has none. Throws failure if it is unusable.
[[nodiscard]] std::vector<stored_schedule> entries_in(const std::string& corpus_file);

/// The other counterexamples of the corpus or directory of this one, if they can be read.
[[nodiscard]] std::vector<stored_schedule> entries_next_to(const stored_schedule&);

}  // namespace partita::engine
