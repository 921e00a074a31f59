#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "disk/simulated_volume.hpp"

namespace partita {

/// The files of a simulated node as actors use them: one directory of its volume. The files of
/// programs also appear here under their labels, but cannot be renamed or removed.
class simulated_files final : public file_port {
   public:
    /// The watcher must outlive this.
    simulated_files(node_id node, const disk_watcher& watcher) : volume_(node, watcher) {}

    disk_result<std::unique_ptr<disk_file>> open(std::string_view name, bool create) override;
    disk_result<void> rename(std::string_view from, std::string_view to) override;
    disk_result<void> remove(std::string_view name) override;
    [[nodiscard]] std::vector<std::string> names() const override;
    disk_result<void> sync_names() override;

    [[nodiscard]] simulated_volume& volume() { return volume_; }

   private:
    simulated_volume volume_;
};

}  // namespace partita
