#pragma once

#include <any>
#include <cstdint>
#include <exception>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <partita/trials/drawn_arguments.hpp>
#include <partita/trials/live_trial.hpp>
#include <partita/trials/model_client.hpp>

namespace partita::detail {

struct model_rules;

/// For a handler of all exceptions: returns the violation if the current one is RapidCheck's.
[[nodiscard]] std::optional<assertion_failed> current_assertion();

/// Runs the commands of an rc::state model in one trial. After an unknown outcome, the system may
/// be in several states. A command then runs once, and its code is repeated with the same responses
/// for each further state. It fails only if it fails in all.
class model_session {
   public:
    /// The arguments must outlive this. Requires: is_model_command().
    model_session(const command_definition&, live_trial&, const std::vector<node_id>& nodes);

    /// Commands are drawn for the state in which all earlier ones have taken effect, so no fault
    /// changes them. Throws bad_argument if the model no longer has the written one.
    [[nodiscard]] std::optional<drawn_command> draw(const drawn_command& written) const;
    /// Skips a command whose precondition may not hold. Returns false if unknown outcomes have kept
    /// it from being checked. Throws assertion_failed.
    [[nodiscard]] bool run(const drawn_command&);
    /// Whether none has succeeded of at least that many commands.
    [[nodiscard]] bool is_idle_after(std::size_t count) const {
        return commands_due_ >= count && !has_passed_;
    }

   private:
    friend class partita::model_client;

    struct possible_state {
        std::any model;
        std::vector<std::size_t> pending{};  ///< of commands_, which may still take effect
    };
    enum class ending : std::uint8_t { passed, failed, unknown, refused, unjudged };

    /// Whether the possible states are no longer known, so that no command runs any more.
    [[nodiscard]] bool is_lost() const { return states_.empty(); }
    [[nodiscard]] response take(const std::string& line);
    [[nodiscard]] ending attempt(const std::function<void()>&);
    void add_state(possible_state);
    void add_late_effects();
    void run_in_each_state(const drawn_command&);

    const command_definition& definition_;
    const model_rules& rules_;
    live_trial& trial_;
    const std::vector<node_id>& nodes_;
    model_client client_{*this};
    std::any intended_;
    std::vector<possible_state> states_;
    std::vector<std::any> commands_;
    std::size_t commands_due_ = 0;
    bool has_passed_ = false;
    std::exception_ptr interruption_;  // of the trial, which the user's code may have caught
    // Of the current command.
    std::vector<std::pair<std::string, response>> calls_;
    std::optional<std::size_t> next_call_;  // nothing between two attempts
    std::optional<ending> forced_ending_;   // holds even if the user's code catches everything
    std::optional<assertion_failed> failure_;
    std::any system_;  // last, because its destructor may use the client
};

}  // namespace partita::detail
