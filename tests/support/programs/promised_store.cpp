// A store for the promises and contracts of generated workloads. It is an adapter that is its own
// server, and keeps its state in one file. Its arguments are words that change what it does.

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <iostream>
#include <set>
#include <string>
#include <utility>

namespace {

struct state {
    std::array<long, 512> items{};
    std::size_t begin = 0;
    std::size_t end = 0;
    long holder = 0;
    long token = 0;
    long acquired_ms = 0;
};

long now_ms() {
    return std::chrono::steady_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
}

long number_in(const std::string& request, const std::string& name) {
    const std::size_t place = request.find('"' + name + "\":");
    return place == std::string::npos ? 0 : std::stol(request.substr(place + name.size() + 3));
}

class store {
   public:
    explicit store(std::set<std::string> modes) : modes_(std::move(modes)) {
        const int file = ::open("state", O_RDONLY);
        is_restarted_ = file >= 0 && ::read(file, &state_, sizeof state_) == sizeof state_;
        save();
    }

    std::string answer(const std::string& request) {
        const auto is = [&](const std::string& function) {
            return request.find(R"("f":")" + function + '"') != std::string::npos;
        };
        const long value = number_in(request, "value");
        const long client = number_in(request, "client");
        if (is("read")) return has("register") ? last_item() : all_items();
        if (is_restarted_ && has("wedged")) return R"({"error": "locked"})";
        if (is("dequeue")) return dequeue();
        if (is("acquire")) return acquire(client);
        if (is("release")) return release(client);
        state_.items.at(state_.end++) = value;
        if (!has("forgets")) save();
        return "{}";
    }

   private:
    [[nodiscard]] bool has(const std::string& mode) const { return modes_.contains(mode); }

    static std::string with_value(const std::string& value) { return "{\"value\":" + value + "}"; }

    void save() const {
        const int file = ::open("next", O_WRONLY | O_CREAT | O_TRUNC, 0644);
        const int folder = ::open(".", O_RDONLY);
        if (::write(file, &state_, sizeof state_) != sizeof state_ || ::fsync(file) != 0 ||
            ::rename("next", "state") != 0 || ::fsync(folder) != 0)
            std::_Exit(1);
        ::close(file);
        ::close(folder);
    }

    [[nodiscard]] std::string last_item() const {
        return state_.end == 0 ? "{}" : with_value(std::to_string(state_.items.at(state_.end - 1)));
    }

    [[nodiscard]] std::string all_items() const {
        std::string list;
        for (std::size_t index = 0; index < state_.end; ++index)
            list += (index == 0 ? "" : ",") + std::to_string(state_.items.at(index));
        return with_value("[" + list + "]");
    }

    std::string dequeue() {
        if (state_.begin == state_.end) return "{}";
        if (has("peeks")) return with_value(std::to_string(state_.items.at(state_.begin)));
        const long item = state_.items.at(has("newest-first") ? --state_.end : state_.begin++);
        if (!has("redelivers")) save();
        return with_value(std::to_string(item));
    }

    std::string acquire(long client) {
        const long lease_ms = has("short-lease") ? 600 : 2'000;
        const bool has_lease = has("lease") || has("short-lease");
        if (state_.holder != 0 && !(has_lease && now_ms() - state_.acquired_ms > lease_ms))
            return with_value("0");
        state_.holder = client;
        state_.acquired_ms = now_ms();
        ++state_.token;
        save();
        ++grants_;
        if (has("token-in-memory")) return with_value(std::to_string(grants_));
        return with_value(has("token") ? std::to_string(state_.token) : "1");
    }

    std::string release(long client) {
        if (is_restarted_ && has("never-releases")) return R"({"error": "locked"})";
        if (has("owner") ? state_.holder != client : state_.holder == 0) return with_value("0");
        state_.holder = 0;
        save();
        return with_value("1");
    }

    std::set<std::string> modes_;
    state state_;
    long grants_ = 0;
    bool is_restarted_ = false;
};

}  // namespace

int main(int count, char** words) {
    store data({words + 1, words + count});
    for (std::string request; std::getline(std::cin, request);)
        std::cout << data.answer(request) << '\n' << std::flush;
}
