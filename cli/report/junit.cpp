#include <cli/report/junit.hpp>

#include <algorithm>
#include <sstream>
#include <string_view>

#include <pugixml.hpp>

#include <cli/report/layout.hpp>
#include <partita/text/utf8.hpp>

namespace partita::cli {
namespace {

/// Characters that pugixml would write but XML 1.0 forbids (section 2.2).
bool is_forbidden(const utf8_letter& character) {
    const bool is_blank =
        character.code == '\t' || character.code == '\n' || character.code == '\r';
    return character.size == 0 || (character.code < 0x20 && !is_blank) || character.code == 0x7f ||
           character.code == 0xfffe || character.code == 0xffff;
}

/// Replaces forbidden characters with U+FFFD.
std::string valid_xml(std::string_view text) {
    std::string allowed;
    while (!text.empty()) {
        const utf8_letter character = first_letter(text);
        const std::size_t size = std::max<std::size_t>(character.size, 1);
        allowed += is_forbidden(character) ? "\xef\xbf\xbd" : text.substr(0, size);
        text.remove_prefix(size);
    }
    return allowed;
}

void set(pugi::xml_node element, const char* name, const std::string& value) {
    element.append_attribute(name) = valid_xml(value).c_str();
}

void add_case(pugi::xml_node suite, const junit_case& test) {
    pugi::xml_node element = suite.append_child("testcase");
    set(element, "name", test.name);
    set(element, "classname", test.application);
    set(element, "time", with_decimals(test.seconds, 3));
    if (test.outcome == junit_case::result::passed) return;
    const bool failed = test.outcome == junit_case::result::failed;
    pugi::xml_node reason = element.append_child(failed ? "failure" : "skipped");
    set(reason, "message", test.message);
    if (failed) reason.text() = valid_xml(test.details).c_str();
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

std::string junit_report(const std::vector<junit_case>& all) {
    pugi::xml_document report;
    pugi::xml_node declaration = report.append_child(pugi::node_declaration);
    set(declaration, "version", "1.0");
    set(declaration, "encoding", "UTF-8");
    pugi::xml_node suites = report.append_child("testsuites");
    set_counts(suites, all);
    pugi::xml_node suite = suites.append_child("testsuite");
    set(suite, "name", "partita regress");
    set_counts(suite, all);
    for (const junit_case& each : all) add_case(suite, each);
    std::ostringstream text;
    report.save(text, "  ");
    return text.str();
}

}  // namespace partita::cli
