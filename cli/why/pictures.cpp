#include <cli/why/pictures.hpp>

#include <algorithm>
#include <map>
#include <set>
#include <sstream>

#include <engine/explaining/longest_order.hpp>
#include <engine/wording/layout.hpp>
#include <engine/wording/outcome_text.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/masks.hpp>
#include <why_page.hpp>

namespace partita::cli {
namespace {

struct pixel {
    std::size_t x = 0;
    std::size_t y = 0;
};

constexpr std::size_t line_height = 15;
constexpr std::size_t row_height = 22;

std::vector<std::string> lines_for_picture(const std::string& words) {
    constexpr std::size_t bytes_max = 300;
    std::istringstream text(wrapped(clipped(words, bytes_max), 0));
    std::vector<std::string> lines;
    for (std::string line; std::getline(text, line);) lines.push_back(line);
    return lines;
}

/// Styles are the classes of page/shapes.svg.
class svg_writer {
   public:
    void line(const std::string& style, pixel from, pixel to) {
        // Some viewers do not draw the square ends of a line without length.
        const std::string end = from.x == to.x && from.y == to.y ? "h.1" : "L" + place(to);
        body_ += "<path class='" + style + "' d='M" + place(from) + end + "'/>\n";
    }
    void text(const std::string& style, pixel start, const std::string& words) {
        body_ += "<text class='" + style + "' transform='translate(" + place(start) + ")'>" +
                 with_entities(words) + "</text>\n";
        if (style.find("middle") == style.npos)
            size_.x = std::max(size_.x, start.x + words.size() * 15 / 2);
    }
    /// Returns the height of its lines.
    std::size_t paragraph(const std::string& style, pixel start, const std::string& words) {
        const std::vector<std::string> lines = lines_for_picture(words);
        for (std::size_t index = 0; index < lines.size(); ++index)
            text(style, {start.x, start.y + index * line_height}, lines[index]);
        return lines.size() * line_height;
    }
    [[nodiscard]] std::string done(const std::string& title) const {
        const std::string width = std::to_string(size_.x + 20);
        const std::string height = std::to_string(size_.y + 20);
        return "<svg xmlns='http://www.w3.org/2000/svg' class='picture' width='" + width +
               "' height='" + height + "' viewBox='0 0 " + width + " " + height + "'>\n<title>" +
               with_entities(title) + "</title>\n" + joined(why_page_shapes, "") +
               "<rect class='ground' width='100%' height='100%'/>\n" + body_ + "</svg>\n";
    }

   private:
    std::string place(pixel point) {
        size_ = {std::max(size_.x, point.x), std::max(size_.y, point.y)};
        return std::to_string(point.x) + " " + std::to_string(point.y);
    }
    std::string body_;
    pixel size_;
};

/// What a history checker found, as indices of operations.
struct history_marks {
    std::vector<std::size_t> named;
    std::vector<std::size_t> path{};  ///< to be joined by arrows
    std::map<std::size_t, std::string> prefixes{};
    std::string caption{};
    bool is_cycle = false;
};

history_marks marks_of(const diagnosis& why) {
    const auto edges = cited_operations(why.run, why.result).edges;
    history_marks marks{named_operations(why.run, why.result)};
    if (marks.named.empty()) return marks;
    marks.caption = "Orange: named by the checker.";
    if (why.result.violation->kind == "no linearization") {
        marks.named.resize(1);
        const valid_order order = longest_order(why, marks.named.front());
        marks.path = order.operations;
        marks.caption = std::string("Numbers: ") +
                        (order.is_longest ? "the longest valid order"
                                          : "a valid order; longer ones may exist") +
                        (order.is_one_key ? " (only this key)" : "") + ". Orange: does not fit.";
    } else if (edges.size() > 1 && edges.front().first == edges.back().second) {
        for (const auto& [earlier, later] : edges) marks.path.push_back(earlier);
        marks.path.push_back(edges.back().second);
        marks.is_cycle = true;
        marks.caption = "Arrows: the cycle. Each transaction must precede the next.";
    } else if (!edges.empty()) {
        marks.path = {edges.front().first, edges.front().second};
        marks.caption += " Arrow: the dependency that the read misses.";
        return marks;
    }
    for (std::size_t index = 0; index < marks.path.size(); ++index) {
        marks.prefixes.try_emplace(marks.path[index],
                                   (marks.is_cycle ? "T" : "") + std::to_string(index + 1) + ". ");
    }
    return marks;
}

std::set<std::size_t> drawn_operations(const history_marks& marks, std::size_t count) {
    constexpr std::size_t others_max = 40;
    std::set<std::size_t> drawn(marks.named.begin(), marks.named.end());
    const std::size_t end =
        drawn.empty() ? count : std::min(count, std::max(*drawn.rbegin() + 5, others_max));
    for (std::size_t index = end - std::min(end, others_max); index < end; ++index)
        drawn.insert(index);
    return drawn;
}

/// For actors, these are the events that are not minor.
std::vector<story_row> drawn_rows(const diagnosis& why) {
    constexpr std::size_t bytes_max = 64;
    if (why.story && !why.story->events.empty()) return rows_of(why.run, *why.story);
    std::vector<story_row> rows;
    for (const timeline_event& each : why.run.events) {
        if (!is_drawn(why, each)) continue;
        rows.push_back({.event = each.number,
                        .time = each.at,
                        .column = each.column,
                        .text = why.story ? in_prose(each, bytes_max) : abridged(each, bytes_max)});
    }
    return rows;
}

/// By event: what a power loss has done to the changes that explain the failure.
std::map<std::size_t, std::string> fates_of_changes(const disk_story& disks) {
    std::map<std::size_t, std::string> fates;
    for (const damage_index index : disks.findings) {
        const disk_damage& damage = disks[index];
        if (disks.incidents[index.incident].kind != incident_kind::power_loss ||
            (damage.kind != damage_kind::lost && damage.kind != damage_kind::torn))
            continue;
        fates[disks.log.value().calls[principal_call(disks, damage)].event] =
            damage.kind == damage_kind::lost ? "The power loss undoes this: it was not synced."
                                             : "The power loss keeps only a part of this.";
    }
    return fates;
}

/// A vertical line for each node, and a row for each thing that happens.
class diagram_painter {
   public:
    explicit diagram_painter(const diagnosis& why) : why_(why), run_(why.run) { place_columns(); }

