#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

#include <partita/partita.hpp>

/// Small applications with bugs that a crash between two events reveals. See between_events.hpp.
namespace partita::test {

using namespace std::chrono_literals;

[[nodiscard]] inline parameter version_parameter() {
    return {.name = "version",
            .usual = "buggy",
            .about = "whether the bug is there",
            .choices = {"buggy", "fixed"}};
}
[[nodiscard]] inline bool is_fixed(const settings& parameters) {
    return parameters.is("version", "fixed");
}
[[nodiscard]] inline actor_id on_node(std::string_view node, std::string_view name) {
    return actor_id::named(node_id(node), name);
}
/// The first value that was noted twice.
template <described Note>
[[nodiscard]] std::optional<Note> repeated_note(const trace& events) {
    std::vector<Note> distinct;
    for (const auto& each : events.notes<Note>()) {
        if (std::ranges::find(distinct, each.value) != distinct.end()) return each.value;
        distinct.push_back(each.value);
    }
    return std::nullopt;
}

// ---- acknowledged, and written half a second later ---------------------------------------------

struct add_subscriber {
    std::string name;
};
PARTITA_MESSAGE(add_subscriber, name)
struct subscriber_added {};
PARTITA_MESSAGE(subscriber_added)
struct find_subscriber {
    std::string name;
};
PARTITA_MESSAGE(find_subscriber, name)
struct subscriber_found {
    bool exists = false;
};
PARTITA_MESSAGE(subscriber_found, exists)
struct flush_subscribers {};
PARTITA_MESSAGE(flush_subscribers)

class subscriber_list {
   public:
    using accepts = messages<add_subscriber, find_subscriber, flush_subscribers>;
    explicit subscriber_list(bool fixed) : fixed_(fixed) {}

    void on_start(context& self) {
        for (const std::string& name : self.storage().keys()) names_.insert(name);
    }
    void on_message(context& self, const add_subscriber& message) {
        names_.insert(message.name);
        if (fixed_) flush(self);
        if (!fixed_) self.send_after(500ms, flush_subscribers{});
        self.reply(self.caller(), subscriber_added{});
    }
    void on_message(context& self, const find_subscriber& message) {
        self.reply(self.caller(), subscriber_found{names_.contains(message.name)});
    }
    void on_message(context& self, const flush_subscribers&) { flush(self); }

   private:
    void flush(context& self) {
        for (const std::string& name : names_) self.storage().put(name, "yes");
        self.storage().sync();
    }
    std::set<std::string> names_;
    bool fixed_;
};

[[nodiscard]] inline response run_subscribe(fiber_context& self, const command& request) {
    const std::string& name = request.arguments[0];
    const actor_id list = on_node("n2", "list");
    if (!self.call<subscriber_added>(list, add_subscriber{name}, 1s))
        return response::unknown("timeout");
    self.sleep(100ms);
    const auto result = self.call<subscriber_found>(list, find_subscriber{name}, 1s);
    if (!result) return response::unknown("timeout");
    return response::ok(result->exists ? "listed" : "missing");
}

[[nodiscard]] inline application write_behind() {
    return define_application("write-behind")
        .about("a list of subscribers that is written to disk after the acknowledgement")
        .nodes({.least = 2, .most = 2, .usual = 2})
        .option(version_parameter())
        .on_start([](node& here, const settings& parameters) {
            here.spawn<subscriber_list>("list", is_fixed(parameters));
        })
        .command({.usage = "subscribe NAME",
                  .run = run_subscribe,
                  .arguments = one_of({"ann", "bob", "eve"})})
        .workload({"n1 subscribe ann"})
        .always("durable", "an acknowledged subscriber is listed",
                [](const evidence& trial) -> std::optional<finding> {
                    for (const operation& each : trial.history) {
                        if (each.response.value == "missing")
                            return finding{"subscriber lost", each.command.arguments[0]};
                    }
                    return std::nullopt;
                });
}

// ---- a job of two steps with a timer between them ----------------------------------------------

struct order_transfer {};
PARTITA_MESSAGE(order_transfer)
struct transfer_ordered {};
PARTITA_MESSAGE(transfer_ordered)
struct begin_transfer {};
PARTITA_MESSAGE(begin_transfer)
struct end_transfer {};
PARTITA_MESSAGE(end_transfer)
struct balances {
    int source = 0;
    int target = 0;
};
PARTITA_MESSAGE(balances, source, target)

/// Takes 10 from one account 100 ms after the order, and adds it to the other 200 ms later. The
/// fixed version stores how many transfers are open, and ends them after a restart.
class bank {
   public:
    using accepts = messages<order_transfer, begin_transfer, end_transfer>;
    explicit bank(bool fixed) : fixed_(fixed) {}

