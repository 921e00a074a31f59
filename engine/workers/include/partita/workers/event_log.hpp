#pragma once

#include <cstddef>
#include <span>

#include <partita/sim/trace.hpp>

#include <partita/workers/crash_place.hpp>
#include <partita/workers/frame.hpp>
#include <partita/workers/pipe.hpp>

/// Delivers the events of a trial to the parent even if the worker dies.
namespace partita::engine {

/// The first value of an event frame. Other frames in the stream must use other values.
inline constexpr std::uint8_t event_item = 0;

/// Buffers a worker's unsent events in memory shared with the parent. The buffer outlives the
/// worker, and appending needs no system call.
class shared_log {
   public:
    shared_log();
    ~shared_log();
    shared_log(const shared_log&) = delete;
    shared_log& operator=(const shared_log&) = delete;

    /// In the worker: appends a frame, flushing first if the buffer is full.
    void append(std::span<const std::byte> frame, const pipe_end&);
    /// In the worker: sends the buffered frames.
    void flush(const pipe_end&);
    /// In the parent, after the worker has ended: the frames not marked as sent.
    [[nodiscard]] std::span<const std::byte> left() const;
    /// Where the worker was when a signal ended it; see take_down_crash.
    [[nodiscard]] crash_place& crash() const;

   private:
    struct memory;
    memory* shared_;
};

/// In the worker: sends every event of a trial as it happens.
class event_sender final : public observer {
   public:
    event_sender(shared_log& log, const pipe_end& pipe) : log_(log), pipe_(pipe) {}
    event_id record(const trace_event&) override;
    void discard_events() override;

   private:
    shared_log& log_;
    const pipe_end& pipe_;
    std::uint64_t count_ = 0;
};

/// In the parent: appends the frame's event to the trace, ignoring duplicates.
void take_event(frame_reader&, trace&);

}  // namespace partita::engine
