# SPDX-License-Identifier: Apache-2.0
"""What a reader sees and does on a laptop's screen and on a phone's."""

import itertools

import pytest
from conftest import envelope, eventually, post_log, system
from page_support import PAGE_ALONE, Page, driver  # noqa: F401  fixture
from scripted_service import Service
from selenium.webdriver import ActionChains

pytestmark = [pytest.mark.browser, PAGE_ALONE]
LAPTOP, PHONE = (1280, 720), (390, 844)
# Draws the lab's charts, and gives every text in them as [text, whether it is level, left, top, right, bottom].
CHART_TEXTS = """
    const [done] = arguments;
    const canvases = new Map();
    const {fillText, clearRect} = CanvasRenderingContext2D.prototype;
    CanvasRenderingContext2D.prototype.clearRect = function (...place) {
        canvases.set(this.canvas, []);
        return clearRect.apply(this, place);
    };
    CanvasRenderingContext2D.prototype.fillText = function (text, x, y, ...rest) {
        const [matrix, size] = [this.getTransform(), this.measureText(text)];
        const corners = [[x - size.actualBoundingBoxLeft, y - size.actualBoundingBoxAscent], [x + size.actualBoundingBoxRight, y + size.actualBoundingBoxDescent]]
            .map(([x, y]) => matrix.transformPoint({x, y}));
        const [xs, ys] = [corners.map(({x}) => x), corners.map(({y}) => y)];
        canvases.get(this.canvas)?.push([text, Math.abs(matrix.b) < 0.01, Math.min(...xs), Math.min(...ys), Math.max(...xs), Math.max(...ys)]);
        return fillText.call(this, text, x, y, ...rest);
    };
    import('/app/lab-charts.js').then(async ({labCharts}) => {
        const charts = await labCharts();
        document.querySelector('.view').replaceChildren(charts.element);
        const vias = ['inproc', 'http', 'grpc', 'rpc', 'amqp'];
        charts.clear(vias, [1, 3, 10, 30, 100], 5);
        charts.show({type: 'progress', elapsed_ms: 250, ways: vias.map((via) => ({via, answered: 6, per_second: 1234, buckets: [1, 1, 1, 1, 1, 1]}))});
        setTimeout(() => done([...canvases.values()]), 300);
    });"""
IN_SIGHT = """
    const place = document.querySelector(arguments[0]).getBoundingClientRect();
    return [[place.left + 9, place.top + 2], [place.right - 9, place.bottom - 2]].every(([x, y]) => document.elementFromPoint(x, y)?.matches(arguments[0]));"""


@pytest.fixture(scope="module")
def server(request):
    refuses = Service()
    refuses.always = (422, b'{"error":true,"message":"no tax number"}', {"Content-Type": "application/json"})
    with system(
        request, {"FLEXI_ACTIONS_ORDER_URL": refuses.url, "FLEXI_ACTIONS_INVOICE_URL": refuses.url}
    ) as instance:
        yield instance
    refuses.close()


@pytest.fixture
def client(server):
    with server.client() as client:
        yield client


@pytest.fixture
def page(driver, server):
    page = Page(driver, server.page_url, server.url)
    page.resize(*LAPTOP)
    yield page
    driver.execute_cdp_cmd("Emulation.clearDeviceMetricsOverride", {})
    page.leave()


@pytest.mark.parametrize("screen", [LAPTOP, PHONE])
def test_the_button_that_sends_is_in_sight(page, screen):
    page.resize(*screen)
    for preset in ("log", "mail", "auth", "grpc", "broker", "other"):
        page.choose("preset", preset)
        page.driver.execute_script("scrollTo(0, 0)")
        assert page.driver.execute_script(IN_SIGHT, "#send"), f"{preset}: scrolled away or covered"


def test_the_payload_looks_as_if_it_can_be_edited(page):
    payload, key = (page.one(each).value_of_css_property("background-color") for each in ("payload", "key"))
    assert payload == key


def test_actions_of_ones_own_are_offered(page):
    page.choose("preset", "other")
    eventually(lambda: page.texts(".offered button") == ["invoice", "order"], "both are there")
    assert page.one("action").get_attribute("value") == "invoice"
    page.all(".offered button")[1].click()
    eventually(lambda: '"action": "order"' in page.text("sent"), "the request has it")
    page.type("action", "ordr")
    assert page.text("action-state") == "The broker has no action “ordr”. Did you mean “order”?"


@pytest.mark.parametrize("via", ["http", "amqp"])
def test_a_refusal_is_drawn_at_who_refused(page, via):
    page.choose("preset", "other")
    page.type("action", "order")
    page.choose("via", via)
    page.choose("ack", "accepted" if via == "amqp" else "")
    page.send()
    eventually(
        lambda: page.texts('.way [data-state="refused"] .station') == ["Its service"],
        "the service refused, directly or in the end",
    )


