// The services that nodes can use. The seed of the world decides which old states they show.

#include <algorithm>
#include <map>

#include "actors.hpp"

namespace partita::maelstrom {
namespace {

json_object error_body(error_number code, const std::string& text) {
    return body_of_type("error").number("code", code).text("text", text);
}

std::string canonical_text(const json_reader& value) {
    return json_text(value.value(), key_order::sorted);
}

/// Applies a read, write or cas to the JSON text of a value, which is empty if the key is missing.
json_object apply_to_value(const json_reader& request, std::string& value) {
    const std::string& type = request["type"].text();
    const bool creates = type == "cas" && request.has("create_if_not_exists") &&
                         canonical_text(request["create_if_not_exists"]) == "true";
    if (value.empty() && type != "write" && !creates)
        return error_body(key_does_not_exist, "key does not exist");
    if (type == "read") return body_of_type("read_ok").raw("value", value);
    // Some encoders leave out members that are null.
    const auto member = [&](std::string_view key) {
        return request.has(key) ? canonical_text(request[key]) : "null";
    };
    if (type == "cas" && !value.empty() && value != member("from"))
        return error_body(precondition_failed,
                          "current value " + value + " is not " + member("from"));
    value = member(type == "cas" ? "to" : "value");
    return body_of_type(type + "_ok");
}

class service : public behaviour {
   public:
    explicit service(std::vector<std::string> types = {"read", "write", "cas"})
        : types_(std::move(types)) {}

    void on_start(context&) final {}
    handling on_envelope(context& self, const envelope& input) final {
        const auto request = message_in(input);
        if (!request) return handling::undecodable;
        const json_reader body(request->body, "body");
        json_object reply;
        try {
            reply = std::ranges::count(types_, body["type"].text()) != 0
                        ? answer(self, body)
                        : error_body(not_supported, "unknown type of request");
        } catch (const json_refusal& refusal) {
            reply = error_body(malformed_request, refusal.what());
        }
        if (body.has("msg_id")) reply.raw("in_reply_to", canonical_text(body["msg_id"]));
        send_message(self, request->source.starts_with('c') ? client_relay : input.source.node,
                     {request->destination, request->source, json_of(reply.done())});
        return handling::handled;
    }

   private:
    virtual json_object answer(context&, const json_reader& request) = 0;

    std::vector<std::string> types_;
};

class timestamp_oracle final : public service {
   public:
    timestamp_oracle() : service(std::vector<std::string>{"ts"}) {}

   private:
    json_object answer(context&, const json_reader&) override {
        return body_of_type("ts_ok").number("ts", next_++);
    }

    std::uint64_t next_ = 0;
};

class linearizable_store final : public service {
    json_object answer(context&, const json_reader& request) override {
        return apply_to_value(request, values_[canonical_text(request["key"])]);
    }

    std::map<std::string, std::string> values_;
};

/// A request that changes nothing may run on any version since the last one that its node saw.
class sequential_store final : public service {
    json_object answer(context& self, const json_reader& request) override {
        auto& values = values_[canonical_text(request["key"])];
        values.try_emplace(0);
        std::uint64_t& version = versions_[self.sender().node];
        version += self.random().below(latest_ - version + 1);
        const std::string& old_value = std::prev(values.upper_bound(version))->second;
        std::string value = old_value;
        json_object reply = apply_to_value(request, value);
        if (value == old_value) return reply;
        value = values.rbegin()->second;
        version = ++latest_;
        return apply_to_value(request, values.emplace(version, value).first->second);
    }

    std::map<std::string, std::map<std::uint64_t, std::string>> values_;  // by key and version
    std::map<node_id, std::uint64_t> versions_;
    std::uint64_t latest_ = 0;
};

/// Each request merges one random replica into another, and then runs on a random replica.
class last_write_store final : public service {
    json_object answer(context& self, const json_reader& request) override {
        const auto any_replica = [&] { return self.random().below(replicas); };
        const std::size_t from = any_replica();
        const std::size_t to = any_replica();
        for (auto& [key, copies] : values_) copies[to] = std::max(copies[to], copies[from]);
        auto& [time, value] = values_[canonical_text(request["key"])][any_replica()];
        const std::string old_value = value;
        json_object reply = apply_to_value(request, value);
        if (value != old_value || request["type"].text() == "write") time = ++clock_;
        return reply;
    }

    static constexpr std::size_t replicas = 5;
    std::map<std::string, std::array<std::pair<std::uint64_t, std::string>, replicas>> values_;
    std::uint64_t clock_ = 0;
};

class reply_relay final : public behaviour {
   public:
    explicit reply_relay(std::vector<node_id> nodes) : nodes_(std::move(nodes)) {}

    void on_start(context&) override {}
    handling on_envelope(context& self, const envelope& input) override {
        const auto reply = message_in(input);
        if (!reply) return handling::undecodable;
        if (const auto home = node_of_client(reply->destination, nodes_))
            send_message(self, *home, *reply);
        return handling::handled;
    }

   private:
    std::vector<node_id> nodes_;
};

}  // namespace

std::unique_ptr<behaviour> make_service(node_id id, std::vector<node_id> nodes) {
    if (id == node_id("lin-kv")) return std::make_unique<linearizable_store>();
    if (id == node_id("seq-kv")) return std::make_unique<sequential_store>();
    if (id == node_id("lww-kv")) return std::make_unique<last_write_store>();
    if (id == node_id("lin-tso")) return std::make_unique<timestamp_oracle>();
    return std::make_unique<reply_relay>(std::move(nodes));
}

}  // namespace partita::maelstrom
