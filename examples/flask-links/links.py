"""A link shortener. Each link is a Redis hash, which counts its visits and expires after a week."""

import os
import secrets

import redis
from flask import Flask, abort, redirect, request

LIFETIME_SECONDS = 7 * 24 * 3600

# A script, so that a link cannot expire between the two commands and be created again by the count.
VISIT = """
local url = redis.call('HGET', KEYS[1], 'url')
if url then redis.call('HINCRBY', KEYS[1], 'visits', 1) end
return url
"""


def create_app():
    app = Flask(__name__)
    store = redis.Redis.from_url(os.environ["REDIS_URL"], decode_responses=True, socket_timeout=5)
    visit = store.register_script(VISIT)

    @app.post("/links")
    def create():
        url = request.form.get("url", "")
        if not url.startswith(("http://", "https://")):
            return {"error": "url must start with http:// or https://"}, 400
        code = secrets.token_urlsafe(8)
        with store.pipeline() as transaction:
            transaction.hset(f"link:{code}", mapping={"url": url, "visits": 0})
            transaction.expire(f"link:{code}", LIFETIME_SECONDS)
            transaction.execute()
        return {"code": code}, 201

    @app.get("/links/<code>")
    def describe(code):
        link = store.hgetall(f"link:{code}") or abort(404)
        return {"url": link["url"], "visits": int(link["visits"])}

    @app.get("/<code>")
    def follow(code):
        return redirect(visit(keys=[f"link:{code}"]) or abort(404))

    @app.errorhandler(redis.RedisError)
    def unavailable(error):
        app.logger.error("Redis: %s", error)
        return {"error": "try again later"}, 503

    return app
