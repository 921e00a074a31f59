#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <sstream>
#include <string>
#include <variant>

#include <between_events_crashes.hpp>

/// Small applications with bugs that appear when a message arrives after a certain event on its
/// node. See between_events.hpp.
namespace partita::test {

// ---- an entry that reaches a log after it was sealed -------------------------------------------

struct read_epoch {};
PARTITA_MESSAGE(read_epoch)
struct current_epoch {
    int epoch = 0;
};
PARTITA_MESSAGE(current_epoch, epoch)
struct append_entry {
    int epoch = 0;
};
PARTITA_MESSAGE(append_entry, epoch)
struct entry_appended {
    int size = 0;  ///< of the log, with this entry
};
PARTITA_MESSAGE(entry_appended, size)
struct entry_refused {};
PARTITA_MESSAGE(entry_refused)
struct take_over {};
PARTITA_MESSAGE(take_over)
struct seal_epoch {};
PARTITA_MESSAGE(seal_epoch)
struct epoch_sealed {
    int next = 0;
};
PARTITA_MESSAGE(epoch_sealed, next)
struct read_size {
    int epoch = 0;
};
PARTITA_MESSAGE(read_size, epoch)
/// The owner of an epoch believes that the log had this size when the epoch began.
struct inherited_log {
    int epoch = 0;
    int size = 0;
};
PARTITA_MESSAGE(inherited_log, epoch, size)

/// The fixed version refuses entries of epochs that were sealed.
class sealed_log {
   public:
    using accepts = messages<read_epoch, append_entry, seal_epoch, read_size>;
    explicit sealed_log(bool fixed) : fixed_(fixed) {}

    void on_start(context& self) {
        if (const auto stored = self.storage().value_of("log"))
            std::istringstream(*stored) >> epoch_ >> size_;
    }
    void on_message(context& self, const read_epoch&) {
        self.reply(self.caller(), current_epoch{epoch_});
    }
    void on_message(context& self, const append_entry& message) {
        if (fixed_ && message.epoch < epoch_) return self.reply(self.caller(), entry_refused{});
        ++size_;
        save(self);
        self.reply(self.caller(), entry_appended{size_});
    }
    void on_message(context& self, const seal_epoch&) {
        ++epoch_;
        save(self);
        self.send(self.sender(), epoch_sealed{epoch_});
    }
    void on_message(context& self, const read_size& message) {
        self.send(self.sender(), inherited_log{message.epoch, size_});
    }

   private:
    void save(context& self) {
        self.storage().put("log", std::to_string(epoch_) + " " + std::to_string(size_));
        self.storage().sync();
    }
    int epoch_ = 1;
    int size_ = 0;
    bool fixed_;
};

/// Seals the epoch before its own, and reads the log 50 ms later.
class log_owner {
   public:
    using accepts = messages<take_over, epoch_sealed, read_size, inherited_log>;
    void on_message(context& self, const take_over&) {
        self.send(on_node("n3", "log"), seal_epoch{});
    }
    void on_message(context& self, const epoch_sealed& message) {
        self.send_after(50ms, read_size{message.next});
    }
    void on_message(context& self, const read_size& message) {
        self.send(on_node("n3", "log"), message);
    }
    void on_message(context& self, const inherited_log& message) { self.note(message); }
};

/// Appends an entry while n2 takes the log over. Answers with epoch and size.
[[nodiscard]] inline response run_append(fiber_context& self, const command&) {
    const actor_id log = on_node("n3", "log");
    const auto current = self.call<current_epoch>(log, read_epoch{}, 1s);
    if (!current) return response::fail("no epoch");
    self.send(on_node("n2", "owner"), take_over{});
    const auto result =
        self.call<entry_appended, entry_refused>(log, append_entry{current->epoch}, 1s);
    if (!result) return response::unknown("timeout");
    const auto* const appended = std::get_if<entry_appended>(&*result);
    if (appended == nullptr) return response::fail("sealed");
    return response::ok(std::to_string(current->epoch) + " " + std::to_string(appended->size));
}

[[nodiscard]] inline std::optional<finding> no_entry_lost(const evidence& trial) {
    for (const operation& each : trial.history) {
        if (each.response.kind != response_kind::ok) continue;
        int epoch = 0;
        int size = 0;
        std::istringstream(each.response.value) >> epoch >> size;
        for (const auto& log : trial.trace.notes<inherited_log>()) {
            if (log.value.epoch > epoch && log.value.size < size)
                return finding{"entry after the seal", "entry " + std::to_string(size)};
        }
    }
    return std::nullopt;
}

[[nodiscard]] inline application seal_log() {
    return define_application("seal-log")
        .about("a log that accepts entries of a sealed epoch")
        .nodes({.least = 3, .most = 3, .usual = 3})
        .option(version_parameter())
        .on_start([](node& here, const settings& parameters) {
            if (here.id() == node_id("n2")) here.spawn<log_owner>("owner");
            if (here.id() == node_id("n3")) here.spawn<sealed_log>("log", is_fixed(parameters));
        })
        .command({.usage = "append", .run = run_append, .arguments = no_arguments()})
        .workload({"n1 append"})
        .always("no entry lost", "the next owner has all acknowledged entries", no_entry_lost);
}

// ---- a file that is created after its removal --------------------------------------------------

struct create_file {
    std::uint64_t id = 0;
    std::int64_t sent = 0;  ///< when, in nanoseconds
};
PARTITA_MESSAGE(create_file, id, sent)
struct announce_file {
    std::uint64_t id = 0;
};
PARTITA_MESSAGE(announce_file, id)
struct remove_file {
    std::uint64_t id = 0;
};
PARTITA_MESSAGE(remove_file, id)
struct file_changed {
    std::uint64_t id = 0;
    bool exists = false;
};
PARTITA_MESSAGE(file_changed, id, exists)

/// Ignores requests to create a file that are older than a second. The fixed version remembers
/// which files were removed.
class file_server {
   public:
    using accepts = messages<create_file, remove_file>;
    explicit file_server(bool fixed) : fixed_(fixed) {}

