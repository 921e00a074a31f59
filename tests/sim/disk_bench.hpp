#pragma once

#include <memory>
#include <string>

#include <simulated_storage.hpp>

namespace partita::test {

/// A simulated disk without a world. The test sets the time and the faults.
class disk_bench final : private clock_port {
   public:
    explicit disk_bench(volume_rules rules) : rules_(rules) { mount(); }
    disk_bench(const disk_bench&) = delete;
    disk_bench& operator=(const disk_bench&) = delete;

    simulated_files& files() { return storage_->files(); }
    simulated_volume& volume() { return files().volume(); }
    inode_number submit(const volume_request::any& request) {
        return volume().submit(request).value();
    }
    std::string content_of(inode_number file) {
        const sparse_content& content = volume().state_of(file).content;
        std::string bytes(content.size(), '?');
        content.read(0, bytes);
        return bytes;
    }
    void crash() {
        storage_ = storage_->after_crash();
        mount();
    }

    time_point time{};
    disk_watcher watcher;

   private:
    void mount() { volume().mount(rules_, *this, "/"); }
    [[nodiscard]] time_point now() const override { return time; }
    timer_id start_timer(duration, envelope_ptr) override { return {}; }
    void cancel_timer(timer_id) override {}

    volume_rules rules_;
    std::unique_ptr<simulated_storage> storage_ =
        std::make_unique<simulated_storage>(node_id{}, watcher);
};

}  // namespace partita::test
