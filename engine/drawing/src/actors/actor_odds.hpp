#pragma once

#include <cstdint>

#include <partita/runtime/random_source.hpp>

namespace partita::detail {

/// The odds of the shapes of actors, by the names in actor_shapes.cpp. Measure a change with
/// `tools/bench bugs --public --actors`.
struct actor_odds_table {
    struct ratio {
        std::uint32_t parts;
        std::uint32_t whole;

        [[nodiscard]] bool draw(random_source& random) const { return random.chance(parts, whole); }
    };
    /// The share of a shape among those that apply.
    struct weights {
        std::uint32_t usual;
        /// If even an undisturbed command waits for a timeout, as in an election.
        std::uint32_t with_timeouts;
    };

    /// The choices that all shapes share.
    struct {
        ratio partitions_only{1, 4};
        ratio lasting_kinds_only{3, 4};
        ratio late_faults{1, 4};
        ratio two_commands{1, 4};
        ratio some_commands{2, 3};
        ratio command_left_out{1, 2};
        ratio undeclared_overlap{1, 4};
        ratio some_kinds{2, 3};
        ratio kind_in_use{1, 3};
        ratio focus_on_object{3, 4};
        ratio background_command{1, 2};
        ratio new_time_scale{1, 8};
        ratio fixed_time_scale{1, 2};
        ratio another_seed{1, 2};
        ratio jitter{3, 4};
        ratio held_until_quiet{1, 8};
    } every_draw;

    /// A part of a story or of a variation.
    struct {
        ratio wait_after_command{1, 4};
        ratio fault_at_command{2, 3};
        ratio wait_in_fault{1, 3};
        ratio query_after_fault{1, 2};
        std::uint32_t faces = 10;  ///< of a die_roll; the remaining ones: a query of several nodes
        std::uint32_t command_faces = 4;
        std::uint32_t wait_faces = 1;
        std::uint32_t fault_faces = 3;
    } scene;

    struct {
        weights weight{.usual = 12, .with_timeouts = 3};
        ratio third_client{1, 3};
        ratio concurrent{1, 4};
        ratio observed{1, 3};
        ratio another_world{1, 2};
        ratio usual_workload{1, 4};
        ratio wait_after_command{1, 4};
        ratio very_long_wait{1, 4};
        ratio tenth_of_wait{1, 2};
    } no_faults;

    struct {
        weights weight{.usual = 5, .with_timeouts = 8};
        ratio final_scene{1, 2};
        std::uint32_t faces = 8;  ///< of a die_roll; the remaining ones: the end of a fault
        std::uint32_t scene_faces = 6;
        std::uint32_t fault_faces = 1;
    } story;

    struct {
        weights weight{.usual = 15, .with_timeouts = 25};
        ratio first_wait{1, 4};
        ratio idle_node{1, 2};
        ratio fault{3, 4};
        ratio instant_crash{2, 3};
        ratio final_query{1, 2};
    } acts;

    struct {
        weights weight{.usual = 14, .with_timeouts = 22};
        ratio clock_change{1, 2};
    } rotation;

    struct {
        weights weight{.usual = 0, .with_timeouts = 80};
        ratio command_at_majority{1, 2};
    } split;

    struct {
        weights weight{.usual = 10, .with_timeouts = 3};
        ratio earlier_command{1, 4};
        ratio coordinator_alone{1, 2};
        ratio faulty_replies{2, 3};
        ratio query_at_victim{2, 3};
        ratio another_absentee{1, 3};
        ratio cut_during_query{3, 4};
    } quorums;

    struct {
        weights weight{.usual = 18, .with_timeouts = 3};
        ratio command_in_fault{1, 2};
        ratio partition{3, 4};
        ratio final_pause{1, 2};
    } one_object;

    struct {
        weights weight{.usual = 10, .with_timeouts = 40};
        ratio first_command{1, 2};
        ratio new_series{1, 16};
        ratio one_command{2, 3};
        ratio slow_egress{1, 2};
        ratio only_wait{1, 6};
        ratio slowness{1, 4};
        ratio slow_leader{1, 2};
        ratio first_wait{1, 8};
        ratio faulty_leader{3, 4};
        ratio partition{7, 8};
        ratio mute{1, 4};
        ratio mute_after_slowness{3, 4};
        ratio everywhere{1, 8};  ///< the commands go to any node
        ratio everywhere_if_mute{6, 8};
    } at_the_leader;

    struct {
        weights weight{.usual = 21, .with_timeouts = 33};
        ratio novel_origin{1, 2};
        ratio final_query{1, 2};
        ratio act_at_end{1, 2};
        ratio moved_not_removed{1, 2};
        std::uint32_t faces =
            12;  ///< of a die_roll; the remaining ones: a step moves or is removed
        std::uint32_t scene_faces = 3;
        std::uint32_t lasting_fault_faces = 1;
        std::uint32_t deviation_faces = 2;
        std::uint32_t wait_faces = 1;
        std::uint32_t removed_deviation_faces = 2;
    } variation;

    struct {
        weights weight{.usual = 24, .with_timeouts = 7};
        ratio novel_origin{1, 4};
        ratio any_kind{1, 4};
    } between_events;

    struct {
        weights weight{.usual = 7, .with_timeouts = 2};
        ratio one_arrives{1, 3};
    } half_done;

    struct {
        weights weight{.usual = 12, .with_timeouts = 3};
        ratio at_peer{1, 2};
        ratio second_crash{2, 3};
        ratio final_command{1, 4};
    } after_a_crash;

    struct {
        weights weight{.usual = 7, .with_timeouts = 2};
        ratio late_not_lost{1, 2};
        ratio faulty_broadcast{10, 12};
        ratio faulty_message{1, 12};
    } broadcasts;

    struct {
        weights weight{.usual = 5, .with_timeouts = 3};
        std::uint64_t draws_before = 2'048;
    } local_wait;

    struct {
        weights weight{.usual = 100, .with_timeouts = 100};
        ratio undisturbed_origin{1, 2};
        ratio faulty_broadcasts{1, 4};
        ratio another_world{1, 4};
        ratio at_site{2, 3};
        ratio wait{1, 2};
    } around_the_schedule;

    struct {
        weights weight{.usual = 70, .with_timeouts = 30};
        /// While a point has not had a turn.
        weights first_weight{.usual = 600, .with_timeouts = 600};
        /// The other shapes first supply workloads, and trials with a recovery.
        std::uint64_t trials_before = 2'048;
        ratio repeat_of_crash{1, 2};  ///< only crashes lead to further recoveries
        ratio final_command{1, 4};
        /// A trial without new behaviour is searched for sites, which costs a part of its own time.
        ratio examined{1, 8};
    } fault_point;
};

inline constexpr actor_odds_table actor_odds{};

/// One choice among alternatives, each of which has some faces of a die.
class die_roll {
   public:
    die_roll(random_source& random, std::uint32_t faces) : face_(random.below(faces)) {}

    /// Whether the die shows one of the next `faces`, or one of those of an earlier call.
    [[nodiscard]] bool is_within(std::uint32_t faces) {
        covered_ += faces;
        return face_ < covered_;
    }

   private:
    std::uint64_t face_;
    std::uint64_t covered_ = 0;
};

}  // namespace partita::detail
