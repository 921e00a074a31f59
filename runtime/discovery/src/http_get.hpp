#pragma once

#include <string>
#include <vector>

#include <partita/runtime/ids.hpp>
#include <partita/text/result.hpp>

#include "discovery_wait.hpp"

namespace partita::detail {

struct http_request {
    std::string url = {};                   ///< `http://` or `https://`
    std::vector<std::string> headers = {};  ///< `Name: value`
    std::string certificates = {};          ///< PEM file of trusted CAs; empty: the system's
};

/// Returns the body of a 200 response. Does not follow redirects. Fails early if the signal, which
/// may be null, is set. The error is one line, without the URL: `no answer within 5s`.
[[nodiscard]] result<std::string> http_get(const http_request&, duration timeout,
                                           const stop_signal*);

/// Percent-encodes text for a URL query.
[[nodiscard]] std::string url_escaped(const std::string&);

}  // namespace partita::detail
