#include <algorithm>

#include <partita/faults/event_site.hpp>
#include <partita/faults/fault_row.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>

namespace partita {
namespace {

constexpr std::array names{
#define PARTITA_NAME(name) std::string_view(#name),
    PARTITA_FAULTS(PARTITA_NAME)
#undef PARTITA_NAME
};

constexpr std::array rows{
#define PARTITA_ROW(name) &name##_row,
    PARTITA_FAULTS(PARTITA_ROW)
#undef PARTITA_ROW
};

bool is_node(std::string_view word) {
    return word.starts_with('n') && !word.starts_with("n0") && parse_number(word.substr(1));
}

/// A form with the kind it belongs to.
struct known_window {
    fault_kind kind;
    const window_form* form;
};
std::vector<known_window> known_windows() {
    std::vector<known_window> all;
    for (const fault_kind kind : all_fault_kinds()) {
        if (kind == fault_kind::custom) continue;
        for (const window_form& each : row_of(kind).windows) all.push_back({kind, &each});
    }
    for (const window_form& each : lifting_forms) all.push_back({fault_kind::partition, &each});
    return all;
}

/// Parses the arguments of one fault; `problem_` holds the first error.
class word_reader {
   public:
    word_reader(const window_form& form, std::span<const std::string> words, bool ends)
        : form_(form), rest_(words), ends_(ends) {}

    result<fault_arguments> read(std::string_view name) {
        fault_arguments arguments;
        arguments.time = form_.usual_time;
        for (const fault_word each : form_.words) take(each, arguments);
        if (!rest_.empty()) complain("expected nothing more");
        if (!problem_.empty())
            return fail(error_code::bad_input, "fault " + std::string(name) + ": " + problem_,
                        problem_word_);
        return arguments;
    }

   private:
    void take(fault_word shape, fault_arguments& out) {
        switch (shape) {
            case fault_word::none:
            case fault_word::event:
                return;
            case fault_word::node:
                out.node = node();
                return;
            case fault_word::peer:
                if (is_node(next())) out.peer = node();
                return;
            case fault_word::time:
                return take_time(out.time);
            case fault_word::bit:
                return take_bit(out.bit);
            case fault_word::groups:
                return take_groups(out.groups);
            case fault_word::own:
                if (ends_ && rest_.empty()) return;  // optional in an end step
                if (!form_.own->fits(next()))
                    return complain("expected " + std::string(form_.own->expected));
                out.text = next();
                return skip();
            case fault_word::rest:
                out.words.assign(rest_.begin(), rest_.end());
                rest_ = {};
                return;
        }
    }

    [[nodiscard]] std::string_view next() const {
        return rest_.empty() ? std::string_view{} : rest_.front();
    }
    void skip() { rest_ = rest_.subspan(1); }
    node_id node() {
        if (!is_node(next())) {
            complain("expected a node such as n1");
            return {};
        }
        const node_id id(next());
        skip();
        return id;
    }
    void take_time(duration& out) {
        if (rest_.empty()) return;
        const auto time = parse_duration(next());
        if (!time) return complain("expected a duration such as 500ms");
        out = *time;
        skip();
    }
    void take_bit(std::optional<std::uint64_t>& out) {
        if (next() != "bit") return;
        skip();
        out = parse_number(next());
        if (!out) return complain("expected a number after 'bit'");
        skip();
    }
    void take_groups(std::vector<std::vector<node_id>>& out) {
        while (next() == "{") {
            skip();
            auto& group = out.emplace_back();
            while (!rest_.empty() && next() != "}" && problem_.empty()) group.push_back(node());
            if (next() != "}") complain("expected '}'");
            if (!problem_.empty()) return;
            skip();
        }
        if (out.size() < 2) complain("expected at least two groups such as { n1 } { n2 n3 }");
    }
    void complain(std::string_view message) {
        if (!problem_.empty()) return;
        if (!rest_.empty()) problem_word_ = next();
        problem_ = std::string(message) + (rest_.empty() ? ", found nothing more"
                                                         : ", found '" + std::string(next()) + "'");
    }

