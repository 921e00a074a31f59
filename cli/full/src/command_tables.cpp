#include <algorithm>
#include <cstdio>
#include <memory>
#include <string>
#include <vector>

#include <partita/report/failure.hpp>
#include <partita/report/session.hpp>
#include <partita/report/terminal.hpp>
#include <partita/studies/tables.hpp>
#include <partita/text/json.hpp>
#include <partita/text/list.hpp>

#include "stock_commands.hpp"

namespace partita::cli {
namespace {

struct tables_arguments {
    std::vector<std::string> names;
    std::uint64_t seed = 1;
    std::uint64_t scale = 100;
    bool list = false;
    bool json = false;
};

std::string in_digits(double value, int digits) {
    char text[64];
    (void)std::snprintf(text, sizeof text, "%.*f", digits, value);
    return text;
}

std::string band_of(const study_row& row) {
    if (row.least == row.most) return in_digits(row.least, 0);
    return in_digits(row.least, row.digits) + " .. " + in_digits(row.most, row.digits);
}

std::string printed_row(const study_row& row) {
    const auto padded = [](std::string text, std::size_t width) {
        if (text.size() < width) text.resize(width, ' ');
        return text + "  ";
    };
    return "  " + padded(row.what, 38) + padded(row.published.empty() ? "-" : row.published, 10) +
           padded(band_of(row), 20) + padded(in_digits(row.ours, row.digits), 10) +
           (row.holds() ? "holds" : "MISSED") + "\n";
}

std::string row_as_json(const study_row& row) {
    return json_object{}
        .text("what", row.what)
        .text("published", row.published)
        .text("least", in_digits(row.least, row.digits))
        .text("most", in_digits(row.most, row.digits))
        .text("ours", in_digits(row.ours, row.digits))
        .flag("holds", row.holds())
        .done();
}

std::vector<const published_table*> chosen(const std::vector<std::string>& names) {
    std::vector<const published_table*> all;
    std::vector<std::string> known;
    for (const published_table& each : published_tables()) {
        known.emplace_back(each.name);
        if (names.empty()) all.push_back(&each);
    }
    for (const std::string& name : names) {
        const auto place = std::find(known.begin(), known.end(), name);
        if (place == known.end())
            throw failure("unknown table '" + name + "': expected one of " + joined(known));
        all.push_back(&published_tables()[static_cast<std::size_t>(place - known.begin())]);
    }
    return all;
}

int print_tables(const tables_arguments& given) {
    std::size_t missed = 0;
    std::vector<std::string> objects;
    for (const published_table* const each : chosen(given.names)) {
        if (!given.json) {
            const std::string part = given.scale == 100
                                         ? ""
                                         : "  here " + std::to_string(given.scale) +
                                               " % of the nodes; the bands are for all of them\n";
            print(std::string(each->name) + ": " + std::string(each->about) + "\n  (" +
                  std::string(each->source) + ")\n" + part);
        }
        if (given.list) continue;
        std::vector<std::string> rows;
        each->make({given.seed, static_cast<double>(given.scale) / 100, [&](const study_row& row) {
                        missed += row.holds() ? 0 : 1;
                        rows.push_back(row_as_json(row));
                        if (!given.json) print(printed_row(row));
                    }});
        objects.push_back(json_object{}
                              .text("table", each->name)
                              .text("source", each->source)
                              .raw("rows", json_array(rows))
                              .done());
    }
    if (given.json) print(json_array(objects) + "\n");
    return missed == 0 ? exit_code::holds : exit_code::violated;
}

}  // namespace

void add_tables(declaration& to, session& in) {
    const auto given = std::make_shared<tables_arguments>();
    declaration command = to.sub("tables", "Published tables of overlays, and what comes out here",
                                 in.program + " tables hyparview");
    command.words({"TABLE", "", "Which; all, if none is named"}, given->names);
    command.number({"--seed", "N", "Of all randomness"}, {}, given->seed);
    command.number(
        {"--scale", "PERCENT", "Of the nodes, for a quick look: the bands are for all of them"},
        {1, 100}, given->scale);
    command.toggle("--list", "Only name them", given->list);
    command.toggle("--json", "Print JSON", given->json);
    command.chosen([&in, given] { in.chosen = [given] { return print_tables(*given); }; });
}

}  // namespace partita::cli
