#pragma once

#include <chrono>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include <engine/replaying/input_files.hpp>
#include <partita/workers/isolation.hpp>
#include <partita/workers/resume_file.hpp>

namespace partita::engine {

/// Makes a search resumable by appending each trial report to a file. A search requests the same
/// trials every time, so a restarted one reads the stored reports instead of running their trials
/// and ends with the same numbers.
///
/// Only requests for offers are stored. Killing the process loses about a second of work.
class resumable_runner final : public runner {
   public:
    /// `search` identifies everything the reports depend on, except the files that only some trials
    /// read. Those are stored with the reports, relative to `project`. Throws failure if the file
    /// belongs to another search or another process has locked it. Requires: `trials` has not run.
    resumable_runner(process_runner& trials, std::string file, const std::string& search,
                     const std::filesystem::path& project);
    ~resumable_runner() override;
    resumable_runner(const resumable_runner&) = delete;
    resumable_runner& operator=(const resumable_runner&) = delete;

    /// Throws failure if a file that the stored trials have read has changed.
    void run(std::span<const trial_request>, const sink& done) override;
    [[nodiscard]] decision renamed(const decision& one, const name_map& names) const override {
        return trials_.renamed(one, names);
    }
    [[nodiscard]] schedule describe(const trial_request& request) const override {
        return trials_.describe(request);
    }
    [[nodiscard]] std::size_t batch_size() const override { return trials_.batch_size(); }

    /// Whether reports still come from the file.
    [[nodiscard]] bool is_reading() const { return !is_at_end_; }

   private:
    /// Reads the next report. Returns false at the end of the file.
    [[nodiscard]] bool read(const trial_request&);
    [[nodiscard]] bool read_block();
    void append(const trial_request&, const trial_report&);
    void write_block();
    void stop_saving(const std::string& reason);

    process_runner& trials_;
    std::string file_;
    std::filesystem::path project_;
    input_recorder inputs_;
    std::unique_ptr<resume_file> blocks_;  ///< null after a write error
    bool is_at_end_ = false;               ///< of the file
    std::vector<std::byte> block_;
    std::size_t taken_ = 0;  ///< bytes of `block_` consumed
    payload unwritten_;
    std::size_t labels_written_ = 0;
    std::chrono::steady_clock::time_point written_at_;
    trial_report report_;
};

}  // namespace partita::engine
