#include "crash_actor.hpp"

#include <utility>

#include <partita/partita.hpp>

#include "cluster_actor.hpp"

namespace partita::detail {
namespace {

// Timers. Their names are in the labels of sites, and so in stored schedules.
struct command_begins {};
PARTITA_MESSAGE(command_begins)
struct command_ended {};
PARTITA_MESSAGE(command_ended)
struct children_ended {};
PARTITA_MESSAGE(children_ended)
struct check_begins {};
PARTITA_MESSAGE(check_begins)
struct check_ended {};
PARTITA_MESSAGE(check_ended)

/// After a program has ended, the last stores through its mappings reach the disk within this time.
constexpr std::chrono::milliseconds unmapping_time{1};

class crash_actor final : public process_actor {
   public:
    explicit crash_actor(crash_actor_options options)
        : process_actor(options.program), options_(std::move(options)) {}

    void on_start(context& self) override {
        // A trial can begin again, for example with the site of a loop.
        if (recorder() != nullptr && options_.is_first_start)
            *recorder() = {.window = recorder()->window};
        if (options_.restore) options_.restore(*self.storage().volume());
        boot(self);
        distrust_timers(*self.storage().volume());
        if (!options_.is_first_start) return;
        if (options_.setup.empty() || options_.restore) return self.note(setup_done{});
        self.note(setup_start{options_.setup});
        start_job(self, shell_command(options_.setup), {.input = "", .has_loop_sites = true});
    }

    handling on_envelope(context& self, const envelope& message) override {
        if (!message.is_timer || recorder() == nullptr) return handle(self, message);
        const std::string type(message.type->name);
        const std::string event =
            "at timer " + type + " #" + std::to_string(++recorder()->timers[type]);
        if (recording() != nullptr && is_running_ && is_at_crash_point())
            recording()->add_moment(event);
        const handling status = handle(self, message);
        if (recording() == nullptr) return status;
        if (ends_command(*message.type) || *message.type == message_type_of<check_ended>) {
            recording()->finish(event);
            recorder()->has_ended = true;
        } else if (is_running_ && !is_at_crash_point()) {
            // Otherwise all that precedes a long sleep would be expected at the next site.
            recording()->add_moment("after " + self.node().name() + " " + event);
        }
        return status;
    }

   private:
    [[nodiscard]] window_recorder* recorder() const { return options_.recorder; }
    /// Null outside the window.
    [[nodiscard]] disk_recording* recording() const {
        const bool is_open = recorder() != nullptr && recorder()->disk && !recorder()->has_ended;
        return is_open ? &*recorder()->disk : nullptr;
    }

    [[nodiscard]] bool ends_command(const message_type& type) const {
        return type == message_type_of<children_ended> ||
               (type == message_type_of<command_ended> && !has_left_children_);
    }

    void open_window(context& self, crash_window window, std::string_view output) {
        if (recorder() == nullptr || recorder()->window != window || recorder()->disk) return;
        recorder()->disk.emplace(*self.storage().volume()).add_output(output);
        if (has_changed_memory_) recorder()->disk->add_memory_change();
    }

    handling handle(context& self, const envelope& message) {
        const message_type& type = *message.type;
        if (type == message_type_of<begin_command>) {
            sync_disk(self);  // a schedule can crash the machine at the timer
            self.send_after(duration{0}, command_begins{});
        } else if (type == message_type_of<command_begins>) {
            sync_disk(self);
            open_window(self, crash_window::command, "");
            run(self, options_.program.command, "");
        } else if (ends_command(type)) {
            open_window(self, crash_window::end, output_);
            self.note(phase_end{});
        } else if (type == message_type_of<command_ended>) {
            return handling::handled;  // a schedule may name this site
        } else if (type == message_type_of<end_children>) {
            if (recorder() != nullptr && is_running_) recorder()->unlisted.late_children = true;
            kill_children(self);
        } else if (type == message_type_of<begin_check>) {
            (void)decode(message.payload, check_);
            self.send_after(duration{0}, check_begins{});
        } else if (type == message_type_of<check_begins>) {
            is_checking_ = true;
            self.note(check_start{});
            open_window(self, crash_window::check, check_.input);
            run(self, shell_command(options_.check), check_.input);
        } else if (type == message_type_of<check_ended>) {
            self.note(phase_end{});
        } else if (type == message_type_of<inspect_waits>) {
            const program_status status = inspect_program(self);
            self.note(program_waits{waits_text(status.threads) + status.last_errors});
        } else {
            return process_actor::on_envelope(self, message);
        }
        return handling::handled;
    }

