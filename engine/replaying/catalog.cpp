#include <engine/replaying/catalog.hpp>

#include <engine/wording/failure.hpp>
#include <partita/text/list.hpp>
#include <partita/trials/one_property.hpp>

namespace partita::engine {

result<const application*> find_application(const catalog& systems, std::string_view name) {
    std::vector<std::string> names;
    for (const application& each : systems.applications) {
        if (each.name == name) return &each;
        names.push_back(each.name);
    }
    return fail_unknown("unknown application '" + std::string(name) + "'", names);
}

result<application> focused(const application& app, const std::string& property) {
    if (auto restricted = with_one_property(app, property)) return std::move(*restricted);
    std::vector<std::string> names;
    for (const auto& each : app.properties) names.push_back(each.name);
    return fail_unknown("unknown property '" + property + "' of application " + app.name, names);
}

void check_selected_assertion(const application& app, const assertion_counts& counts) {
    if (!app.selected_assertion || counts.contains(*app.selected_assertion)) return;
    std::vector<std::string> names;
    for (const auto& [name, count] : counts) names.push_back(name);
    const std::string problem = "unknown property '" + *app.selected_assertion +
                                "': no program has declared or evaluated such an assertion";
    throw failure(names.empty() ? problem : fail_unknown(problem, names).value().message);
}

}  // namespace partita::engine
