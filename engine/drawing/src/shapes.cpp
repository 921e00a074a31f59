#include "shapes.hpp"

#include <algorithm>

#include <partita/text/assert.hpp>

#include "programs/examination.hpp"

namespace partita::detail {
namespace {

void add(shape_counts& counts, const trial_report& report, bool is_fresh) {
    ++counts.trials;
    counts.work += report.work;
    counts.fresh += is_fresh ? 1 : 0;
    counts.finds += report.verdict == verdict::violated ? 1 : 0;
}

}  // namespace

trial_source::trial_source(const application& app, const application_reference& reference,
                           const fault_plan& plan, const explore_options& options)
    : undisturbed_(options.base.value_or(undisturbed(app, reference.parameters))),
      search_{.app = app,
              .reference = reference,
              .plan = plan,
              .options = options,
              .undisturbed = undisturbed_},
      shapes_(options.is_floor ? floor_of(search_) : shapes_of(search_)),
      examiner_(std::make_unique<examiner>(search_)) {
    for (const std::string_view each : shapes_->names()) counts_.push_back({std::string(each)});
}

trial_source::~trial_source() = default;

std::string_view trial_source::shape_name(const drawn_trial& trial) const {
    if (trial.is_given) return "examination";
    if (trial.shape) return counts_.at(*trial.shape).name;
    return is_survey(trial.contents) ? std::string_view(surveys_.name) : "undisturbed";
}

std::optional<drawn_trial> trial_source::next_survey() {
    // Until one has shown its cost.
    constexpr std::uint64_t usual_survey_cost = 16;
    std::optional<drawn_trial> survey = shapes_->next_survey(drawn_, surveys_);
    if (!survey) return std::nullopt;
    survey->contents = wanted::survey;
    survey->cost = surveys_.trials == 0 || drawn_.trials == 0
                       ? usual_survey_cost
                       : surveys_.work / surveys_.trials / (drawn_.work / drawn_.trials + 1);
    return survey;
}

drawn_trial trial_source::draw() {
    if (auto trial = examiner_->take_given()) return std::move(*trial);
    drawn_trial trial = shapes_->draw();
    examiner_->consider(trial);
    return trial;
}

trial_worth trial_source::learn(const drawn_trial& trial, const trial_report& report) {
    if (!is_survey(trial.contents)) examiner_->learn(report);
    if (trial.is_given) return {};
    const trial_worth worth = shapes_->learn(trial, report);
    if (is_survey(trial.contents)) add(surveys_, report, worth.is_fresh);
    if (!trial.shape) return worth;
    add(counts_.at(*trial.shape), report, worth.is_fresh);
    add(drawn_, report, worth.is_fresh);
    return worth;
}

void trial_source::report(explore_outcome& outcome) const {
    shapes_->report(outcome);
    examiner_->report(outcome);
    outcome.shapes = counts_;
    outcome.shapes.push_back(surveys_);
    std::erase_if(outcome.shapes, [](const shape_counts& it) { return it.trials == 0; });
}

}  // namespace partita::detail