    void on_start(context& self) {
        if (const auto stored = self.storage().value_of("accounts"))
            std::istringstream(*stored) >> source_ >> target_ >> open_;
        if (!fixed_) open_ = 0;
        for (int each = 0; each < open_; ++each) self.send_after(200ms, end_transfer{});
        self.note(balances{source_, target_});
    }
    void on_message(context& self, const order_transfer&) {
        self.send_after(100ms, begin_transfer{});
        self.reply(self.caller(), transfer_ordered{});
    }
    void on_message(context& self, const begin_transfer&) {
        source_ -= 10;
        ++open_;
        save(self);
        self.send_after(200ms, end_transfer{});
    }
    void on_message(context& self, const end_transfer&) {
        target_ += 10;
        --open_;
        save(self);
    }

   private:
    void save(context& self) {
        std::ostringstream text;
        text << source_ << ' ' << target_ << ' ' << open_;
        self.storage().put("accounts", text.str());
        self.storage().sync();
        self.note(balances{source_, target_});
    }
    int source_ = 100;
    int target_ = 0;
    int open_ = 0;
    bool fixed_;
};

[[nodiscard]] inline application transfer() {
    return define_application("transfer")
        .about("a transfer in two steps, with a timer between them")
        .nodes({.least = 2, .most = 2, .usual = 2})
        .option(version_parameter())
        .on_start([](node& here, const settings& parameters) {
            if (here.id() == node_id("n2")) here.spawn<bank>("bank", is_fixed(parameters));
        })
        .command({.usage = "transfer",
                  .run =
                      [](fiber_context& self, const command&) {
                          const auto result = self.call<transfer_ordered>(on_node("n2", "bank"),
                                                                          order_transfer{}, 1s);
                          return result ? response::ok() : response::unknown("timeout");
                      },
                  .arguments = no_arguments()})
        .workload({"n1 transfer"})
        .always("no money lost", "in the end the accounts hold 100 together",
                [](const evidence& trial) -> std::optional<finding> {
                    const auto notes = trial.trace.notes<balances>();
                    if (!trial.quiescent || !trial.down.empty() || notes.empty())
                        return std::nullopt;
                    const int sum = notes.back().value.source + notes.back().value.target;
                    if (sum == 100) return std::nullopt;
                    return finding{"money lost", "the accounts hold " + std::to_string(sum)};
                });
}

// ---- two syncs in one handler ------------------------------------------------------------------

struct archive_file {
    std::string name;
};
PARTITA_MESSAGE(archive_file, name)
struct file_archived {};
PARTITA_MESSAGE(file_archived)
struct file_in_both {
    std::string name;
};
PARTITA_MESSAGE(file_in_both, name)

/// Every file is in the inbox until `moved NAME` is stored, and in the archive from
/// `archived NAME` on.
class folders {
   public:
    using accepts = messages<archive_file>;
    explicit folders(bool fixed) : fixed_(fixed) {}

