#include "test_settings.hpp"

#include <partita/processes/dates.hpp>
#include <partita/text/masks.hpp>
#include <partita/trials/test_parameters.hpp>

#include <partita/trials/supervision.hpp>

namespace partita::detail {

std::vector<parameter> test_parameters() {
    return {
        {std::string(directory_parameter), "none", "where the program starts"},
        {"real-directory", "off", "on: the project has its real path", {"off", "on"}},
        {std::string(body_parameter), "none",
         "threads have sites only after it has written this text"},
        {std::string(late_seed_parameter), "0", "changes the random bytes from then on"},
        {std::string(runner_parameter), "none", "which runner the test has; only a label"},
        {std::string(test_parameter), "none", "the name of the test, which /run/partita/test has"},
        {std::string(selection_parameter), "none", "another text for that file"},
        {std::string(together_parameter), "none", "which other tests matter; only a label"},
        {std::string(today_parameter), "none", "replaces the default of start-date"},
        {std::string(report_symbols_parameter),
         "on",
         "off: a sanitizer prints only addresses, which is faster",
         {"on", "off"}},
        {std::string(work_time_parameter),
         "off",
         "a long stretch of work takes time",
         {"off", "on"}}};
}

void apply_test_settings(const settings& parameters, program& target) {
    const auto text_of = [&](std::string_view name) {
        return unmasked(parameters.value(name), known_secrets());
    };
    if (!parameters.is(directory_parameter, "none"))
        target.start_directory = parameters.value(directory_parameter);
    if (!parameters.is(body_parameter, "none")) target.body_text = text_of(body_parameter);
    target.body_seed = parameters.number(late_seed_parameter);
    for (const std::string_view each : {test_parameter, selection_parameter}) {
        if (!parameters.is(each, "none")) target.selection = text_of(each);
    }
    target.has_report_symbols = parameters.is(report_symbols_parameter, "on");
    target.has_real_directory = parameters.is("real-directory", "on");
    target.has_work_time = parameters.is(work_time_parameter, "on");
    if (!parameters.is(today_parameter, "none") &&
        parameters.is(date_parameter, start_date_text(usual_start_date)))
        target.clock_offset =
            parse_start_date(parameters.value(today_parameter)).value() - usual_start_date;
}

}  // namespace partita::detail
