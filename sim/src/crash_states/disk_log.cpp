#include "disk_log.hpp"

#include <algorithm>
#include <type_traits>
#include <utility>
#include <variant>

#include <partita/text/assert.hpp>
#include <partita/text/hash.hpp>
#include <partita/text/list.hpp>

#include "kept_subsets.hpp"
#include "unordered_losses.hpp"

namespace partita {
namespace {

template <typename Type, typename... Types>
constexpr bool is_among = (std::is_same_v<Type, Types> || ...);

simulated_volume& as_simulated(volume_port& volume) {
    auto* const simulated = dynamic_cast<simulated_volume*>(&volume);
    PARTITA_ASSERT(simulated != nullptr);
    return *simulated;
}

log_entry& add_entry(disk_log& log) {
    return log.entries.emplace_back(log_entry{.time = log.clock->now(),
                                              .output_bytes = log.output.size(),
                                              .output_digest = log.output_digest,
                                              .memory_changes = log.memory_changes});
}

void add_request(disk_log& log, volume_request::any request) {
    const auto own = [&](std::string_view& view) {
        if (!view.empty()) view = log.buffers.emplace_back(view);
    };
    std::visit(
        [&](auto& it) {
            using request_type = std::decay_t<decltype(it)>;
            using namespace volume_request;
            if constexpr (is_among<request_type, volume_request::write, fill>) own(it.bytes);
            if constexpr (is_among<request_type, set_extended>) own(it.extended);
            if constexpr (requires { it.label; }) own(it.label);
        },
        request);
    add_entry(log).request = std::move(request);
}

/// `sectors 1,3..5`, or nothing if all are kept.
std::vector<std::string> sector_words(const durable_disk::kept_sectors& is_kept,
                                      std::uint64_t sectors) {
    std::vector<std::string> ranges;
    for (std::uint64_t first = 1; first <= sectors; ++first) {
        if (!is_kept(first)) continue;
        std::uint64_t last = first;
        while (last < sectors && is_kept(last + 1)) ++last;
        if (first == 1 && last == sectors) return {};
        ranges.push_back(std::to_string(first) +
                         (first == last ? "" : ".." + std::to_string(last)));
        first = last;
    }
    if (ranges.empty()) return {};
    return {"sectors", joined(ranges, ",")};
}

/// The lines that give the changes of the volume their fates.
std::vector<crash_plan::detail> details_of(simulated_volume volume, loss_choice loss) {
    durable_disk disk = volume.durable();
    disk.age(volume.clock()->now());
    if (!loss.is_ordered()) {
        tree_digester digester;
        loss = simplified(std::move(loss), [&](const loss_choice& it) {
            return std::optional(digest_after_loss(disk, it, digester));
        });
    }
    std::map<change_number, const content_change*> contents;
    for (const durable_disk::open_change& each : disk.open_changes())
        contents.emplace(each.number, each.content);
    std::vector<crash_plan::detail> details;
    const durable_disk::keeper fate_of = keeper_of(loss);
    volume.lose_unsynced([&](const durable_disk::unsynced_change& change) {
        const disk_operation operation = volume.operation_of(change);
        const std::string site = "at " + label_of(operation);
        const content_change* const content = contents.at(change.header.number);
        durable_disk::fate fate = fate_of(change);
        if (fate.sectors)
            details.push_back({"keep", site, sector_words(fate.sectors, operation.sectors())});
        if (fate.is_withheld) details.push_back({"withhold", site});
        if (fate.size) details.push_back({"keep_size", site});
        if (fate.size && *fate.size < content->size)
            details.back().arguments = {"to", std::to_string(*fate.size)};
        if (fate.data)
            details.push_back({"keep_data", site, sector_words(fate.data, operation.sectors())});
        return fate;
    });
    return details;
}

}  // namespace

bool log_entry::is_operation() const {
    if (const auto* const sync = as<volume_request::sync_all>()) return sync->is_site;
    const auto has_site = [](const auto& it) {
        return is_among<std::decay_t<decltype(it)>, volume_request::create, volume_request::link,
                        volume_request::remove, volume_request::rename, volume_request::write,
                        volume_request::resize, volume_request::punch, volume_request::sync>;
    };
    return request && std::visit(has_site, *request);
}

volume_request::write pages_of(volume_request::write whole, std::uint64_t first,
                               std::uint64_t last) {
    const std::uint64_t start = unit_start(whole.offset, kill_page_bytes);
    const std::uint64_t begin = std::max(whole.offset, start + first * kill_page_bytes);
    whole.bytes = whole.bytes.substr(begin - whole.offset, start + last * kill_page_bytes - begin);
    whole.offset = begin;
    return whole;
}

// ---- recording ---------------------------------------------------------------------------------

void distrust_timers(volume_port& volume) { as_simulated(volume).distrust_timers(); }

disk_recording::disk_recording(volume_port& volume) {
    simulated_volume& simulated = as_simulated(volume);
    PARTITA_ASSERT(simulated.clock() != nullptr);
    log_ = std::make_shared<disk_log>(
        disk_log{.start = simulated.copy_for(nullptr, nullptr), .clock = simulated.clock()});
    simulated.set_tap([log = log_](const volume_request::any& request) {
        if (log->clock != nullptr) add_request(*log, request);
    });
}

void disk_recording::add_output(std::string_view bytes) {
    log_->output += bytes;
    // Byte by byte, so that the digest does not depend on the sizes of the writes.
    for (const char each : bytes)
        log_->output_digest = mix_bits(log_->output_digest + static_cast<unsigned char>(each) + 1);
}

void disk_recording::add_memory_change() { ++log_->memory_changes; }

void disk_recording::add_shared_stores() { log_->has_shared_stores = true; }

void disk_recording::add_moment(std::string site) {
    if (log_->clock == nullptr) return;
    if (!log_->entries.empty()) {
        // A sync has no effect until a later request finishes it.
        const log_entry& last = log_->entries.back();
        const bool has_effect = last.request && last.as<volume_request::sync>() == nullptr;
        if (!has_effect && last.output_bytes == log_->output.size() &&
            last.memory_changes == log_->memory_changes)
            return;
    }
    add_entry(*log_).moment = std::move(site);
}

void disk_recording::finish(std::string site) {
    PARTITA_ASSERT(log_->clock != nullptr);
    add_entry(*log_).moment = std::move(site);
    log_->clock = nullptr;
}

const std::string& disk_recording::output() const { return log_->output; }

// ---- repeating ---------------------------------------------------------------------------------

log_cursor::log_cursor(const disk_log& log)
    : log_(log),
      watcher_([this](node_id, disk_operation& it) {
          last_operation_ = {"at " + label_of(it), it.verb};
      }),
      volume_(log.start.copy_for(&watcher_, this)) {}

void log_cursor::move_to(std::size_t position) {
    PARTITA_ASSERT(position < log_.entries.size());
    if (position < position_) {
        volume_ = log_.start.copy_for(&watcher_, this);
        position_ = 0;
    }
    for (; position_ < position; ++position_) {
        const log_entry& entry = log_.entries[position_];
        now_ = entry.time;
        if (entry.request) (void)volume_.submit(*entry.request);
    }
    now_ = log_.entries[position].time;
}

timer_id log_cursor::start_timer(duration, envelope_ptr) {
    PARTITA_ASSERT(false);  // a volume only reads its clock
    return {};
}

crash_replay::crash_replay(const disk_recording& recording)
    : cursor_(std::make_unique<log_cursor>(recording.log())) {}
crash_replay::crash_replay(crash_replay&&) noexcept = default;
crash_replay& crash_replay::operator=(crash_replay&&) noexcept = default;
crash_replay::~crash_replay() = default;

std::vector<recorded_operation> crash_replay::operations() {
    std::vector<recorded_operation> all;
    const std::vector<log_entry>& entries = cursor_->log().entries;
    for (std::size_t index = 0; index < entries.size(); ++index) {
        if (!entries[index].is_operation()) continue;
        cursor_->move_to(index + 1);  // the last entry is a moment
        all.push_back(cursor_->last_operation());
        const auto* const write = entries[index].as<volume_request::write>();
        all.back().can_be_short = write != nullptr && write->is_interruptible &&
                                  pages_of(*write, 0, 1).bytes.size() < write->bytes.size();
    }
    return all;
}

std::set<recorded_move> crash_replay::moves() {
    std::set<recorded_move> all;
    const std::vector<log_entry>& entries = cursor_->log().entries;
    for (std::size_t index = 0; index < entries.size(); ++index) {
        const auto* const rename = entries[index].as<volume_request::rename>();
        const auto* const link = entries[index].as<volume_request::link>();
        if (rename == nullptr && link == nullptr) continue;
        cursor_->move_to(index);
        const simulated_volume& volume = cursor_->volume();
        const inode_number from =
            rename != nullptr ? rename->from.directory : volume.directory_of(link->inode);
        const inode_number to = rename != nullptr ? rename->to.directory : link->entry.directory;
        if (from != 0 && from != to) all.insert({volume.path_of(from), volume.path_of(to)});
    }
    return all;
}

crash_plan crash_replay::plan_of(const crash_recipe& recipe) {
    const log_entry& entry = cursor_->log().entries.at(recipe.point);
    cursor_->move_to(recipe.point);
    const auto* const write = entry.as<volume_request::write>();
    crash_plan plan{.site = entry.moment,
                    .can_be_cut = write != nullptr && write->is_interruptible};
    const disk_watcher note_operation = [&](node_id, disk_operation& it) {
        plan.site = "at " + label_of(it);
        plan.verb = it.verb;
    };
    const simulated_volume& volume = cursor_->volume();
    if (entry.request) (void)volume.copy_for(&note_operation, nullptr).submit(*entry.request);
    if (recipe.kind == crash_kind::power_loss)
        plan.details = details_of(cursor_->branch(), recipe.loss);
    return plan;
}

void crash_replay::restore(const crash_recipe& recipe, volume_port& target) {
    const log_entry& entry = cursor_->log().entries.at(recipe.point);
    cursor_->move_to(recipe.point);
    simulated_volume state = cursor_->branch();
    if (recipe.kind == crash_kind::kill_after) (void)state.submit(entry.request.value());
    if (recipe.kind == crash_kind::kill_within)
        (void)state.submit(pages_of(*entry.as<volume_request::write>(), 0, recipe.pages));
    if (recipe.kind != crash_kind::power_loss)
        (void)state.submit(volume_request::sync_all{.is_site = false});
    state.lose_unsynced(keeper_of(recipe.loss));
    as_simulated(target).take_files(std::move(state));
}

std::string_view crash_replay::output_of(const crash_recipe& recipe) const {
    const disk_log& log = cursor_->log();
    return std::string_view(log.output).substr(0, log.entries.at(recipe.point).output_bytes);
}

time_point crash_replay::time_of(const crash_recipe& recipe) const {
    return cursor_->log().entries.at(recipe.point).time;
}

}  // namespace partita
