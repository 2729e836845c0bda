"""The counterpart of main.mjs for redis-py, with the same arguments and output."""
import itertools
import json
import sys
import threading
import time

from redis import RedisError
from redis.backoff import NoBackoff
from redis.retry import Retry
from redis.sentinel import Sentinel

PAUSE_S = 0.05
# Recent versions would retry a silent Sentinel for long before they ask the next.
FOR_SENTINELS = {"socket_timeout": 1, "socket_connect_timeout": 1, "retry": Retry(NoBackoff(), 0)}
OPTIONS = {
    "redis-py": {},
    "redis-py+options": {"socket_timeout": 3, "sentinel_kwargs": FOR_SENTINELS},
}
sentinels, names = map(json.loads, sys.argv[1:])


def now():
    return int(time.time() * 1000)


def run(client):
    addresses = [(each["host"], each["port"]) for each in sentinels]
    master = Sentinel(addresses, **OPTIONS[client]).master_for("m")
    for serial in itertools.count():
        event = {"serial": serial, "sentAt": now()}
        try:
            master.rpush(client, serial)
            event["at"] = now()
        except RedisError as error:
            event = {"error": f"{type(error).__name__}: {error}"}
        sys.stdout.write(json.dumps({"client": client, **event}) + "\n")
        sys.stdout.flush()
        time.sleep(PAUSE_S)


for name in names:
    threading.Thread(target=run, args=[name], daemon=True).start()
sys.stdin.read()
