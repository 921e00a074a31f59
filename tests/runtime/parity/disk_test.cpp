#include <algorithm>

#include <partita/runtime/file_port.hpp>
#include <partita/text/list.hpp>

#include "parity_program.hpp"

namespace partita::parity::disk_test {

class parity_of_disks : public parity {};
INSTANTIATE_TEST_SUITE_P(on, parity_of_disks, both_networks, network_name);

bool write(disk_file& file, std::uint64_t offset, const std::string& text) {
    return file.write(offset, std::as_bytes(std::span(text))).has_value();
}
std::string all_of(disk_file& file) {
    std::string text(100, '?');
    text.resize(file.read(0, std::as_writable_bytes(std::span(text))).value());
    std::replace(text.begin(), text.end(), '\0', '0');
    return text;
}

TEST_P(parity_of_disks, files_follow_posix_and_survive_when_synced) {
    cluster_->start({.nodes = 1});
    run_on("n1", [](fiber_context& self) {
        file_port& files = self.files();
        const auto missing = files.open("db", false);
        say(self, !missing && missing.error() == disk_error::not_found ? "none" : "there");
        const auto file = files.open("db", true).value();
        bool done = write(*file, 4, "tail");
        say(self, all_of(*file) + " " + std::to_string(file->size().value()));
        done = done && write(*file, 0, "head") && file->resize(6) && file->resize(7);
        say(self, all_of(*file));
        done = done && write(*files.open("old", true).value(), 0, "x") && files.rename("db", "old");
        say(self, joined(files.names()) + ": " + all_of(*files.open("old", false).value()));
        done = done && files.remove("old") && !files.remove("old") && !files.rename("old", "db");
        say(self, std::to_string(files.names().size()) + " names, and still " + all_of(*file));
        const auto durable = files.open("kept", true).value();
        done = done && write(*durable, 0, "for good") && durable->sync() && files.sync_names();
        say(self, done ? "done" : "failed");
    });
    EXPECT_EQ(notes_on("n1", 6), (texts{"none", "0000tail 8", "headta0", "old: headta0",
                                        "0 names, and still headta0", "done"}));
    cluster_->stop("n1");
    cluster_->restart("n1");
    run_on("n1", [](fiber_context& self) {
        say(self, all_of(*self.files().open("kept", false).value()));
    });
    EXPECT_EQ(notes_on("n1", 7).back(), "for good");
}

/// Writes three batches at once and records when each is stored.
struct batch_writer {
    using accepts = messages<written>;
    std::vector<request_id> requests;
    void on_start(context& self) {
        for (const char* key : {"a", "b", "c"})
            requests.push_back(self.write({{key, "1"}, {"x", key}}));
    }
    void on_message(context& self, const written& it) {
        const auto index = std::find(requests.begin(), requests.end(), it.id) - requests.begin();
        const std::string key(1, static_cast<char>('a' + index));
        say(self, key + (it.error ? " failed" : self.storage().value_of(key) ? " is there" : "?"));
    }
};

TEST_P(parity_of_disks, batches_become_durable_in_their_order_and_a_fiber_waits_for_its_own) {
    cluster_->start({.nodes = 1});
    cluster_->on("n1", [](partita::node& here) { here.spawn<batch_writer>("clerk"); });
    EXPECT_EQ(notes_on("n1", 3), (texts{"a is there", "b is there", "c is there"}));
    run_on("n1", [](fiber_context& self) {
        const bool done = self.sync_write({{"a", std::nullopt}, {"d", "2"}}).has_value();
        say(self, (done ? "" : "failed ") + joined(self.storage().keys()));
    });
    EXPECT_EQ(notes_on("n1", 4).back(), "b, c, d, x");
    cluster_->stop("n1");
    cluster_->restart("n1");
    run_on("n1", [](fiber_context& self) {
        say(self, joined(self.storage().keys()) + " " + *self.storage().value_of("x"));
    });
    EXPECT_EQ(notes_on("n1", 5).back(), "b, c, d, x c");
}

}  // namespace partita::parity::disk_test
