#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "test_cluster.hpp"

namespace partita::parity {

using namespace std::chrono_literals;
using test::actor_at;
using test::is;
using test::number;
using test::on_number;
using test::recorder;
using test::starter;
using test::word;
using texts = std::vector<std::string>;

enum class network_kind { simulated, sockets };
inline const auto both_networks = ::testing::Values(network_kind::simulated, network_kind::sockets);
[[nodiscard]] inline std::string network_name(const ::testing::TestParamInfo<network_kind>& info) {
    return info.param == network_kind::simulated ? "simulated" : "sockets";
}

/// Each test runs once in a simulated world and once on sockets, and expects the same.
class parity : public ::testing::TestWithParam<network_kind> {
   protected:
    parity() {
        if (GetParam() == network_kind::simulated) {
            cluster_ = std::make_unique<simulated_cluster>();
        } else {
            cluster_ = std::make_unique<loopback_cluster>();
        }
    }
    void TearDown() override { EXPECT_EQ(cluster_->events().failures(), ""); }

    [[nodiscard]] texts notes_on(std::string_view node) const {
        return cluster_->events().notes(node);
    }
    /// Waits until the node has recorded `count` notes, and returns its notes.
    [[nodiscard]] texts notes_on(const std::string& node, std::size_t count) {
        (void)cluster_->until([&] { return cluster_->events().notes(node).size() >= count; });
        return notes_on(node);
    }
    /// Starts a fiber on the node.
    void run_on(const std::string& node, std::function<void(fiber_context&)> body) {
        cluster_->on(node, [&](partita::node& here) { here.spawn_fiber("", std::move(body)); });
    }

    std::unique_ptr<test_cluster> cluster_;
};

inline void say(context& self, std::string text) { self.note(word{std::move(text)}); }

/// Answers numbers with themselves.
struct echo {
    using accepts = messages<number>;
    void on_message(context& self, const number& it) { self.reply(self.caller(), it); }
};

}  // namespace partita::parity
