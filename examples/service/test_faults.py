"""Runs a search under pytest. A failure has the counterexample, and a page that explains it."""
import pathlib
import subprocess

HERE = pathlib.Path(__file__).parent


def test_survives_faults() -> None:
    page = HERE / "why.html"
    search = subprocess.run(
        ["partita", "explore", "test.cluster", "--budget", "2m", "--html", page],
        cwd=HERE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if page.exists() and search.returncode == 1:
        print(f"[[ATTACHMENT|{page}]]")
    assert search.returncode == 0, search.stdout
