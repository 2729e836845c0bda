"""The counterpart of main.mjs for redis-py, with the same arguments and output."""
import itertools
import json
import sys
import threading
import time

from redis import Redis, RedisError
from redis.backoff import NoBackoff
from redis.retry import Retry
from redis.sentinel import Sentinel

# Recent versions describe their whole connection pool.
MAX_ERROR_CHARS = 80
# Recent versions would retry a silent Sentinel for long before they ask the next.
FOR_SENTINELS = {"socket_timeout": 1, "socket_connect_timeout": 1, "retry": Retry(NoBackoff(), 0)}
FOR_MASTER = {"socket_timeout": 3, "socket_connect_timeout": 1}
OPTIONS = {"redis-py": ({}, {}), "redis-py+options": (FOR_MASTER, FOR_SENTINELS)}
targets, pause_ms = map(json.loads, sys.argv[1:])


def now():
    return int(time.time() * 1000)


def connect(target):
    for_master, for_sentinels = OPTIONS[target["program"]]
    if "url" in target:
        return Redis.from_url(target["url"], **for_master)
    login = {"username": target.get("username"), "password": target.get("password")}
    if target["tls"]:
        login["ssl"] = True
    addresses = [(each["host"], each["port"]) for each in target["sentinels"]]
    sentinel_kwargs = {**login, **for_sentinels}
    sentinel = Sentinel(addresses, sentinel_kwargs=sentinel_kwargs, **login, **for_master)
    return sentinel.master_for(target["name"])


def run(target):
    client, master = target["client"], connect(target)
    for serial in itertools.count():
        event = {"serial": serial, "sentAt": now()}
        try:
            master.rpush(client, serial)
            event["at"] = now()
        except RedisError as error:
            event = {"error": f"{type(error).__name__}: {error}"[:MAX_ERROR_CHARS]}
        sys.stdout.write(json.dumps({"client": client, **event}) + "\n")
        sys.stdout.flush()
        time.sleep(pause_ms / 1000)


for target in targets:
    threading.Thread(target=run, args=[target], daemon=True).start()
sys.stdin.read()
