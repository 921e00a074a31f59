#include "client.hpp"

#include <partita/runtime/fiber_context.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/text/duration.hpp>

#include "actors.hpp"

namespace partita::maelstrom {
namespace {

/// After any error that is not listed, the request may still have taken effect.
response outcome_of_error(std::int64_t code) {
    constexpr std::pair<int, const char*> definite[] = {
        {1, "node-not-found"},
        {not_supported, "not-supported"},
        {temporarily_unavailable, "temporarily-unavailable"},
        {malformed_request, "malformed-request"},
        {14, "abort"},
        {key_does_not_exist, "key-does-not-exist"},
        {21, "key-already-exists"},
        {precondition_failed, "precondition-failed"},
        {30, "txn-conflict"}};
    for (const auto& [number, name] : definite) {
        if (number == code) return response::fail(name);
    }
    return response::unknown("error " + std::to_string(code));
}

}  // namespace

json_reader client::call(const std::string& type, json_object members) {
    constexpr duration timeout = std::chrono::seconds(5);
    const client_message request{members.text("type", type).done()};
    if (pace_ > duration{0}) self_.sleep(std::exchange(pace_, {}));
    const time_point deadline = later(self_.now(), timeout);
    for (;;) {
        const auto reply = self_.call<client_message>(self_.local(actor_name), request, timeout);
        if (!reply) throw request_error{response::unknown("timeout")};
        reply_ = json_of(reply->body);
        const json_reader body(reply_, "body");
        if (body["type"].text() == type + "_ok") return body;
        if (body["type"].text() != "error") body["type"].expected(type + "_ok or error");
        const std::int64_t code = integer_in(body["code"]);
        if (code != temporarily_unavailable || self_.now() >= deadline)
            throw request_error{outcome_of_error(code), code};
        self_.sleep(timeout / 10);
    }
}

command_function with_client(std::function<std::string(client&, const command&)> body) {
    return [body = std::move(body)](fiber_context& self, const command& request,
                                    const settings& config) {
        client connection(self, *parse_duration(config.value("pace")));
        try {
            return response::ok(body(connection, request));
        } catch (const request_error& error) {
            return error.outcome;
        } catch (const json_refusal& refusal) {
            self.note(protocol_error{"malformed reply",
                                     "replied to '" + to_text(request) + "': " + refusal.what()});
            return response::unknown("malformed reply");
        }
    };
}

std::int64_t integer_in(const json_reader& value) {
    const auto* const number = std::get_if<std::int64_t>(&value.value().is);
    if (number == nullptr) value.expected("an integer");
    return *number;
}

history_value history_value_of(const json_value& value) {
    if (std::holds_alternative<std::monostate>(value.is)) return {};
    if (const auto* number = std::get_if<std::int64_t>(&value.is)) return {*number};
    if (const auto* text = std::get_if<std::string>(&value.is)) return {*text};
    const auto* const items = std::get_if<json_value::list>(&value.is);
    if (items == nullptr) return {json_text(value, key_order::sorted)};
    history_values values;
    for (const json_value& each : *items) values.push_back(history_value_of(each));
    return {values};
}

client_history operations_of(const history& commands) {
    client_history operations = clients_of(commands);
    for (client_operation& each : operations) {
        if (each.outcome == response_kind::ok && each.result.text() != nullptr)
            each.result = history_value_of(json_of(*each.result.text()));
    }
    return operations;
}

}  // namespace partita::maelstrom
