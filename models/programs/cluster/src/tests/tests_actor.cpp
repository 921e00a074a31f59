#include "tests_actor.hpp"

#include <algorithm>
#include <deque>
#include <set>
#include <utility>

#include <partita/runtime/context_access.hpp>
#include <partita/runtime/machine_port.hpp>
#include <partita/runtime/node.hpp>

#include "job_reports.hpp"
#include "operations/operated_actor.hpp"

namespace partita::detail {
namespace {

class tests_actor final : public operated_actor {
   public:
    tests_actor(cluster_actor_options options, supervised_resources& resources)
        : operated_actor(*options.cluster, options.host.program, options.host.address.node,
                         resources),
          options_(std::move(options)),
          resources_(resources) {}

    void on_start(context& self) override {
        accept_orders(self);
        if (options_.check) self.note(*options_.check);
    }

    handling on_envelope(context& self, const envelope& message) override {
        if (receive_order(self, message)) return handling::handled;
        const message_type& type = *message.type;
        if (type == message_type_of<start_client>) {
            if (!is_booted_) start(self);
        } else if (type == message_type_of<repeat_client>) {
            start(self);
        } else if (type == message_type_of<stop_tests>) {
            if (is_program_running())
                context_access::node_of(self).machine()->control(program_action::kill, {});
        } else if (type == message_type_of<inspect_waits>) {
            note_waits(self, inspect_program(self));
        } else {
            if (carries_data(type)) {
                resources_.last_data[self.node()] = self.now();
                ++resources_.replies;
                resources_.has_acknowledged = true;
            }
            return process_actor::on_envelope(self, message);
        }
        return handling::handled;
    }

   private:
    [[nodiscard]] const std::string& name() const { return options_.host.address.name; }

    void boot_once(context& self) override {
        if (std::exchange(is_booted_, true)) return;
        boot(self);
        resources_.has_used_late_seed = true;
        if (const std::uint64_t seed = resources_.parameters->number(late_seed_parameter);
            seed != 0)
            reseed(seed);
    }

    void start(context& self) override {
        boot_once(self);
        last_output_.clear();
        self.note(program_start{name()});
        start_program(self);
    }

    void on_new_machine(context&) override {}

    void on_line(context& self, output_stream stream, std::string_view line) override {
        keep_last_output(last_output_, stream, line);
        if (options_.logs) self.note(program_output{std::string(line)});
    }

    void on_end(context& self, const program_end& end) override {
        const program_end whole = with_last_output(end, last_output_);
        std::set<std::string> failed;
        for (const reported_error& each : end.failure.errors) {
            if (!each.test.empty() && end.status != 0) failed.insert(each.test);
        }
        // Without all names, a new failure could hide behind the known ones.
        if (end.status != 0 && (failed.empty() || end.failure.omitted_digest != 0))
            failed = {name()};
        self.note(test_run_end{{failed.begin(), failed.end()}, name() + " " + whole.description});
        if (end.status != 0) attach_failure(self, whole, name(), name());
        end_run(self);
    }

    void on_killed(context& self, const program_end&) override {
        self.note(test_run_end{{name()}, name() + " did not end"});
        end_run(self);
    }

    /// For the rest of a trial, the first run is a client that always succeeds.
    void end_run(context& self) {
        if (!std::exchange(has_run_, true))
            self.note(program_exit{false, name() + " has ended its tests"});
    }

    cluster_actor_options options_;
    supervised_resources& resources_;
    std::deque<std::string> last_output_;
    bool is_booted_ = false;
    bool has_run_ = false;
};

}  // namespace

std::unique_ptr<behaviour> make_tests_actor(const node& host, cluster_actor_options options) {
    return std::make_unique<tests_actor>(std::move(options), resources_of(host));
}

}  // namespace partita::detail
