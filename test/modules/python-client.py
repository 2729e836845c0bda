"""Uses each type through redis-py's own classes, which parse the replies. Argument: the port."""
import struct
import sys

import redis
from redis.commands.search import aggregation, field, indexDefinition, query, reducers

r = redis.Redis(port=int(sys.argv[1]), decode_responses=True)


def same(found, wanted):
    assert found == wanted, f"{found!r} is not {wanted!r}"


json = r.json()
json.set("user:1", "$", {"name": "Ann runs", "age": 31, "id": 2**63 - 1, "tags": ["a"], "at": [1.0, 0.0]})
json.set("user:2", "$", {"name": "Bob", "age": 40, "tags": ["b"], "at": [0.0, 1.0]})
same(json.arrappend("user:1", "$.tags", "b"), [2])
same(json.numincrby("user:1", ".age", 1), 32)
same(json.mget(["user:1", "none"], ".id"), [2**63 - 1, None])

users = r.ft("users")
users.create_index(
    [
        field.TextField("$.name", as_name="name"),
        field.NumericField("$.age", as_name="age"),
        field.TagField("$.tags[*]", as_name="tags"),
        field.VectorField("$.at", "HNSW", {"TYPE": "FLOAT32", "DIM": 2, "DISTANCE_METRIC": "L2"}, as_name="at"),
    ],
    definition=indexDefinition.IndexDefinition(prefix=["user:"], index_type=indexDefinition.IndexType.JSON),
)
while int(users.info()["indexing"]):
    pass
same([doc.id for doc in users.search("running @tags:{b} @age:[30 50]").docs], ["user:1"])
nearest = query.Query("*=>[KNN 1 @at $v]").dialect(2)
same(users.search(nearest, {"v": struct.pack("<2f", 0.1, 0.9)}).docs[0].id, "user:2")
mean = aggregation.AggregateRequest("*").group_by([], reducers.avg("@age").alias("mean"))
same(users.aggregate(mean).rows, [["mean", "36"]])

same(r.bf().madd("bloom", "a", "a"), [1, 0])
same(r.bf().info("bloom").insertedNum, 1)
r.cf().add("cuckoo", "a")
same(r.cf().count("cuckoo", "a"), 1)
r.cms().initbydim("counts", 100, 4)
same(r.cms().incrby("counts", ["a"], [5]), [5])
r.topk().reserve("top", 1, 50, 4, 0.9)
r.topk().add("top", "a", "b", "b")
same(r.topk().list("top"), ["b"])

series = r.ts()
series.create("heat", labels={"room": "hall"})
series.madd([("heat", 1, 20), ("heat", 2, 21), ("heat", 11, 25)])
same(series.range("heat", "-", "+", aggregation_type="avg", bucket_size_msec=10), [(0, 20.5), (10, 25.0)])
same(series.mget(["room=hall"]), [{"heat": [{}, 11, 25.0]}])
same(series.info("heat").total_samples, 3)
print("all is well")
