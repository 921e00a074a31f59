// Measures unmodified programs that run as nodes. The floor is the same program on a real socket
// pair.

#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <benchmark/benchmark.h>

#include <partita/partita.hpp>
#include <partita/processes/process_actor.hpp>
#include <partita/trials/run.hpp>

namespace {

using namespace partita;

constexpr std::string_view request_line =
    R"({"src": "c1", "dest": "n1", "body": {"type": "echo", "msg_id": 1, "echo": "text"}})"
    "\n";

struct next_request {};
PARTITA_MESSAGE(next_request)

class echo_node final : public process_actor {
   public:
    echo_node(const std::string& command, int& requests)
        : process_actor({{"sh", "-c", "exec " + command}, PARTITA_ECHO_DIRECTORY}),
          requests_(requests) {}
    void on_start(context& self) override {
        process_actor::on_start(self);
        schedule_request(self);
    }
    handling on_envelope(context& self, const envelope& message) override {
        if (*message.type != message_type_of<next_request>)
            return process_actor::on_envelope(self, message);
        write_input(self, request_line);
        return handling::handled;
    }

   private:
    void schedule_request(context& self) const {
        if (requests_ > 0) self.send_after(std::chrono::milliseconds(1), next_request{});
    }
    void on_line(context& self, output_stream, std::string_view) override {
        --requests_;
        schedule_request(self);
    }
    void on_exit(context&, int, const std::string& text) override {
        throw std::runtime_error(text);
    }
    int& requests_;
};

void run_trials(benchmark::State& state, const std::string& command, int requests) {
    int remaining = 0;
    const application echo =
        define_application("echo")
            .nodes({.usual = 1})
            .bounds(
                {.settle_max = std::chrono::seconds(10) + std::chrono::milliseconds(20 * requests)})
            .on_start([&](node& here, const settings&) {
                here.spawn_behaviour("echo", std::make_unique<echo_node>(command, remaining));
            });
    const auto holds = [&] {
        return !run(echo, undisturbed(echo), {.record_sites = false}).violation;
    };
    for ([[maybe_unused]] const auto iteration : state) {
        remaining = requests;
        if (!holds() || remaining != 0) return state.SkipWithError("a request has no reply");
    }
    state.SetItemsProcessed(state.iterations() * std::max(requests, 1));
}

void deliveries(benchmark::State& state, const char* command) {
    run_trials(state, command, 10'000);
}
void start_and_end(benchmark::State& state, const char* command) { run_trials(state, command, 0); }

void without_simulator(benchmark::State& state, const char* command) {
    int sockets[2] = {};
    socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, sockets);
    const pid_t child = fork();
    if (child == 0) {
        dup2(sockets[1], 0);
        dup2(sockets[1], 1);
        if (chdir(PARTITA_ECHO_DIRECTORY) == 0) execlp("sh", "sh", "-c", command, nullptr);
        _exit(1);
    }
    close(sockets[1]);
    const auto exchange = [&] {
        char reply[256];
        ssize_t count = send(sockets[0], request_line.data(), request_line.size(), MSG_NOSIGNAL);
        while (count > 0) {
            count = read(sockets[0], reply, sizeof reply);
            if (count > 0 && reply[count - 1] == '\n') return true;
        }
        return false;
    };
    if (!exchange()) state.SkipWithError("the program did not start");
    for ([[maybe_unused]] const auto iteration : state) exchange();
    state.SetItemsProcessed(state.iterations());
    close(sockets[0]);
    waitpid(child, nullptr, 0);
}

#define PARTITA_RUNTIME(name, command)                                  \
    BENCHMARK_CAPTURE(deliveries, name, command)->UseRealTime();        \
    BENCHMARK_CAPTURE(without_simulator, name, command)->UseRealTime(); \
    BENCHMARK_CAPTURE(start_and_end, name, command)->UseRealTime()
PARTITA_RUNTIME(python, "python3 echo.py");
PARTITA_RUNTIME(node, "node echo.js");
PARTITA_RUNTIME(go, "./echo");

// Each request causes 10,000 system calls that do nothing.
void null_calls(benchmark::State& state) { run_trials(state, "./null_calls", 200); }
BENCHMARK(null_calls)->UseRealTime();
BENCHMARK_CAPTURE(without_simulator, null_calls, "./null_calls")->UseRealTime();

}  // namespace
