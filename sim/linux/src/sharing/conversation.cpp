#include "conversation.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include <partita/runtime/node.hpp>
#include <partita/runtime/progress.hpp>
#include <partita/text/shortage.hpp>

#include "../../protocol/machine_records.hpp"
#include "../../protocol/thread_records.hpp"

namespace partita::detail {
namespace {

constexpr std::size_t buffered_bytes_max = 256 << 10;
/// After the set-up, so that one conversation does not displace all others.
constexpr std::size_t added_bytes_max = 64 << 20;
/// Other processes repeat exchanges that take less time about as quickly as they could get them.
constexpr std::chrono::milliseconds shelved_cost_min(5);

std::string in_mebibytes(std::size_t bytes) {
    constexpr std::size_t mebibyte = 1 << 20;
    return std::to_string(bytes / mebibyte) + " MiB";
}

/// For the calls of a guest_process that the trial cannot do without.
template <typename Call>
auto reporting_shortage(const Call& call) {
    try {
        return call();
    } catch (const bound_reached& loss) {
        report_shortage(loss.which);
        throw;
    }
}

}  // namespace

conversation::conversation(trial_cache* cache, std::string host, bool is_new)
    : cache_(cache), host_(std::move(host)), is_new_(is_new), is_recorded_(cache != nullptr) {
    if (cache == nullptr) return;
    sharing_ = sharing_in(*cache);
    if (!sharing_->records) {
        std::shared_ptr<machine_keeper> keeper = machine_keeper::join();
        if (!keeper) give_up_cache();
        const auto tree = std::make_shared<conversation_tree>(std::move(keeper));
        sharing_->records = tree;
        sharing_->keep_setup = [tree] { return keep_setup(*tree); };
        sharing_->has_processes = [tree] {
            return std::ranges::any_of(tree->open_conversations(), [](const conversation* it) {
                return it->machine_.process != nullptr;
            });
        };
        sharing_->end_machines = [tree] {
            for (conversation* const each : tree->open_conversations()) each->finish();
        };
    }
    tree_ = std::static_pointer_cast<conversation_tree>(sharing_->records);
    position_ = tree_->open(*this);
}

conversation::~conversation() {
    finish();
    if (tree_) tree_->close(*this);
}

void conversation::finish() {
    // Otherwise the trial has ended in the middle of the answers.
    if (details_.can_freeze) end_exchange();
    machine_.process.reset();
    // A file has its own copy of all data, also of that which a restarted machine has only read.
    if (std::exchange(added_cost_, {}) >= shelved_cost_min && added_data_bytes_ <= added_bytes_max)
        tree_->shelve(position_, false);
}

// ---- records ----

void conversation::send_encoded(std::string_view records) {
    if (records.empty()) return;
    end_exchange();
    input_.bytes += records;
    limit_input();
}

void conversation::send_content(const protocol::file_content& body, block_part data) {
    end_exchange();
    const protocol::record record{protocol::file_content::kind,
                                  {reinterpret_cast<const char*>(&body), sizeof body},
                                  data.bytes};
    if (is_recorded_ && needs_block(record.kind, record.data.size())) {
        input_.append(record, data.block ? std::move(data) : part_with(record.data));
    } else {
        protocol::append_record(input_.bytes, body, record.data);
    }
    limit_input();
}

void conversation::limit_input() {
    const bool is_small = input_.parts.empty() && input_.bytes.size() <= buffered_bytes_max;
    if (is_small || (is_recorded_ && has_room())) return;
    need_process();
    is_recorded_ = false;
    reporting_shortage([this] { input_.all().write_to(*machine_.process); });
    input_.clear();
}

protocol::record conversation::receive() {
    if (!std::exchange(has_begun_, true)) begin_exchange();
    if (!machine_.process) {
        count_progress();
        if (cached_output_.bytes.empty())
            cannot_simulate("defect of Partita: an answer is missing in the cache");
        return cached_output_.take_first(last_block_);
    }
    last_block_.reset();
    const std::string_view bytes =
        reporting_shortage([this] { return machine_.process->receive(); });
    protocol::record next = protocol::record_in(bytes);
    if (!is_recorded_) return next;
    if (needs_block(next.kind, next.data.size())) {
        output_.append(next, part_with(next.data));
        last_block_ = output_.parts.back().block;
        next.data = *last_block_;
    } else {
        output_.bytes += bytes;
    }
    is_after_start_ = next.is<protocol::start_ended>() || next.is<protocol::body_begun>() ||
                      next.is<protocol::selection_wanted>();
    has_job_ended_ = has_job_ended_ || next.is<protocol::job_ended>();
    details_.can_freeze = is_after_start_ || next.is<protocol::idle>();
    if (details_.can_freeze) details_.cost = real_time() - start_;
    is_recorded_ = has_room();
    return next;
}

block_part conversation::part_with(std::string_view bytes) {
    block_pool& blocks = tree_->blocks();
    const std::size_t old_bytes = blocks.bytes();
    block_part part = blocks.part_with(bytes);
    added_bytes_ += blocks.bytes() - old_bytes;
    return part;
}

bool conversation::has_room() const {
    const std::size_t bytes = input_.memory_bytes() + output_.memory_bytes();
    const bool is_of_setup = phase() == sharing_phase::setup;
    return (is_of_setup || added_bytes_ + bytes <= added_bytes_max) &&
           tree_->has_room_for_records(bytes, is_of_setup);
}

// ---- exchanges ----

void conversation::begin_exchange() {
    if (is_recorded_ && !machine_.process && tree_->follow(position_, input_.all())) {
        cached_output_ = position_.place->output(position_.length - 1);
        return;
    }
    if (is_recorded_ && machine_.process && position_.last_exchange().can_freeze) {
        if (wants_snapshot()) keep_snapshot(false);
        has_job_ended_ = false;
    }
    need_process();
    if (is_recorded_) start_ = real_time();
    reporting_shortage([this] { input_.all().write_to(*machine_.process); });
}

void conversation::end_exchange() {
    if (!std::exchange(has_begun_, false)) return;
    if (machine_.process && is_recorded_) {
        if (!details_.can_freeze) details_.cost = real_time() - start_;
        tree_->extend(position_, input_.all(), output_.all(), details_);
        machine_.saving += details_.cost;
        added_cost_ += details_.cost;
        for (const record_list* const each : {&input_, &output_}) {
            for (const block_part& part : each->parts) added_data_bytes_ += part.bytes.size();
        }
        added_bytes_ += input_.memory_bytes() + output_.memory_bytes() + sizeof(exchange);
    }
    input_.clear();
    output_.clear();
    details_ = {};
}

// ---- processes ----

void conversation::need_process() {
    if (machine_.process) return;
    if (!tree_) {
        machine_.process = reporting_shortage([] { return guest_process::start(); });
        return;
    }
    try {
        machine_ = tree_->revive(position_);
    } catch (const bound_reached&) {
        // The system has ended a snapshot, or refuses another process.
    }
    if (!machine_.process) give_up_cache();
}

/// Most new exchanges never occur again, so only a revival leaves snapshots among them.
bool conversation::wants_snapshot() const {
    // Other parameters may change the next job of a set-up, or that job may prevent snapshots.
    const bool is_likely_needed = is_after_start_ || phase() == sharing_phase::undisturbed ||
                                  (phase() == sharing_phase::setup && has_job_ended_);
    return is_new_ && is_likely_needed && machine_.is_worth_snapshot();
}

protocol::fork_obstacle conversation::keep_snapshot(bool ends_setup) {
    try {
        return tree_->keep_snapshot(position_, machine_, ends_setup);
    } catch (const bound_reached&) {
        give_up_cache();
    }
}

void conversation::give_up_cache() {
    cache_->has_failed = true;
    is_recorded_ = false;
    added_cost_ = {};
    position_ = {};
    cannot_simulate("process lost: the node's earlier run could not be repeated");
}

// ---- the end of the set-up ----

std::string conversation::keep_setup(conversation_tree& tree) {
    std::string reason;
    std::vector<tree_position> ends;
    bool has_run = false;
    for (conversation* const each : tree.open_conversations()) {
        if (!each->is_new_ || each->position_.place == nullptr) continue;
        has_run = has_run || each->machine_.process || !tree.has_tried_snapshot(each->position_);
        const std::string own_reason = each->keep_own_setup();
        if (reason.empty()) reason = own_reason;
        ends.push_back(each->position_);
    }
    if (ends.empty()) return {};
    const bool is_repeated = tree.end_setup(ends, has_run);
    if (!reason.empty() || !is_repeated || !has_run) return reason;
    return "the memory cannot keep the set-ups for all these seeds and parameters together";
}

std::string conversation::keep_own_setup() {
    end_exchange();
    added_bytes_ = added_data_bytes_ = 0;
    added_cost_ = {};
    if (!is_recorded_) {
        return "what the programs write and send exceeds the " +
               in_mebibytes(tree_->keeper()->limits().setup_record_bytes_max) +
               " that a search keeps";
    }
    if (position_.length == 0 || !position_.last_exchange().can_freeze)
        return host_ + " is in the middle of a system call when the set-up ends";
    const bool was_following = !machine_.process;
    if (!tree_->has_tried_snapshot(position_)) need_process();
    const protocol::fork_obstacle obstacle = keep_snapshot(true);
    if (was_following) machine_ = {};  // the tree may have its next exchanges too
    if (obstacle == protocol::fork_obstacle::none) return {};
    return host_ + " cannot be copied while it runs or privately maps a file that it has written";
}

}  // namespace partita::detail
