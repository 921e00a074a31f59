%% The hash ring services of bench/sockets/partita_ring.cpp, on Distributed Erlang. That file
%% describes the protocol. Started by bench/sockets/peers.py:
%%     erl ... -run dist_ring main srv
%%     erl ... -run dist_ring main cli NODE,NODE ring|kvs N BYTES COUNT REPETITIONS
-module(dist_ring).
-export([main/1, open/3]).

-define(PARTITIONS, 64).
-define(QUORUM, 2).
-define(REQUESTS_PER_WRITE, 10).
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
    IndexedNodes = lists:zip(lists:seq(0, length(Nodes) - 1), Nodes),
    [spawn(Node, ?MODULE, open, [self(), lists:seq(Index, ?PARTITIONS - 1, length(Nodes)), Bytes])
     || {Index, Node} <- IndexedNodes],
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
hash(<<Byte, Rest/binary>>, Hash) ->
    hash(Rest, ((Hash bxor Byte) * 16#01000193) band 16#ffffffff);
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
            {CurrentStamp, _} = maps:get(Key, Written, First),
            From ! {stored, Request},
            vnode(First, case Stamp > CurrentStamp of
                             true -> Written#{Key => {Stamp, Value}};
                             false -> Written
                         end)
    end.

%% --- clients

measure(Mode, Ring, N, Bytes, Count) ->
    Payload = binary:copy(<<"y">>, Bytes),
    Main = self(),
    Clients = [spawn_client(Main, Mode, Ring, Payload, Index, Count)
               || Index <- lists:seq(0, N - 1)],
    [receive {up, Each} -> ok end || Each <- Clients],
    Start = dist_echo:now_ns(),
    [Each ! start || Each <- Clients],
    LatencyLists = [receive {done, Each, Latencies} -> Latencies end || Each <- Clients],
    Total = dist_echo:now_ns() - Start,
    [receive {settled, Each} -> ok end || Each <- Clients],
    dist_echo:print_requests(Mode, N, Bytes, Count, Total, lists:append(LatencyLists)).

spawn_client(Main, Mode, Ring, Payload, Index, Count) ->
    Keys = [key(Mode) || _ <- lists:seq(1, Count)],
    spawn_link(fun() ->
        Main ! {up, self()},
        receive start -> ok end,
        {Latencies, Pending} = requests(Mode, Ring, Payload, Index, Keys, 1, [], 0),
        Main ! {done, self(), Latencies},
        settle(Pending),
        Main ! {settled, self()}
    end).

key("ring") -> integer_to_binary(rand:uniform(?ECHOED_KEYS) - 1);
key("kvs") ->
    case trunc(rand:normal(?STORED_KEYS / 2, math:pow(?STORED_KEYS / 6, 2))) of
        Key when Key >= 0, Key < ?STORED_KEYS -> integer_to_binary(Key);
        _ -> key("kvs")
    end.

%% Pending counts the outstanding responses to this and earlier requests.
requests(_, _, _, _, [], _, Latencies, Pending) -> {Latencies, Pending};
requests(Mode, Ring, Payload, Index, [Key | Keys], Request, Latencies, Pending) ->
    Holders = holders(Key, Ring),
    SendTime = dist_echo:now_ns(),
    StillPending = request(Mode, Holders, Payload, Index, Key, Request, Pending),
    Now = dist_echo:now_ns(),
    requests(Mode, Ring, Payload, Index, Keys, Request + 1, [Now - SendTime | Latencies],
             StillPending).

request("ring", [First | _], Payload, _, _, Request, Pending) ->
    First ! {echo, self(), Request, Payload},
    receive {echoed, Request, _} -> Pending end;
request("kvs", Holders, Payload, Index, Key, Request, Pending)
  when (Index + Request) rem ?REQUESTS_PER_WRITE =:= 0 ->
    Stamp = erlang:system_time(microsecond),
    [Each ! {put, self(), Request, Key, Stamp, Payload} || Each <- Holders],
    stored(Request, ?QUORUM, Pending + length(Holders));
request("kvs", Holders, _, _, Key, Request, Pending) ->
    [Each ! {get, self(), Request, Key} || Each <- Holders],
    {_Newest, StillPending} = got(Request, ?QUORUM, {-1, none}, Pending + length(Holders)),
    StillPending.

stored(_, 0, Pending) -> Pending;
stored(Request, Missing, Pending) ->
    receive
        {stored, Request} -> stored(Request, Missing - 1, Pending - 1);
        _Late -> stored(Request, Missing, Pending - 1)
    end.

got(_, 0, Newest, Pending) -> {Newest, Pending};
got(Request, Missing, {Newest, _} = Best, Pending) ->
    receive
        {got, Request, Stamp, Value} when Stamp > Newest ->
            got(Request, Missing - 1, {Stamp, Value}, Pending - 1);
        {got, Request, _, _} ->
            got(Request, Missing - 1, Best, Pending - 1);
        _Late ->
            got(Request, Missing, Best, Pending - 1)
    end.

%% Receives the late responses, so that none reaches the next repetition.
settle(0) -> ok;
settle(Pending) -> receive _Late -> settle(Pending - 1) end.
