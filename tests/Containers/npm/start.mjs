// Usage: node start.mjs IMAGE STARTS DIRECTORY
// Starts the image with the stock module, writes once without a retry, and prints the reply of each start.
// The first start also has a password and stores its data in DIRECTORY.
import { RedisContainer } from "@testcontainers/redis";
import { createClient } from "redis";

const [image, starts, directory] = process.argv.slice(2);
for (let start = 0; start < Number(starts); start++) {
  const stock = new RedisContainer(image);
  const container = await (start === 0 ? stock.withPassword("sesame").withPersistence(directory) : stock).start();
  try {
    const client = createClient({ url: container.getConnectionUrl(), socket: { reconnectStrategy: false } });
    await client.connect();
    console.log(await client.set("key", "value"));
    await client.close();
  } finally {
    await container.stop();
  }
}
