// Uses Keyv's commands for many keys on a standalone port, before and after a node is killed.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import KeyvRedis from '@keyv/redis';
import Keyv from 'keyv';

// Without a namespace, clear() would delete the strings of other applications too.
const keyv = new Keyv(new KeyvRedis(`redis://127.0.0.1:${process.argv[2]}`), { namespace: 'cache' });
const keys = Array.from({ length: 100 }, (_, i) => `key${i}`);
// Keyv reports most failures only as events.
const errors = [];
keyv.on('error', (error) => errors.push(error));

async function replaceAll(value) {
  await keyv.setMany(keys.map((key) => ({ key, value, ttl: 600_000 })));
  assert.deepEqual(await keyv.getMany(keys), Array(keys.length).fill(value));
}

await replaceAll('old');
console.log('ready');
await once(process.stdin, 'data');
process.stdin.destroy();

await replaceAll('new');
await keyv.deleteMany(keys.slice(50));
const remaining = keys.map((_, i) => i < 50);
assert.deepEqual(await keyv.hasMany(keys), remaining);
await keyv.clear();
assert.deepEqual(await keyv.hasMany(keys), Array(keys.length).fill(false));
assert.deepEqual(errors, []);
await keyv.disconnect();
console.log('all values were replaced');
