#include <cli/why/pictures.hpp>

#include <algorithm>
#include <map>
#include <set>

#include <models/explaining/longest_order.hpp>
#include <models/wording/outcome_text.hpp>
#include <partita/text/legible.hpp>
#include <why_page.hpp>

namespace partita::cli {
namespace {

struct pixel {
    std::size_t x = 0;
    std::size_t y = 0;
};

/// Styles are the classes of page/shapes.svg.
class svg_writer {
   public:
    void line(const std::string& style, pixel from, pixel to) {
        body_ += "<path class='" + style + "' d='M" + place(from) + "L" + place(to) + "'/>\n";
    }
    void text(const std::string& style, pixel start, const std::string& words) {
        body_ += "<text class='" + style + "' transform='translate(" + place(start) + ")'>" +
                 with_entities(words) + "</text>\n";
        if (style.find("middle") == style.npos)
            size_.x = std::max(size_.x, start.x + words.size() * 15 / 2);
    }
    [[nodiscard]] std::string done(const std::string& title) const {
        const std::string width = std::to_string(size_.x + 20);
        const std::string height = std::to_string(size_.y + 20);
        return "<svg xmlns='http://www.w3.org/2000/svg' class='picture' width='" + width +
               "' height='" + height + "' viewBox='0 0 " + width + " " + height + "'>\n<title>" +
               with_entities(title) + "</title>\n" + joined(why_page_shapes, "") + body_ +
               "</svg>\n";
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

}  // namespace

std::string with_entities(std::string_view text, std::string_view prefix) {
    constexpr std::string_view markup = "<>&\"'`#;%$*[]\\~";
    std::string safe;
    for (const char byte : text) {
        const bool is_plain = markup.find(byte) == markup.npos;
        safe += is_plain ? std::string{byte} : std::string(prefix) + std::to_string(byte) + ";";
    }
    return safe;
}

bool is_drawn(const diagnosis& why, const timeline_event& event) {
    if (!why.story || why.story->events.empty()) return !event.minor;
    return std::ranges::binary_search(why.story->events, event.number);
}

std::string diagram_svg(const diagnosis& why) {
    const timeline& run = why.run;
    const auto x = [](std::size_t column) { return 140 + column * 56; };
    std::vector<std::size_t> y{30};  // by event
    for (const timeline_event& each : run.events)
        y.push_back(y.back() + (is_drawn(why, each) ? 22 : 0));
    y.push_back(y.back() + 11);
    svg_writer svg;
    for (std::size_t column = 0; column < run.active_columns; ++column) {
        const auto& [name, client] = run.columns[column];
        svg.text(client ? "middle soft" : "middle named", {x(column), 20},
                 client ? "client" : name);
        svg.line(client ? "client" : "node", {x(column), y.front()}, {x(column), y.back()});
    }
    for (const timeline_span& each : run.spans) {
        const std::size_t left = x(each.column) + (each.kind == "partition" ? 28 : 0);
        if (each.kind != "partition") svg.line("gap", {left, y[each.first]}, {left, y[each.last]});
        svg.line(std::string(each.kind), {left, y[each.first]}, {left, y[each.last]});
    }
    const std::size_t right = x(run.active_columns) - 28;
    std::optional<time_point> time;
    for (const timeline_event& each : run.events) {
        if (!is_drawn(why, each)) continue;
        const std::size_t top = y[each.number];
        if (time != each.at) svg.text("soft", {10, top}, format_ms(each.at.time_since_epoch()));
        if (time && each.at - *time >= std::chrono::milliseconds(50))
            svg.line("idle", {10, top - 11}, {right, top - 11});
        time = each.at;
        const std::string style = std::string(each.past ? "" : " faint") +
                                  (each.fault ? " fault" : "") + (each.named ? " named" : "");
        if (!each.arrow.empty()) {
            // A story leaves out the sending of a message that arrives.
            const bool is_level = why.story && each.origin != 0 && !is_drawn(why, run[each.origin]);
            svg.line("arrow " + std::string(each.arrow) + style,
                     {x(each.from), is_level ? top : y[each.origin]}, {x(each.to), top});
        } else if (each.kind != event_kind::fault) {
            svg.line("dot is-" + std::string(to_text(each.kind)) + style, {x(each.column), top},
                     {x(each.column), top});
        }
        svg.text(style, {right, top},
                 std::to_string(each.number) + " " +
                     (why.story ? in_prose(each, 64) : abridged(each, 64)));
    }
    return svg.done(why.headline);
}

std::string history_svg(const diagnosis& why) {
    const client_history& operations = why.run.operations;
    const auto response_text = [&](std::size_t index) {
        const client_operation& call = operations[index];
        return legible(call.command.empty() ? to_text(call).substr(request_text(call).size() + 3)
                                            : to_text(why.result.history[index].response));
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
        svg.text("named", {start.x + 6, start.y - 8},
                 clipped(marks.prefixes[each] + legible(request_text(client)), bytes));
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
