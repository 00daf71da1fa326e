# SPDX-License-Identifier: Apache-2.0
"""The cursors and child tables of APIs."""

import datetime
import json
import random
import time

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from copying import json_lines, run_copy
from mock_api import make_api  # noqa: F401
from mysql_mirror_support import binlog_server  # noqa: F401
from sql_databases import ENGINES, open_database
from syncing import db, refusal, rows, sync  # noqa: F401

PAGING = "items=$.data&cursor=$.next&cursor_param=after&header.Authorization=secret"
CHILDREN = "child.labels=$.labels&child.comments=/issues/{id}/comments&child.votes=$.votes&child.votes.parent=comments"
FLAGS = ["--key=id", "--key=comments:id", "--cursor=updated"]
COLUMNS = {
    "issues": "id, title",
    "labels": "issues_id, labels_index, value",
    "comments": "issues_id, id",
    "votes": "issues_id, comments_id, who",
}


class Tracker:
    """Pages of two. `faults` has the answers that a target gets first."""

    def __init__(self, make_api):
        self.chance, self.clock = random.Random(1), datetime.datetime(2020, 1, 1)
        self.issues, self.comments, self.faults = {}, {}, {}
        self.api = make_api(self.answer)
        self.url = f"{self.api.url}/issues?api_key=a%2Bb#{PAGING}&since_param=since&{CHILDREN}"
        for key in range(5):
            self.change(key, 3)

    def change(self, key, size):
        self.clock += datetime.timedelta(minutes=1)
        title, *labels = self.chance.sample("abcdefgh", size + 1)
        self.issues[key] = {"id": key, "title": title, "labels": labels, "updated": f"{self.clock.isoformat()}Z"}
        self.comments[key] = [
            {"id": n, "votes": [{"who": who} for who in labels[:n]]} for n in self.chance.sample(range(5), size)
        ]

    def answer(self, request):
        if not request.headers["Authorization"] or request.query.get("api_key") != "a+b":
            return 401, b"", {}
        after = int(request.query.get("after", 0))
        if fault := self.faults.pop((request.path, after), None):
            return fault
        if request.path == "/issues":
            items = [each for each in self.issues.values() if each["updated"] > request.query.get("since", "")]
        else:
            items = self.comments[int(request.path.split("/")[2])]
        return {"data": items[after : after + 2], "total": len(items)} | (
            {"next": after + 2} if items[after + 2 :] else {}
        )

    def tables(self):
        comments = [(key, each) for key in self.issues for each in self.comments[key]]
        return {
            "issues": sorted((key, each["title"]) for key, each in self.issues.items()),
            "labels": sorted((key, *label) for key, each in self.issues.items() for label in enumerate(each["labels"])),
            "comments": sorted((key, each["id"]) for key, each in comments),
            "votes": sorted((key, each["id"], vote["who"]) for key, each in comments for vote in each["votes"]),
        }


def tables_in(database):
    return {table: sorted(rows(database, columns, table)) for table, columns in COLUMNS.items()}


@pytest.fixture
def tracker(make_api):
    return Tracker(make_api)


@pytest.fixture
def out(request):
    return open_database(request, "sqlite", "out")


def test_any_history_leaves_the_apis_rows(tmp_path, tracker, db):
    command = [tmp_path, tracker.url, db.address(), *FLAGS]
    assert sync(*command, "--dry-run").counts == sync(*command).counts
    for size in (0, 4, 1):
        for key in tracker.chance.sample(range(7), 2):
            tracker.change(key, size)
        tracker.api.requests.clear()
        planned = sync(*command, "--dry-run") if size == 1 else None
        result = sync(*command)
        assert (planned or result).counts == result.counts
        assert len({request.path for request in tracker.api.requests}) <= 4
        assert tables_in(db) == tracker.tables()
    db.sql("DROP TABLE votes")
    tracker.change(1, 1)
    archive = tracker.tables()
    del tracker.issues[0]
    sync(*command)
    assert tables_in(db) == archive | {"votes": tracker.tables()["votes"]}
    sync(*command[:-1])
    assert tables_in(db) == tracker.tables()


def test_dates_get_their_types_as_in_a_file(tmp_path, make_api, out):
    items = [{"id": 1, "updated": 1, "day": "24/03/2022", "at": "2001/02/25 11:30"}]
    api = make_api(lambda request: {"data": items[-1:] if "since" in request.query else items})
    command = [tmp_path, f"{api.url}/t#items=$.data&since_param=since", out.address(), "--key=id", "--cursor=updated"]
    sync(*command)
    items.append({"id": 2, "updated": 2, "day": "01/02/2022", "at": "2001/02/26 09:05"})
    assert sync(*command)["tables"][0]["read"] == 1
    stored = out.sql("SELECT date(day), datetime(at) FROM t ORDER BY id")
    assert stored == [("2022-03-24", "2001-02-25 11:30:00"), ("2022-02-01", "2001-02-26 09:05:00")]


