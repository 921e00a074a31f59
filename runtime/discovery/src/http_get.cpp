#include "http_get.hpp"

#include <curl/curl.h>

#include <memory>
#include <optional>

#include <partita/text/duration.hpp>
#include <partita/text/encoding.hpp>
#include <partita/text/quote.hpp>

namespace partita::detail {
namespace {

constexpr std::size_t answer_bytes_max = std::size_t{64} << 20;

template <auto Release>
struct deleter {
    template <typename Handle>
    void operator()(Handle* handle) const {
        Release(handle);
    }
};
using transfer = std::unique_ptr<CURL, deleter<&curl_easy_cleanup>>;
using transfers = std::unique_ptr<CURLM, deleter<&curl_multi_cleanup>>;
using header_list = std::unique_ptr<curl_slist, deleter<&curl_slist_free_all>>;

std::size_t append_body(char* bytes, std::size_t size, std::size_t count, void* body) {
    auto& output = *static_cast<std::string*>(body);
    if (output.size() + size * count > answer_bytes_max) return 0;  // ends the transfer
    output.append(bytes, size * count);
    return size * count;
}

bool is_loopback_url(const std::string& url) {
    const std::unique_ptr<CURLU, deleter<&curl_url_cleanup>> parts(curl_url());
    char* text = nullptr;
    if (curl_url_set(parts.get(), CURLUPART_URL, url.c_str(), 0) != CURLUE_OK ||
        curl_url_get(parts.get(), CURLUPART_HOST, &text, 0) != CURLUE_OK)
        return false;
    const std::string host = lower_case(std::unique_ptr<char, deleter<&curl_free>>(text).get());
    return host == "localhost" || host == "[::1]" ||
           (host.starts_with("127.") && host.find_first_not_of("0123456789.") == host.npos);
}

/// Returns nullopt while the transfer runs.
std::optional<CURLcode> result_of(CURLM* multi) {
    int left = 0;
    const CURLMsg* const message = curl_multi_info_read(multi, &left);
    if (message == nullptr || message->msg != CURLMSG_DONE) return std::nullopt;
    return message->data.result;
}

}  // namespace

result<std::string> http_get(const http_request& request, duration timeout,
                             const stop_signal* stop) {
    static const CURLcode ready = curl_global_init(CURL_GLOBAL_DEFAULT);
    const transfers multi(curl_multi_init());
    const transfer easy(curl_easy_init());
    if (ready != CURLE_OK || !multi || !easy) return fail(error_code::unavailable, "out of memory");
    std::string body;
    header_list headers;
    for (const std::string& each : request.headers)
        headers.reset(curl_slist_append(headers.release(), each.c_str()));
    curl_easy_setopt(easy.get(), CURLOPT_URL, request.url.c_str());
    curl_easy_setopt(easy.get(), CURLOPT_PROTOCOLS_STR, "http,https");
    curl_easy_setopt(easy.get(), CURLOPT_HTTPHEADER, headers.get());
    curl_easy_setopt(easy.get(), CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(easy.get(), CURLOPT_WRITEFUNCTION, &append_body);
    curl_easy_setopt(easy.get(), CURLOPT_WRITEDATA, &body);
    if (is_loopback_url(request.url)) curl_easy_setopt(easy.get(), CURLOPT_NOPROXY, "*");
    if (!request.certificates.empty()) {
        curl_easy_setopt(easy.get(), CURLOPT_CAINFO, request.certificates.c_str());
        curl_easy_setopt(easy.get(), CURLOPT_CAPATH, nullptr);  // exclude the system's CAs
    }
    curl_multi_add_handle(multi.get(), easy.get());
    const deadline end(timeout);
    std::optional<CURLcode> code;
    std::string problem;
    while (!code && problem.empty()) {
        int running = 0;
        curl_multi_perform(multi.get(), &running);
        code = result_of(multi.get());
        if (code) break;
        curl_waitfd stop_fd{stop != nullptr ? stop->descriptor() : -1, CURL_WAIT_POLLIN, 0};
        curl_multi_poll(multi.get(), &stop_fd, stop != nullptr ? 1 : 0, end.milliseconds_left(),
                        nullptr);
        if (stop_fd.revents != 0) problem = "stopped";
        if (end.passed()) problem = "no answer within " + partita::to_text(timeout);
    }
    long status = 0;
    curl_easy_getinfo(easy.get(), CURLINFO_RESPONSE_CODE, &status);
    curl_multi_remove_handle(multi.get(), easy.get());
    if (code && *code == CURLE_WRITE_ERROR) problem = "an answer of more than 64 MiB";
    if (code && *code != CURLE_OK && problem.empty()) problem = curl_easy_strerror(*code);
    if (problem.empty() && status != 200) {
        constexpr std::size_t excerpt_bytes = 200;
        problem = "status " + std::to_string(status) + ": " + without_controls(body, excerpt_bytes);
    }
    if (!problem.empty()) return fail(error_code::unavailable, problem);
    return body;
}

std::string url_escaped(const std::string& text) {
    const std::unique_ptr<char, deleter<&curl_free>> escaped(
        curl_easy_escape(nullptr, text.data(), static_cast<int>(text.size())));
    return escaped ? escaped.get() : "";
}

}  // namespace partita::detail
