#include <partita/applications/sqlite.hpp>

#include <sqlite3.h>

#include <array>
#include <chrono>
#include <map>
#include <string>
#include <vector>

#include <partita/runtime/node.hpp>
#include <partita/sqlite/vfs.hpp>

#include "common/notes.hpp"

namespace partita::sqlite {
namespace {

// Rows are large relative to pages, and pages relative to sectors, the cache and the WAL, so a few
// transactions exercise all of SQLite's mechanisms. The copies reveal partially written rows.
#define PARTITA_COPIES(value) "replace(printf('%99c', ' '), ' ', " value ")"

// The database is always created with synchronous=extra, regardless of the parameter.
constexpr const char* small_pages =
    "PRAGMA page_size = 1024; PRAGMA cache_size = 5; PRAGMA wal_autocheckpoint = 9; "
    "PRAGMA synchronous = extra";
constexpr const char* schema =
    "CREATE TABLE IF NOT EXISTS pair(key TEXT PRIMARY KEY, value INTEGER, "
    "copies TEXT CHECK (copies = " PARTITA_COPIES("value") "))";
constexpr const char* contents =
    "SELECT ifnull(group_concat(key || '=' || value, ' '), 'nothing') FROM "
    "(SELECT key, value FROM pair ORDER BY key)";

struct statement {
    const char* usage;
    const char* summary;
    const char* sql;
    bool is_transaction = true;
};
constexpr std::array statements{
    statement{"insert KEY VALUE", "writes one row",
              "INSERT OR REPLACE INTO pair VALUES(?1, ?2, " PARTITA_COPIES("?2") ")"},
    statement{"fill VALUE", "writes all rows",
              "UPDATE pair SET value = ?1, copies = " PARTITA_COPIES("?1")},
    statement{"delete KEY", "deletes one row", "DELETE FROM pair WHERE key = ?1"},
    statement{"read KEY", "reads one row", "SELECT value FROM pair WHERE key = ?1", false},
    statement{"checkpoint", "copies the WAL, if there is one, into the database",
              "PRAGMA wal_checkpoint(TRUNCATE)", false},
    statement{"vacuum", "rewrites the whole database", "VACUUM", false},
};
#undef PARTITA_COPIES

// ---- the database of a node --------------------------------------------------------------------

struct execute {
    std::uint32_t statement = 0;
    std::vector<std::string> arguments;
};
PARTITA_MESSAGE(execute, statement, arguments)
struct executed {
    bool done = false;
    std::string answer;  ///< the first value of the result, or the error
};
PARTITA_MESSAGE(executed, done, answer)

// Notes.
/// The contents of the database if the current transaction commits.
struct committing {
    std::string contents;
};
PARTITA_MESSAGE(committing, contents)
struct committed {};
PARTITA_MESSAGE(committed)
struct recovered {
    std::string check;  ///< the result of the integrity check: `ok` or an error
    std::string contents;
};
PARTITA_MESSAGE(recovered, check, contents)

class database_actor {
   public:
    using accepts = messages<execute>;
    explicit database_actor(const settings& settings)
        : journal_("PRAGMA journal_mode = " + settings.value("journal")),
          synchronous_("PRAGMA synchronous = " + settings.value("synchronous")) {}
    database_actor(const database_actor&) = delete;
    database_actor& operator=(const database_actor&) = delete;
    ~database_actor() { sqlite3_close(database_); }

    void on_start(context& self) {
        const sqlite_turn turn(self);
        constexpr int flags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE;
        disk_failed_ = sqlite3_open_v2("db", &database_, flags, sqlite_vfs) != SQLITE_OK;
        sqlite3_exec(database_, small_pages, nullptr, nullptr, nullptr);
        const executed check = run("PRAGMA integrity_check");
        (void)run(journal_.c_str());
        (void)run(schema);
        (void)run(synchronous_.c_str());
        const executed found = run(contents);
        // A disk error is not a bug in the database.
        if (disk_failed_) return self.exit();
        self.note(recovered{check.answer, found.done ? found.answer : "nothing readable"});
    }
    void on_message(context& self, const execute& request) {
        const sqlite_turn turn(self);
        const statement& query = statements.at(request.statement);
        if (!query.is_transaction)
            return self.reply(self.caller(), run(query.sql, request.arguments));
        executed answer = run("BEGIN IMMEDIATE");
        if (answer.done) answer = run(query.sql, request.arguments);
        if (answer.done) answer = run(contents);
        if (answer.done) {
            self.note(committing{answer.answer});
            answer = run("COMMIT");
        }
        if (answer.done) {
            self.note(committed{});
        } else {
            (void)run("ROLLBACK");
        }
        self.reply(self.caller(), answer);
    }

