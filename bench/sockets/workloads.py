"""The rows of the comparison: the workloads, and the targets that Partita must meet."""

from dataclasses import dataclass, replace

KB, MB = 1024, 1024 * 1024

# Echoes per repetition: enough for a stable rate, few enough for the slowest peer.
SMALL_MESSAGES = 32_000
SINGLE_ACTOR_MESSAGES = 2_000
BULK_BYTES = 256 * MB
# 64 and 128 actors with 8 MB each would need 0.5 and 1 GB on each side at RTT 0; left out.
TOTAL_PAYLOAD_BYTES_MAX = 256 * MB


@dataclass(frozen=True)
class Metric:
    key: str  # its key in the output of a peer
    unit: str
    scale: float = 1.0
    higher_is_better: bool = True


RATE = Metric("msgs_per_s", "msgs/s")
REQUESTS = Metric("msgs_per_s", "requests/s")
THROUGHPUT = Metric("mb_per_s", "MB/s")
ECHO_P50 = Metric("p50_us", "p50 us", higher_is_better=False)
REQUEST_P50 = Metric("p50_us", "p50 ms", 1e-3, higher_is_better=False)
PING_P50 = Metric("p50_us", "p50 ms", 1e-3, higher_is_better=False)
PING_P99 = Metric("p99_us", "p99 ms", 1e-3, higher_is_better=False)
PROCESSOR = Metric("processor_us", "cpu us/req", higher_is_better=False)
BULK = Metric("bulk_mb_per_s", "bulk MB/s")
MESSAGE_COST = Metric("ns_per_message", "ns/msg", higher_is_better=False)


@dataclass(frozen=True)
class Target:
    """A target: compares Partita's `metric` with `required` using `relation`. If `peer` names a
    peer, the metric is first divided by that peer's."""

    metric: Metric
    peer: str | None
    relation: str  # ">", ">=" or "<="
    required: float

    def met(self, measured):
        if self.relation == "<=":
            return measured <= self.required
        return measured > self.required if self.relation == ">" else measured >= self.required


@dataclass(frozen=True)
class Workload:
    """`count` is requests per actor (echo, ring, kvs), milliseconds of pinging (hol) or messages
    (pingpong)."""

    mode: str
    rtt_ms: int
    actors: int
    payload_bytes: int
    count: int
    repetitions: int = 3
    waiting: str = ""  # "spin" or "sleep": how both sides wait; "" for their default

    @property
    def name(self):
        if self.mode == "pingpong":
            return "local/pingpong"
        suffix = self.waiting and "/" + self.waiting
        shape = f"{self.actors}x{format_size(self.payload_bytes)}{suffix}"
        return f"rtt{self.rtt_ms}/{self.mode}/{shape}"

    @property
    def on_ring(self):
        """Whether three nodes share a hash ring, of which one is the client."""
        return self.mode in ("ring", "kvs")

    @property
    def servers(self):
        return ("server", "second") if self.on_ring else ("server",)

    @property
    def metrics(self):
        """Returns the metrics, the main one first."""
        if self.on_ring:
            return [REQUESTS, REQUEST_P50, PROCESSOR]
        if self.mode == "pingpong":
            return [MESSAGE_COST]
        if self.mode == "hol":
            return [PING_P99, PING_P50, BULK]
        if self.payload_bytes > KB:
            return [THROUGHPUT]
        if self.waiting:
            return [ECHO_P50, RATE]
        return [RATE, ECHO_P50] if self.actors == 1 else [RATE]

    @property
    def targets(self):
        return [*specific_targets(self), *caf_targets(self)]


def format_size(payload_bytes):
    if payload_bytes >= MB:
        return f"{payload_bytes // MB}MB"
    return f"{payload_bytes // KB}KB" if payload_bytes >= KB else f"{payload_bytes}B"


