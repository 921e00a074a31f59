#pragma once

#include <memory>
#include <string>

#include <partita/runtime/trial_sharing.hpp>

namespace partita::detail {

/// Marks the part of a trial that later trials will probably repeat, so that its machines keep
/// their state at once. The other functions have no effect without begin().
class shared_beginning {
   public:
    /// The cache is null if it has failed.
    void begin(trial_cache* cache, sharing_phase phase) {
        if (cache != nullptr) {
            sharing_ = sharing_in(*cache);
            sharing_->phase = phase;
        } else if (phase == sharing_phase::setup) {
            unshared_ = "a copy of a machine was lost, or did not repeat its earlier run";
        }
    }

    /// Call at the end of the set-up.
    void end_setup() {
        if (!sharing_ || sharing_->phase != sharing_phase::setup) return;
        if (sharing_->keep_setup) unshared_ = sharing_->keep_setup();
        sharing_->phase = sharing_phase::other;
    }

    /// Call at each fault step.
    void disturb() {
        if (sharing_) sharing_->phase = sharing_phase::other;
    }

    /// Whether a fork of this process could continue the trial.
    [[nodiscard]] bool can_be_forked() const {
        return sharing_ && sharing_->has_processes && !sharing_->has_processes();
    }

    /// Requires: can_be_forked() has been true.
    void end_machines() const { sharing_->end_machines(); }

    /// For trial_tally::unshared.
    [[nodiscard]] const std::string& unshared() const { return unshared_; }

   private:
    std::shared_ptr<trial_sharing> sharing_;
    std::string unshared_;
};

}  // namespace partita::detail
