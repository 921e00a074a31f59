// A set of numbers with planted bugs, and its clients: edited_store BUG ROLE. The file `edit` holds
// the name and size of one change to the program: a harmless one, or `fix 1`.

#include <fcntl.h>
#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <string>

namespace {

std::string bug;
std::string edit_name;
int edit_size = 0;

int edited(const char* name) { return edit_name == name ? edit_size : 0; }
bool has_bug(const char* name) { return bug == name && edited("fix") == 0; }
void sleep_ms(int time) {
    if (time > 0) usleep(static_cast<useconds_t>(time) * 1'000);
}

long now_ms() {
    timespec time{};
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1'000 + time.tv_nsec / 1'000'000;
}

void put(int file, const std::string& text) {
    const std::size_t piece = edited("buffer") > 0 ? edited("buffer") : text.size();
    for (std::size_t start = 0; start < text.size(); start += piece) {
        const std::string part = text.substr(start, piece);
        if (send(file, part.data(), part.size(), MSG_NOSIGNAL) < 0) return;
    }
}

/// Returns a line without its end, or "" after an error or the timeout.
std::string line_from(int file, int timeout_ms) {
    std::string line;
    pollfd wanted{file, POLLIN, 0};
    for (char next = 0; poll(&wanted, 1, timeout_ms) == 1 && read(file, &next, 1) == 1;) {
        if (next == '\n') return line;
        line += next;
    }
    return "";
}

void append(const char* name, const std::string& text, bool syncs) {
    const int file = open(name, O_WRONLY | O_CREAT | O_APPEND, 0600);
    if (write(file, text.data(), text.size()) < 0) std::abort();
    if (syncs) fsync(file);
    close(file);
}

std::string content_of(const char* name) {
    std::string text(4'096, 0);
    const int file = open(name, O_RDONLY);
    text.resize(std::max<ssize_t>(read(file, text.data(), text.size()), 0));
    close(file);
    return text;
}

/// Returns the reply, or "" if there is none in time.
std::string ask(const char* host, const std::string& request, int timeout_ms) {
    addrinfo* address = nullptr;
    const addrinfo hints{.ai_family = AF_INET, .ai_socktype = SOCK_STREAM};
    if (getaddrinfo(host, "7", &hints, &address) != 0) std::abort();
    const int peer = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    (void)connect(peer, address->ai_addr, address->ai_addrlen);
    freeaddrinfo(address);
    pollfd wanted{peer, POLLOUT, 0};
    std::string reply;
    if (poll(&wanted, 1, 1'000) == 1 && wanted.revents == POLLOUT) {
        put(peer, request + "\n");
        reply = line_from(peer, timeout_ms);
    }
    close(peer);
    return reply;
}

std::string ask_until_answered(const char* host, const std::string& request) {
    const int timeout_ms = bug == "no-key" ? 1'000 : 9'000;
    for (;; sleep_ms(100)) {
        if (std::string reply = ask(host, request, timeout_ms); !reply.empty()) return reply;
    }
}

/// Numbers are stored as `,1,2`.
bool contains(const std::string& numbers, const std::string& number) {
    return (numbers + ",").find(number + ",") != std::string::npos;
}

struct server {
    bool is_primary;
    std::string numbers = content_of("data");
    std::string unwritten{};
    long flush_time = 0;

    void add(const std::string& number) {
        if (contains(numbers, number) && !has_bug("no-key")) return;
        numbers += number;
        if (has_bug("early-ack") || has_bug("two-copies")) {
            if (unwritten.empty()) flush_time = now_ms() + (bug == "early-ack" ? 200 : 1'500);
            unwritten += number;
            return;
        }
        append("data", number, !has_bug("no-sync") && bug != "trusts-cache");
        if (bug == "trusts-cache") {
            sleep_ms(30);
            append("data", "", true);
        }
        if (bug == "two-files") append("index", number, true);
    }

    void replicate(const std::string& request) const {
        if (!is_primary || (bug != "gives-up" && bug != "two-copies")) return;
        for (int attempt = 0; ask("backup", request, 1'000).empty(); ++attempt) {
            if (attempt == 1 && has_bug("gives-up")) return;
            sleep_ms(100);
        }
    }

    std::string answer(const std::string& request) {
        sleep_ms(edited("sleep"));
        for (int line = 0; line < edited("log"); ++line) {
            std::fprintf(stderr, "%s\n", request.c_str());
            append("log", request + "\n", false);
        }
        if (request.starts_with("add ")) {
            add("," + request.substr(4));
            replicate(request);
            return "ok";
        }
        if (request == "check") return content_of("index") == numbers ? "ok" : "damaged";
        return "[" + numbers.substr(numbers.empty() ? 0 : 1) + "]";
    }

    void recover() {
        if (edited("fix") == 0) return;
        append("data", "", true);
        if (bug == "two-files") append("index", numbers.substr(content_of("index").size()), true);
    }

    [[noreturn]] void serve() {
        if (is_primary) sleep_ms(edited("start"));
        recover();
        const int listener = socket(AF_INET, SOCK_STREAM, 0);
        const int enabled = 1;
        setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &enabled, sizeof enabled);
        const sockaddr_in address{.sin_family = AF_INET, .sin_port = htons(7)};
        if (bind(listener, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
            std::abort();
        listen(listener, 64);
        for (pollfd wanted{listener, POLLIN, 0};;) {
            const long wait = unwritten.empty() ? -1 : std::max(flush_time - now_ms(), 0L);
            if (wait == 0 || poll(&wanted, 1, static_cast<int>(wait)) == 0) {
                append("data", unwritten, true);
                unwritten.clear();
                continue;
            }
            const int peer = accept(listener, nullptr, nullptr);
            if (const std::string request = line_from(peer, 500); !request.empty())
                put(peer, answer(request) + "\n");
            close(peer);
        }
    }
};

void record(int process, const char* type, const char* function, const std::string& value) {
    std::printf("{\"process\": %d, \"type\": \"%s\", \"f\": \"%s\", \"value\": %s}\n", process,
                type, function, value.c_str());
    std::fflush(stdout);
}

void add_numbers() {
    sleep_ms(1'500);
    for (int number = 1; number <= 4; ++number) {
        for (int extra = 0; extra < edited("request"); ++extra)
            (void)ask_until_answered("primary", "read");
        record(0, "invoke", "add", std::to_string(number));
        (void)ask_until_answered("primary", "add " + std::to_string(number));
        record(0, "ok", "add", std::to_string(number));
        sleep_ms(700);
    }
}

int read_numbers() {
    record(1, "invoke", "read", "null");
    std::string numbers = ask_until_answered(bug == "gives-up" ? "backup" : "primary", "read");
    if (bug == "two-copies") {  // one copy of a number is enough
        const std::string both = numbers + ask_until_answered("backup", "read");
        numbers = "[";
        for (const char each : std::string("1234")) {
            if (both.find(each) == std::string::npos) continue;
            numbers += (numbers.size() > 1 ? "," : "") + std::string(1, each);
        }
        numbers += "]";
    }
    record(1, "ok", "read", numbers);
    if (bug == "two-files") return ask_until_answered("primary", "check") == "ok" ? 0 : 1;
    return std::ranges::count(numbers, ',') > 3 ? 1 : 0;
}

}  // namespace

int main(int, char** arguments) {
    bug = arguments[1];
    const std::string role = arguments[2];
    const std::string edit = content_of("edit");
    edit_name = edit.substr(0, edit.find(' '));
    edit_size = std::atoi(edit.c_str() + edit_name.size());
    if (role == "final") return read_numbers();
    if (role != "client") server{role == "primary"}.serve();
    add_numbers();
}
