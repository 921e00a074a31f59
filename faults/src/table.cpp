// The table of fault kinds, and the parser of fault steps.

#include <algorithm>

#include <partita/faults/fault_row.hpp>
#include <partita/faults/kind.hpp>
#include <partita/schedules/node_names.hpp>
#include <partita/schedules/trial.hpp>
#include <partita/text/assert.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>

#include "actions.hpp"

namespace partita {
namespace {

static_assert(detail::custom_kind == fault_kind::custom);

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

/// A form with the kind it belongs to.
struct step_form {
    fault_kind kind;
    const window_form* form;
};
std::vector<step_form> all_step_forms() {
    std::vector<step_form> all;
    for (const fault_kind kind : all_fault_kinds()) {
        if (kind == fault_kind::custom) continue;
        for (const window_form& each : row_of(kind).windows) all.push_back({kind, &each});
    }
    for (const window_form& each : lifting_forms) all.push_back({fault_kind::partition, &each});
    return all;
}

bool is_client_name(std::string_view word) {
    return word.starts_with('c') && parse_number(word.substr(1));
}

/// Parses the arguments of one fault; `problem_` holds the first error.
class word_reader {
   public:
    word_reader(const step_form& window, std::span<const std::string> words, bool ends)
        : form_(*window.form), rest_(words), ends_(ends) {}

    result<fault_arguments> read(std::string_view name) {
        fault_arguments arguments;
        arguments.time = form_.usual_time;
        for (const fault_word each : form_.words) take(each, arguments);
        if (!rest_.empty()) reject("expected nothing more");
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
                if (!is_peer_next()) return;
                out.peer = node_named(next());
                return skip();
            case fault_word::time:
                return take_time(out.time);
            case fault_word::bit:
                return take_bit(out.bit);
            case fault_word::groups:
                return take_groups(out.groups);
            case fault_word::own:
                // It is optional in an end step, and if its usage is in brackets.
                if (rest_.empty() && (ends_ || form_.own->shown.starts_with('['))) return;
                if (!form_.own->fits(next()))
                    return reject("expected " + std::string(form_.own->expected));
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
    /// Where a duration is possible, a last word such as `5sec` is taken for a mistyped one.
    [[nodiscard]] bool is_peer_next() const {
        if (!is_node_word(next()) || (form_.own != nullptr && form_.own->fits(next())))
            return false;
        const bool is_timed = !ends_ && std::ranges::count(form_.words, fault_word::time) != 0;
        return !(is_timed && rest_.size() == 1 && is_digit(next().front()));
    }
    void skip() { rest_ = rest_.subspan(1); }
    node_id node() {
        if (!is_node_word(next())) {
            reject("expected a node such as n1");
            return {};
        }
        const node_id id = node_named(next());
        skip();
        return id;
    }
    void take_time(duration& out) {
        if (rest_.empty()) return;
        const auto time = parse_duration(next());
        if (!time) return reject("expected a duration such as 500ms");
        out = *time;
        skip();
    }
    void take_bit(std::optional<std::uint64_t>& out) {
        if (next() != "bit") return;
        skip();
        out = parse_number(next());
        if (!out) return reject("expected a number after 'bit'");
        skip();
    }
    void take_groups(std::vector<std::vector<node_id>>& out) {
        while (next() == "{") {
            skip();
            auto& group = out.emplace_back();
            while (!rest_.empty() && next() != "}" && problem_.empty()) group.push_back(node());
            if (next() != "}") reject("expected '}'");
            if (!problem_.empty()) return;
            skip();
        }
        if (out.size() < 2) reject("expected at least two groups such as { n1 } { n2 n3 }");
    }
    void reject(std::string_view message) {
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

bool includes_kind(fault_kind kind, fault_kind other) {
    return kind == other || std::ranges::count(row_of(kind).includes, other) != 0;
}

std::size_t effect_index_of(fault_kind kind) {
    PARTITA_ASSERT(row_of(kind).effect != nullptr);
    // New rows are added at the end, so the enumerators of trial_tally::effect stay valid.
    std::size_t index = trial_tally::event_effect_count;
    for (const fault_row* const each : std::span(rows).first(static_cast<std::size_t>(kind)))
        index += each->effect != nullptr ? 1 : 0;
    return index;
}

const fault_sentence* find_fault_sentence(std::string_view reason) {
    for (const fault_row* const row : rows) {
        const auto match = std::ranges::find(row->sentences, reason, &fault_sentence::reason);
        if (match != row->sentences.end()) return &*match;
    }
    return nullptr;
}

bool in_every_plan(const fault_plan&) { return true; }
bool in_no_plan(const fault_plan&) { return false; }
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
    // Only the faults of programs affect the packets of clients.
    if (arguments.peer && !(row_of(kind).needs_program && is_client_name(arguments.peer->name())))
        all.push_back(*arguments.peer);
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
    const auto read = [&](const step_form& window, bool ends) -> result<read_fault> {
        auto values = word_reader(window, arguments, ends).read(name);
        if (!values) return tl::unexpected(values.error());
        return read_fault{name, window.kind, window.form, std::move(*values), ends, words};
    };
    const bool is_custom = std::ranges::count(custom, name) != 0;
    std::vector<std::string_view> expected;
    for (const step_form& window : all_step_forms()) {
        if (is_custom && row_of(window.kind).needs_program) continue;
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
        expected.push_back(form.name);
        if (ends && std::ranges::count(expected, form.ended_by) == 0)
            expected.push_back(form.ended_by);
    }
    if (is_custom) return read({fault_kind::custom, &custom_row.windows.front()}, has_end);
    expected.insert(expected.end(), custom.begin(), custom.end());
    return fail(error_code::unknown_name,
                "unknown fault '" + name + "': expected one of " + joined(expected), name);
}

// ---- documentation -----------------------------------------------------------------------------

std::vector<fault_line> fault_lines() {
    std::vector<fault_line> all = action_lines();
    for (const step_form& each : all_step_forms()) {
        const window_form& form = *each.form;
        const bool own_end = !form.ended_by.empty() && form.ended_by != form.name;
        const bool lifts = std::any_of(lifting_forms.begin(), lifting_forms.end(),
                                       [&](const window_form& one) { return &one == &form; });
        // The end step takes no duration, so it cannot share the line of a fault that does.
        const bool shares_line = own_end && std::ranges::count(form.words, fault_word::time) == 0;
        const std::string name =
            std::string(form.name) + (shares_line ? "|" + std::string(form.ended_by) : "");
        all.push_back({(form.ended_by.empty() ? "fault [end] " : "fault ") + name + usage_of(form),
                       std::string(lifts ? "" : to_text(each.kind)), std::string(form.about)});
    }
    const window_form& own = custom_row.windows.front();
    all.push_back(
        {"fault [end] " + std::string(own.name) + usage_of(own), "custom", std::string(own.about)});
    return all;
}

}  // namespace partita