    void on_start(context& self) {
        constexpr std::string_view prefix = "archived ";
        for (const std::string& key : self.storage().keys()) {
            if (!key.starts_with(prefix)) continue;
            const std::string name = key.substr(prefix.size());
            if (!self.storage().value_of("moved " + name)) self.note(file_in_both{name});
        }
    }
    void on_message(context& self, const archive_file& message) {
        self.storage().put("archived " + message.name, "yes");
        if (!fixed_) self.storage().sync();
        self.storage().put("moved " + message.name, "yes");
        self.storage().sync();
        self.reply(self.caller(), file_archived{});
    }

   private:
    bool fixed_;
};

[[nodiscard]] inline application archive() {
    return define_application("archive")
        .about("a file that moves between folders with two syncs")
        .nodes({.least = 2, .most = 2, .usual = 2})
        .option(version_parameter())
        .on_start([](node& here, const settings& parameters) {
            if (here.id() == node_id("n2")) here.spawn<folders>("folders", is_fixed(parameters));
        })
        .command({.usage = "archive FILE",
                  .run =
                      [](fiber_context& self, const command& request) {
                          const auto result = self.call<file_archived>(
                              on_node("n2", "folders"), archive_file{request.arguments[0]}, 1s);
                          return result ? response::ok() : response::unknown("timeout");
                      },
                  .arguments = one_of({"report", "letter"})})
        .workload({"n1 archive report"})
        .always("one folder", "no file is in two folders after a restart",
                [](const evidence& trial) -> std::optional<finding> {
                    const auto notes = trial.trace.notes<file_in_both>();
                    if (notes.empty()) return std::nullopt;
                    return finding{"file in two folders", notes.front().value.name};
                });
}

// ---- a lease that outlives a restart of the lock server ----------------------------------------

struct compete {};
PARTITA_MESSAGE(compete)
struct acquire_lease {
    std::int64_t sent = 0;  ///< when, in nanoseconds
};
PARTITA_MESSAGE(acquire_lease, sent)
struct lease_granted {
    std::int64_t sent = 0;  ///< of the request
};
PARTITA_MESSAGE(lease_granted, sent)
struct lease_held {
    std::int64_t end = 0;
};
PARTITA_MESSAGE(lease_held, end)

constexpr duration lease_time = 10s;

/// Grants one lease at a time. The fixed version grants none until those have ended that it may
/// have granted before a restart.
class lease_server {
   public:
    using accepts = messages<acquire_lease>;
    explicit lease_server(bool waits) : waits_(waits) {}

    void on_start(context& self) {
        if (waits_) end_ = self.now() + lease_time;
    }
    void on_message(context& self, const acquire_lease& message) {
        if (self.now() < end_ && holder_ != self.sender()) return;
        holder_ = self.sender();
        end_ = self.now() + lease_time;
        self.send(holder_, lease_granted{message.sent});
    }

