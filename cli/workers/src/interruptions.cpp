#include <partita/workers/interruptions.hpp>

#include <ctime>

#include <unistd.h>

namespace partita::cli {
namespace {

volatile sig_atomic_t last_signal = 0;
volatile std::time_t last_time = 0;
constexpr int handled_signals[2] = {SIGINT, SIGTERM};

/// timeout(1) and similar tools signal the process and then its group. Count that once.
void record_signal(int number) {
    const std::time_t now = ::time(nullptr);
    if (last_signal != 0 && (number != last_signal || now > last_time + 1)) {
        ::signal(number, SIG_DFL);
        ::raise(number);
    }
    if (last_signal == 0) last_time = now;
    last_signal = number;
}

}  // namespace

interruptions::interruptions() {
    last_signal = 0;
    struct sigaction action {};
    action.sa_handler = &record_signal;  // no SA_RESTART: blocking calls must return
    sigemptyset(&action.sa_mask);
    for (int index = 0; index < 2; ++index)
        sigaction(handled_signals[index], &action, &before_[index]);
}

interruptions::~interruptions() {
    for (int index = 0; index < 2; ++index)
        sigaction(handled_signals[index], &before_[index], nullptr);
}

int interruptions::came() { return last_signal; }

void interruptions::obey() {
    const int number = last_signal;
    ::signal(number, SIG_DFL);
    ::raise(number);
    ::_exit(128 + number);
}

}  // namespace partita::cli
