"""The page steers a user's cluster: from the command, in JupyterLab, and in marimo."""

import json
import os
import random
import subprocess
import sys

import pytest
from browser import Browser
from playing import needs_the_page, printed
from steering import (
    SUPPORT,
    frame_in,
    free_port,
    jupyterlab,
    press_row,
    ready,
    rested,
    running,
    ten_clicks,
    tutorial_cells,
    tutorial_clicks,
)

BEGIN = "import quorate as q\nfrom vote import Vote\n"
MARKUP = "<img src=x onerror=alert(1)></script>"
PICTURE = ".jp-RenderedSVG img"

needs_the_page()


@pytest.fixture(scope="module")
def chromium():
    one = Browser()
    yield one
    one.close()


@pytest.fixture
def browser(chromium):
    chromium.visit(viewport={"width": 900, "height": 1100})
    chromium.errors.clear()
    return chromium


def opened(browser, program):
    browser.page.goto(program.address)
    return ready(browser.page)


@pytest.mark.parametrize("file", ["vote.lua", "vote.py"])
def test_the_command(browser, tmp_path, file):
    """Ten clicks find the bug. After Ctrl-C the command prints a script, which repeats hash and verdict."""
    with running(["-m", "quorate", "play", file, "--nodes", "3"], SUPPORT) as command:
        shown = ten_clicks(page := opened(browser, command))
        assert page.locator("td.changed").count() == 1
        page.click("#back")
        assert rested(page) != shown and "violated:" not in page.inner_text("#says")
        page.click("#next")
        assert rested(page) == shown and browser.errors == []
    assert command.returncode == 0, command.said
    (script := tmp_path / f"found_{file}").write_text(command.printed)
    again = [sys.executable, "-m", "quorate", "run", script]
    done = subprocess.run(again, cwd=SUPPORT, text=True, capture_output=True)
    assert done.stdout.startswith(shown) and "violated: agreement" in done.stdout and done.returncode == 1
    page.click("#back")
    page.get_by_text("has ended").wait_for()


def test_a_lua_script_goes_on_after_ctrl_c(browser, tmp_path):
    lines = (
        'local c = require "quorate".cluster { nodes = 3 }; c:propose "x"; c:play(); print("then", c.hash)'
    )
    (tmp_path / "own.lua").write_text(lines)
    with running(["-m", "quorate", "play", "own.lua"], tmp_path) as command:
        opened(browser, command).keyboard.type("2c")
        shown = rested(browser.page)
    assert f"then\t{shown}" in command.said and "c:crash(2" in command.printed and browser.errors == []


@pytest.mark.slow
def test_the_clicks_of_the_tutorial(browser, tmp_path):
    with running(["-c", "\n".join([*tutorial_cells(), "print(c.check())"])], tmp_path) as program:
        tutorial_clicks(opened(browser, program))
    assert "violated: linearizability (MajorityWrites" in program.printed and browser.errors == []


def test_markup_a_large_field_and_an_error(browser, tmp_path):
    code = f"""{BEGIN}
class Odd(q.Node):
    def on_start(self):
        self.large = {MARKUP!r} * 30_000
        setattr(self, {MARKUP!r}, 1)
        self.send_all({MARKUP!r})
        self.set_timer({MARKUP[:30]!r}, 1)
    def on_timer(self, name):
        raise ValueError({MARKUP!r})
Odd.__name__ = "<img src=x>"
q.Cluster(Odd).play()"""
    with running(["-c", code], tmp_path) as program:
        press_row(page := opened(browser, program), "ms", "fire")
        page.get_by_text(f"n1 is down: on_timer() raised ValueError: {MARKUP}").wait_for()
        page.click("#n2")
        assert all(MARKUP in page.inner_text(part) for part in (".fields", "#table", "#pending"))
        assert len(page.inner_text("body")) < 10_000 and not page.locator("img").count()
    assert browser.errors == []


def test_a_long_past(browser, tmp_path):
    """The page has only its end. A click at the first event that it shows changes the cluster from there."""
    code = f"{BEGIN}c = q.Cluster(nodes=5); c.propose('x'); c.run(60.0); c.play(); print(c.hash, c.now)"
    with running(["-c", code], tmp_path) as program:
        (page := opened(browser, program)).click("#first")
        rested(page)
        assert "leader" in page.inner_text("#nodes")
        page.keyboard.type("2c")
        shown = rested(page)
    hash, now = program.printed.split()
    assert hash == shown and 30 < float(now) < 59 and browser.errors == []


