#pragma once

#include <functional>
#include <memory>

#include <cli/options/declaration.hpp>
#include <cli/options/trial_options.hpp>

namespace partita::cli {

/// The options of `run` that need the guest kernel, which a user's own program does not link.
class run_wrapper {
   public:
    struct wrapped_outcome {
        outcome result;
        bool is_halted = false;  ///< by a signal or the budget; no further trial may follow
    };

    virtual ~run_wrapper() = default;
    /// Calls `trial`, which runs the subject in this process or a fork, with these options in
    /// effect. `is_json`: standard output is for the report alone. Throws failure.
    virtual wrapped_outcome run(const subject&, const std::function<outcome()>& trial,
                                bool is_json) = 0;
    /// The same for a further trial, of which only the outcome matters. It gets the rest of the
    /// budget.
    virtual wrapped_outcome run_quietly(const subject&, const std::function<outcome()>& trial) = 0;
    /// Writes the result files of run(). Programs can see them, so no trial may follow.
    virtual void deliver_files(const subject&) = 0;
};

/// Declares the options in the sub-command `run`.
using run_wrapper_maker = std::shared_ptr<run_wrapper> (*)(declaration&);

/// `make_wrapper` may be null.
void add_run(declaration&, session&, run_wrapper_maker make_wrapper);

}  // namespace partita::cli
