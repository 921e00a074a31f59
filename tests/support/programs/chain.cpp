// A front server, a back server and a client, with a bug that needs several faults in order.
//
//     chain front | chain back | chain client REQUESTS PAUSE_MS
//
// The client sends the verbs PUT, DEL, MOVE and SCAN in turn, and the front server passes each on.
// The variable STAGES has two letters for each stage: the first letter of a verb, then `d` if the
// front server must die during that request, or `b` if its connection to the back server must
// break. Other faults do no harm and undo nothing. All stages make the same calls, so only MARK
// (none, log or sometimes) can tell a search that it has come closer.

#include <arpa/inet.h>
#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <string>

namespace {

constexpr std::array verbs{"PUT", "DEL", "MOVE", "SCAN"};
constexpr std::array stage_names{"replaying journal", "backlog saved", "rebuilding index",
                                 "cursor lost",       "lease renewed", "cache dropped"};
constexpr std::uint16_t port = 7000;
constexpr const char* front_address = "10.0.0.1";
constexpr const char* back_address = "10.0.0.2";

std::string variable(const char* name) {
    const char* const value = std::getenv(name);
    return value == nullptr ? "" : value;
}

void set_timeouts(int connection, long seconds) {
    const timeval time{seconds, 0};
    setsockopt(connection, SOL_SOCKET, SO_RCVTIMEO, &time, sizeof time);
    setsockopt(connection, SOL_SOCKET, SO_SNDTIMEO, &time, sizeof time);
}

enum class call_end { answered, broken, unanswered };

/// Connects when it has to.
class caller {
   public:
    explicit caller(const char* host) : address_{AF_INET, htons(port), {inet_addr(host)}, {}} {}

    call_end call(const std::string& request) {
        if (connection_ < 0) {
            connection_ = socket(AF_INET, SOCK_STREAM, 0);
            set_timeouts(connection_, 3);
            if (connect(connection_, reinterpret_cast<sockaddr*>(&address_), sizeof address_) != 0)
                return hang_up(call_end::unanswered);
        }
        std::array<char, 32> reply{};
        ssize_t size = write(connection_, request.data(), request.size());
        if (size > 0) size = read(connection_, reply.data(), reply.size());
        if (size > 0) return call_end::answered;
        return hang_up(size < 0 && errno == EAGAIN ? call_end::unanswered : call_end::broken);
    }

   private:
    call_end hang_up(call_end end) {
        close(connection_);
        connection_ = -1;
        return end;
    }

    sockaddr_in address_;
    int connection_ = -1;
};

void report(const char* sort, const char* name, const char* is_ok) {
    std::FILE* const file = std::fopen(variable("PARTITA_REPORT").c_str(), "a");
    if (file == nullptr) std::abort();
    std::fprintf(file, "{\"%s\":\"%s\",\"ok\":%s}\n", sort, name, is_ok);
    std::fclose(file);
}

/// The stage that the front server has reached, and the request that it is serving. Both are on its
/// disk.
class journal {
   public:
    journal() : file_(open("state", O_RDWR | O_CREAT, 0644)) {
        if (read(file_, &state_, sizeof state_) < 0 || fsync(open(".", O_RDONLY)) != 0)
            std::exit(1);
        report("always", "index is whole", "true");
        note('d');
        save(0);
    }

    /// `verb` is 0 between requests.
    void save(char verb) {
        state_.verb = verb;
        if (pwrite(file_, &state_, sizeof state_, 0) < 0 || fdatasync(file_) != 0) std::exit(1);
    }

    /// The present request has met this fault.
    void note(char fault) {
        const std::string stages = variable("STAGES");
        const std::size_t position = 2 * std::size_t{state_.stage};
        if (stages.compare(position, 2, std::string{state_.verb, fault}) != 0) return;
        const char* const name = stage_names.at(state_.stage++);
        if (variable("MARK") == "log") std::fprintf(stderr, "%s\n", name);
        if (variable("MARK") == "sometimes") report("sometimes", name, "true");
        if (position + 2 == stages.size()) report("always", "index is whole", "false");
    }

   private:
    struct {
        unsigned char stage = 0;
        char verb = 0;
    } state_;
    int file_;
};

int serve(const auto& handle) {
    const int listener = socket(AF_INET, SOCK_STREAM, 0);
    const int yes = 1;
    sockaddr_in address{AF_INET, htons(port), {}, {}};
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    if (bind(listener, reinterpret_cast<sockaddr*>(&address), sizeof address) != 0 ||
        listen(listener, 64) != 0)
        return 1;
    for (;;) {
        const int connection = accept(listener, nullptr, nullptr);
        set_timeouts(connection, 2);
        std::array<char, 32> request{};
        for (ssize_t size = 0; (size = read(connection, request.data(), request.size())) > 0;) {
            handle(std::string(request.data(), static_cast<std::size_t>(size)));
            if (write(connection, "+OK\r\n", 5) < 0) break;
        }
        close(connection);
    }
}

int run_front() {
    journal progress;
    caller back(back_address);
    return serve([&](const std::string& request) {
        progress.save(request.front());
        if (back.call(request) == call_end::broken) progress.note('b');
        progress.save(0);
    });
}

int run_client(std::size_t requests, useconds_t pause_ms) {
    caller front(front_address);
    for (std::size_t index = 0; index < requests; ++index) {
        const std::string request = std::string(verbs.at(index % verbs.size())) + " key\r\n";
        do {
            usleep(1000 * pause_ms);
        } while (front.call(request) != call_end::answered);
    }
    return 0;
}

}  // namespace

int main(int count, char** words) {
    std::signal(SIGPIPE, SIG_IGN);
    const std::string role = count > 1 ? words[1] : "";
    if (role == "front") return run_front();
    if (role == "back") return serve([](const std::string&) {});
    if (count != 4) return 2;
    return run_client(std::stoul(words[2]), static_cast<useconds_t>(std::stoul(words[3])));
}
