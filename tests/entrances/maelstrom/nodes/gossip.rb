#!/usr/bin/env ruby
# The protocol of gossip.py, with a thread per unacknowledged message and random pauses.
require 'json'
require 'set'

$stdout.sync = true
neighbours = []
values = Set.new
acknowledged = Set.new

$stdin.each_line do |line|
  name, source, body = JSON.parse(line).values_at('dest', 'src', 'body')
  type, value = body.values_at('type', 'message')
  send_to = ->(peer, reply) { $stdout << "#{{ src: name, dest: peer, body: reply }.to_json}\n" }
  next acknowledged << [source, value] if type == 'broadcast_ok'

  neighbours = body['topology'][name] if type == 'topology'
  if type == 'broadcast' && values.add?(value)
    (neighbours - [source]).each do |peer|
      Thread.new do
        until acknowledged.include?([peer, value])
          send_to.call(peer, { type: 'broadcast', message: value })
          sleep 1 + rand
        end
      end
    end
  end
  send_to.call(source, { type: "#{type}_ok", in_reply_to: body['msg_id'], message: value,
                         messages: values.to_a })
end
