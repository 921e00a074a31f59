// The operator's tool: `ctl SERVER health|lead` or `ctl SERVER add|remove NODE ADDRESS`.

#include <cstdio>

#include "connections.hpp"
#include "json_field.hpp"

int main(int count, char** words) {
    if (count != 3 && count != 5) return 2;
    std::string request = std::string(R"({"f":")") + words[2];
    if (count == 5) request = request + R"(","node":")" + words[3] + R"(","address":")" + words[4];
    connections servers("7000");
    const auto ask = [&](const std::string& server) -> std::string {
        if (!servers.send(server, request + "\"}\n")) return "no connection";
        return servers.read_line(server).value_or("no answer");
    };
    std::string answer = ask(words[1]);
    const std::string leader = json_field(answer, "leader");
    if (!leader.empty()) answer = ask(leader);
    if (answer == "{}") return 0;
    std::fprintf(stderr, "%s\n", answer.c_str());
    return 1;
}
