// See server.cluster.
using System;
using System.IO;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Threading.Tasks;

var totalLock = new object();
long total = 0;

long Add(long amount) {
    lock (totalLock) return total += amount;
}

async Task Serve(Socket peer) {
    try {
        using var stream = new NetworkStream(peer, ownsSocket: true);
        var lines = new StreamReader(stream);
        while (await lines.ReadLineAsync() is string line)
            await stream.WriteAsync(Encoding.ASCII.GetBytes($"{Add(long.Parse(line))}\n"));
    } catch (IOException) {
        // The client connects again.
    }
}

var listener = new TcpListener(IPAddress.Any, 7000);
listener.Start();
while (true) {
    try {
        var peer = await listener.AcceptSocketAsync();
        _ = Task.Run(() => Serve(peer));
    } catch (SocketException) {
        // The connection was reset before it was accepted.
    }
}
