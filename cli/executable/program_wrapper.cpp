// What `partita run` adds for programs: their output as it comes, a budget, a report on Ctrl-C, and
// their files.
#include <sys/mman.h>

#include <atomic>
#include <chrono>
#include <csignal>
#include <memory>
#include <new>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include <cli/debug/output_relay.hpp>
#include <cli/debug/result_files.hpp>
#include <cli/report/failure.hpp>
#include <partita/processes/watching.hpp>
#include <partita/runtime/worker_process.hpp>
#include <partita/text/duration.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/trials/system_kind.hpp>
#include <partita/workers/interruptions.hpp>

#include "program_commands.hpp"

namespace partita::cli {
namespace {

/// The real time that all trials of one `run` may take.
struct run_budget {
    duration length{0};
    std::chrono::steady_clock::time_point end;
};

bool has_several_machines(const application& app) { return app.file || app.nodes_most > 1; }

/// Watches the trials that begin while it exists. Its functions run in their worker.
class run_watcher final : public machine_watcher {
   public:
    /// `output` and `files` may be null.
    run_watcher(const application& app, std::optional<run_budget> budget, output_relay* output,
                const result_files* files)
        : app_(app), budget_(budget), output_(output), files_(files) {
        void* const page = ::mmap(nullptr, sizeof *has_halted_, PROT_READ | PROT_WRITE,
                                  MAP_SHARED | MAP_ANONYMOUS, -1, 0);
        if (page == MAP_FAILED) throw failure("cannot share memory with a worker process");
        has_halted_ = new (page) std::atomic<bool>(false);
        program_watcher = this;
    }
    run_watcher(const run_watcher&) = delete;
    run_watcher& operator=(const run_watcher&) = delete;
    ~run_watcher() {
        program_watcher = nullptr;
        ::munmap(has_halted_, sizeof *has_halted_);
    }

    [[nodiscard]] bool has_halted() const { return *has_halted_; }

   private:
    void on_boot(node_id id, bool is_first) override {
        // timeout(1) signals the whole process group, but the worker has yet to report.
        if (is_worker_process) std::signal(SIGTERM, SIG_IGN);
        ++machines_up_;
        if (!is_first || booted_.insert(id).second) return;
        booted_ = {id};
        if (output_ != nullptr) output_->restart();
    }

    void on_output(node_id id, output_stream stream, std::string_view bytes) override {
        if (output_ == nullptr) return;
        output_->add(has_several_machines(app_) ? host_name(app_.host_names, id) + ": " : "",
                     stream, bytes);
    }

    std::optional<std::string> reason_to_halt() override {
        const bool is_interrupted = interruptions::came() != 0;
        if (!is_interrupted && (!budget_ || std::chrono::steady_clock::now() < budget_->end))
            return std::nullopt;
        *has_halted_ = true;
        if (is_interrupted) return "interrupted";
        return "the budget of " + to_text(budget_->length) + " was used up (--budget)";
    }

    void on_shutdown(node_id id, const volume_port& disk) override {
        if (files_ != nullptr) files_->add(host_name(app_.host_names, id), disk);
        if (--machines_up_ != 0 || output_ == nullptr) return;
        if (*has_halted_) output_->release();
        output_->end_lines();
    }

    const application& app_;
    std::optional<run_budget> budget_;
    output_relay* output_;
    const result_files* files_;
    interruptions signals_;
    std::atomic<bool>* has_halted_ = nullptr;  // shared with the worker
    std::set<node_id> booted_;                 // in the present attempt of the trial
    std::size_t machines_up_ = 0;
};

class program_wrapper final : public run_wrapper {
   public:
    explicit program_wrapper(declaration& command) {
        command.duration(
            {"--budget", "DURATION",
             "Stop programs after this real time, and report their output and threads"},
            {1ms, 24h * 365}, budget_length_);
        command.toggle("--live", "Show the output of programs as it comes", is_live_);
        command.word(
            {"--files", "DIR", "Copy the files that programs have written to this new directory"},
            directory_);
    }

    wrapped_outcome run(const subject& target, const std::function<outcome()>& trial,
                        bool is_json) override {
        if (!detail::system_of(target.app).wording.is_debugged_remotely) {
            if (!budget_length_ && !is_live_ && !directory_) return {trial()};
            throw failure("--budget, --live and --files are for programs, but " + target.app.name +
                          " consists of actors");
        }
        if (directory_) files_.emplace(*directory_);
        output_relay output({.is_live = is_live_, .only_to_errors = is_json});
        if (budget_length_)
            budget_ =
                run_budget{*budget_length_, std::chrono::steady_clock::now() + *budget_length_};
        run_watcher watcher(target.app, budget_, &output, files_ ? &*files_ : nullptr);
        outcome result = trial();
        return {std::move(result), watcher.has_halted()};
    }

    wrapped_outcome run_quietly(const subject& target,
                                const std::function<outcome()>& trial) override {
        run_watcher watcher(target.app, budget_, nullptr, nullptr);
        outcome result = trial();
        return {std::move(result), watcher.has_halted()};
    }

    void deliver_files(const subject& target) override {
        if (files_) files_->finish(!has_several_machines(target.app));
    }

   private:
    std::optional<duration> budget_length_;
    bool is_live_ = false;
    std::optional<std::string> directory_;
    std::optional<result_files> files_;
    std::optional<run_budget> budget_;  // from the first trial on
};

}  // namespace

std::shared_ptr<run_wrapper> make_program_wrapper(declaration& command) {
    return std::make_shared<program_wrapper>(command);
}

}  // namespace partita::cli