    void run(context& self, const word_list& command, const std::string& input) {
        is_running_ = true;
        self.note(program_start{subject()});
        start_program(self, command, {.input = input, .keeps_children = !is_checking_});
    }

    [[nodiscard]] std::string subject() const { return is_checking_ ? "the check" : "the command"; }

    void on_output(context& self, output_stream stream, std::string_view bytes) override {
        if (is_checking_ || stream != output_stream::standard_output) return;
        self.note(command_output{std::string(bytes)});
        if (recorder() != nullptr) output_ += bytes;
        if (recording() != nullptr) recording()->add_output(bytes);
    }

    void on_siteless_change(siteless_change change) override {
        if (change == siteless_change::memory) has_changed_memory_ = true;
        if (recording() == nullptr) return;
        switch (change) {
            case siteless_change::memory:
                recorder()->unlisted.cut_in_memory = true;
                return recording()->add_memory_change();
            case siteless_change::attributes:
                recorder()->unlisted.lost_attributes = options_.program.disk == disk_model::posix;
                return;
            case siteless_change::shared_stores:
                recorder()->unlisted.between_stores = true;
                return recording()->add_shared_stores();
            case siteless_change::other_order:
                recorder()->unlisted.other_order = true;
                return;
            case siteless_change::beyond_limit:
                recorder()->unlisted.late_points = true;
                return;
        }
    }

    void on_disk_error(context& self) override {
        if (!is_checking_) open_window(self, crash_window::end, output_);
    }

    void on_line(context& self, output_stream, std::string_view line) override {
        if (options_.logs) self.note(program_output{std::string(line)});
    }

    void on_job_line(context& self, job_id, output_stream stream, std::string_view line) override {
        on_line(self, stream, line);
    }

    void on_job_exit(context& self, job_id, const program_end& end) override {
        if (end.status == 0) return self.note(setup_done{});
        self.note(job_failure{"the set-up " + end.description});
        attach_failure(self, end, "the set-up", "the set-up");
    }

    void on_end(context& self, const program_end& end) override {
        is_running_ = end.children_run_on;
        has_left_children_ = has_left_children_ || end.children_run_on;
        if (is_checking_ && end.has_read_input) self.note(reached{std::string(input_mark)});
        self.note(program_exit{end.status != 0, subject() + " " + end.description});
        if (end.status != 0) attach_failure(self, end, subject(), subject());
        if (is_checking_) {
            self.send_after(unmapping_time, check_ended{});
        } else {
            self.send_after(unmapping_time, command_ended{});
        }
    }

    void on_children_end(context& self) override {
        is_running_ = false;
        self.send_after(unmapping_time, children_ended{});
    }

    void on_killed(context& self, const program_end& end) override {
        is_running_ = false;
        self.note(program_killed{end.description});
    }

    crash_actor_options options_;
    begin_check check_;
    std::string output_;  // of the command, for a recorder
    bool is_checking_ = false;
    bool is_running_ = false;
    bool has_left_children_ = false;   // the command
    bool has_changed_memory_ = false;  // since the boot
};

}  // namespace

std::unique_ptr<behaviour> make_crash_actor(crash_actor_options options) {
    return std::make_unique<crash_actor>(std::move(options));
}

}  // namespace partita::detail
