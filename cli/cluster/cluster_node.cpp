#include <cli/cluster/cluster_node.hpp>

#include <fcntl.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <memory>
#include <mutex>
#include <tuple>

#include <partita/runtime/disk_operation.hpp>
#include <partita/runtime/interposition.hpp>
#include <partita/runtime/running_node.hpp>
#include <partita/runtime/socket_node.hpp>
#include <partita/trials/chosen_overlay.hpp>

#include <cli/cluster/cluster_frames.hpp>
#include <cli/report/terminal.hpp>

namespace partita::cli {
namespace {

/// Sends whole frames to the parent, in order. Thread-safe.
class reporter final : public observer {
   public:
    reporter(shared_log& log, const pipe_end& pipe) : log_(log), pipe_(pipe), events_(log, pipe) {}

    /// Flushes immediately so that no event is lost if this process dies.
    event_id record(const trace_event& event) override {
        const std::lock_guard guard(mutex_);
        const event_id id = events_.record(event);
        log_.flush(pipe_);
        return id;
    }
    template <typename... Values>
    void send(node_report kind, const Values&... values) {
        const payload frame = frame_of(kind, values...);
        const std::lock_guard guard(mutex_);
        (void)pipe_.write_all(frame.bytes());
    }

   private:
    std::mutex mutex_;
    shared_log& log_;
    const pipe_end& pipe_;
    event_sender events_;
};

/// The parent records faults itself.
class without_faults final : public observer {
   public:
    explicit without_faults(observer& next) : next_(next) {}
    event_id record(const trace_event& event) override {
        return event.kind == event_kind::fault ? event_id{} : next_.record(event);
    }

   private:
    observer& next_;
};

/// Runs a node and its nemesis and executes the parent's orders.
class cluster_node final : private node_control_port {
   public:
    cluster_node(const incarnation_config& config, pipe_end& pipe)
        : config_(config),
          pipe_(pipe),
          out_(config.log, pipe),
          choices_(config.decisions),
          nemesis_(environment(), config.app.rewrites, config.actions) {
        nemesis_.ask(choices_, asked_sites::of(config.decisions, config.actions));
        nemesis_.ordinals() = config.ordinals;
        for (const auto& each : config.incarnations) {
            for (const traced_event& event : each->events()) {
                if (event.kind == event_kind::disk) ++syncs_;
                if (event.kind != event_kind::send || event.source.node != config.id) continue;
                numbered(event.destination.node, event.channel, *event.type) = event.ordinal;
            }
        }
    }

    void live() {
        socket_node_options options;
        options.name = config_.id.name();
        options.incarnation = config_.incarnation;
        options.seed = config_.settings.number("seed");
        options.storage_directory = config_.storage_directory;
        options.channels = config_.app.channels;
        options.events = &out_;
        options.clock = [this] { return clock(); };
        options.next_ordinal = [this](const envelope& message) {
            return ++numbered(message.destination.node, message.channel, *message.type);
        };
        options.before_sync = [this] { reach_sync(); };
        options.passes = [this](node_id from, node_id to) { return !nemesis_.is_cut(from, to); };
        options.log = [](const std::string&) {};
        // Nodes restart within milliseconds and must reconnect promptly.
        options.timing.reconnect_least = std::chrono::milliseconds(10);
        options.timing.reconnect_most = std::chrono::milliseconds(100);
        // Peers are introduced only after all have started, which may take long.
        options.timing.unknown_max = std::chrono::hours(24);
        options.overlay_with = overlay_of(config_.app, config_.settings);
        if (!options.overlay_with) {
            options.overlay_with = [this](const peer_spec& self, std::uint64_t) {
                return std::make_unique<preset_overlay>(self.id, config_.nodes);
            };
        }
        auto opened = socket_node::open(options, [this](node& local) { attach(local); });
        if (!opened) {
            return out_.send(node_report::failed, opened.error());
        }
        socket_node_ = opened->get();
        out_.send(node_report::open, socket_node_.load()->self().address);
        obey();
        if (crashed_) ::_exit(EXIT_SUCCESS);  // its thread does not end
        send_go();                            // the node's thread may still be waiting
        socket_node_ = nullptr;
    }

   private:
    /// Time since all nodes started, as in simulation. Until `go`, it is the start time of this
    /// incarnation.
    [[nodiscard]] time_point clock() {
        const time_point epoch = epoch_;
        if (epoch == time_point{}) return last_time_;
        return last_time_ =
                   std::max(later(last_time_, duration{1}), time_point(steady_now() - epoch));
    }
    /// The counter for such messages. Like labels, it spans all incarnations.
    [[nodiscard]] std::uint64_t& numbered(node_id peer, const channel& lane,
                                          const message_type& type) {
        return ordinals_[{peer, lane.hash, type.hash}];
    }
    /// The time of the current event.
    [[nodiscard]] time_point now() const { return node_->real_clock().now(); }

