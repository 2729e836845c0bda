"""Queries a cluster through redis-py's RedisCluster. Argument: the port of a node."""
import struct
import sys

from redis.cluster import RedisCluster
from redis.commands.search import aggregation, field, query, reducers

r = RedisCluster(host="127.0.0.1", port=int(sys.argv[1]), decode_responses=True)
numbers = list(range(30))

items = r.ft("items")
items.create_index(
    [
        field.TextField("name"),
        field.TagField("kind"),
        field.NumericField("price", sortable=True),
        field.VectorField("at", "HNSW", {"TYPE": "FLOAT32", "DIM": 1, "DISTANCE_METRIC": "L2"}),
    ]
)
for i in numbers:
    name = "tomato tomato" if i == 7 else "red tomato"
    kind = "salad" if i % 3 else "fruit"
    r.hset(f"item:{i}", mapping={"name": name, "kind": kind, "price": i, "at": struct.pack("<f", i)})
assert len({r.get_node_from_key(f"item:{i}").name for i in numbers}) == 3


def ids(wanted, params=None):
    result = items.search(wanted.no_content(), params)
    return [result.total] + [doc.id for doc in result.docs]


def at_any_node(*args):
    """redis-py 4 and 5 have no route for FT.CURSOR and TS.MRANGE, which have no key in Redis either."""
    return r.execute_command(*args, target_nodes=RedisCluster.RANDOM)


assert int(items.info()["num_docs"]) == 30
assert ids(query.Query("tomato").paging(0, 2)) == [30, "item:7", "item:0"]
assert ids(query.Query("@kind:{fruit}").sort_by("price", asc=False).paging(0, 2)) == [10, "item:27", "item:24"]
nearest = query.Query("*=>[KNN 3 @at $v]").dialect(2)
assert ids(nearest, {"v": struct.pack("<f", 10.2)}) == [3, "item:10", "item:11", "item:9"]
assert sorted(items.tagvals("kind")) == ["fruit", "salad"]

sums = aggregation.AggregateRequest("*").group_by("@kind", reducers.sum("@price").alias("sum"))
assert sorted(items.aggregate(sums).rows) == [["kind", "fruit", "sum", "135"], ["kind", "salad", "sum", "300"]]
page = items.aggregate(aggregation.AggregateRequest("*").load("@price").cursor(count=7))
rows, cursor = page.rows, page.cursor.cid
while cursor:
    batch, cursor = at_any_node("FT.CURSOR", "READ", "items", cursor)
    rows += batch[1:]
assert sorted(int(price) for _, price in rows) == numbers, rows

items.dropindex(delete_documents=True)
assert r.keys(target_nodes=RedisCluster.PRIMARIES) == []

series = r.ts()
for i in numbers:
    series.add(f"heat:{i}", 1, 10, labels={"site": "a"})
assert len(at_any_node("TS.MRANGE", "-", "+", "FILTER", "site=a")) == 30
total = at_any_node(*"TS.MRANGE - + FILTER site=a GROUPBY site REDUCE sum".split())
assert total == [{"site=a": [{}, [(1, 300.0)]]}]
print("all is well")
