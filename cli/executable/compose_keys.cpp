#include "compose_keys.hpp"

#include <engine/wording/layout.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/list.hpp>

namespace partita::cli {

compose_report report_keys(const compose::translation& file) {
    compose_report report{file.services, file.left_out, file.honoured};
    for (const compose::key_finding& each : file.findings) {
        std::vector<key_report>& list =
            each.treatment == compose::treatment::refused ? report.refused
            : each.treatment == compose::treatment::noted ? report.ignored
                                                          : report.harmless;
        list.push_back({each.key, each.services, each.reason});
    }
    return report;
}

std::string format_keys(const compose_report& report, std::size_t indent) {
    std::string text;
    const auto add = [&](const std::string& label, const std::string& content) {
        if (!content.empty()) text += hanging(label + ":", content, indent);
    };
    const auto add_keys = [&](const std::string& label, const std::vector<key_report>& keys) {
        for (const key_report& each : keys) {
            add(label, legible(each.key) +
                           (each.services.empty() ? "" : " of " + joined(each.services)) +
                           (&keys == &report.harmless ? ": ignored; " : ": ") + each.reason);
        }
    };
    add("services", joined(report.services));
    add("left out", joined(report.left_out));
    add("honoured", joined(report.honoured));
    add_keys("harmless", report.harmless);
    add_keys("ignored", report.ignored);
    add_keys("refused", report.refused);
    return text;
}

}  // namespace partita::cli
