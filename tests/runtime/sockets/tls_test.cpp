#include <gtest/gtest.h>

#include <filesystem>
#include <future>

#include "pem_files.hpp"
#include "raw_peer.hpp"
#include "socket_cluster.hpp"

namespace tls_test {

using namespace partita;
using namespace partita::testing;
using namespace std::chrono_literals;

struct letter {
    blob content;
};
PARTITA_MESSAGE(letter, content)

class echo_server {
   public:
    using accepts = messages<letter>;
    void on_message(context& self, const letter& it) { self.reply(self.caller(), it); }
};

void start_echo_server(node& here) { here.spawn<echo_server>("mirror"); }

std::string content_of(std::size_t bytes) {
    std::string content(bytes, ' ');
    for (std::size_t offset = 0; offset < bytes; ++offset)
        content[offset] = static_cast<char>(mix_bits(offset) >> 8);
    return content;
}

class socket_nodes_with_tls : public ::testing::Test {
   protected:
    [[nodiscard]] tls_options files_of(const std::string& name, const std::string& certified,
                                       const credentials& authority) const {
        const credentials own = make_credentials(
            {.common_name = certified, .alternatives = "DNS:" + certified}, &authority);
        return files_.node(name, own, authority);
    }
    std::unique_ptr<socket_node> node_with(const std::string& name,
                                           const std::optional<tls_options>& tls,
                                           const socket_node* other = nullptr,
                                           const std::string& secret = "") {
        std::vector<peer_spec> contacts;
        if (other != nullptr) contacts = {contact_at(other->self().address)};
        auto options = node_called(name, log_, contacts);
        options.channels = {{.name = "packed", .compression = 3}, {.name = "", .parallelism = 2}};
        options.security.tls = tls;
        options.security.secret = secret;
        return opened(options, start_echo_server);
    }
    [[nodiscard]] bool are_connected(socket_node& one, socket_node& other) const {
        return eventually(
            [&] { return is_connected(one, other.id()) && is_connected(other, one.id()); });
    }
    /// Returns true if the echo server on n1 returns the content unchanged.
    static bool is_echoed(socket_node& from, const std::string& content,
                          const send_options& sending = {}) {
        std::promise<bool> same;
        from.post([&](node& here) {
            here.spawn_fiber("", [&](fiber_context& self) {
                const auto to = actor_id::named(node_id("n1"), "mirror");
                const auto answer = self.call<letter>(to, letter{blob(content)}, 20s, sending);
                same.set_value(answer && answer->content == blob(content));
            });
        });
        return same.get_future().get();
    }
    /// Checks that the two nodes exchange no messages and that one of them logs the reason.
    void expect_refused(socket_node& n1, socket_node& n2, const std::string& why) {
        EXPECT_TRUE(eventually([&] { return log_.count(why) != 0; })) << log_.text();
        EXPECT_FALSE(is_connected(n1, n2.id()));
        EXPECT_FALSE(is_connected(n2, n1.id()));
        EXPECT_EQ(n1.count().messages_received, 0U);
        EXPECT_EQ(n2.count().messages_received, 0U);
    }

