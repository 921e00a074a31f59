#pragma once

#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <partita/faults/active_faults.hpp>
#include <partita/faults/fault_offers.hpp>
#include <partita/faults/thread_site.hpp>
#include <partita/runtime/running_node.hpp>

namespace partita {

/// The kinds of site at which the chooser is called. It has no answers for the others.
struct asked_sites {
    bool messages = false;
    bool nodes = false;
    bool arrivals = false;
    bool disks = false;
    bool unsynced = false;
    bool locals = false;  ///< requires `arrivals`
    bool at_rest = false;
    /// Returns the kinds of site at which these decisions apply.
    [[nodiscard]] static asked_sites of(std::span<const decision>, const action_table&);
    void add(site_place);
    void add(const asked_sites& other);
};

/// Turns the events of a trial into sites, calls the chooser at each, and applies its answers.
/// It is a part of a nemesis, which documents the functions of the same name.
class fault_sites final : private event_gate {
   public:
    /// The nemesis has constructed its other parts. All arguments must outlive this.
    fault_sites(nemesis&, const std::vector<message_rewrite>&, const action_table&);

    void ask(chooser& choices) { chooser_ = &choices; }
    [[nodiscard]] asked_sites& asked() { return asked_sites_; }
    /// Whether a chosen action is being applied. The plan has counted it already.
    [[nodiscard]] bool is_acting() const { return is_acting_; }

    void attach(node&);
    void attach_machine(node&);
    [[nodiscard]] disposition hold(const passing&, site_id other);
    /// Releases all messages of hold().
    void release_held();
    void strike(node_id, const site_action&);
    void at_disk(node_id, disk_operation&);
    [[nodiscard]] duration at_thread(const thread_site&, bool is_offered,
                                     loopback_effect* = nullptr);
    void count_stall(const thread_site&, duration);
    [[nodiscard]] bool admits_local(envelope_ptr&);
    [[nodiscard]] bool keeps_backlog(node_id, std::uint64_t crash);
    void at_timer(node_id, const envelope&);
    void at_peer(node_id, node_id peer);
    void before_command(std::uint64_t number);
    void after_command(node_id, std::uint64_t number);
    void after_event();
    /// Visits the final site of each running node, once per trial. Returns true if one crashed.
    [[nodiscard]] bool at_end();
    /// Without a simulator: delivers the messages of the node whose wait has ended.
    void handled(node_id) override;

    using event_counts = std::vector<std::pair<std::uint64_t, std::uint64_t>>;
    [[nodiscard]] event_counts& ordinals() { return ordinals_; }

   private:
    [[nodiscard]] bool admits(envelope_ptr&, std::uint64_t lane) override;
    void before_local(const envelope&) override;
    [[nodiscard]] bool follows_events() const {
        return asked_sites_.nodes || asked_sites_.arrivals;
    }
    /// Assigns the next ordinal for this kind of event.
    [[nodiscard]] event_label numbered(event_label);
    [[nodiscard]] std::uint64_t next_ordinal(const event_label&, std::uint64_t series);
    void happened(const event_label&, event_id cause = {});
    [[nodiscard]] passing context_of(node_id here, direction, const envelope&, site_id);
    [[nodiscard]] disposition at_message(node_id here, direction, const envelope&);
    [[nodiscard]] disposition at_outside_message(node_id here, direction, const envelope&);
    [[nodiscard]] disposition choose_at_outside_packet(node_id here, direction, const envelope&,
                                                       site_place);
    /// Records that a fault has an effect for this much longer.
    void extend_faults(duration);
    [[nodiscard]] std::uint32_t at_choice(node_id, std::string_view name, std::uint32_t count);
    /// Returns 0 unless a deviation selects another.
    [[nodiscard]] std::uint32_t ask_alternative(const site_label&, site_place, std::uint32_t count);
    void choose_at_disk(node_id, disk_operation&);
    void choose_between_sent_to(const envelope&);
    void choose_at_moment(node_id, const site&, const envelope&);
    void choose_at_each_node(const std::string& event, std::uint64_t ordinal);
    void decide(const site&, passing, site_place here, disposition& sum);
    void decide(const site&, const passing&, site_place here);

    nemesis& injector_;
    const nemesis_environment& environment_;
    const active_faults& active_;
    const node_faults& nodes_;
    message_waits& waits_;
    fault_offers& offers_;
    const std::vector<message_rewrite>& rewrites_;
    const action_table& actions_;
    chooser* chooser_ = nullptr;
    asked_sites asked_sites_;
    bool is_acting_ = false;
    bool has_ended_ = false;                            // at_end() has visited its sites
    std::vector<std::pair<node_id, site_id>> awaited_;  // by hold()
    std::optional<event_label> event_;                  // the current event, for after_event()
    std::vector<node_id> sent_to_;                      // destinations during event_
    event_counts ordinals_;                             // sorted
    random_source random_;
};

}  // namespace partita
