// Libraries in C as actors, and applications whose timers never end.
#include <gtest/gtest.h>

#include <partita/partita.hpp>
#include <partita/runtime/foreign.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/trials/run.hpp>

namespace foreign_test {

using namespace partita;
using namespace std::chrono_literals;

// ---- a typical C library: a function table, its own memory, asynchronous callbacks --------------

struct diary_io {
    void* (*take)(void*, std::size_t);
    void (*write)(diary_io*, const char* page, void (*done)(char* page));
};
void diary_open(diary_io* io) {
    char* const page = static_cast<char*>(io->take(nullptr, 4));
    std::copy_n("day", 4, page);
    io->write(io, page, [](char* written) { written[0] = 'D'; });
    page[0] = 'w';  // the callback must not have run yet
}

struct says {
    std::string text;
};
PARTITA_MESSAGE(says, text)
struct beat {
    int count = 0;
};
PARTITA_MESSAGE(beat, count)

class diary_actor final : public foreign_actor {
   public:
    using accepts = messages<foreign_timer, written, beat>;
    using foreign_actor::on_message;

    void on_start(context& now) {
        io_.take = callback<&allocate>;
        io_.write = callback<&diary_actor::write>;
        enter(now, [this] {
            diary_open(&io_);
            self().note(says{page_});
            tick();
        });
    }
    void on_message(context&, const beat&) {}

   private:
    void write(const char* page, void (*done)(char* page)) {
        page_ = const_cast<char*>(page);
        put_off([=, this] { done(page_); });
    }
    void returned() override {
        if (std::exchange(last_noted_, page_[0]) != page_[0]) self().note(says{page_});
    }
    /// Sends one beat per tick indefinitely, and a different one after 2 s.
    void tick() {
        self().send_peers(self().members(), beat{self().now() < time_point(2s) ? 1 : 2});
        after(100ms, [this] { tick(); });
    }

    diary_io io_{};
    char* page_ = nullptr;
    char last_noted_ = 0;
};

application diary(duration repeats_max) {
    return define_application("diary")
        .nodes({.least = 1, .most = 3, .usual = 2})
        .on_start([](node& here, const settings&) { here.spawn<diary_actor>("diarist"); })
        .bounds({.settle_max = 20s, .repeats_max = repeats_max})
        .always("at-rest", "the world is at rest", [](const evidence& observed) {
            return observed.quiescent ? std::nullopt : std::optional(finding{"busy", "still busy"});
        });
}

TEST(foreign_actor, calls_back_once_the_library_has_returned_also_after_a_crash) {
    const outcome observed =
        run(diary(3s), *parse_schedule("app diary\nfault crash n1\nfault restart n1"));
    std::vector<std::string> notes;
    for (const auto& each : observed.trace.notes<says>())
        notes.push_back(each.node.name() + each.value.text);
    EXPECT_EQ(notes,
              (std::vector<std::string>{"n1way", "n1Day", "n2way", "n2Day", "n1way", "n1Day"}));
}

TEST(settling, ends_when_the_world_only_repeats_itself) {
    const outcome settled = run(diary(3s), undisturbed(diary(3s)));
    EXPECT_EQ(settled.verdict, verdict::holds);
    EXPECT_GE(settled.counters.virtual_time, 5s) << "what happened after 2 s was news";
    EXPECT_LE(settled.counters.virtual_time, 5200ms);

    const outcome unsettled = run(diary(0s), undisturbed(diary(0s)));
    EXPECT_EQ(unsettled.verdict, verdict::violated);
    EXPECT_GE(unsettled.counters.virtual_time, 19s);
}

}  // namespace foreign_test