    std::string paint() && {
        std::size_t top = row_height - 2;
        if (why_.story) {
            top += svg_.paragraph("named", {margin, top}, why_.headline);
            top += svg_.paragraph("", {margin, top}, why_.because) + line_height;
        }
        place_rows(top + row_height / 2);
        paint_columns(top);
        for (std::size_t index = 0; index < rows_.size(); ++index) paint_row(index);
        svg_.paragraph("named", {margin, y_.back() + row_height},
                       missing_sync_text(why_.disks, why_.subject.app.host_names));
        return svg_.done(why_.headline);
    }

   private:
    static constexpr std::size_t margin = 10;
    [[nodiscard]] std::size_t x(std::size_t column) const { return 140 + lanes_[column] * 72; }
    [[nodiscard]] std::size_t text_left() const { return x(run_.active_columns) - 36; }

    [[nodiscard]] static std::string label_of(const story_row& row) {
        return row.event == 0 ? row.text : std::to_string(row.event) + " " + row.text;
    }

    /// The client of a node has a lane only if an arrow needs that.
    void place_columns() {
        for (std::size_t column = 0; column < run_.columns.size(); ++column) {
            const auto has_arrow = [&](const story_row& it) {
                return it.event != 0 && !run_[it.event].arrow.empty() &&
                       (run_[it.event].from == column || run_[it.event].to == column);
            };
            const bool is_used =
                !run_.columns[column].client || std::ranges::any_of(rows_, has_arrow);
            lanes_.push_back(lanes_.back() + (is_used ? 1 : 0));
        }
    }

    /// An event without a row lies at the row before it, or in a story just above the next event.
    void place_rows(std::size_t top) {
        y_ = {top};
        std::size_t next = top + row_height;
        for (const story_row& row : rows_) {
            row_tops_.push_back(next);
            if (row.event != 0) {
                y_.resize(row.event, why_.story ? next - row_height / 2 : y_.back());
                y_.push_back(next);
            }
            const std::size_t lines =
                lines_for_picture(label_of(row)).size() + fates_.count(row.event);
            next += row_height + (std::max<std::size_t>(lines, 1) - 1) * line_height;
        }
        y_.resize(run_.events.size() + 1, y_.back());
        y_.push_back(next - row_height / 2);
    }

    void paint_columns(std::size_t top) {
        for (std::size_t column = 0; column < run_.active_columns; ++column) {
            if (lanes_[column] == lanes_[column + 1]) continue;
            const auto& [name, client] = run_.columns[column];
            svg_.text(client ? "middle soft" : "middle named", {x(column), top},
                      client ? "client" : name);
            svg_.line(client ? "client" : "node", {x(column), y_.front()}, {x(column), y_.back()});
        }
        for (const timeline_span& each : run_.spans) {
            const std::size_t left = x(each.column) + (each.kind == "partition" ? 36 : 0);
            const pixel from{left, y_[each.first]};
            const pixel to{left, y_[each.last]};
            if (each.kind != "partition") svg_.line("gap", from, to);
            svg_.line(std::string(each.kind), from, to);
        }
    }

    void paint_row(std::size_t index) {
        const story_row& row = rows_[index];
        const std::size_t top = row_tops_[index];
        const std::size_t above = top - row_height / 2;
        if (index == 0 || rows_[index - 1].time != row.time)
            svg_.text("soft", {margin, top}, format_ms(row.time.time_since_epoch()));
        if (index != 0 && row.time - rows_[index - 1].time >= std::chrono::milliseconds(50))
            svg_.line("idle", {margin, above}, {text_left(), above});
        if (row.event == 0) {
            svg_.paragraph(row.is_printed ? "printed" : "", {text_left(), top}, row.text);
            return;
        }
        const timeline_event& event = run_[row.event];
        const std::string style = std::string(event.past ? "" : " faint") +
                                  (event.fault ? " fault" : "") + (event.named ? " named" : "");
        paint_mark(event, style, top);
        const std::size_t height = svg_.paragraph(style, {text_left(), top}, label_of(row));
        if (const auto fate = fates_.find(row.event); fate != fates_.end())
            svg_.text("fault", {text_left(), top + height}, fate->second);
    }

