"""The recipes of examples/servers, without their servers. bench/experiments/servers.py runs them."""

import re
import runpy

import pytest
import quorate as q
from checkout import ROOT
from program_support import virtual

FOLDER = ROOT / "examples/servers"
RECIPES = sorted(path.stem for path in FOLDER.glob("*.toml"))


@virtual
@pytest.mark.parametrize("name", RECIPES)
def test_a_recipe_loads_and_has_its_scripts(name):
    recipe = FOLDER / f"{name}.toml"
    assert q.options(q.Server(recipe))["workload"]
    for script in re.findall(r"\w+\.(?:py|sh)\b", recipe.read_text("utf-8")):
        assert (FOLDER / script).is_file()


def test_each_recipe_is_measured_and_in_the_table():
    safe = runpy.run_path(str(ROOT / "bench/experiments/servers.py"))["SAFE"]
    rows = re.findall(r"^\| \[.*?\]\((\w+)\.toml\)", (FOLDER / "README.md").read_text("utf-8"), re.M)
    assert sorted({case.recipe for case in safe}) == sorted(rows) == RECIPES
