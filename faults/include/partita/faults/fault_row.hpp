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

/// The definition of a fault kind. A row that omits a field does not compile.
namespace partita {

namespace detail {
/// The default of a field that each row must state. The conversion is not constexpr, so a constinit
/// row that uses it is an error with every compiler.
struct unstated_field {
    template <typename Field>
    operator Field() const {  // NOLINT(google-explicit-constructor): initialises any field
        return Field{};
    }
};
inline constexpr unstated_field unstated;
}  // namespace detail

class machine_port;
class nemesis;
struct fault_placement;
struct loopback_effect;
struct read_fault;
struct search_gap;
class node;

/// A typed rewrite that the application offers as a corruption: by name, for one message type.
struct message_rewrite {
    std::string name;
    std::uint64_t type_hash = 0;
    /// Returns the altered payload, or the input if it is not a message of this type.
    std::function<payload(std::span<const std::byte>)> apply;
};

/// The types of argument that follow a fault's name.
enum class fault_word : std::uint8_t {
    none,
    node,             ///< `NODE`
    peer,             ///< `[PEER]`: only messages between the two nodes
    time,             ///< `DURATION`
    bit,              ///< `bit N`
    groups,           ///< `{ NODES } { NODES } ...`
    own,              ///< one kind-specific word; see own_word
    event,            ///< the event that a message waits for; at sites only
    rest,             ///< all remaining words
    message = event,  ///< alias
};

/// An argument specific to one fault kind.
struct own_word {
    std::string_view shown;     ///< `SHIFT`, for usage
    std::string_view expected;  ///< `a shift such as +3s, -2s or x1.01`, for errors
    std::string_view example;   ///< `+3s`
    bool (*fits)(std::string_view);
};

/// The parsed arguments of a fault.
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

/// The context of a fault: a message passing through a node, or a disk operation.
struct passing {
    node_id here;
    direction way;
    const envelope& message;  ///< empty for a disk operation
    site_id site;
    random_source& random;
    const std::vector<message_rewrite>& rewrites;
    std::span<const read_fault> lasting;   ///< the active faults
    bool settling = false;                 ///< if true, no new fault becomes active
    time_point now{};                      ///< set where a fault may be chosen
    disk_operation* operation = nullptr;   ///< null for a message
    machine_port* machine = nullptr;       ///< of `here`, if the faults of programs apply to it
    bool is_outside = false;               ///< the message is from or to a node outside the cluster
    duration* stall = nullptr;             ///< null unless it is the site of a thread
    bool is_offered = true;                ///< if false, only a schedule can place a fault here
    loopback_effect* loopback = nullptr;   ///< null unless it is a site on the loopback interface
    std::uint32_t alternatives = 0;        ///< of a site that asks for one of several
    std::uint32_t* alternative = nullptr;  ///< receives it; null at other sites

