#include <engine/explaining/storage_log.hpp>

#include <map>

#include <engine/explaining/timeline.hpp>
#include <partita/runtime/detail/node_storage.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/masks.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/host_names.hpp>
#include <partita/workers/worker.hpp>

namespace partita::engine {
namespace {

class storage_recorder final : public observer {
   public:
    void begin_incarnation(node& here) {
        disks_[here.id()].storage = &detail::storage_of(here);
        compare(here.id(), true);
    }

    /// A handler may write after its last event, so the previous node is compared too.
    event_id record(const trace_event& event) override {
        if (previous_ != event.node) compare(previous_, false);
        ++events_;
        previous_ = event.node;
        compare(event.node, false);
        if (event.kind == event_kind::restart) disks_[event.node].restart = events_;
        if (event.kind == event_kind::crash) disks_[event.node].storage = nullptr;
        return event_id{events_};
    }

    [[nodiscard]] bool is_complete() const {
        constexpr std::size_t changes_max = 2'000;
        constexpr std::size_t bytes_read_max = 256 << 20;
        return changes.size() <= changes_max && bytes_read_ <= bytes_read_max;
    }

    storage_log changes;

   private:
    using contents = std::map<std::string, std::string>;
    struct disk {
        storage_port* storage = nullptr;  ///< null while the node is down
        contents values;
        std::size_t restart = 0;  ///< the latest event of that kind
    };

    static contents contents_of(storage_port& storage) {
        contents values;
        for (const std::string& key : storage.keys())
            values[masked_output(key)] = masked_output(storage.value_of(key).value());
        for (const std::string& name : storage.files().names()) {
            if (const auto file = storage.files().open(name, false))
                values["file " + masked_output(name)] =
                    counted((*file)->size().value_or(0), "byte");
        }
        return values;
    }

    void compare(node_id id, bool by_crash) {
        constexpr std::size_t text_bytes_max = 160;
        constexpr std::size_t entry_cost = 128;
        disk& state = disks_[id];
        if (state.storage == nullptr || !is_complete()) return;
        const auto text = [](const std::string& bytes) {
            return clipped(legible(bytes.substr(0, text_bytes_max + 1)), text_bytes_max);
        };
        const std::size_t event = by_crash ? state.restart : events_;
        contents old = std::exchange(state.values, contents_of(*state.storage));
        for (const auto& [key, value] : state.values) {
            bytes_read_ += entry_cost + key.size() + value.size();
            const auto entry = old.extract(key);
            if (!entry || entry.mapped() != value)
                changes.push_back({event, id.name(), text(key), text(value), by_crash});
        }
        for (const auto& [key, value] : old)
            changes.push_back({event, id.name(), text(key), std::nullopt, by_crash});
    }

    std::map<node_id, disk> disks_;
    node_id previous_;
    std::size_t events_ = 0;
    std::size_t bytes_read_ = 0;
};

}  // namespace

std::optional<storage_log> storage_log_of(const application& app, const schedule& input,
                                          const outcome& original,
                                          const isolation_options& isolation) {
    const auto record = [&]() -> std::optional<storage_log> {
        storage_recorder recorder;
        application watched = app;
        watched.start = [&](node& here, const settings& config) {
            recorder.begin_incarnation(here);
            if (app.start) app.start(here, config);
        };
        workspace space;  // programs share their start with the other trials of the command
        const outcome result = run(watched, input, {.listener = &recorder}, space);
        if (result.trace_hash != original.trace_hash || !recorder.is_complete()) return {};
        for (stored_value& each : recorder.changes)
            each.node = host_name(app.host_names, node_id(each.node));
        return recorder.changes;
    };
    return call_in_worker<std::optional<storage_log>>(record, isolation.watchdog)
        .value_or(std::nullopt);
}

}  // namespace partita::engine
