// The protocol of gossip.py, with a thread that repeats unacknowledged messages.

#include <iostream>
#include <mutex>
#include <set>
#include <thread>

#include <nlohmann/json.hpp>

int main() {
    using nlohmann::json;
    std::string name;
    std::set<std::string> neighbours;
    std::set<int> values;
    std::set<std::pair<std::string, int>> pending;
    std::mutex mutex;
    const auto send = [&](const std::string& peer, const json& body) {
        std::cout << json{{"src", name}, {"dest", peer}, {"body", body}} << std::endl;
    };
    const std::jthread repeater([&](const std::stop_token& stop) {
        while (!stop.stop_requested()) {
            std::this_thread::sleep_for(std::chrono::seconds(1));
            const std::lock_guard guard(mutex);
            for (const auto& [peer, value] : pending)
                send(peer, {{"type", "broadcast"}, {"message", value}});
        }
    });
    for (std::string line; std::getline(std::cin, line);) {
        const std::lock_guard guard(mutex);
        json request = json::parse(line);
        json& body = request["body"];
        const std::string source = request["src"];
        const std::string type = body["type"];
        const int value = body.value("message", 0);
        name = request["dest"];
        if (type == "broadcast_ok") {
            pending.erase({source, value});
            continue;
        }
        if (type == "topology") body["topology"][name].get_to(neighbours);
        if (type == "broadcast" && values.insert(value).second) {
            for (const std::string& peer : neighbours) {
                if (peer != source) pending.emplace(peer, value);
            }
        }
        send(source, {{"type", type + "_ok"},
                      {"in_reply_to", body["msg_id"]},
                      {"message", value},
                      {"messages", values}});
    }
}