    void paint_mark(const timeline_event& event, const std::string& style, std::size_t top) {
        if (!event.arrow.empty()) {
            // A story leaves out the sending of a message that arrives.
            const bool is_level =
                why_.story && event.origin != 0 && !is_drawn(why_, run_[event.origin]);
            svg_.line("arrow " + std::string(event.arrow) + style,
                      {x(event.from), is_level ? top : y_[event.origin]}, {x(event.to), top});
        } else if (event.kind != event_kind::fault) {
            svg_.line("dot is-" + std::string(to_text(event.kind)) + style, {x(event.column), top},
                      {x(event.column), top});
        }
    }

    const diagnosis& why_;
    const timeline& run_;
    std::vector<story_row> rows_ = drawn_rows(why_);
    std::map<std::size_t, std::string> fates_ = fates_of_changes(why_.disks);
    std::vector<std::size_t> lanes_{0};  // by column: how many precede it
    std::vector<std::size_t> row_tops_;
    std::vector<std::size_t> y_;  // by event; the first and the last are the ends of the columns
    svg_writer svg_;
};

}  // namespace

std::string with_entities(std::string_view text, std::string_view prefix) {
    constexpr std::string_view markup = "<>&\"'`#;%$*[]\\~";
    std::string safe;
    for (const char byte : masked(text)) {
        const bool is_plain = markup.find(byte) == markup.npos;
        safe += is_plain ? std::string{byte} : std::string(prefix) + std::to_string(byte) + ";";
    }
    return safe;
}

bool is_drawn(const diagnosis& why, const timeline_event& event) {
    if (!why.story || why.story->events.empty()) return !event.minor;
    return std::ranges::binary_search(why.story->events, event.number);
}

std::string diagram_svg(const diagnosis& why) { return diagram_painter(why).paint(); }

std::string history_svg(const diagnosis& why) {
    const client_history& operations = why.run.operations;
    const auto response_text = [&](std::size_t index) {
        const client_operation& call = operations[index];
        return legible(masked_output(call.command.empty()
                                         ? to_text(call).substr(request_text(call).size() + 3)
                                         : to_text(why.result.history[index].response)));
    };
    history_marks marks = marks_of(why);
    const std::set<std::size_t> drawn = drawn_operations(marks, operations.size());
    std::map<std::uint64_t, std::size_t> x;  // by position
    std::map<std::int64_t, std::size_t> y;   // by process
    for (const std::size_t each : drawn) {
        const std::size_t bytes =
            std::max(request_text(operations[each]).size() + 4, response_text(each).size());
        x[operations[each].invoked] = 20;  // at first, the distance from the previous position
        x[operations[each].responded] = std::clamp<std::size_t>(8 * bytes, 180, 400);
    }
    std::size_t right = 80;
    for (auto& [position, offset] : x) offset = right += offset;
    svg_writer svg;
    if (drawn.size() < operations.size())
        marks.caption +=
            " Left out: " + counted(operations.size() - drawn.size(), "operation") + ".";
    svg.text("soft", {10, 16}, operations.empty() ? "No operations." : marks.caption);
    std::map<std::size_t, pixel> centres;
    for (const std::size_t each : drawn) {
        const client_operation& client = operations[each];
        const auto [row, is_new] = y.try_emplace(client.process, 64 + y.size() * 64);
        const pixel start{x[client.invoked], row->second};
        if (is_new) svg.text("soft", {10, start.y}, "process " + std::to_string(client.process));
        const bool named = std::ranges::count(marks.named, each) != 0;
        svg.line(named                                 ? "bar fault"
                 : client.outcome == response_kind::ok ? "bar"
                                                       : "bar open",
                 start, {x[client.responded], start.y});
        const std::size_t bytes = (x[client.responded] - start.x) / 8 + 1;
        svg.text(
            "named", {start.x + 6, start.y - 8},
            clipped(marks.prefixes[each] + legible(masked_output(request_text(client))), bytes));
        svg.text("", {start.x + 6, start.y + 9}, clipped(response_text(each), bytes));
        centres[each] = {start.x + 90, start.y};
    }
    for (std::size_t index = 1; index < marks.path.size(); ++index) {
        if (!drawn.contains(marks.path[index - 1]) || !drawn.contains(marks.path[index])) continue;
        const pixel from = centres[marks.path[index - 1]];
        const pixel to = centres[marks.path[index]];
        const std::size_t shift = from.x < to.x ? 0 : 60;  // separates opposite arrows
        svg.line("arrow order", {from.x + shift, from.y <= to.y ? from.y + 23 : from.y - 23},
                 {to.x + shift, from.y < to.y ? to.y - 23 : to.y + 23});
    }
    return svg.done("Client history");
}

}  // namespace partita::cli