def test_a_child_gets_its_first_rows_and_loses_its_last(tmp_path, tracker, out):
    for key in range(5):
        tracker.change(key, 0)
    sync(tmp_path, tracker.url, out.address(), *FLAGS)
    for size in (3, 0):
        tracker.change(4, size)
        assert sync(tmp_path, tracker.url.replace("secret", "renewed"), out.address(), *FLAGS)["tables"][0]["read"] == 1
        assert tables_in(out) == tracker.tables()


@pytest.mark.parametrize(
    ("fault", "said"),
    [
        ((404, b"", {}), "comments of issues_id 1"),
        ({"data": [{"id": 1}], "has_more": True}, "pages-missed"),
        ({"other": []}, "no $.data"),
    ],
)
def test_a_failed_child_request_changes_no_table_and_keeps_the_cursor(tmp_path, tracker, out, fault, said):
    command = [tmp_path, tracker.url, out.address(), *FLAGS]
    sync(*command)
    before = tracker.tables()
    for key in (1, 2):
        tracker.change(key, 1)
    tracker.faults["/issues/1/comments", 0] = fault
    assert said in refusal(*command)
    assert tables_in(out) == before
    sync(*command)
    assert tables_in(out) == tracker.tables()


def test_a_child_request_is_retried_at_its_page(tmp_path, tracker, out):
    tracker.faults["/issues/1/comments", 2] = (429, b"", {"Retry-After": 1})
    sync(tmp_path, tracker.url, out.address(), "--key=id")
    assert sorted(rows(out, COLUMNS["comments"], "comments")) == tracker.tables()["comments"]
    assert len(tracker.api.requests) == 3 + 5 * 2 + 1


@pytest.mark.parametrize("own", ["", "&child.c.offset_param=skip", "&child.c.cursor="])
def test_a_child_inherits_or_replaces_the_paging(tmp_path, make_api, out, own):
    def answer(request):
        start = int(request.query.get("page", 0)) + int(request.query.get("skip", 0))
        page = [{"id": n} for n in range(3)][start : start + 1]
        link = {"Link": f'<?skip={start + 1}>; rel="next"'} if page else {}
        return {"data": page} if request.path == "/v1/t" else (200, page, link)

    url = make_api(answer).url + "/v1/t#items=$.data&page_param=page&child.c=t/{id}/c&child.c.items=$" + own
    sync(tmp_path, url, out.address(), "--key=id")
    assert sorted(rows(out, "t_id, id", "c")) == [(parent, n) for parent in range(3) for n in range(3)]


def test_an_error_in_place_of_a_childs_list_is_no_row(tmp_path, make_api, out):
    api = make_api(lambda request: [{"id": 1}] if request.path == "/t" else {"error": "over quota"})
    assert "over quota" in refusal(tmp_path, api.url + "/t#child.c=t/{id}", out.address(), "--key=id")


def test_children_wait_for_the_parents_rate_limit(tmp_path, make_api, out):
    limit = {"X-RateLimit-Remaining": 0, "X-RateLimit-Reset": 1}
    api = make_api(lambda request: (200, [{"id": 1}], limit if request.path == "/t" else {}))
    sync(tmp_path, api.url + "/t#child.c=t/{id}", out.address(), "--key=id")
    assert api.requests[1].time - api.requests[0].time >= 0.9


def test_filters_and_masks_hold_for_children_in_files(tmp_path, tracker):
    rules = ["--table=t", "--key=id", "--where=t:$.id = 3", "--mask=votes.who='x'", "--step=select $.id, $.labels"]
    sync(tmp_path, tracker.url, "lake/?format=jsonl", *rules)
    files = {path.parent.name: json_lines(path.read_text()) for path in tmp_path.glob("lake/*/snapshot.jsonl")}
    assert files["t"] == [{"id": 3}]
    assert {(row["t_id"], row["who"]) for row in files["votes"]} == {(3, "x")}
    assert [list(row) for row in files["comments"]] == [["t_id", "comments_index", "id"]] * 3


def test_a_value_stays_one_segment_and_a_link_stays_on_its_server(tmp_path, make_api, out):
    other = make_api(lambda _: [])
    items = [{"id": "a/b?c é", "link": "/t/linked"}, {"id": "gone", "link": None}]
    answers = {"/t": items, "/t/gone": (404, b"", {})}
    api = make_api(lambda request: answers.get(request.path, {"target": request.target, "next": "text"}))
    children = "child.c=/t/{id}&child.c.single=yes&child.c.optional=yes&child.d={link}&child.d.single=yes"
    command = [tmp_path, f"{api.url}/t#{children}", out.address(), "--key=id"]
    sync(*command)
    assert rows(out, "t_id, target", "c") == [("a/b?c é", "/t/a%2Fb%3Fc%20%C3%A9")]
    assert rows(out, "target", "d") == [("/t/linked",)]
    items[0]["link"] = other.url
    assert "another server" in refusal(*command)
    assert not other.requests
    items[0]["id"] = ".."
    assert "cannot be part of an address" in refusal(*command)


