#include <partita/processes/process_actor.hpp>

#include <sys/wait.h>

#include <array>
#include <cstring>

#include <partita/runtime/context_access.hpp>
#include <partita/runtime/node.hpp>
#include <partita/runtime/ports.hpp>
#include <partita/text/quote.hpp>

#include "guest_disk.hpp"
#include "guest_network.hpp"

namespace partita {
namespace detail {

struct program_timeout {};
PARTITA_MESSAGE(program_timeout)

}  // namespace detail

class process_actor::session {
    using record_kind = guest::record_kind;

   public:
    session(process_actor& owner, program target)
        : owner_(owner), program_(std::move(target)), network_(program_.hosts) {}

    void start(context& self) {
        const std::uint64_t incarnation = detail::context_access::node_of(self).incarnation();
        const std::uint64_t identity = mix_bits(name_hash(self.node().name()) + incarnation);
        const auto seed = [&](std::uint64_t bits) {
            return guest::record{record_kind::seed,
                                 static_cast<std::int64_t>(mix_bits(identity ^ bits))};
        };
        // A later start differs from trial to trial, in its time and its files.
        const bool is_first = run_record(self).number == 0 && self.files().names().empty();
        std::string setup;
        guest::append_record(setup, {record_kind::configure, program_.traces_calls, is_first},
                             detail::directory_of(program_));
        for (const network_host& each : program_.hosts)
            guest::append_record(setup, {record_kind::host, each.node == self.node()}, each.name);
        if (is_first) {
            // Many runtimes seed their generator before the snapshot, so each node has several.
            constexpr std::uint64_t snapshots_per_node = 3;
            guest::append_record(setup, seed(self.random().below(snapshots_per_node)), {});
            guest::append_record(setup, run_record(self), {});
            process_ = detail::guest_process::from_snapshot(program_, setup);
        } else {
            process_ = std::make_unique<detail::guest_process>(program_);
            process_->send_encoded(setup);
            disk_.restore(self.files(), *process_);
        }
        process_->send(seed(self.random().next()));
        run(self);
    }

    handling receive(context& self, const envelope& message) {
        if (message.is_timer && *message.type == message_type_of<detail::program_timeout>) {
            deadline_ = guest::never;
            if (process_) run(self);
            return handling::handled;
        }
        std::vector<detail::guest_packet> arrivals;
        const handling result = network_.receive(self, message, arrivals);
        for (const auto& [header, data] : arrivals) {
            if (process_) {
                process_->send(header, data);
            } else if (header.kind == record_kind::connect || header.kind == record_kind::data) {
                network_.send(self, {{.kind = record_kind::reset, .route = header.route}, {}});
            }
        }
        if (process_ && !arrivals.empty()) {
            run(self);
        } else {
            network_.flush(self);
        }
        return result;
    }

    void write_input(context& self, std::string_view bytes) {
        if (!process_) return;
        process_->send({record_kind::input}, bytes);
        run(self);
    }

   private:
    static guest::record run_record(context& self) {
        const time_point steady = detail::context_access::node_of(self).real_clock().now();
        return {record_kind::run, steady.time_since_epoch().count(),
                self.now().time_since_epoch().count()};
    }

    static std::string call_name(long number) {
        const std::string_view name = detail::system_call_name(number);
        return name.empty() ? "number " + std::to_string(number) : std::string(name);
    }

    /// Runs the program until it is quiescent or exits.
    void run(context& self) {
        process_->send(run_record(self));
        std::string data;
        while (apply(self, process_->receive(data), data)) continue;
        network_.flush(self);
    }

