#pragma once

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <exception>
#include <map>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

/// The command line that every program of the socket benchmarks takes:
///     X srv ADDRESS:PORT [OPTION...]                        until SIGTERM, or until stdin closes
///     X cli ADDRESS:PORT echo N BYTES COUNT REPETITIONS [OPTION...]
///     X cli ADDRESS:PORT hol N BYTES MILLISECONDS REPETITIONS [OPTION...]
///     X local pingpong COUNT REPETITIONS
/// The hash ring programs have other tasks, and take the addresses of two servers:
///     X cli ADDRESS:PORT,ADDRESS:PORT ring|kvs N BYTES COUNT REPETITIONS [OPTION...]
namespace partita::bench {

struct endpoint {
    std::string address;
    std::uint16_t port = 0;
    [[nodiscard]] std::string text() const { return address + ":" + std::to_string(port); }
};

/// A parsed command line. `count` is requests per actor (echo, ring, kvs), milliseconds of pinging
/// (hol) or total messages (pingpong). A switch has the value 1 in `options`.
struct command {
    enum class task { serve, echo, hol, pingpong, ring, kvs };

    task mode = task::serve;
    std::string address;  // of the first server
    std::uint16_t port = 0;
    std::vector<endpoint> servers;
    std::size_t actors = 1;
    std::size_t payload_bytes = 0;
    std::size_t count = 0;
    std::size_t repetitions = 1;
    std::map<std::string, std::size_t, std::less<>> options;

    [[nodiscard]] std::size_t option(std::string_view name, std::size_t fallback) const {
        const auto entry = options.find(name);
        return entry == options.end() ? fallback : entry->second;
    }
};

/// An option that a program accepts. A switch takes no value.
struct option_spec {
    std::string name;
    bool is_switch = false;
};

/// The tasks that a client supports, and the number of servers that it needs.
struct client_tasks {
    std::map<std::string, command::task, std::less<>> by_name;
    std::size_t server_count;
};
inline const client_tasks two_node_tasks{
    {{"echo", command::task::echo}, {"hol", command::task::hol}}, 1};
inline const client_tasks ring_tasks{{{"kvs", command::task::kvs}, {"ring", command::task::ring}},
                                     2};

/// Thrown for an invalid command line. what() describes the expected input.
struct bad_command : std::runtime_error {
    using std::runtime_error::runtime_error;
};

namespace detail {

class command_reader {
   public:
    command_reader(int argc, char** argv, const std::vector<option_spec>& option_specs,
                   const client_tasks& tasks)
        : arguments_(argv + 1, argv + argc), option_specs_(option_specs), tasks_(tasks) {}

    command read() {
        const std::string role = next("srv, cli or local");
        if (role == "srv") {
            read_servers(1);
        } else if (role == "cli") {
            read_servers(tasks_.server_count);
            read_client();
        } else if (role == "local") {
            read_local();
        } else {
            throw bad_command("'" + role + "': expected srv, cli or local");
        }
        while (position_ < arguments_.size()) read_option();
        return command_;
    }

   private:
    std::string next(const std::string& expected) {
        if (position_ == arguments_.size()) throw bad_command("expected " + expected);
        return arguments_[position_++];
    }
    static std::size_t parse_unsigned(const std::string& argument, const std::string& expected,
                                      std::size_t value_max = SIZE_MAX / 2) {
        std::size_t value = 0;
        const auto [end, error] =
            std::from_chars(argument.data(), argument.data() + argument.size(), value);
        if (error != std::errc() || end != argument.data() + argument.size() || value > value_max) {
            throw bad_command("'" + argument + "': expected " + expected);
        }
        return value;
    }
    std::size_t number(const std::string& expected, std::size_t value_max = SIZE_MAX / 2) {
        return parse_unsigned(next(expected), expected, value_max);
    }
    static endpoint parse_endpoint(const std::string& argument) {
        const std::size_t colon = argument.rfind(':');
        if (colon == std::string::npos)
            throw bad_command("'" + argument + "': expected ADDRESS:PORT");
        const std::size_t port = parse_unsigned(argument.substr(colon + 1), "a port", UINT16_MAX);
        return {argument.substr(0, colon), static_cast<std::uint16_t>(port)};
    }
    void read_servers(std::size_t expected) {
        const std::string argument = next("ADDRESS:PORT");
        for (std::size_t start = 0; start <= argument.size();) {
            const std::size_t comma = std::min(argument.find(',', start), argument.size());
            command_.servers.push_back(parse_endpoint(argument.substr(start, comma - start)));
            start = comma + 1;
        }
        if (command_.servers.size() != expected) {
            throw bad_command("'" + argument + "': expected " + std::to_string(expected) +
                              " ADDRESS:PORT values, separated by commas");
        }
        command_.address = command_.servers.front().address;
        command_.port = command_.servers.front().port;
    }
    void read_client() {
        std::string names;
        for (const auto& [name, task] : tasks_.by_name) {
            names += (names.empty() ? "" : " or ") + name;
        }
        const std::string mode_name = next(names);
        const auto task = tasks_.by_name.find(mode_name);
        if (task == tasks_.by_name.end())
            throw bad_command("'" + mode_name + "': expected " + names);
        command_.mode = task->second;
        command_.actors = number("a number of actors", 100'000);
        command_.payload_bytes = number("a payload in bytes", UINT32_MAX / 2);
        command_.count = number(mode_name == "hol" ? "milliseconds" : "a number of requests");
        command_.repetitions = number("a number of repetitions");
    }
    void read_local() {
        if (const std::string mode_name = next("pingpong"); mode_name != "pingpong") {
            throw bad_command("'" + mode_name + "': expected pingpong");
        }
        command_.mode = command::task::pingpong;
        command_.count = number("a number of messages");
        command_.repetitions = number("a number of repetitions");
    }
    void read_option() {
        const std::string name = next("an option");
        for (const option_spec& spec : option_specs_) {
            if (spec.name != name) continue;
            command_.options[name] = spec.is_switch ? 1 : number("a number after " + name);
            return;
        }
        throw bad_command("unknown option " + name);
    }

    std::vector<std::string> arguments_;
    const std::vector<option_spec>& option_specs_;
    const client_tasks& tasks_;
    command command_;
    std::size_t position_ = 0;
};

}  // namespace detail

/// Parses the command line and passes it to `run`. Returns the exit status: 0 on success, 2 for an
/// invalid command line, 1 if the run failed. Prints errors as one line on stderr.
template <class Run>
int run_peer(int argc, char** argv, const std::vector<option_spec>& option_specs, Run run,
             const client_tasks& tasks = two_node_tasks) {
    try {
        run(detail::command_reader(argc, argv, option_specs, tasks).read());
        return 0;
    } catch (const bad_command& failure) {
        std::fprintf(stderr, "%s: %s\n", argv[0], failure.what());
        return 2;
    } catch (const std::exception& failure) {
        std::fprintf(stderr, "%s: %s\n", argv[0], failure.what());
        return 1;
    }
}

}  // namespace partita::bench
