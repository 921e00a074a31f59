%% The services on a hash ring of three nodes, on Distributed Erlang: the very protocol of
%% bench/sockets/partita_ring.cpp, which says what it is. Started by bench/sockets/peers.py:
%%     erl ... -run dist_ring main srv
%%     erl ... -run dist_ring main cli NODE,NODE ring|kvs N BYTES COUNT REPETITIONS
-module(dist_ring).
-export([main/1, open/3]).

-define(PARTITIONS, 64).
-define(QUORUM, 2).
-define(REQUESTS_A_WRITE, 10).
-define(STORED_KEYS, 10000).
-define(ECHOED_KEYS, 1024).

main(["srv"]) -> dist_echo:main(["srv"]);
main(["cli", Servers, Mode | Numbers]) ->
    Nodes = [list_to_atom(Each) || Each <- string:split(Servers, ",", all)],
    [dist_echo:connect(Each) || Each <- Nodes],
    [N, Bytes, Count, Repetitions] = [list_to_integer(Each) || Each <- Numbers],
    rand:seed(exsss, 1),
    Ring = ring([node() | Nodes], Bytes),
    dist_echo:repeat(Repetitions, fun() -> measure(Mode, Ring, N, Bytes, Count) end),
    halt(0).

%% --- the ring: for each partition the processes that hold its keys, clockwise, one on each node

ring(Nodes, Bytes) ->
    Places = lists:zip(lists:seq(0, length(Nodes) - 1), Nodes),
    [spawn(Node, ?MODULE, open, [self(), lists:seq(Place, ?PARTITIONS - 1, length(Nodes)), Bytes])
     || {Place, Node} <- Places],
    Vnodes = maps:from_list(lists:append([receive {opened, Each} -> Each end || _ <- Nodes])),
    list_to_tuple([holders(Partition, Vnodes, length(Nodes), [])
                   || Partition <- lists:seq(0, ?PARTITIONS - 1)]).

holders(_, _, Nodes, Found) when length(Found) =:= Nodes -> lists:reverse(Found);
holders(Partition, Vnodes, Nodes, Found) ->
    Next = map_get(Partition rem ?PARTITIONS, Vnodes),
    case lists:member(node(Next), [node(Each) || Each <- Found]) of
        true -> holders(Partition + 1, Vnodes, Nodes, Found);
        false -> holders(Partition + 1, Vnodes, Nodes, [Next | Found])
    end.

holders(Key, Ring) -> element(hash(Key, 16#811c9dc5) rem ?PARTITIONS + 1, Ring).

%% FNV-1a
hash(<<Letter, Rest/binary>>, Hash) ->
    hash(Rest, ((Hash bxor Letter) * 16#01000193) band 16#ffffffff);
hash(<<>>, Hash) -> Hash.

%% --- vnodes

open(Main, Partitions, Bytes) ->
    First = {0, binary:copy(<<"x">>, Bytes)},
    Main ! {opened, [{Each, spawn(fun() -> vnode(First, #{}) end)} || Each <- Partitions]}.

%% Unwritten keys have a value, too, so that every read moves a payload.
vnode(First, Written) ->
    receive
        {echo, From, Request, Data} ->
            From ! {echoed, Request, Data},
            vnode(First, Written);
        {get, From, Request, Key} ->
            {Stamp, Value} = maps:get(Key, Written, First),
            From ! {got, Request, Stamp, Value},
            vnode(First, Written);
        {put, From, Request, Key, Stamp, Value} ->
            {Held, _} = maps:get(Key, Written, First),
            From ! {stored, Request},
            vnode(First, case Stamp > Held of
                             true -> Written#{Key => {Stamp, Value}};
                             false -> Written
                         end)
    end.

%% --- clients

measure(Mode, Ring, N, Bytes, Count) ->
    Payload = binary:copy(<<"y">>, Bytes),
    Main = self(),
    Clients = [spawn_client(Main, Mode, Ring, Payload, Place, Count)
               || Place <- lists:seq(0, N - 1)],
    [receive {up, Each} -> ok end || Each <- Clients],
    Start = dist_echo:now_ns(),
    [Each ! start || Each <- Clients],
    Seen = [receive {done, Each, Taken} -> Taken end || Each <- Clients],
    Total = dist_echo:now_ns() - Start,
    [receive {settled, Each} -> ok end || Each <- Clients],
    dist_echo:print_requests(Mode, N, Bytes, Count, Total, lists:append(Seen)).

spawn_client(Main, Mode, Ring, Payload, Place, Count) ->
    Keys = [key(Mode) || _ <- lists:seq(1, Count)],
    spawn_link(fun() ->
        Main ! {up, self()},
        receive start -> ok end,
        {Taken, Owed} = requests(Mode, Ring, Payload, Place, Keys, 1, [], 0),
        Main ! {done, self(), Taken},
        settle(Owed),
        Main ! {settled, self()}
    end).

key("ring") -> integer_to_binary(rand:uniform(?ECHOED_KEYS) - 1);
key("kvs") ->
    case trunc(rand:normal(?STORED_KEYS / 2, math:pow(?STORED_KEYS / 6, 2))) of
        Key when Key >= 0, Key < ?STORED_KEYS -> integer_to_binary(Key);
        _ -> key("kvs")
    end.

%% Owed: answers to this and former requests that are still to come.
requests(_, _, _, _, [], _, Taken, Owed) -> {Taken, Owed};
requests(Mode, Ring, Payload, Place, [Key | Keys], Request, Taken, Owed) ->
    Holders = holders(Key, Ring),
    Sent = dist_echo:now_ns(),
    Left = request(Mode, Holders, Payload, Place, Key, Request, Owed),
    Now = dist_echo:now_ns(),
    requests(Mode, Ring, Payload, Place, Keys, Request + 1, [Now - Sent | Taken], Left).

request("ring", [First | _], Payload, _, _, Request, Owed) ->
    First ! {echo, self(), Request, Payload},
    receive {echoed, Request, _} -> Owed end;
request("kvs", Holders, Payload, Place, Key, Request, Owed)
  when (Place + Request) rem ?REQUESTS_A_WRITE =:= 0 ->
    Stamp = erlang:system_time(microsecond),
    [Each ! {put, self(), Request, Key, Stamp, Payload} || Each <- Holders],
    stored(Request, ?QUORUM, Owed + length(Holders));
request("kvs", Holders, _, _, Key, Request, Owed) ->
    [Each ! {get, self(), Request, Key} || Each <- Holders],
    {_Newest, Left} = got(Request, ?QUORUM, {-1, none}, Owed + length(Holders)),
    Left.

stored(_, 0, Owed) -> Owed;
stored(Request, Missing, Owed) ->
    receive
        {stored, Request} -> stored(Request, Missing - 1, Owed - 1);
        _Late -> stored(Request, Missing, Owed - 1)
    end.

got(_, 0, Newest, Owed) -> {Newest, Owed};
got(Request, Missing, {Newest, _} = Best, Owed) ->
    receive
        {got, Request, Stamp, Value} when Stamp > Newest ->
            got(Request, Missing - 1, {Stamp, Value}, Owed - 1);
        {got, Request, _, _} ->
            got(Request, Missing - 1, Best, Owed - 1);
        _Late ->
            got(Request, Missing, Best, Owed - 1)
    end.

%% No repetition has to carry what another left behind.
settle(0) -> ok;
settle(Owed) -> receive _Late -> settle(Owed - 1) end.
