#include "call_recorder.hpp"

#include <algorithm>
#include <utility>

#include <partita/text/hash.hpp>

namespace partita::detail {
namespace {

bool is_interim(std::uint16_t status) {
    constexpr std::uint16_t switching_protocols = 101;
    constexpr std::uint16_t final_min = 200;
    return status != 0 && status < final_min && status != switching_protocols;
}

/// Whether the same request may well succeed later.
bool is_temporary_error(std::uint16_t status) {
    constexpr std::uint16_t too_many_requests = 429;
    constexpr std::uint16_t server_error_min = 500;
    return status == too_many_requests || status >= server_error_min;
}

/// In a protocol that is not read, the last message before a close may be a farewell.
bool expects_reply(const logged_call& call) {
    return call.fault || (call.protocol != request_protocol::unknown &&
                          call.protocol != request_protocol::encrypted);
}

}  // namespace

call_recorder::call_recorder(std::shared_ptr<call_log> log, const ends& connection)
    : log_(std::move(log)), ends_(connection), reader_(connection.port) {}

call_recorder::~call_recorder() {
    for (const open_call& each : open_) {
        logged_call& call = log_->calls[each.index];
        if (!call.handled) call.handled = log_->next(log_->calls.back().begin.time);
    }
}

void call_recorder::begin_call(const request_part& part, time_point now) {
    if (part.traits.protocol == request_protocol::http && part.traits.stream != 0) {
        const auto [first, is_new] = streams_.try_emplace(part.traits.stream, log_->calls.size());
        if (!is_new) {
            log_->calls[first->second].is_stream = true;
            return;
        }
    }
    // Messages that get no reply would make each later step slower.
    if (open_.size() == requests::open_requests_max) open_.erase(open_.begin());
    newest_ = log_->calls.size();
    open_.push_back({part.traits.stream, newest_});
    logged_call& call =
        log_->calls.emplace_back(logged_call{.caller = ends_.caller,
                                             .callee = ends_.callee,
                                             .name = part.name,
                                             .protocol = part.traits.protocol,
                                             .is_idempotent = part.traits.is_idempotent,
                                             .begin = log_->next(now)});
    if (const auto fault = faults_.find(part.traits.stream); fault != faults_.end())
        call.fault = fault->second;
}

void call_recorder::end_call(logged_call& call, time_point now, bool has_failed) {
    if (call.end) return;
    call.end = log_->next(now);
    call.has_failed = has_failed;
}

void call_recorder::forget_finished() {
    std::erase_if(open_, [&](const open_call& it) {
        const logged_call& call = log_->calls[it.index];
        const bool may_get_body = call.fault == proxy_fault::reject && it.index == newest_;
        return call.handled && call.end && !may_get_body;
    });
}

void call_recorder::on_caller_bytes(std::string_view bytes, time_point now) {
    for (const request_part& part : reader_.read(requests::side::client, bytes, counts_)) {
        if (part.begins_request()) begin_call(part, now);
        const auto newest = std::find_if(open_.rbegin(), open_.rend(), [&](const open_call& it) {
            return it.stream == part.traits.stream;
        });
        if (newest == open_.rend()) continue;
        logged_call& call = log_->calls[newest->index];
        if (part.traits.is_cancellation) {
            call.is_abandoned = !call.handled;
            if (!call.handled) call.handled = log_->next(now);
            end_call(call, now, true);
            continue;
        }
        if (part.begins || part.ends) call.content = name_hash(part.text);
        // It stays open, because its body may follow.
        if (call.fault != proxy_fault::reject || call.handled) continue;
        call.handled = log_->next(now);
        end_call(call, now, true);
    }
}

/// Where replies have no stream, they answer all that is open. That is exact without pipelining.
void call_recorder::on_program_bytes(std::string_view bytes, time_point now) {
    constexpr std::uint16_t error_status_min = 400;
    last_answered_.clear();
    for (const request_part& part : reader_.read(requests::side::server, bytes, counts_)) {
        if (!part.begins || is_interim(part.traits.status)) continue;
        for (const open_call& each : open_) {
            logged_call& call = log_->calls[each.index];
            if (each.stream != part.traits.stream || call.handled) continue;
            call.handled = log_->next(now);
            call.is_accepted = part.traits.status < error_status_min;
            if (call.fault == proxy_fault::hang) continue;
            end_call(call, now, call.fault || is_temporary_error(part.traits.status));
            last_answered_.push_back(each.index);
        }
    }
    forget_finished();
}

void call_recorder::on_caller_end(time_point now) {
    for (const open_call& each : open_) {
        logged_call& call = log_->calls[each.index];
        call.is_abandoned = call.is_abandoned || !call.handled;
        end_call(call, now, expects_reply(call));
    }
    forget_finished();
}

void call_recorder::on_program_end(time_point now, bool is_hidden) {
    for (const open_call& each : open_) {
        logged_call& call = log_->calls[each.index];
        if (!call.handled) call.handled = log_->next(now);
        if (!is_hidden) end_call(call, now, expects_reply(call));
    }
    forget_finished();
}

void call_recorder::on_reset(time_point now) {
    // A reset in place of a reply has the time of that.
    for (const std::size_t each : last_answered_) {
        logged_call& call = log_->calls[each];
        call.has_failed = call.has_failed || call.end.value().time == now;
    }
    if (!lost_bytes_.empty()) on_caller_bytes(std::exchange(lost_bytes_, {}), now);
    for (const open_call& each : open_) {
        logged_call& call = log_->calls[each.index];
        call.is_abandoned = call.is_abandoned || !call.handled;
        end_call(call, now, true);
    }
    on_program_end(now, false);
}

}  // namespace partita::detail
