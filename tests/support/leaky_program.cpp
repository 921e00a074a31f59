// Applications whose trials read process state that workers share, but a twin process does not.

#include <unistd.h>

#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <iostream>

#include <partita/cli/program.hpp>
#include <partita/partita.hpp>

using namespace partita;

struct sample {
    std::string value;
};
PARTITA_MESSAGE(sample, value)

struct listener {
    using accepts = messages<sample>;
    void on_message(context&, const sample&) {}
};

application leaking(const char* name, std::string (*read_state)()) {
    return define_application(name)
        .nodes({.least = 2, .most = 2, .usual = 2})
        .on_start([](node& here, const settings&) { here.spawn<listener>("listener"); })
        .command({.usage = "go",
                  .run =
                      [read_state](fiber_context& self, const command&) {
                          self.send(actor_id::named(node_id("n2"), "listener"),
                                    sample{read_state()});
                          return response::ok();
                      },
                  .arguments = no_arguments()})
        .workload({"n1 go"});
}

int main(int argc, char** argv) {
    static int variable = 0;
    return run_program(
        argc, argv,
        {leaking("pure", [] { return std::string("always the same"); }),
         leaking("printing",
                 [] {
                     std::cout << "a line of the application" << std::endl;
                     return std::string("always the same");
                 }),
         leaking("time", [] { return std::to_string(std::time(nullptr)); }),
         leaking("process", [] { return std::to_string(::getpid()); }),
         leaking(
             "environment",
             [] { return std::string(std::getenv("HOME") == nullptr ? "" : std::getenv("HOME")); }),
         leaking("directory", [] { return std::filesystem::current_path().string(); }),
         leaking("address",
                 [] { return std::to_string(reinterpret_cast<std::uintptr_t>(&variable)); })});
}