def test_a_bar_of_a_messages_way_says_its_length(page):
    lengths = page.driver.execute_async_script("""
        const [done] = arguments;
        const at = (milliseconds) => new Date(Date.UTC(2026, 0, 1) + milliseconds).toISOString();
        const hops = [{at: 'broker', time: at(0)}, {at: 'listener', time: at(15)}, {at: 'logger', time: at(55)}];
        import('/app/trace.js').then(({timeline}) => done([timeline(hops, at(60)), timeline(hops)].map((list) => [...list.querySelectorAll('.number')].map((each) => each.textContent))));""")
    assert lengths == [["15 ms", "40 ms", "5.0 ms"], ["15 ms", "40 ms", ""]]


def test_a_long_mail_leaves_the_tabs_their_height(page, client):
    envelope(
        client.post("/send", json={"to": "you@example.com", "subject": "long", "message": "many words\n" * 500}), 202
    )
    page.go("#/mail")
    eventually(lambda: page.all("#mail-list a"), "the mail shows")[0].click()
    eventually(lambda: page.all("#mail .tabs"), "it opens")
    page.driver.find_element("css selector", '#mail [data-tab="source"]').click()
    tabs, button = (
        page.driver.find_element("css selector", f"#mail .tabs{inner}").size["height"] for inner in ("", " button")
    )
    assert tabs >= button


@pytest.mark.parametrize("width", [390, 770, 990])
def test_the_presets_fit_their_buttons(page, width):
    page.resize(width)
    page.go("#/send")
    eventually(lambda: page.all(".tiles span"), "the presets show")
    cut = page.driver.execute_script("""
        return [...document.querySelectorAll('.tiles span')].filter((each) => each.scrollWidth > each.clientWidth).map((each) => each.textContent);""")
    assert cut == []


def test_addresses_on_the_map_are_whole(page):
    page.go("#/system")
    eventually(lambda: page.all(".system-map .service"), "the map shows")
    cut = page.driver.execute_script("""
        return [...document.querySelectorAll('.system-map .node .mono')].filter((each) => each.scrollWidth > each.clientWidth + 1).map((each) => each.textContent);""")
    assert cut == []


@pytest.mark.parametrize("screen", [LAPTOP, PHONE])
def test_the_charts_labels_are_level_and_apart(page, screen):
    page.resize(*screen)
    page.go("#/lab")
    for labels in page.driver.execute_async_script(CHART_TEXTS):
        names = {text: level for text, level, *_ in labels if text in ("inproc", "http", "grpc", "rpc", "amqp")}
        assert len(names) == 5 and all(names.values()), names
        for one, other in itertools.combinations(labels, 2):
            apart = one[4] < other[2] or other[4] < one[2] or one[5] < other[3] or other[5] < one[3]
            assert apart, f"{one} {other}"
            assert one[2] >= 0, f"{one} is cut off"


def test_what_cannot_be_undone_looks_like_it(page):
    page.go("#/users")
    buttons = eventually(lambda: page.all("#users-list .toolbar button"), "the users show")
    disable, _, delete = (button.value_of_css_property("color") for button in buttons[:3])
    assert delete != disable


@pytest.fixture
def log(client, unique):
    def log(*texts):
        for text in texts:
            envelope(post_log(client, unique, text, via="inproc"), 202)

    return log


def test_rows_stay_under_the_mouse_while_new_entries_arrive(page, log, unique):
    def top(text):
        return page.driver.execute_script(
            "return [...document.querySelectorAll('#log-list li')].find((row) => row.textContent.includes(arguments[0]))?.getBoundingClientRect().top",
            text,
        )

    page.go(f"#/log?name={unique}")
    eventually(lambda: page.text("log-state") == "Live", "the log is live")
    log("first")
    row = eventually(lambda: page.all("#log-list .entry"), "what nobody looks at comes by itself")[0]
    before = top("first")
    ActionChains(page.driver).move_to_element_with_offset(row, 5, 5).move_by_offset(2, 2).perform()
    log("second", "third")
    eventually(lambda: page.text("log-news") == "2 new", "they are counted")
    assert top("first") == before
    page.click("log-news")
    eventually(lambda: [unique in entry for entry in page.entries()] == [True] * 3, "they come when they are asked for")
    log("fourth")
    eventually(lambda: page.text("log-news") == "1 new", "the next one waits again")
    ActionChains(page.driver).move_to_element(page.driver.find_element("css selector", "h1")).perform()
    eventually(
        lambda: len(page.entries()) == 4 and not page.one("log-news").is_displayed(),
        "and comes once the mouse has left",
    )


def test_who_has_scrolled_down_is_told_of_new_entries(page, log, unique):
    log(*(f"number {number}." for number in range(30)))
    page.resize(*PHONE)
    page.go(f"#/log?name={unique}")
    eventually(lambda: page.text("log-state") == "Live" and len(page.entries()) == 30, "the log is there")
    page.driver.execute_script("scrollTo(0, 700)")
    log("another")
    eventually(
        lambda: page.text("log-news") == "1 new" and page.driver.execute_script(IN_SIGHT, "#log-news"),
        "it is said where it is seen",
    )
    page.click("log-news")
    eventually(lambda: "another" in page.entries()[0] and page.all("#log-list .entry")[0].is_displayed(), "it shows")
    assert page.driver.execute_script(
        "return document.querySelector('#log-list .entry').getBoundingClientRect().top > 0"
    ), "and the page is where it is"
