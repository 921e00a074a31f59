#include <cli/real_cluster/cluster_node.hpp>

#include <fcntl.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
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
#include <partita/trials/deployment.hpp>

#include <cli/real_cluster/cluster_frames.hpp>
#include <cli/report/terminal.hpp>

namespace partita::cli {
namespace {

/// Sends whole frames to the parent, in order. Thread-safe.
class reporter final : public observer {
   public:
    explicit reporter(const pipe_end& pipe) : pipe_(pipe) {}

    /// Flushes immediately so that no event is lost if this process dies.
    event_id record(const trace_event& event) override {
        if (event.kind == event_kind::fault) return {};  // the parent records faults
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
    shared_log log_;
    const pipe_end& pipe_;
    event_sender events_{log_, pipe_};
};

/// Runs a node and its nemesis and executes the parent's orders.
class cluster_node final : private node_control_port {
   public:
    cluster_node(const incarnation_config& config, pipe_end& pipe)
        : config_(config),
          pipe_(pipe),
          reporter_(pipe),
          choices_(config.decisions),
          nemesis_(environment(), config.app.rewrites, config.actions) {
        nemesis_.ask(choices_, asked_sites::of(config.decisions, config.actions));
        nemesis_.ordinals() = config.ordinals;
        for (const trace& each : config.traces) {
            for (const traced_event& event : each.events()) {
                if (event.kind == event_kind::disk) ++syncs_;
                if (event.kind != event_kind::send || event.source.node != config.id) continue;
                last_ordinal(event.destination.node, event.channel, *event.type) = event.ordinal;
            }
        }
    }

