#include "dispatch.hpp"

#include <array>

#include "../tasks/gaps.hpp"

namespace partita::guest {
namespace {

/// Filled during the boot, so all real processes have the same copy.
constinit std::array<call_handler, 512> handlers{};

}  // namespace

void set_handler(long number, const call_handler& handler) {
    if (!processor::has_call(number)) return;
    const protocol::table_row* const row = find_row(row_family::call, number);
    if (row == nullptr || row->level == protocol::support::refused ||
        handlers[as<std::size_t>(number)].invoke != nullptr)
        reach_limit("defect of Partita: unexpected function for call " + std::to_string(number));
    handlers[as<std::size_t>(number)] = handler;
}

void check_handlers() {
    for (std::size_t number = 0; number < handlers.size(); ++number) {
        const protocol::table_row* const row = find_row(row_family::call, as<long>(number));
        if (row != nullptr && handlers[number].invoke == nullptr &&
            (row->level == protocol::support::complete || row->level == protocol::support::partial))
            reach_limit("defect of Partita: no function for " + std::string(row->name));
    }
}

long dispatch(const call_request& call) {
    const long number = call.number;
    TRY(enter_row(row_family::call, number, -ENOSYS));
    const call_handler& handler = handlers[as<std::size_t>(number)];
    return handler.invoke == nullptr ? 0 : handler.invoke(handler.function, call.arguments.data());
}

}  // namespace partita::guest
