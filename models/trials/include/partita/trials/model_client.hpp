#pragma once

#include <string>
#include <vector>

#include <partita/trials/history.hpp>

namespace partita {

namespace detail {
class model_session;
}  // namespace detail

/// Ends a command of an rc::state model. It may have taken effect, may do so later, or never.
struct unknown_outcome {};
/// Ends a command that the system has refused, for example because it has no leader.
struct no_effect {};

/// How the commands of an rc::state model reach the nodes. It and its copies are valid until their
/// trial ends. partita/rapidcheck.hpp defines the templates.
class model_client {
   public:
    explicit model_client(detail::model_session& session) : session_(&session) {}

    /// Runs a command of the application: `call("n1", "put", key, 7)`. Returns a response that is
    /// `ok` or `fail`, or else throws unknown_outcome.
    template <typename... Values>
    response call(const std::string& node, const std::string& name, const Values&... values) const;
    /// The same, but it also returns an unknown response, so that the caller can try again.
    template <typename... Values>
    [[nodiscard]] response try_call(const std::string& node, const std::string& name,
                                    const Values&... values) const;
    /// Lets the nodes run for this long.
    void wait(duration) const;
    [[nodiscard]] const std::vector<node_id>& nodes() const;

   private:
    [[nodiscard]] response send(const command&) const;
    [[nodiscard]] response require_outcome(response) const;

    detail::model_session* session_;
};

}  // namespace partita