    void on_message(context& self, const create_file& message) {
        const std::string key = std::to_string(message.id);
        const bool expired = self.now() - time_point(duration(message.sent)) > 1s;
        if (expired || self.storage().value_of(key)) return;
        self.storage().put(key, "exists");
        self.storage().sync();
        self.note(file_changed{message.id, true});
    }
    void on_message(context& self, const remove_file& message) {
        const std::string key = std::to_string(message.id);
        if (fixed_) self.storage().put(key, "removed");
        if (!fixed_) self.storage().erase(key);
        self.storage().sync();
        self.note(file_changed{message.id, false});
    }

   private:
    bool fixed_;
};

/// Removes each announced file 50 ms later.
class file_cleaner {
   public:
    using accepts = messages<announce_file, remove_file>;
    void on_message(context& self, const announce_file& message) {
        self.send_after(50ms, remove_file{message.id});
    }
    void on_message(context& self, const remove_file& message) {
        self.send(on_node("n3", "files"), message);
    }
};

[[nodiscard]] inline std::optional<finding> stays_removed(const evidence& trial) {
    std::set<std::uint64_t> removed;
    for (const auto& each : trial.trace.notes<file_changed>()) {
        if (!each.value.exists) removed.insert(each.value.id);
        if (each.value.exists && removed.contains(each.value.id))
            return finding{"removed file exists", std::to_string(each.value.id)};
    }
    return std::nullopt;
}

[[nodiscard]] inline application tombstone() {
    return define_application("tombstone")
        .about("a file whose creation is overtaken by its removal, which takes a detour")
        .nodes({.least = 3, .most = 3, .usual = 3})
        .option(version_parameter())
        .on_start([](node& here, const settings& parameters) {
            if (here.id() == node_id("n2")) here.spawn<file_cleaner>("cleaner");
            if (here.id() == node_id("n3")) here.spawn<file_server>("files", is_fixed(parameters));
        })
        .command({.usage = "create",
                  .run =
                      [](fiber_context& self, const command&) {
                          const std::uint64_t id = self.random().next();
                          const auto sent = self.now().time_since_epoch().count();
                          self.send(on_node("n3", "files"), create_file{id, sent});
                          self.send(on_node("n2", "cleaner"), announce_file{id});
                          return response::ok();
                      },
                  .arguments = no_arguments()})
        .workload({"n1 create"})
        .always("stays removed", "no file is created after its removal", stays_removed);
}

// ---- an idempotency key that expires -----------------------------------------------------------

struct pay_once {
    std::uint64_t key = 0;
};
PARTITA_MESSAGE(pay_once, key)
struct payment_done {};
PARTITA_MESSAGE(payment_done)
struct expire_key {
    std::uint64_t key = 0;
};
PARTITA_MESSAGE(expire_key, key)
struct account_charged {
    std::uint64_t key = 0;
    bool operator==(const account_charged&) const = default;
};
PARTITA_MESSAGE(account_charged, key)

/// Charges once for each key. The buggy version forgets a key after five minutes.
class payment_server {
   public:
    using accepts = messages<pay_once, expire_key>;
    explicit payment_server(bool fixed) : fixed_(fixed) {}

