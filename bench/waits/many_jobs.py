"""How much faster a search is with more jobs, and how much more processor time it takes."""

import re
from collections.abc import Iterator

from dispatch_model import lengthened, read_log, speed_up
from measuring import ROOT, Plan, Row, copy_of, measure

SYSTEMS = {"shop": ROOT / "bench" / "bugs" / "programs" / "shop" / "shop.cluster",
           "postgresql": ROOT / "examples" / "servers" / "postgresql" / "postgresql.cluster"}
# 64 cores run more trials in a night, so the narrow window at the start weighs more here.
NIGHT_TRIALS = 100_000


def run(plan: Plan) -> Iterator[Row]:
    yield ["", "seed", "1 job, s", "2 jobs, s", "speed-up", "processor", "16 jobs", "ratio"]
    for name, original in SYSTEMS.items():
        for seed in plan.seeds if re.search(plan.only, name) else []:
            for build, program in plan.builds:
                with copy_of(original) as file:
                    one, two, many = (
                        measure(program, file.parent, "explore", file.name, "--seed", seed,
                                "--trials", 8 if plan.is_quick else 100, "--jobs", jobs, "--json",
                                "--no-save")
                        for jobs in (1, 2, 16))
                if len({it.report["digest"] for it in (one, two, many)}) != 1:
                    raise SystemExit(f"{name}: the search depends on --jobs")
                yield [f"{name}, {build}", seed, one.seconds, two.seconds,
                       one.seconds / two.seconds, one.processor_seconds, many.processor_seconds,
                       many.processor_seconds / one.processor_seconds]


def run_model(plan: Plan) -> Iterator[Row]:
    """A model: the speed-up with more cores. Longer searches than the measured one are drawn."""
    yield ["cores: trials", "seed", "measured", "16: 100", "16: 1,000", "64: 1,000", "64: night"]
    for name, original in SYSTEMS.items():
        for seed in plan.seeds if re.search(plan.only, name) else []:
            with copy_of(original) as file:
                measure(plan.program, file.parent, "explore", file.name, "--seed", seed, "--trials",
                        100 if plan.is_quick else 1000, "--jobs", 1, "--keep-going", "--no-shrink",
                        "--no-save", "--trial-log", "trials.log")
                trials = read_log(file.parent / "trials.log")
            thousand = lengthened(trials, 1000)
            yield [name, seed, len(trials), speed_up(trials[:100], 16), speed_up(thousand, 16),
                   speed_up(thousand, 64), speed_up(lengthened(trials, NIGHT_TRIALS), 64)]