def specific_targets(row):
    """Returns the targets that apply only to specific rows."""
    if row.mode == "pingpong":
        return [Target(MESSAGE_COST, None, "<=", 100)]
    shape = (row.actors, row.payload_bytes)
    if row.mode == "kvs":
        return [Target(REQUESTS, "disterl", ">=", 2)]
    if row.mode == "hol" and row.rtt_ms == 0:
        return [Target(PING_P99, "disterl", "<=", 0.1), Target(BULK, "disterl", ">=", 1)]
    if row.mode == "hol" and row.rtt_ms == 20:
        return [Target(PING_P99, None, "<=", 1.1 * row.rtt_ms)]
    if row.mode == "echo" and row.rtt_ms == 20 and shape in ((128, 512 * KB), (16, 8 * MB)):
        return [Target(THROUGHPUT, "disterl", ">=", 5)]
    if row.mode != "echo" or row.rtt_ms != 0:
        return []
    if row.waiting:
        return [Target(ECHO_P50, "floor", "<=", 1.5 if row.waiting == "spin" else 1.3)]
    if shape == (1, 64):
        return [Target(RATE, "disterl", ">", 1)]
    if row.actors >= 16 and row.payload_bytes <= KB:
        return [Target(RATE, "disterl", ">=", 2.5)]
    bulk = {(16, 512 * KB): 2.2, (16, 8 * MB): 2.7}
    return [Target(THROUGHPUT, "disterl", ">=", bulk[shape])] if shape in bulk else []


def caf_targets(row):
    """Returns the general target: twice as good as CAF in the main metric."""
    if row.waiting or row.on_ring:
        return []
    metric = row.metrics[0]
    if metric.higher_is_better:
        return [Target(metric, "caf", ">=", 2)]
    return [Target(metric, "caf", "<=", 0.5)]


def echo_count(actors, payload_bytes):
    if payload_bytes <= KB:
        return SINGLE_ACTOR_MESSAGES if actors == 1 else SMALL_MESSAGES // actors
    return max(1, BULK_BYTES // (actors * payload_bytes))


def loopback_rows():
    for payload_bytes in (64, KB, 512 * KB, MB, 8 * MB):
        for actors in (1, 16, 32, 64, 128):
            if actors * payload_bytes <= TOTAL_PAYLOAD_BYTES_MAX:
                count = echo_count(actors, payload_bytes)
                yield Workload("echo", 0, actors, payload_bytes, count)
    yield Workload("echo", 0, 1, 64, 10 * SINGLE_ACTOR_MESSAGES, waiting="spin")
    yield Workload("echo", 0, 1, 64, SINGLE_ACTOR_MESSAGES, waiting="sleep")


def delayed_rows(rtt_ms):
    yield Workload("echo", rtt_ms, 128, 64, 50)
    yield Workload("echo", rtt_ms, 16, MB, 4)
    yield Workload("echo", rtt_ms, 128, 512 * KB, 2)
    yield Workload("echo", rtt_ms, 16, 8 * MB, 1)


def ring_rows(rtt_ms):
    """Yields the services and payloads of the Partisan talk. A round trip of 20 ms limits the rate
    of 128 actors, but not that of 2,048."""
    for mode in ("ring", "kvs"):
        yield Workload(mode, rtt_ms, 128, KB, 100)
        if rtt_ms == 20:
            yield Workload(mode, rtt_ms, 2_048, KB, 20)
        yield Workload(mode, rtt_ms, 128, 512 * KB, 3)
        yield Workload(mode, rtt_ms, 16, 8 * MB, 3)


def full_matrix():
    rows = [Workload("pingpong", 0, 2, 0, 1_000_000), *loopback_rows()]
    rows.append(Workload("hol", 0, 4, 8 * MB, 1_000))
    rows.extend(delayed_rows(1))
    rows.append(Workload("hol", 1, 4, 8 * MB, 1_000))
    rows.extend(delayed_rows(20))
    rows.append(Workload("hol", 20, 4, 8 * MB, 4_000, repetitions=2))
    for rtt_ms in (0, 1, 20):
        rows.extend(ring_rows(rtt_ms))
    return rows


QUICK_COUNTS = {
    "local/pingpong": 100_000,
    "rtt0/echo/1x64B": 500,
    "rtt0/echo/1x64B/spin": 2_000,
    "rtt0/echo/128x1KB": 60,
    "rtt0/echo/16x512KB": 8,
    "rtt0/hol/4x8MB": 300,
    "rtt20/echo/16x1MB": 2,
    "rtt1/kvs/128x1KB": 50,
    "rtt1/kvs/16x8MB": 1,
    "rtt20/kvs/2048x1KB": 5,
    "rtt20/kvs/16x8MB": 1,
}


def quick_matrix():
    return [
        replace(row, count=QUICK_COUNTS[row.name], repetitions=2)
        for row in full_matrix()
        if row.name in QUICK_COUNTS
    ]
