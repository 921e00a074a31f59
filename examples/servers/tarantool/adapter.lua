-- Each number is a tuple. The connection is kept until a call fails.
local json = require("json")
local net = require("net.box")
local connection

local function answer_to(request)
    connection = connection or net.connect(request.server .. ":3301")
    if request.f == "add" then
        connection.space.numbers:insert{request.value}
        return {type = "ok"}
    end
    local numbers = {}
    for index, row in ipairs(connection.space.numbers:select()) do numbers[index] = row[1] end
    return {value = numbers}
end

for line in io.lines() do
    local is_ok, answer = pcall(answer_to, json.decode(line))
    if not is_ok then
        if connection then connection:close() end
        connection, answer = nil, {error = tostring(answer)}
    end
    print(json.encode(answer))
    io.flush()
end
os.exit(0)