   private:
    actor_id holder_;
    time_point end_;
    bool waits_;
};

class lease_worker {
   public:
    using accepts = messages<compete, lease_granted>;
    void on_message(context& self, const compete&) {
        const auto sent = self.now().time_since_epoch().count();
        self.send(on_node("n1", "server"), acquire_lease{sent});
    }
    void on_message(context& self, const lease_granted& message) {
        const time_point end = time_point(duration(message.sent)) + lease_time;
        if (self.now() < end) self.note(lease_held{end.time_since_epoch().count()});
    }
};

[[nodiscard]] inline std::optional<finding> one_holder(const evidence& trial) {
    const auto leases = trial.trace.notes<lease_held>();
    for (const auto& first : leases) {
        for (const auto& second : leases) {
            const bool overlap =
                first.at <= second.at && second.at.time_since_epoch().count() < first.value.end;
            if (overlap && first.node != second.node)
                return finding{"two holders", first.node.name() + " and " + second.node.name()};
        }
    }
    return std::nullopt;
}

[[nodiscard]] inline application lease() {
    return define_application("lease")
        .about("a lock server that keeps leases in memory")
        .nodes({.least = 3, .most = 3, .usual = 3})
        .option(version_parameter())
        .on_start([](node& here, const settings& parameters) {
            const bool waits = is_fixed(parameters) && here.incarnation() > 1;
            if (here.id() == node_id("n1")) here.spawn<lease_server>("server", waits);
            if (here.id() != node_id("n1")) here.spawn<lease_worker>("worker");
        })
        .command({.usage = "compete",
                  .about = "n2 asks for the lease, and n3 does 100 ms later",
                  .run =
                      [](fiber_context& self, const command&) {
                          self.send(on_node("n2", "worker"), compete{});
                          self.sleep(100ms);
                          self.send(on_node("n3", "worker"), compete{});
                          return response::ok();
                      },
                  .arguments = no_arguments()})
        .workload({"n2 compete"})
        .always("one holder", "no two nodes hold the lease at one time", one_holder);
}

// ---- a crash during recovery -------------------------------------------------------------------

struct submit_job {
    std::uint64_t id = 0;
};
PARTITA_MESSAGE(submit_job, id)
struct job_submitted {};
PARTITA_MESSAGE(job_submitted)
struct run_job {
    std::string key;
};
PARTITA_MESSAGE(run_job, key)
struct close_job {
    std::string key;
};
PARTITA_MESSAGE(close_job, key)
struct job_done {
    std::string key;
    bool operator==(const job_done&) const = default;
};
PARTITA_MESSAGE(job_done, key)

/// Stores a job, acknowledges it, and runs it 100 ms later, or after a restart. Running it and
/// closing it is one write; in the recovery of the buggy version it is two.
class job_runner {
   public:
    using accepts = messages<submit_job, run_job, close_job>;
    explicit job_runner(bool fixed) : fixed_(fixed) {}

    void on_start(context& self) {
        for (const std::string& key : self.storage().keys()) {
            if (self.storage().value_of(key) != "open") continue;
            run(self, key, fixed_);
            if (!fixed_) self.send_after(20ms, close_job{key});
        }
    }
    void on_message(context& self, const submit_job& message) {
        const std::string key = "job " + std::to_string(message.id);
        if (!self.storage().value_of(key)) {
            self.storage().put(key, "open");
            self.storage().sync();
            self.send_after(100ms, run_job{key});
        }
        self.reply(self.caller(), job_submitted{});
    }
    void on_message(context& self, const run_job& message) { run(self, message.key, true); }
    void on_message(context& self, const close_job& message) {
        self.storage().put(message.key, "closed");
        self.storage().sync();
    }

   private:
    static void run(context& self, const std::string& key, bool closes) {
        const int total = std::stoi(self.storage().value_of("total").value_or("0"));
        self.storage().put("total", std::to_string(total + 1));
        if (closes) self.storage().put(key, "closed");
        self.storage().sync();
        self.note(job_done{key});
    }
    bool fixed_;
};

[[nodiscard]] inline application recovery() {
    return define_application("recovery")
        .about("a recovery that writes in two steps")
        .nodes({.least = 2, .most = 2, .usual = 2})
        .option(version_parameter())
        .on_start([](node& here, const settings& parameters) {
            if (here.id() == node_id("n2")) here.spawn<job_runner>("jobs", is_fixed(parameters));
        })
        .command({.usage = "submit",
                  .run =
                      [](fiber_context& self, const command&) {
                          const submit_job job{self.random().next()};
                          const auto result =
                              self.call<job_submitted>(on_node("n2", "jobs"), job, 1s);
                          return result ? response::ok() : response::unknown("timeout");
                      },
                  .arguments = no_arguments()})
        .workload({"n1 submit"})
        .always("once", "no job runs twice", [](const evidence& trial) -> std::optional<finding> {
            const auto twice = repeated_note<job_done>(trial.trace);
            if (!twice) return std::nullopt;
            return finding{"job ran twice", twice->key};
        });
}

}  // namespace partita::test