    void on_message(context& self, const pay_once& message) {
        const std::string key = std::to_string(message.key);
        if (!self.storage().value_of(key)) {
            self.storage().put(key, "charged");
            self.storage().sync();
            self.note(account_charged{message.key});
            if (!fixed_) self.send_after(5min, expire_key{message.key});
        }
        self.reply(self.caller(), payment_done{});
    }
    void on_message(context& self, const expire_key& message) {
        self.storage().erase(std::to_string(message.key));
        self.storage().sync();
    }

   private:
    bool fixed_;
};

[[nodiscard]] inline application expiring_keys() {
    return define_application("expiring-keys")
        .about("payments with idempotency keys that expire after five minutes")
        .nodes({.least = 2, .most = 2, .usual = 2})
        .option(version_parameter())
        .on_start([](node& here, const settings& parameters) {
            if (here.id() == node_id("n2"))
                here.spawn<payment_server>("payments", is_fixed(parameters));
        })
        .command({.usage = "pay",
                  .run =
                      [](fiber_context& self, const command&) {
                          const pay_once payment{self.random().next()};
                          for (int attempt = 0; attempt < 3; ++attempt) {
                              if (self.call<payment_done>(on_node("n2", "payments"), payment, 1s))
                                  return response::ok();
                          }
                          return response::unknown("timeout");
                      },
                  .arguments = no_arguments()})
        .workload({"n1 pay"})
        .bounds({.settle_max = 1h})
        .always("once", "no key is charged twice",
                [](const evidence& trial) -> std::optional<finding> {
                    const auto twice = repeated_note<account_charged>(trial.trace);
                    if (!twice) return std::nullopt;
                    return finding{"charged twice", std::to_string(twice->key)};
                });
}

// ---- a request that arrives after its retry and the next request -------------------------------

struct deposit_once {
    std::uint64_t client = 0;
    int number = 0;
};
PARTITA_MESSAGE(deposit_once, client, number)
struct deposit_done {};
PARTITA_MESSAGE(deposit_done)
struct money_deposited {
    std::uint64_t client = 0;
    int number = 0;
    bool operator==(const money_deposited&) const = default;
};
PARTITA_MESSAGE(money_deposited, client, number)

/// Remembers the last request of each client. The buggy version treats any other request as new.
class deposit_server {
   public:
    using accepts = messages<deposit_once>;
    explicit deposit_server(bool fixed) : fixed_(fixed) {}

    void on_message(context& self, const deposit_once& message) {
        const std::string key = std::to_string(message.client);
        const int last = std::stoi(self.storage().value_of(key).value_or("0"));
        const bool is_new = fixed_ ? message.number > last : message.number != last;
        if (is_new) {
            self.storage().put(key, std::to_string(message.number));
            self.storage().sync();
            self.note(money_deposited{message.client, message.number});
        }
        self.reply(self.caller(), deposit_done{});
    }

