#include "conversation.hpp"

#include <utility>
#include <vector>

#include <partita/runtime/node.hpp>
#include <partita/runtime/progress.hpp>
#include <partita/text/hash.hpp>

#include "../../protocol/machine_records.hpp"
#include "../../protocol/thread_records.hpp"

namespace partita::detail {
namespace {

constexpr std::size_t buffered_bytes_max = 256 << 10;
/// After the set-up, so that one conversation does not displace all others.
constexpr std::size_t added_bytes_max = 64 << 20;

std::string in_mebibytes(std::size_t bytes) {
    constexpr std::size_t mebibyte = 1 << 20;
    return std::to_string(bytes / mebibyte) + " MiB";
}

}  // namespace

conversation::conversation(trial_cache* cache, std::string host, bool is_new)
    : cache_(cache), host_(std::move(host)), is_new_(is_new), is_recorded_(cache != nullptr) {
    if (cache == nullptr) return;
    sharing_ = sharing_in(*cache);
    if (!sharing_->records) {
        const auto tree = std::make_shared<conversation_tree>();
        sharing_->records = tree;
        sharing_->keep_setup = [tree] { return keep_setup(*tree); };
    }
    tree_ = std::static_pointer_cast<conversation_tree>(sharing_->records);
    position_ = tree_->open(*this);
}

conversation::~conversation() {
    // Otherwise the trial has ended in the middle of the answers.
    if (details_.can_freeze) end_exchange();
    machine_.process.reset();
    if (tree_) tree_->close(*this);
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
    input_.all().write_to(*machine_.process);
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
    const std::string_view bytes = machine_.process->receive();
    protocol::record next = protocol::record_in(bytes);
    if (!is_recorded_) return next;
    if (needs_block(next.kind, next.data.size())) {
        output_.append(next, part_with(next.data));
        last_block_ = output_.parts.back().block;
        next.data = *last_block_;
    } else {
        output_.bytes += bytes;
    }
    is_after_start_ = next.is<protocol::start_ended>() || next.is<protocol::body_begun>();
    has_job_ended_ = has_job_ended_ || next.is<protocol::job_ended>();
    details_.can_freeze = is_after_start_ || next.is<protocol::idle>();
    if (details_.can_freeze) details_.cost = real_time() - start_;
    is_recorded_ = has_room();
    return next;
}

block_part conversation::part_with(std::string_view bytes) {
    block_pool& blocks = tree_->memory().blocks();
    const std::size_t old_bytes = blocks.bytes();
    block_part part = blocks.part_with(bytes);
    added_bytes_ += blocks.bytes() - old_bytes;
    return part;
}

bool conversation::has_room() const {
    const std::size_t bytes = input_.memory_bytes() + output_.memory_bytes();
    const bool is_of_setup = phase() == sharing_phase::setup;
    return (is_of_setup || added_bytes_ + bytes <= added_bytes_max) &&
           tree_->memory().has_room_for_records(bytes, is_of_setup);
}

// ---- exchanges ----

void conversation::begin_exchange() {
    if (is_recorded_ && phase() == sharing_phase::setup)
        setup_digest_ = mix_bits(setup_digest_ ^ hash_of_input(input_.all()));
    if (is_recorded_ && !machine_.process && tree_->follow(position_, input_.all())) {
        cached_output_ = position_.place->output(position_.length - 1);
        return;
    }
    if (is_recorded_ && machine_.process && position_.last_exchange().can_freeze) {
        if (wants_snapshot()) keep_snapshot();
        has_job_ended_ = false;
    }
    need_process();
    if (is_recorded_) start_ = real_time();
    input_.all().write_to(*machine_.process);
}

void conversation::end_exchange() {
    if (!std::exchange(has_begun_, false)) return;
    if (machine_.process && is_recorded_) {
        if (!details_.can_freeze) details_.cost = real_time() - start_;
        tree_->extend(position_, input_.all(), output_.all(), details_);
        machine_.saving += details_.cost;
        added_bytes_ += input_.memory_bytes() + output_.memory_bytes() + sizeof(exchange);
    }
    input_.clear();
    output_.clear();
    details_ = {};
}

// ---- processes ----

void conversation::need_process() {
    if (machine_.process) return;
    if (position_.length == 0) {
        machine_.process = guest_process::start();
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
    return is_new_ && is_likely_needed && machine_.is_worth_snapshot() &&
           tree_->memory().has_room_for_snapshot();
}

strand::kept_snapshot& conversation::keep_snapshot() {
    try {
        strand::kept_snapshot& entry = tree_->keep_snapshot(position_, machine_);
        entry.is_of_setup = entry.is_of_setup || phase() == sharing_phase::setup;
        return entry;
    } catch (const bound_reached&) {
        give_up_cache();
    }
}

void conversation::give_up_cache() {
    cache_->has_failed = true;
    is_recorded_ = false;
    position_ = {};
    cannot_simulate("process lost: the node's earlier run could not be repeated");
}

// ---- the end of the set-up ----

std::string conversation::keep_setup(conversation_tree& tree) {
    std::string reason;
    std::vector<tree_position> ends;
    std::uint64_t digest = 0;
    bool has_run = false;
    for (conversation* const each : tree.open_conversations()) {
        if (!each->is_new_ || each->position_.place == nullptr) continue;
        has_run = has_run || each->machine_.process ||
                  !each->position_.place->snapshots.contains(each->position_.length);
        const std::string own_reason = each->keep_own_setup();
        if (reason.empty()) reason = own_reason;
        ends.push_back(each->position_);
        digest = mix_bits(digest ^ each->setup_digest_);
    }
    if (ends.empty()) return {};
    const bool was_displaced = tree.memory().pin_setup(digest, std::move(ends));
    if (!reason.empty() || !was_displaced || !has_run) return reason;
    return "a worker cannot keep the set-ups for all these seeds and parameters together";
}

std::string conversation::keep_own_setup() {
    end_exchange();
    added_bytes_ = 0;
    if (!is_recorded_) {
        return "what the programs write and send exceeds the " +
               in_mebibytes(setup_record_bytes_max()) + " that a worker keeps";
    }
    if (position_.length == 0 || !position_.last_exchange().can_freeze)
        return host_ + " is in the middle of a system call when the set-up ends";
    const bool was_following = !machine_.process;
    if (!position_.place->snapshots.contains(position_.length)) need_process();
    const protocol::fork_obstacle obstacle = keep_snapshot().obstacle;
    if (was_following) machine_ = {};  // the tree may have its next exchanges too
    switch (obstacle) {
        case protocol::fork_obstacle::private_view:
            return host_ +
                   " cannot be copied while it runs or privately maps a file that it has written";
        case protocol::fork_obstacle::old_linux:
            return host_ +
                   " has several processes, and copying them needs close_range of Linux 5.9";
        case protocol::fork_obstacle::none:
            break;
    }
    return {};
}

}  // namespace partita::detail
