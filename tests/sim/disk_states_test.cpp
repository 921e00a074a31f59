// Random file operations and crashes. The oracle copies all files after each operation, and checks
// that what survives is made of states that they had.

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "disk_bench.hpp"

namespace disk_states_test {

using namespace partita;
using namespace std::chrono_literals;
namespace request = volume_request;

std::uint64_t below(std::uint64_t limit) {
    return *rc::gen::resize(rc::kNominalSize, rc::gen::inRange<std::uint64_t>(0, limit));
}

using entries = std::map<std::string, inode_number>;
struct snapshot {
    std::map<inode_number, entries> directories;
    std::map<inode_number, std::string> files;
    time_point time{};

    /// Leaves out what the root does not lead to.
    [[nodiscard]] snapshot reachable(inode_number root) const {
        snapshot part{.directories = {}, .files = {}, .time = time};
        for (std::vector<inode_number> open{root}; !open.empty();) {
            const inode_number inode = open.back();
            open.pop_back();
            if (files.contains(inode)) {
                part.files[inode] = files.at(inode);
                continue;
            }
            part.directories[inode] = directories.at(inode);
            for (const auto& [name, child] : directories.at(inode)) open.push_back(child);
        }
        return part;
    }
};

inode_number lookup(const entries& directory, const std::string& name) {
    return directory.contains(name) ? directory.at(name) : 0;
}

std::string padded(const std::string& content, std::size_t offset, std::size_t length) {
    std::string part = content.substr(std::min(offset, content.size()), length);
    part.resize(length);
    return part;
}

enum class subject { ext4, posix, flat };
enum class keeping { nothing, everything, some };

class experiment {
   public:
    explicit experiment(subject kind)
        : kind_(kind),
          root_(kind == subject::flat ? flat_directory : volume_root),
          disk_(kind == subject::ext4 ? volume_rules::ext4 : volume_rules::posix) {
        now_.directories[root_];
    }

    void run() {
        constexpr int incarnations = 3;
        constexpr std::uint64_t steps_max = 60;
        for (int incarnation = 0; incarnation < incarnations; ++incarnation) {
            history_ = {now_};
            synced_.clear();
            patched_.clear();
            all_synced_ = names_synced_ = 0;
            for (std::uint64_t left = below(steps_max); left > 0; --left) {
                step();
                history_.push_back(now_);
                release_unnamed();
            }
            RC_ASSERT(equals(observe(), now_.reachable(root_)));
            crash();
        }
    }

   private:
    static bool equals(const snapshot& left, const snapshot& right) {
        return left.directories == right.directories && left.files == right.files;
    }
    template <typename Map>
    static inode_number any_key(const Map& map) {
        return std::next(map.begin(), static_cast<long>(below(map.size())))->first;
    }
    entry_name any_entry() {
        return {any_key(now_.directories), std::string(1, static_cast<char>('a' + below(3)))};
    }
    inode_number at(const entry_name& entry) {
        return lookup(now_.directories.at(entry.directory), entry.name);
    }
    bool is_directory(inode_number inode) const { return now_.directories.contains(inode); }
    bool contains(inode_number ancestor, inode_number directory) const {
        return ancestor != 0 && now_.reachable(ancestor).directories.contains(directory);
    }
    std::unique_ptr<disk_file> open(inode_number file) {
        for (const auto& [name, inode] : now_.directories.at(root_)) {
            if (inode == file) return disk_.files().open(name, false).value();
        }
        return nullptr;
    }

    void step() {
        const std::uint64_t choice = below(20);
        if (choice < 4) return create(choice < 2 && kind_ != subject::flat);
        if (choice < 9) return rename(choice == 8 && kind_ != subject::flat);
        if (choice == 9) return remove();
        if (choice == 10) return sync_directory();
        if (choice == 11) {
            now_.time = disk_.time += std::chrono::seconds(below(2) == 0 ? 3 : 16);
            return;
        }
        if (now_.files.empty()) return create(false);
        const inode_number file = any_key(now_.files);
        if (choice < 16) return write(file, choice < 14);
        if (choice == 16) return resize(file);
        if (choice == 17) return sync_file(file);
        if (kind_ != subject::flat) other_change(file);
    }

    void create(bool of_directory) {
        const entry_name entry = any_entry();
        if (at(entry) != 0) return;
        if (kind_ == subject::flat) {
            RC_ASSERT(disk_.files().open(entry.name, true).has_value());
        } else {
            disk_.submit(request::create{entry, {.is_directory = of_directory}});
        }
        const inode_number inode = disk_.volume().find(entry.directory, entry.name);
        now_.directories[entry.directory][entry.name] = inode;
        if (of_directory) {
            now_.directories[inode];
        } else {
            now_.files[inode];
        }
    }