   private:
    bool fixed_;
};

/// Two deposits, each with up to three attempts.
[[nodiscard]] inline response run_deposit(fiber_context& self, const command&) {
    const std::uint64_t client = self.random().next();
    for (int number = 1; number <= 2; ++number) {
        bool done = false;
        for (int attempt = 0; attempt < 3 && !done; ++attempt) {
            const deposit_once request{client, number};
            done = self.call<deposit_done>(on_node("n2", "deposits"), request, 200ms).has_value();
        }
        if (!done) return response::unknown("timeout");
    }
    return response::ok();
}

[[nodiscard]] inline application late_retry() {
    return define_application("late-retry")
        .about("deposits that are told apart by the last request of a client only")
        .nodes({.least = 2, .most = 2, .usual = 2})
        .option(version_parameter())
        .on_start([](node& here, const settings& parameters) {
            if (here.id() == node_id("n2"))
                here.spawn<deposit_server>("deposits", is_fixed(parameters));
        })
        .command({.usage = "deposit", .run = run_deposit, .arguments = no_arguments()})
        .workload({"n1 deposit"})
        .always("once", "no request is applied twice",
                [](const evidence& trial) -> std::optional<finding> {
                    const auto twice = repeated_note<money_deposited>(trial.trace);
                    if (!twice) return std::nullopt;
                    return finding{"deposited twice", "request " + std::to_string(twice->number)};
                });
}

// ---- a response that crosses a cancellation ----------------------------------------------------

struct want_seat {
    std::uint64_t id = 0;
};
PARTITA_MESSAGE(want_seat, id)
struct booking_ended {
    bool booked = false;
};
PARTITA_MESSAGE(booking_ended, booked)
struct reserve_seat {
    std::uint64_t id = 0;
};
PARTITA_MESSAGE(reserve_seat, id)
struct seat_reserved {
    std::uint64_t id = 0;
};
PARTITA_MESSAGE(seat_reserved, id)
struct booking_timeout {
    std::uint64_t id = 0;
};
PARTITA_MESSAGE(booking_timeout, id)
struct cancel_seat {
    std::uint64_t id = 0;
};
PARTITA_MESSAGE(cancel_seat, id)
struct seat_cancelled {
    std::uint64_t id = 0;
};
PARTITA_MESSAGE(seat_cancelled, id)
struct seat_sold {
    std::uint64_t id = 0;
};
PARTITA_MESSAGE(seat_sold, id)

class theatre {
   public:
    using accepts = messages<reserve_seat, cancel_seat>;
    void on_message(context& self, const reserve_seat& message) {
        self.send(self.sender(), seat_reserved{message.id});
    }
    void on_message(context& self, const cancel_seat& message) {
        self.note(message);
        self.send(self.sender(), seat_cancelled{message.id});
    }
};

/// Cancels a reservation that takes longer than 200 ms. The buggy version still sells the seat if
/// the reservation arrives before the cancellation is confirmed.
class seat_agent {
   public:
    using accepts = messages<want_seat, seat_reserved, booking_timeout, seat_cancelled>;
    explicit seat_agent(bool fixed) : fixed_(fixed) {}

    void on_message(context& self, const want_seat& message) {
        bookings_[message.id] = {self.caller(), false};
        self.send(on_node("n2", "theatre"), reserve_seat{message.id});
        self.send_after(200ms, booking_timeout{message.id});
    }
    void on_message(context& self, const seat_reserved& message) {
        const auto found = bookings_.find(message.id);
        if (found == bookings_.end() || (fixed_ && found->second.cancelled)) return;
        self.note(seat_sold{message.id});
        end(self, message.id, true);
    }
    void on_message(context& self, const booking_timeout& message) {
        const auto found = bookings_.find(message.id);
        if (found == bookings_.end()) return;
        found->second.cancelled = true;
        self.send(on_node("n2", "theatre"), cancel_seat{message.id});
    }
    void on_message(context& self, const seat_cancelled& message) { end(self, message.id, false); }

   private:
    struct booking {
        partita::caller client;
        bool cancelled = false;
    };
    void end(context& self, std::uint64_t id, bool booked) {
        const auto found = bookings_.find(id);
        if (found == bookings_.end()) return;
        self.reply(found->second.client, booking_ended{booked});
        bookings_.erase(found);
    }
    std::map<std::uint64_t, booking> bookings_;
    bool fixed_;
};

[[nodiscard]] inline std::optional<finding> no_cancelled_seat_sold(const evidence& trial) {
    std::set<std::uint64_t> cancelled;
    for (const auto& each : trial.trace.notes<cancel_seat>()) cancelled.insert(each.value.id);
    for (const auto& each : trial.trace.notes<seat_sold>()) {
        if (cancelled.contains(each.value.id))
            return finding{"cancelled seat sold", std::to_string(each.value.id)};
    }
    return std::nullopt;
}

[[nodiscard]] inline application crossing() {
    return define_application("crossing")
        .about("a reservation that crosses its cancellation")
        .nodes({.least = 2, .most = 2, .usual = 2})
        .option(version_parameter())
        .on_start([](node& here, const settings& parameters) {
            here.spawn<seat_agent>("agent", is_fixed(parameters));
            if (here.id() == node_id("n2")) here.spawn<theatre>("theatre");
        })
        .command({.usage = "book",
                  .run =
                      [](fiber_context& self, const command&) {
                          const want_seat wish{self.random().next()};
                          const auto result =
                              self.call<booking_ended>(self.local("agent"), wish, 2s);
                          if (!result) return response::unknown("timeout");
                          return result->booked ? response::ok() : response::fail("cancelled");
                      },
                  .arguments = no_arguments()})
        .workload({"n1 book"})
        .always("not sold", "no cancelled seat is sold", no_cancelled_seat_sold);
}

}  // namespace partita::test