def test_mistakes_with_children(tmp_path, tracker, out):
    sync(tmp_path, tracker.url, out.address(), *FLAGS)
    for old, new, flags, said in [
        ("$.labels", "$.lables", [], "misspelled"),
        ("$.labels", "$.title", [], "not an array"),
        ("{id}", "{nr}", [], "has no $.nr"),
        ("{id}", "{id", [], "without its }"),
        ("parent=comments", "parent=x", [], "an earlier child"),
        ("votes.parent", "comments.itms", [], "did you mean items"),
        ("", "", ["--keep"], "--key labels:COLUMN"),
        ("", "", ["--mask=*.who=NULL"], "must name its table"),
        ("", "", ["--mask=issues.id=1"], "which is masked"),
    ]:
        assert said in refusal(tmp_path, tracker.url.replace(old, new), out.address(), *FLAGS, *flags)
    assert "--key id" in refusal(tmp_path, tracker.url, out.address())
    assert "only sync" in run_copy(tmp_path, tracker.url, "-", status=1).said
    assert tables_in(out) == tracker.tables()


@pytest.mark.timing
@pytest.mark.parametrize(
    ("values", "options", "stored", "sent"),
    [
        (["2020-01-01T12:00:00.5+0200", "2020-01-01T11:00:00Z"], "", "2020-01-01T10:59:55Z", None),
        (["2020-01-01 12:00:00", None], "", "2020-01-01 11:59:55", None),
        (["2020-01-02"], "&since_value=updated:>={since}", "2020-01-01", "updated:>=2020-01-01"),
        (["2020-01-01T00:00:05Z"], "&since_format=seconds", "2020-01-01T00:00:00Z", 1577836800),
        ([1577836805123], "&since_format=iso", 1577836800000, "2020-01-01T00:00:00Z"),
        (["1577836805.000200"], "", "1577836800", None),
        ([9007199254740993, 9], "", 9007199254740993, None),
    ],
)
def test_the_forms_of_a_position(tmp_path, make_api, out, values, options, stored, sent):
    items = [{"id": n, "fields": {"at": value}} for n, value in enumerate(values)]
    api = make_api(lambda request: [] if b"since" in request.body else items)
    for _ in range(2):
        sync(
            tmp_path,
            api.url + "/t#body={}&since_param=$.filter.since" + options,
            out.address(),
            "--key=id",
            "--cursor=fields.at",
        )
        assert json.loads(json.loads(rows(out, "state", "flexiconnect_syncs")[0][0])["position"]) == stored
    assert json.loads(api.requests[1].body) == {"filter": {"since": sent or stored}}
    assert len(rows(out)) == len(values)


def test_a_cursor_passes_neither_the_present_nor_what_it_cannot_compare(tmp_path, make_api, out):
    items = [{"id": 1, "at": int(time.time()) + 86400}]
    api = make_api(lambda _: items)
    command = [tmp_path, api.url + "/t?$from=0#since_param=$from", out.address(), "--key=id", "--cursor=at"]
    sync(*command, "--overlap=1h")
    items.append({"id": 2, "at": "soon"})
    assert "no time or number" in str(sync(*command))
    sync(*command)
    first, second, third = (int(request.query["$from"]) for request in api.requests)
    assert first == third == 0 < second <= time.time() - 3600


@pytest.mark.parametrize("options", ["#items=$.results", ""])
@pytest.mark.parametrize(
    "mark", [{"request_status": {"type": "incomplete"}}, {"incompleteSearch": True}, {"_shards": {"failed": 1}}]
)
def test_an_incomplete_list_changes_nothing(tmp_path, make_api, out, mark, options):
    page = {"results": [{"id": 1}, {"id": 2}], "request_status": {"type": "complete"}, "_shards": {"failed": 0}}
    command = [tmp_path, make_api(lambda _: page).url + "/t" + options, out.address()]
    command += [] if options else ["--step=split $.results"]
    sync(*command)
    page |= mark | {"results": [{"id": 1}]}
    assert "incomplete" in refusal(*command)
    assert rows(out, "id") == [(1,), (2,)]


@pytest.mark.parametrize("engine", [*ENGINES, "adbc_sqlite"])
@pytest.mark.extended_unless(engine=["sqlite", "duckdb"])
def test_a_new_field_reaches_the_older_items(request, tmp_path, tracker, engine):
    out = open_database(request, engine)
    command = [tmp_path, tracker.url.replace(f"&{CHILDREN}", ""), out.address("issues"), "--key=id", "--cursor=updated"]
    sync(*command)
    del tracker.issues[0]
    for key, issue in tracker.issues.items():
        issue["rank_of"] = 10 * key
    result = sync(*command)
    assert "read in full, because the items have a new field (rank_of)" in result.table["remarks"]
    assert result.table["added"] == ["rank_of"]
    assert result.codes.count("column-added") <= 1
    assert rows(out, "id, rank_of", "issues") == [(0, None), (1, 10), (2, 20), (3, 30), (4, 40)]
    assert not sync(*command).table["full_read"]


def test_a_new_field_reaches_the_older_children(tmp_path, tracker, out):
    sync(tmp_path, tracker.url, out.address(), *FLAGS)
    for comments in tracker.comments.values():
        for comment in comments:
            comment["likes"] = 1
    sync(tmp_path, tracker.url, out.address(), *FLAGS)
    assert rows(out, "DISTINCT likes", "comments") == [(1,)]