    void attach(node& local) {
        node_ = &local;
        nemesis_.attach(local);
        local.hooks().install_post(
            "nemesis", [this](direction, const envelope&, const envelope*) { report_sites_met(); });
        (void)local.on_up([this](node_id peer) { report_peer(peer, true); });
        (void)local.on_down([this](node_id peer, std::string_view) { report_peer(peer, false); });
    }

    void report_peer(node_id peer, bool up) { out_.send(node_report::peer, peer, up); }

    /// The parent injects faults that affect the whole node or other nodes.
    void report_sites_met() {
        if (choices_.met_count() == reported_count_) return;
        reported_count_ = choices_.met_count();
        reported_.resize(choices_.met().size());
        for (std::uint32_t index = 0; index < reported_.size(); ++index) {
            if (!choices_.met()[index] || reported_[index]) continue;
            reported_[index] = true;
            out_.send(node_report::met, index);
        }
    }

    /// Before storage().sync() writes: numbered over all incarnations, as in simulation.
    void reach_sync() {
        disk_operation request{disk_verb::sync, {}, ++syncs_};
        request.of_storage = true;
        out_.record({event_kind::disk, now(), config_.id, {}, nullptr, {}, label_of(request)});
        nemesis_.at_disk(config_.id, request);
        report_sites_met();
    }

    void obey() {
        frame_buffer orders;
        for (;;) {
            while (const auto frame = orders.next()) {
                frame_reader reader(*frame);
                if (!take(reader)) return;
            }
            if (!pipe_.read_more(orders.incoming())) return;
        }
    }

    [[nodiscard]] bool take(frame_reader& reader) {
        switch (reader.take<node_order>()) {
            case node_order::start:
                start();
                return true;
            case node_order::go:
                epoch_ = reader.take<time_point>();
                go(reader.take<std::vector<node_address>>());
                send_go();
                return true;
            case node_order::connect:
                connect(reader.take<node_address>());
                return true;
            case node_order::command:
                run_command(reader);
                return true;
            case node_order::fault:
                inject(reader);
                return true;
            case node_order::settle:
                socket_node_.load()->post([this](node&) {
                    nemesis_.settle();
                    report_done({});
                });
                return true;
            case node_order::release:
                socket_node_.load()->post([this](node&) { release(); });
                return true;
            case node_order::ask:
                report_pending();
                return true;
            case node_order::stop:
                socket_node_.load()->post([this](node&) { nemesis_.crash(config_.id); });
                return true;
            case node_order::end:
                return false;
        }
        return false;
    }

    void release() {
        if (!nemesis_.waits().empty()) {
            out_.record({event_kind::arrive, now(), config_.id, {}, nullptr, {}, "released"});
            out_.send(node_report::released);
            nemesis_.release_oldest(config_.id);
        }
        report_done({});
    }

    void connect(const node_address& other) {
        peer_spec peer;
        peer.name = other.name;
        peer.address = other.address;
        peer.id = node_id(peer.name);
        has_overlay() ? socket_node_.load()->introduce(peer) : socket_node_.load()->connect(peer);
    }
    [[nodiscard]] bool has_overlay() const { return config_.settings.value("overlay") != "none"; }

    /// Joins the overlay once the peers' addresses are known.
    void go(const std::vector<node_address>& others) {
        for (const node_address& each : others) connect(each);
        if (!has_overlay() || others.empty()) return;
        socket_node_.load()->post([first = others.front().name](node& local) {
            if (local.id() != node_id(first)) local.join(contact_named(first));
        });
    }

    void start() {
        socket_node_.load()->post([this](node& local) {
            std::string message;
            try {
                if (config_.app.start) config_.app.start(local, config_.settings);
            } catch (const std::exception& error) {
                message = error.what();
            }
            if (!message.empty()) {
                const std::string text = "exception: " + message;
                out_.record({event_kind::failure, now(), config_.id, {}, nullptr, {}, text});
            }
            out_.send(node_report::started);
            // Its messages must not reach a node that has no actors yet.
            std::unique_lock guard(mutex_);
            go_signal_.wait(guard, [this] { return may_go_; });
        });
    }

    void send_go() {
        {
            const std::lock_guard guard(mutex_);
            may_go_ = true;
        }
        go_signal_.notify_all();
    }