@pytest.mark.parametrize("cluster", ["Vote", "'raft', spares=1", "'raft', shards=2", "'2pc'", "'versions'"])
def test_random_clicks(browser, tmp_path, cluster):
    """After each, the cluster has the page's hash."""
    draw, keys = random.Random(cluster), [*"123mcrpwvlh/a", "ArrowLeft", "ArrowRight", "Home", "Escape"]
    with running(["-c", f"{BEGIN}c = q.Cluster({cluster}); c.run(0.3); c.play()"], tmp_path) as program:
        page = opened(browser, program)
        for _ in range(60):
            buttons = page.locator("button:visible:enabled:not(#play, #python)")
            if draw.random() < 0.5:
                buttons.nth(draw.randrange(buttons.count())).dispatch_event("click")
            else:
                page.keyboard.press(draw.choice(keys))
            shown, script = rested(page), page.evaluate("simulator('script')")["script"]
            assert printed(script).startswith(shown) and browser.errors == []


def test_a_live_cluster(browser, tmp_path):
    code = f"""{BEGIN}
with q.Cluster(Vote, runtime="live", transport="ipc") as c:
    open("pid", "w").write(str(c.node(3).pid))
    c.play()"""
    with running(["-c", code], tmp_path) as program:
        (page := opened(browser, program)).click("#propose")
        page.locator("table.own td", has_text="'a'").nth(2).wait_for()
        page.keyboard.type("3c")
        page.locator("#n3.down").wait_for()
        with pytest.raises(ProcessLookupError):
            os.kill(int((tmp_path / "pid").read_text()), 0)
        page.click("#split")
        page.click("#heal")
        page.locator("#heal").wait_for(state="hidden")
        assert browser.errors == []


@pytest.mark.slow
def test_jupyterlab(browser, tmp_path):
    pytest.importorskip("jupyterlab")
    page = browser.page
    cells = [
        f"{BEGIN}c = q.Cluster(Vote)\nsession = c.play()\nsession",
        "print(c.hash); open('found.py', 'w').write(session.script());",
        "c.crash(2)",
        "import os, time\nprint('waits', flush=True)\nwhile not os.path.exists('go'): time.sleep(0.01)",
    ]
    with jupyterlab(page, tmp_path, cells) as run:
        shown = ten_clicks(frame := frame_in(run(0)))
        run(1).get_by_text(shown).wait_for()
        assert printed((tmp_path / "found.py").read_text()).startswith(shown)
        run(2)
        frame.locator("#n2.down").wait_for()

        run(3, wait=False).get_by_text("waits").wait_for()
        frame.click("#back")
        frame.get_by_text("The kernel is busy").wait_for()
        (tmp_path / "go").touch()
        earlier = rested(frame)
        run(1).get_by_text(earlier).wait_for()

        assert earlier != shown and page.locator(PICTURE).is_hidden()
        page.evaluate("jupyterapp.commands.execute('docmanager:save')")
        saved = (tmp_path / "steer.ipynb").read_text()
        assert len(saved) < 100_000 and json.loads(saved)["cells"][0]["outputs"]
        page.evaluate("jupyterapp.shell.currentWidget.sessionContext.shutdown()")
        page.reload()
        page.locator(PICTURE).wait_for()


@pytest.mark.slow
def test_marimo(browser, tmp_path):
    pytest.importorskip("marimo")
    (tmp_path / "steer.py").write_text("""import marimo
app = marimo.App()

@app.cell
def _():
    import marimo as mo
    import quorate as q
    from vote import Vote
    c = q.Cluster(Vote)
    c.play()
    return c, mo

@app.cell
def _(mo):
    button = mo.ui.run_button(label="next cell")
    button
    return (button,)

@app.cell
def _(button, c, mo):
    mo.stop(not button.value)
    before = c.hash
    c.crash(2)
    mo.md(before)
""")
    command = ["-m", "marimo", "-y", "run", "steer.py", "--headless", "--port", str(free_port())]
    with running(command, tmp_path, "stdout", MARIMO_SKIP_UPDATE_CHECK="1") as program:
        (page := browser.page).goto(program.address)
        shown = ten_clicks(frame := frame_in(page))
        page.get_by_text("next cell").click()
        page.get_by_text(shown).wait_for()
        frame.locator("#n2.down").wait_for()


STALE = """import quorate as q
class Alone(q.Node):
    def on_write(self, value, ticket): self.state = value; self.reply(ticket)
    def on_read(self, ticket): self.reply(ticket, self.state)
c = q.Cluster(Alone, nodes=3, seed=1)
clients = [c.client() for _ in range(6)]
clients[4].write("a"), clients[5].read(), c.check()
"""


def test_it_draws_the_clients_of_the_violation(browser, tmp_path):
    (tmp_path / "stale.py").write_text(STALE + "c.play()")
    with running(["stale.py"], tmp_path) as command:
        page = opened(browser, command)
        assert page.locator("#stage .client").all_inner_texts() == ["c1", "c2", "c5", "c6"]
        page.locator("#value").press_sequentially("x" * 25)
        assert len(page.input_value("#value")) == 25 and browser.errors == []


