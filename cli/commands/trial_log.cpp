#include "trial_log.hpp"

#include <utility>

#include <cli/report/failure.hpp>
#include <engine/replaying/files.hpp>
#include <engine/wording/json_report.hpp>
#include <partita/text/quote.hpp>
#include <partita/text/secrets.hpp>

namespace partita::cli {
namespace {

struct logged_trial {
    const searched_trial& entry;
    double seconds = 0;
    std::uint64_t trial = entry.number;
    std::string shape{entry.shape};
    partita::verdict verdict = entry.report.verdict;
    std::uint64_t work = entry.report.work;
    std::uint64_t drawn_after = entry.drawn_after;
    bool spare = entry.is_spare;
    const partita::schedule& schedule = entry.schedule;
};
PARTITA_PARTIAL_MESSAGE(logged_trial, trial, seconds, shape, verdict, work, drawn_after, spare,
                        schedule)

}  // namespace

trial_log::trial_log(std::string path) : path_(std::move(path)) {
    check_writable(path_, "{\"trial\":");
    file_.open(path_);
}

void trial_log::add(const searched_trial& trial) {
    const std::chrono::duration<double> time = std::chrono::steady_clock::now() - start_;
    file_ << masked(as_json(logged_trial{trial, time.count()})) << '\n' << std::flush;
    if (!file_) throw failure(escaped(path_) + ": cannot be written");
}

}  // namespace partita::cli
