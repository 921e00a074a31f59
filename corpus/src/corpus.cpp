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

    void check_writable() const {
        if (mode != access::write)
            file.refuse(error_code::unavailable, "was opened for reading only");
    }

    /// Runs one statement that must change the row whose id is the first parameter.
    [[nodiscard]] result<void> change_row(std::string_view sql,
                                          const store::query_parameters& parameters,
                                          bool removes = false) const {
        return detail::as_result([&] {
            check_writable();
            const store::transaction change(file, store::lock_mode::immediate);
            const auto id = std::get<std::string_view>(parameters.front());
            if (file.change(sql, parameters) == 0)
                file.refuse(error_code::not_found, "no counterexample " + escaped(id));
            if (removes) store::remove_inputs(file, id);
            change.commit();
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
    return detail::as_result([&] {
        const store::database& file = connection_->file;
        store::check_storable(finding, file);
        connection_->check_writable();
        const store::transaction change(file, store::lock_mode::immediate);
        const bool is_new = !store::find_row(file, finding.id);
        if (is_new) store::put_row(file, finding);
        change.commit();
        return is_new;
    });
}

result<std::vector<counterexample>> corpus::list(std::vector<error>* damaged) const {
    return detail::as_result([&] {
        std::vector<counterexample> entries;
        for (store::cursor row(connection_->file, store::select_rows("ORDER BY id")); row.next();) {
            try {
                entries.push_back(store::read_row(row, connection_->file));
            } catch (const detail::failure& damage) {
                if (damaged == nullptr) throw;
                damaged->push_back(damage.cause());
            }
        }
        return entries;
    });
}

result<counterexample> corpus::find(std::string_view prefix) const {
    return detail::as_result([&] {
        const store::database& file = connection_->file;
        // Without it, another process might remove the row between the two queries.
        const store::transaction snapshot(file, store::lock_mode::deferred);
        return store::find_row(file, store::resolve_prefix(file, prefix))
            .value_or(counterexample{});
    });
}

result<void> corpus::remove(std::string_view id) {
    return connection_->change_row("DELETE FROM counterexamples WHERE id = ?1", {id}, true);
}

result<void> corpus::replace(std::string_view id, const counterexample& finding) {
    return detail::as_result([&] {
        const store::database& file = connection_->file;
        store::check_storable(finding, file);
        connection_->check_writable();
        const store::transaction change(file, store::lock_mode::immediate);
        file.change("DELETE FROM counterexamples WHERE id = ?1", {id});
        store::remove_inputs(file, id);
        if (!store::find_row(file, finding.id)) store::put_row(file, finding);
        change.commit();
    });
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
    return detail::as_result([&] {
        connection_->check_writable();
        const store::database& file = connection_->file;
        const store::database source = detail::value_or_throw(store::open_corpus_file(
            {.path = other, .busy_timeout = connection_->options.busy_timeout}));
        const store::transaction change(file, store::lock_mode::immediate);
        std::size_t new_rows = 0;
        for (store::cursor row(source, store::select_rows("ORDER BY id")); row.next();) {
            const counterexample entry = store::read_row(row, source);
            const std::optional<counterexample> current = store::find_row(file, entry.id);
            if (!current) ++new_rows;
            const counterexample winner = current ? store::merged(*current, entry) : entry;
            if (winner != current) store::put_row(file, winner);
        }
        change.commit();
        return new_rows;
    });
}

}  // namespace partita
