#include <gtest/gtest.h>

#include <partita/runtime/overlay.hpp>

namespace option_text_test {

using namespace partita;

TEST(overlay_text, has_the_options_of_strategies) {
    const auto read = parse_overlay("hyparview:passive=20,active=4,shuffle_every=10s,xbot=yes");
    ASSERT_TRUE(read);
    EXPECT_EQ(to_text(*read), "hyparview:active=4,passive=20,xbot=yes") << "what is usual goes";
    EXPECT_EQ(parse_overlay(to_text(*read)), read);
    for (const char* text : {"hyparview:actve=4", "hyparview:active=x", "hyparview:active",
                             "hyparview:active=-1", "hyparview:shuffle_every=5"}) {
        EXPECT_NE(parse_overlay(text).error().find("expected some of active=5, passive=30"),
                  std::string::npos)
            << text;
    }
    EXPECT_NE(parse_overlay("cyclon:shuffle=30").error().find("shuffle <= view"),
              std::string::npos);
    EXPECT_FALSE(parse_overlay("cyclon:every=0s"));
    EXPECT_FALSE(parse_overlay("full-mesh:active=4"));
}

}  // namespace option_text_test