    void rename(bool exchanges) {
        const entry_name from = any_entry();
        const entry_name to = any_entry();
        const inode_number inode = at(from);
        const inode_number other = at(to);
        if (inode == 0 || inode == other || contains(inode, to.directory)) return;
        if (exchanges && (other == 0 || contains(other, from.directory))) return;
        if (!exchanges && other != 0 &&
            (is_directory(inode) != is_directory(other) || !is_empty(other)))
            return;
        if (kind_ == subject::flat) {
            RC_ASSERT(disk_.files().rename(from.name, to.name).has_value());
        } else {
            disk_.submit(request::rename{.from = from, .to = to, .exchanges = exchanges});
        }
        now_.directories[from.directory].erase(from.name);
        if (exchanges) now_.directories[from.directory][from.name] = other;
        now_.directories[to.directory][to.name] = inode;
    }

    bool is_empty(inode_number inode) {
        return !is_directory(inode) || now_.directories[inode].empty();
    }

    void remove() {
        const entry_name entry = any_entry();
        if (at(entry) == 0 || !is_empty(at(entry))) return;
        if (kind_ == subject::flat) {
            RC_ASSERT(disk_.files().remove(entry.name).has_value());
        } else {
            disk_.submit(request::remove{entry});
        }
        now_.directories[entry.directory].erase(entry.name);
    }

    void release_unnamed() {
        const snapshot named = now_.reachable(root_);
        const auto release = [&](const auto& before, const auto& after) {
            for (const auto& [inode, value] : before) {
                if (!after.contains(inode) && kind_ != subject::flat)
                    disk_.submit(request::release{inode});
            }
        };
        release(now_.files, named.files);
        release(now_.directories, named.directories);
        now_ = named;
    }

