#pragma once

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <fstream>
#include <new>
#include <string>

#include <cli/report/failure.hpp>

namespace partita::cli {

/// While it exists, the process may allocate this many more bytes, or fewer under `ulimit`. Beyond
/// that it prints a report and exits as inconclusive. It does not throw: with g++ 12, an exception
/// in the copy of a std::variant crashes.
class memory_limit {
   public:
    explicit memory_limit(std::size_t bytes) : previous_handler_(std::set_new_handler(&stop)) {
        constexpr int data_column = 6;
        std::size_t pages = 0;
        std::ifstream sizes("/proc/self/statm");
        for (int column = 0; column < data_column; ++column) sizes >> pages;
        ::getrlimit(RLIMIT_DATA, &previous_limit_);
        rlimit limit = previous_limit_;
        limit.rlim_cur = std::min<rlim_t>(
            limit.rlim_cur, pages * static_cast<std::size_t>(::getpagesize()) + bytes);
        ::setrlimit(RLIMIT_DATA, &limit);
    }
    ~memory_limit() {
        ::setrlimit(RLIMIT_DATA, &previous_limit_);
        std::set_new_handler(previous_handler_);
    }
    memory_limit(const memory_limit&) = delete;
    memory_limit& operator=(const memory_limit&) = delete;

    static void set_report(std::string text) { last_report = std::move(text); }

   private:
    static void stop() {
        std::fputs(last_report.c_str(), stdout);
        std::fflush(stdout);
        ::_exit(exit_code::inconclusive);
    }

    static inline std::string last_report;
    std::new_handler previous_handler_;
    rlimit previous_limit_{};
};

}  // namespace partita::cli
