#pragma once

#include <array>
#include <bit>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <partita/partita.hpp>
#include <partita/runtime/machine_port.hpp>
#include <partita/runtime/ports.hpp>
#include <partita/trials/rewrite.hpp>
#include <partita/trials/run.hpp>

/// Random applications of two or three nodes with every type of event: messages, timers, storage,
/// writes in progress, files, messages to self, requests, fibers and monitors.
namespace closure_test {

using namespace partita;
using namespace std::chrono_literals;

struct item {
    std::uint32_t value = 0;
};
PARTITA_MESSAGE(item, value)
struct question {
    std::uint32_t value = 0;
};
PARTITA_MESSAGE(question, value)
struct answer {
    std::uint32_t value = 0;
};
PARTITA_MESSAGE(answer, value)
struct reminder {};
PARTITA_MESSAGE(reminder)
struct tick {};
PARTITA_MESSAGE(tick)
struct observation {
    std::uint64_t value = 0;
};
PARTITA_MESSAGE(observation, value)

enum class family : std::uint8_t {
    general,    ///< each node has its own random table
    collector,  ///< a node counts votes and declares its state, for --commuting
    alike,      ///< n1 broadcasts to two nodes with one table, for --symmetry
    programs,   ///< like `general`, with the faults of programs and a client c1
};
inline constexpr std::uint64_t families = 4;

struct machine_shape {
    std::uint64_t seed = 0;
    bool is_small = false;  ///< few enough events for all pairs of lines

    [[nodiscard]] family kind() const { return static_cast<family>(seed % families); }
};

/// Around the latency of 1 ms, and around the sizes of faults.
[[nodiscard]] inline duration draw_time(random_source& random) {
    constexpr std::array<duration, 6> times{300us, 1ms, 2ms, 7ms, 200ms, 4s};
    return times[random.below(times.size())];
}

[[nodiscard]] inline actor_id machine_at(node_id id) { return actor_id::named(id, "machine"); }

/// Stands for the kernel of a program: it remembers the faults, and the actor reads them.
class program_stub final : public machine_port {
   public:
    void control(program_action action, duration) override {
        faults = mix_bits(faults + 1 + static_cast<std::uint64_t>(action));
        if (action <= program_action::start) is_running_ = action == program_action::start;
    }
    [[nodiscard]] bool is_running() const override { return is_running_; }
    [[nodiscard]] bool fits(stream_action, const envelope&) const override { return true; }
    void alter_stream(stream_action action, const envelope&, std::uint64_t bytes) override {
        faults = mix_bits(faults ^ mix_bits(bytes)) + static_cast<std::uint64_t>(action) + 1;
    }
    void reset_connection(node_id) override {}
    void clock_changed(std::int64_t) override {}

    std::uint64_t faults = 0;

   private:
    bool is_running_ = true;
};

/// Reacts to each input with effects that depend on its table and on all earlier inputs.
class reactor {
   public:
    using accepts = messages<item, question, answer, request_failed, reminder, tick, written, down>;

    reactor(machine_shape shape, std::uint64_t table, node* home,
            std::shared_ptr<program_stub> program)
        : shape_(shape),
          memory_(mix_bits(shape.seed) + table),
          real_clock_(&home->real_clock()),
          has_restarted_(home->incarnation() > 1),
          program_(std::move(program)),
          effects_left_(shape.is_small ? 2 : 4) {}

    void on_start(context& self) {
        if (!has_restarted_) return;
        effects_left_ = 1;
        const std::uint64_t disk = digest_of_disk(self);
        self.note(observation{disk});
        react(self, 1, disk);
    }
    void on_message(context& self, const item& it) { react(self, 2, it.value); }
    void on_message(context& self, const question& it) {
        react(self, 3, it.value);
        if (is_running()) self.reply(self.caller(), answer{value()});
    }
    void on_message(context& self, const answer& it) { react(self, 4, it.value); }
    void on_message(context& self, const request_failed&) { react(self, 5, 0); }
    void on_message(context& self, const reminder&) { react(self, 6, 0); }
    void on_message(context& self, const tick&) { react(self, 7, 0); }
    void on_message(context& self, const written& it) { react(self, 8, it.error ? 1 : 0); }
    void on_message(context& self, const down&) { react(self, 9, 0); }

   private:
    enum class effect : std::uint8_t {
        send,
        send_again,
        request,
        remind,
        start_timer,
        cancel_timer,
        put,
        write_batch,
        write_file,
        monitor,
        read_clock,
        count
    };
    static constexpr std::size_t file_bytes = std::size_t{3} * 512;

