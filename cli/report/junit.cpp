#include <cli/report/junit.hpp>

#include <algorithm>
#include <sstream>

#include <pugixml.hpp>

#include <engine/wording/layout.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/secrets.hpp>

namespace partita::cli {
namespace {

void set(pugi::xml_node element, const char* name, const std::string& value) {
    element.append_attribute(name) = legible_lines(value).c_str();
}

void add_case(pugi::xml_node suite, const junit_case& test) {
    pugi::xml_node element = suite.append_child("testcase");
    set(element, "name", masked(test.name));
    set(element, "classname", test.application);
    set(element, "time", with_decimals(test.seconds, 3));
    const bool failed = test.outcome == junit_case::result::failed;
    if (test.outcome != junit_case::result::passed) {
        pugi::xml_node reason = element.append_child(failed ? "failure" : "skipped");
        set(reason, "message", masked(test.message));
        if (failed) reason.text() = legible_lines(masked(test.details)).c_str();
    }
    const std::string output = (failed ? "" : test.details) + test.output;
    if (!output.empty())
        element.append_child("system-out").text() = legible_lines(masked(output)).c_str();
}

void set_counts(pugi::xml_node element, const std::vector<junit_case>& all) {
    const auto count = [&](junit_case::result outcome) {
        return std::to_string(std::ranges::count(all, outcome, &junit_case::outcome));
    };
    double seconds = 0;
    for (const junit_case& each : all) seconds += each.seconds;
    set(element, "tests", std::to_string(all.size()));
    set(element, "failures", count(junit_case::result::failed));
    set(element, "errors", "0");
    set(element, "skipped", count(junit_case::result::skipped));
    set(element, "time", with_decimals(seconds, 3));
}

}  // namespace

std::string junit_report(const std::vector<junit_case>& all, const std::string& suite_name) {
    pugi::xml_document report;
    pugi::xml_node declaration = report.append_child(pugi::node_declaration);
    set(declaration, "version", "1.0");
    set(declaration, "encoding", "UTF-8");
    pugi::xml_node suites = report.append_child("testsuites");
    set_counts(suites, all);
    pugi::xml_node suite = suites.append_child("testsuite");
    set(suite, "name", suite_name);
    set_counts(suite, all);
    for (const junit_case& each : all) add_case(suite, each);
    std::ostringstream text;
    report.save(text, "  ");
    return text.str();
}

}  // namespace partita::cli