def test_a_trace_in_a_notebook_has_room_for_its_diagram(browser):
    exec(STALE, names := {})
    browser.page.set_content(names["c"].trace._repr_html_())
    assert browser.page.frame_locator("iframe").locator(".diagram").evaluate("e => e.clientHeight") >= 300


def test_labels_checkpoints_and_the_verdict_agree_with_the_cluster(browser, tmp_path):
    def page_of(code):
        return running(["-c", f"{BEGIN}{code}; c.play()"], tmp_path)

    duel = "c.propose_later('blue', node=1); c.propose('red', node=3); c.run('1ms')"
    with page_of(f"c = q.Cluster('paxos', nodes=3, instances=1); {duel}") as program:
        assert opened(browser, program).inner_text("#nodes").count("accepted 1.n3: red") == 3
    with page_of(
        "c = q.Cluster(nodes=3, snapshot_keep=0); c.propose_many(range(10)); c.checkpoint()"
    ) as program:
        assert opened(browser, program).inner_text("#table").count("checkpoint up to 11") == 3
    with page_of("c = q.Cluster(nodes=3); c.propose('kept'); c.checkpoint()") as program:
        assert opened(browser, program).inner_text("#table").count("kept") == 3
    with page_of("c = q.Cluster(nodes=5, seed=7); c.crash(c.wait_leader())") as program:
        assert "no-op" not in opened(browser, program).inner_text("#table")
    with page_of("c = q.Cluster('heartbeat'); c.run(1)") as program:
        page = opened(browser, program)
        assert page.inner_text("#says").startswith("unknown")
        before = rested(page)
        page.click("#next")
        browser.wait(f"hashNow().hash !== '{before}'")
        page.get_by_role("button", name="hold").focus()
        page.keyboard.press("Enter")
        page.locator("#pending button:focus", has_text="release").wait_for()
    assert browser.errors == []


@pytest.mark.slow
def test_a_stale_widget_says_so(browser, tmp_path):
    pytest.importorskip("jupyterlab")
    cells = [f"{BEGIN}c = q.Cluster(Vote)", "c.play()", "c.play()"]
    with jupyterlab(browser.page, tmp_path, cells) as run:
        run(0)
        first, second = frame_in(run(1)), frame_in(run(2))
        rested(first)
        second.click("#propose")
        first.get_by_text("this picture is stale").wait_for()
        shown = rested(second)
        first.hover("#stage")
        first.get_by_text("this picture is stale").wait_for(state="detached")
        assert rested(first) == shown
        run(0)
        first.get_by_text("“c” has another value now").wait_for()

        first.locator("#value").press("Control+s")
        browser.page.wait_for_function("!jupyterapp.shell.currentWidget.context.model.dirty")
        assert json.loads((tmp_path / "steer.ipynb").read_text())["cells"][1]["outputs"]


@pytest.mark.slow
def test_pictures_of_a_notebook_that_was_saved_half_way(browser, tmp_path):
    """The last cell has an output of somebody else, so Jupyter does not trust the notebook."""
    pytest.importorskip("jupyterlab")
    page = browser.page
    cells = [f"{STALE}c.trace", "c.check()", "c.plot_svg()", "q.play()", "1"]
    with jupyterlab(page, tmp_path, cells, foreign=4) as run:
        for number in range(4):
            run(number)
        page.evaluate("jupyterapp.commands.execute('docmanager:save')")
        page.reload()
        page.locator(".jp-OutputArea img").first.wait_for()
        assert not page.evaluate("jupyterapp.shell.currentWidget.model.cells.get(0).trusted")
        for number in range(2):
            page.evaluate(f"jupyterapp.shell.currentWidget.content.scrollToItem({number})")
            output = page.locator(f".jp-Cell[data-windowed-list-index='{number}'] .jp-OutputArea")
            assert output.locator("img").evaluate("image => image.decode().then(() => image.width)") > 200
            assert "<" not in output.inner_text() and not output.locator("iframe").count()
        page.evaluate("jupyterapp.shell.currentWidget.content.scrollToItem(3)")
        page.get_by_text("Run this cell to play.").wait_for()
        page.get_by_text("an SVG picture, which a trusted notebook shows").wait_for(state="attached")


def reopened(frame, times):
    """Waits until the page has begun anew so often."""
    frame.evaluate(f"""async () => {{
      while (steering.opened < {times}) await new Promise(done => setTimeout(done, 10));
    }}""")


def saved_outputs(page, folder):
    page.evaluate("jupyterapp.commands.execute('docmanager:save')")
    return [cell["outputs"] for cell in json.loads((folder / "steer.ipynb").read_text())["cells"]]


