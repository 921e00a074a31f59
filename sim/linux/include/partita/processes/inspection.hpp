#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include <partita/processes/process_actor.hpp>
#include <partita/runtime/volume_port.hpp>

/// Lets a debugger stop and examine the programs of one node in a trial without a cache. Only
/// inspected_machine::run_command() changes the trial.
namespace partita {

struct inspected_thread {
    /// The order of `registers`.
    // clang-format off
    enum name : std::uint8_t {
        r8, r9, r10, r11, r12, r13, r14, r15, rdi, rsi, rbp, rbx, rdx, rax, rcx, rsp, rip, flags
    };
    // clang-format on

    std::int32_t id = 0;
    std::string title;  ///< that the program has given it
    std::array<std::uint64_t, flags + 1> registers{};
    std::uint64_t thread_pointer = 0;
    std::string vector_registers;  ///< 512 bytes, in the layout of `fxsave`
    bool awaits_child = false;
};

struct inspected_range {
    std::uint64_t start = 0;
    std::uint64_t end = 0;
    std::uint64_t offset = 0;  ///< in its file
    int protection = 0;        ///< as for mmap
    std::string file;          ///< of this machine; may be empty
};

struct inspected_process {
    std::int32_t id = 0;
    std::int32_t real_id = 0;  ///< the child of this process that has its memory
    job_id job = 0;
    std::string name;
    std::string executable;  ///< on this machine
    std::string auxiliary_vector;
    std::vector<inspected_range> ranges{};
    std::vector<inspected_thread> threads{};
    std::string root = "/";  ///< the directory of this computer that the process sees as `/`
};

struct stop_conditions {
    /// Threads stop at breakpoints, when their process dies, and every 20 ms of processor time.
    bool is_attached = false;
    bool at_calls = false;            ///< before their first instruction and after each call
    std::int32_t stepped_thread = 0;  ///< stops after its next instruction
    /// The addresses at which the debugger has written `int3` in any process.
    std::vector<std::uint64_t> breakpoints{};
};

struct thread_stop {
    enum class cause : std::uint8_t { call, breakpoint, single_step, tick, dying };

    cause reason = cause::call;
    std::int32_t process = 0;
    std::int32_t real_process = 0;
    std::int32_t thread = 0;
    std::uint64_t instruction = 0;
    int status = 0;  ///< of a dying process, as from wait()
};

/// A command that runs next to the programs of a machine, without input.
struct inspecting_command {
    std::vector<std::string> words;
    std::function<void(output_stream, std::string_view line)> on_line;
    std::function<void(const program_end&)> on_end;
};

class inspected_machine {
   public:
    /// Whether no thread is running: between events, or during machine_inspector::on_stop().
    [[nodiscard]] virtual bool is_halted() const = 0;
    /// By age. Requires: is_halted().
    [[nodiscard]] virtual std::vector<inspected_process> processes() = 0;
    /// Takes effect when the machine next runs or continues.
    virtual void set_stops(const stop_conditions&) = 0;
    [[nodiscard]] virtual const volume_port& disk() const = 0;
    /// Starts it at the present time. At most one may be running.
    virtual void run_command(inspecting_command) = 0;

   protected:
    ~inspected_machine() = default;
};

/// Set in trial_resources. No function may throw.
class machine_inspector {
   public:
    [[nodiscard]] virtual node_id inspected_node() const = 0;
    /// The machine has no program yet. It is valid until on_shutdown().
    virtual void on_boot(inspected_machine&) = 0;
    /// No thread runs until this returns.
    virtual void on_stop(const thread_stop&) = 0;
    /// The machine has handled an event, and all its threads wait.
    virtual void on_idle() = 0;
    /// The machine has lost power, or the trial has ended. After an immediate restart, this may
    /// follow on_boot() of the next incarnation.
    virtual void on_shutdown(inspected_machine&) = 0;

   protected:
    ~machine_inspector() = default;
};

/// The working directory that all programs see.
[[nodiscard]] std::string_view simulated_directory();

}  // namespace partita
