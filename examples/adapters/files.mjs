// The workload `kv` on a file for each key.
import fs from 'node:fs';
import readline from 'node:readline';
const functions = {
  put: ({ key, value }) => { fs.writeFileSync('next', `${value}`); fs.renameSync('next', `key-${key}`); },
  get: ({ key }) => fs.existsSync(`key-${key}`) ? fs.readFileSync(`key-${key}`, 'utf8') : null,
  delete: ({ key }) => fs.rmSync(`key-${key}`, { force: true }) };
for await (const line of readline.createInterface({ input: process.stdin })) {
  const request = JSON.parse(line);
  console.log(JSON.stringify({ value: await functions[request.f](request) }));
}
