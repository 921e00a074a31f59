#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <partita/runtime/envelope.hpp>
#include <partita/runtime/ids.hpp>

namespace partita {

/// The direction in which a message passes a node's hooks. Local messages bypass hooks.
enum class direction { send, receive };

/// An interposer's answer about one message. The default passes it untouched.
struct disposition {
    bool dropped = false;
    bool overtakable = false;  ///< give up the lane's order for this message
    duration delay{0};
    std::uint32_t copies = 0;               ///< in addition to the original
    duration copies_after{0};               ///< extra delay of the copies; others may overtake them
    std::optional<std::uint64_t> ticket{};  ///< of receive hooks only: waits for node::release
    std::optional<partita::payload> rewritten{};
    std::string_view reason{};  ///< for the trace; must outlive the answer

    [[nodiscard]] static disposition pass() { return {}; }
    [[nodiscard]] static disposition drop(std::string_view cause);
    /// Delays the message and the later messages of its lane.
    [[nodiscard]] static disposition hold(duration, std::string_view cause);
    /// Delays only this message; others overtake it.
    [[nodiscard]] static disposition reorder(duration, std::string_view cause);
    /// Blocks the message and the later messages of its lane until node::release(ticket).
    /// Only for receive hooks: on send it throws std::logic_error. A crash loses the message.
    [[nodiscard]] static disposition wait(std::uint64_t ticket, std::string_view cause);
    [[nodiscard]] static disposition duplicate(std::uint32_t copies, std::string_view cause,
                                               duration later = duration{0});
    [[nodiscard]] static disposition rewrite(partita::payload, std::string_view cause);
};

using pre_interposer = std::function<void(direction, const envelope&)>;
using interposer = std::function<disposition(direction, const envelope&)>;
/// Observes the original message and the result (null if dropped).
using post_interposer =
    std::function<void(direction, const envelope& original, const envelope* passed)>;

/// The three-stage pipeline for every message between nodes, on send and on receive: pre observes,
/// interposition decides, post records. Hooks may be installed and removed by name at any time; a
/// change from inside a hook applies to the next message. Hooks run in name order and see the
/// changes of earlier hooks. The first drop ends the second stage.
class interposition {
   public:
    /// Installing under a name that is taken replaces that hook.
    void install_pre(std::string name, pre_interposer);
    void install(std::string name, interposer);
    void install_post(std::string name, post_interposer);
    /// Removes the hooks of that name from all stages; false when there were none.
    bool remove(std::string_view name);

    [[nodiscard]] bool empty() const { return empty_; }
    /// Runs all stages and stores a rewritten payload in the envelope. Dispositions are combined:
    /// delays and copies are summed, copies use the longest `copies_after`, and the last ticket
    /// wins.
    [[nodiscard]] disposition apply(direction, envelope&);

   private:
    template <typename Hook>
    struct named {
        std::string name;
        Hook hook;
    };
    template <typename Hook>
    struct hook_list;
    /// Hooks of one stage in name order; null if empty. Copy-on-write, so that a hook may install
    /// or remove hooks during a pass.
    template <typename Hook>
    struct stage {
        std::shared_ptr<const hook_list<Hook>> hooks;
        void put(std::string name, Hook hook);
        bool erase(std::string_view name);
    };
    void refresh_empty();

    stage<pre_interposer> pre_;
    stage<interposer> main_;
    stage<post_interposer> post_;
    bool empty_ = true;
};

}  // namespace partita
