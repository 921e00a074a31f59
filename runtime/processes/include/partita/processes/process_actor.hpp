#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <partita/runtime/context.hpp>
#include <partita/text/result.hpp>

namespace partita {

/// A name in the simulated network. The Nth host of a list has the address 10.0.0.N.
struct network_host {
    std::string name;
    node_id node;
};

/// An unchanged Linux program and its environment.
struct program {
    /// The executable and its arguments. A name without `/` is searched in PATH.
    std::vector<std::string> command;
    /// The working directory, relative to Partita's. The program's changes to files are private.
    std::string directory = ".";
    /// The nodes that its sockets reach. Their process actors must have the same name as this one.
    std::vector<network_host> hosts{};
    bool traces_calls = false;  ///< note every system call as a system_call
};

/// Returns an error if the executable is missing or this machine cannot simulate it.
[[nodiscard]] result<void> check_program(const program&);

/// Makes a path of the user valid in the twin that checks determinism, which runs in `/`.
[[nodiscard]] std::string original_path(const std::string& path);

/// For application::uncontrolled.
inline constexpr std::string_view uncontrolled_in_programs =
    "files that programs read from this machine, PATH, HOME, the working directory, the "
    "instructions cpuid and rdrand, loops without system calls";

/// A note: the program used something that is simulated only in part.
struct program_limit {
    std::string text;
};
PARTITA_MESSAGE(program_limit, text)

/// A note: a completed system call; see program::traces_calls.
struct system_call {
    std::uint32_t thread = 0;
    std::string name;
    std::string path;  ///< empty if the call has none
    std::int64_t result = 0;
    std::uint32_t digest = 0;  ///< of the bytes that it read or wrote
};
PARTITA_MESSAGE(system_call, thread, name, path, result, digest)

enum class output_stream : std::uint8_t { standard_output, standard_error };

/// An actor that runs a program in virtual time, with the node's clock, network and disk. The
/// program runs only inside the calls below, each time until all its threads wait. It is killed
/// when the actor is destroyed. An unsupported system call makes the trial inconclusive.
class process_actor : public behaviour {
   public:
    explicit process_actor(program);
    ~process_actor() override;

    /// Starts the program.
    void on_start(context&) override;
    /// Handles timers and network packets; returns not_accepted for other messages.
    handling on_envelope(context&, const envelope&) override;

   protected:
    /// Appends to the program's standard input. Has no effect unless the program is running.
    void write_input(context&, std::string_view bytes);
    /// Receives each line that the program prints, without its end. Must not call write_input.
    virtual void on_line(context&, output_stream, std::string_view line) = 0;
    /// `status` is the exit code, or 128 plus the signal. `description` is, for example,
    /// `exited with code 1`, followed by the last lines of standard error.
    virtual void on_exit(context&, int status, const std::string& description) = 0;

   private:
    class session;
    std::unique_ptr<session> session_;
};

}  // namespace partita
