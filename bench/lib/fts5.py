"""SQLite's FTS5 for the `fulltext` benchmark, in memory.

The argument is a file with one document per line. The first line of output describes the index. After that,
each line of input is a list of queries, and gets a line with their CPU time and their number of matches.
"""
import json
import sqlite3
import sys
import time

TOP_TEN = "SELECT rowid FROM docs WHERE docs MATCH ? ORDER BY rank LIMIT 10"
COUNT = "SELECT count(*) FROM docs WHERE docs MATCH ?"

db = sqlite3.connect(":memory:")
# Like a search index in respd, it keeps no copy of the text.
db.execute("CREATE VIRTUAL TABLE docs USING fts5(text, content='', tokenize='porter')")
with open(sys.argv[1]) as file:
    rows = [(line,) for line in file]
begin = time.process_time()
db.executemany("INSERT INTO docs (text) VALUES (?)", rows)
db.commit()
build_ms = (time.process_time() - begin) * 1000
pages, free, size = (
    db.execute(f"PRAGMA {name}").fetchone()[0] for name in ("page_count", "freelist_count", "page_size")
)
print(json.dumps({"buildMs": build_ms, "bytes": (pages - free) * size}), flush=True)

for line in sys.stdin:
    queries = json.loads(line)
    begin = time.process_time()
    for query in queries:
        db.execute(TOP_TEN, (query,)).fetchall()
    ms = (time.process_time() - begin) * 1000
    matches = sum(db.execute(COUNT, (query,)).fetchone()[0] for query in queries)
    print(json.dumps({"ms": ms, "matches": matches}), flush=True)
