#include <partita/corpus/corpus.hpp>

#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>

#include "opening.hpp"
#include "rows.hpp"

namespace partita {

namespace store = detail::store;

struct corpus::connection {
    store::database file;
    access mode = access::read;
    corpus_options options;

    [[nodiscard]] result<void> check_writable() const {
        if (mode == access::write) return {};
        return file.failure(error_code::unavailable, "was opened for reading only");
    }

    /// Runs `body` in a write transaction.
    [[nodiscard]] result<void> change(const std::function<result<void>()>& body) const {
        return check_writable().and_then(
            [&] { return store::transact(file, store::lock_mode::immediate, body); });
    }

    /// Runs one statement that must change the row whose id is the first parameter.
    [[nodiscard]] result<void> change_row(std::string_view sql,
                                          store::query_parameters parameters) const {
        return change([&]() -> result<void> {
            auto status = file.query(sql, parameters);
            if (!status || sqlite3_changes(file.handle()) != 0) return status;
            const auto id = std::get<std::string_view>(*parameters.begin());
            return file.failure(error_code::not_found, "no counterexample " + escaped(id));
        });
    }
};

corpus::corpus(std::unique_ptr<connection> handle) : connection_(std::move(handle)) {}
corpus::corpus(corpus&&) noexcept = default;
corpus& corpus::operator=(corpus&&) noexcept = default;
corpus::~corpus() = default;

result<corpus> corpus::open(const std::filesystem::path& path, access mode,
                            const corpus_options& options) {
    return store::open_corpus_file(
               {.path = path, .write = mode == access::write, .busy_timeout = options.busy_timeout})
        .map([&](store::database&& file) {
            return corpus(std::make_unique<connection>(connection{std::move(file), mode, options}));
        });
}

result<bool> corpus::add(const counterexample& finding) {
    const store::database& file = connection_->file;
    bool is_new = false;
    const auto insert = [&] {
        return store::find_row(file, finding.id).and_then([&](const auto& entry) {
            is_new = !entry;
            return is_new ? store::put_row(file, finding) : result<void>();
        });
    };
    return store::check_storable(finding, file)
        .and_then([&] { return connection_->change(insert); })
        .map([&] { return is_new; });
}

result<std::vector<counterexample>> corpus::list(std::vector<error>* damaged) const {
    std::vector<counterexample> entries;
    const auto visit = [&](store::query_row row) -> result<void> {
        auto entry = store::read_row(row, connection_->file);
        if (entry) {
            entries.push_back(std::move(*entry));
        } else if (damaged != nullptr) {
            damaged->push_back(std::move(entry.error()));
        } else {
            return tl::unexpected(entry.error());
        }
        return {};
    };
    return connection_->file.query(store::select_rows("ORDER BY id"), {}, visit).map([&] {
        return std::move(entries);
    });
}

result<counterexample> corpus::find(std::string_view prefix) const {
    const store::database& file = connection_->file;
    counterexample entry;
    const auto read = [&] {
        return store::resolve_prefix(file, prefix)
            .and_then([&](const std::string& id) { return store::find_row(file, id); })
            .map([&](const auto& row) { entry = row.value_or(counterexample{}); });
    };
    // One snapshot: between the two queries another process might remove the row.
    return store::transact(file, store::lock_mode::deferred, read).map([&] { return entry; });
}

result<void> corpus::remove(std::string_view id) {
    return connection_->change_row("DELETE FROM counterexamples WHERE id = ?1", {id});
}

result<void> corpus::set_status(std::string_view id, counterexample_status status) {
    return connection_->change_row("UPDATE counterexamples SET status = ?2 WHERE id = ?1",
                                   {id, to_text(status)});
}

result<void> corpus::set_trace_hash(std::string_view id, std::uint64_t hash) {
    return connection_->change_row("UPDATE counterexamples SET trace_hash = ?2 WHERE id = ?1",
                                   {id, to_hex(hash)});
}

result<std::size_t> corpus::merge(const std::filesystem::path& other) {
    const auto source = connection_->check_writable().and_then([&] {
        return store::open_corpus_file(
            {.path = other, .busy_timeout = connection_->options.busy_timeout});
    });
    if (!source) return tl::unexpected(source.error());
    std::size_t new_rows = 0;
    const auto copy = [&] {
        return store::merge_rows(connection_->file, *source).map([&](auto count) {
            new_rows = count;
        });
    };
    return connection_->change(copy).map([&] { return new_rows; });
}

}  // namespace partita