    /// Returns whether more records follow.
    bool apply(context& self, const guest::record& header, const std::string& data) {
        const record_kind kind = header.kind;
        if (kind == record_kind::idle) {
            set_timer(self, header.number);
        } else if (kind == record_kind::exit) {
            finish(self, static_cast<int>(header.number));
        } else if (kind == record_kind::output) {
            print(self, header.number == 2, data);
        } else if (kind == record_kind::forked) {
            process_->reap();
        } else if (kind == record_kind::limit) {
            self.note(program_limit{data});
        } else if (kind == record_kind::call) {
            self.note(system_call{.thread = header.thread,
                                  .name = call_name(header.number),
                                  .path = data,
                                  .result = header.value,
                                  .digest = header.digest});
        } else if (kind >= record_kind::create && kind <= record_kind::remove) {
            process_->send({record_kind::reply, disk_.apply(self.files(), header, data)});
        } else if (kind >= record_kind::connect && kind <= record_kind::datagram) {
            network_.send(self, {header, data});
        } else {
            const std::string call =
                header.number < 0 ? "" : "the system call " + call_name(header.number) + " ";
            detail::cannot_simulate("unsupported program: " + shown(program_.command.front()) +
                                    ": " + call + data);
        }
        return kind != record_kind::idle && kind != record_kind::exit;
    }

    void set_timer(context& self, std::int64_t deadline) {
        if (deadline == deadline_) return;
        if (std::exchange(deadline_, deadline) != guest::never) self.cancel(timer_);
        if (deadline == guest::never) return;
        constexpr std::int64_t delay_min = 1000;
        timer_ = self.send_after(duration(std::max(deadline - run_record(self).number, delay_min)),
                                 detail::program_timeout{});
    }

    void print(context& self, bool is_error, std::string_view bytes) {
        constexpr std::size_t line_bytes_max = 64 << 20;
        constexpr std::size_t errors_max = 3;
        std::string& line = lines_.at(is_error ? 1 : 0);
        for (auto end = bytes.find('\n'); end != bytes.npos; end = bytes.find('\n')) {
            line += bytes.substr(0, end);
            bytes.remove_prefix(end + 1);
            if (line.ends_with('\r')) line.pop_back();
            if (is_error && !line.empty()) errors_.push_back(line.substr(0, 200));
            if (errors_.size() > errors_max) errors_.pop_front();
            owner_.on_line(
                self, is_error ? output_stream::standard_error : output_stream::standard_output,
                line);
            line.clear();
        }
        line += bytes;
        if (line.size() > line_bytes_max)
            detail::cannot_simulate("line bound: a line has more than 64 MiB");
    }

    void finish(context& self, int status) {
        process_.reset();
        set_timer(self, guest::never);
        for (const bool is_error : {false, true}) {
            if (!lines_.at(is_error ? 1 : 0).empty()) print(self, is_error, "\n");
        }
        const int signal = WTERMSIG(status);
        const char* const name = sigabbrev_np(signal);
        std::string text = signal == 0 ? "exited with code " + std::to_string(WEXITSTATUS(status))
                           : name != nullptr ? std::string("was killed by SIG") + name
                                             : "was killed by signal " + std::to_string(signal);
        const char* separator = "; standard error ends with: ";
        for (const std::string& each : errors_)
            text += std::exchange(separator, " | ") +
                    escaped(each.substr(std::min(each.find_first_not_of(" \t"), each.size())));
        owner_.on_exit(self, signal == 0 ? WEXITSTATUS(status) : 128 + signal, text);
    }

    process_actor& owner_;
    program program_;
    detail::guest_network network_;
    detail::guest_disk disk_;
    std::unique_ptr<detail::guest_process> process_;  // null unless it runs
    std::int64_t deadline_ = guest::never;
    timer_id timer_;
    std::array<std::string, 2> lines_;  // incomplete, of standard output and error
    std::deque<std::string> errors_;    // the last lines of standard error
};

process_actor::process_actor(program target)
    : session_(std::make_unique<session>(*this, std::move(target))) {}
process_actor::~process_actor() = default;

void process_actor::on_start(context& self) { session_->start(self); }

handling process_actor::on_envelope(context& self, const envelope& message) {
    return session_->receive(self, message);
}

void process_actor::write_input(context& self, std::string_view bytes) {
    session_->write_input(self, bytes);
}

}  // namespace partita
