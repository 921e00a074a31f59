// Requirements for every row of the fault table. A new row needs no change here.

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <iterator>
#include <string>

#include <partita/faults/fault_row.hpp>
#include <partita/faults/kind.hpp>
#include <partita/faults/weaken.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/text/list.hpp>

namespace table_test {

using namespace partita;
using namespace std::chrono_literals;

std::string drawn_node() { return "n" + std::to_string(*rc::gen::inRange(1, 9)); }
std::string drawn_time() {
    return to_text(duration(*rc::gen::inRange<std::int64_t>(1, 3'600'000'000'000)));
}
bool drawn_coin() { return *rc::gen::arbitrary<bool>(); }

std::vector<const window_form*> windows() {
    std::vector<const window_form*> all;
    for (const fault_kind kind : all_fault_kinds()) {
        for (const window_form& each : row_of(kind).windows) all.push_back(&each);
    }
    for (const window_form& each : lifting_forms) all.push_back(&each);
    return all;
}
std::vector<const site_form*> sites() {
    std::vector<const site_form*> all;
    for (const fault_kind kind : all_fault_kinds()) {
        for (const site_form& each : row_of(kind).sites) all.push_back(&each);
    }
    return all;
}

void add_words(fault_word shape, const window_form& form, std::vector<std::string>& to) {
    switch (shape) {
        case fault_word::none:
        case fault_word::event:
            return;
        case fault_word::node:
            return to.push_back(drawn_node());
        case fault_word::peer:
            if (drawn_coin()) to.push_back(drawn_node());
            return;
        case fault_word::time:
            if (drawn_coin()) to.push_back(drawn_time());
            return;
        case fault_word::bit:
            if (drawn_coin())
                to.insert(to.end(), {"bit", std::to_string(*rc::gen::inRange(0, 99))});
            return;
        case fault_word::groups:
            to.insert(to.end(), {"{", drawn_node(), "}", "{", drawn_node(), drawn_node(), "}"});
            return;
        case fault_word::own:
            to.emplace_back(form.own->example);
            return;
        case fault_word::rest:
            return to.push_back(*rc::gen::string<std::string>());
    }
}

/// Draws the beginning or the end of any fault.
fault_step drawn_fault() {
    const window_form& form = **rc::gen::elementOf(windows());
    const bool custom = &form == custom_row.windows.data();
    fault_step words{custom ? "byzantine" : std::string(form.name), {}};
    for (const fault_word each : form.words) add_words(each, form, words.arguments);
    return form.ended_by != form.name && drawn_coin() ? end(words) : words;
}

deviation drawn_deviation() {
    const site_form& form = **rc::gen::elementOf(sites());
    const std::string message = drawn_node() + " -> " + drawn_node() +
                                (drawn_coin() ? " on at" : "") + " commit #" +
                                std::to_string(*rc::gen::inRange(1, 9));
    const bool is_sent = form.place != site_place::received_packet && drawn_coin();
    const std::string site_prefix = drawn_node() + (is_sent ? " at send " : " at receive ");
    const bool of_disk = form.place < site_place::packet &&
                         (form.place >= site_place::disk || (form.at_node() && drawn_coin()));
    const std::string label = form.place == site_place::at_rest ? drawn_node() + " at rest db #1"
                              : form.place == site_place::choice
                                  ? drawn_node() + " at choice slot #1"
                              : form.place == site_place::backlog ? drawn_node() + " at backlog #1"
                              : of_disk                           ? drawn_node() + " at write db #2"
                              : form.at_node()                    ? site_prefix + message
                              : form.place == site_place::local ? drawn_node() + " at timer tick #3"
                                                                : message;
    const std::string visit =
        drawn_node() + (drawn_coin() ? " thread 2" : "") +
        (form.place == site_place::loopback ? " at loopback reply for SET #1" : " at sell+0x1c #1");
    deviation words{
        std::string(form.verb), site_label(form.place >= site_place::thread ? visit : label), {}};
    if (form.argument == fault_word::none || (!form.required && drawn_coin())) return words;
    words.arguments = {std::string(form.keyword)};
    if (form.argument == fault_word::event) {
        words.arguments.insert(words.arguments.end(), {"n1", "->", "n2", "ack", "#1"});
    } else if (form.argument == fault_word::groups) {
        words.arguments.insert(words.arguments.end(), {"{", drawn_node(), drawn_node(), "}"});
    } else if (form.argument == fault_word::rest) {
        words.arguments.insert(words.arguments.end(), {"byzantine", "bitflip"});
    } else {
        words.arguments.push_back(form.argument == fault_word::time ? drawn_time()
                                  : form.argument == fault_word::bit
                                      ? "17"
                                      : std::string(form.own->example));
    }
    return words;
}

result<read_fault> read(const fault_step& words) { return parse_fault(words, {"byzantine"}); }

RC_GTEST_PROP(fault_table, every_fault_and_its_end_can_be_parsed, ()) {
    const fault_step words = drawn_fault();
    const auto parsed = read(words);
    RC_ASSERT(parsed.has_value());
    const auto line = parse_schedule("app x\n" + to_text(step{words}) + "\n");
    RC_ASSERT(line.has_value());
    RC_ASSERT(std::get<fault_step>(line->steps.at(0)) == words);
    if (parsed->ends || parsed->form->ended_by == parsed->form->name) return;
    const auto over = read(end(words));
    RC_ASSERT(over.has_value());
    // `restart` ends faults of several kinds.
    RC_ASSERT(over->ends && (over->form == parsed->form || over->name == parsed->form->ended_by));
}

RC_GTEST_PROP(fault_table, every_action_round_trips, ()) {
    const deviation words = drawn_deviation();
    const auto action = parse_action(words);
    RC_ASSERT(action.has_value());
    RC_ASSERT(action->form->verb == words.action);
    RC_ASSERT(words_of(*action) == words.arguments);
    const auto line = parse_schedule("app x\n" + to_text(words) + "\n");
    RC_ASSERT(line.has_value());
    RC_ASSERT(line->deviations.at(0) == words);
}

RC_GTEST_PROP(fault_table, random_words_are_read_or_refused_in_one_line, ()) {
    const auto some = [] {
        return *rc::gen::element<std::string>("omission", "end", "partition", "{", "}", "n1", "n2",
                                              "n0", "3s", "bit", "7", "heal", "crash", "restart",
                                              "corruption", "link_delay", "one_way", "");
    };
    fault_step words{some(), {}};
    for (int left = *rc::gen::inRange(0, 7); left > 0; --left) words.arguments.push_back(some());
    const auto parsed = read(words);
    if (parsed) return;
    RC_ASSERT(!parsed.error().message.empty());
    RC_ASSERT(parsed.error().message.find('\n') == std::string::npos);
}

TEST(fault_table, invalid_faults_are_refused) {
    const auto refused = [](const std::string& line) {
        const auto read = parse_schedule("app x\nfault " + line + "\n");
        return read && !parse_fault(std::get<fault_step>(read->steps.at(0))).has_value();
    };
    for (const char* line : {"omission",
                             "omission 7",
                             "omission n1 n2 n3",
                             "egress_delay n1 300",
                             "partition { n1 }",
                             "partition n1 n2",
                             "partition { n1 } { 3s }",
                             "crash",
                             "crash n1 n2",
                             "end",
                             "end crash n1",
                             "end restart n1",
                             "end pause n1",
                             "end heal",
                             "end resolve_all",
                             "end end",
                             "corruption n1 bit",
                             "corruption n1 bit x",
                             "heal n1",
                             "byzantine n1",
                             "crash n/1"}) {
        EXPECT_TRUE(refused(line)) << line;
    }
    EXPECT_FALSE(refused("crash n1"));
}

TEST(fault_table, invalid_deviations_are_refused) {
    const auto refused = [](const std::string& line) {
        const auto read = parse_schedule("app x\n" + line + "\n");
        return read && !parse_action(read->deviations.at(0)).has_value();
    };
    for (const char* line : {"forget n1 -> n2 a #1",
                             "omit n1 -> n2 a #1 by 3s",
                             "delay n1 -> n2 a #1",
                             "delay n1 -> n2 a #1 for 3s",
                             "delay n1 -> n2 a #1 by soon",
                             "crash n1 -> n2 a #1",
                             "omit n1 at send n1 -> n2 a #1",
                             "corrupt n1 -> n2 a #1 bit x",
                             "pause n1 at send n1 -> n2 a #1",
                             "rewrite n1 -> n2 a #1",
                             "pause n1 at sync #1",
                             "hold n1 -> n2 a #1 until n2",
                             "hold n1 -> n2 a #1 until n2 at sync #1",
                             "hold n1 at send n1 -> n2 a #1 past 1",
                             "reorder n1 at timer a #1 past 1",
                             "crash n1 at read db #1",
                             "keep n1 at sync db #1",
                             "fill n1 at sync db #1",
                             "keep n1 at write db #1 sectors 0",
                             "keep n1 at write db #1 sectors 3..2",
                             "split n1 -> n2 a #1",
                             "split n1 at send n1 -> n2 a #1",
                             "join n1 at write db #1",
                             "reset n1 at timer a #1",
                             "reset n1 after n1 -> n2 a #1",
                             "freeze n1 at timer a #1",
                             "kill n1 at timer a #1 for 0s"}) {
        EXPECT_TRUE(refused(line)) << line;
    }
    for (const char* line :
         {"crash n1 at send n1 -> n2 a #1 for 5s", "crash n1 at sync #1",
          "restart n2 after n1 -> n2 a #1", "restart n1 after n2 at timer b #3",
          "hold n1 -> n2 a #1 until n2 at timer b #3", "hold n1 -> n2 a #1 until quiet",
          "reorder n1 -> n2 a #1 until n3 -> n2 c #1"}) {
        EXPECT_FALSE(refused(line)) << line;
    }
}

TEST(fault_table, shorthands_print_as_the_matching_fault_lines) {
    const auto line = [](const fault_step& words) { return to_text(step{words}); };
    EXPECT_EQ(line(partition({"n1"}, {"n2", "n3"})), "fault partition { n1 } { n2 n3 }");
    EXPECT_EQ(line(end(one_way_partition({"n1"}, {"n2"}))), "fault end one_way { n1 } { n2 }");
    EXPECT_EQ(line(send_omission("n1", "n2")), "fault send_omission n1 n2");
    EXPECT_EQ(line(egress_delay("n1", "", 5s)), "fault egress_delay n1 5s");
    EXPECT_EQ(line(end(crash("n1"))), "fault restart n1");
    EXPECT_EQ(line(end(pause("n1"))), "fault resume n1");
    EXPECT_EQ(line(end({"stop", {"n1", "3s"}})), "fault restart n1");
    EXPECT_EQ(line(end({"freeze", {"n1"}})), "fault thaw n1");
    EXPECT_EQ(line(resolve_all_with_crash()), "fault resolve_all_with_crash");
}

TEST(fault_table, kinds_have_names_and_faults_have_nodes) {
    EXPECT_EQ(read(crash("n1"))->kind, fault_kind::crash);
    EXPECT_EQ(read(partition({"n1"}, {"n2", "n3"}))->nodes().size(), 3U);
    EXPECT_EQ(read(send_omission("n1", "n2"))->nodes(),
              (std::vector{node_id("n1"), node_id("n2")}));
    for (const fault_kind kind : all_fault_kinds())
        EXPECT_EQ(parse_fault_kind(to_text(kind)).value(), kind);
    EXPECT_FALSE(parse_fault_kind("weather").has_value());
}

TEST(fault_table, a_partition_cuts_off_all_but_the_largest_group) {
    const node_id a("n1"), b("n2"), c("n3");
    EXPECT_EQ(cut_off_by({{a}, {b, c}}), (std::vector{a}));
    EXPECT_EQ(cut_off_by({{b, c}, {a}}), (std::vector{a}));
    EXPECT_EQ(cut_off_by({{a}, {b}}), (std::vector{a}));
    EXPECT_EQ(cut_off_by({{a}, {b}, {c}}), (std::vector{a, b}));
    EXPECT_TRUE(cut_off_by({}).empty());
}

TEST(fault_table, a_plan_allows_its_kinds_in_a_fixed_order_and_size) {
    fault_plan plan;
    const std::vector<message_rewrite> rewrites{{"no", 1, {}}, {"yes", 1, {}}};
    const std::vector<node_id> nodes{node_id("n1"), node_id("n2")};
    EXPECT_TRUE(actions_of({plan, rewrites, nodes, {}}).empty());
    plan.allow(fault_kind::crash).allow(fault_kind::corruption, 2).allow(fault_kind::omission, 1);
    plan.sized(fault_kind::crash, 2s);
    std::vector<std::string> verbs;
    for (const site_action& each : actions_of({plan, rewrites, nodes, {}}))
        verbs.push_back(std::string(each.form->verb) + each.arguments.text);
    EXPECT_EQ(verbs,
              (std::vector<std::string>{"omit", "corrupt", "rewriteno", "rewriteyes", "crash"}));
    EXPECT_EQ(actions_of({plan, rewrites, nodes, {}}).back().arguments.time, 2s);
}

std::vector<std::string> offered(const fault_plan& plan, std::size_t nodes,
                                 const std::vector<fault_step>& custom = {}) {
    std::vector<node_id> all;
    for (std::size_t number = 1; number <= nodes; ++number)
        all.emplace_back("n" + std::to_string(number));
    std::vector<std::string> lines;
    for (const site_action& each : actions_of({plan, {}, all, custom}))
        lines.push_back(joined(words_of(each), " "));
    return lines;
}

TEST(fault_table, a_search_is_offered_temporary_crashes_and_all_partition_shapes) {
    EXPECT_EQ(offered(fault_plan::of(fault_kind::crash), 3),
              (std::vector<std::string>{"", "until quiet", ""}));
    EXPECT_EQ(offered(fault_plan::of(fault_kind::partition), 3),
              (std::vector<std::string>{"", "for 5s", "", "for 5s", "", "for 5s"}));
    const auto of_four = offered(fault_plan::of(fault_kind::partition), 4);
    EXPECT_EQ(of_four.size(), 10U) << "and each pair";
    EXPECT_EQ(of_four.at(2), "with { n1 }");
    EXPECT_EQ(offered(fault_plan::of(fault_kind::custom), 3, {{"byzantine", {"bitflip"}}}),
              (std::vector<std::string>{"with byzantine bitflip"}));
}

TEST(fault_table, a_plan_prints_all_its_bounds) {
    fault_plan plan = fault_plan::of(fault_kind::delay, 2).allow(fault_kind::crash, 1);
    EXPECT_EQ(
        in_words(plan),
        "omissions 0, delays <= 2 (after any later event of the node), crashes <= 1 (between any "
        "two events of the node; permanent, immediate restart, until quiet), faulty nodes <= 1");
    (void)plan.allow(fault_kind::crash, 0).sized(fault_kind::delay, {10ms, 1s});
    EXPECT_EQ(in_words(plan), "omissions 0, delays <= 2 (10ms, 1s), crashes 0");
}

// ---- weakening ----

schedule drawn_schedule() {
    schedule result{{"x", {{"nodes", "4"}}}, {command{"n1", "go", {}}}, {}};
    for (int left = *rc::gen::inRange(0, 4); left > 0; --left)
        result.steps.push_back(drawn_fault());
    for (int left = *rc::gen::inRange(0, 4); left > 0; --left)
        result.deviations.push_back(drawn_deviation());
    return canonical(result);
}

RC_GTEST_PROP(weaker, every_result_is_valid_and_not_longer, ()) {
    const schedule from = drawn_schedule();
    for (const schedule& each : weaker(from, {"n1 -> n2 commit #1", "n3 -> n1 ack #2"})) {
        RC_ASSERT(each != from);
        RC_ASSERT(each.steps.size() + each.deviations.size() <=
                  from.steps.size() + from.deviations.size());
        for (const step& one : each.steps) {
            if (const auto* words = std::get_if<fault_step>(&one))
                RC_ASSERT(read(*words).has_value());
        }
        for (const deviation& one : each.deviations) RC_ASSERT(parse_action(one).has_value());
        RC_ASSERT(parse_schedule(to_text(each)).value() == each);
    }
}

RC_GTEST_PROP(weaker, terminates, ()) {
    schedule now = drawn_schedule();
    for (int steps = 0;; ++steps) {
        RC_ASSERT(steps < 100);
        const auto all = weaker(now, {"n1 -> n2 commit #1"});
        if (all.empty()) break;
        now = all[static_cast<std::size_t>(*rc::gen::inRange(0, 1'000)) % all.size()];
    }
}

TEST(weaker, turns_a_crash_into_isolation_then_omission_then_delay) {
    std::string chain;
    schedule now{{"x", {}}, {}, {{"crash", site_label("n2 at receive n1 -> n2 commit #1"), {}}}};
    for (;;) {
        const auto all = weaker(now, {});
        if (all.empty()) break;
        now = all.back();
        chain += to_text(now.deviations[0]) + "\n";
    }
    EXPECT_EQ(chain,
              "isolate n2 at receive n1 -> n2 commit #1\n"
              "omit n1 -> n2 commit #1\n"
              "delay n1 -> n2 commit #1 by 3s\n");
}

std::vector<std::string> lines_of(const std::vector<schedule>& all) {
    std::vector<std::string> lines;
    for (const schedule& each : all) {
        const std::string text = to_text(each);
        lines.push_back(text.substr(text.find("app x\n") + std::string_view("app x\n").size()));
    }
    return lines;
}

TEST(milder_for_programs, turns_crashes_into_kills_and_pauses_into_freezes) {
    const schedule base = *parse_schedule(
        "app x\nfault pause n2\nfault resume n2\nrestart n1 at send n1 -> n2 a #1\n");
    const label_list sites{"n1 at write db #1\nn2 at write db #1\nn1 at send n1 -> n2 a #1\n"};
    EXPECT_EQ(lines_of(milder_for_programs(base, sites)),
              (std::vector<std::string>{
                  "fault freeze n2\nfault thaw n2\nrestart n1 at send n1 -> n2 a #1\n",
                  "fault pause n2\nfault resume n2\nkill n1 at send n1 -> n2 a #1 for 1ms\n",
                  "fault pause n2\nfault resume n2\nkill n1 at write db #1 for 1ms\n"}));
}

TEST(milder_for_programs, drops_kept_writes_when_no_crash_is_left) {
    schedule killed;
    killed.deviations.push_back({"kill", site_label("n1 at sync db #2"), {}});
    schedule base = killed;
    base.deviations.push_back({"keep", site_label("n1 at write db #1"), {}});
    EXPECT_EQ(milder_for_programs(base, {}), std::vector{killed});
}

RC_GTEST_PROP(milder_for_programs, terminates_together_with_weaker, ()) {
    schedule now = drawn_schedule();
    for (int steps = 0;; ++steps) {
        RC_ASSERT(steps < 100);
        std::vector<schedule> all = milder_for_programs(now, {});
        std::ranges::move(weaker(now, {}), std::back_inserter(all));
        if (all.empty()) break;
        now = *rc::gen::elementOf(all);
        for (const deviation& each : now.deviations) RC_ASSERT(parse_action(each).has_value());
    }
}

}  // namespace table_test
