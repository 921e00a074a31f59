#pragma once

#include <transaction_histories.hpp>

namespace partita::test {

/// How well a model_database isolates its transactions.
enum class isolation_mode {
    strict,          ///< all of a transaction at once
    stale_reads,     ///< the same, but transactions that only read may read an old state
    snapshot,        ///< snapshots, first committer wins
    read_committed,  ///< write locks; reads see committed data
    dirty_reads,     ///< write locks; reads see everything
    none,            ///< no locks
};

/// Clients whose transactions of list appends interleave, micro-operation by micro-operation.
class model_database {
   public:
    model_database(isolation_mode mode, std::size_t seed) : mode_(mode), roll_(seed) {}

    client_history run(std::size_t transactions) {
        clients_.resize(5);
        while (records_.size() < transactions) {
            const std::size_t index = roll_(clients_.size());
            if (!clients_[index].busy) {
                begin(clients_[index], static_cast<std::int64_t>(index));
            } else if (clients_[index].next < clients_[index].record.micros.size()) {
                step(clients_[index]);
            } else {
                end(clients_[index], !roll_.chance(5));
            }
        }
        for (client& each : clients_) {
            if (each.busy) hang(each);
        }
        return to_history(records_);
    }

   private:
    struct client {
        bool busy = false;
        bool doomed = false;
        std::size_t next = 0;
        transaction_record record;
        store view;  ///< of a snapshot
        store base;  ///< as it was when the snapshot was taken
    };

    void begin(client& session, std::int64_t process) {
        session = {};
        session.busy = true;
        session.record.process = process;
        session.record.invoked = ++clock_;
        if (mode_ == isolation_mode::snapshot) session.view = session.base = now_;
        if (mode_ == isolation_mode::stale_reads)
            session.view = old_.empty() ? now_ : old_[roll_(old_.size())];
        constexpr std::array<const char*, 4> keys{"a", "b", "c", "d"};
        const bool only_reads = roll_.chance(30);
        for (std::size_t micros = 1 + roll_(4); micros > 0; --micros) {
            std::string key = keys[roll_(keys.size())];
            key += std::to_string(elements_ / 100);  // lists stay short
            const bool reads_it = only_reads || roll_.chance(50);
            session.record.micros.push_back(reads_it ? reads(key, {}) : append(key, ++elements_));
        }
    }

    /// The history ends before the transaction does.
    void hang(client& session) {
        session.record.outcome = response_kind::unknown;
        records_.push_back(session.record);
    }

    void step(client& session) {
        micro& each = session.record.micros[session.next++];
        if (mode_ == isolation_mode::strict || mode_ == isolation_mode::stale_reads)
            return;  // all at the end
        store& data = mode_ == isolation_mode::snapshot ? session.view : now_;
        if (!each.append) {
            each.list = mode_ == isolation_mode::read_committed ? committed(session, each.key)
                                                                : data[each.key];
            return;
        }
        const bool locks =
            mode_ == isolation_mode::read_committed || mode_ == isolation_mode::dirty_reads;
        if (locks && !lock(session, each.key)) return;
        data[each.key].push_back(each.element);
    }
    bool lock(client& session, const std::string& key) {
        const auto [holder, fresh] = locks_.try_emplace(key, session.record.process);
        if (holder->second != session.record.process) session.doomed = true;
        if (session.doomed) session.next = session.record.micros.size();
        return !session.doomed;
    }
    /// The committed elements of a key, plus those that the client itself appended.
    std::vector<std::int64_t> committed(const client& session, const std::string& key) {
        const auto holder = locks_.find(key);
        if (holder == locks_.end() || holder->second == session.record.process) return now_[key];
        std::vector<std::int64_t> list = now_[key];
        const client& other = clients_[static_cast<std::size_t>(holder->second)];
        std::erase_if(list, [&](std::int64_t element) { return appended(other, element); });
        return list;
    }
    static bool appended(const client& writer, std::int64_t element) {
        return std::any_of(
            writer.record.micros.begin(), writer.record.micros.end(),
            [&](const micro& each) { return each.append && each.element == element; });
    }

    void end(client& session, bool commits) {
        if (mode_ == isolation_mode::strict || mode_ == isolation_mode::stale_reads)
            play_all(session, commits);
        commits = commits && !session.doomed;
        if (mode_ == isolation_mode::snapshot) commits = commits && first_to_commit(session);
        if (mode_ == isolation_mode::snapshot && commits) install(session);
        if (!commits && mode_ != isolation_mode::snapshot) undo(session);
        std::erase_if(locks_,
                      [&](const auto& held) { return held.second == session.record.process; });
        session.record.outcome = commits ? response_kind::ok : response_kind::fail;
        session.record.responded = ++clock_;
        if (roll_.chance(3)) session.record.outcome = response_kind::unknown;
        records_.push_back(session.record);
        session.busy = false;
        if (mode_ == isolation_mode::stale_reads) old_.push_back(now_);
        if (old_.size() > 8) old_.erase(old_.begin());
    }
    void play_all(client& session, bool commits) {
        const bool only_reads =
            std::none_of(session.record.micros.begin(), session.record.micros.end(),
                         [](const micro& each) { return each.append; });
        store& data = mode_ == isolation_mode::stale_reads && only_reads ? session.view : now_;
        for (micro& each : session.record.micros) {
            if (!each.append) each.list = data[each.key];
            if (each.append && commits) data[each.key].push_back(each.element);
            if (each.append && !commits) session.doomed = true;
        }
    }
    bool first_to_commit(const client& session) {
        return std::all_of(
            session.record.micros.begin(), session.record.micros.end(), [&](const micro& each) {
                const auto before = session.base.find(each.key);
                const std::size_t length = before == session.base.end() ? 0 : before->second.size();
                return !each.append || now_[each.key].size() == length;
            });
    }
    void install(const client& session) {
        for (const micro& each : session.record.micros) {
            if (each.append) now_[each.key].push_back(each.element);
        }
    }
    void undo(const client& session) {
        for (const micro& each : session.record.micros) {
            if (each.append) std::erase(now_[each.key], each.element);
        }
    }

    isolation_mode mode_;
    dice roll_;
    std::vector<client> clients_;
    std::vector<transaction_record> records_;
    store now_;
    std::vector<store> old_;
    std::map<std::string, std::int64_t> locks_;
    std::int64_t elements_ = 0;
    std::uint64_t clock_ = 0;
};

}  // namespace partita::test
