#pragma once

#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <partita/runtime/ports.hpp>

#include "simulated_files.hpp"

namespace partita {

/// A node's disk. Synced data survives a crash; unsynced data does not.
class simulated_storage final : public storage_port {
   public:
    /// The watcher must outlive this.
    simulated_storage(node_id node, const disk_watcher& watcher)
        : node_(node), watcher_(&watcher) {}

    void put(std::string_view key, std::string_view value) override {
        change(key, std::string(value));
    }
    void erase(std::string_view key) override { change(key, std::nullopt); }
    void sync() override;
    [[nodiscard]] std::optional<std::string> value_of(std::string_view key) const override {
        finish_due();
        const auto entry = written_.find(key);
        if (entry == written_.end()) return std::nullopt;
        return entry->second;
    }
    [[nodiscard]] std::vector<std::string> keys() const override {
        finish_due();
        std::vector<std::string> all;
        for (const auto& [key, value] : written_) all.push_back(key);
        return all;
    }
    simulated_files& files() override {
        static const disk_watcher no_watcher;  // for a handler that continues after the crash
        if (files_.empty())
            files_.emplace_back(node_, watcher_ == nullptr ? no_watcher : *watcher_);
        return files_.front();
    }
    volume_port* volume() override { return &files().volume(); }
    void write(const storage_batch&, envelope_ptr receipt, clock_port&) override;
    /// Keeps the receipt's batch, and so all later ones, in progress until finish().
    void postpone(const envelope& receipt);
    /// Makes the receipt's batch durable, unless the node crashes at this site.
    void finish(const envelope& receipt);

    /// Returns the disk for the next incarnation, and detaches this one.
    [[nodiscard]] std::unique_ptr<simulated_storage> after_crash();

   private:
    using entries = std::map<std::string, std::string, std::less<>>;
    struct pending_batch {
        time_point due;
        std::uint64_t ordinal = 0;
        std::uint64_t correlation = 0;  // of its receipt
        storage_batch changes;
        bool is_postponed = false;
    };

    /// Completes overdue batches, whose receipts a pause has held. finish() handles the rest.
    void finish_due() const {
        while (!pending_.empty() && !pending_.front().is_postponed &&
               pending_.front().due < clock_->now())
            finish_first();
    }
    void finish_first() const;
    void change(std::string_view key, std::optional<std::string> value);
    /// Sets or erases the key in written_, and returns its previous value.
    std::optional<std::string> exchange(const std::string& key,
                                        std::optional<std::string> value) const;
    void notify_watcher(disk_operation& operation) const {
        if (watcher_ != nullptr && *watcher_) (*watcher_)(node_, operation);
    }

    // Mutable because reads apply overdue batches lazily.
    mutable entries written_;
    // The durable values of the keys that have changed since the last sync.
    mutable std::map<std::string, std::optional<std::string>> replaced_;
    mutable std::list<pending_batch> pending_;
    bool dirty_ = false;
    node_id node_;
    const disk_watcher* watcher_;  // null after a crash
    // One element, created on first use. An optional would take its memory on every node, and a
    // pointer would not copy it.
    std::vector<simulated_files> files_;
    const clock_port* clock_ = nullptr;  // from the first batch on
    std::uint64_t batch_count_ = 0;
    std::uint64_t sync_count_ = 0;
};

}  // namespace partita
