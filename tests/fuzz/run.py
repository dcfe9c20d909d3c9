"""Runs libFuzzer targets, one per core. New inputs go to build/fuzz/corpus, failing ones to build/fuzz/crashes."""
import argparse
import os
import re
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "e2e"))
import parallel  # noqa: E402


def job(binary, name, seconds):
    found, seeds = f"build/fuzz/corpus/{name}", f"tests/fuzz/corpus/{name}"
    os.makedirs(found, exist_ok=True)
    limits = [f"-max_total_time={seconds}", "-rss_limit_mb=2560", "-timeout=120"]
    output = ["-verbosity=0", "-print_final_stats=1", f"-artifact_prefix=build/fuzz/crashes/{name}-"]
    corpora = [found, seeds] if os.path.isdir(seeds) else [found]
    return parallel.Job(name, [binary, *limits, *output, *corpora], {"BELFRY_FUZZ_TARGET": name}, seconds + 600)


def main():
    p = argparse.ArgumentParser(description=__doc__)
    p.add_argument("--seconds", type=int, default=60)
    p.add_argument("binary")
    p.add_argument("names", nargs="+")
    a = p.parse_args()
    os.makedirs("build/fuzz/crashes", exist_ok=True)
    passed, failed = 0, []
    for done in parallel.run([job(a.binary, name, a.seconds) for name in a.names], parallel.job_count(per_core=1)):
        if done.ok:
            passed += 1
            runs = re.search(r"number_of_executed_units: (\d+)", done.output)[1]
            print(f"ok     {done.name} ({runs} runs)", flush=True)
        else:
            failed.append(done.name)
            print(f"FAILED {done.name}\n{done.output[-12_000:]}", flush=True)
    return parallel.summary(passed, failed)


if __name__ == "__main__":
    sys.exit(main())