    void run() {
        socket_node_options options;
        options.name = config_.id.name();
        options.incarnation = config_.traces.size();
        options.seed = config_.settings.number("seed");
        options.storage_directory = config_.storage_directory;
        options.channels = config_.app.channels;
        options.queues = limits_in(config_.settings);
        options.events = &reporter_;
        options.clock = [this] { return clock(); };
        options.next_ordinal = [this](const envelope& message) {
            return ++last_ordinal(message.destination.node, message.channel, *message.type);
        };
        options.before_sync = [this] { before_sync(); };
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
        if (!opened) return reporter_.send(node_report::failed, opened.error());
        socket_node_ = opened->get();
        reporter_.send(node_report::open, socket_node_.load()->self().address);
        serve_orders();
        if (crashed_) ::_exit(EXIT_SUCCESS);  // its thread does not end
        resume_thread();                      // the node's thread may still be waiting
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
    /// The ordinal of the last such message. Like labels, it spans all incarnations.
    [[nodiscard]] std::uint64_t& last_ordinal(node_id peer, const channel& lane,
                                              const message_type& type) {
        return ordinals_[{peer, lane.hash, type.hash}];
    }
    /// The time of the current event.
    [[nodiscard]] time_point now() const { return node_->real_clock().now(); }

    void record(event_kind kind, std::string_view text) {
        reporter_.record({kind, now(), config_.id, {}, nullptr, {}, text});
    }

    void attach(node& local) {
        node_ = &local;
        nemesis_.attach(local);
        local.hooks().install_post("nemesis", [this](direction, const envelope&, const envelope*) {
            end_of_delays_ = nemesis_.end_of_added_time();
            report_sites_met();
        });
        (void)local.on_up([this](node_id peer) { report_peer(peer, true); });
        (void)local.on_down([this](node_id peer, std::string_view) { report_peer(peer, false); });
    }

    void report_peer(node_id peer, bool up) { reporter_.send(node_report::peer, peer, up); }

    /// The parent injects faults that affect the whole node or other nodes.
    void report_sites_met() {
        if (choices_.met_count() == reported_count_) return;
        reported_count_ = choices_.met_count();
        reported_.resize(choices_.met().size());
        for (std::uint32_t index = 0; index < reported_.size(); ++index) {
            if (!choices_.met()[index] || reported_[index]) continue;
            reported_[index] = true;
            reporter_.send(node_report::met, index);
        }
    }

    /// The site before storage().sync(). Ordinals span all incarnations, as in simulation.
    void before_sync() {
        disk_operation request{disk_verb::sync, {}, ++syncs_};
        request.of_storage = true;
        record(event_kind::disk, label_of(request));
        nemesis_.at_disk(config_.id, request);
        report_sites_met();
    }

    void serve_orders() {
        frame_buffer orders;
        for (;;) {
            while (const auto frame = orders.next()) {
                frame_reader reader(*frame);
                const auto order = reader.take<node_order>();
                if (order == node_order::end) return;
                execute(order, reader);
            }
            if (!pipe_.read_more(orders.incoming())) return;
        }
    }

    void execute(node_order order, frame_reader& reader) {
        switch (order) {
            case node_order::start:
                return post([this] { start(); });
            case node_order::go:
                epoch_ = reader.take<time_point>();
                join(reader.take<std::vector<node_address>>());
                return resume_thread();
            case node_order::connect:
                return connect(reader.take<node_address>());
            case node_order::command: {
                const auto number = reader.take<std::uint64_t>();
                return post([this, number, request = reader.take<command>()] {
                    run_command(number, request);
                });
            }
            case node_order::fault:
                return post([this, step = reader.take<fault_step>()] { inject(step); });
            case node_order::settle:
                return post([this] {
                    nemesis_.settle();
                    report_done({});
                });
            case node_order::release:
                return post([this] { release(); });
            case node_order::ask:
                return report_pending();
            case node_order::stop:
                return post([this] { nemesis_.crash(config_.id); });
            case node_order::end:
                return;
        }
    }

    /// Runs `action` on the node's thread.
    void post(const std::function<void()>& action) {
        socket_node_.load()->post([action](node&) { action(); });
    }

    void release() {
        if (!nemesis_.waits().empty()) {
            record(event_kind::arrive, "released");
            reporter_.send(node_report::released);
            nemesis_.release_oldest(config_.id);
        }
        report_done({});
    }

    void connect(const node_address& other) {
        peer_spec peer;
        peer.name = other.name;
        peer.address = other.address;
        peer.id = node_id(peer.name);
        if (has_overlay()) return socket_node_.load()->introduce(peer);
        socket_node_.load()->connect(peer);
    }
    [[nodiscard]] bool has_overlay() const { return config_.settings.value("overlay") != "none"; }

    /// Joins the overlay once the peers' addresses are known.
    void join(const std::vector<node_address>& others) {
        for (const node_address& each : others) connect(each);
        if (!has_overlay() || others.empty()) return;
        post([this, first = others.front().name] {
            if (config_.id != node_id(first)) node_->join(contact_named(first));
        });
    }

    void start() {
        try {
            if (config_.app.start) config_.app.start(*node_, config_.settings);
        } catch (const std::exception& error) {
            const std::string message = error.what();
            if (!message.empty()) record(event_kind::failure, "exception: " + message);
        }
        reporter_.send(node_report::started);
        // Its messages must not reach a node that has no actors yet.
        may_go_.wait(false);
    }

    void resume_thread() {
        may_go_ = true;
        may_go_.notify_all();
    }

    void run_command(std::uint64_t number, const command& request) {
        const auto body = [this, number, request](fiber_context& self) {
            response answer;
            try {
                answer =
                    config_.app.find_command(request.name)->run(self, request, config_.settings);
            } catch (const bad_argument& error) {
                answer = response::fail(error.what());
            }
            reporter_.send(node_report::response, number, now(), answer);
        };
        node_->spawn_fiber("command " + std::to_string(number), body);
        nemesis_.after_command(config_.id, number);
        report_done({});
    }

    void inject(const fault_step& step) {
        const auto fault = parse_fault(config_.app, step);
        const auto status = fault ? nemesis_.inject(*fault) : tl::unexpected(fault.error());
        report_done(status ? std::string() : status.error().message);
    }

    void report_done(const std::string& error) { reporter_.send(node_report::done, error); }

    void report_pending() {
        const auto left = socket_node_.load()->pending();
        const auto counts = socket_node_.load()->count();
        // The application's own hooks may delay messages indefinitely.
        const bool is_delaying = time_point(steady_now() - epoch_.load()) < end_of_delays_.load();
        reporter_.send(node_report::pending,
                       node_pending{.timers = left.timers,
                                    .local = left.messages,
                                    .sent = counts.messages_sent,
                                    .received = counts.messages_received,
                                    .lost = counts.messages_shed,
                                    .has_late_message = left.delayed != 0 && is_delaying});
    }

    // ---- nemesis environment ----

    [[nodiscard]] nemesis_environment environment() {
        nemesis_environment hooks;
        hooks.control = this;
        hooks.events = &reporter_;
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
        reporter_.send(node_report::stopped, now(), nemesis_.ordinals());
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
    reporter reporter_;
    scripted_chooser choices_;
    nemesis nemesis_;
    node* node_ = nullptr;
    std::atomic<bool> crashed_ = false;
    std::atomic<socket_node*> socket_node_{nullptr};
    std::atomic<time_point> epoch_{time_point{}};          // on the steady clock; 0 until `go`
    time_point last_time_ = config_.start_time;            // used by the node's thread
    std::atomic<time_point> end_of_delays_{time_point{}};  // that the nemesis has added
    std::map<std::tuple<node_id, std::uint64_t, std::uint64_t>, std::uint64_t> ordinals_;
    std::uint64_t syncs_ = 0;     // in all incarnations
    std::vector<bool> reported_;  // by deviation: the parent knows that its site was reached
    std::uint32_t reported_count_ = 0;
    std::atomic<bool> may_go_ = false;  // the order `go` has arrived
};

void redirect_output_to(const std::string& file) {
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
    redirect_output_to(config.output_file);
    cluster_node(config, pipe).run();
}

}  // namespace partita::cli
