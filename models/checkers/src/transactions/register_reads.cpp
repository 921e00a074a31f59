// What the reads of transactions on registers show without a search.

#include <map>

#include "transaction_view.hpp"

namespace partita::detail {
namespace {

class register_read_checker {
   public:
    register_read_checker(transaction_view& view, step_meter& meter) : view_(view), meter_(meter) {}

    void run() {
        for (std::uint32_t each = 0; each < view_.committed.size(); ++each) check_transaction(each);
        std::vector<std::uint32_t> version_of(view_.appends.size(), none);
        for (std::uint32_t number = 0; number < view_.appends.size(); ++number) {
            const transaction_append& write = view_.appends[number];
            if (!write.last || !view_.committed[write.transaction]) continue;
            version_of[number] = static_cast<std::uint32_t>(view_.versions[write.key].size());
            view_.versions[write.key].push_back({number, {}});
        }
        for (const auto& [read, source] : external_reads_) {
            std::uint32_t version = read->value->nothing() ? 0 : none;
            if (source != none) version = version_of[source];
            if (version != none)
                view_.versions[read->key][version].readers.push_back(read->transaction);
            if (source != none)
                add_edge(view_.writer(source), read->transaction, write_read, source);
            const auto next = successors_.find({read->key, *read->value});
            if (next != successors_.end())
                add_edge(read->transaction, view_.writer(next->second), read_write, next->second);
        }
    }

   private:
    /// What a transaction has done with one key so far.
    struct key_use {
        const history_value* value = nullptr;
        const transaction_read* external_read = nullptr;
    };

    [[nodiscard]] std::string value_text(const transaction_read& read) const {
        return shortened(to_text(*read.value)) + " in " + to_text(view_.keys[read.key]);
    }
    void add_edge(std::uint32_t earlier, std::uint32_t later, edge_kinds kind,
                  std::uint32_t write) {
        if (earlier != later && view_.committed[earlier])
            view_.read_edges.push_back({earlier, later, kind, write});
    }

    void check_transaction(std::uint32_t transaction) {
        std::map<std::uint32_t, key_use> keys;
        std::uint32_t next = view_.first_append[transaction];
        const auto write_until = [&](std::uint32_t micro) {
            for (; next < view_.first_append[transaction + 1] && view_.appends[next].micro < micro;
                 ++next) {
                key_use& use = keys[view_.appends[next].key];
                use.value = view_.appends[next].value;
                if (view_.appends[next].last && use.external_read != nullptr)
                    add_update(*use.external_read, next);
            }
        };
        for (const transaction_read& read : view_.reads_of(transaction)) {
            meter_.spend();
            write_until(read.micro);
            key_use& use = keys[read.key];
            const history_value* const expected = std::exchange(use.value, read.value);
            if (expected != nullptr && *expected == *read.value) continue;
            external_reads_.emplace_back(&read, check_source(read));
            if (expected == nullptr) {
                use.external_read = &read;
                continue;
            }
            view_.report("internal", {transaction}, [&](quoter& quote) {
                return quote(transaction) + " observed " + value_text(read) +
                       ", but had read or written " + shortened(to_text(*expected)) + " there";
            });
        }
        write_until(none);
    }

    /// Returns the write that the read observed, or none.
    std::uint32_t check_source(const transaction_read& read) {
        if (read.value->nothing()) return none;
        const auto source = view_.append_of.find({read.key, *read.value});
        if (source == view_.append_of.end()) {
            view_.report("value never written", {read.transaction}, [&](quoter& quote) {
                return quote(read.transaction) + " observed " + value_text(read) +
                       ", which no transaction wrote";
            });
            return none;
        }
        const transaction_append& write = view_.appends[source->second];
        const auto report = [&](const char* kind, const char* ending) {
            view_.report(kind, {read.transaction, write.transaction}, [&](quoter& quote) {
                const std::string reader = quote(read.transaction);
                return reader + " observed the write of " + view_.text_of(write) + " by " +
                       quote(write.transaction) + ending;
            });
        };
        if (view_.outcome(write.transaction) == response_kind::fail) {
            report("G1a", ", which failed: an aborted read");
        } else if (write.transaction == read.transaction) {
            if (write.micro > read.micro) report("future read", " before that write");
        } else {
            view_.committed[write.transaction] = true;
            if (!write.last) report("G1b", ", which then overwrote it: an intermediate read");
        }
        return source->second;
    }

    /// A transaction that reads a value and then writes the key creates a later version.
    void add_update(const transaction_read& read, std::uint32_t write) {
        const std::uint32_t first =
            view_.writer(successors_.try_emplace({read.key, *read.value}, write).first->second);
        const auto source = view_.append_of.find({read.key, *read.value});
        if (source != view_.append_of.end() && view_.appends[source->second].last)
            add_edge(view_.writer(source->second), read.transaction, write_write, write);
        if (first == read.transaction) return;
        view_.report("lost update", {read.transaction, first}, [&](quoter& quote) {
            return quote(read.transaction) + " and " + quote(first) + " both observed " +
                   value_text(read) + " and then overwrote it";
        });
    }

    transaction_view& view_;
    step_meter& meter_;
    std::vector<std::pair<const transaction_read*, std::uint32_t>> external_reads_;  // and sources
    keyed_values<std::uint32_t> successors_;  // the write of a transaction that had read the value
};

}  // namespace

void check_register_reads(transaction_view& view, step_meter& meter) {
    register_read_checker(view, meter).run();
}

}  // namespace partita::detail
