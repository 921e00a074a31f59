"""Replies to real drivers have the names of their requests: `check_replies.py PARTITA [TEST...]`.

Each client leaves its connections idle. A request that a decoder still held open would give its
name to the next reply.
"""
import glob
import re
import unittest

from cluster_case import ClusterCase, write

POSTGRES = max(glob.glob("/usr/lib/postgresql/*/bin"), default="/usr/bin")
REDIS = ("node db: redis-server --protected-mode no --enable-debug-command yes",
         "ready db: redis-cli ping")


class RepliesCase(ClusterCase):
    def conversation(self, *lines: str) -> tuple[list[str], list[str]]:
        """The texts of the requests, and those of the replies."""
        trace = self.partita("run", self.cluster(*lines), "--trace")
        events: list[str] = []
        width = trace.splitlines()[2].split("+")[1].count("-") - 1  # of the server's column
        for number, cells in re.findall(r"^ *(\d*)[ \d.]*\| (.*)", trace, re.MULTILINE):
            # A long event of the server continues in rows without a number.
            events.append(((events.pop() + " " if not number else "") + cells[:width]).strip())
        requests = [it.removeprefix("<- app ") for it in events if it.startswith("<- app ")]
        replies = [it.removesuffix(" -> app") for it in events if it.endswith(" -> app")]
        return " | ".join(requests).split(" | "), " | ".join(replies).split(" | ")

    def assert_begin(self, texts: list[str], beginnings: list[str]) -> None:
        self.assertEqual([text[:len(it)] for text, it in zip(texts, beginnings)], beginnings, texts)
        self.assertEqual(len(texts), len(beginnings), texts)


class Redis(RepliesCase):
    def test_redis_py_subscribes_in_version_2(self):
        write("client.py", """import redis, time
db = redis.Redis("db")
db.pipeline().set("a", 1).incr("a").execute()
news = db.pubsub()
news.subscribe("a", "b")
news.psubscribe("c*")
while news.get_message(timeout=1): pass
db.publish("a", "x")
news.ping("here")
news.unsubscribe()
news.punsubscribe()
while news.get_message(timeout=1): pass
news.close()
db.get("a")""")
        _, replies = self.conversation(*REDIS, "client app: python3 client.py")
        self.assert_begin(sorted(replies), sorted([
            "reply for MULTI: OK", "reply for SET: QUEUED", "reply for INCRBY: QUEUED",
            "reply for EXEC: OK 2", "reply for SUBSCRIBE: subscribe a", "subscribe b",
            "reply for PSUBSCRIBE", "reply for PUBLISH: 1", "message a x",
            "reply for PING: pong here", "reply for UNSUBSCRIBE", "unsubscribe",
            "reply for PUNSUBSCRIBE", "reply for GET: 2"]))

    def test_pushes_and_attributes_of_version_3(self):
        write("client.py", r"""import socket, time
db = socket.create_connection(("db", 6379))
db.sendall(b"*2\r\n$5\r\nHELLO\r\n$1\r\n3\r\n")
for line in ["SUBSCRIBE a b", "SET a 1", "DEBUG PROTOCOL attrib", "UNSUBSCRIBE", "GET a"]:
    time.sleep(1)
    db.sendall(line.encode() + b"\r\n")
time.sleep(1)""")
        _, replies = self.conversation(*REDIS, "client app: python3 client.py")
        self.assert_begin(replies, [
            "reply for HELLO", "reply for SUBSCRIBE", "subscribe b", "reply for SET: OK",
            "reply for DEBUG: Some real reply", "reply for UNSUBSCRIBE", "unsubscribe",
            "reply for GET: 1"])

    def test_a_counterexample_is_repaired_if_its_name_belongs_to_another_reply(self):
        def write_client(*keys):
            write("client.py", f"""import socket, sys
db = socket.create_connection(("db", 6379))
for key in {keys}:
    try:
        db.sendall(b"*2\\r\\n$3\\r\\nGET\\r\\n$4\\r\\n%s\\r\\n" % key)
        db.recv(99)[0]
    except (OSError, IndexError):
        sys.exit(f"lost the {{key.decode()}}")""")

        write_client(b"lamp")
        cluster = self.cluster(*REDIS, "client app: python3 client.py")
        self.stored(write("lost.schedule", f"app processes cluster={cluster}", "sleep 5",
                          'reset db at send db -> app "reply for GET" #1'))
        write_client(b"desk", b"lamp")
        self.assertIn("repaired, reproduces", self.text("regress", code=1))


