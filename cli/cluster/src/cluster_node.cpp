#include <partita/cluster/cluster_node.hpp>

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

#include <partita/cluster/cluster_frames.hpp>
#include <partita/report/terminal.hpp>

namespace partita::cli {
namespace {

/// Reports to the program from any thread: whole frames, in order.
class reporter final : public observer {
   public:
    reporter(shared_log& log, const pipe_end& pipe) : log_(log), pipe_(pipe), events_(log, pipe) {}

    /// At once, so that whatever ends this process, what happened before is known.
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

/// The program records faults itself.
class without_faults final : public observer {
   public:
    explicit without_faults(observer& next) : next_(next) {}
    event_id record(const trace_event& event) override {
        return event.kind == event_kind::fault ? event_id{} : next_.record(event);
    }

   private:
    observer& next_;
};

/// A node, its nemesis, and what the program wants of them.
class cluster_node final : private node_control_port {
   public:
    cluster_node(const node_life& life, pipe_end& pipe)
        : life_(life),
          pipe_(pipe),
          out_(life.log, pipe),
          choices_(life.decisions),
          nemesis_(environment(), life.of.rewrites, life.actions) {
        nemesis_.ask(choices_, asked_sites::of(life.decisions, life.actions));
        nemesis_.ordinals() = life.ordinals;
        for (const auto& each : life.lives) {
            for (const traced_event& event : each->events()) {
                if (event.kind == event_kind::disk) ++syncs_;
                if (event.kind != event_kind::send || event.source.node != life.id) continue;
                numbered(event.destination.node, event.channel, *event.type) = event.ordinal;
            }
        }
    }

    void live() {
        socket_node_options options;
        options.name = life_.id.name();
        options.incarnation = life_.incarnation;
        options.seed = life_.settings.number("seed");
        options.storage_directory = life_.storage_directory;
        options.channels = life_.of.channels;
        options.events = &out_;
        options.clock = [this] { return clock(); };
        options.next_ordinal = [this](const envelope& message) {
            return ++numbered(message.destination.node, message.channel, *message.type);
        };
        options.before_sync = [this] { reach_sync(); };
        options.passes = [this](node_id from, node_id to) { return !nemesis_.is_cut(from, to); };
        options.log = [](const std::string&) {};
        // Nodes come back within milliseconds, and are expected to be found at once.
        options.timing.reconnect_least = std::chrono::milliseconds(10);
        options.timing.reconnect_most = std::chrono::milliseconds(100);
        // Everybody is introduced once all have started, however long that takes.
        options.timing.unknown_max = std::chrono::hours(24);
        options.overlay_with = overlay_of(life_.of, life_.settings);
        if (!options.overlay_with) {
            options.overlay_with = [this](const peer_spec& self, std::uint64_t) {
                return std::make_unique<preset_overlay>(self.id, life_.nodes);
            };
        }
        auto opened = socket_node::open(options, [this](node& fresh) { attach(fresh); });
        if (!opened) {
            return out_.send(node_report::failed, opened.error());
        }
        here_ = opened->get();
        out_.send(node_report::open, here_.load()->self().address);
        obey();
        if (crashed_) ::_exit(EXIT_SUCCESS);  // its thread does not end
        let_go();                             // it may still wait for it
        here_ = nullptr;
    }

   private:
    /// The time since all nodes began, as in simulation: until this one may go on, it is the time
    /// at which its life began.
    [[nodiscard]] time_point clock() {
        const time_point epoch = epoch_;
        if (epoch == time_point{}) return last_time_;
        return last_time_ =
                   std::max(later(last_time_, duration{1}), time_point(steady_now() - epoch));
    }
    /// How many messages of that kind there were so far, in all lives: labels count them all.
    [[nodiscard]] std::uint64_t& numbered(node_id to, const channel& on, const message_type& type) {
        return ordinals_[{to, on.hash, type.hash}];
    }
    /// When what is being handled happened.
    [[nodiscard]] time_point now() const { return node_->real_clock().now(); }

    void attach(node& fresh) {
        node_ = &fresh;
        nemesis_.attach(fresh);
        fresh.hooks().install_post(
            "nemesis", [this](direction, const envelope&, const envelope*) { tell_sites_met(); });
        (void)fresh.on_up([this](node_id peer) { tell_peer(peer, true); });
        (void)fresh.on_down([this](node_id peer, std::string_view) { tell_peer(peer, false); });
    }

