# See server.cluster.
require "socket"

mutex = Mutex.new
total = 0
listener = TCPServer.new("0.0.0.0", 7000)
loop do
  Thread.new(listener.accept) do |peer|
    peer.each_line { |line| peer.write("#{mutex.synchronize { total += line.to_i }}\n") }
  rescue SystemCallError
    next # the client connects again
  ensure
    peer.close
  end
end