    /// Whether the message is at the fault's node and, if the fault names a peer, has these two as
    /// its endpoints, regardless of relays. To block a link, use a partition.
    [[nodiscard]] bool touches(const fault_arguments& words) const {
        if (here != words.node) return false;
        if (!words.peer) return true;
        return is_sent() ? message.source.node == here && message.destination.node == *words.peer
                         : message.destination.node == here && message.source.node == *words.peer;
    }
    [[nodiscard]] bool is_sent() const { return way == direction::send; }
};

/// An effect on messages while the fault is active.
struct on_messages {
    disposition (*alter)(const fault_arguments&, const passing&);
};
/// An effect on the disk operations of the fault's node.
struct on_disk {
    void (*alter)(const fault_arguments&, disk_operation&);
};
/// An effect on whole nodes when the fault begins and ends.
struct on_nodes {
    void (*begin)(const fault_arguments&, nemesis&);
    void (*end)(const fault_arguments&, nemesis&);
};
/// An effect on a node's ports. Applied when the fault begins, when the node restarts while it is
/// active, when another such fault of the node ends, and at the end (`enabled` false).
struct on_ports {
    void (*fit)(const fault_arguments&, node&, bool enabled);
};
/// An effect implemented by the application.
struct by_application {};

/// A fault between two steps: `fault NAME words...`.
struct window_form {
    std::string_view name;
    /// The step that ends it, such as `restart`. Empty: it ends by `fault end NAME ...`. Equal to
    /// `name`: the fault is instantaneous.
    std::string_view ended_by;
    std::array<fault_word, 3> words;
    const own_word* own;
    duration usual_time;  ///< when DURATION is not given
    std::string_view about;
    std::variant<on_messages, on_disk, on_nodes, on_ports, by_application> effect;
    /// Faults that are one step weaker, in a cluster of these nodes.
    std::vector<fault_step> (*weaker)(const fault_arguments&, const std::vector<node_id>& nodes);
};

/// The inputs that determine which actions a search may choose.
struct site_offer {
    const fault_plan& plan;
    const std::vector<message_rewrite>& rewrites;
    const std::vector<node_id>& nodes;
    const std::vector<fault_step>& custom;  ///< application-defined, without the target node
    std::uint32_t alternatives_max = 2;     ///< of the choices of the application
};

/// The sites at which a schedule may place an action. A search offers it at all of them, except
/// for fault_row::gaps.
enum class site_place : std::uint8_t {
    leaving,          ///< at `MESSAGE`, as it leaves its node
    arriving,         ///< at `MESSAGE`, as it would reach its actor
    local,            ///< at `NODE at timer|local TYPE`, as it would reach its actor
    node,             ///< before a message, timer or file operation; `NODE after EVENT` of any node
    node_end,         ///< as `node`, plus `NODE at sync|command|end` (end: when quiescent)
    moment,           ///< as `node_end`, for an action that takes no time; as a site: `after`
    disk,             ///< at `NODE at VERB FILE` only, where VERB is one of disk_verbs
    writing,          ///< at `NODE at write FILE` only
    unsynced,         ///< at `NODE at VERB FILE`, when the node crashes before it is synced
    at_rest,          ///< at `NODE at rest FILE`, for each file that survives a crash of the node
    choice,           ///< at `NODE at choice NAME`; see context::choose()
    backlog,          ///< at `NODE at backlog`, when a crash is about to lose its first message
    packet,           ///< at `NODE at send|receive MESSAGE` only
    received_packet,  ///< at `NODE at receive MESSAGE` only; NODE may be outside the cluster
    thread,           ///< at `NODE [thread N] at PLACE`; NODE may be outside the cluster
    loopback,         ///< the same, where PLACE is `loopback REQUEST`
};
/// Whether `label`, such as `n1 at sync db #3`, names a site of this kind.
[[nodiscard]] bool is_site_of(site_place, std::string_view label);
[[nodiscard]] bool is_site_of(site_place, const site_parts&);
/// Whether it is placed after, or waits for, an event of another node.
[[nodiscard]] bool depends_on_other_node(const deviation&);

/// An answer at a site: `VERB SITE [KEYWORD WORD]`.
struct site_form {
    std::string_view verb;
    site_place place;
    std::string_view keyword;
    fault_word argument;
    bool required;  ///< whether the argument is mandatory
    const own_word* own;
    std::string_view about;
    /// Returns the arguments that a search may choose, given the sizes of the plan.
    std::vector<fault_arguments> (*offered)(const site_offer&);
    /// Whether the action applies to this message.
    bool (*fits)(const fault_arguments&, const passing&);
    disposition (*act)(const fault_arguments&, const passing&, nemesis&);
    /// Deviations that are one step weaker. `message`: the label of the site's message.
    std::vector<deviation> (*weaker)(const fault_arguments&, const site_label& site,
                                     const site_label& message);

