#pragma once

#include <functional>
#include <optional>
#include <string>

#include <partita/trials/application.hpp>
#include <partita/trials/run.hpp>

namespace partita::engine {

/// A machine has one processor by default, and many tests assume more. If a single program does not
/// hold without any fault, runs it with several. Likewise, runs a trial with disk errors
/// with the other value of `disk-exits`. Returns a sentence if it then holds.
[[nodiscard]] std::optional<std::string> default_need(
    const application&, const schedule&, const trial_report&,
    const std::function<outcome(const schedule&)>& run_trial);

}  // namespace partita::engine
