// Connects the standard streams of a program to the network and to the clients of its node.

#include <algorithm>
#include <deque>
#include <map>

#include <partita/runtime/node.hpp>
#include <partita/runtime/text_message.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>

#include "actors.hpp"

namespace partita::maelstrom {
namespace {

/// Requires: low < high < count.
bool are_neighbours(std::string_view topology, std::size_t low, std::size_t high,
                    std::size_t count) {
    if (topology == "total") return true;
    if (topology == "line") return high == low + 1;
    if (topology.starts_with("tree"))
        return low == (high - 1) / parse_number(topology.substr(4)).value_or(2);
    std::size_t side = 1;
    while (side * side < count) ++side;
    return high == low + side || (high == low + 1 && high % side != 0);
}

/// Recognises a program that sends more messages than any workload explains.
class storm_watch {
   public:
    explicit storm_watch(std::size_t burst_max) : burst_max_(burst_max) {}

    /// Call for each message. Throws bound_reached in a storm.
    void count(context& self, const std::string& type) {
        ++types_[type];
        if (++total_ % heavy_traffic::period == 0) {
            self.note(heavy_traffic{commonest_type()});
            types_ = {{type, 1}};
        }
        if (self.now() - window_start_ >= window) {
            window_start_ = self.now();
            in_window_ = 0;
            at_window_start_ = 0;
        }
        ++in_window_;
        if (self.now() == window_start_) ++at_window_start_;
        // A node that was paused answers its whole backlog in the first instant.
        constexpr std::size_t backlog_factor = 10;
        if (in_window_ - at_window_start_ > burst_max_ || in_window_ > backlog_factor * burst_max_)
            end_trial();
    }

    /// Requires: count() was called.
    [[noreturn]] void end_trial() {
        reason_ = std::string(storm_kind) + ": sent " + counted(in_window_, "message") +
                  " within " + to_text(window) + ", most often " + shown(commonest_type());
        throw bound_reached{reason_};
    }

    [[nodiscard]] bool has_counted() const { return total_ != 0; }

   private:
    static constexpr duration window = std::chrono::milliseconds(100);

    [[nodiscard]] std::string commonest_type() const {
        return std::ranges::max_element(types_, {}, [](const auto& it) { return it.second; })
            ->first;
    }

    std::size_t burst_max_;
    std::map<std::string, std::uint64_t> types_;  // since the last note
    std::uint64_t total_ = 0;
    time_point window_start_;
    std::size_t in_window_ = 0;
    std::size_t at_window_start_ = 0;
    std::string reason_;  // must outlive the exception
};

class program_node final : public process_actor {
   public:
    explicit program_node(node_setup setup)
        : process_actor(setup.program), setup_(std::move(setup)), storm_(burst_max()) {
        for (std::size_t index = 0; index < setup_.nodes.size(); ++index)
            ids_.push_back('n' + std::to_string(index + setup_.first_id));
    }

    void on_start(context& self) override {
        setup_requests_.push_back(body_of_type("init")
                                      .text("node_id", ids_[setup_.index])
                                      .raw("node_ids", json_texts(ids_))
                                      .done());
        if (!setup_.topology.empty())
            setup_requests_.push_back(body_of_type("topology").raw("topology", topology()).done());
        take_turn(self, [&] { process_actor::on_start(self); });
    }

    handling on_envelope(context& self, const envelope& input) override {
        // A loop that reads the clock is paused, so its log is counted across timers.
        if (!input.is_timer || self.now() - log_start_ >= std::chrono::seconds(1)) {
            log_start_ = self.now();
            log_lines_ = 0;
        }
        handling status = handling::handled;
        take_turn(self, [&] { status = receive(self, input); });
        return status;
    }

   private:
    struct open_request {
        std::int64_t id = 0;
        caller command;  ///< null for a setup request
    };
    /// Keeps the reply to an earlier incarnation from matching a request.
    static constexpr std::uint64_t ids_per_incarnation = 1'000'000;