    /// Whether the site belongs to a node rather than a message.
    [[nodiscard]] bool at_node() const { return place >= site_place::node; }
    /// Whether the action makes a message or a local event wait for events.
    [[nodiscard]] bool waits() const {
        return place == site_place::arriving || place == site_place::local;
    }
    /// Whether its deviations may have a time_window.
    [[nodiscard]] bool takes_window() const { return !waits() && place < site_place::thread; }
};

/// The inputs for drawing a random fault.
struct fault_draw {
    node_id node;        ///< the target
    std::uint32_t bits;  ///< random bits
    const std::vector<node_id>& nodes;
    const fault_plan& plan;
    const std::vector<fault_step>& custom;  ///< drawn from the application's faults
};

/// What a fault does to the code that its node runs.
enum class node_impact : std::uint8_t {
    none,
    halts,  ///< the code continues when the fault ends
    ends,   ///< the node or its program loses its memory, and `restart` starts it again
};

/// The kind that a shrink of programs tries in place of a fault. A system that should survive the
/// fault should also survive this one. It must not lead back, or a shrink would not end.
struct milder_fault {
    fault_kind kind = detail::unstated;
    /// The line of the milder kind at the same site.
    deviation (*at_site)(const deviation&) = detail::unstated;
    /// Whether only the harsher fault prevents the send or the disk operation at its site.
    bool lets_event_complete = detail::unstated;
};

/// How reports count a fault that has no trace event of its own; see program_faults::count().
struct fault_effect {
    std::string_view key = detail::unstated;  ///< in JSON
    std::string_view singular = detail::unstated;
    std::string_view plural = detail::unstated;
};

/// How an explanation describes such a fault: the name of the node goes between the two parts.
struct fault_sentence {
    std::string_view reason;  ///< of the trace event: the name of a step, or a verb
    std::string_view before_node;
    std::string_view after_node;
};

/// When searches of programs use a kind of fault.
enum class program_use : std::uint8_t {
    never,       ///< it cannot act on programs
    on_request,  ///< if the user names it
    usual,       ///< a random search also draws it by default
    basic,       ///< an exhaustive search also tries one by default
};

/// What a system of programs must have for a kind of fault to apply.
enum class program_need : std::uint8_t {
    nothing,
    containers,  ///< see application::containers
    services,    ///< at least two servers, which may call each other
    tests,       ///< those, and tests as its workload
};

/// The role of a kind of fault in searches of programs.
struct program_role {
    program_use use = detail::unstated;
    /// Whether it affects single packets. TCP undoes that, or turns it into a short delay.
    bool is_hidden_by_tcp = detail::unstated;
    /// See placement.hpp. Null: no shape places it at the moments of a trial.
    const fault_placement* placement = detail::unstated;
    /// Whether the shape `other kinds` draws it from its forms, because no other shape draws all
    /// that the plan allows.
    bool (*has_other_forms)(const fault_plan&) = detail::unstated;
    /// Set if it acts within a machine as that kind does on a whole one. Most systems have no place
    /// for it, which a search does not mention. For a single program, `--kinds` selects both.
    std::optional<fault_kind> within_machine{};
    program_need need = program_need::nothing;
};

/// The complete definition of one fault kind.
struct fault_row {
    std::string_view plural = detail::unstated;  ///< `omissions`
    bool usual = detail::unstated;               ///< see usual_fault_kinds
    bool makes_faulty = detail::unstated;        ///< its nodes count against the plan's tolerance
    bool needs_program = detail::unstated;       ///< it affects only nodes that have a machine_port
    std::string_view scope = detail::unstated;   ///< what a search applies it to, if not obvious
    std::span<const duration> sizes = detail::unstated;  ///< see fault_plan::sizes
    std::span<const window_form> windows = detail::unstated;
    std::span<const site_form> sites = detail::unstated;
    /// What an exhaustive search with this plan leaves out, apart from other sizes; see gaps.hpp.
    std::vector<search_gap> (*gaps)(const fault_plan&) = detail::unstated;
    /// Draws a fault step for the target node, or nullopt if this kind has none.
    std::optional<fault_step> (*draw)(const fault_draw&) = detail::unstated;

