#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "linear_search.hpp"

namespace partita::detail {

/// Explains why claims have no legal order. Finds the shortest illegal prefix in real time, the
/// illegal operation, the states it could meet, and the operations the proof needs.
class order_explainer {
   public:
    /// `reached` is linear_search::reached() of the failed search. Takes about `steps_max` steps.
    order_explainer(const search_context&, search_claims, std::uint64_t reached,
                    std::uint64_t steps_max);

    /// Whether the prefix before `end` is illegal. If so, drops the rest.
    [[nodiscard]] bool breaks_before(std::uint64_t end);
    /// Truncates to the shortest illegal prefix and returns its end.
    std::uint64_t shorten();
    /// Returns a `violated` outcome. The caller sets `kind` and `steps`.
    [[nodiscard]] check_outcome explain();
    [[nodiscard]] std::uint64_t steps() const { return steps_; }

   private:
    search_end decide(const search_claims&, std::uint64_t steps_max);
    [[nodiscard]] search_claims prefix_until(std::uint64_t end);
    std::uint64_t cut_to_first_illegal();
    [[nodiscard]] bool is_proved_by(search_claims, std::uint64_t steps_max);
    void relax_others();
    void add_causes();
    [[nodiscard]] search_claims relaxed(const std::vector<std::size_t>& indices);
    search_claim unknown(search_claim);

    [[nodiscard]] std::vector<std::uint32_t> states_tried();
    [[nodiscard]] search_claims pinned_to(std::uint32_t state, search_claims);
    void find_alternatives();
    void find_unreachable_state();

    [[nodiscard]] std::string contrast() const;
    [[nodiscard]] std::string evidence_text() const;
    [[nodiscard]] std::string quote(std::size_t index) const;

    search_context context_;
    search_claims claims_;
    std::uint64_t reached_;
    std::uint64_t steps_max_;
    std::uint64_t steps_ = 0;
    std::uint64_t end_ = client_operation::never;
    std::map<std::size_t, std::uint32_t> unknown_numbers_;  // by index in the history

    std::size_t illegal_ = SIZE_MAX;   // its index in the history
    std::vector<std::size_t> others_;  // other indices that the proof needs
    std::set<std::pair<history_value, std::string>> alternatives_;  // results, descriptions
    std::vector<std::uint32_t> alternative_states_;
    std::vector<std::size_t> last_order_;  // that decide() found
    std::size_t failure_ = SIZE_MAX;       // the operation whose failure ends the prefix
    bool is_shortest_ = true;              // false: a bound ended the search for the prefix
    bool states_described_ = true;
    std::string unreachable_state_;  // an unreachable state that the illegal operation needs
};

/// "1", "1 or 2", "1, 2 or 3".
[[nodiscard]] std::string enumerated(const std::vector<std::string>&, const std::string& last);

/// Formats a key, without quotes if it is a string.
[[nodiscard]] std::string name_of_key(const history_value&);

}  // namespace partita::detail
