"""The pages that `make docs` generates match the code."""
import os
import re
import sys

from harness import BINARY, Server, check

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../config/build"))
from reference_metrics import find_metrics
from reference_pages import ROOT, render_pages


def test_generated_pages_are_current():
    for path, content in render_pages(os.environ.get("BELFRY_PROGRAM", BINARY)).items():
        check(path.read_text(encoding="utf-8") == content, f"{path.relative_to(ROOT)} is out of date: run make docs")


def test_exposed_metrics_are_found_in_the_sources():
    found = find_metrics(ROOT)
    with Server() as server:
        exposition = server.request("GET", "/metrics")[1].decode()
    families = re.findall(r"(?m)^# TYPE (\S+) (\S+)$", exposition)
    check(families, "/metrics has no families")
    for name, kind in families:
        check(name in found and found[name].type == kind, f"the {kind} {name} is documented as {found.get(name)}")
    for name, pairs in re.findall(r"(?m)^(\w+)\{(.*)\} ", exposition):
        metric = found.get(name) or found[name.rpartition("_")[0]]  # _bucket, _sum or _count
        labels = set(re.findall(r'(\w+)="(?:[^"\\]|\\.)*"', pairs)) - {"le"}
        check(labels == set(metric.labels), f"{name} has the labels {labels}, but {metric.labels} are documented")