@pytest.mark.slow
def test_the_saved_picture_follows_the_clicks_after_a_reload(browser, tmp_path):
    """After a restart of the kernel, the cell has that picture, and says what to do."""
    pytest.importorskip("jupyterlab")
    page = browser.page
    with jupyterlab(page, tmp_path, [f"{BEGIN}c = q.Cluster(nodes=3); c.run(0.3)\nc.play()"]) as run:
        frame_in(run(0))
        assert "crashes" not in str(saved_outputs(page, tmp_path))
        page.reload()
        frame = frame_in(page)
        frame.click("#n2")
        frame.get_by_role("menuitem", name="crash").first.click()
        page.locator("img[src*=crashes]").wait_for(state="attached")
        assert "crashes" in str(saved_outputs(page, tmp_path)) and page.locator(PICTURE).is_hidden()
        page.evaluate("jupyterapp.shell.currentWidget.sessionContext.restartKernel()")
        page.get_by_text("The kernel has ended, and with it the cluster. Run this cell again.").wait_for()
        page.locator("img[src*=crashes]").wait_for()
        page.reload()
        page.get_by_text("model not found").wait_for(state="attached")
        assert page.get_by_text("model not found").is_hidden() and page.locator(PICTURE).is_visible()
        assert page.get_by_text("Run the cell to steer the cluster.").is_visible()


@pytest.mark.slow
def test_two_widgets_of_one_cluster_lose_nothing(browser, tmp_path):
    pytest.importorskip("jupyterlab")
    waits = "import os, time\nprint('waits', flush=True)\nwhile not os.path.exists('go'): time.sleep(0.01)"
    cells = [f"{BEGIN}c = q.Cluster(nodes=3); c.run(0.3)", "c.play()", "c.play()", "print(c.hash)", waits]
    with jupyterlab(browser.page, tmp_path, cells) as run:
        run(0)
        first, second = frame_in(run(1)), frame_in(run(2))
        first.evaluate("touch({is: 'crash', node: 1}).then(() => go(state.s + 3))")
        crashed = rested(first)
        first.evaluate("go(0)")
        run(3).get_by_text(start := rested(first)).wait_for()
        reopened(second, 1)
        assert rested(second) == start
        first.evaluate("go(state.run.seen)")
        assert rested(first) == crashed

        run(3).get_by_text(crashed).wait_for()
        reopened(second, 2)
        assert rested(second) == crashed
        run(4, wait=False).get_by_text("waits").wait_for()
        first.evaluate("void touch({is: 'crash', node: 2})")
        (tmp_path / "go").touch()
        both = rested(first)
        assert first.locator(".node.down").count() == 2

        second.evaluate("poll()")
        reopened(second, 3)
        second.evaluate("go(0).then(() => touch({is: 'pause', node: 3}))")
        other = rested(second)
        first.evaluate("poll()")
        reopened(first, 1)
        assert rested(first) == other
        first.evaluate("turnRuns(true)")
        run(3).get_by_text(rested(first)).wait_for()
        assert rested(first) == both


@pytest.mark.slow
def test_pictures_survive_an_export(browser, tmp_path):
    """Even with Jupyter's sanitizer. Whatever returns an SVG is a picture."""
    pytest.importorskip("jupyterlab")
    from nbconvert import HTMLExporter

    cells = [f"{BEGIN}c = q.Cluster(nodes=3); c.run(0.3)\nc.play()", "c.plot_svg()", "c.trace.svg()"]
    cells += ["ring = q.HashRing(['a', 'b'])\nring", "ring.svg()", "q.moves(ring, q.HashRing(['a']))"]
    with jupyterlab(page := browser.page, tmp_path, cells) as run:
        frame_in(run(0))
        for number in range(1, len(cells)):
            run(number).locator("img").wait_for()
        saved_outputs(page, tmp_path)
    html, _ = HTMLExporter(sanitize_html=True, exclude_input=True).from_filename(tmp_path / "steer.ipynb")
    page.route("http*://**", lambda route: route.abort())  # its scripts for formulas
    page.set_content(html)
    widths = page.locator("img").evaluate_all("all => all.map(image => image.naturalWidth)")
    assert len(widths) == len(cells) and min(widths) > 200
    assert len(text := page.inner_text("body")) < 1000 and "<" not in text


@pytest.mark.slow
def test_a_crashed_node_of_a_class_keeps_its_fields(browser, tmp_path):
    code = f"{BEGIN}c = q.Cluster(Vote); c.propose('kept', node=1); c.crash(1); c.play()"
    with running(["-c", code], tmp_path) as program:
        assert "'kept'" in opened(browser, program).locator("td.down").all_inner_texts()
    code = f"{BEGIN}c = q.Cluster('bully'); c.cut([1, 3]); c.elect_later(1); c.run(1); c.play()"
    with running(["-c", code], tmp_path) as program:
        assert "bully assumes that every node reaches" in opened(browser, program).inner_text("#says")