    pem_files files_;
    credentials authority_ =
        make_credentials({.common_name = "authority", .alternatives = "", .is_authority = true});
    log_lines log_;
};

TEST_F(socket_nodes_with_tls, of_one_authority_exchange_contents_of_every_size) {
    const auto n1 = node_with("n1", files_of("n1", "n1", authority_));
    const auto n2 = node_with("n2", files_of("n2", "n2", authority_), n1.get());
    ASSERT_TRUE(are_connected(*n1, *n2)) << log_.text();
    for (const std::size_t bytes : {0UL, 1UL, 16'383UL, 16'384UL, 70'000UL, 5'000'000UL}) {
        EXPECT_TRUE(is_echoed(*n2, content_of(bytes))) << bytes;
        EXPECT_TRUE(is_echoed(*n2, content_of(bytes), {.channel = channel("packed")})) << bytes;
    }
}

TEST_F(socket_nodes_with_tls, and_a_secret_need_both) {
    const std::string secret = "what only members know";
    const auto n1 = node_with("n1", files_of("n1", "n1", authority_), nullptr, secret);
    const auto n2 = node_with("n2", files_of("n2", "n2", authority_), n1.get(), secret);
    ASSERT_TRUE(are_connected(*n1, *n2)) << log_.text();
    EXPECT_TRUE(is_echoed(*n2, content_of(100'000)));
    const auto n3 = node_with("n3", files_of("n3", "n3", authority_), n1.get(),
                              "what some other cluster knows");
    EXPECT_TRUE(eventually([&] { return n1->count().refused != 0; }));
    EXPECT_FALSE(is_connected(*n1, n3->id()));
}

TEST_F(socket_nodes_with_tls, of_another_authority_are_refused) {
    const credentials stranger =
        make_credentials({.common_name = "stranger", .alternatives = "", .is_authority = true});
    const auto n1 = node_with("n1", files_of("n1", "n1", authority_));
    const auto n2 = node_with("n2", files_of("n2", "n2", stranger), n1.get());
    expect_refused(*n1, *n2, "certificate");
}

TEST_F(socket_nodes_with_tls, that_are_refused_log_the_reason) {
    const credentials stranger =
        make_credentials({.common_name = "stranger", .alternatives = "", .is_authority = true});
    // It trusts the authority of n1, and has its own certificate from another.
    tls_options files = files_of("n2", "n2", stranger);
    files.authority_file = files_of("n1", "n1", authority_).authority_file;
    const auto n1 = node_with("n1", files_of("n1", "n1", authority_));
    const auto n2 = node_with("n2", files, n1.get());
    EXPECT_TRUE(eventually([&] { return log_.count("n2: no connection") != 0; }));
    EXPECT_NE(log_.count("refused by the other side: unknown CA"), 0U) << log_.text();
    EXPECT_EQ(log_.count("reset"), 0U) << log_.text();
}

TEST_F(socket_nodes_with_tls, log_a_mismatch_with_a_plain_node) {
    const auto n1 = node_with("n1", files_of("n1", "n1", authority_));
    const auto plain = node_with("n2", std::nullopt, n1.get());
    EXPECT_TRUE(eventually([&] {
        return log_.count("n1: a connection ended: TLS: the other side does not speak it") != 0 &&
               log_.count("perhaps it expects TLS") != 0;
    })) << log_.text();
    const auto n3 = node_with("n3", files_of("n3", "n3", authority_), plain.get());
    EXPECT_TRUE(eventually([&] {
        return log_.count("the other side speaks TLS, and this one does not") != 0;
    })) << log_.text();
}

TEST_F(socket_nodes_with_tls, may_not_use_the_name_of_another_node) {
    const auto n1 = node_with("n1", files_of("n1", "n1", authority_));
    const auto n2 = node_with("n2", files_of("n2", "n7", authority_), n1.get());
    expect_refused(*n1, *n2, "names n7");
}

TEST_F(socket_nodes_with_tls, refuse_a_plain_node_in_either_direction) {
    const auto n1 = node_with("n1", files_of("n1", "n1", authority_));
    const auto plain = node_with("n2", std::nullopt, n1.get());
    EXPECT_TRUE(eventually([&] { return n1->count().refused != 0; })) << log_.text();
    EXPECT_FALSE(is_connected(*n1, plain->id()));
    const auto secured = node_with("n3", files_of("n3", "n3", authority_), plain.get());
    EXPECT_TRUE(eventually([&] { return plain->count().malformed != 0; })) << log_.text();
    EXPECT_FALSE(is_connected(*plain, secured->id()));
    EXPECT_EQ(n1->count().messages_received + plain->count().messages_received, 0U);
}

TEST_F(socket_nodes_with_tls, reconnect_when_a_peer_restarts) {
    auto n1 = node_with("n1", files_of("n1", "n1", authority_));
    const std::string address = n1->self().address;
    const auto n2 = node_with("n2", files_of("n2", "n2", authority_), n1.get());
    ASSERT_TRUE(are_connected(*n1, *n2)) << log_.text();
    n1.reset();
    auto options = node_called("n1", log_);
    options.channels = {{.name = "packed", .compression = 3}, {.name = "", .parallelism = 2}};
    options.listen = address;
    options.security.tls = files_of("n1", "n1", authority_);
    n1 = opened(options, start_echo_server);
    ASSERT_TRUE(are_connected(*n1, *n2)) << log_.text();
    EXPECT_TRUE(is_echoed(*n2, content_of(200'000)));
}

TEST_F(socket_nodes_with_tls, use_renewed_files_once_certificate_and_key_match) {
    const auto n1 = node_with("n1", files_of("n1", "n1", authority_));
    const credentials renewed = make_credentials(
        {.common_name = "n1", .alternatives = "DNS:n1", .ends_s = -day_s}, &authority_);
    const tls_options own = files_of("n1", "n1", authority_);
    const tls_options next = files_.node("next", renewed, authority_);
    std::filesystem::rename(next.certificate_file, own.certificate_file);
    const auto n2 = node_with("n2", files_of("n2", "n2", authority_), n1.get());
    EXPECT_TRUE(are_connected(*n1, *n2)) << log_.text();
    EXPECT_EQ(log_.count("n1: TLS keeps the previous certificate"), 1U) << log_.text();

    // The new certificate has expired, which shows that it is the one in use.
    std::filesystem::rename(next.key_file, own.key_file);
    const auto n3 = node_with("n3", files_of("n3", "n3", authority_), n1.get());
    EXPECT_TRUE(eventually([&] { return log_.count("certificate has expired") != 0; }));
    EXPECT_EQ(log_.count("n1: TLS uses the renewed files"), 1U) << log_.text();
    EXPECT_TRUE(is_connected(*n1, n2->id()));
}

}  // namespace tls_test
