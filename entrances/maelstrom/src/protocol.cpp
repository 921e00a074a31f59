// A payload is `TYPE{MEMBERS}`. `, "SOURCE", "DESTINATION"` follows if these are not the
// names of the envelope's nodes.

#include "protocol.hpp"

#include <algorithm>

#include <partita/runtime/text_message.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>

namespace partita::maelstrom {
namespace {

struct text_sender : context {
    explicit text_sender(const context& self) : context(self) {}

    void send_text(node_id target, const std::string& type, std::string_view text) {
        envelope_ptr output = make_envelope(text_message_type(type));
        output->payload.assign(std::as_bytes(std::span(text)));
        send_envelope(actor_id::named(target, actor_name), std::move(output), {});
    }
};

/// Returns a word that can be part of a site label.
std::string label_word(const std::string& type) {
    constexpr std::size_t bytes_max = 64;
    std::string word = type.empty() ? "_" : type.substr(0, bytes_max);
    for (char& each : word) {
        const bool is_letter = (each >= 'a' && each <= 'z') || (each >= 'A' && each <= 'Z');
        if (!is_letter && !is_digit(each) && each != '-') each = '_';
    }
    // These are the names of messages that the runtime itself handles.
    for (const char* each : {"down", "monitor_request", "request_failed", "undelivered",
                             "actor_exit_signal", "actor_unlink_request"}) {
        if (word == each) word += '_';
    }
    return word;
}

}  // namespace

const json_bounds& message_bounds() {
    static const json_bounds bounds{.noun = "a message", .depth_max = 64};
    return bounds;
}

json_value json_of(std::string_view text) { return parse_json(text, message_bounds()).value(); }

std::string json_text(const json_value& value, key_order order) {
    if (const auto* text = std::get_if<std::string>(&value.is)) return json_quoted(*text);
    if (const auto* number = std::get_if<std::int64_t>(&value.is)) return std::to_string(*number);
    if (const auto* number = std::get_if<std::uint64_t>(&value.is)) return std::to_string(*number);
    if (const auto* digits = std::get_if<json_digits>(&value.is)) return digits->text;
    if (const auto* flag = std::get_if<bool>(&value.is)) return *flag ? "true" : "false";
    std::vector<std::string> parts;
    if (const auto* items = std::get_if<json_value::list>(&value.is)) {
        for (const json_value& each : *items) parts.push_back(json_text(each, order));
        return json_array(parts);
    }
    const auto* members = std::get_if<json_value::object>(&value.is);
    if (members == nullptr) return "null";
    for (const json_member& each : *members)
        parts.push_back(json_quoted(each.key) + ":" + json_text(each.value, order));
    if (order == key_order::sorted) std::ranges::sort(parts);
    return '{' + joined(parts, ",") + '}';
}

std::string edn_text(const json_value& value) {
    if (const auto* items = std::get_if<json_value::list>(&value.is))
        return '[' + joined_names(*items, edn_text, " ") + ']';
    if (const auto* members = std::get_if<json_value::object>(&value.is)) {
        const auto entry = [](const json_member& it) {
            return json_quoted(it.key) + " " + edn_text(it.value);
        };
        return '{' + joined_names(*members, entry) + '}';
    }
    return std::holds_alternative<std::monostate>(value.is) ? "nil" : json_text(value);
}

json_object body_of_type(std::string_view type) { return json_object().text("type", type); }

void send_message(context& self, node_id target, message output) {
    const std::string type = json_reader(output.body, "body")["type"].text();
    const std::string word = label_word(type);
    std::erase_if(std::get<json_value::object>(output.body.is),
                  [&](const json_member& it) { return it.key == "type" && word == type; });
    std::string text = word + json_text(output.body);
    if (output.source != self.node().name() || output.destination != target.name())
        text += ", " + json_quoted(output.source) + ", " + json_quoted(output.destination);
    text_sender(self).send_text(target, word, text);
}

std::optional<message> message_in(const envelope& input) {
    const std::string type(input.type->name);
    const std::string text =
        print_text_message(input.payload.bytes()).replace(0, type.size(), 1, '[') + ']';
    auto output = read_json(text, "", message_bounds(), [&](const json_reader& root) {
        const auto parts = root.items();
        if (parts.empty()) root.expected("a body");
        message content{input.source.node.name(), input.destination.node.name(), parts[0].value()};
        if (parts.size() == 3) {
            content.source = parts[1].text();
            content.destination = parts[2].text();
        }
        if (!parts[0].has("type")) {
            auto& members = std::get<json_value::object>(content.body.is);
            members.insert(members.begin(), {"type", {type}});
        }
        return content;
    });
    return output ? std::optional(std::move(*output)) : std::nullopt;
}

}  // namespace partita::maelstrom
