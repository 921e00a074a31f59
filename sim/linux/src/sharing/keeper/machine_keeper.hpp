#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include <partita/text/result.hpp>

#include "keeper_requests.hpp"
#include "machine/descriptor_passing.hpp"

namespace partita::detail {

/// A process that holds the snapshots and the recorded exchanges of machines, for the process that
/// has started it and for all later forks of that one. A world that one of them has booted is then
/// booted for all. If the keeper is lost, all lookups find nothing and no machine starts.
class machine_keeper {
   public:
    /// Returns the keeper that this process has or has inherited. Otherwise starts one for `jobs`
    /// processes, which ends with the last result. Null if the system refuses that.
    [[nodiscard]] static std::shared_ptr<machine_keeper> join(std::size_t jobs = 1);
    machine_keeper(const machine_keeper&) = delete;
    machine_keeper& operator=(const machine_keeper&) = delete;
    ~machine_keeper();

    [[nodiscard]] const shelf_limits& limits() const { return limits_; }

    // ---- machines; each is a real process group, and ends with the process that has asked ----

    /// As spawn_guest().
    [[nodiscard]] result<int> start(int guest_socket) const;
    /// Makes the processes of a fork one group, with the number of the first.
    void adopt(std::span<const int> processes) const;
    void end(int group) const;

    // ---- the shelf ----

    struct item {
        int descriptor = -1;  ///< of a file, or the socket of a snapshot
        int group = 0;        ///< of a snapshot, which then belongs to the keeper
        std::uint64_t bytes = 0;
        std::span<const protocol::frozen_file> files{};
        std::string note{};  ///< small; get() returns it
    };
    struct borrowed_item {
        owned_descriptor descriptor;
        int group = 0;
        std::string note;
    };

    /// Of two items with one key, the keeper discards the second.
    void put(shelf_key, const item&, bool is_of_setup) const;
    [[nodiscard]] std::optional<borrowed_item> get(shelf_key) const;
    [[nodiscard]] bool has(shelf_key key) const { return index_->contains(key); }
    void touch(shelf_key) const;
    /// Marks all items of one set-up. A new one may displace others.
    void touch_setup(std::span<const shelf_key>, bool is_new) const;
    [[nodiscard]] std::uint64_t discarded_file_bytes() const {
        return index_->discarded_file_bytes;
    }

   private:
    machine_keeper() = default;

    bool send(keeper_request, std::string_view data = {}, std::span<const int> passed = {}) const;
    /// `passed` is -1 for none. The reply is empty if there is none.
    [[nodiscard]] passed_message ask(const keeper_request&, int passed) const;

    shelf_limits limits_;
    shelf_index* index_ = nullptr;  // mapped
    owned_descriptor socket_;
    int process_ = 0;
    int parent_ = 0;
};

}  // namespace partita::detail