    /// The most lines of standard output in one turn.
    [[nodiscard]] std::size_t burst_max() const { return 1'000 + 100 * setup_.nodes.size(); }

    /// Stops a program that prints in an endless loop, long before the watchdog would.
    void take_turn(context& self, const std::function<void()>& action) {
        if (is_stopped_) return;
        lines_in_turn_ = 0;
        try {
            action();
            write_requests(self);
        } catch (const protocol_error& error) {
            is_stopped_ = true;
            self.note(error);
        } catch (const bound_reached&) {
            is_stopped_ = true;
            throw;
        }
    }

    handling receive(context& self, const envelope& input) {
        if (is_text_message(input.type)) {
            const auto content = message_in(input);
            if (!content) return handling::undecodable;
            if (input.source.node == client_relay) {
                answer_client(self, *content);
            } else {
                write(self, *content);
            }
        } else if (*input.type == message_type_of<client_message>) {
            client_message request;
            if (!decode(input.payload, request)) return handling::undecodable;
            requests_.emplace_back(self.caller(), std::move(request.body));
        } else {
            return process_actor::on_envelope(self, input);
        }
        return handling::handled;
    }

    [[nodiscard]] std::string topology() const {
        json_object all;
        for (std::size_t one = 0; one < ids_.size(); ++one) {
            std::vector<std::string> neighbours;
            for (std::size_t other = 0; other < ids_.size(); ++other) {
                if (one != other && are_neighbours(setup_.topology, std::min(one, other),
                                                   std::max(one, other), ids_.size()))
                    neighbours.push_back(ids_[other]);
            }
            all.raw(ids_[one], json_texts(neighbours));
        }
        return all.done();
    }

    void write(context& self, const message& input) {
        write_input(self, json_object()
                                  .number("id", lines_written_++)
                                  .text("src", input.source)
                                  .text("dest", input.destination)
                                  .raw("body", json_text(input.body))
                                  .done() +
                              "\n");
    }

    /// Setup requests go one at a time, and before all others.
    void write_requests(context& self) {
        while (!setup_requests_.empty() && open_.empty())
            write_request(self, {}, setup_requests_.front());
        if (!setup_requests_.empty()) return;
        for (const auto& [command, body] : std::exchange(requests_, {}))
            write_request(self, command, body);
    }

    /// Uses the first client of this node that has no open request.
    void write_request(context& self, const caller& command, const std::string& body) {
        message request{{}, ids_[setup_.index], json_of(body)};
        const auto id = static_cast<std::int64_t>((setup_.incarnation - 1) * ids_per_incarnation +
                                                  ++requests_written_);
        std::get<json_value::object>(request.body.is).push_back({"msg_id", {id}});
        for (std::size_t number = setup_.index + 1;; number += ids_.size()) {
            request.source = 'c' + std::to_string(number);
            if (open_.emplace(request.source, open_request{id, command}).second) break;
        }
        write(self, request);
    }

    /// Ignores a message that is not the reply to an open request, as Maelstrom's clients do.
    void answer_client(context& self, const message& reply) {
        const json_reader body(reply.body, "body");
        const auto request = open_.find(reply.destination);
        if (request == open_.end() || !body.has("in_reply_to") ||
            json_text(body["in_reply_to"].value()) != std::to_string(request->second.id))
            return;
        if (setup_requests_.empty()) {
            self.reply(request->second.command, client_message{json_text(reply.body)});
        } else {
            const std::string type = requests_written_ == 1 ? "init_ok" : "topology_ok";
            if (body["type"].text() != type) body["type"].expected(type);
            setup_requests_.pop_front();
            if (setup_requests_.empty()) self.note(initialised{});
        }
        open_.erase(request);
    }

    void route(context& self, const json_reader& line) {
        message output{line["src"].text(), line["dest"].text(), line["body"].value()};
        node_id target(output.destination);
        if (const auto peer = std::ranges::find(ids_, output.destination); peer != ids_.end()) {
            target = setup_.nodes[static_cast<std::size_t>(peer - ids_.begin())];
        } else if (const auto home = node_of_client(output.destination, setup_.nodes)) {
            if (*home == self.node()) return answer_client(self, output);
            target = client_relay;
        } else if (std::ranges::count(service_nodes, target) == 0) {
            if (output.destination == "n0") self.note(addressed_n0{});
            line["dest"].expected("a client, a service or " + ids_.front() + " to " + ids_.back() +
                                  (output.destination == "n0" ? " (see --first-id)" : ""));
        }
        send_message(self, target, std::move(output));
        storm_.count(self, line["body"]["type"].text());
    }

    void on_line(context& self, output_stream stream, std::string_view line) override {
        constexpr std::size_t bytes_max = 200;
        const bool is_log = stream == output_stream::standard_error;
        const std::size_t lines_max = is_log ? 20'000 : burst_max();
        // Under load, a correct program may repeat this many values at once.
        if (!is_log && setup_.is_loaded && lines_in_turn_ == lines_max && storm_.has_counted())
            storm_.end_trial();
        if (++(is_log ? log_lines_ : lines_in_turn_) > lines_max)
            throw protocol_error{"flood", "printed more than " + counted(lines_max, "line") +
                                              (is_log ? " in one second" : " without waiting") +
                                              "; the last: " + without_controls(line, bytes_max)};
        if (is_log) {
            if (setup_.logs_stderr) self.note(logged{std::string(line)});
            return;
        }
        const auto status = read_json(line, "stdout", message_bounds(), [&](const json_reader& it) {
            route(self, it);
            return true;
        });
        if (!status)
            self.note(protocol_error{
                "malformed output",
                "printed '" + without_controls(line, bytes_max) + "': " + status.error().message});
    }

    void on_end(context& self, const program_end& end) override {
        self.note(protocol_error{"program ended", end.description});
        attach_failure(self, end, self.node().name(), self.node().name());
    }

    node_setup setup_;
    storm_watch storm_;
    std::vector<std::string> ids_;
    std::deque<std::string> setup_requests_;                // not yet acknowledged
    std::vector<std::pair<caller, std::string>> requests_;  // not yet written
    std::map<std::string, open_request> open_;              // by client
    std::uint64_t requests_written_ = 0;
    std::uint64_t lines_written_ = 0;
    std::size_t lines_in_turn_ = 0;  // of standard output
    std::size_t log_lines_ = 0;      // of standard error, since log_start_
    time_point log_start_;
    bool is_stopped_ = false;
};

}  // namespace

std::optional<node_id> node_of_client(const std::string& client,
                                      const std::vector<node_id>& nodes) {
    const auto number = client.starts_with('c') ? parse_number(client.substr(1)) : std::nullopt;
    return number ? std::optional(nodes[(*number - 1) % nodes.size()]) : std::nullopt;
}

std::unique_ptr<behaviour> make_node(node_setup setup) {
    return std::make_unique<program_node>(std::move(setup));
}

}  // namespace partita::maelstrom
