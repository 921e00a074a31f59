// Applications whose trials read process state that workers share, but a twin process does not.

#include <unistd.h>

#include <cstdlib>
#include <ctime>
#include <filesystem>

#include <partita/cli/program.hpp>
#include <partita/partita.hpp>

using namespace partita;

struct told {
    std::string what;
};
PARTITA_MESSAGE(told, what)

struct listener {
    using accepts = messages<told>;
    void on_message(context&, const told&) {}
};

application leaking(const char* name, std::string (*taken)()) {
    return define_application(name)
        .nodes({.least = 2, .most = 2, .usual = 2})
        .on_start([](node& here, const settings&) { here.spawn<listener>("listener"); })
        .command({.usage = "go",
                  .run =
                      [taken](fiber_context& self, const command&) {
                          self.send(actor_id::named(node_id("n2"), "listener"), told{taken()});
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
         leaking("time", [] { return std::to_string(std::time(nullptr)); }),
         leaking("process", [] { return std::to_string(::getpid()); }),
         leaking(
             "environment",
             [] { return std::string(std::getenv("HOME") == nullptr ? "" : std::getenv("HOME")); }),
         leaking("directory", [] { return std::filesystem::current_path().string(); }),
         leaking("address",
                 [] { return std::to_string(reinterpret_cast<std::uintptr_t>(&variable)); })});
}
