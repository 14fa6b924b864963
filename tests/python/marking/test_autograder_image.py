"""An autograder names an image on which its library loads."""

import zipfile

import pytest
from commands import here


@pytest.mark.parametrize(
    ("glibc", "advice"),
    [(34, "22.04 or newer"), (35, "22.04 or newer"), (38, "24.04 or newer"), (99, "needs glibc 2.99")],
)
def test_the_image_has_the_glibc_of_the_library(tmp_path, glibc, advice):
    wheel = tmp_path / "quorate-1-cp314-abi3-linux_x86_64.whl"
    with zipfile.ZipFile(wheel, "w") as archive:
        archive.writestr("quorate/quorate-lua", f"\x7fELF\0GLIBC_2.4\0GLIBC_2.{glibc}\0GLIBC_2.2.5\0")
    (tmp_path / "exam.py").write_text("nodes, seeds = 3, 1\n")
    assert (
        advice
        in here("grade", "--autograder=a.zip", "--checks=exam.py", "--wheel", wheel, cwd=tmp_path).stdout
    )