    void tell_peer(node_id peer, bool up) { out_.send(node_report::peer, peer, up); }

    /// The program does what concerns the whole node, or others.
    void tell_sites_met() {
        if (choices_.met_count() == told_count_) return;
        told_count_ = choices_.met_count();
        told_.resize(choices_.met().size());
        for (std::uint32_t at = 0; at < told_.size(); ++at) {
            if (!choices_.met()[at] || told_[at]) continue;
            told_[at] = true;
            out_.send(node_report::met, at);
        }
    }

    /// Before storage().sync() writes: numbered over all incarnations, as in simulation.
    void reach_sync() {
        disk_operation asked{disk_verb::sync, {}, ++syncs_};
        asked.of_storage = true;
        out_.record({event_kind::disk, now(), life_.id, {}, nullptr, {}, label_of(asked)});
        nemesis_.at_disk(life_.id, asked);
        tell_sites_met();
    }

    void obey() {
        frame_buffer orders;
        for (;;) {
            while (const auto frame = orders.next()) {
                frame_reader from(*frame);
                if (!take(from)) return;
            }
            if (!pipe_.read_more(orders.incoming())) return;
        }
    }

    [[nodiscard]] bool take(frame_reader& from) {
        switch (from.take<node_order>()) {
            case node_order::start:
                start();
                return true;
            case node_order::go:
                epoch_ = from.take<time_point>();
                go(from.take<std::vector<node_address>>());
                let_go();
                return true;
            case node_order::connect:
                connect(from.take<node_address>());
                return true;
            case node_order::command:
                run_command(from);
                return true;
            case node_order::fault:
                inject(from);
                return true;
            case node_order::settle:
                here_.load()->post([this](node&) {
                    nemesis_.settle();
                    tell_done({});
                });
                return true;
            case node_order::release:
                here_.load()->post([this](node&) { release(); });
                return true;
            case node_order::ask:
                tell_pending();
                return true;
            case node_order::stop:
                here_.load()->post([this](node&) { nemesis_.crash(life_.id); });
                return true;
            case node_order::end:
                return false;
        }
        return false;
    }

    void release() {
        if (!nemesis_.waits().empty()) {
            out_.record({event_kind::arrive, now(), life_.id, {}, nullptr, {}, "released"});
            out_.send(node_report::released);
            nemesis_.release_oldest(life_.id);
        }
        tell_done({});
    }

    void connect(const node_address& other) {
        peer_spec peer;
        peer.name = other.name;
        peer.address = other.address;
        peer.id = node_id(peer.name);
        has_overlay() ? here_.load()->introduce(peer) : here_.load()->connect(peer);
    }
    [[nodiscard]] bool has_overlay() const { return life_.settings.value("overlay") != "none"; }

    /// An overlay begins once it can reach those that it was told of.
    void go(const std::vector<node_address>& others) {
        for (const node_address& each : others) connect(each);
        if (!has_overlay() || others.empty()) return;
        here_.load()->post([first = others.front().name](node& fresh) {
            if (fresh.id() != node_id(first)) fresh.join(contact_named(first));
        });
    }

    void start() {
        here_.load()->post([this](node& fresh) {
            std::string trouble;
            try {
                if (life_.of.start) life_.of.start(fresh, life_.settings);
            } catch (const std::exception& error) {
                trouble = error.what();
            }
            if (!trouble.empty()) {
                const std::string text = "exception: " + trouble;
                out_.record({event_kind::failure, now(), life_.id, {}, nullptr, {}, text});
            }
            out_.send(node_report::started);
            // What it says now must not reach a node that has no actors yet.
            std::unique_lock guard(mutex_);
            gone_.wait(guard, [this] { return may_go_; });
        });
    }

    void let_go() {
        {
            const std::lock_guard guard(mutex_);
            may_go_ = true;
        }
        gone_.notify_all();
    }

    void run_command(frame_reader& from) {
        const auto number = from.take<std::uint64_t>();
        const auto it = from.take<command>();
        const command_definition* const definition = life_.of.find_command(it.name);
        here_.load()->post([this, number, it, definition](node& where) {
            where.spawn_fiber("command " + std::to_string(number), [this, number, it, definition](
                                                                       fiber_context& self) {
                try {
                    tell_response(number, definition->run(self, it, life_.settings));
                } catch (const bad_argument& error) {
                    tell_response(number, response::fail(error.what()));
                }
            });
            nemesis_.after_command(life_.id, number);
            tell_done({});
        });
    }

