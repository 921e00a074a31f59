#include <gtest/gtest.h>

#include <cstdlib>
#include <string>

#include "protocol/type_table.hpp"

namespace channels_test {

using namespace partita::detail;

/// Runs in a separate process, because names that peers introduce are kept permanently.
[[noreturn]] void invent_too_many() {
    declare_channel("declared");
    int invented = 0;
    while (interned_channel("invented " + std::to_string(invented))) ++invented;
    declare_channel("declared later");
    const bool fine = invented == 4'096 && interned_channel("declared") &&
                      interned_channel("declared later") && interned_channel("invented 7") &&
                      !interned_channel("one more");
    std::_Exit(fine ? 0 : 1);
}

TEST(net_channels, that_are_declared_are_kept_when_peers_exhaust_the_table) {
    EXPECT_EXIT(invent_too_many(), ::testing::ExitedWithCode(0), "");
}

}  // namespace channels_test
