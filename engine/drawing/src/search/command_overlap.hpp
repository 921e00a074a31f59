#pragma once

#include "search_space.hpp"

namespace partita::detail {

/// How many commands may run at once. If the application does not say, some trials overlap them,
/// at first without faults, so that a failure which needs none is found without any.
class command_overlap {
   public:
    explicit command_overlap(const search_space&);
    /// Draws no overlap that the application has not declared.
    void keep_to_declared() { declared_ = safe_clients(); }

    /// Call within rc::gen::exec.
    [[nodiscard]] std::size_t draw_clients() const;
    [[nodiscard]] std::size_t safe_clients() const { return std::max<std::size_t>(declared_, 1); }
    [[nodiscard]] bool is_undeclared(std::size_t clients) const {
        return declared_ == 0 && clients > 1;
    }
    /// Whether a trial with that many may have faults by now.
    [[nodiscard]] bool allows_faults(std::size_t clients) const;
    void learn(const schedule&, const trial_report&);

   private:
    std::size_t declared_;  // 0: unknown
    std::uint64_t held_ = 0;
};

}  // namespace partita::detail