class Postgres(RepliesCase):
    def conversation_of(self, client: str) -> tuple[list[str], list[str]]:
        write("client.py", client)
        return self.conversation(
            f"setup db: {POSTGRES}/initdb -D data -U test --no-sync --no-locale",
            "setup db: sh -c 'echo host all all all trust >> data/pg_hba.conf'",
            f"node db: {POSTGRES}/postgres -D data -h '*' -k ''",
            f"ready db: {POSTGRES}/pg_isready -h db", "client app: python3 client.py")

    def test_psycopg_with_comments_copies_and_a_pipeline(self):
        requests, replies = self.conversation_of(r"""import psycopg
db = psycopg.connect("host=db user=test dbname=postgres client_encoding=utf8", autocommit=True)
db.execute("-- name: Create\ncreate table t(a int)")
db.execute("/* a /* nested */ comment */ insert into t values(%s)", [1])
for data in (b"2\n", b"no number\n"):
    db.pgconn.exec_params(b"copy t from stdin", [])
    db.pgconn.put_copy_data(data)
    db.pgconn.put_copy_end()
    while db.pgconn.get_result(): pass
with db.cursor().copy("copy t from stdin") as copy:
    copy.write_row([3])
with db.pipeline():
    db.execute("update t set a = a + 1")
    db.execute("select 7")
db.execute("delete from t")""")
        self.assertIn("insert into t values($1) (0x0001)", requests[2])
        self.assert_begin([it for it in replies if not it.startswith("reply for sync")], [
            "reply for startup", "reply for CREATE: CREATE TABLE", "reply for INSERT: INSERT 0 1",
            "reply for COPY: COPY 1", "error for COPY: invalid input", "reply for COPY: COPY 1",
            "reply for UPDATE: UPDATE 3", "reply for DELETE: DELETE 3"])

    def test_asyncpg_prepares_a_statement_long_before_it_executes_it(self):
        _, replies = self.conversation_of("""import asyncio, asyncpg
async def main():
    db = await asyncpg.connect(host="db", user="test", database="postgres", ssl=False)
    await db.execute("create table t(a int)")
    insert = await db.prepare("insert into t values($1)")
    await db.execute("delete from t")
    await insert.fetch(1)
    update = await db.prepare("update t set a = $1")
    await db.fetch("select a from t")
    await update.fetch(2)
asyncio.run(main())""")
        self.assert_begin(replies, [
            "reply for startup", "reply for CREATE", "reply for DELETE: DELETE 0",
            "reply for INSERT: INSERT 0 1", "reply for SELECT: (0x00000001) SELECT 1",
            "reply for UPDATE: UPDATE 1"])


class Http(RepliesCase):
    def test_calls_of_grpc_that_end_without_a_message(self):
        write("server.js", """require("http2").createServer().on("stream", (stream, headers) => {
    const grpc = {"content-type": "application/grpc"};
    const method = headers[":path"].split("/")[2];
    stream.on("error", () => {}).resume().on("end", () => {
        if (method == "Gone") {
            stream.respond({":status": 503});
            stream.end("no healthy upstream");
        } else if (method == "Refuse") {
            stream.close(7);
        } else if (method != "Wait") {
            stream.respond(grpc, {waitForTrailers: true});
            stream.on("wantTrailers", () => stream.sendTrailers({"grpc-status": 0}));
            stream.end(Buffer.alloc(method == "Empty" ? 0 : 5));
        }
    });
}).listen(8000);""")
        write("client.js", """setTimeout(async () => {
    const session = require("http2").connect("http://db:8000");
    for (const method of ["Gone", "Refuse", "Empty", "Wait", "Charge"]) {
        const stream = session.request({
            ":method": "POST", ":path": "/shop.Pay/" + method,
            "content-type": "application/grpc"});
        stream.on("error", () => {}).resume().end(Buffer.alloc(5));
        if (method == "Wait") setTimeout(() => stream.close(8), 100);
        await new Promise((resolve) => stream.on("close", resolve));
    }
    session.close();
}, 1000);""")
        requests, replies = self.conversation(
            "node db: node server.js", "client app: node client.js")
        self.assertEqual(requests[-2:], ["cancel shop.Pay/Wait", "shop.Pay/Charge"])
        self.assert_begin(replies, [
            "503 for shop.Pay/Gone no healthy upstream", "reset for shop.Pay/Refuse",
            "status 0 for shop.Pay/Empty", "reply for shop.Pay/Charge"])

    def test_a_method_that_the_parser_does_not_know(self):
        write("server.py", """from http.server import *
class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    def do_QUERY(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.send_response(204)
        self.end_headers()
    do_GET = do_QUERY
HTTPServer(("", 8000), Handler).serve_forever()""")
        write("client.py", """import http.client, time
time.sleep(1)
server = http.client.HTTPConnection("db", 8000)
for method, body in (("QUERY", "a=1"), ("GET", None)):
    server.request(method, "/items", body)
    server.getresponse().read()""")
        requests, replies = self.conversation(
            "node db: python3 server.py", "client app: python3 client.py")
        self.assertEqual(requests[-2:], ["QUERY /items a=1", "GET /items"])
        self.assertEqual(replies, ["204 for QUERY /items", "204 for GET /items"])


if __name__ == "__main__":
    unittest.main()
