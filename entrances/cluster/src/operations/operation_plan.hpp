#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <partita/images/image.hpp>
#include <partita/runtime/ids.hpp>

/// What a cluster file lets an operator do; see docs/programs/operations.md.
namespace partita::detail {

// The placeholders in the commands of an operator.
inline constexpr const char* contact_placeholder = "server";
inline constexpr const char* node_placeholder = "node";
inline constexpr const char* address_placeholder = "address";

/// In trial_tally::operated.
inline constexpr const char* cold_start_name = "cold-start";

struct operator_command {
    std::vector<std::string> words;
    bool is_local = false;  ///< it runs on the machine of its node, not on that of the operator
};

enum class membership_hook : std::uint8_t { pre_join, post_join, pre_leave, post_leave };

/// What can happen to one server. An empty command stands for none.
struct node_plan {
    std::vector<std::string> upgrade{};
    std::shared_ptr<const images::image> upgrade_image{};  ///< null: its image stays
    bool joins_late = false;
    bool may_leave = false;
    bool may_be_replaced = false;
    std::vector<std::string> replacement{};  ///< in place of its command, from then on
    std::vector<std::string> cold_start{};   ///< the same, for one start after a full stop
    std::multimap<membership_hook, operator_command> hooks{};
};

struct operation_plan {
    node_id machine{};  ///< of the operator
    std::map<std::string, operator_command> admin{};
    bool may_downgrade = false;
    /// Runs when all servers have started again after a full stop.
    std::vector<std::string> cold_start{};
};

}  // namespace partita::detail
