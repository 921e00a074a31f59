#pragma once

#include <chrono>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "machine_files.hpp"

namespace partita::detail {

/// What the programs of one machine have met that is correct for Linux, but unlike the computers
/// that they usually run on. It changes no verdict, and matters only if the trial fails.
class machine_warnings {
   public:
    explicit machine_warnings(machine_files files) : files_(std::move(files)) {}

    /// For a call that the machine has refused although most computers have it.
    void add_withheld_call(const std::string& program, const std::string& call,
                           const std::string& reason);
    /// `date` is that of the machine.
    void add_read_file(std::string_view real_file, std::chrono::sys_seconds date);

    /// One sentence for each program and withheld call.
    [[nodiscard]] std::vector<std::string> refusals() const;
    /// One sentence for each other warning. Reads the files to find certificates, so it is slow.
    [[nodiscard]] std::vector<std::string> sentences() const;

   private:
    machine_files files_;
    std::set<std::pair<std::string, std::string>> withheld_;      // program and call
    std::map<std::string, std::chrono::sys_seconds> read_files_;  // with the first date
};

}  // namespace partita::detail
