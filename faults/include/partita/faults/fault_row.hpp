#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <partita/faults/fault.hpp>
#include <partita/faults/plan.hpp>
#include <partita/runtime/disk_operation.hpp>
#include <partita/runtime/interposition.hpp>
#include <partita/runtime/random_source.hpp>
#include <partita/schedules/chooser.hpp>

/// What a kind of fault is made of. No part has a default: one that is forgotten does not compile.
namespace partita {

class nemesis;
struct read_fault;
class node;

/// A typed rewrite that the application offers as a corruption: by name, for one message type.
struct message_rewrite {
    std::string name;
    std::uint64_t type_hash = 0;
    /// The altered payload; of one that is no such message, the same.
    std::function<payload(std::span<const std::byte>)> apply;
};

/// The words that stand behind a fault's name.
enum class fault_word : std::uint8_t {
    none,
    node,             ///< `NODE`
    peer,             ///< `[PEER]`: only what passes between the two
    time,             ///< `DURATION`
    bit,              ///< `bit N`
    groups,           ///< `{ NODES } { NODES } ...`
    own,              ///< one word with a meaning of its own; see own_word
    event,            ///< what another message waits for, at sites only
    rest,             ///< all that follows
    message = event,  ///< alias
};

/// A word that only one kind of fault knows.
struct own_word {
    std::string_view shown;     ///< `SHIFT`, for usage
    std::string_view expected;  ///< `a shift such as +3s, -2s or x1.01`, for errors
    std::string_view example;   ///< `+3s`
    bool (*fits)(std::string_view);
};

/// The words, read.
struct fault_arguments {
    node_id node;
    std::optional<node_id> peer;
    std::vector<std::vector<node_id>> groups;
    duration time{0};
    std::optional<std::uint64_t> bit;
    std::string text;                ///< own, event
    site_id message;                 ///< of the event
    std::vector<std::string> words;  ///< rest
};

/// A message as it passes a node, or something that is done to a disk, for faults to look at.
struct passing {
    node_id here;
    direction way;
    const envelope& message;  ///< empty: it is about a disk
    site_id site;
    random_source& random;
    const std::vector<message_rewrite>& rewrites;
    std::span<const read_fault> lasting;  ///< the faults that are on
    bool settling = false;                ///< none begins to last any more
    time_point now{};                     ///< known where something may be chosen
    disk_operation* operation = nullptr;  ///< null: it is about a message

    /// Whether it passes the fault's node; with a peer, whether it goes from the one to the other,
    /// whoever relays it. What stands in the way of a link is a partition.
    [[nodiscard]] bool touches(const fault_arguments& words) const {
        if (here != words.node) return false;
        if (!words.peer) return true;
        return is_sent() ? message.source.node == here && message.destination.node == *words.peer
                         : message.destination.node == here && message.source.node == *words.peer;
    }
    [[nodiscard]] bool is_sent() const { return way == direction::send; }
};

/// What a fault that lasts does: to messages while it is on,
struct on_messages {
    disposition (*alter)(const fault_arguments&, const passing&);
};
/// to what is done to the files of its node,
struct on_disk {
    void (*alter)(const fault_arguments&, disk_operation&);
};
/// to whole nodes, when it begins and when it ends,
struct on_nodes {
    void (*begin)(const fault_arguments&, nemesis&);
    void (*end)(const fault_arguments&, nemesis&);
};
/// to what a node has of the world: at the beginning, at each later start of the node while it is
/// on, when another one of that node ended, and (`on` false) at the end.
struct on_ports {
    void (*fit)(const fault_arguments&, node&, bool on);
};
/// What the application does itself.
struct by_application {};

/// A fault between two steps: `fault NAME words...`.
struct window_form {
    std::string_view name;
    /// The name of its end, `restart`; empty: it ends by `fault end NAME ...`; the same name: it
    /// does not last.
    std::string_view ended_by;
    std::array<fault_word, 3> words;
    const own_word* own;
    duration usual_time;  ///< when DURATION is not given
    std::string_view about;
    std::variant<on_messages, on_disk, on_nodes, on_ports, by_application> effect;
    /// Faults that are one step weaker, in a cluster of these nodes.
    std::vector<fault_step> (*weaker)(const fault_arguments&, const std::vector<node_id>& nodes);
};

/// What a search chooses from, besides the plan.
struct site_offer {
    const fault_plan& plan;
    const std::vector<message_rewrite>& rewrites;
    const std::vector<node_id>& nodes;
    const std::vector<fault_step>& custom;  ///< the application's own, without the node struck
};

/// When an answer is asked for.
enum class site_place : std::uint8_t {
    leaving,   ///< at `MESSAGE`, as it leaves its node
    arriving,  ///< at `MESSAGE`, as it would reach its actor
    node,      ///< at `NODE at send|receive MESSAGE` or `NODE at VERB FILE`, just before
    node_end,  ///< there too, at `NODE at sync`, between commands at `NODE at command`, and when
               ///< nothing is left at `NODE at end`
    moment,    ///< there too, at `NODE after EVENT` of any node, and at `NODE at send MESSAGE` of a
               ///< message for it
    disk,      ///< at `NODE at VERB FILE` only, where VERB is one of disk_verbs
    writing,   ///< at `NODE at write FILE` only
    unsynced,  ///< at `NODE at VERB FILE`, when the node crashes and that was not synced
};
/// Whether a label names such a place: `n1 at sync db #3`.
[[nodiscard]] bool is_site_of(site_place, std::string_view label);
/// Whether it is placed after, or waits for, an event of another node.
[[nodiscard]] bool depends_on_other_node(const deviation&);

/// An answer at a site: `VERB SITE [KEYWORD WORD]`.
struct site_form {
    std::string_view verb;
    site_place place;
    std::string_view keyword;
    fault_word argument;
    bool required;  ///< the argument
    const own_word* own;
    std::string_view about;
    /// What a search may choose of it: the arguments, with the sizes of the plan.
    std::vector<fault_arguments> (*offered)(const site_offer&);
    /// Whether it makes sense for this message.
    bool (*fits)(const fault_arguments&, const passing&);
    disposition (*act)(const fault_arguments&, const passing&, nemesis&);
    /// Deviations that are one step weaker. `message`: the label of the site's message.
    std::vector<deviation> (*weaker)(const fault_arguments&, const site_label& site,
                                     const site_label& message);

