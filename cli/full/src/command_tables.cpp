#include <algorithm>
#include <string>
#include <vector>

#include <cli/full/full_parts.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <engine/wording/json_report.hpp>
#include <partita/studies/tables.hpp>
#include <partita/text/list.hpp>

namespace partita::cli {
namespace {

struct tables_arguments {
    std::vector<std::string> names;
    std::uint64_t seed = 1;
    std::uint64_t scale = 100;
    bool list = false;
    bool json = false;
};

struct row_report {
    study_row row;
    std::string what = row.what;
    std::string published = row.published;
    std::string least = with_decimals(row.least, row.digits);
    std::string most = with_decimals(row.most, row.digits);
    std::string ours = with_decimals(row.ours, row.digits);
    bool holds = row.holds();
};
PARTITA_PARTIAL_MESSAGE(row_report, what, published, least, most, ours, holds)

struct table_report {
    std::string_view table;
    std::string_view source;
    std::vector<row_report> rows;
};
PARTITA_MESSAGE(table_report, table, source, rows)

std::string format_row(const row_report& report) {
    const bool is_exact = report.row.least == report.row.most;
    const std::string range =
        is_exact ? with_decimals(report.row.least, 0) : report.least + " .. " + report.most;
    const std::string published = report.published.empty() ? "" : "; published " + report.published;
    return hanging(report.holds ? "  holds" : "  MISSED", report.what, 10) +
           hanging("", report.ours + " (expected " + range + published + ")", 14);
}

std::vector<const published_table*> chosen(const std::vector<std::string>& names) {
    std::vector<const published_table*> all;
    std::vector<std::string> choices;
    for (const published_table& each : published_tables()) {
        choices.emplace_back(each.name);
        if (names.empty()) all.push_back(&each);
    }
    for (const std::string& name : names) {
        const auto it = std::ranges::find(published_tables(), name, &published_table::name);
        if (it == published_tables().end())
            throw failure("unknown table '" + name + "': expected one of " + joined(choices));
        all.push_back(&*it);
    }
    return all;
}

int print_tables(const tables_arguments& args) {
    std::size_t missed = 0;
    std::vector<table_report> tables;
    for (const published_table* const each : chosen(args.names)) {
        if (!args.json) {
            print(wrapped(std::string(each->name) + ": " + std::string(each->about), 2));
            print(wrapped("  (" + std::string(each->source) + ")"));
            if (args.scale != 100)
                print("  using " + grouped(args.scale) +
                      " % of the nodes; the ranges assume all\n");
        }
        std::vector<row_report> rows;
        if (!args.list)
            each->make(
                {args.seed, static_cast<double>(args.scale) / 100, [&](const study_row& row) {
                     missed += row.holds() ? 0 : 1;
                     rows.push_back({row});
                     if (!args.json) print(format_row(rows.back()));
                 }});
        tables.push_back({each->name, each->source, std::move(rows)});
    }
    if (args.json) print_json(tables);
    return missed == 0 ? exit_code::holds : exit_code::violated;
}

}  // namespace

void add_tables(declaration& parser, session& invocation) {
    declaration command =
        parser.sub("tables", "Compare overlays with their published results", "hyparview");
    auto& args = command.runs<tables_arguments>(invocation, print_tables);
    command.words({"TABLE", "", "Tables to compute (default: all)"}, args.names);
    command.number({"--seed", "N", "Random seed"}, {}, args.seed);
    command.number({"--scale", "PERCENT",
                    "Run with this percentage of the nodes; the expected ranges assume 100"},
                   {1, 100}, args.scale);
    command.toggle("--list", "Only list the tables", args.list);
    command.toggle("--json", "Print JSON", args.json);
}

}  // namespace partita::cli
