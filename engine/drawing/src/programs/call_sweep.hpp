#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <partita/trials/explore.hpp>

#include <partita/trials/explore.hpp>

#include "measured_trial.hpp"

namespace partita::detail {

using shared_trial = std::shared_ptr<const measured_trial>;

/// What one trial of the sweep tries.
struct sweep_turn {
    std::size_t call = 0;
    std::size_t fault = 0;                    ///< a row of the table in call_sweep.cpp
    std::optional<std::size_t> first_call{};  ///< set if it is the second of a pair
    deviation line{};
    /// Unless empty, the trial has no fault. It shows which calls this test causes alone.
    std::string single_test{};
};

/// Tries each fault at each call between services, and then at pairs of calls, as Filibuster does
/// (Meiklejohn et al., SoCC 2021). A trial with such a fault may show new calls, which join the
/// others. In a long suite, the trials of a call run only the test that causes it. The output
/// depends only on the sequence of calls.
class call_sweep {
   public:
    /// The arguments must outlive this.
    explicit call_sweep(const fault_plan& plan) : plan_(plan) {}

    /// For a trial without faults.
    void learn_world(const shared_trial&);
    /// For the trial of a turn, which has held.
    void learn_turn(const sweep_turn&, const shared_trial&);
    /// For the trial of sweep_turn::single_test, which is null unless it has held.
    void learn_single_test(const std::string& test, const shared_trial&);
    /// The fault of the turn has acted, and the trial has a verdict.
    void note_tried(const sweep_turn&);

    [[nodiscard]] bool has_single() const { return next_single().has_value(); }
    [[nodiscard]] bool has_pair() const { return !waiting_pairs_.empty(); }
    /// About how many trials of one test cost as much as one of all. 1 for a short suite.
    [[nodiscard]] std::uint32_t saving() const { return saving_; }
    // These return the whole schedule too. Each requires its function above.
    [[nodiscard]] std::pair<sweep_turn, schedule> take_single();
    [[nodiscard]] std::pair<sweep_turn, schedule> take_pair();
    /// Whether its fault outlasts any workload, so that no trial can build on it.
    [[nodiscard]] static bool is_lasting(const schedule&);

    /// Adds to the inventory, and names what the sweep leaves out.
    void report(explore_outcome&) const;

   private:
    /// One occurrence of a call, at the service that receives it.
    struct call_place {
        shared_trial trial;
        const moment* request = nullptr;
        const moment* reply = nullptr;  ///< may be null
        std::size_t repeat = 1;         ///< its number among the equal calls of its request
        bool is_in_request = false;
    };
    enum class state : std::uint8_t { unsuitable, waiting, taken, tried };
    struct known_call {
        std::string name;
        call_place place;
        bool is_revealed = false;     ///< only a trial with a fault has it
        std::vector<state> states{};  ///< by fault
        /// Unless empty, the call waits for a trial in which this test runs alone.
        std::string test{};
        /// Unless empty, an earlier test has the same call, and this is that of the named test.
        std::string further_test{};
    };
    struct call_pair {
        call_place second;  ///< in a trial with a fault at the first call
        bool is_tried = false;
    };
    using pair_key = std::pair<std::size_t, std::size_t>;

    [[nodiscard]] static std::vector<std::pair<std::string, call_place>> calls_in(
        const shared_trial&);
    /// Returns its index, or nothing if there are too many.
    std::optional<std::size_t> add_call(const std::string& name, const call_place&);
    /// Another test may take another path through the same request, so its call gets the leading
    /// faults too.
    void add_further_call(const std::string& name, const std::string& test, const call_place&);
    /// In a long suite, the newest call then waits for the trial of its test.
    void assign_test(const std::string& test);
    [[nodiscard]] static std::string title_of(const known_call&);
    /// Moves it into the trial of its test, if that has the call.
    static void move_to_test(known_call&, const shared_trial&);
    [[nodiscard]] bool suits(std::size_t fault, const call_place&) const;
    /// For the second call of a pair.
    [[nodiscard]] std::vector<std::size_t> suitable_faults(const call_place&) const;
    [[nodiscard]] std::optional<pair_key> next_single() const;
    [[nodiscard]] static std::pair<sweep_turn, schedule> with_line(sweep_turn, const call_place&);

    const fault_plan& plan_;
    std::vector<known_call> calls_;
    std::map<std::string, std::size_t> indices_;     // of the calls, by name
    std::set<std::pair<node_id, node_id>> queried_;  // the links whose queries get a hang
    std::map<pair_key, call_pair> pairs_;
    std::vector<pair_key> waiting_pairs_;
    std::set<std::string> awaited_tests_;               // whose trials have been drawn
    std::map<std::string, shared_trial> single_tests_;  // that have run; null unless they have held
    std::set<std::pair<std::string, std::string>> calls_of_tests_;  // the names of both
    bool is_long_suite_ = false;
    std::uint32_t saving_ = 1;
    bool is_full_ = false;
    bool has_many_repeats_ = false;
};

}  // namespace partita::detail
