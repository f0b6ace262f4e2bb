// Runs BullMQ and rate-limiter-flexible against the nodes on the given ports. It prints "ready" while it is under load,
// and continues after a line on its standard input. It fails unless every acknowledged job runs.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { FlowProducer, Queue, QueueEvents, Worker } from 'bullmq';
import { Cluster, Redis } from 'ioredis';
import { RateLimiterRedis } from 'rate-limiter-flexible';

const nodes = process.argv.slice(2).map(port => ({ host: '127.0.0.1', port: Number(port) }));
const report = error => process.stderr.write(`${error.message}\n`);
// A single port is a standalone port, where the default prefix works.
const redisOptions = { maxRetriesPerRequest: null };
const connect = () =>
  (nodes.length > 1 ? new Cluster(nodes, { redisOptions }) : new Redis({ ...nodes[0], ...redisOptions }))
    .on('error', report);
const options = () => ({ connection: connect(), ...(nodes.length > 1 ? { prefix: '{bull}' } : {}) });

const done = new Set();
const queue = new Queue('jobs', options()).on('error', report);
const events = new QueueEvents('jobs', options()).on('error', report);
new Worker('jobs', async job => {
  if (job.opts.attempts > 1 && job.attemptsMade === 0) throw new Error('the first attempt fails');
  done.add(job.data.number);
  return job.data.number;
}, { ...options(), concurrency: 4, lockDuration: 5000, stalledInterval: 2000, maxStalledCount: 10 }).on('error', report);
const limiter = new RateLimiterRedis({ storeClient: connect(), points: 5, duration: 3600 });
await limiter.consume('user', 3);

const kinds = [{}, { delay: 50 }, { priority: 3 }, { attempts: 2 }, { lifo: true, removeOnComplete: true }];
const acknowledged = [];
let wanted = Infinity;
once(process.stdin, 'data').then(() => { wanted = acknowledged.length + 200; });
for (let number = 0; acknowledged.length < wanted; number++) {
  if (number === 200) process.stdout.write('ready\n');
  await queue.add('job', { number }, kinds[number % kinds.length]).then(() => acknowledged.push(number), report);
}
while (!acknowledged.every(number => done.has(number))) await sleep(100);

const job = number => ({ name: 'job', queueName: 'jobs', data: { number } });
const flow = await new FlowProducer(options()).add({ ...job(-1), children: [job(-2), job(-3)] });
assert.equal(await flow.job.waitUntilFinished(events), -1);
assert.equal((await limiter.consume('user', 2)).remainingPoints, 0);
await assert.rejects(limiter.consume('user'), { consumedPoints: 6 });
process.stdout.write(`all ${acknowledged.length} acknowledged jobs ran\n`);
process.exit(0);
