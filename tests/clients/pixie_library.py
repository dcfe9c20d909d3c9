"""Runs Pixie's script library: pixie_library.py DIRECTORY, where DIRECTORY is src/pxl_scripts of a Pixie checkout.

Each script runs with the functions of its vis.json, and must return the tables and columns that the widgets name. The
server captures nothing, so this checks compilation and schemas, not values. It runs once for each `capture.detail`.
"""
import json
import pathlib
import re
import sys

sys.path.insert(0, str(pathlib.Path(__file__).parent.parent / "e2e"))
from harness import Server  # noqa: E402

# Scripts that are wrong in the library, and the error that they must get.
BROKEN = {"pxbeta/pii_cluster_egress": "unknown column 'protocol'"}
# Columns that a widget names although its script does not produce them, in Pixie either.
STALE_COLUMNS = {"px/dns_query_summary": {"total", "unresolved", "nx_domain"}, "px/nodes": {"status"}}
# For variables without a default.
EXAMPLES = {"PX_INT64": "1", "PX_FLOAT64": "1", "PX_BOOLEAN": "true"}


def entry_points(vis):
    values = {v["name"]: v.get("defaultValue", EXAMPLES.get(v["type"], "example")) for v in vis.get("variables", [])}
    calls = [(entry["outputName"], entry["func"]) for entry in vis.get("globalFuncs", [])]
    calls += [(f"widget{i}", widget["func"]) for i, widget in enumerate(vis.get("widgets", [])) if "func" in widget]
    return [
        {
            "output": output,
            "func": func["name"],
            "args": {a["name"]: values[a["variable"]] if "variable" in a else a["value"] for a in func.get("args", [])},
        }
        for output, func in calls
    ]


def named_columns(spec):
    columns = [value for key, value in spec.items() if key.endswith("Column")] + spec.get("edgeHoverInfo", [])
    columns += spec.get("adjacencyList", {}).values()
    for part in [*spec.get("timeseries", []), spec.get("bar", {}), spec.get("histogram", {})]:
        columns += [part.get(key) for key in ("value", "series", "label", "stackBy", "groupBy", "prebinCount")]
    if "timeseries" in spec:
        columns.append("time_")
    return {column for column in columns if column}


def problems_of(server, script, vis, stale_columns):
    funcs = entry_points(vis)
    body = json.dumps({"script": script, "funcs": funcs})
    status, text, _ = server.request(
        "POST", "/api/v1/pxl", body, {"Content-Type": "application/json", **server.admin()}
    )
    response = json.loads(text)
    if status != 200:
        return [f"line {response.get('line')}: {response['error']}"]
    tables = {table["name"]: {column["name"] for column in table["columns"]} for table in response["tables"]}
    problems = [f"no table {func['output']}" for func in funcs if func["output"] not in tables]
    for i, widget in enumerate(vis.get("widgets", [])):
        columns = tables.get(widget.get("globalFuncOutputName", f"widget{i}"), set())
        missing = named_columns(widget.get("displaySpec", {})) - columns - stale_columns
        problems += [f"widget '{widget.get('name')}' has no column {column}" for column in sorted(missing)]
    return problems if tables else ["no tables"]


def run_library(library, detail):
    paths = sorted(library.rglob("*.pxl"))
    if not paths:
        sys.exit(f"{library} has no .pxl files; name the directory src/pxl_scripts of a Pixie checkout")
    counts = {"passed": 0, "failed": 0, "broken in the library": 0, "need pxtrace": 0}
    with Server("--set", f"capture.detail={detail}") as server:
        for path in paths:
            name, script, vis = str(path.parent.relative_to(library)), path.read_text(), path.with_name("vis.json")
            layout = json.loads(vis.read_text()) if vis.exists() else {}
            problems = problems_of(server, script, layout, STALE_COLUMNS.get(name, set()))
            if not problems:
                outcome = "passed"
            elif re.search(r"^import pxtrace", script, re.M) and "pxtrace" in problems[0]:
                outcome = "need pxtrace"
            elif name in BROKEN and all(BROKEN[name] in problem for problem in problems):
                outcome = "broken in the library"
            else:
                outcome = "failed"
                print(f"{name}: {'; '.join(problems)}")
            counts[outcome] += 1
    print(f"{detail}, {len(paths)} scripts: " + ", ".join(f"{count} {outcome}" for outcome, count in counts.items()))
    return counts["failed"]


def main(library):
    return 1 if sum(run_library(library, detail) for detail in ("values", "metadata")) else 0


if __name__ == "__main__":
    sys.exit(main(pathlib.Path(sys.argv[1])) if len(sys.argv) == 2 else __doc__)
