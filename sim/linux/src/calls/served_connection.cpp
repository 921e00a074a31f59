#include "served_connection.hpp"

#include <utility>

namespace partita::detail {
namespace {

std::unique_ptr<call_filter> filter_for(std::string_view first_bytes) {
    // Fewer bytes could also be the beginning of `POST` or `PROPFIND`.
    constexpr std::size_t preface_bytes_min = 3;
    const bool is_http2 = first_bytes.size() >= preface_bytes_min &&
                          requests::match_http2(first_bytes) != requests::match::no;
    return is_http2 ? make_http2_filter() : make_stream_filter();
}

}  // namespace

bool served_connection::can_fail(proxy_fault fault, std::string_view next_bytes) const {
    if (hides_end()) return false;
    if (fault == proxy_fault::hang) return true;
    return filter_ ? filter_->can_answer(next_bytes)
                   : filter_for(next_bytes)->can_answer(next_bytes);
}

std::optional<relayed_bytes> served_connection::from_caller(std::string_view bytes,
                                                            std::optional<call_failure> lasting,
                                                            time_point now) {
    if (!filter_) {
        filter_ = filter_for(bytes);
        (void)filter_->from_program(std::exchange(greeting_, {}));
    }
    std::optional<relayed_bytes> result = filter_->from_caller(bytes, {once_, lasting});
    if (result && !result->faults.empty()) once_.reset();
    if (!recorder) return result;
    if (result) {
        for (const auto& [stream, fault] : result->faults) recorder->on_fault(stream, fault);
    }
    recorder->on_caller_bytes(bytes, now);
    return result;
}

std::optional<relayed_bytes> served_connection::from_program(std::string_view bytes,
                                                             time_point now) {
    if (recorder) recorder->on_program_bytes(bytes, now);
    if (filter_) return filter_->from_program(bytes);
    // A server of HTTP/2 may send its settings first, which are short.
    if (greeting_.size() < requests::content_bytes_max) greeting_ += bytes;
    return std::nullopt;
}

}  // namespace partita::detail
