// Prints the sequence number and the key of each change that a consumer group receives, and then acknowledges it.
import { setTimeout } from 'node:timers/promises';
import { Redis } from 'ioredis';

const client = new Redis(Number(process.argv[2]), '127.0.0.1', { commandTimeout: 5000 });
client.on('error', error => console.error(error.message));
for (let position = '0'; ;) {
  try {
    const streams = await client.xreadgroup(
      'GROUP', 'node', 'one', 'COUNT', 1000, 'BLOCK', 500, 'STREAMS', 'changes:c', position);
    const entries = streams?.[0][1] ?? [];
    if (entries.length === 0) {
      position = '>';
      continue;
    }
    const lines = entries.map(([, fields]) => `${fields[1]} ${fields[3]} ${fields[7]}\n`).join('');
    await new Promise(resolve => process.stdout.write(lines, resolve));
    await client.xack('changes:c', 'node', ...entries.map(([id]) => id));
  } catch {
    // A reply may have been lost, so the pending entries are read again.
    position = '0';
    await setTimeout(100);
  }
}