    void run_command(frame_reader& reader) {
        const auto number = reader.take<std::uint64_t>();
        const auto request = reader.take<command>();
        const command_definition* const definition = config_.app.find_command(request.name);
        socket_node_.load()->post([this, number, request, definition](node& local) {
            local.spawn_fiber("command " + std::to_string(number),
                              [this, number, request, definition](fiber_context& self) {
                                  try {
                                      report_response(
                                          number, definition->run(self, request, config_.settings));
                                  } catch (const bad_argument& error) {
                                      report_response(number, response::fail(error.what()));
                                  }
                              });
            nemesis_.after_command(config_.id, number);
            report_done({});
        });
    }

    void report_response(std::uint64_t number, const response& answer) {
        out_.send(node_report::response, number, now(), answer);
    }

    void inject(frame_reader& reader) {
        const auto words = reader.take<fault_step>();
        socket_node_.load()->post([this, words](node&) {
            const auto read = parse_fault(config_.app, words);
            const auto done = read ? nemesis_.inject(*read) : tl::unexpected(read.error());
            report_done(done ? std::string() : done.error().message);
        });
    }

    void report_done(const std::string& error) { out_.send(node_report::done, error); }

    void report_pending() {
        const auto left = socket_node_.load()->pending();
        const auto counts = socket_node_.load()->count();
        out_.send(node_report::pending,
                  node_pending{left.timers, left.messages, counts.messages_sent,
                               counts.messages_received, counts.messages_shed});
    }

    // ---- nemesis environment ----

    [[nodiscard]] nemesis_environment environment() {
        nemesis_environment hooks;
        hooks.control = this;
        hooks.events = &events_;
        hooks.settles_by_quiet = true;
        hooks.now = [this] { return now(); };
        hooks.after = [](duration, const std::function<void()>&) {};  // the parent's job
        hooks.seed = mix_bits(config_.settings.number("seed") ^ mix_bits(name_hash("nemesis")));
        hooks.find = [this](node_id id) { return id == config_.id ? node_ : nullptr; };
        hooks.injected = [this](const read_fault&) { report_sites_met(); };
        hooks.custom = [this](const read_fault& fault) -> result<void> {
            const custom_fault& own = *config_.app.find_custom_fault(fault.name);
            return own.strike(*node_, fault.arguments.words, fault.ends);
        };
        return hooks;
    }
    /// Stops the node, even inside a handler: flushes sent messages and never returns. The parent
    /// kills the process.
    void crash(node_id id) override {
        if (id != config_.id) return;
        crashed_ = true;
        // Every node that runs is a running_node.
        static_cast<running_node*>(node_)->crash();
        if (socket_node* const here = socket_node_) here->flush();
        out_.send(node_report::stopped, now(), nemesis_.ordinals());
        report_sites_met();
        for (;;) ::pause();
    }
    void restart(node_id) override {}
    void pause(node_id) override { report_sites_met(); }
    void resume(node_id) override {}
    [[nodiscard]] std::vector<node_id> nodes() const override { return config_.nodes; }
    [[nodiscard]] bool is_up(node_id) const override { return true; }

    const incarnation_config& config_;
    pipe_end& pipe_;
    reporter out_;
    without_faults events_{out_};
    scripted_chooser choices_;
    nemesis nemesis_;
    node* node_ = nullptr;
    std::atomic<bool> crashed_ = false;
    std::atomic<socket_node*> socket_node_{nullptr};
    std::atomic<time_point> epoch_{time_point{}};  // on the steady clock; 0 until `go`
    time_point last_time_ = config_.begun;         // used by the node's thread
    std::map<std::tuple<node_id, std::uint64_t, std::uint64_t>, std::uint64_t> ordinals_;
    std::uint64_t syncs_ = 0;  // in all incarnations
    std::vector<bool> reported_;
    std::uint32_t reported_count_ = 0;
    std::mutex mutex_;
    std::condition_variable go_signal_;
    bool may_go_ = false;
};

void print_into(const std::string& file) {
    const int output = ::open(file.c_str(), O_CREAT | O_WRONLY | O_APPEND | O_CLOEXEC, 0600);
    if (output < 0) return;
    ::dup2(output, STDOUT_FILENO);
    ::dup2(output, STDERR_FILENO);
    ::close(output);
    // Buffer by line so that the last output survives a crash.
    std::setvbuf(stdout, nullptr, _IOLBF, BUFSIZ);
}

}  // namespace

void run_cluster_node(const incarnation_config& config, pipe_end& pipe) {
    ::prctl(PR_SET_NAME, ("partita " + config.id.name()).c_str());
    print_into(config.output_file);
    cluster_node(config, pipe).live();
}

}  // namespace partita::cli
