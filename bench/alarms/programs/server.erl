% See server.cluster.
-module(server).
-export([main/0]).

main() ->
    Total = atomics:new(1, []),
    {ok, Listener} = gen_tcp:listen(7000, [{packet, line}, {active, false}, {reuseaddr, true}]),
    spawn(fun() -> accept(Listener, Total) end),
    timer:sleep(infinity).

accept(Listener, Total) ->
    Accepted = gen_tcp:accept(Listener),
    spawn(fun() -> accept(Listener, Total) end),
    case Accepted of
        {ok, Peer} -> serve(Peer, Total);
        {error, _} -> ok
    end.

serve(Peer, Total) ->
    case gen_tcp:recv(Peer, 0) of
        {ok, Line} ->
            {Amount, _} = string:to_integer(Line),
            gen_tcp:send(Peer, [integer_to_list(atomics:add_get(Total, 1, Amount)), $\n]),
            serve(Peer, Total);
        {error, _} ->
            gen_tcp:close(Peer)
    end.
