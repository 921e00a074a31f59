// An adapter for servers that speak the protocol of adapters themselves, on port 7000. It follows
// one answer of the form {"type":"fail","leader":"NAME"}.

#include <iostream>

#include "connections.hpp"
#include "json_field.hpp"

int main() {
    connections servers("7000");
    for (std::string request; std::getline(std::cin, request);) {
        const auto ask = [&](const std::string& server) -> std::string {
            if (!servers.send(server, request + '\n'))
                return R"({"type":"fail","error":"no connection"})";
            return servers.read_line(server).value_or(R"({"error":"no answer"})");
        };
        std::string answer = ask(json_field(request, "server"));
        if (const std::string leader = json_field(answer, "leader"); !leader.empty())
            answer = ask(leader);
        if (!json_field(answer, "leader").empty()) answer = R"({"type":"fail"})";
        std::cout << answer << std::endl;
    }
}
