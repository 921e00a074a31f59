#include <cli/searches/code_report.hpp>

#include <algorithm>
#include <array>
#include <cctype>
#include <map>
#include <span>
#include <tuple>

#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <engine/replaying/files.hpp>
#include <engine/wording/layout.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/system_kind.hpp>

namespace partita::cli {
namespace {

using point_table = code_counts::point_table;

struct omission_wording {
    const char* key;
    const char* text;
};
/// In the order of code_omission.
constexpr std::array<omission_wording, 4> omission_wordings{
    {{"interpreter", "interpreters and the code that they run"},
     {"system library", "libraries of the system"},
     {"not selected", "files that --coverage-of does not name"},
     {"unreadable", "files that were written during the search, or have no table of functions"}}};

bool asks_for_code(const code_options& options) {
    return options.is_wanted || !options.files.empty() || options.lcov;
}

std::string after_last_slash(const std::string& path) { return path.substr(path.rfind('/') + 1); }

/// Returns nothing if no point in the ranges was entered.
std::optional<point_entries> entries_within(std::span<const detail::address_range> ranges,
                                            const point_table& points) {
    std::optional<point_entries> sum;
    for (const auto& [start, end] : ranges) {
        for (auto it = points.lower_bound(start); it != points.end() && it->first < end; ++it) {
            if (!sum) sum = it->second;
            sum->first_trial = std::min(sum->first_trial, it->second.first_trial);
            sum->is_without_faults = sum->is_without_faults || it->second.is_without_faults;
        }
    }
    return sum;
}

// ---- functions ----

/// Whether a word of the name, without its package or class, suggests recovery or the upkeep of
/// stored data. This only orders the lists.
bool suggests_recovery(const std::string& name) {
    constexpr std::array<std::string_view, 20> stems{
        " recover",  " restor",    " repair",    " replay",   " redo",
        " rollback", " roll back", " snapshot",  " compact",  " checkpoint",
        " truncat",  " rotat",     " rewrit",    " purg",     " failover",
        " elect",    " resync",    " reconnect", " catch up", " corrupt"};
    const std::string own = " " + name.substr(name.find_last_of(".:") + 1) + " ";
    const auto is_lower = [&](std::size_t index) { return own[index] >= 'a' && own[index] <= 'z'; };
    std::string words = " ";
    for (std::size_t index = 1; index + 1 < own.size(); ++index) {
        const auto character = static_cast<unsigned char>(own[index]);
        if (std::isupper(character) != 0 && (is_lower(index - 1) || is_lower(index + 1)))
            words += ' ';
        words += character == '_' ? ' ' : static_cast<char>(std::tolower(character));
    }
    return std::ranges::any_of(stems, [&](auto it) { return words.find(it) != words.npos; });
}

struct ranked_function {
    const detail::source_function* function = nullptr;
    bool is_recovery = false;
    bool has_entered_caller = false;  ///< so a small change of the test may reach it
    std::uint64_t bytes = 0;
};

std::vector<ranked_function> ranked_functions(const detail::code_map& map,
                                              const point_table& points) {
    std::vector<ranked_function> ranking;
    for (const detail::source_function& each : map.functions) {
        ranking.push_back(
            {&each, suggests_recovery(each.name),
             std::ranges::any_of(each.callers, [&](auto it) { return points.contains(it); })});
        for (const auto& [start, end] : each.ranges) ranking.back().bytes += end - start;
    }
    std::ranges::stable_sort(ranking, std::greater{}, [](const ranked_function& it) {
        return std::tuple(it.is_recovery, !it.function->is_dependency, it.has_entered_caller,
                          it.bytes);
    });
    return ranking;
}

void add_to_share(code_share& share, const std::optional<point_entries>& entries) {
    ++share.total;
    if (entries) ++share.entered;
    if (entries && !entries->is_without_faults) ++share.only_with_faults;
}

code_file_report file_report_of(const std::string& file, const detail::code_map& map,
                                const point_table& points) {
    code_file_report report{file};
    for (const std::uint64_t address : map.blocks) {
        const detail::address_range start{address, address + 1};
        const auto entries = entries_within({&start, 1}, points);
        add_to_share(report.blocks, entries);
        if (entries) report.last_new_trial = std::max(report.last_new_trial, entries->first_trial);
    }
    for (const ranked_function& each : ranked_functions(map, points)) {
        const detail::source_function& function = *each.function;
        const auto entries = entries_within(function.ranges, points);
        add_to_share(report.functions, entries);
        if (entries && entries->is_without_faults) continue;
        auto& unreached = function.has_unknown_copies ? report.never_called : report.never_entered;
        auto& list = entries ? report.only_with_faults : unreached;
        const bool has_source = !function.source.empty();
        list.push_back(
            {.name = function.name,
             .source = only_if(has_source, function.source),
             .line = only_if(has_source, std::uint64_t{function.line}),
             .bytes = each.bytes,
             .recovery = each.is_recovery,
             .first_trial = entries ? std::optional(entries->first_trial) : std::nullopt});
    }
    return report;
}

// ---- LCOV ----

/// Several executables can share a source file.
struct lcov_source {
    /// Of the copies of a line, the greatest counts. An unwatched line is left out.
    enum class state : std::uint8_t { missed, unwatched, entered };
    std::map<std::uint32_t, state> lines;
    std::map<std::pair<std::string, std::uint32_t>, bool> functions;  ///< by name and line
};
using lcov_sources = std::map<std::string, lcov_source>;

void add_lcov_sources(const detail::code_map& map, const point_table& points,
                      lcov_sources& sources) {
    using state = lcov_source::state;
    for (const auto& [path, ranges] : map.lines) {
        auto& lines = sources[path].lines;
        for (const auto& [line, range] : ranges) {
            state& sum = lines[line];
            if (!std::ranges::binary_search(map.points, range.start))
                sum = std::max(sum, state::unwatched);
            if (entries_within({&range, 1}, points)) sum = state::entered;
        }
    }
    for (const detail::source_function& each : map.functions) {
        if (!map.lines.contains(each.source)) continue;
        bool& is_entered = sources[each.source].functions[{each.name, each.line}];
        is_entered = is_entered || entries_within(each.ranges, points);
    }
}

/// LCOV has no escapes, so `_` replaces what would end the field.
std::string lcov_field(std::string text, std::string_view separators) {
    const auto ends_field = [&](char it) { return separators.find(it) != separators.npos; };
    std::ranges::replace_if(text, ends_field, '_');
    return text;
}

std::string lcov_record(const std::string& path, const lcov_source& source) {
    std::string text = "TN:\nSF:" + lcov_field(path, "\r\n") + "\n";
    std::string counts;
    std::size_t hits = 0;
    std::string_view previous;
    for (const auto& [key, is_entered] : source.functions) {
        const std::string line = std::to_string(key.second);
        // Overloads need distinct names.
        const std::string name =
            lcov_field(key.first == previous ? key.first + ":" + line : key.first, "\r\n,");
        previous = key.first;
        text.append("FN:").append(line).append(",").append(name).append("\n");
        counts += (is_entered ? "FNDA:1," : "FNDA:0,") + name + "\n";
        hits += is_entered ? 1 : 0;
    }
    text += counts + "FNF:" + std::to_string(source.functions.size()) +
            "\nFNH:" + std::to_string(hits) + "\n";
    std::size_t lines = 0;
    hits = 0;
    for (const auto& [line, state] : source.lines) {
        if (state == lcov_source::state::unwatched) continue;
        const bool is_entered = state == lcov_source::state::entered;
        text += "DA:" + std::to_string(line) + (is_entered ? ",1\n" : ",0\n");
        ++lines;
        hits += is_entered ? 1 : 0;
    }
    return text + "LF:" + std::to_string(lines) + "\nLH:" + std::to_string(hits) +
           "\nend_of_record\n";
}

// ---- text ----

std::string format_functions(const std::string& title,
                             const std::vector<code_function_report>& functions,
                             std::size_t shown_max) {
    if (functions.empty()) return "";
    const std::size_t shown = std::min(functions.size(), shown_max);
    std::string text = "  " + title;
    if (shown < functions.size())
        text += " (" + grouped(shown) + " of " + grouped(functions.size()) + "; all with --json)";
    text += ":\n";
    for (const code_function_report& each : std::span(functions).first(shown)) {
        text += "    " + after_last_slash(each.name);
        if (each.source && each.line)
            text += "  " + after_last_slash(*each.source) + ":" + std::to_string(*each.line);
        text += "\n";
    }
    return text;
}

/// Without a trial that had no fault, all code would seem to need one.
std::string format_functions(const code_file_report& file, bool has_undisturbed_trial) {
    constexpr std::size_t long_list = 12;
    constexpr std::size_t short_list = 5;
    const std::string lists =
        (has_undisturbed_trial
             ? format_functions("only in trials with faults", file.only_with_faults, short_list)
             : "") +
        format_functions("never entered", file.never_entered, long_list) +
        format_functions("never called, but may have run inlined", file.never_called,
                         file.never_entered.empty() ? long_list : short_list);
    if (lists.empty()) return "";
    return "\n" + after_last_slash(file.file) + ": entered " + grouped(file.functions.entered) +
           " of " + counted(file.functions.total, "named function") + "\n" + lists;
}

std::string format_omitted_files(const code_report& report, std::size_t omission) {
    constexpr std::size_t names_max = 4;
    std::string names;
    std::size_t count = 0;
    for (const omitted_file_report& each : report.not_covered) {
        if (static_cast<std::size_t>(each.omission) != omission) continue;
        if (++count <= names_max) names += (count == 1 ? ": " : ", ") + after_last_slash(each.file);
    }
    if (count == 0) return "";
    if (count > names_max) names += " and " + grouped(count - names_max) + " more";
    return std::string("leaves out ") + omission_wordings.at(omission).text + names;
}

}  // namespace

void declare(declaration& command, code_options& options, detail::code_mapper mapper) {
    options.mapper = mapper;
    command.toggle("--coverage", "Report the code of native and Go programs that trials entered",
                   options.is_wanted);
    command.words({"--coverage-of", "NAME",
                   "Report only executables and libraries whose file name begins with NAME"},
                  options.files);
    command.output({"--lcov", "FILE", "Also write the coverage of lines in the format of LCOV"},
                   options.lcov, "TN:");
}

void start_coverage(const application& app, const code_options& options) {
    if (!asks_for_code(options)) return;
    if (!detail::system_of(app).wording.is_debugged_remotely)
        throw failure("--coverage needs programs, but the nodes of " + app.name + " are actors");
    if (options.mapper == nullptr) throw failure("--coverage needs the program 'partita'");
    for (const std::string& each : options.files) {
        if (each.empty() || each.find('/') != each.npos)
            throw failure("--coverage-of: found '" + each +
                          "', expected a file name without a directory");
    }
    detail::recorded_coverage = {options.files, options.lcov.has_value()};
}

std::optional<code_report> code_report_of(const code_counts& counts, const code_options& options) {
    if (!asks_for_code(options)) return std::nullopt;
    code_report report{counts.trials, counts.trials_without_faults};
    lcov_sources sources;
    for (const auto& [file, points] : counts.files) {
        detail::code_map map = options.mapper(file, detail::recorded_coverage.value());
        const bool is_same_build = std::ranges::all_of(points, [&](const auto& it) {
            return std::ranges::binary_search(map.points, it.first);
        });
        if (!is_same_build) map.omission = detail::code_omission::unreadable;
        if (const auto omission = map.omission) {
            report.not_covered.push_back(
                {*omission, file, omission_wordings.at(static_cast<std::size_t>(*omission)).key});
            continue;
        }
        report.files.push_back(file_report_of(file, map, points));
        report.last_new_trial = std::max(report.last_new_trial, report.files.back().last_new_trial);
        add_lcov_sources(map, points, sources);
    }
    std::ranges::stable_sort(report.files, std::greater{}, [](const code_file_report& it) {
        return std::pair(it.functions.entered, it.blocks.entered);
    });
    for (const auto& [path, source] : sources) report.lcov += lcov_record(path, source);
    return report;
}

std::string format_code(const std::optional<code_report>& report) {
    constexpr std::size_t detailed_files_max = 3;
    constexpr std::size_t listed_files_max = 8;
    if (!report) return "";
    std::vector<std::string> lines;
    std::string functions;
    for (const code_file_report& each : report->files) {
        if (lines.size() == listed_files_max) {
            lines.push_back(counted(report->files.size() - lines.size(), "further file") +
                            " with --json");
            break;
        }
        if (lines.size() < detailed_files_max && each.functions.entered != 0)
            functions += format_functions(each, report->trials_without_faults != 0);
        lines.push_back(after_last_slash(each.file) + ": " + grouped(each.blocks.entered) + " of " +
                        counted(each.blocks.total, "block"));
        if (const std::uint64_t count = each.blocks.only_with_faults;
            count != 0 && report->trials_without_faults != 0)
            lines.back() += ", " + grouped(count) + " only in trials with faults";
    }
    lines.push_back(report->last_new_trial == 0
                        ? "no block was recorded"
                        : "the last new block came in trial " + grouped(report->last_new_trial) +
                              " of " + grouped(report->trials) + "; " +
                              counted(report->trials_without_faults, "trial") + " had no fault");
    for (std::size_t omission = 0; omission < omission_wordings.size(); ++omission)
        lines.push_back(format_omitted_files(*report, omission));
    return fields("code", lines) + functions;
}

void finish_coverage(const std::optional<code_report>& report, const code_options& options) {
    if (!report) return;
    for (const std::string& name : options.files) {
        const auto matches = [&](const code_file_report& it) {
            return after_last_slash(it.file).starts_with(name);
        };
        if (std::ranges::none_of(report->files, matches))
            complain("--coverage-of: no covered file has a name that begins with '" + name + "'");
    }
    if (!options.lcov) return;
    if (report->lcov.empty())
        return complain(*options.lcov + ": not written: no covered file has debugging information");
    write_file(*options.lcov, report->lcov);
}

}  // namespace partita::cli