    void tell_response(std::uint64_t number, const response& answer) {
        out_.send(node_report::response, number, now(), answer);
    }

    void inject(frame_reader& from) {
        const auto words = from.take<fault_step>();
        here_.load()->post([this, words](node&) {
            const auto read = parse_fault(life_.of, words);
            const auto done = read ? nemesis_.inject(*read) : tl::unexpected(read.error());
            tell_done(done ? std::string() : done.error().message);
        });
    }

    void tell_done(const std::string& error) { out_.send(node_report::done, error); }

    void tell_pending() {
        const auto left = here_.load()->pending();
        const auto counted = here_.load()->count();
        out_.send(node_report::pending,
                  node_pending{left.timers, left.messages, counted.messages_sent,
                               counted.messages_received, counted.messages_shed});
    }

    // ---- what the nemesis needs ----

    [[nodiscard]] nemesis_environment environment() {
        nemesis_environment outside;
        outside.control = this;
        outside.events = &events_;
        outside.settles_by_quiet = true;
        outside.now = [this] { return now(); };
        outside.after = [](duration, const std::function<void()>&) {};  // the program does
        outside.seed = mix_bits(life_.settings.number("seed") ^ mix_bits(name_hash("nemesis")));
        outside.find = [this](node_id id) { return id == life_.id ? node_ : nullptr; };
        outside.injected = [this](const read_fault&) { tell_sites_met(); };
        outside.custom = [this](const read_fault& known) -> result<void> {
            const custom_fault& own = *life_.of.find_custom_fault(known.name);
            return own.strike(*node_, known.arguments.words, known.ends);
        };
        return outside;
    }
    /// The node stops here, in the middle of a handler as well: what it sent before leaves, and its
    /// thread does not return. The program kills the process.
    void crash(node_id id) override {
        if (id != life_.id) return;
        crashed_ = true;
        // Whoever runs a node has it as that.
        static_cast<running_node*>(node_)->crash();
        if (socket_node* const here = here_) here->flush();
        out_.send(node_report::stopped, now(), nemesis_.ordinals());
        tell_sites_met();
        for (;;) ::pause();
    }
    void restart(node_id) override {}
    void pause(node_id) override { tell_sites_met(); }
    void resume(node_id) override {}
    [[nodiscard]] std::vector<node_id> nodes() const override { return life_.nodes; }
    [[nodiscard]] bool is_up(node_id) const override { return true; }

    const node_life& life_;
    pipe_end& pipe_;
    reporter out_;
    without_faults events_{out_};
    scripted_chooser choices_;
    nemesis nemesis_;
    node* node_ = nullptr;
    std::atomic<bool> crashed_ = false;
    std::atomic<socket_node*> here_{nullptr};
    std::atomic<time_point> epoch_{time_point{}};  // of the steady clock; not yet: 0
    time_point last_time_ = life_.begun;           // of the node's thread
    std::map<std::tuple<node_id, std::uint64_t, std::uint64_t>, std::uint64_t> ordinals_;
    std::uint64_t syncs_ = 0;  // in all incarnations
    std::vector<bool> told_;
    std::uint32_t told_count_ = 0;
    std::mutex mutex_;
    std::condition_variable gone_;
    bool may_go_ = false;
};

void print_into(const std::string& file) {
    const int output = ::open(file.c_str(), O_CREAT | O_WRONLY | O_APPEND | O_CLOEXEC, 0600);
    if (output < 0) return;
    ::dup2(output, STDOUT_FILENO);
    ::dup2(output, STDERR_FILENO);
    ::close(output);
    // Whoever watches must see what was printed last, however it ends.
    std::setvbuf(stdout, nullptr, _IOLBF, BUFSIZ);
}

}  // namespace

void live_as_node(const node_life& life, pipe_end& pipe) {
    ::prctl(PR_SET_NAME, ("partita " + life.id.name()).c_str());
    print_into(life.output_file);
    cluster_node(life, pipe).live();
}

}  // namespace partita::cli
