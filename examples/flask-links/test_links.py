from links import LIFETIME_SECONDS

TARGET = "https://docs.example/a/long/path"


def shorten(client):
    response = client.post("/links", data={"url": TARGET})
    assert response.status_code == 201
    return response.json["code"]


def test_link_redirects_and_counts_visits(client):
    code = shorten(client)
    for _ in range(3):
        assert client.get(f"/{code}").location == TARGET

    assert client.get(f"/links/{code}").json == {"url": TARGET, "visits": 3}


def test_only_web_addresses_are_accepted(client, respd):
    assert client.post("/links", data={"url": "ftp://files.example"}).status_code == 400
    assert respd("CALL", 0, "DBSIZE") == 0


def test_link_expires_after_a_week(client, respd):
    code = shorten(client)

    respd("ADVANCE", (LIFETIME_SECONDS - 3600) * 1000)
    assert client.get(f"/{code}").status_code == 302

    respd("ADVANCE", 2 * 3600 * 1000)
    assert client.get(f"/{code}").status_code == 404
    assert respd("CALL", 0, "DBSIZE") == 0


def test_failed_write_leaves_no_link_without_expiry(client, respd):
    respd("FAIL", "COMMAND", "expire", "ERROR", "OOM command not allowed")

    assert client.post("/links", data={"url": TARGET}).status_code == 503
    assert respd("CALL", 0, "DBSIZE") == 0


def test_links_work_again_after_an_outage(client, respd):
    code = shorten(client)

    respd("KILL")
    assert client.get(f"/{code}").status_code == 503

    respd("RESTART")
    assert client.get(f"/{code}").location == TARGET