    void write(inode_number file, bool appends) {
        std::string& content = now_.files[file];
        const std::size_t offset = appends ? content.size() : below(content.size() + 600);
        constexpr std::array<std::uint64_t, 4> lengths{8, 700, 6000, 20'000};
        const std::string bytes(1 + below(lengths.at(below(lengths.size()))),
                                static_cast<char>(1 + writes_++ % 255));
        if (kind_ == subject::flat) {
            RC_ASSERT(open(file)->write(offset, std::as_bytes(std::span(bytes))).has_value());
        } else {
            disk_.submit(request::write{.file = file, .offset = offset, .bytes = bytes});
        }
        content.resize(std::max(content.size(), offset + bytes.size()));
        content.replace(offset, bytes.size(), bytes);
        if (!appends) patched_.insert(file);
    }

    void resize(inode_number file) {
        const std::size_t size = below(2) == 0 ? 0 : below(now_.files[file].size() + 5000);
        if (kind_ == subject::flat) {
            RC_ASSERT(open(file)->resize(size).has_value());
        } else {
            disk_.submit(request::resize{.file = file, .size = size});
        }
        now_.files[file].resize(size);
        patched_.insert(file);
    }

    void other_change(inode_number file) {
        const std::uint64_t choice = below(7);
        const entry_name entry = any_entry();
        std::string& content = now_.files[file];
        if (choice < 2 && at(entry) == 0) {
            disk_.submit(request::link{entry, file});
            now_.directories[entry.directory][entry.name] = file;
        } else if (choice < 4) {
            const std::size_t offset = below(content.size() + 1);
            const std::size_t bytes = below(content.size() - offset + 1);
            disk_.submit(request::punch{.file = file, .offset = offset, .bytes = bytes});
            content.replace(offset, bytes, bytes, '\0');
            patched_.insert(file);
        } else if (choice == 4) {
            disk_.submit(request::close{file});
        } else if (choice == 5) {
            disk_.submit(request::set_attributes{file, {.mode = 1}});
        } else {
            disk_.submit(request::sync_all{});
            all_synced_ = names_synced_ = history_.size();
        }
    }

    void sync_directory() {
        const inode_number directory = any_key(now_.directories);
        if (kind_ == subject::flat) {
            RC_ASSERT(disk_.files().sync_names().has_value());
        } else {
            disk_.submit(request::sync{directory});
        }
        synced_[directory] = names_synced_ = history_.size();
    }

    void sync_file(inode_number file) {
        const bool is_data_only = below(2) == 0;
        if (kind_ == subject::flat) {
            RC_ASSERT(open(file)->sync().has_value());
        } else {
            disk_.submit(request::sync{file, is_data_only});
        }
        synced_[file] = history_.size();
        std::size_t created = 0;
        while (!history_[created].files.contains(file)) ++created;
        names_synced_ = std::max(names_synced_, created);
    }

    /// Also checks that no directory has two names, which a cycle would need too.
    snapshot observe() {
        snapshot found{.directories = {}, .files = {}, .time = now_.time};
        for (std::vector<inode_number> open{root_}; !open.empty();) {
            const inode_number inode = open.back();
            open.pop_back();
            const inode_state& state = disk_.volume().state_of(inode);
            if (!state.description.is_directory) {
                found.files[inode] = disk_.content_of(inode);
                continue;
            }
            RC_ASSERT(!found.directories.contains(inode));
            found.directories[inode] = {state.entries.begin(), state.entries.end()};
            for (const auto& [name, child] : state.entries) open.push_back(child);
        }
        return found;
    }

    void crash() {
        const auto mode = static_cast<keeping>(std::min<std::uint64_t>(below(6), 2));
        const std::uint64_t rarity = 2 + below(6);
        disk_.watcher = [&](node_id, disk_operation& operation) {
            if (mode == keeping::nothing || (mode == keeping::some && below(rarity) != 0)) return;
            const bool is_whole = mode == keeping::everything || below(2) == 0;
            const std::uint64_t bits = is_whole ? UINT64_MAX : below(UINT64_MAX);
            operation.kept = [bits](std::uint64_t sector) {
                return (bits >> sector % 64 & 1) != 0;
            };
        };
        disk_.crash();
        disk_.watcher = nullptr;
        const snapshot survivor = observe();
        if (mode == keeping::everything) RC_ASSERT(equals(survivor, now_));
        for (const auto& [file, content] : survivor.files) check_file(file, content, mode);
        if (kind_ == subject::ext4) {
            RC_ASSERT(ever(std::max(names_synced_, aged(5s)), [&](const snapshot& past) {
                return past.reachable(root_).directories == survivor.directories;
            }));
        } else {
            for (const auto& [inode, names] : survivor.directories) check_directory(inode, names);
        }
        now_ = survivor;
    }

    /// The latest snapshot that is at least this old.
    std::size_t aged(duration age) const {
        std::size_t index = 0;
        while (index + 1 < history_.size() && history_[index + 1].time + age <= now_.time) ++index;
        return index;
    }
    template <typename Predicate>
    bool ever(std::size_t first, const Predicate& holds) const {
        return std::any_of(history_.begin() + static_cast<long>(first), history_.end(), holds);
    }

    void check_directory(inode_number directory, const entries& names) {
        for (const std::string name : {"a", "b", "c"}) {
            RC_ASSERT(ever(std::max(synced_[directory], all_synced_), [&](const snapshot& past) {
                const auto it = past.directories.find(directory);
                return (it == past.directories.end() ? 0 : lookup(it->second, name)) ==
                       lookup(names, name);
            }));
        }
    }

    void check_file(inode_number file, const std::string& content, keeping mode) {
        const bool is_ext4 = kind_ == subject::ext4;
        // A file without a name keeps its last state.
        std::vector<std::string> states;
        for (const snapshot& past : history_) {
            const std::string previous = states.empty() ? "" : states.back();
            states.push_back(past.files.contains(file) ? past.files.at(file) : previous);
        }
        const std::size_t first = std::max({synced_[file], all_synced_, is_ext4 ? aged(30s) : 0});
        states.erase(states.begin(), states.begin() + static_cast<long>(first));
        if (!is_ext4 && mode == keeping::nothing) RC_ASSERT(content == states.front());
        for (std::size_t offset = 0; offset < content.size(); offset += sector_bytes) {
            const std::string sector = content.substr(offset, sector_bytes);
            RC_ASSERT(std::ranges::any_of(states, [&](const std::string& state) {
                return padded(state, offset, sector.size()) == sector;
            }));
        }
        const auto is_no_longer = [&](const auto& it) { return it.size() <= content.size(); };
        const auto has_size = [&](const auto& it) { return it.size() == content.size(); };
        RC_ASSERT(std::ranges::any_of(states, is_no_longer));
        const std::uint64_t unit = is_ext4 ? ext4_block_bytes : sector_bytes;
        RC_ASSERT(content.size() % unit == 0 || std::ranges::any_of(states, has_size));
        if (is_ext4 && !patched_.contains(file)) RC_ASSERT(states.back().starts_with(content));
    }

    subject kind_;
    inode_number root_;
    test::disk_bench disk_;
    snapshot now_;
    std::vector<snapshot> history_;
    // Positions in the history that a crash cannot go back beyond.
    std::map<inode_number, std::size_t> synced_;
    std::size_t all_synced_ = 0;
    std::size_t names_synced_ = 0;    // under ext4
    std::set<inode_number> patched_;  // changed other than by appending
    unsigned writes_ = 0;
};

RC_GTEST_PROP(disk_states, are_possible_on_ext4, ()) { experiment(subject::ext4).run(); }
RC_GTEST_PROP(disk_states, are_possible_under_posix, ()) { experiment(subject::posix).run(); }
RC_GTEST_PROP(disk_states, are_possible_for_actors, ()) { experiment(subject::flat).run(); }

}  // namespace disk_states_test
