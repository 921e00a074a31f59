// The workload `set` on DuckDB, with a checkpoint after every fourth number.
import readline from 'node:readline';
import { DuckDBInstance } from '@duckdb/node-api';
const db = await (await DuckDBInstance.create('test.duckdb', { autoinstall_known_extensions: 'false' })).connect();
await db.run('CREATE TABLE IF NOT EXISTS t (n INT PRIMARY KEY, padding TEXT)');
for await (const line of readline.createInterface({ input: process.stdin })) {
  const { f, value, size } = JSON.parse(line);
  if (f == 'add') await db.run(`INSERT INTO t VALUES (${value}, repeat('x', ${size}))`);
  if (f == 'add' && value % 4 == 0) await db.run('CHECKPOINT');
  console.log(JSON.stringify({ value: f == 'read' ? (await db.runAndReadAll('SELECT n FROM t')).getRows() : null }));
}
