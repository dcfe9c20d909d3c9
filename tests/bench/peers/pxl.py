"""PxL beside single-threaded DuckDB on the same rows. Both report the best of several runs in CPU time.

    pxl.py build/release/bench-pxl
"""
import subprocess
import sys
import tempfile
import time

import duckdb

RUNS = 9
WINDOW = "time_ - time_ % 10000000000"
# The cases of pxl_bench.cpp. The first column is the number of matched rows.
QUERIES = {
    "filter": "SELECT count(*) FROM http WHERE resp_status >= 400",
    "filter-group": "SELECT count(*), avg(latency), upid FROM http WHERE resp_status < 500 GROUP BY ALL",
    "filter-group-window": f"""SELECT count(*), sum(latency), avg(latency), min(latency), max(latency), upid, {WINDOW}
        FROM http WHERE resp_status < 500 GROUP BY ALL""",
    "filter-group-quantiles": f"""SELECT count(*), approx_quantile(latency, [0.01, 0.1, 0.25, 0.5, 0.75, 0.9, 0.99]),
        upid, {WINDOW} FROM http WHERE resp_status < 500 GROUP BY ALL""",
    "filter-group-wide": "SELECT count(*), avg(latency), upid, req_path FROM http WHERE resp_status < 500 GROUP BY ALL",
    "contains-group-path": """SELECT count(*), avg(latency), req_path FROM http WHERE contains(req_path, 'orders')
        GROUP BY ALL""",
}


def measure(database, sql):
    best_s = float("inf")
    for _ in range(RUNS):
        start_s = time.process_time()
        rows = database.execute(sql).fetchall()
        best_s = min(best_s, time.process_time() - start_s)
    return best_s, rows


def main():
    with tempfile.TemporaryDirectory() as directory:
        csv = f"{directory}/http.csv"
        lines = subprocess.run([sys.argv[1], csv], check=True, stdout=subprocess.PIPE, text=True).stdout.splitlines()
        # A checkpointed file, so that DuckDB compresses its columns as the table store does.
        database = duckdb.connect(f"{directory}/http.duckdb", config={"threads": 1})
        database.execute(
            "CREATE TABLE http (time_ BIGINT, upid UUID, req_path TEXT, resp_status BIGINT, latency BIGINT)"
        )
        database.execute(f"COPY http FROM '{csv}' (HEADER false); CHECKPOINT")
        (row_count,) = database.execute("SELECT count(*) FROM http").fetchone()
        print(f"{'M rows/s on one core':<24} {'Belfry':>8} {'DuckDB ' + duckdb.__version__:>14}")
        for line in lines:
            _, name, rate, _, _, groups, _, matched, _ = line.split()
            seconds, rows = measure(database, QUERIES[name])
            if (len(rows), sum(row[0] for row in rows)) != (int(groups), int(matched)):
                sys.exit(f"{name}: the results of Belfry and DuckDB differ")
            print(f"{name:<24} {rate:>8} {row_count / seconds / 1e6:14.1f}")


if __name__ == "__main__":
    main()
