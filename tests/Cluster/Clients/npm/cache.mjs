// Reads one key through the client-side cache of node-redis, and prints each new value that comes from the cache.
import { setTimeout } from 'node:timers/promises';
import { BasicClientSideCache, createClient } from 'redis';

const cache = new BasicClientSideCache();
const client = createClient({ url: `redis://127.0.0.1:${process.argv[2]}`, RESP: 3, clientSideCache: cache });
await client.connect();
for (let shown = null; ; await setTimeout(20)) {
  const hits = cache.stats().hitCount;
  const value = await client.get('cached');
  if (cache.stats().hitCount > hits && value !== shown) {
    console.log(`cached ${value}`);
    shown = value;
  }
}
