#!/usr/bin/env node
// The protocol of gossip.py, with a timer of random length per unacknowledged message.

let self = '';
/** @type {string[]} */
let neighbours = [];
/** @type {Set<number>} */
const values = new Set();
/** @type {Set<string>} */
const acknowledged = new Set();

/** @param {string} dest @param {object} body */
function send(dest, body) {
  console.log(JSON.stringify({ src: self, dest, body }));
}

/** @param {string} peer @param {number} message */
function spread(peer, message) {
  if (acknowledged.has(`${peer} ${message}`)) return;
  send(peer, { type: 'broadcast', message });
  setTimeout(spread, 1000 * (1 + Math.random()), peer, message);
}

/** @param {string} line */
function receive(line) {
  const { src, dest, body: { type, message, topology, msg_id } } = JSON.parse(line);
  self = dest;
  if (type === 'broadcast_ok') {
    acknowledged.add(`${src} ${message}`);
    return;
  }
  if (type === 'topology') neighbours = topology[self];
  if (type === 'broadcast' && !values.has(message)) {
    values.add(message);
    for (const peer of neighbours) if (peer !== src) spread(peer, message);
  }
  send(src, { type: `${type}_ok`, in_reply_to: msg_id, message, messages: [...values] });
}

require('readline').createInterface({ input: process.stdin }).on('line', receive);
