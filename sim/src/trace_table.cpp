#include <partita/sim/trace_table.hpp>

#include <algorithm>
#include <cstdio>
#include <map>
#include <optional>
#include <utility>

#include <partita/sim/event_groups.hpp>
#include <partita/sim/masked_events.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>
#include <partita/text/utf8.hpp>

namespace partita {
namespace {

constexpr std::size_t cell_width_min = 6;
constexpr std::size_t legible_width_min = 16;  // narrower cells cut most words
constexpr std::string_view column_separator = " | ";
constexpr std::string_view ellipsis = "\xe2\x80\xa6";
constexpr std::string_view time_title = "time (ms)";

/// One line of the table: what happened to one node, or to all.
struct row {
    std::uint64_t number = 0;
    bool quoted = false;  ///< by the explanation
    std::string time;
    std::optional<std::size_t> column;  ///< none: the whole line
    std::string text;
    std::string mark;     ///< the effect of a fault, after the text
    bool marked = false;  ///< a fault, or its effect
};

bool begins_character(char byte) { return (static_cast<unsigned char>(byte) & 0xc0) != 0x80; }

/// Returns the display width, counting one column per UTF-8 character.
std::size_t width_of(std::string_view text) {
    return static_cast<std::size_t>(std::ranges::count_if(text, begins_character));
}

/// Returns the size in bytes of the first `width` characters. Requires: the text has more.
std::size_t prefix_size(std::string_view text, std::size_t width) {
    std::size_t end = 0;
    for (std::size_t count = 0; count < width || !begins_character(text[end]); ++end)
        count += begins_character(text[end]) ? 1 : 0;
    return end;
}

std::string cut_to(const std::string& text, std::size_t width) {
    if (width_of(text) <= width) return text;
    return text.substr(0, prefix_size(text, width - 1)).append(ellipsis);
}

std::string padded(std::string text, std::size_t width) {
    return text.append(width - std::min(width, width_of(text)), ' ');
}

std::string text_with_mark(const row& entry) {
    return entry.mark.empty() ? entry.text : entry.text + "  " + entry.mark;
}

/// Truncates the text rather than the more important mark, unless both cannot fit.
std::string cut_to(const row& row, std::size_t width) {
    const std::size_t mark_width = row.mark.empty() ? 0 : width_of(row.mark) + 2;
    if (mark_width == 0 || mark_width + 3 > width) return cut_to(text_with_mark(row), width);
    return cut_to(row.text, width - mark_width) + "  " + row.mark;
}

/// Wraps a cell to at most four lines, at blanks where that wastes little space.
std::vector<std::string> lines_of(const row& row, std::size_t width) {
    constexpr std::size_t lines_max = 4;
    std::string text = cut_to(row, width * lines_max);
    std::vector<std::string> lines;
    while (width_of(text) > width && lines.size() + 1 < lines_max) {
        std::size_t end = prefix_size(text, width);
        const std::size_t blank = text.rfind(' ', end - 1);
        if (blank != std::string::npos && blank > end / 2) end = blank + 1;
        lines.push_back(text.substr(0, end));
        text.erase(0, end);
    }
    lines.push_back(cut_to(text, width));
    return lines;
}

std::string upper_case(std::string_view text) {
    std::string upper(text);
    for (char& byte : upper) {
        if (byte >= 'a' && byte <= 'z') byte = static_cast<char>(byte - 'a' + 'A');
    }
    return upper;
}

std::string milliseconds(time_point time) {
    const auto total = time.time_since_epoch().count();
    char buffer[48];
    std::snprintf(buffer, sizeof buffer, "%lld.%03lld", static_cast<long long>(total / 1'000'000),
                  static_cast<long long>(total % 1'000'000 / 1'000));
    return buffer;
}

/// Whether `text` contains `words`, followed by a word boundary.
bool quotes(std::string_view text, std::string_view words) {
    const auto is_inside = [&](std::size_t offset) {
        return offset < text.size() &&
               (is_digit(text[offset]) || (text[offset] >= 'a' && text[offset] <= 'z') ||
                text[offset] == '_');
    };
    std::size_t offset = words.empty() ? std::string_view::npos : text.find(words);
    while (offset != std::string_view::npos && is_inside(offset + words.size()))
        offset = text.find(words, offset + 1);
    return offset != std::string_view::npos;
}

/// Whether the event is shown across all columns.
bool spans_columns(event_kind kind) {
    return is_one_of(kind, event_kind::fault, event_kind::failure, event_kind::bound);
}

std::string shown_name(const table_options& options, const std::string& node) {
    const auto host = options.host_names.find(node);
    return legible(host == options.host_names.end() ? node : host->second);
}

/// Turns events into rows.
class row_maker {
   public:
    row_maker(const trace& source, const std::vector<node_id>& nodes, const table_options& options)
        : trace_(source), options_(options) {
        for (std::size_t column = 0; column < nodes.size(); ++column)
            columns_[nodes[column]] = column;
    }

    std::vector<row> make() {
        for (const traced_event& event : trace_.events()) {
            if (merge_into_cause(event)) continue;  // also for the last row shown
            if (event.id.value > options_.last) break;
            add(event);
        }
        return std::move(rows_);
    }

   private:
    /// Merges a fault at the sender, or a disk fault, into the row of its operation.
    bool merge_into_cause(const traced_event& event) {
        const bool is_effect = is_message_fault(event.kind);
        const bool is_disk_fault = event.kind == event_kind::disk_fault;
        const auto cause = row_indexes_.find(event.cause.value);
        if (cause == row_indexes_.end() ||
            !(is_disk_fault || (is_effect && event.node == event.source.node)))
            return false;
        row& entry = rows_[cause->second];
        if (event.kind == event_kind::drop && !entry.text.starts_with("x "))
            entry.text.insert(0, "x ");
        entry.mark += (entry.mark.empty() ? "" : ", ") + reason_of(event) + " (event " +
                      std::to_string(event.id.value) + ")";
        entry.marked = true;
        return true;
    }

    [[nodiscard]] std::string reason_of(const traced_event& event) const {
        const std::string_view reason = trace_.text(event);
        return legible(upper_case(reason.empty() ? to_text(event.kind) : reason));
    }

    [[nodiscard]] bool is_shown(const traced_event& event) const {
        using enum event_kind;
        if (event.kind == arrive) return false;  // its effects are shown
        if (options_.all) return true;
        if (options_.describe && options_.describe(event) == "") return false;
        if (is_one_of(event.kind, spawn, exit, local)) return false;
        if (is_one_of(event.kind, deliver, fire) && event.type == nullptr)
            return false;  // a wake-up
        const bool has_message =
            is_one_of(event.kind, send, deliver, fire) || is_message_fault(event.kind);
        return !has_message || !is_runtime_message(event);
    }

    void add(const traced_event& event) {
        if (!is_shown(event)) return;
        if (event.kind == event_kind::send || event.kind == event_kind::disk)
            row_indexes_[event.id.value] = rows_.size();
        rows_.push_back({.number = event.id.value,
                         .quoted = is_quoted(event),
                         .time = milliseconds(event.at),
                         .column = column_of(event),
                         .text = text_of(event),
                         .mark = is_message_fault(event.kind) ? reason_of(event) : "",
                         .marked = is_disturbance(event.kind)});
    }

    [[nodiscard]] bool is_quoted(const traced_event& event) const {
        if (event.kind == event_kind::invoke) return quotes(options_.explanation, words_of(event));
        // A note without fields is a single word, which could match by accident.
        return event.kind == event_kind::note && message_of(event).ends_with('}') &&
               quotes(options_.explanation, message_of(event));
    }

    [[nodiscard]] std::optional<std::size_t> column_of(const traced_event& event) const {
        const auto match = columns_.find(event.node);
        if (spans_columns(event.kind) || match == columns_.end()) return std::nullopt;
        return match->second;
    }

    [[nodiscard]] std::string name_of(const traced_event& event) const {
        if (auto text = options_.describe ? options_.describe(event) : std::nullopt) return *text;
        return event.type == nullptr ? "wake-up" : std::string(event.type->name);
    }
    [[nodiscard]] std::string name_of(node_id id) const { return shown_name(options_, id.name()); }
    [[nodiscard]] std::string fault_of(const traced_event& event) const {
        if (options_.host_names.empty()) return words_of(event);
        if (auto text = options_.describe ? options_.describe(event) : std::nullopt) return *text;
        const auto name = [this](const std::string& word) { return shown_name(options_, word); };
        return joined_names(words_in(words_of(event)), name, " ");
    }
    [[nodiscard]] std::string message_of(const traced_event& event) const {
        if (auto text = options_.describe ? options_.describe(event) : std::nullopt) return *text;
        return legible(masked_message(trace_, event));
    }
    [[nodiscard]] std::string words_of(const traced_event& event) const {
        return legible(masked_words(trace_, event));
    }
    [[nodiscard]] std::string with_words(const std::string& text, const traced_event& event) const {
        return event.text_size == 0 ? text : text + " " + words_of(event);
    }

    [[nodiscard]] std::string text_of(const traced_event& event) const {
        switch (event.kind) {
            case event_kind::send:
                return name_of(event) + " -> " + name_of(event.destination.node);
            case event_kind::local:
                return message_of(event) + " -> itself";
            case event_kind::deliver:
                return "<- " + name_of(event.source.node) + " " + message_of(event);
            case event_kind::fire:
                return "timer " + message_of(event);
            case event_kind::drop:
            case event_kind::delay:
            case event_kind::duplicate:
            case event_kind::rewrite:
                return (event.kind == event_kind::drop ? "x <- " : "<- ") +
                       name_of(event.source.node) + " " + name_of(event);
            case event_kind::note:
                return "* " + message_of(event);
            case event_kind::invoke:
                return "> " + words_of(event);
            case event_kind::respond:
                return "< " + words_of(event);
            case event_kind::crash:
            case event_kind::restart:
            case event_kind::pause:
            case event_kind::resume:
                return with_words("! " + upper_case(to_text(event.kind)), event);
            case event_kind::fault:
                return "! " + fault_of(event);
            case event_kind::failure:
            case event_kind::bound:
                return with_words(
                    "! " + name_of(event.node) + " " + std::string(to_text(event.kind)) + ":",
                    event);
            case event_kind::spawn:
            case event_kind::exit:
            case event_kind::arrive:
            case event_kind::disk_fault:
                return with_words(std::string(to_text(event.kind)), event);
            case event_kind::disk:
                return (options_.describe ? options_.describe(event) : std::nullopt)
                    .value_or(words_of(event));
        }
        return {};
    }

    const trace& trace_;
    const table_options& options_;
    std::map<node_id, std::size_t> columns_;
    std::map<std::uint64_t, std::size_t>
        row_indexes_;  // of each send and disk event, by its number
    std::vector<row> rows_;
};

/// Caps all columns at the largest common width that fits in `space`.
std::vector<std::size_t> fitted(std::vector<std::size_t> widths, std::size_t space) {
    const auto total = [&](std::size_t limit) {
        std::size_t sum = 0;
        for (const std::size_t width : widths) sum += std::min(width, limit);
        return sum;
    };
    std::size_t limit = widths.empty() ? 0 : std::ranges::max(widths);
    while (limit > cell_width_min && total(limit) > space) --limit;
    for (std::size_t& width : widths) width = std::min(width, limit);
    return widths;
}

/// Writes rows, once the widths of all columns are known.
class table_writer {
   public:
    table_writer(const std::vector<row>& rows, const std::vector<std::string>& titles,
                 const table_options& options)
        : options_(options),
          number_width_(std::to_string(rows.empty() ? 0 : rows.back().number).size()),
          time_width_(time_title.size()) {
        std::vector<std::size_t> widths;
        widths.reserve(titles.size());
        for (const std::string& title : titles) widths.push_back(width_of(title));
        for (const row& each : rows) {
            time_width_ = std::max(time_width_, each.time.size());
            if (each.column)
                widths[*each.column] =
                    std::max(widths[*each.column], width_of(text_with_mark(each)));
        }
        const std::size_t frame = prefix_width() + column_separator.size() * titles.size();
        widths_ = fitted(widths, options.columns_max > frame ? options.columns_max - frame : 0);
        is_cramped_ = widths_ != widths && std::ranges::max(widths_) < legible_width_min;
    }

    [[nodiscard]] bool is_cramped() const { return is_cramped_; }

    void add_header(const std::vector<std::string>& titles) {
        std::string title = row_prefix(" ", "#", std::string(time_title));
        std::string rule(prefix_width(), '-');
        for (std::size_t column = 0; column < titles.size(); ++column) {
            title += std::string(column_separator) + padded(titles[column], widths_[column]);
            rule += "-+-" + std::string(widths_[column], '-');
        }
        add_line(title);
        add_line(rule);
    }

    void add(const row& each) {
        std::string prefix =
            row_prefix(each.quoted ? ">" : " ", std::to_string(each.number), each.time);
        const std::size_t frame = prefix_width() + column_separator.size();
        const std::size_t space = std::max(options_.columns_max, frame + cell_width_min) - frame;
        for (const std::string& part :
             lines_of(each, each.column ? widths_[*each.column] : space)) {
            std::string text = std::exchange(prefix, row_prefix(" ", "", ""));
            if (!each.column) text += std::string(column_separator) + coloured(part, each.marked);
            for (std::size_t column = 0; each.column && column < widths_.size(); ++column) {
                const bool is_own = column == *each.column;
                const std::string cell = padded(is_own ? part : "", widths_[column]);
                text +=
                    std::string(column_separator) + (is_own ? coloured(cell, each.marked) : cell);
            }
            add_line(text);
        }
    }

    std::string take() { return std::move(out_); }

   private:
    [[nodiscard]] std::size_t prefix_width() const { return 1 + number_width_ + 2 + time_width_; }
    [[nodiscard]] std::string row_prefix(const std::string& sign, const std::string& number,
                                         const std::string& time) const {
        return sign + std::string(number_width_ - std::min(number_width_, number.size()), ' ') +
               number + std::string(2 + time_width_ - time.size(), ' ') + time;
    }

    [[nodiscard]] std::string coloured(const std::string& text, bool marked) const {
        return options_.colour && marked ? "\x1b[31m" + text + "\x1b[0m" : text;
    }
    void add_line(const std::string& text) {
        out_.append(text, 0, text.find_last_not_of(' ') + 1).append("\n");
    }

    table_options options_;
    std::size_t number_width_;
    std::size_t time_width_;
    std::vector<std::size_t> widths_;
    bool is_cramped_ = false;
    std::string out_;
};

/// Moves all cells into one column, each after the name of its node.
void merge_columns(std::vector<row>& rows, std::vector<std::string>& titles) {
    const std::size_t name_width = width_of(std::ranges::max(titles, {}, width_of));
    for (row& each : rows) {
        if (!each.column) continue;
        each.text = padded(titles[*each.column], name_width + 2) + each.text;
        each.column = 0;
    }
    titles = {"node and event"};
}

}  // namespace

std::string to_table(const trace& trace, const std::vector<node_id>& nodes,
                     const table_options& options) {
    std::vector<row> rows = row_maker(trace, nodes, options).make();
    std::vector<std::string> titles(nodes.size());
    std::ranges::transform(nodes, titles.begin(),
                           [&](node_id id) { return shown_name(options, id.name()); });
    if (table_writer(rows, titles, options).is_cramped()) merge_columns(rows, titles);
    table_writer table(rows, titles, options);
    table.add_header(titles);
    for (const row& each : rows) table.add(each);
    std::string text = table.take();
    if (options.last < trace.size())
        text += "and " + counted(trace.size() - options.last, "more event") + "\n";
    return text;
}

}  // namespace partita
