#!/usr/bin/env escript
%%! -sname db -kernel logger_level none
%% The servers and the clients. Each number is a key of the table `set`.
-define(NODES, [db@erl1, db@erl2, db@erl3]).

main(["serve"]) ->
    ok = mnesia:start(),
    timer:sleep(infinity);
main(["create"]) ->
    [retry(fun() -> yes = call(Node, system_info, [is_running]) end) || Node <- ?NODES],
    {ok, [_, _]} = call(db@erl1, change_config, [extra_db_nodes, tl(?NODES)]),
    [{atomic, ok} = call(db@erl1, change_table_copy_type, [schema, Node, disc_copies])
     || Node <- ?NODES],
    {atomic, ok} = call(db@erl1, create_table, [set, [{disc_copies, ?NODES}, {majority, true}]]);
main(["add"]) ->
    [add(Number) || Number <- lists:seq(1, 20)];
main(["read"]) ->
    record(invoke, 0, read, nil),
    Read = fun() -> {atomic, _} = call(db@erl1, transaction, [fun mnesia:all_keys/1, [set]]) end,
    {atomic, Numbers} = retry(Read),
    record(ok, 0, read, lists:sort(Numbers)).

%% A commit is durable only on the nodes that have synced their log.
add(Number) ->
    record(invoke, Number, add, Number),
    try
        Row = {set, Number, true},
        {atomic, ok} = call(db@erl1, sync_transaction, [fun mnesia:write/1, [Row]]),
        [ok = call(Node, sync_log, []) || Node <- call(db@erl1, table_info, [set, where_to_write])],
        io:format(standard_error, "add ~w: acknowledged~n", [Number]),
        record(ok, Number, add, Number)
    catch
        error:_ -> record(info, Number, add, Number)
    end,
    timer:sleep(500).

call(Node, Function, Arguments) -> erpc:call(Node, mnesia, Function, Arguments, 1000).

retry(Action) -> try Action() catch error:_ -> timer:sleep(1000), retry(Action) end.

record(Type, Process, Function, Value) ->
    io:format("{:type :~w :process ~w :f :~w :value ~w}~n", [Type, Process, Function, Value]).
