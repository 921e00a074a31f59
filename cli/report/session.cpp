#include <cli/report/session.hpp>
#include <partita/text/list.hpp>

namespace partita::cli {

result<const application*> find_application(const session& invocation, std::string_view name) {
    std::vector<std::string> names;
    for (const application& each : invocation.applications) {
        if (each.name == name) return &each;
        names.push_back(each.name);
    }
    return fail_unknown("unknown application '" + std::string(name) + "'", names);
}

result<application> focused(const application& app, const std::string& property) {
    std::vector<std::string> names;
    for (const auto& each : app.properties) names.push_back(each.name);
    application copy = app;
    std::erase_if(copy.properties, [&](const auto& each) { return each.name != property; });
    for (auto& each : copy.properties) each.usual = nullptr;
    if (!copy.properties.empty()) return copy;
    return fail_unknown("unknown property '" + property + "' of application " + app.name, names);
}

}  // namespace partita::cli
