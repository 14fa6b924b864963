"""Quorate beside porcupine, the checker for Go, on porcupine's own test histories.

``python bench/speed/porcupine.py [FILE...]`` needs Go, which fetches porcupine. It prints for each file the
shortest time of many checks, without reading, in microseconds; FILE, such as ``etcd_004``, selects some.
The two take turns, in rounds.
"""

from __future__ import annotations

import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

import quorate as q

MODULE = "github.com/anishathalye/porcupine"
TEST = """package porcupine

import ("fmt"; "os"; "testing"; "time")

func TestSpeed(t *testing.T) {
	for _, file := range os.Args[len(os.Args)-COUNT:] {
		model, events := kvModel, []Event(nil)
		if file[len(file)-3:] == "log" {
			model, events = etcdModel, parseJepsenLog(file)
		} else {
			events = parseKvLog(file)
		}
		least, start := time.Hour, time.Now()
		for i := 0; i < 10 || time.Since(start) < 100*time.Millisecond; i++ {
			began := time.Now()
			CheckEvents(model, events)
			if spent := time.Since(began); spent < least {
				least = spent
			}
		}
		fmt.Println("least", file, least.Nanoseconds())
	}
}
"""


def go(folder: Path | str, *arguments: str) -> str:
    """The output of a Go command."""
    try:
        done = subprocess.run(["go", *arguments], cwd=folder, capture_output=True, text=True, check=False)
    except FileNotFoundError:
        sys.exit("this needs the program `go`: https://go.dev/dl")
    if done.returncode:
        sys.exit(f"go {arguments[0]} failed: {done.stdout}{done.stderr}")
    return done.stdout


def theirs(folder: Path, files: list[Path]) -> dict[Path, float]:
    """Seconds of porcupine for each file."""
    (folder / "speed_test.go").write_text(TEST.replace("COUNT", str(len(files))))
    command = ["test", "-count=1", "-run", "TestSpeed", "-v", ".", "-args", *map(str, files)]
    lines = go(folder, *command).splitlines()
    return {Path(line.split()[1]): int(line.split()[2]) / 1e9 for line in lines if line.startswith("least ")}


def ours(file: Path) -> float:
    """Seconds of Quorate."""
    history, register = q.History.load(file), file.suffix == ".log"
    model, initial = ("cas-register", None) if register else ("append-kv", "")
    times = [history.check(model, initial).seconds for _ in range(10)]
    while sum(times) < 0.1 and len(times) < 1000:
        times.append(history.check(model, initial).seconds)
    return min(times)


def main() -> None:
    with tempfile.TemporaryDirectory() as place:
        go(place, "mod", "init", "x")
        go(place, "get", f"{MODULE}@latest")
        found = go(place, "list", "-m", "-f", "{{.Dir}}", MODULE).strip()
        folder = Path(place) / "porcupine"
        subprocess.run(["cp", "-r", "--no-preserve=mode", found, folder], check=True)
        files = sorted(path for path in folder.glob("test_data/*/*.*") if path.stat().st_size)
        files = [path for path in files if not sys.argv[1:] or path.stem in sys.argv[1:]]
        if not files:
            sys.exit("porcupine has no such history; it has etcd_000 to etcd_102, c10-ok, c50-bad, ...")
        rounds = []
        for _ in range(3):
            times = theirs(folder, files)
            rounds.append({path: (ours(path), times[path]) for path in files})
        ratios = []
        for path in files:
            mine, other = (min(one[path][i] for one in rounds) * 1e6 for i in (0, 1))
            ratios.append(other / mine)
            print(f"{path.stem:10} {mine:10.1f} us   porcupine: {other:10.1f} us   {ratios[-1]:8.2f}")
        print(f"ratio: {min(ratios):.2f} to {max(ratios):.0f}, median {statistics.median(ratios):.2f}")


if __name__ == "__main__":
    main()