    const window_form& form_;
    std::span<const std::string> rest_;
    bool ends_;
    std::string problem_;
    std::string problem_word_;
};

std::string usage_of(const window_form& form) {
    std::string text;
    for (const fault_word each : form.words) {
        switch (each) {
            case fault_word::none:
            case fault_word::event:
                break;
            case fault_word::node:
                text += " NODE";
                break;
            case fault_word::peer:
                text += " [PEER]";
                break;
            case fault_word::time:
                text += " [DURATION]";
                break;
            case fault_word::bit:
                text += " [bit N]";
                break;
            case fault_word::groups:
                text += " { NODES } { NODES } ...";
                break;
            case fault_word::own:
                text += " " + std::string(form.own->shown);
                break;
            case fault_word::rest:
                text += " words...";
                break;
        }
    }
    return text;
}

std::string usage_of(const site_form& form) {
    const std::string_view place = form.place == site_place::writing ? " NODE at write FILE"
                                   : form.place >= site_place::disk  ? " NODE at VERB FILE"
                                   : form.at_node()                  ? " NODE at|after EVENT"
                                                                     : " MESSAGE";
    std::string text = std::string(form.verb) + std::string(place);
    if (form.argument == fault_word::none) return text;
    const std::string_view placeholder = form.argument == fault_word::time     ? "DURATION"
                                         : form.argument == fault_word::bit    ? "N"
                                         : form.argument == fault_word::event  ? "EVENT"
                                         : form.argument == fault_word::groups ? "{ NODES }"
                                         : form.argument == fault_word::rest   ? "NAME words..."
                                                                               : form.own->shown;
    const std::string words = std::string(form.keyword) + " " + std::string(placeholder);
    return text + (form.required ? " " + words : " [" + words + "]");
}

}  // namespace

std::string_view to_text(fault_kind kind) { return names[static_cast<std::size_t>(kind)]; }

result<fault_kind> parse_fault_kind(std::string_view text) {
    const auto match = std::find(names.begin(), names.end(), text);
    if (match != names.end()) return static_cast<fault_kind>(match - names.begin());
    return fail_unknown("unknown fault kind '" + std::string(text) + "'", names);
}

const std::vector<fault_kind>& all_fault_kinds() {
    static const std::vector<fault_kind> all = [] {
        std::vector<fault_kind> kinds;
        for (std::size_t index = 0; index < fault_kinds; ++index)
            kinds.push_back(static_cast<fault_kind>(index));
        return kinds;
    }();
    return all;
}

const std::vector<fault_kind>& usual_fault_kinds() {
    static const std::vector<fault_kind> usual = [] {
        std::vector<fault_kind> kinds = all_fault_kinds();
        std::erase_if(kinds, [](fault_kind kind) { return !row_of(kind).usual; });
        return kinds;
    }();
    return usual;
}

const fault_row& row_of(fault_kind kind) { return *rows[static_cast<std::size_t>(kind)]; }

std::vector<fault_step> nothing_weaker(const fault_arguments&, const std::vector<node_id>&) {
    return {};
}
std::vector<deviation> nothing_weaker(const fault_arguments&, const site_label&,
                                      const site_label&) {
    return {};
}
bool fits_every_message(const fault_arguments&, const passing&) { return true; }

// ---- windows -----------------------------------------------------------------------------------

std::vector<node_id> read_fault::nodes() const {
    std::vector<node_id> all;
    if (arguments.node != node_id{}) all.push_back(arguments.node);
    if (arguments.peer) all.push_back(*arguments.peer);
    for (const auto& group : arguments.groups) all.insert(all.end(), group.begin(), group.end());
    return all;
}

std::vector<node_id> read_fault::faulty() const {
    if (!arguments.groups.empty()) return cut_off_by(arguments.groups);
    return arguments.node == node_id{} ? std::vector<node_id>{} : std::vector{arguments.node};
}

std::vector<node_id> cut_off_by(const std::vector<std::vector<node_id>>& groups) {
    // The last of the largest groups.
    const auto largest =
        std::minmax_element(groups.begin(), groups.end(), [](const auto& one, const auto& other) {
            return one.size() < other.size();
        }).second;
    std::vector<node_id> all;
    for (auto each = groups.begin(); each != groups.end(); ++each) {
        if (each != largest) all.insert(all.end(), each->begin(), each->end());
    }
    return all;
}

result<read_fault> parse_fault(const fault_step& words, const std::vector<std::string>& custom) {
    std::string name = words.name;
    std::span<const std::string> arguments = words.arguments;
    const bool has_end = name == "end";
    if (has_end) {
        if (arguments.empty())
            return fail(error_code::bad_input, "fault end: expected the fault that ends");
        name = arguments.front();
        arguments = arguments.subspan(1);
    }
    const auto read = [&](const known_window& window, bool ends) -> result<read_fault> {
        auto values = word_reader(*window.form, arguments, ends).read(name);
        if (!values) return tl::unexpected(values.error());
        return read_fault{name, window.kind, window.form, std::move(*values), ends, words};
    };
    std::string expected;
    for (const known_window& window : known_windows()) {
        const window_form& form = *window.form;
        const bool ends = !form.ended_by.empty() && form.ended_by != form.name;
        if (has_end && !form.ended_by.empty() && (name == form.name || name == form.ended_by)) {
            return fail(error_code::bad_input,
                        "fault end " + name +
                            (ends ? ": write '" + std::string(form.ended_by) + "' instead"
                                  : ": expected a fault that lasts"));
        }
        if (name == form.name) return read(window, has_end);
        if (ends && name == form.ended_by && !has_end) return read(window, true);
        expected += (expected.empty() ? "" : ", ") + std::string(form.name);
        if (ends) expected += ", " + std::string(form.ended_by);
    }
    if (std::find(custom.begin(), custom.end(), name) != custom.end())
        return read({fault_kind::custom, &custom_row.windows.front()}, has_end);
    for (const std::string& own : custom) expected += ", " + own;
    return fail(error_code::unknown_name,
                "unknown fault '" + name + "': expected one of " + expected, name);
}

// ---- actions at sites --------------------------------------------------------------------------

bool is_site_of(site_place place, std::string_view label) {
    const std::size_t node = std::min(label.find(' '), label.size());
    if (label.substr(node).starts_with(" after "))
        return place >= site_place::node && place < site_place::disk;
    const bool at_node = label.substr(node, 4) == " at ";
    if (at_node != (place >= site_place::node)) return false;
    const auto names_message = [&] { return label.find(" -> ") != std::string_view::npos; };
    if (!at_node) return names_message();
    const std::string_view event = label.substr(node + 4);
    const std::string_view verb = event.substr(0, event.find(' '));
    const bool names_file = event.find(' ') != event.rfind(' ');
    const bool of_disk =
        names_file && std::find(disk_verbs.begin(), disk_verbs.end(), verb) != disk_verbs.end();
    if (event.starts_with("end #") || event.starts_with("command #") ||
        event.starts_with("sync batch #") || event.starts_with("sync #"))
        return place == site_place::node_end || place == site_place::moment;
    if (place < site_place::disk && verb == site_of(event_kind::fire).verb) return true;
    if (place < site_place::disk) return of_disk || names_message();
    return of_disk && (place != site_place::writing || verb == to_text(disk_verb::write)) &&
           (place != site_place::unsynced || verb != to_text(disk_verb::sync));
}

namespace {

tl::unexpected<error> complain(const deviation& line, std::string_view message) {
    return fail(error_code::bad_input,
                "deviation '" + to_text(line) + "': " + std::string(message));
}

/// Whether `NODE at VERB ...` is an event that a message can wait for.
bool is_step(std::string_view verb) {
    for (unsigned kind = 0; kind <= UINT8_MAX; ++kind) {
        const event_site site = site_of(static_cast<event_kind>(kind));
        if (site.is_step && site.verb == verb) return true;
    }
    return false;
}

/// All forms, those at messages first.
std::vector<std::pair<fault_kind, const site_form*>> known_sites() {
    std::vector<std::pair<fault_kind, const site_form*>> all;
    for (const bool at_node : {false, true}) {
        for (const fault_kind kind : all_fault_kinds()) {
            for (const site_form& each : row_of(kind).sites) {
                if (each.at_node() == at_node) all.emplace_back(kind, &each);
            }
        }
    }
    return all;
}

bool takes(const site_form& form, const std::vector<std::string>& words) {
    if (words.empty()) return !form.required;
    return !form.keyword.empty() && words[0] == form.keyword;
}

result<void> read_argument(const deviation& line, site_action& action) {
    const std::string& word = line.arguments[1];
    fault_arguments& out = action.arguments;
    if (action.form->argument == fault_word::bit) {
        out.bit = parse_number(word);
        if (!out.bit) return complain(line, "expected a number, found '" + word + "'");
    } else if (action.form->argument == fault_word::time) {
        const auto time = parse_duration(word);
        if (!time) return complain(line, "expected a duration such as 3s, found '" + word + "'");
        if (action.form->at_node() && *time == duration{0})
            return complain(line, "expected a time above 0, or no 'for' for a permanent fault");
        out.time = *time;
    } else {
        const own_word& own = *action.form->own;
        if (!own.fits(word))
            return complain(line,
                            "expected " + std::string(own.expected) + ", found '" + word + "'");
        out.text = word;
    }
    return {};
}

/// `with { n3 n4 }`.
result<site_action> read_group(const deviation& line, site_action action) {
    const std::vector<std::string>& words = line.arguments;
    const bool braced = words.size() >= 4 && words[1] == "{" && words.back() == "}";
    std::vector<node_id>& group = action.arguments.groups.emplace_back();
    for (std::size_t index = 2; braced && index + 1 < words.size(); ++index) {
        if (!is_node(words[index]))
            return complain(line, "expected a node such as n1, found '" + words[index] + "'");
        group.emplace_back(words[index]);
    }
    if (group.empty()) return complain(line, "expected 'with' and nodes such as '{ n3 }'");
    return action;
}

/// `until n1 -> n2 commit #1`, `until n2 at timer retry #1`, `until quiet`.
result<site_action> read_event(const deviation& line, site_action action) {
    const std::vector<std::string>& words = line.arguments;
    const auto word = [&](std::size_t index) {
        return index < words.size() ? std::string_view(words[index]) : std::string_view{};
    };
    std::size_t begin = 1;
    if (word(2) == "at" && word(3) == "receive") begin = 4;  // the same as the message itself
    const bool is_message = word(begin + 1) == "->" && words.size() >= begin + 5;
    const bool is_event = word(2) == "at" && word(3) != "receive" && is_step(word(3));
    const bool is_quiet = word(1) == "quiet" && words.size() == 2;
    const bool has_ordinal = words.back().starts_with('#');
    if (!is_quiet && !((is_message || is_event) && has_ordinal)) {
        return complain(line,
                        "expected '" + std::string(action.form->keyword) +
                            "' and a message such as 'n1 -> n2 commit #1', an event such as 'n2 at "
                            "timer retry #1' or 'n2 at command #2', or 'quiet'");
    }
    const site_label event(joined(std::span(words).subspan(begin), " "));
    action.arguments.text = event.text();
    action.arguments.message = event.id();
    return action;
}

}  // namespace

result<site_action> parse_action(const deviation& words) {
    site_action action;
    std::vector<std::string_view> expected;
    for (const auto& [kind, form] : known_sites()) {
        if (std::find(expected.begin(), expected.end(), form->verb) == expected.end())
            expected.push_back(form->verb);
        if (form->verb != words.action) continue;
        if (action.form == nullptr || takes(*form, words.arguments)) action = {kind, form, {}};
    }
    if (action.form == nullptr) {
        return complain(
            words, "unknown action '" + words.action + "': expected one of " + joined(expected));
    }
    const site_form& form = *action.form;
    if (!is_site_of(form.place, words.site.text())) {
        return complain(
            words,
            form.place >= site_place::disk ? "expected a site such as 'n1 at write db #1'"
            : form.at_node()
                ? "expected a site such as 'n2 at receive n1 -> n2 commit #1' or 'n1 at sync db #1'"
                : "expected a site such as 'n1 -> n2 commit #1'");
    }
    if (words.arguments.empty() && !form.required) return action;
    if (form.keyword.empty()) return complain(words, "expected nothing after the ordinal");
    const bool has_keyword = !words.arguments.empty() && words.arguments[0] == form.keyword;
    if (has_keyword && form.argument == fault_word::event)
        return read_event(words, std::move(action));
    if (has_keyword && form.argument == fault_word::groups)
        return read_group(words, std::move(action));
    if (has_keyword && form.argument == fault_word::rest && words.arguments.size() >= 2) {
        action.arguments.words.assign(words.arguments.begin() + 1, words.arguments.end());
        return action;
    }
    if (!has_keyword || words.arguments.size() != 2) {
        return complain(
            words, "expected '" + std::string(form.keyword) + "' and one word after the ordinal");
    }
    if (auto status = read_argument(words, action); !status) return tl::unexpected(status.error());
    return action;
}

std::vector<std::string> words_of(const site_action& action) {
    const site_form& form = *action.form;
    const std::string keyword(form.keyword);
    switch (form.argument) {
        case fault_word::time:
            if (action.arguments.time == duration{0} && !form.required) return {};
            return {keyword, to_text(action.arguments.time)};
        case fault_word::bit:
            if (!action.arguments.bit) return {};
            return {keyword, std::to_string(*action.arguments.bit)};
        case fault_word::own:
            if (action.arguments.text.empty()) return {};
            return {keyword, action.arguments.text};
        case fault_word::event: {
            std::vector<std::string> words{keyword};
            std::ranges::move(words_in(action.arguments.text), std::back_inserter(words));
            return words;
        }
        case fault_word::groups: {
            std::vector<std::string> words{keyword, "{"};
            for (const node_id each : action.arguments.groups.front()) words.push_back(each.name());
            words.emplace_back("}");
            return words;
        }
        case fault_word::rest: {
            std::vector<std::string> words{keyword};
            words.insert(words.end(), action.arguments.words.begin(), action.arguments.words.end());
            return words;
        }
        default:
            return {};
    }
}

decision action_table::add(const site_action& action, const site_label& site) {
    const site_place place = action.form->place;
    return {place == site_place::arriving   ? arrival_of(site.id())
            : place == site_place::unsynced ? unsynced_of(site.id())
                                            : site.id(),
            add(action)};
}

action_id action_table::add(const site_action& action) {
    const action_id id = action_id_of(action.form->verb, words_of(action));
    names_events_ = names_events_ || action.form->place == site_place::arriving;
    if (find(id) == nullptr) actions_.emplace_back(id, action);
    return id;
}

const site_action* action_table::find(action_id id) const {
    const auto match = std::ranges::find(actions_, id, &std::pair<action_id, site_action>::first);
    return match == actions_.end() ? nullptr : &match->second;
}

std::vector<site_action> actions_of(const site_offer& offer) {
    std::vector<site_action> all;
    for (const auto& [kind, form] : known_sites()) {
        if (!offer.plan.allows(kind)) continue;
        for (fault_arguments& each : form->offered(offer))
            all.push_back({kind, form, std::move(each)});
    }
    return all;
}

// ---- documentation -----------------------------------------------------------------------------

std::vector<fault_line> fault_lines() {
    std::vector<fault_line> all;
    for (const auto& [kind, form] : known_sites()) {
        all.push_back({usage_of(*form), std::string(to_text(kind)), std::string(form->about)});
    }
    for (const known_window& each : known_windows()) {
        const window_form& form = *each.form;
        const bool own_end = !form.ended_by.empty() && form.ended_by != form.name;
        const bool lifts = std::any_of(lifting_forms.begin(), lifting_forms.end(),
                                       [&](const window_form& one) { return &one == &form; });
        const std::string name =
            std::string(form.name) + (own_end ? "|" + std::string(form.ended_by) : std::string());
        all.push_back({(form.ended_by.empty() ? "fault [end] " : "fault ") + name + usage_of(form),
                       std::string(lifts ? "" : to_text(each.kind)), std::string(form.about)});
    }
    const window_form& own = custom_row.windows.front();
    all.push_back(
        {"fault [end] " + std::string(own.name) + usage_of(own), "custom", std::string(own.about)});
    return all;
}

}  // namespace partita
