"""Uses the JSON and Bloom filter APIs of redis-py. Arguments: "cluster" or "standalone", and a port."""
import sys

import redis  # type: ignore[import]

kind, port = sys.argv[1], int(sys.argv[2])
client = (redis.RedisCluster if kind == "cluster" else redis.Redis)(host="127.0.0.1", port=port, decode_responses=True)
json, bloom, key = client.json(), client.bf(), "{py}doc"

document = {"name": "Zoë", "id": 2**63 - 2, "tags": ["a"], "on": True, "inner": {"tags": 1.5}}
assert json.set(key, "$", document) and json.set(key, "$", 1, nx=True) is None
assert list(json.get(key).items()) == list(document.items())
assert json.numincrby(key, ".id", 1) == 2**63 - 1
assert json.arrappend(key, "$..tags", "b", None) == [3, None]
assert json.arrinsert(key, ".tags", 0, {"x": 1}) == 4
assert json.arrindex(key, "$.tags", "b") == [2]
assert json.arrpop(key, ".tags", 0) == {"x": 1}
assert json.arrtrim(key, ".tags", 0, 0) == json.arrlen(key, ".tags") == 1
assert json.strappend(key, "!", ".name") == json.strlen(key, ".name") == 5
assert json.toggle(key, ".on") is False
assert json.type(key, "$..tags") == ["array", "number"]
assert json.objkeys(key) == list(document) and json.objlen(key) == 5
assert json.resp(key, ".tags") == ["[", "a"]
assert json.mget([key, "{py}absent"], "$.on") == [[False], None]
assert json.clear(key, "$.inner") == json.delete(key) == 1

assert bloom.create("py:filter", 0.001, 2, expansion=4)
assert bloom.add("py:filter", "a") == 1
assert bloom.madd("py:filter", "a", "b", "c") == [0, 1, 1]
assert bloom.insert("py:filter", ["d"], noCreate=True) == [1]
assert bloom.mexists("py:filter", "c", "z") == [1, 0]
report = bloom.info("py:filter")
assert (report.capacity, report.filterNum, report.insertedNum) == (10, 2, 4)