    [[nodiscard]] bool is_running() const { return !program_ || program_->is_running(); }
    [[nodiscard]] std::uint32_t value() const { return static_cast<std::uint32_t>(memory_ % 100); }

    /// Half of the inputs leave no note, so that some faults have no observable effect.
    void react(context& self, std::uint64_t input, std::uint64_t content) {
        if (!is_running()) return;
        memory_ = mix_bits(memory_ ^ mix_bits(input + mix_bits(content)));
        if (program_) memory_ += program_->faults;
        random_source random(memory_);
        for (auto left = 1 + random.below(3); left > 0 && effects_left_ > 0; --left) {
            --effects_left_;
            apply(self, random);
        }
        if (random.chance(1, 2)) self.note(observation{memory_});
    }

    void apply(context& self, random_source& random) {
        const std::string text = std::to_string(value());
        const duration time = draw_time(random);
        const bool coin = random.chance(1, 2);
        switch (static_cast<effect>(random.below(static_cast<std::uint64_t>(effect::count)))) {
            case effect::send:
            case effect::send_again:
                for (const node_id each : peers(self, coin))
                    self.send(machine_at(each), item{value()});
                break;
            case effect::request:
                for (const node_id each : peers(self, coin))
                    self.request(machine_at(each), question{value()}, time, {.monitored = false});
                break;
            case effect::remind:
                self.send(self.self(), reminder{});
                break;
            case effect::start_timer:
                timer_ = self.send_after(time, tick{});
                break;
            case effect::cancel_timer:
                self.cancel(timer_);
                break;
            case effect::put:
                self.storage().put("key", text);
                if (coin) self.storage().sync();
                break;
            case effect::write_batch:
                self.write({{"batch", text}});
                break;
            case effect::write_file:
                write_file(self, coin);
                break;
            case effect::monitor:
                for (const node_id each : peers(self, coin)) self.monitor(machine_at(each));
                break;
            case effect::read_clock:
                // Only its lead: a deadline without a timer is no event that a search can pass.
                memory_ += self.now() > real_clock_->now()
                               ? static_cast<std::uint64_t>((self.now() - real_clock_->now()) / 1ms)
                               : 0;
                break;
            case effect::count:
                break;
        }
    }

    [[nodiscard]] std::vector<node_id> peers(context& self, bool first) const {
        std::vector<node_id> others = self.members();
        std::erase(others, self.node());
        std::erase(others, node_id("c1"));
        if (shape_.kind() != family::alike) return {first ? others.front() : others.back()};
        if (self.node() != self.members().front()) others.resize(1);
        return others;
    }

    void write_file(context& self, bool syncs) {
        const auto file = self.files().open("file", true);
        if (!file) return;
        const std::vector<std::byte> bytes(file_bytes, static_cast<std::byte>(1 + value()));
        if (!(*file)->write(0, bytes)) ++memory_;
        if (syncs && !((*file)->sync() && self.files().sync_names())) ++memory_;
        memory_ += digest_of_disk(self);
    }

    [[nodiscard]] static std::uint64_t digest_of_disk(context& self) {
        std::uint64_t digest = name_hash(self.storage().value_of("key").value_or("") + " " +
                                         self.storage().value_of("batch").value_or(""));
        if (const auto file = self.files().open("file", false)) {
            std::vector<std::byte> bytes(2 * file_bytes);
            bytes.resize((*file)->read(0, bytes).value_or(0));
            digest += digest_of(bytes);
        }
        return digest;
    }

    machine_shape shape_;
    std::uint64_t memory_;
    const clock_port* real_clock_;
    bool has_restarted_;
    std::shared_ptr<program_stub> program_;  // null unless the node runs a program
    int effects_left_;                       // so that every trial ends
    timer_id timer_;
};

/// Counts votes, whose order does not matter, and acts at the `quorum`-th.
struct collector {
    using accepts = messages<item, reminder, tick, answer, question>;
    explicit collector(std::uint64_t machine_seed) : seed(machine_seed) {}
    [[nodiscard]] auto state() const { return std::tie(votes, chosen); }

    void on_message(context& self, const item& vote) {
        votes |= 1U << vote.value % 32;
        random_source random(seed);
        if (std::popcount(votes) != (random.chance(3, 4) ? 2 : 3)) return;
        chosen = votes;
        const std::uint64_t action = random.below(5);
        if (action == 0) self.note(observation{chosen});
        if (action == 1) self.send_after(draw_time(random), tick{});
        if (action == 2) self.send(machine_at(node_id("n1")), question{});
        if (action >= 3) self.send(self.self(), reminder{});
    }
    void on_message(context& self, const question&) { self.send(self.sender(), answer{}); }
    template <typename Message>
    void on_message(context& self, const Message&) {
        self.note(observation{std::uint64_t{votes} << 32 | chosen});
    }

