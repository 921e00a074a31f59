#include "tests_actor.hpp"

#include <algorithm>
#include <deque>
#include <set>
#include <utility>

#include <entrances/suites/runners/following.hpp>
#include <entrances/suites/runners/plugin.hpp>
#include <partita/runtime/context_access.hpp>
#include <partita/runtime/coverage.hpp>
#include <partita/runtime/machine_port.hpp>
#include <partita/runtime/node.hpp>
#include <partita/text/masks.hpp>
#include <partita/text/quote.hpp>

#include "job_reports.hpp"
#include "operations/operated_actor.hpp"
#include "request_watch.hpp"
#include "side_modes.hpp"
#include "test_lines.hpp"
#include "test_tracker.hpp"

namespace partita::detail {
namespace {

constexpr std::size_t test_message_bytes_max = 200;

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
        if (request_watch* const watch = requests_of(resources_, *options_.cluster))
            watch->on_message(self.node(), message, self.now());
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
        if (omits_written_clients(resources_))
            return self.note(program_exit{false, name() + " is left out"});
        boot_once(self);
        last_output_.clear();
        plain_match_.reset();
        indented_match_.reset();
        tracker_.begin_run(self.now());
        self.note(program_start{name()});
        start_program(self);
    }

    void on_new_machine(context&) override {}

    void on_line(context& self, output_stream stream, std::string_view line) override {
        const auto& suite = options_.host.suite;
        if (auto report = suite ? suite->read_report(line) : std::nullopt) {
            tracker_.add(std::move(*report), self.now());
        } else if (!suite || line != engine::suites::plugin_body) {
            keep_last_output(last_output_, stream, line);
            // A runner indents the source of a failed test, which has the messages of other
            // assertions.
            auto& match = line.find_first_of(" \t>") == 0 ? indented_match_ : plain_match_;
            if (!match && is_forbidden(line)) match = line;
        }
        if (options_.logs) self.note(program_output{std::string(line)});
    }

    [[nodiscard]] bool is_forbidden(std::string_view message) const {
        return std::ranges::any_of(options_.host.forbidden_messages,
                                   [&](const line_pattern& it) { return it.matches(message); });
    }

    void check_message(context& self, std::string_view message) {
        if (!is_forbidden(message) || std::exchange(has_forbidden_message_, true)) return;
        const std::string line = without_controls(message, test_message_bytes_max);
        self.note(forbidden_line{line});
        attach_failure(self, std::make_shared<program_failure>(program_failure{.lines = {line}}));
    }

    void check_messages(context& self, const program_failure& failure) {
        if (plain_match_) check_message(self, *plain_match_);
        if (indented_match_ && failure.errors.empty()) check_message(self, *indented_match_);
        for (const std::string& each : test_messages_of(failure)) check_message(self, each);
        for (const reported_error& each : failure.errors) check_message(self, each.message);
    }

    void on_end(context& self, const program_end& end) override {
        if (end.status != 0) check_messages(self, end.failure);
        const program_end whole = with_last_output(end, last_output_);
        test_tracker::run_result run = tracker_.end_run(end.status == 0);
        if (!options_.host.suite) run.skipped_tests.clear();
        if (end.status != 0 && run.failed_tests.empty()) run.failed_tests = tests_in_output(end);
        self.note(test_run_end{std::move(run.failed_tests),
                               name() + " " + (run.reason.empty() ? whole.description : run.reason),
                               std::move(run.skipped_tests)});
        if (end.status != 0) attach_failure(self, whole, name(), name());
        end_run(self);
    }

    /// For a runner that has no reports, or that a script starts.
    [[nodiscard]] std::vector<std::string> tests_in_output(const program_end& end) const {
        std::set<std::string> failed;
        for (const reported_error& each : end.failure.errors) {
            if (!each.test.empty()) failed.insert(each.test);
        }
        // Without all names, a new failure could hide behind the known ones.
        if (failed.empty() || end.failure.omitted_digest != 0) return {name()};
        return {failed.begin(), failed.end()};
    }

    void on_killed(context& self, const program_end&) override {
        (void)tracker_.end_run(false);
        check_messages(self, {});
        self.note(test_run_end{{name()}, name() + " did not end"});
        end_run(self);
    }

    /// For the rest of a trial, the first run is a client that always succeeds.
    void end_run(context& self) {
        if (resources_.calls) {
            for (std::string& each : matched_lines(*options_.cluster, *resources_.calls))
                self.note(reached{std::move(each)});
        }
        if (std::exchange(has_run_, true)) return;
        if (can_select_tests(*options_.cluster) && !tracker_.starts().empty()) {
            resources_.test_starts = tracker_.starts();
            resources_.test_starts.emplace_back("", self.now());  // no test runs from now on
        }
        self.note(program_exit{false, name() + " has ended its tests"});
    }

    cluster_actor_options options_;
    supervised_resources& resources_;
    std::deque<std::string> last_output_;
    test_tracker tracker_;
    std::optional<std::string> indented_match_;  // of a forbidden message, in this run
    std::optional<std::string> plain_match_;     // the same
    bool has_forbidden_message_ = false;
    bool is_booted_ = false;
    bool has_run_ = false;
};

}  // namespace

std::vector<std::string> test_messages_of(const program_failure& failure) {
    std::vector<std::string> messages;
    for (const reported_error& each : failure.errors) {
        const reported_error bare{.type = each.type,
                                  .message = each.message,
                                  .assertion = each.assertion,
                                  .details = each.details};
        if (!each.is_cause) messages.push_back(errors_text({bare}));
    }
    std::erase(messages, "");
    if (messages.empty()) messages = failure.lines;
    for (std::string& each : messages) each = without_controls(each, test_message_bytes_max);
    return messages;
}

std::unique_ptr<behaviour> make_tests_actor(const node& host, cluster_actor_options options) {
    supervised_resources& resources = resources_of(host);
    if (const auto& suite = options.host.suite) {
        const std::string test =
            unmasked(resources.parameters->value(only_test_parameter), known_secrets());
        engine::test_launch launch =
            suite->launch_of(test == "none" ? word_list{} : word_list{test});
        options.host.program.command = std::move(launch.command);
        options.host.program.selection = std::move(launch.selection);
    }
    return std::make_unique<tests_actor>(std::move(options), resources);
}

}  // namespace partita::detail
