// Inserts two orders each second. Exits with 1 if a new transaction has already ended.
const { setTimeout: sleep } = require('timers/promises');
const knex = require('knex')({
  client: 'pg',
  connection: { host: 'db', query_timeout: 2000, connectionTimeoutMillis: 2000 },
  acquireConnectionTimeout: 5000,
});

async function main() {
  for (let n = 1; n <= 30; n++) {
    await sleep(500);
    let transaction;
    try {
      transaction = await knex.transaction();
      await transaction('orders').insert({ n });
      await transaction.commit();
    } catch (error) {
      if (error.message.includes('Transaction query already complete')) {
        console.error(error.message);
        process.exit(1);
      }
      await transaction?.rollback().catch(() => {});
    }
  }
  process.exit(0);
}

process.on('unhandledRejection', (error) => console.error(error.message));
main();
