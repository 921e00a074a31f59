// The workload `log` on lists of Redis. Appends go to the primary, and reads to the named server.
// `adapter SERVER WORD...` instead sends one command, and exits with 1 if that fails.

#include <iostream>
#include <vector>

#include "connections.hpp"
#include "json_field.hpp"

namespace {

using words = std::vector<std::string>;

const std::string primary = "primary";
const std::string database = "1";

struct replies {
    words values;  // of all commands, with the elements of arrays in their place
    std::string error;
    bool was_sent = true;
};

std::string encode(const words& command) {
    std::string text = '*' + std::to_string(command.size()) + "\r\n";
    for (const std::string& word : command)
        text += '$' + std::to_string(word.size()) + "\r\n" + word + "\r\n";
    return text;
}

/// Sends the commands at once. No reply may be null or contain a line break.
replies call(connections& servers, const std::string& server, const std::vector<words>& commands) {
    std::string text;
    for (const words& command : commands) text += encode(command);
    if (!servers.send(server, text)) return {{}, "no connection", false};
    replies result;
    for (std::size_t pending = commands.size(); pending > 0; --pending) {
        std::optional<std::string> line = servers.read_line(server);
        const char type = line ? line->front() : '\0';
        if (type == '$') line = servers.read_line(server);
        if (!line) return {{}, "no answer"};
        line->pop_back();
        const std::string value = type == '$' ? *line : line->substr(1);
        if (type == '*')
            pending += std::stoul(value);
        else if (type == '-')
            result.error = value.substr(0, value.find(' '));
        else
            result.values.push_back(value);
    }
    return result;
}

std::string failure(const replies& result) {
    const std::string type = result.was_sent ? "info" : "fail";
    return R"({"type":")" + type + R"(","error":")" + result.error + R"("})";
}

/// The padding has a key of its own, so that reads stay small.
std::string append_entry(connections& servers, const std::string& request) {
    const std::string key = json_field(request, "key");
    const std::string padding(std::stoul(json_field(request, "size")), 'x');
    const replies result = call(servers, primary,
                                {{"SELECT", database},
                                 {"MULTI"},
                                 {"RPUSH", "log:" + key, json_field(request, "value")},
                                 {"SET", "padding:" + key, padding},
                                 {"EXEC"}});
    if (!result.error.empty()) return failure(result);
    const long length = std::stol(result.values.at(result.values.size() - 2));
    return R"({"value":)" + std::to_string(length - 1) + '}';
}

std::string read_entries(connections& servers, const std::string& request) {
    const std::string start = json_field(request, "offset");
    const replies result =
        call(servers, json_field(request, "server"),
             {{"SELECT", database}, {"LRANGE", "log:" + json_field(request, "key"), start, "-1"}});
    if (!result.error.empty()) return failure(result);
    std::string entries;
    long offset = std::stol(start);
    for (auto it = result.values.begin() + 1; it != result.values.end(); ++it)
        entries += (entries.empty() ? "[" : ",[") + std::to_string(offset++) + ',' + *it + ']';
    return R"({"value":[)" + entries + "]}";
}

}  // namespace

int main(int count, char** arguments) {
    connections servers("6379");
    if (count > 2) {
        const replies result =
            call(servers, arguments[1], {words(arguments + 2, arguments + count)});
        if (result.error.empty()) return 0;
        std::cerr << result.error << '\n';
        return 1;
    }
    for (std::string request; std::getline(std::cin, request);) {
        const auto operation = json_field(request, "f") == "append" ? append_entry : read_entries;
        std::cout << operation(servers, request) << std::endl;
    }
}
