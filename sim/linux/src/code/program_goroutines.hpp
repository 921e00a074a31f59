#pragma once

#include <string>
#include <vector>

#include <partita/processes/process_actor.hpp>

#include "../../protocol/go_records.hpp"
#include "code_file.hpp"

namespace partita::detail {

/// Turns the guest kernel's records about goroutines into notes. It lasts for one boot.
class program_goroutines {
   public:
    /// Returns the records that answer protocol::describe_go.
    [[nodiscard]] std::string describe(const protocol::record&);
    /// For protocol::goroutine_wait.
    void add(const protocol::record&);
    /// Notes a program_deadlock or a goroutine_leak.
    void note_stuck(context&, const protocol::goroutines_stuck&);
    void note_unchecked(context&, const protocol::goroutines_unchecked&);
    /// Those that were added since the last call, and that wait in the program's own code.
    [[nodiscard]] std::vector<runtime_stack> take_waits();

   private:
    struct loaded_file {
        const code_file* file = nullptr;
        std::uint64_t bias = 0;
    };

    std::vector<loaded_file> processes_;  // by their number less 1
    std::vector<runtime_stack> waits_;
    std::size_t tests_ = 0;  // among those; they come first
};

}  // namespace partita::detail
