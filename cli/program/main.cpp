#include <partita/applications/processes.hpp>
#include <partita/cli/program.hpp>

#if __has_include(<partita/applications/libraft.hpp>)
#include <partita/applications/libraft.hpp>
#endif

int main(int argc, char** argv) {
    auto applications = partita::stock_applications();
#if __has_include(<partita/applications/libraft.hpp>)
    applications.push_back(partita::libraft::replicated_list());
#endif
    applications.push_back(partita::process_cluster());
    return partita::run_program(argc, argv, applications);
}