    std::uint64_t seed;
    std::uint32_t votes = 0;
    std::uint32_t chosen = 0;
};

/// `send NODE VALUE`
[[nodiscard]] inline response run_send(fiber_context& self, const command& request) {
    self.send(machine_at(node_id(request.arguments[0])), item{request.number<std::uint32_t>(1)});
    return response::ok();
}

/// `call NODE VALUE`: a fiber that may sleep or wait for a write, and then waits for an answer.
[[nodiscard]] inline response run_call(fiber_context& self, const command& request) {
    const auto value = request.number<std::uint32_t>(1);
    random_source random(value);
    if (random.chance(1, 4)) self.sleep(draw_time(random));
    if (random.chance(1, 4) && !self.sync_write({{"call", "1"}})) return response::fail("disk");
    const auto reply = self.call<answer>(machine_at(node_id(request.arguments[0])), question{value},
                                         draw_time(random));
    return reply ? response::ok(std::to_string(reply->value)) : response::unknown("timeout");
}

[[nodiscard]] inline std::vector<std::string> workload_of(machine_shape shape, std::size_t nodes) {
    random_source random(mix_bits(shape.seed));
    std::vector<std::string> steps;
    const auto node = [&] { return "n" + std::to_string(1 + random.below(nodes)); };
    const auto may_wait = [&] {
        if (random.chance(1, 2))
            steps.emplace_back(random.chance(1, 2) ? "wait 500us" : "wait 3ms");
    };
    if (shape.kind() == family::collector) {
        for (std::uint64_t vote = 1, last = shape.is_small ? 3 : 4; vote <= last; ++vote) {
            const std::string sender = vote == 1 || random.chance(1, 2) ? "n1" : "n2";
            steps.push_back(sender + " send n3 " + std::to_string(vote));
            may_wait();
        }
        return steps;
    }
    for (int left = shape.is_small ? 1 : 2; left > 0; --left) {
        const bool is_alike = shape.kind() == family::alike;
        std::string line = is_alike ? "n1" : node();
        line += random.chance(1, 2) ? " send " : " call ";
        if (shape.kind() == family::programs && random.chance(1, 2)) line = "request ";
        line += is_alike ? "n1" : node();
        line += " " + std::to_string(random.below(1'000));
        steps.push_back(line + (random.chance(1, 2) ? " &" : ""));
        may_wait();
    }
    // Partitions end with the last step.
    if (random.chance(1, 2)) steps.emplace_back("wait 10s");
    return steps;
}

inline void start_machine(machine_shape shape, node& here) {
    if (shape.kind() == family::collector) {
        here.spawn<collector>("machine", shape.seed);
        return;
    }
    const bool shares_table = shape.kind() == family::alike && here.id() != node_id("n1");
    std::shared_ptr<program_stub> program;
    if (shape.kind() == family::programs) {
        program = std::make_shared<program_stub>();
        here.set_machine(program.get());
    }
    here.spawn<reactor>("machine", shape, shares_table ? 0 : here.id().bits(), &here, program);
}

[[nodiscard]] inline application random_machine(machine_shape shape) {
    const bool needs_three = shape.kind() == family::collector || shape.kind() == family::alike;
    const std::size_t nodes = needs_three ? 3 : shape.is_small ? 2 : 2 + shape.seed / families % 2;
    const auto forget = [](node& here, const std::vector<std::string>&, bool ends) {
        if (ends) return result<void>{};
        here.spawn_fiber("", [](fiber_context& self) { self.storage().put("key", "forgotten"); });
        return result<void>{};
    };
    application machine =
        define_application("machine")
            .nodes({.least = nodes, .most = nodes, .usual = nodes})
            .on_start([shape](node& here, const settings&) { start_machine(shape, here); })
            .command({.usage = "send TARGET VALUE", .run = run_send})
            .command({.usage = "call TARGET VALUE", .run = run_call})
            .command({.usage = "request TARGET VALUE", .run = run_call, .on_node = false})
            .rewrite<item>("no", [](item& it) { it.value += 7; })
            .custom_fault({.usage = "forget NODE WHAT", .strike = forget, .words = one_of({"key"})})
            .clients_most(2)
            .workload(workload_of(shape, nodes))
            .bounds({.command_max = 1h, .settle_max = 1h});
    machine.runs_programs = shape.kind() == family::programs;
    if (machine.runs_programs)
        machine.outside_nodes = [](const settings&) { return std::vector{node_id("c1")}; };
    return machine;
}

}  // namespace closure_test
