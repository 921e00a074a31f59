// What would go wrong in silence and therefore does not compile, a mistake a macro.
#include <partita/runtime/describe.hpp>

#ifdef FORGETS_A_FIELD
struct order {
    int number = 0;
    int forgotten = 0;
};
PARTITA_MESSAGE(order, number)
#endif

#ifdef NAMES_NO_FIELD
struct order {
    int number = 0;
};
PARTITA_MESSAGE(order)
#endif

#ifdef SENDS_A_POINTER
#include <partita/runtime/wire.hpp>
struct greeting {
    const char* text = "";
};
PARTITA_MESSAGE(greeting, text)
void send(partita::payload& to) { partita::encode(to, greeting{"hello"}); }
#endif

#ifdef SENDS_WHAT_IS_NOT_DESCRIBED
#include <partita/runtime/wire.hpp>
struct place {
    int x = 0;
};
struct visit {
    place where;
};
PARTITA_MESSAGE(visit, where)
void send(partita::payload& to) { partita::encode(to, visit{}); }
#endif

#ifdef ACCEPTS_LESS_THAN_IT_HEARS
#include <partita/runtime/node.hpp>
using namespace partita;
struct hello {};
PARTITA_MESSAGE(hello)
struct thanks {};
PARTITA_MESSAGE(thanks)
struct bye {};
PARTITA_MESSAGE(bye)

struct hears_what_it_accepts {
    using accepts = messages<hello, bye>;
    void on_message(context&, const hello&) {}
    void on_message(context&, bye) {}
    void on_message(context&, const std::string&) {}  // no message: a function of its own
};
struct hears_anything {
    using accepts = messages<hello>;
    void on_message(context&, const auto&) {}
};
struct hears_nothing final {
    using accepts = messages<>;
};
struct forgets_one final {
    using accepts = messages<hello>;
    void on_message(context&, const hello&) {}
    void on_message(context&, const thanks&) {}
};
struct forgets_two {
    using accepts = messages<hello>;
    void on_message(context&, const hello&) {}
    void on_message(context&, const thanks&) {}
    void on_message(context&, const bye&) {}
};

template <typename Handler>
inline constexpr bool forgets = detail::hears_unlisted<Handler, typename Handler::accepts>();
static_assert(!forgets<hears_what_it_accepts> && !forgets<hears_anything>);
static_assert(!forgets<hears_nothing> && forgets<forgets_one>);

void start(node& here) { here.spawn<forgets_two>("forgetful"); }
#endif

#ifdef SERVES_LESS_THAN_IT_HEARS
#include <partita/runtime/server.hpp>
using namespace partita;
struct add {};
PARTITA_MESSAGE(add)
struct reset {};
PARTITA_MESSAGE(reset)
struct halve {};
PARTITA_MESSAGE(halve)

struct forgets_one {
    using calls = messages<add>;
    using casts = messages<reset>;
    add on_call(context&, const add& request) { return request; }
    halve on_call(context&, const halve& request) { return request; }
    void on_cast(context&, const reset&) {}
};
struct forgets_all {
    add on_call(context&, const add& request) { return request; }
};
struct forgets_two : forgets_one {
    using forgets_one::on_call;
    reset on_call(context&, const reset& request) { return request; }
};
static_assert(detail::on_call_unlisted<forgets_two, messages<add>>());
static_assert(detail::on_call_unlisted<forgets_all, messages<>>());
static_assert(!detail::on_call_unlisted<forgets_all, messages<add>>());
static_assert(!detail::on_cast_unlisted<forgets_one, messages<reset>>());
static_assert(!detail::on_info_unlisted<forgets_one, messages<>>());

void start(node& here) { here.spawn<server<forgets_one>>("forgetful"); }
#endif