   private:
    executed run(const char* sql, const std::vector<std::string>& arguments = {}) {
        sqlite3_stmt* handle = nullptr;
        int code = sqlite3_prepare_v2(database_, sql, -1, &handle, nullptr);
        for (int index = 0; const std::string& each : arguments)
            sqlite3_bind_text(handle, ++index, each.c_str(), -1, SQLITE_STATIC);
        executed result;
        while (code == SQLITE_OK || code == SQLITE_ROW) {
            code = sqlite3_step(handle);
            const auto* row = code == SQLITE_ROW ? sqlite3_column_text(handle, 0) : nullptr;
            if (row == nullptr) continue;
            // The least row, because versions of SQLite order the findings of a check differently.
            const std::string text = reinterpret_cast<const char*>(row);
            if (result.answer.empty() || text < result.answer) result.answer = text;
        }
        result.done = code == SQLITE_DONE;
        if (!result.done) result.answer = sqlite3_errmsg(database_);
        const int error = code & 0xff;  // without the bits of an extended code
        if (error == SQLITE_IOERR || error == SQLITE_FULL || error == SQLITE_CANTOPEN)
            disk_failed_ = true;
        sqlite3_finalize(handle);
        return result;
    }

    std::string journal_;
    std::string synchronous_;
    sqlite3* database_ = nullptr;
    bool disk_failed_ = false;
};

// ---- properties --------------------------------------------------------------------------------

std::optional<finding> passes_integrity_check(const evidence& trial) {
    for (const auto& each : trial.trace.notes<recovered>()) {
        if (each.value.check != "ok")
            return finding{"corrupt database", each.node.name() + " found: " + each.value.check};
    }
    return std::nullopt;
}

std::optional<finding> durable(const evidence& trial) {
    struct node_state {
        std::vector<std::string> acknowledged{"nothing"};
        std::vector<std::string> pending;  ///< unacknowledged; each may or may not survive
    };
    std::map<node_id, node_state> all;
    for (const traced_event& event : trial.trace.events()) {
        node_state& state = all[event.node];
        if (const auto note = note_in<committing>(trial.trace, event))
            state.pending.push_back(note->contents);
        if (note_in<committed>(trial.trace, event)) {
            state.acknowledged.push_back(state.pending.back());
            state.pending.clear();
        }
        const auto recovery = note_in<recovered>(trial.trace, event);
        if (!recovery) continue;
        const std::string& found = recovery->contents;
        const std::string& last = state.acknowledged.back();
        if (found != last && !common::contains(state.pending, found)) {
            const bool older = common::contains(state.acknowledged, found);
            return finding{older ? "lost transaction" : "half a transaction",
                           event.node.name() + " holds " + found + ", but had committed " + last};
        }
        state = {{found}, {}};
    }
    return std::nullopt;
}

command_definition command_of(std::uint32_t number, const argument_generator& arguments) {
    const statement& query = statements.at(number);
    return {.usage = query.usage,
            .about = query.summary,
            .run =
                [number](fiber_context& self, const command& request) {
                    const auto reply = self.call<executed>(self.local("database"),
                                                           execute{number, request.arguments},
                                                           std::chrono::seconds(1));
                    if (!reply) return response::unknown("timeout");
                    return reply->done ? response::ok(reply->answer)
                                       : response::fail(reply->answer);
                },
            .arguments = arguments};
}

}  // namespace

application database() {
    const argument_generator key = one_of({"a", "b", "c", "d", "e"});
    const argument_generator value = one_integer(1, 99);
    return define_application("sqlite")
        .about("the SQLite library on a disk that may lose unsynced writes")
        .nodes({.least = 1, .most = 9, .usual = 1})
        .options(
            {{"synchronous", "full", "how often SQLite syncs", {"off", "normal", "full", "extra"}},
             {"journal",
              "wal",
              "how SQLite makes transactions atomic",
              {"delete", "truncate", "persist", "wal"}}})
        .on_start([](node& here, const settings& settings) {
            here.spawn<database_actor>("database", settings);
        })
        .commands({command_of(0, each_of(key, value)), command_of(1, value), command_of(2, key),
                   command_of(3, key), command_of(4, no_arguments()),
                   command_of(5, no_arguments())})
        .workload({"n1 insert a 1", "n1 insert b 2", "n1 fill 3"})
        .always("whole", "the database passes SQLite's integrity check", passes_integrity_check)
        .always("durable", "committed transactions survive a restart, and none is partial",
                durable);
}

}  // namespace partita::sqlite
