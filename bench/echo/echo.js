// Answers each line of JSON, as a Maelstrom echo node does.
const lines = require("readline").createInterface({ input: process.stdin });
lines.on("line", (/** @type {string} */ line) => {
  const message = JSON.parse(line);
  message.body.type = "echo_ok";
  console.log(JSON.stringify(message));
});
