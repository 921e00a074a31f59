#include <cli/why/page.hpp>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <map>
#include <queue>

#include <cli/options/trial_options.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <cli/why/exports.hpp>
#include <cli/why/pictures.hpp>
#include <engine/explaining/disks/file_pictures.hpp>
#include <engine/replaying/files.hpp>
#include <engine/wording/json_report.hpp>
#include <partita/text/hash.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/quote.hpp>
#include <partita/text/secrets.hpp>
#include <partita/trials/host_names.hpp>
#include <why_page.hpp>

namespace partita::cli {
namespace {

struct page_limits {
    std::size_t run_bytes;
    std::size_t neighbours_bytes;
    std::size_t export_bytes;
    std::size_t value_bytes;  ///< in the run itself
};

/// Together with d3, these keep a page below 5 MB, and one about programs below 1.5 MB.
page_limits limits_of(const diagnosis& why) {
    return why.subject.app.read_requests ? page_limits{500'000, 150'000, 40'000, 2'000}
                                         : page_limits{2'600'000, 400'000, 150'000, 16'000};
}
constexpr std::size_t schedule_bytes_max = 100'000;
constexpr std::size_t neighbour_value_bytes_max = 500;

/// Keeps JSON from ending the script element that contains it.
std::string for_script(std::string_view json) {
    std::string safe;
    for (const char byte : json) {
        const bool opens_tag = safe.ends_with('<') && (byte == '/' || byte == '!');
        if (opens_tag) safe.replace(safe.size() - 1, 1, "\\u003c");
        safe += byte;
    }
    return safe;
}

/// The fields as an array, which takes half the space of an object.
std::string packed(timeline_event event, std::size_t value_bytes_max) {
    event.text = clipped(event.text, value_bytes_max);
    event.content = clipped(event.content, value_bytes_max);
    std::vector<std::string> values;
    for_each_field(event, [&](auto, const auto& value) { values.push_back(as_json(value)); });
    return for_script(json_array(values));
}

/// Keeps the events that are closest to the `centres` or to the end, up to `bytes_max`.
json_object run_data(const timeline& run, const std::vector<std::size_t>& centres,
                     std::size_t bytes_max, std::size_t value_bytes_max) {
    std::map<std::size_t, std::string> events;
    std::size_t bytes = 0;
    // Minor events get what the others leave.
    for (const bool takes_minor : {false, true}) {
        std::vector<bool> is_visited(run.events.size() + 1);
        std::queue<std::size_t> next({centres.begin(), centres.end()});
        for (next.push(run.events.size()); !next.empty() && bytes < bytes_max; next.pop()) {
            const std::size_t number = next.front();
            if (number == 0 || number > run.events.size() || is_visited[number]) continue;
            is_visited[number] = true;
            next.push(number - 1);
            next.push(number + 1);
            if (run[number].minor != takes_minor) continue;
            bytes +=
                events.emplace(number, packed(run[number], value_bytes_max)).first->second.size();
        }
    }
    std::vector<timeline_span> spans = run.spans;
    std::erase_if(spans, [&](const timeline_span& span) {
        return events.lower_bound(span.first) == events.upper_bound(span.last);
    });
    json_object data;
    data.raw("columns", as_json(run.columns)).raw("spans", as_json(spans));
    data.raw("packed",
             "[" + joined_names(events, &decltype(events)::value_type::second, ",") + "]");
    return data.number("total", run.events.size()).number("active", run.active_columns);
}

std::string runs_data(const diagnosis& why) {
    std::vector<std::string> runs{""};
    std::vector<std::size_t> centres = why.chain;
    // The runs that pass without a fault matter most.
    const auto share = [](const neighbour_run& it) -> std::size_t {
        return it.fault && it.verdict == verdict::holds ? 16 : 1;
    };
    std::size_t shares = 1;
    for (const neighbour_run& each : why.neighbours) shares += share(each);
    for (const neighbour_run& each : why.neighbours) {
        const auto [original, difference, result] = each.difference;
        const std::size_t bytes_max = limits_of(why).neighbours_bytes * share(each) / shares;
        json_object data =
            run_data(each.run, {difference, result}, bytes_max, neighbour_value_bytes_max);
        data.text("quote", quoted_line(each));
        data.text("line", clipped(each.line, 200)).text("verdict", to_text(each.verdict));
        data.text("text", each.text).number("difference", difference).number("original", original);
        runs.push_back(data.flag("fault", each.fault).done());
        centres.push_back(original);
    }
    runs.front() =
        run_data(why.run, centres, limits_of(why).run_bytes, limits_of(why).value_bytes).done();
    return json_array(runs);
}

/// An export that is too large has no text, and the page shows its command.
std::string exports_data(const diagnosis& why) {
    std::vector<std::string> all;
    for (const why_format& each : why_formats()) {
        if (each.file.empty()) continue;
        json_object data;
        data.text("name", each.name).text("file", each.file);
        if (why.run.events.size() < 20'000 || each.file.starts_with("history")) {
            const std::string text = for_script(json_quoted(finished_export(each, why)));
            if (text.size() <= limits_of(why).export_bytes) data.raw("text", text);
        }
        all.push_back(data.done());
    }
    return json_array(all);
}

std::string debugger_command(const why_subject& subject) {
    if (!subject.replay.empty()) return "";
    std::vector<std::string> words = subject.words;
    if (words.empty()) {
        words = {"run", "SCHEDULE_FILE"};
        if (subject.property) words.insert(words.end(), {"--property", *subject.property});
    }
    if (!subject.app.read_requests)
        return legible_command({"gdb", "--args", subject.program}) + " " + legible_command(words) +
               " --until";
    if (words.front() != "replay") words = {"", "SCHEDULE_FILE"};
    words.front() = "debug";
    std::erase(words, "--log-stderr");
    return legible_command({subject.program}) + " " + legible_command(words) + " --at";
}

std::string environment_value(const char* name) {
    const char* const value = std::getenv(name);
    return value == nullptr ? "" : value;
}

/// GitHub discards a summary of more than 1 MiB.
void append_summary(const std::string& file, const std::string& text) {
    std::ofstream summary(file, std::ios::app | std::ios::ate);
    if (summary.tellp() + std::ssize(text) < 1'000'000) summary << masked(text) << std::flush;
    if (!summary) complain("warning: " + file + ": cannot be written");
}

}  // namespace

why_subject replayed_subject(const session& invocation, const stored_schedule& input,
                             const replayed& replay, const std::string& corpus_file,
                             const isolation_options& isolation) {
    const std::string edits = joined(replay.outcome.edits, "; ");
    if (!replay.app) throw failure(input.name + ": stale: " + edits);
    why_subject subject{*replay.app, replay.outcome.replayed, isolation};
    subject.program = invocation.program;
    subject.property = replay.property;
    if (replay.outcome.fit != replay_fit::exact) {
        subject.notices = {"The schedule is " + std::string(to_text(replay.outcome.fit)) + ": " +
                           edits};
    } else if (can_be_read_again(input.name)) {
        subject.words = {"replay", input.name};
        if (corpus_file != corpus_usual)
            subject.words.insert(subject.words.end(), {"--corpus", corpus_file});
    }
    if (replay.fails_differently && input.finding) {
        const violation& stored = input.finding->violation;
        subject.notices.push_back("The schedule fails differently. The stored failure was " +
                                  stored.property + ": " + stored.kind);
    }
    subject.notices.insert(subject.notices.end(), replay.notices.begin(), replay.notices.end());
    return subject;
}

void declare_html(declaration& parser, std::optional<std::string>& file) {
    parser.output({"--html", "FILE", "Also write a page that explains the trial"}, file, "<");
}

void write_page(const std::string& file, const diagnosis& why) {
    const auto whole = [](const std::string& text) {
        return text.size() <= schedule_bytes_max ? text : "# left out: too long for this page";
    };
    check_writable(file, "<");
    json_object data;
    data.raw("storage", why.storage ? as_json(*why.storage) : "null");
    data.text("headline", why.headline).text("because", why.because);
    data.raw("paragraphs", as_json(paragraphs_of(why))).raw("chain", as_json(why.chain));
    data.text("schedule",
              whole(to_text(with_host_names(why.subject.app.host_names, why.subject.schedule))))
        .text("replay", whole(why.replay));
    data.text("debugger", whole(debugger_command(why.subject)));
    data.text("story", why.story ? format_story(why.run, *why.story, 130) : "");
    data.text("storyHeading", why.story ? why.story->heading : "");
    data.raw("files", as_json(file_pictures(why.disks, why.subject.app.host_names)));
    data.raw("threads", as_json(why.threads));
    data.raw("runs", runs_data(why));
    std::string json = masked(data.done());
    json.insert(json.size() - 1, R"(,"exports":)" + exports_data(why));
    write_file(file, joined(why_page_head, "") + for_script(json) + joined(why_page_tail, ""));
}

std::string publish_page(const std::string& test, why_subject subject,
                         const std::filesystem::path& usual_directory) {
    std::filesystem::path directory = environment_value("PARTITA_REPORTS");
    if (directory.empty()) directory = usual_directory;
    const std::string summary = environment_value("GITHUB_STEP_SUMMARY");
    if (directory.empty() && summary.empty()) return "";
    const diagnosis why = diagnose(std::move(subject));
    if (!summary.empty())
        append_summary(summary, "## " + with_entities(legible(test)) + "\n\n" + why_markdown(why));
    if (directory.empty()) return "";
    // The hash separates several failures of one test, and equal names in different folders.
    const std::string hash = to_hex(mix_bits(name_hash(test + why.replay))).substr(0, 8);
    const std::string name = as_identifier(test.substr(test.size() > 60 ? test.size() - 60 : 0));
    const std::string file = directory / (name + "-" + hash + ".html");
    std::error_code ignored;  // write_page reports it
    std::filesystem::create_directories(directory, ignored);
    write_page(file, why);
    return file;
}

std::string publish_failure(const std::string& test, why_subject subject) try {
    const std::string file = publish_page(test, std::move(subject), {});
    return file.empty() ? "" : "page: " + file + "\n";
} catch (const failure& error) {
    return std::string("no page: ") + error.what() + "\n";
}

}  // namespace partita::cli