    node_impact impact = detail::unstated;
    /// Whether its steps lose messages, so that a shrink can try the loss of one in their place.
    bool loses_messages = detail::unstated;
    bool may_be_permanent = detail::unstated;  ///< whether a plan may give it the size 0
    /// Whether an exhaustive search bounds it by default, because each such fault can cause new
    /// sites for it, or its subsets are too many.
    bool needs_bound = detail::unstated;
    const milder_fault* milder = detail::unstated;  ///< may be null
    /// The kinds whose effects on a program it has too. A bug that needs one explains its failure.
    std::span<const fault_kind> includes = detail::unstated;
    const fault_effect* effect = detail::unstated;  ///< null: the events that it causes are counted
    std::span<const fault_sentence> sentences = detail::unstated;
    program_role in_programs = detail::unstated;
};

[[nodiscard]] const fault_row& row_of(fault_kind);
/// Whether `kind` is `other`, or its row includes that.
[[nodiscard]] bool includes_kind(fault_kind kind, fault_kind other);
/// The index of the kind's count for effect_in(). Requires: its row has an effect.
[[nodiscard]] std::size_t effect_index_of(fault_kind);
/// Null if no row has a sentence for that trace_event::reason.
[[nodiscard]] const fault_sentence* find_fault_sentence(std::string_view reason);
/// Steps that end several faults: `heal`, `resolve_all`, ...
extern const std::span<const window_form> lifting_forms;

// Parts that many rows share.
[[nodiscard]] std::vector<fault_step> nothing_weaker(const fault_arguments&,
                                                     const std::vector<node_id>&);
[[nodiscard]] std::vector<deviation> nothing_weaker(const fault_arguments&, const site_label&,
                                                    const site_label&);
[[nodiscard]] std::vector<search_gap> no_gaps(const fault_plan&);
[[nodiscard]] bool in_every_plan(const fault_plan&);
[[nodiscard]] bool in_no_plan(const fault_plan&);
[[nodiscard]] bool fits_every_message(const fault_arguments&, const passing&);
/// Returns one set of arguments for each size of `kind` in the plan.
template <fault_kind kind>
[[nodiscard]] std::vector<fault_arguments> offered_by_size(const site_offer& offer) {
    std::vector<fault_arguments> all;
    for (const duration each : offer.plan.sizes_of(kind)) all.emplace_back().time = each;
    if (all.empty()) all.emplace_back();
    return all;
}

/// Like offered_by_size(), but empty if the search uses waits for events instead
/// (fault_plan::reverses).
template <fault_kind kind>
[[nodiscard]] std::vector<fault_arguments> offered_by_own_size(const site_offer& offer) {
    return offer.plan.reverses(kind) ? std::vector<fault_arguments>{}
                                     : offered_by_size<kind>(offer);
}

namespace detail {
/// fault_kind::custom, for a header that does not have the list.
inline constexpr fault_kind custom_kind{9};
}  // namespace detail

/// A parsed fault step.
struct read_fault {
    std::string name;  ///< the step's name, without a leading `end`
    fault_kind kind = detail::custom_kind;
    const window_form* form = nullptr;
    fault_arguments arguments;
    bool ends = false;
    fault_step words;
    time_point until = time_point::max();  ///< when it expires

    template <typename Effect>
    [[nodiscard]] bool acts() const {
        return std::holds_alternative<Effect>(form->effect);
    }
    /// The fault that ends this one.
    [[nodiscard]] read_fault ending() const;
    /// Every node it names.
    [[nodiscard]] std::vector<node_id> nodes() const;
    /// The nodes that it makes faulty: for a partition, all outside the largest group.
    [[nodiscard]] std::vector<node_id> faulty() const;
};
/// Errors state what was expected. `custom` lists application-defined fault names, which
/// hide those of the faults of programs.
[[nodiscard]] result<read_fault> parse_fault(const fault_step&,
                                             const std::vector<std::string>& custom = {});

/// A deviation's action with its parsed argument.
struct site_action {
    fault_kind kind{};
    const site_form* form = nullptr;
    fault_arguments arguments;
};
[[nodiscard]] result<site_action> parse_action(const deviation&);
/// False for a line that does not parse.
[[nodiscard]] bool is_action_of(fault_kind, const deviation&);
/// Returns the words that follow the site in the text form.
[[nodiscard]] std::vector<std::string> words_of(const site_action&);

/// The actions available to the decisions of a trial, by id.
class action_table {
   public:
    action_id add(const site_action&);
    /// Adds the action and returns the decision that takes it at the site.
    decision add(const site_action&, const site_label&);
    /// Returns null if the id is unknown.
    [[nodiscard]] const site_action* find(action_id) const;
    /// An action on the loopback interface can share its id with one at packets.
    [[nodiscard]] const site_action* find(action_id, site_place here) const;
    /// Whether any action makes a message wait for events.
    [[nodiscard]] bool names_events() const { return names_events_; }

    /// Whether any waits at site_place::local. It can share its id with the wait of a message.
    [[nodiscard]] bool has_local_waits() const { return has_local_waits_; }

   private:
    bool names_events_ = false;
    bool has_local_waits_ = false;
    std::vector<std::pair<action_id, site_action>> actions_;  // few
};

/// The actions that a plan allows: first those at messages, then those at nodes.
[[nodiscard]] std::vector<site_action> actions_of(const site_offer&);

/// Returns the nodes outside the largest group. In a tie, the last group counts as the largest.
[[nodiscard]] std::vector<node_id> cut_off_by(const std::vector<std::vector<node_id>>& groups);

/// One form of schedule syntax: `omit MESSAGE`, `fault [end] omission NODE [PEER]`.
struct fault_line {
    std::string usage;
    std::string kind;  ///< empty if it ends faults of several kinds
    std::string about;
};
[[nodiscard]] std::vector<fault_line> fault_lines();

}  // namespace partita