    /// Not at a message.
    [[nodiscard]] bool at_node() const { return place >= site_place::node; }
};

/// What a random schedule draws a fault from.
struct fault_draw {
    node_id node;        ///< whom it strikes
    std::uint32_t bits;  ///< chance
    const std::vector<node_id>& nodes;
    const fault_plan& plan;
    const std::vector<fault_step>& custom;  ///< drawn of the application's own
};

/// One kind of fault, whole.
struct fault_row {
    std::string_view plural;          ///< `omissions`
    bool usual;                       ///< see usual_fault_kinds
    bool makes_faulty;                ///< its nodes count against the plan's tolerance
    std::string_view scope;           ///< what a search strikes with it, where that is not plain
    std::span<const duration> sizes;  ///< see fault_plan::sizes
    std::span<const window_form> windows;
    std::span<const site_form> sites;
    /// A window of this kind, on that node; none: it has none to draw.
    std::optional<fault_step> (*draw)(const fault_draw&);
};

#define PARTITA_DECLARE_ROW(name) extern const fault_row name##_row;
PARTITA_FAULTS(PARTITA_DECLARE_ROW)
#undef PARTITA_DECLARE_ROW
[[nodiscard]] const fault_row& row_of(fault_kind);
/// What lifts faults of all kinds: `heal`, `resolve_all`, ...
extern const std::span<const window_form> lifting_forms;

// Parts that many rows share.
[[nodiscard]] std::vector<fault_step> nothing_weaker(const fault_arguments&,
                                                     const std::vector<node_id>&);
[[nodiscard]] std::vector<deviation> nothing_weaker(const fault_arguments&, const site_label&,
                                                    const site_label&);
[[nodiscard]] bool fits_every_message(const fault_arguments&, const passing&);
/// Once for each size that the plan gives to that kind.
template <fault_kind kind>
[[nodiscard]] std::vector<fault_arguments> offered_by_size(const site_offer& from) {
    std::vector<fault_arguments> all;
    for (const duration each : from.plan.sizes_of(kind)) all.emplace_back().time = each;
    if (all.empty()) all.emplace_back();
    return all;
}

/// The same for kinds that a search has wait for events unless they have sizes
/// (fault_plan::reverses).
template <fault_kind kind>
[[nodiscard]] std::vector<fault_arguments> offered_by_own_size(const site_offer& from) {
    return from.plan.reverses(kind) ? std::vector<fault_arguments>{} : offered_by_size<kind>(from);
}

/// A fault step with its words looked up.
struct read_fault {
    std::string name;  ///< `crash`, also where it ends
    fault_kind kind = fault_kind::custom;
    const window_form* form = nullptr;
    fault_arguments arguments;
    bool ends = false;
    fault_step words;
    time_point until = time_point::max();  ///< it ends by itself

    template <typename Effect>
    [[nodiscard]] bool acts() const {
        return std::holds_alternative<Effect>(form->effect);
    }
    /// Every node it names.
    [[nodiscard]] std::vector<node_id> nodes() const;
    /// Those that are faulty while it lasts: of a partition, all but its largest group.
    [[nodiscard]] std::vector<node_id> faulty() const;
};
/// An error says what was expected. `custom`: names of the application's own.
[[nodiscard]] result<read_fault> parse_fault(const fault_step&,
                                             const std::vector<std::string>& custom = {});

/// A deviation's action with its argument read.
struct site_action {
    fault_kind kind = fault_kind::omission;
    const site_form* form = nullptr;
    fault_arguments arguments;
};
[[nodiscard]] result<site_action> parse_action(const deviation&);
/// The words behind the site.
[[nodiscard]] std::vector<std::string> words_of(const site_action&);

/// What the decisions of a trial may do, by identity.
class action_table {
   public:
    action_id add(const site_action&);
    /// That action at that site.
    decision add(const site_action&, const site_label&);
    /// Null: there is none such.
    [[nodiscard]] const site_action* find(action_id) const;
    /// Whether any action makes a message wait for events.
    [[nodiscard]] bool names_events() const { return names_events_; }

   private:
    bool names_events_ = false;
    std::vector<std::pair<action_id, site_action>> actions_;  // few
};

/// The actions that a plan allows: first those at messages, then those at nodes.
[[nodiscard]] std::vector<site_action> actions_of(const site_offer&);

/// The nodes that a partition cuts off: all but those of its largest group, the last of equals.
[[nodiscard]] std::vector<node_id> cut_off_by(const std::vector<std::vector<node_id>>& groups);

/// What can be written in a schedule: `omit MESSAGE`, `fault [end] omission NODE [PEER]`.
struct fault_line {
    std::string usage;
    std::string kind;  ///< empty: lifts those of several
    std::string about;
};
[[nodiscard]] std::vector<fault_line> fault_lines();

}  // namespace partita
