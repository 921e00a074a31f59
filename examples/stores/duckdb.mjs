// After a crash of a checkpoint, the file must open and have each acknowledged row. First run
// `npm install @duckdb/node-api@2.0.0-r.1`.
import { readFileSync, writeSync } from 'node:fs';
import { DuckDBInstance } from '@duckdb/node-api';

const step = process.argv[2];
const db = await (await DuckDBInstance.create('test.duckdb')).connect();
if (step == 'check') {
  const rows = (await db.runAndReadAll('SELECT n FROM t')).getRows().flat();
  for (const line of readFileSync(0, 'utf8').split('\n').filter(Boolean))
    if (!rows.includes(Number(line))) throw new Error('a row is lost');
} else {
  await db.run('CREATE TABLE IF NOT EXISTS t (n INT PRIMARY KEY)');
  for (const n of step == 'setup' ? [0] : [1, 2, 3]) {
    await db.run(`INSERT INTO t VALUES (${n})`);
    writeSync(1, `${n}\n`);
    await db.run('CHECKPOINT');
  }
}
