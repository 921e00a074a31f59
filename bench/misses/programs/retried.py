"""A test for the variant of the entrance `suite` that needs pytest's retries."""

import os

import pytest

attempts: list[str] = []


def has_bug(name: str) -> bool:
    return os.environ.get("BUG") == name


@pytest.mark.flaky(reruns=3)
def test_cache_is_warm() -> None:
    attempts.append("one more")
    assert len(attempts) > 1 or not has_bug("passes-on-retry"), "the cache is cold"
