#pragma once

#include <chrono>
#include <string>
#include <vector>

#include <partita/workers/isolation.hpp>

namespace partita::cli {

/// Makes a search resumable: appends the report of each trial to a file, and takes the reports that
/// the file already has from there. A search asks for the same trials each time, so one that was
/// killed gets to where it was without running them again, and ends with the same numbers.
///
/// Only trials that are asked for offers are kept. What was not written when the process is killed,
/// about a second, is run again.
class resumable_runner final : public runner {
   public:
    /// `search`: all that the reports depend on, the program included. Throws failure when the file
    /// cannot be used: it belongs to another search, or another process has it.
    resumable_runner(process_runner&, std::string file, const std::string& search);
    ~resumable_runner() override;
    resumable_runner(const resumable_runner&) = delete;
    resumable_runner& operator=(const resumable_runner&) = delete;

    void run(std::span<const trial_request>, const sink& done) override;
    [[nodiscard]] decision renamed(const decision& one, const name_map& names) const override {
        return trials_.renamed(one, names);
    }
    [[nodiscard]] schedule describe(const trial_request& asked) const override {
        return trials_.describe(asked);
    }
    [[nodiscard]] std::size_t batch_size() const override { return trials_.batch_size(); }

    /// Whether reports still come from the file.
    [[nodiscard]] bool is_reading() const { return !is_read_; }

   private:
    /// The next report of the file; false at its end.
    [[nodiscard]] bool read(const trial_request&);
    [[nodiscard]] bool read_block();
    void keep(const trial_request&, const trial_report&);
    void write_block();

    process_runner& trials_;
    std::string file_;
    int descriptor_ = -1;        ///< -1: nothing is written any more
    std::int64_t position_ = 0;  ///< behind the last block read or written
    bool is_read_ = false;       ///< to the end
    std::vector<std::byte> block_;
    std::size_t taken_ = 0;  ///< of `block_`, when it was read
    payload fresh_;          ///< not written yet
    std::size_t labels_written_ = 0;
    std::chrono::steady_clock::time_point written_at_;
    trial_report report_;
};

}  // namespace partita::cli
