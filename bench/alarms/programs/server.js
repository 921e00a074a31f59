// See server.cluster. Two worker threads add to a total in shared memory.
const net = require("net");
const readline = require("readline");
const { Worker, isMainThread, parentPort, workerData } = require("worker_threads");

if (isMainThread) {
    const total = new Int32Array(new SharedArrayBuffer(4));
    const workers = [0, 1].map(() => new Worker(__filename, { workerData: total }));
    const peers = new Map();
    let connections = 0;
    for (const worker of workers)
        worker.on("message", ({ id, sum }) => peers.get(id)?.write(`${sum}\n`));
    net.createServer((peer) => {
        const id = connections++;
        peers.set(id, peer);
        peer.on("close", () => peers.delete(id)).on("error", () => peer.destroy());
        readline.createInterface({ input: peer })
            .on("error", () => peer.destroy())
            .on("line", (line) => workers[id % workers.length].postMessage({ id, amount: +line }));
    }).listen(7000, "0.0.0.0");
} else {
    parentPort.on("message", ({ id, amount }) =>
        parentPort.postMessage({ id, sum: Atomics.add(workerData, 0, amount) + amount }));
}
