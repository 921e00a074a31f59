// Runs one worker and adds a job after 40 s. Exits with 1 if the job still waits 60 s later.
const { Queue, Worker } = require('bullmq');

const connection = { host: '10.0.0.1', port: 6379 };
new Worker('q', async () => process.exit(0), { connection }).on('error', () => {});
setTimeout(async () => {
  await new Queue('q', { connection }).on('error', () => {}).add('job', {});
  setTimeout(() => {
    console.error('the job still waits after 60 s');
    process.exit(1);
  }, 60000);
}, 40000);
