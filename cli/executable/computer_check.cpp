#include "computer_check.hpp"

#include <sys/statvfs.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include <cli/options/plan_options.hpp>
#include <cli/report/failure.hpp>
#include <engine/searching/exploration.hpp>
#include <partita/processes/call_support.hpp>
#include <partita/text/list.hpp>
#include <partita/text/quote.hpp>

namespace partita::cli {
namespace {

/// The planted race as a file, for as long as this exists.
class race_file {
   public:
    race_file() {
        std::error_code ignored;
        for (const std::string& directory : {std::filesystem::temp_directory_path(ignored).string(),
                                             std::string("/var/tmp"), std::string(".")}) {
            if (try_directory(directory)) return;
        }
        throw failure(
            "doctor: found no directory that can have an executable; set TMPDIR to such a one");
    }
    race_file(const race_file&) = delete;
    race_file& operator=(const race_file&) = delete;
    ~race_file() { ::unlink(path_.c_str()); }

    [[nodiscard]] const std::string& path() const { return path_; }

   private:
    bool try_directory(const std::string& directory) {
        struct statvfs mount {};
        if (::statvfs(directory.c_str(), &mount) != 0 || (mount.f_flag & ST_NOEXEC) != 0)
            return false;
        path_ = directory + "/partita-race-XXXXXX";
        const int file = ::mkstemp(path_.data());
        if (file < 0) return false;
        ::close(file);
        std::error_code error;
        permissions(std::filesystem::path(path_), std::filesystem::perms::owner_all, error);
        if (!error && (std::ofstream(path_, std::ios::binary) << planted_race()).flush())
            return true;
        ::unlink(path_.c_str());
        return false;
    }

    std::string path_;
};

[[noreturn]] void refuse_computer(const std::string& step, const std::string& cause) {
    throw failure("this computer cannot " + step + " a planted race: " + cause);
}

std::string obstacle_in(const exploration& search) {
    if (search.leak) return "two runs of one trial differ";
    if (search.first_inconclusive)
        return search.first_inconclusive->second.violation.value().explanation;
    return "it holds in " + counted(search.trials, "trial") +
           (search.shortfalls.empty() ? "" : ", which lack " + joined(search.shortfalls, "; "));
}

}  // namespace

std::string check_with_planted_race(const session& invocation, const worker_options& workers) {
    constexpr std::uint64_t trials_max = 200;
    const race_file file;
    trial_options options;
    options.target = "program";
    options.set = {"command=" + shell_line({file.path()}), "delay-max=off"};
    const subject target = subject_of(invocation, options);
    plan_options plan;
    plan.kinds = "stall";
    isolation_options isolation = isolation_of(workers);
    isolation.jobs = 1;
    const exploration search = search_at_random({.target = target,
                                                 .plan = random_plan_of(plan, target),
                                                 .isolation = isolation,
                                                 .shrinks = false,
                                                 .uses_twin = false},
                                                {.draws = {.seed = 1, .trials_max = trials_max}});
    if (search.bugs.empty() || search.leak) refuse_computer("find", obstacle_in(search));
    const shrink_outcome& found = search.bugs.front().shrunk;
    if (fault_count(found.smallest) == 0)
        refuse_computer("run", found.report.violation.value().explanation);
    if (run_isolated(target.app, found.smallest, isolation).trace_hash != found.report.trace_hash)
        refuse_computer("replay", "its trace differs");
    return "finds and replays a planted race" +
           (target.app.missing_stalls.empty() ? "" : ", without " + target.app.missing_stalls);
}

}  // namespace partita::cli
