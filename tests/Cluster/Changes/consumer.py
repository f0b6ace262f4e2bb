"""Prints the sequence number and the key of each change that a consumer group receives, and then acknowledges it."""
import contextlib
import sys
import time

import redis  # type: ignore[import]

client = redis.RedisCluster(host="127.0.0.1", port=int(sys.argv[1]), decode_responses=True)
position = "0"
while True:
    with contextlib.suppress(redis.RedisError, redis.exceptions.RedisClusterException):
        while True:
            streams = client.xreadgroup("python", "one", {"changes:c": position}, count=1000, block=500)
            entries = streams[0][1] if streams else []
            if not entries:
                position = ">"
                continue
            print("".join(f"{c['seq']} {c['op']} {c.get('key')}\n" for _, c in entries), end="", flush=True)
            client.xack("changes:c", "python", *(entry_id for entry_id, _ in entries))
    # A reply may have been lost, so the pending entries are read again.
    position = "0"
    time.sleep(0.1)
