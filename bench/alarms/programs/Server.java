// See server.cluster.
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.Executors;

public class Server {
    private static long total;

    private static synchronized long add(long amount) {
        return total += amount;
    }

    private static void serve(Socket peer) {
        try (peer) {
            var lines = new BufferedReader(new InputStreamReader(peer.getInputStream()));
            for (String line = lines.readLine(); line != null; line = lines.readLine())
                peer.getOutputStream().write((add(Long.parseLong(line)) + "\n").getBytes());
        } catch (IOException error) {
            // The client connects again.
        }
    }

    public static void main(String[] arguments) throws IOException {
        var pool = Executors.newCachedThreadPool();
        var listener = new ServerSocket(7000);
        while (true) {
            Socket peer = listener.accept();
            pool.execute(() -> serve(peer));
        }
    }
}
