#pragma once

#include <ares.h>

#include <cstddef>
#include <string>
#include <vector>

#include <partita/discovery/discovery.hpp>

#include "discovery_message.hpp"
#include "discovery_wait.hpp"

namespace partita::detail {

/// One DNS query and its result.
struct question {
    std::string name;
    record_type type;
    bool uses_search_list = false;  ///< use the search list
    int status = ARES_ETIMEOUT;
    dns_message answer = {};
    std::size_t* open = nullptr;  ///< number of pending queries

    /// The answer's addresses; none if there is no answer.
    [[nodiscard]] std::vector<std::string> hosts() const;
    /// Whether the answer is definite, so that an empty hosts() means no records.
    [[nodiscard]] bool is_definite() const {
        return status == ARES_ENOTFOUND || status == ARES_ENODATA || status == ARES_SUCCESS;
    }
};

/// A blocking c-ares channel that runs queries concurrently.
class resolver {
   public:
    resolver(const dns_discovery&, duration timeout, const stop_signal*);
    ~resolver() {
        if (channel_ != nullptr) ares_destroy(channel_);
    }
    resolver(const resolver&) = delete;
    resolver& operator=(const resolver&) = delete;

    [[nodiscard]] int status() const { return status_; }
    [[nodiscard]] bool has_one_server() const;
    /// Blocks until each query is answered, fails, or is cancelled by the deadline or signal.
    void ask(std::vector<question>&);

   private:
    void open(const dns_discovery&, duration timeout, int flags);
    void use_server(const dns_discovery&);
    [[nodiscard]] bool interrupted() const;
    void wait_and_process();

    ares_channel channel_ = nullptr;
    int status_ = ARES_SUCCESS;
    deadline end_;
    const stop_signal* stop_;
};

}  // namespace partita::detail
