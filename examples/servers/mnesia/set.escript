#!/usr/bin/env escript
%%! -sname db -kernel logger_level none
%% The servers and the adapter. Each number is a key of the table `set`.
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
main(["adapt"]) ->
    case io:get_line("") of
        eof -> ok;
        Request ->
            io:format("~s~n", [try answer(Request) catch error:_ -> "{\"error\": true}" end]),
            main(["adapt"])
    end.

%% This version of Erlang has no JSON. Only an `add` has a value.
answer(Request) ->
    case re:run(Request, "\"value\": *(\\d+)", [{capture, all_but_first, list}]) of
        {match, [Digits]} -> add(list_to_integer(Digits)), "{}";
        nomatch ->
            {atomic, Numbers} = call(db@erl1, transaction, [fun mnesia:all_keys/1, [set]]),
            io_lib:format("{\"value\": ~w}", [Numbers])
    end.

%% A commit is durable only on the nodes that have synced their log.
add(Number) ->
    {atomic, ok} = call(db@erl1, sync_transaction, [fun mnesia:write/1, [{set, Number, true}]]),
    [ok = call(Node, sync_log, []) || Node <- call(db@erl1, table_info, [set, where_to_write])].

call(Node, Function, Arguments) -> erpc:call(Node, mnesia, Function, Arguments, 1000).

retry(Action) -> try Action() catch error:_ -> timer:sleep(1000), retry(Action) end.
