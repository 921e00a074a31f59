#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <vector>

#include <commit_oracle.hpp>
#include <partita/schedules/runner.hpp>

namespace partita::oracle {

/// Runs sets of omissions in this process, regardless of the base schedule.
class commit_runner final : public runner {
   public:
    commit_runner(protocol kind, int nodes, std::size_t batch = 64)
        : kind_(kind), nodes_(nodes), batch_(batch) {}

    void run(std::span<const trial_request> requests, const sink& done) override {
        for (std::size_t index = 0; index < requests.size(); ++index) {
            const trial_request& request = requests[index];
            omissions_.assign(request.decisions.begin(), request.decisions.end());
            const commit_run trial(kind_, nodes_, omissions_);
            report_.verdict = trial.verdict();
            report_.trace_hash = trial.trace_hash();
            report_.met.assign(omissions_.size(), false);
            std::fill_n(report_.met.begin(), trial.met(), true);
            report_.offers.clear();
            for (std::size_t line = trial.offers_begin(); line < trial.lines().size(); ++line) {
                report_.offers.push_back({trial.lines()[line].site, action_id{1}});
            }
            report_.sites = {};
            if (request.what == wanted::sites) {
                ran.push_back(omissions_);
                for (const sent_line& line : trial.lines()) {
                    report_.sites.push_back(label_of(line));
                }
            }
            ++runs;
            done(index, report_);
        }
    }

    schedule describe(const trial_request& request) const override {
        schedule described{.application = {"oracle", {}}, .steps = {}, .deviations = {}};
        const decision_set omissions(request.decisions.begin(), request.decisions.end());
        const commit_run trial(kind_, nodes_, omissions);
        for (const sent_line& line : trial.lines()) {
            if (line.omitted) {
                described.deviations.push_back({"omit", site_label(label_of(line)), {}});
            }
        }
        return described;
    }

    std::size_t batch_size() const override { return batch_; }

    std::vector<decision_set> ran;  ///< the trials that requested sites, in order
    std::size_t runs = 0;

   private:
    protocol kind_;
    int nodes_;
    std::size_t batch_;
    decision_set omissions_;
    trial_report report_;
};

}  // namespace partita::oracle
