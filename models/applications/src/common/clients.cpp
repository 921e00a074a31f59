#include "clients.hpp"

#include <partita/schedules/codec.hpp>
#include <partita/trials/clients.hpp>

namespace partita::common {

command_definition idle_command(std::vector<std::string> durations) {
    return {.usage = "idle DURATION",
            .about = "waits for this long, so that updates can spread",
            .run =
                [](fiber_context& self, const command& request) {
                    const auto time = parse_duration(request.arguments[0]);
                    if (!time) return response::fail("expected a duration, such as 20ms");
                    self.sleep(*time);
                    return response::ok();
                },
            .arguments = one_of(std::move(durations))};
}

client_history register_history(const history& operations) {
    history accesses;
    for (const operation& each : operations) {
        const std::string& name = each.command.name;
        const bool writes = name == "write" || name == "append" || name == "delete";
        const bool has_read = name == "read" && each.response.kind == response_kind::ok;
        if (writes || has_read) accesses.push_back(each);
    }
    client_history all = clients_of(accesses);
    for (client_operation& each : all) {
        if (each.function == "delete" || each.function == "read") each.argument = {};
        if (each.function == "delete") each.function = "write";
        const std::string* const text = each.result.text();
        if (text != nullptr && *text == not_found) each.result = {};
    }
    return all;
}

}  // namespace partita::common
