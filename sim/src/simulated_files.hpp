#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <partita/runtime/disk_operation.hpp>

namespace partita {

/// The files of a simulated node: the visible state, the durable state, and the ordered changes
/// between them.
class simulated_files final : public file_port {
   public:
    /// The watcher must outlive this.
    simulated_files(node_id node, const disk_watcher& watcher) : node_(node), watcher_(&watcher) {}

    disk_result<std::unique_ptr<disk_file>> open(std::string_view name, bool create) override;
    disk_result<void> rename(std::string_view from, std::string_view to) override;
    disk_result<void> remove(std::string_view name) override;
    [[nodiscard]] std::vector<std::string> names() const override;
    disk_result<void> sync_names() override;

    /// Simulates a crash: discards unsynced changes, except those that the watcher keeps.
    void lose_unsynced();
    /// Stops notifying the watcher.
    void abandon() { watcher_ = nullptr; }

   private:
    class open_file;
    using file_number = std::uint64_t;
    struct change {
        disk_verb verb = disk_verb::write;
        std::string name;  ///< the file's name when it was opened
        file_number file = 0;
        std::uint64_t offset = 0;  ///< resize: the new size
        std::string bytes;         ///< rename: the new name
        std::uint64_t ordinal = 0;
        std::uint64_t number = 0;  ///< position among all changes of the disk
    };
    struct contents {
        std::map<file_number, std::string> files;
        std::map<std::string, file_number, std::less<>> names;
        void apply(const change&);
        void write(file_number, std::uint64_t offset, std::string_view);
    };

    /// Makes a change visible but not durable, unless the watcher injects a fault.
    [[nodiscard]] disk_result<void> submit(change&&);
    [[nodiscard]] disk_result<void> sync(const std::string& name, std::optional<file_number>);
    [[nodiscard]] disk_operation operation_of(const change&) const;
    void notify_watcher(disk_operation&) const;
    /// Loses an unsynced change, except the sectors that the watcher keeps.
    void discard(const change&);
    /// Removes and returns the unsynced changes of a file, or of the directory, up to `last`.
    [[nodiscard]] std::vector<change> take_unsynced(std::optional<file_number>, std::uint64_t last);

    node_id node_;
    const disk_watcher* watcher_;
    contents visible_;
    contents durable_;
    std::vector<change> unsynced_;
    file_number file_count_ = 0;
    std::uint64_t change_count_ = 0;
    std::map<std::pair<disk_verb, std::string>, std::uint64_t> ordinals_;
};

}  // namespace partita
