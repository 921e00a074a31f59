#include <algorithm>
#include <cstdio>
#include <memory>
#include <string>
#include <vector>

#include <cli/report/failure.hpp>
#include <cli/report/session.hpp>
#include <cli/report/terminal.hpp>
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
    std::vector<std::string> choices;
    for (const published_table& each : published_tables()) {
        choices.emplace_back(each.name);
        if (names.empty()) all.push_back(&each);
    }
    for (const std::string& name : names) {
        const auto place = std::find(choices.begin(), choices.end(), name);
        if (place == choices.end())
            throw failure("unknown table '" + name + "': expected one of " + joined(choices));
        all.push_back(&published_tables()[static_cast<std::size_t>(place - choices.begin())]);
    }
    return all;
}

int print_tables(const tables_arguments& args) {
    std::size_t missed = 0;
    std::vector<std::string> objects;
    for (const published_table* const each : chosen(args.names)) {
        if (!args.json) {
            const std::string part = args.scale == 100
                                         ? ""
                                         : "  here " + std::to_string(args.scale) +
                                               " % of the nodes; the bands are for all of them\n";
            print(std::string(each->name) + ": " + std::string(each->about) + "\n  (" +
                  std::string(each->source) + ")\n" + part);
        }
        std::vector<std::string> rows;
        if (!args.list)
            each->make(
                {args.seed, static_cast<double>(args.scale) / 100, [&](const study_row& row) {
                     missed += row.holds() ? 0 : 1;
                     rows.push_back(row_as_json(row));
                     if (!args.json) print(printed_row(row));
                 }});
        objects.push_back(json_object{}
                              .text("table", each->name)
                              .text("source", each->source)
                              .raw("rows", json_array(rows))
                              .done());
    }
    if (args.json) print(json_array(objects) + "\n");
    return missed == 0 ? exit_code::holds : exit_code::violated;
}

}  // namespace

void add_tables(declaration& parser, session& invocation) {
    const auto args = std::make_shared<tables_arguments>();
    declaration command = parser.sub("tables", "Compare overlays with their published results",
                                     invocation.program + " tables hyparview");
    command.words({"TABLE", "", "Tables to compute (all)"}, args->names);
    command.number({"--seed", "N", "Random seed"}, {}, args->seed);
    command.number({"--scale", "PERCENT", "Use this share of the nodes; the bands assume 100"},
                   {1, 100}, args->scale);
    command.toggle("--list", "Only list the tables", args->list);
    command.toggle("--json", "Print JSON", args->json);
    command.chosen(
        [&invocation, args] { invocation.chosen = [args] { return print_tables(*args); }; });
}

}  // namespace partita::cli
