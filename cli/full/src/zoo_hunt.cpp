#include "zoo_hunt.hpp"

#include <algorithm>
#include <initializer_list>

#include <partita/schedules/codec.hpp>

#include <cli/report/failure.hpp>

namespace partita::cli {
namespace {

bool is_named(const std::vector<std::string>& names,
              std::initializer_list<std::string_view> aliases) {
    return names.empty() || std::any_of(aliases.begin(), aliases.end(), [&](std::string_view each) {
               return std::find(names.begin(), names.end(), each) != names.end();
           });
}

std::string line_of(const planted_bug& bug) {
    const std::string_view first = bug.schedule.substr(0, bug.schedule.find('\n'));
    return std::string(first.substr(first.find(' ') + 1));
}

void check_names(const std::vector<std::string>& names) {
    for (const std::string& name : names) {
        const bool exists = std::any_of(zoo().begin(), zoo().end(), [&](const bug_family& family) {
            return family.application.name == name ||
                   std::any_of(family.bugs.begin(), family.bugs.end(), [&](const planted_bug& bug) {
                       return bug.id == name || bug.name == name;
                   });
        });
        if (exists) continue;
        throw failure("zoo " + name +
                      ": no such bug: expected an application, an id or a name of `zoo --list`");
    }
}

}  // namespace

std::vector<hunt> hunts_of(const std::vector<std::string>& names) {
    check_names(names);
    std::vector<hunt> all;
    for (const bug_family& family : zoo()) {
        const std::string& application = family.application.name;
        for (const planted_bug& bug : family.bugs) {
            if (is_named(names, {application, bug.id, bug.name}))
                all.push_back({&family, &bug, line_of(bug)});
        }
        if (!is_named(names, {application})) continue;
        for (const std::string& line : family.correct) all.push_back({&family, nullptr, line});
    }
    return all;
}

exploration run(const hunt& target, const zoo_arguments& args) {
    const schedule base = value_or_throw(parse_schedule("app " + target.line + "\n", "zoo"));
    const fault_plan plan = plan_of(*target.family, base.application);
    explore_options options;
    options.seed = args.seed;
    options.trials_max = args.trials_max();
    return explore_isolated(
        {target.family->application, base.application, plan, options, true, args.progress},
        isolation_of(args.workers));
}

}  // namespace partita::cli
