// Pushes a job each second and pops jobs with a blocking command. Exits with 1 if that command
// still waits although its connection has answered a later one.
const { setTimeout: sleep } = require('timers/promises');
const Redis = require('ioredis');

const connect = () =>
  new Redis({ host: 'redis', maxRetriesPerRequest: null, keepAlive: 5000 }).on('error', () => {});
const producer = connect();
const consumer = connect();
let isProducing = true;

async function consume() {
  while (isProducing) await consumer.brpop('jobs', 2).catch(() => sleep(100));
  process.exit(0);
}

async function produce() {
  for (let job = 1; job <= 15; job++) {
    await sleep(1000);
    producer.lpush('jobs', job).catch(() => {});
  }
  isProducing = false;
  for (;;) {
    await sleep(5000);
    consumer.ping().then(async () => {
      await sleep(5000);
      console.error('BRPOP never settled on a working connection');
      process.exit(1);
    }, () => {});
  }
}

consume();
produce();
