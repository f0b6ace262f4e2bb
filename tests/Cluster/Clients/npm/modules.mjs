// Uses the JSON and Bloom filter APIs of node-redis in both protocols.
// Arguments: "cluster" or "standalone", and a port.
import assert from 'node:assert/strict';
import { createClient, createCluster } from 'redis';

const [kind, port] = process.argv.slice(2);
const url = `redis://127.0.0.1:${port}`;

for (const RESP of [2, 3]) {
  const client = kind === 'cluster' ? createCluster({ rootNodes: [{ url }], RESP }) : createClient({ url, RESP });
  await client.connect();
  const { json, bf } = client;
  const [key, other, filter] = [`{js}doc${RESP}`, `{js}other${RESP}`, `js:filter${RESP}`];
  const value = { name: 'Zoë', n: 1, tags: ['a'], on: true };

  assert.equal(await json.set(key, '$', value), 'OK');
  assert.deepEqual(await json.get(key), value);
  assert.equal(await json.mSet([{ key: other, path: '$', value }]), 'OK');
  assert.equal(await json.merge(other, '$', { n: null }), 'OK');
  assert.deepEqual(await json.numIncrBy(key, '$.n', 1.5), [2.5]);
  assert.deepEqual(await json.mGet([key, other], '$.n'), [[2.5], []]);
  assert.deepEqual(await json.arrAppend(key, '$.tags', { b: 1 }), [2]);
  assert.deepEqual(await json.arrPop(key, { path: '$.tags' }), [{ b: 1 }]);
  assert.deepEqual(await json.strAppend(key, '!', { path: '$.name' }), [5]);
  assert.deepEqual(await json.toggle(key, '$.on'), [0]);
  assert.deepEqual(await json.type(key, { path: '$.tags' }), ['array']);
  assert.deepEqual(await json.objKeys(key), Object.keys(value));
  assert.deepEqual(await client.multi().json.del(key).json.get(key).exec(), [1, null]);

  assert.equal(await bf.reserve(filter, 0.001, 2), 'OK');
  assert.deepEqual(await bf.mAdd(filter, ['a', 'b', 'a']), [true, true, false]);
  assert.equal(await bf.add(filter, 'c'), true);
  assert.deepEqual(await bf.mExists(filter, ['c', 'z']), [true, false]);
  assert.equal((await bf.info(filter))['Number of filters'], 2);
  assert.equal(await bf.card(filter), 3);
  await client.close();
}
