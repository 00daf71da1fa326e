# SPDX-License-Identifier: Apache-2.0
"""docs/connectors/http.md, against mock APIs."""

import base64
import gzip
import itertools
import json
import threading
import uuid

import pytest
from running import System  # noqa: F401, I001  first: it extends the import path
from certificates import Authority
from copying import copying, json_lines, run_copy
from flow_support import action, expect_lines, serve, until  # noqa: F401
from mock_api import make_api  # noqa: F401
from program import run_cli

STYLES = {
    "link": "",
    "url": "&cursor=$.paging.url",
    "cursor": "&cursor=$.paging.after&cursor_param=after",
    "inclusive": "&cursor=$.items[-1].n&cursor_param=from",
    "page": "&page_param=page",
    "clamped": "&page_param=page",
    "missing": "&page_param=page",
    "offset": "&offset_param=from",
}


def orders(first, end):
    return [{"n": number} for number in range(first, end)]


def paged(items, style="link", size=3):
    def answer(request):
        query = request.query
        first = (
            int(query.get("from", 0))
            + int(query.get("after", "0").removeprefix("+/&="))
            + (int(query.get("page", 1)) - 1) * size
        )
        if first >= len(items) and style == "missing":
            return 404, {}, {}
        if style == "clamped":
            first = min(first, (len(items) - 1) // size * size)
        has_more, url = first + size < len(items), f"?from={first + size}"
        body = {
            "request": uuid.uuid4().hex,
            "items": items[first : first + size],
            "paging": {"url": url, "after": f"+/&={first + size}"} if has_more else {},
        }
        return (
            200,
            body,
            {"Link": f'<?from=0>; rel="first", <{url}>; rel="next"'} if has_more and style == "link" else {},
        )

    return answer


def read(folder, url, *flags):
    return json_lines(run_copy(folder, url, "-", "--drain", *flags).stdout)


def test_the_example_is_killed_and_loses_and_doubles_nothing(make_api, tmp_path):
    pages, out = paged(orders(0, 3000), size=100), tmp_path / "orders.csv"
    api = make_api(pages)
    arguments = (f"{api.url}/orders", "orders.csv", "--step", "split $.items")
    for stop, waits_for_rows in ((500, True), (1500, False), (2900, False)):
        reached, killed = threading.Event(), threading.Event()

        def answer(request, stop=stop, reached=reached, killed=killed):
            if request.query.get("from") == str(stop):
                reached.set()
                killed.wait(60)
            return pages(request)

        api.answer = answer
        with copying(tmp_path, *arguments) as copy:
            assert reached.wait(60), copy.said()
            if waits_for_rows:
                expect_lines(out, ["n", *map(str, range(stop))])
            copy.kill()
        killed.set()
    for _ in range(2):
        with copying(tmp_path, *arguments) as copy:
            copy.finish()
    assert out.read_text().split() == ["n", *map(str, range(3000))]
    assert "has already been read" in copy.said()
    assert [request.target for request in api.requests].count("/orders") == 1


@pytest.mark.parametrize("style", STYLES)
@pytest.mark.parametrize("poll", ["first", "last"])
@pytest.mark.extended_unless(style=["link", "cursor", "page"])
@pytest.mark.extended_if(poll=["first"], style=["cursor", "page"])
@pytest.mark.extended_if(poll=["last"], style=["link"])
def test_a_poll_brings_only_what_is_new(make_api, tmp_path, style, poll):
    items = orders(0, 7)
    api = make_api(paged(items, style))
    url = f"{api.url}/orders#items=$.items&every=1h&poll={poll}{STYLES[style]}"
    assert read(tmp_path, url, "--limit", 4) == orders(0, 4)
    assert read(tmp_path, url) == orders(4, 7)
    for new in (orders(7, 12), orders(12, 13)):  # the first fills its last page
        items += new
        api.requests.clear()
        assert read(tmp_path, url) == new
        assert (api.requests[0].query in ({}, {"page": "0"})) == (poll == "first")


def test_a_numbered_page_that_grows_while_it_is_read(make_api, tmp_path):
    items = orders(0, 2)

    def answer(request):
        page = paged(items, "page")(request)
        items[:] = orders(0, 5)
        return page

    assert read(tmp_path, f"{make_api(answer).url}?page=1#items=$.items&every=1h&poll=last&page_param=page") == orders(
        0, 5
    )


NUMBERINGS = {
    "from 0": {"": [1, 2], "0": [1, 2], "1": [3]},
    "only 0": {"": [1, 2, 3], "0": [1, 2, 3]},
    "0 is the first": {"0": [1, 2], "1": [1, 2], "2": [3]},
    "0 is the last": {"": [1, 2], "0": [3], "1": [1, 2], "2": [3]},
    "0 is everything": {"": [1, 2, 3], "0": [1, 2, 3], "1": [1, 2], "2": [3]},
    "0 is refused": {"0": (400, {}, {}), "1": [1, 2], "2": [3]},
    "0 fails": {"": [1, 2], "0": (500, {}, {}), "1": [1, 2], "2": [3]},
    "unclear": {"": (400, {}, {}), "0": [0], "1": [1, 2], "2": [3]},
}


@pytest.mark.parametrize("numbering", NUMBERINGS)
def test_the_number_of_the_first_page_is_detected(make_api, tmp_path, numbering):
    url = make_api(lambda request: NUMBERINGS[numbering].get(request.query.get("p", ""), [])).url + "#page_param=p"
    first = run_copy(tmp_path, url, "-", "--limit", 1)
    assert json_lines(first.stdout) + read(tmp_path, url) == [1, 2, 3]
    assert ("add p=0 or p=1" in first.said) == (numbering == "unclear")


def test_equal_records_are_counted_and_may_move(make_api, tmp_path):
    items = [1] * 7 + [2]
    url = f"{make_api(paged(items)).url}#items=$.items"
    assert read(tmp_path, url, "--peek") == read(tmp_path, f"{url}&every=1h") == items
    items[:0] = [3, 1]
    assert read(tmp_path, f"{url}&every=1h") == [3, 1]


@pytest.mark.extended
def test_a_page_larger_than_the_memory_of_records(make_api, tmp_path):
    items = list(range(50_000))
    url = f"{make_api(lambda _: items).url}#every=1h"
    assert read(tmp_path, url, "--limit", 45_000) + read(tmp_path, url) == items
    items.append(-1)
    assert read(tmp_path, url) == [-1]
    items.insert(0, -2)
    assert "only 20000 records are remembered" in run_copy(tmp_path, url, "-", "--drain").said


def test_empty_pages_and_repeating_cursors(make_api, tmp_path):
    pages = {
        "/gap": {"": ([1], "a"), "a": ([], "b"), "b": ([2], "b")},
        "/ignored": {"": ([1], "a"), "a": ([1], "a")},
        "/loop": {"": ([1], "a"), "a": ([2], "b"), "b": ([3], "a")},
        "/endless": {"x" * count: ([], "x" * (count + 1)) for count in range(20)},
    }
    api = make_api(
        lambda request: dict(zip(("items", "next"), pages[request.path][request.query.get("c", "")], strict=True))
    )
    for path, status, wanted, said in (
        ("/gap", 0, [1, 2], ""),
        ("/ignored", 0, [1], "the second page equals the first"),
        ("/loop", 1, [1, 2, 3], "form a loop"),
        ("/loop", 1, [], "form a loop"),
        ("/endless", 0, [], "stopped after 20 empty pages"),
    ):
        done = run_copy(tmp_path, f"{api.url}{path}#items=$.items&cursor=$.next&cursor_param=c", "-", status=status)
        assert json_lines(done.stdout) == wanted
        assert said in done.said
    assert "only one page is read, although it has $.next" in run_copy(tmp_path, f"{api.url}/gap", "-", "--peek").said


def test_an_inclusive_cursor_that_cannot_advance(make_api, tmp_path):
    api = make_api(lambda request: [[1, "b"], [1, "c"]] if request.query else [[0, "a"], [1, "b"]])
    done = run_copy(tmp_path, f"{api.url}#cursor=$[-1][0]&cursor_param=since", "-")
    assert [name for _, name in json_lines(done.stdout)] == ["a", "b", "c"]
    assert "ask for larger pages" in done.said


def test_the_query_is_the_apis_alone(make_api, tmp_path):
    api = make_api(lambda _: [{"n": 1}, {"n": 1}])
    target = "/a%2Fb?id=n&every=x&format=csv&follow=yes&group=g&q=a+b%20c&flag"
    assert len(read(tmp_path, api.url + target, "--restart")) == 2
    assert len(read(tmp_path, f"{api.url}{target}2#id=n")) == 1, "another query is another source"
    assert [request.target for request in api.requests] == [target, f"{target}2"]
    assert "options follow a #" in run_copy(tmp_path, f"{api.url}?page_param=p", "-").said


def test_etag_and_retry_after(make_api, tmp_path):
    def answer(request):
        count = len(api.requests)
        if count == 3:
            return 429, {}, {"Retry-After": 2}
        if request.query:
            return [2]
        if request.headers["If-None-Match"] == '"v1"':
            return 304, b"", {}
        return 200, [1], {"ETag": '"v1"'} | ({"Link": "<?page=2>; rel=next"} if count > 1 else {})

    api = make_api(answer)
    with copying(tmp_path, f"{api.url}#every=10ms", "out.jsonl") as copy:
        expect_lines(tmp_path / "out.jsonl", ["1", "2"])
        assert copy.stop() == 0
    assert api.requests[1].headers["If-None-Match"] == '"v1"'
    assert api.requests[3].time - api.requests[2].time >= 2


def test_a_truncated_page_is_read_again_and_a_frozen_server_does_not_delay_a_stop(make_api, tmp_path):
    thawed = threading.Event()
    answers = [(200, b"1\n2", {"Content-Length": 5, "Connection": "close"}), (200, b"1\n23\n", {})]
    api = make_api(lambda _: answers.pop(0) if answers else thawed.wait(60))
    with copying(tmp_path, f"{api.url}#every=10ms&format=jsonl", "out.jsonl") as copy:
        until(lambda: len(api.requests) == 3, "the server is frozen")
        expect_lines(tmp_path / "out.jsonl", ["1", "23"])
        assert copy.stop() == 0
    thawed.set()


def test_formats_and_mistakes(make_api, tmp_path):
    other = make_api(lambda _: [])
    exact = b'{"a":19.90,"b":18446744073709551617}'
    answers = {
        "/gzip": (200, gzip.compress(b"[\n%s ]" % exact), {"Content-Encoding": "gzip"}),
        "/moved": (301, b"", {"Location": "gzip"}),
        "/a.csv": (200, b"a;b\r\n1;\xe4\r\n", {"Content-Type": "text/plain; charset=iso-8859-1"}),
        "/none": (204, b"", {}),
        "/large": (200, gzip.compress(b" " * (17 << 20), 1), {"Content-Encoding": "gzip"}),
        "/dense": b"[%s1]" % (b"1," * 2_200_000),
        "/damaged": b'[{"a":1},{"a"',
        "/link": (200, [], {"Link": f"<{other.url}/>; rel=next"}),
        "/redirect": (302, b"", {"Location": other.url}),
        "/denied": (401, {"error": "unknown key s3cr3t-value"}, {}),
        "/null": {"items": None, "errors": ["timeout"]},
        "/empty": {"items": None, "errors": []},
        "/": {"a": [], "b": []},
    }
    api = make_api(lambda request: answers[request.path])
    for path, wanted in {
        "/moved": exact,
        "/a.csv": '{"a":"1","b":"ä"}'.encode(),
        "/none": b"",
        "/empty#items=$.items&items_optional=yes": b"",
    }.items():
        assert run_copy(tmp_path, api.url + path, "-").stdout.strip() == wanted
    for rest, said in {
        "/large": "raise max_page_bytes",
        "/dense": "values or lines",
        "/damaged": "is not JSON",
        "/link": "another server",
        "/redirect": "another server",
        "/denied#header.X-Key=s3cr3t-value": "401",
        "/#items=$.items": "has no $.items",
        "/null#items=$.items&page_param=p": "items_optional=yes",
        "/null?optional#items=$.items&items_optional=yes": "timeout",
        "/#page_param=p": "cannot be counted",
        "/#evry=1m": "did you mean every?",
        "/#cursor=next": "must be a field",
        "/#header.X-Key=a%0D%0Ab": "has a character",
    }.items():
        done = run_copy(tmp_path, api.url + rest, "-", status=1)
        assert said in done.said
        assert "s3cr3t" not in done.said
        assert not done.stdout
    assert not other.connections


def test_logins_and_guards_of_a_server(make_api, serve, tmp_path):
    tokens = itertools.count(1)

    def answer(request):
        login = request.headers["Authorization"]
        if request.path == "/token":
            assert (login, request.body) == (
                "Basic " + base64.b64encode(b"app:k%26%24%7By%7D").decode(),
                b"grant_type=client_credentials",
            )
            return {"access_token": f"token-{next(tokens)}"}
        return (401, {"refused": login}, {}) if login == "Bearer token-1" else [login.split("-")[0]]

    api, private = make_api(answer), make_api(answer)
    oauth = {"token_url": f"{api.url}/token", "client_id": "app", "client_secret": "${KEY}"}
    sources = {
        "basic": (f"http://me:pw@{api.host}/", "Basic bWU6cHc="),
        "header": ({"url": f"{api.url}#every=1h", "headers": {"Authorization": "Key ${KEY}"}}, "Key k&${y}"),
        "inline": (api.url + "#header.Authorization=Key ${KEY}&header.X-Other=s3cr3t", "Key k&${y}"),
        "oauth": ({"url": api.url, "oauth": oauth}, "Bearer token"),
        "inlineoauth": (
            api.url + "#" + "&".join(f"oauth.{name}={value}" for name, value in oauth.items()),
            "Bearer token",
        ),
    }
    text = "".join(action(name, [source], to=[f"file:{name}.jsonl"]) for name, (source, _) in sources.items())
    guarded = [
        f"http://localhost:{private.server_port}/",
        {"url": private.url, "oauth": oauth | {"token_url": private.url}},
    ]
    text += action("guarded", guarded, to=["file:guarded.jsonl"], public_only=True)
    server = serve(text, KEY="k&${y}")
    for name, (_, wanted) in sources.items():
        expect_lines(tmp_path / f"{name}.jsonl", [json.dumps(wanted)])
    until(
        lambda: json.dumps(server.rows("sources", "failing")).count("is not a public address") == 2, "both are refused"
    )
    assert "is not a public address" in run_cli("try", "guarded", "--live", cwd=tmp_path, settings={"KEY": "k"}).stderr
    assert not private.connections
    shown = (
        server.log()
        + json.dumps(server.get("/system"))
        + run_cli("print-config", cwd=tmp_path, settings={"KEY": "k"}).stdout
    )
    assert "header.X-Other=***" in shown
    assert not [secret for secret in ("token-1", "s3cr3t", "me:pw", "k&") if secret in shown]
    server.reload(text.replace('"Key ${KEY}"', '"Rotated"'))
    expect_lines(tmp_path / "header.jsonl", ['"Key k&${y}"', '"Rotated"'])


def test_tls(make_api, tmp_path):
    authority = Authority(tmp_path)
    api = make_api(
        lambda _: [1], certificate=authority.sign("own", "IP:127.0.0.1"), client_authority=authority.file("ca.pem")
    )
    shown = "#certificate_file=own.pem&key_file=own.key"
    assert read(tmp_path, f"{api.url}{shown}&ca_file=ca.pem") == [1]
    for url in (api.url + shown, f"https://localhost:{api.server_port}{shown}&ca_file=ca.pem"):
        with copying(tmp_path, url, "-") as copy:
            until(lambda: "the server's certificate is not trusted" in copy.said(), "it names the certificate")
        copy.log.unlink()
    assert "will not pass by itself" in run_copy(tmp_path, f"{api.url}/new{shown}", "-", "--no-wait", status=1).said
    assert len(api.requests) == 1


def test_a_changed_item_with_a_known_id_is_a_dead_letter(make_api, tmp_path):
    items = [{"n": 1, "state": "new"}]
    url = f"{make_api(lambda _: items).url}/#id=n&every=1m"
    assert read(tmp_path, url) == items
    items[0]["state"] = "paid"
    assert "the same id and another payload" in run_copy(tmp_path, url, "-", "--drain", status=1).said
