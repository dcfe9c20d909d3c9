"""Capture of Go, gRPC, PHP-FPM, PostgreSQL, MariaDB and Redis. `make capture-clients` builds and unpacks them.

    python3 tests/e2e/capture_clients.py [part of a name]
"""
import contextlib
import glob
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

import parallel
from capture_rig import CaptureServer, both_sides, check_http, check_latency, check_same, edges
from capture_rig import in_namespace, interactive, on_port, output_of, program, with_private_openssl
from capture_programs_test import certificate_directory, curl, nginx
from capture_stacks_test import check_java_frames
from entities_test import ENVIRONMENT, attributes, get, listed, send_span
from harness import check, until

GO = os.path.abspath("build/capture-go/goshop")
GO_TLS = os.path.abspath("build/capture-go/tlsload")  # stripped
DATABASES = os.path.abspath("build/databases")
PHP = os.path.abspath("build/php")
PASSWORD = "hunter2"


def environment(root):
    """Finds the programs and libraries that are unpacked in `root` first."""
    programs = [
        *glob.glob(f"{root}/usr/lib/postgresql/*/bin"),
        f"{root}/usr/bin",
        f"{root}/usr/sbin",
        os.environ["PATH"],
    ]
    libraries = glob.glob(f"{root}/usr/lib/*-linux-gnu")
    return {"PATH": ":".join(programs), "LD_LIBRARY_PATH": ":".join(libraries)}


def client(*words, **options):
    return output_of(*words, env={**environment(DATABASES), "PGPASSWORD": PASSWORD}, **options)


def set_up(*words, **options):
    result = subprocess.run(words, capture_output=True, text=True, timeout=120, **options)
    check(result.returncode == 0, result.stdout + result.stderr)


@contextlib.contextmanager
def postgresql():
    """PostgreSQL does not run as root, and `nobody` may not reach the build directory, so it runs from a copy."""
    with tempfile.TemporaryDirectory() as directory:
        ignored = shutil.ignore_patterns("bitcode", "libLLVM*", "libz3*", "locale", "mysql", "maria*", "*.deb")
        shutil.copytree(DATABASES, directory, symlinks=True, ignore=ignored, dirs_exist_ok=True)
        shutil.chown(directory, "nobody")
        with open(f"{directory}/password", "w") as file:
            file.write(PASSWORD)
        options = {"user": "nobody", "cwd": directory, "env": environment(directory)}
        set_up(*"initdb -N -D data -U ann -A scram-sha-256 --pwfile password".split(), **options)
        with program(5432, "postgres", "-F", "-D", "data", "-k", directory, **options):
            until("PostgreSQL is ready", lambda: "accepting" in client("pg_isready", "-h", directory))
            yield directory


@contextlib.contextmanager
def mariadb():
    with tempfile.TemporaryDirectory() as directory:
        options = ["--no-defaults", f"--basedir={DATABASES}/usr", f"--datadir={directory}/data", "--user=root"]
        set_up("mariadb-install-db", *options, "--force", "--skip-test-db", env=environment(DATABASES))
        with program(3306, "mariadbd", *options, f"--socket={directory}/socket", env=environment(DATABASES)):
            statements = f"CREATE USER ann@localhost IDENTIFIED BY '{PASSWORD}'; GRANT ALL ON *.* TO ann@localhost"
            connection = ["mariadb", "--no-defaults", "-S", f"{directory}/socket"]
            set_up(*connection, "-e", f"{statements}; CREATE DATABASE shop", env=environment(DATABASES))
            yield directory


def check_exchanges(server, table, where, columns, expected):
    """Each side has exactly the `expected` values in `columns`. A statement that sleeps takes 200 ms."""
    sides = both_sides(server, table, len(expected), where)
    for side in sides:
        check_same([tuple(row[column] for column in columns) for row in side], expected)
        for row in side:
            check_latency(server, row, 200 if "0.2" in row[columns[1]] else 0)
    return sides


def check_password_is_redacted(server, table):
    rows = server.rows(table)
    check(PASSWORD not in json.dumps(rows) and "[token]" in json.dumps(rows), rows)


def calls_by_query(server):
    calls = {}
    for row in server.pxl(name="sql_queries")["sql_queries"]:
        calls[row["query"]] = calls.get(row["query"], 0) + row["calls"]
    return calls


@in_namespace
def test_a_jvm_names_what_gives_it_java_frames():
    check_java_frames()


@in_namespace
def test_go_http_server_and_concurrent_client():
    with program(8080, GO, "serve"), CaptureServer() as server:
        output_of(GO, "http", "http://127.0.0.1:8080/items", "300")
        paths = {"/broken?status=500": 500, "/slow?delay_ms=200": 200}
        output_of("curl", "-sg", "--noproxy", "*", *(f"http://[::1]:8080{path}" for path in paths))
        expected = {**paths, **{f"/items/{number}": 200 for number in range(300)}}
        clients, servers = check_http(
            server, on_port(8080), [(path, status, path) for path, status in expected.items()]
        )
        go, curl = servers[0]["service"], clients[-1]["service"]
        check_same(edges(server), [(go, go, "HTTP", 300), (curl, go, "HTTP", 2)])


@contextlib.contextmanager
def go_tls():
    """Yields a function that runs concurrent clients and checks the rows of their requests."""
    with certificate_directory() as directory, CaptureServer("capture.tls_processes=tlsload") as server:
        with interactive(shutil.copy(GO_TLS, directory), directory) as run:
            until("uprobes are attached", lambda: run("http1 warmup 1") and server.rows("http_events", on_port(8080)))

            def load(mode, clients):
                moved_buffers = int(run(f"{mode} {mode} {clients}"))
                paths = [f"/{mode}/{client}/{n}" for client in range(clients) for n in range(5)]
                sides = check_http(
                    server, f"px.contains(df.req_path, '/{mode}/')", [(path, 200, path) for path in paths]
                )
                ports = [
                    {row["req_path"]: row[port] for row in side}
                    for side, port in zip(sides, ("local_port", "remote_port"))
                ]
                check(ports[0] == ports[1], "the two sides of a request have different connections")
                return {row["major_version"] for side in sides for row in side}, moved_buffers

            yield load


@with_private_openssl()
@in_namespace
def test_go_tls_with_concurrent_clients():
    with go_tls() as load:
        check(load("http1", 400)[0] == {1} and load("http2", 200)[0] == {2}, "another HTTP version")


@with_private_openssl()
@in_namespace
def test_go_tls_while_stacks_move():
    with go_tls() as load:
        _, moved_buffers = load("stacks", 300)
        check(moved_buffers >= 300, f"only {moved_buffers} buffers moved during a Read")


@in_namespace
def test_concurrent_grpc_calls():
    with program(8080, GO, "serve"), CaptureServer() as server:
        check("NotFound" in output_of(GO, "grpc", "40"), "the last call did not fail")
        for side in both_sides(server, "http_events", 41, on_port(50051)):
            calls = [
                (row["req_body"], row["resp_body"], json.loads(row["resp_headers"])["grpc-status"]) for row in side
            ]
            check_same(calls, [('1: "shop"', "1: 1", "0")] * 40 + [('1: "missing"', "", "5")])
            for row in side:
                check((row["req_path"], row["content_type"]) == ("/grpc.health.v1.Health/Check", 2), row)
                check_latency(server, row, 100)


@in_namespace
def test_fastcgi_between_nginx_and_php_fpm():
    script = "<?php http_response_code($_GET['status'] ?? 200); echo $_SERVER['REQUEST_URI'];"
    pool = "[global]\nerror_log=/dev/null\n[www]\nlisten=127.0.0.1:9000\npm=static\npm.max_children=2\n"
    with nginx() as directory, CaptureServer() as server:
        pathlib.Path(directory, "index.php").write_text(script)
        pathlib.Path(directory, "pool").write_text(pool)
        (fpm,) = glob.glob(f"{PHP}/usr/sbin/php-fpm*")
        with program(9000, fpm, "-nFR", "-y", f"{directory}/pool", env=environment(PHP)):
            statuses = {"/php/ok": 200, "/php/broken?status=503": 503, "/php/upload": 200}
            curl("http://127.0.0.1/php/ok", "http://127.0.0.1/php/broken?status=503")
            curl("--data-binary", "x" * 10_000, "http://127.0.0.1/php/upload")
            for side in check_http(server, on_port(9000), [(path, status, path) for path, status in statuses.items()]):
                check(
                    [(row["req_method"], row["req_body_size"]) for row in side[1:]] == [("GET", 0), ("POST", 10_000)],
                    side,
                )
                check("curl" in json.loads(side[0]["req_headers"])["user-agent"], side)


@in_namespace
def test_postgresql_over_tcp_and_a_unix_socket():
    queries = [
        ("SELECT 42 AS answer", "answer\n42\nSELECT 1"),
        ("SELECT 1 AS one FROM pg_sleep(0.2)", "one\n1\nSELECT 1"),
        ("SELECT * FROM missing", 'ERROR 42P01: relation "missing" does not exist'),
    ]
    with postgresql() as directory, CaptureServer() as server:
        for host, address in (("127.0.0.1", "127.0.0.1"), (directory, "unix")):
            psql = ["psql", "-X", "-h", host, "-U", "ann", "postgres"]
            client(*psql, *(f"--command={query}" for query, _ in queries))
            source = f"host={host} user=ann password={PASSWORD} dbname=postgres"
            client(GO, "sql", "pgx", source, "SELECT upper($1)", "a", "b")
            expected = [("Query", *query) for query in queries]
            expected += [("Parse", "SELECT upper($1)", "PARSE COMPLETE")]
            expected += [("Execute", f"query=[SELECT upper($1)] params=[{value}]", "SELECT 1") for value in "ab"]
            where = f"df.remote_addr == '{address}' and px.contains(df.req, 'SELECT')"
            clients, servers = check_exchanges(server, "pgsql_events", where, ("req_cmd", "req", "resp"), expected)
        calls = calls_by_query(server)
        check(calls["SELECT $1 AS answer"] == 2 and calls["SELECT upper($1)"] == 4, calls)
        check((clients[0]["service"], servers[0]["service"], "PostgreSQL", 6) in edges(server), edges(server))

        client(*psql, "-c", f"ALTER ROLE ann PASSWORD '{PASSWORD}'")
        both_sides(server, "pgsql_events", 1, "px.contains(df.req, 'ALTER')")
        check_password_is_redacted(server, "pgsql_events")


@in_namespace
def test_postgresql_with_concurrent_prepared_statements():
    with postgresql() as directory, CaptureServer() as server:
        script = "\\set number :client_id\nSELECT :number::int + 1;"
        options = "-h 127.0.0.1 -U ann -n -M prepared -c 8 -j 2 -t 50 -f - postgres"
        client("pgbench", *options.split(), input=script, cwd=directory)
        expected = [("Execute", f"query=[SELECT $1::int + 1;] params=[{number}]") for number in range(8)] * 50
        check_exchanges(server, "pgsql_events", "df.req_cmd == 'Execute'", ("req_cmd", "req"), expected)


@in_namespace
def test_the_total_time_of_a_postgresql_pipeline_is_its_duration():
    with postgresql() as directory, CaptureServer() as server:
        script = "\\startpipeline\n" + "SELECT pg_sleep(0.002);\n" * 200 + "\\endpipeline"
        client("pgbench", *"-h 127.0.0.1 -U ann -n -M extended -t 1 -f - postgres".split(), input=script, cwd=directory)
        rows = server.exactly(200, "pgsql_events", "df.req_cmd == 'Execute' and df.trace_role == 1")
        longest_ns = max(row["latency"] for row in rows)
        (query,) = (row for row in server.pxl(name="sql_queries")["sql_queries"] if "pg_sleep" in row["query"])
        check(query["calls"] == 200 and 0.99 <= query["total_time"] / longest_ns < 2, (query, longest_ns))


@in_namespace
def test_postgresql_statements_that_fail_at_parse_or_commit_count_once():
    with postgresql() as directory:
        login = ["-h", "127.0.0.1", "-U", "ann", "postgres"]
        client("psql", "-X", "-c", "CREATE TABLE t (i int UNIQUE INITIALLY DEFERRED)", *login, cwd=directory)
        with CaptureServer() as server:
            for script in ("INSERT INTO t VALUES (1), (1);", "SELECT * FROM missing;"):
                client("pgbench", *"-n -M extended -t 1 -f -".split(), *login, input=script, cwd=directory)
            rows = server.exactly(2, "pgsql_events", "df.trace_role == 1")
            found = [(row["req_cmd"], row["resp"][:11]) for row in rows]
            check(found == [("Execute", "ERROR 23505"), ("Parse", "ERROR 42P01")], rows)
            queries = server.pxl(name="sql_queries")["sql_queries"]
            check([(row["calls"], row["errors"]) for row in queries] == [(1, 1)] * 2, queries)
            edges = server.pxl(name="service_map")["service_map"]
            check([edge["requests"] for edge in edges if edge["protocol"] == "PostgreSQL"] == [2], edges)


@in_namespace
def test_mariadb_over_tcp_and_a_unix_socket():
    query, prepare, execute, ok, error = 3, 22, 23, 2, 3
    queries = [
        ("SELECT 1 UNION SELECT 2", ok, "Resultset rows = 2"),
        ("SELECT sleep(0.2)", ok, "Resultset rows = 1"),
        ("SELECT * FROM missing", error, "ERROR 1146: Table 'shop.missing' doesn't exist"),
    ]
    with mariadb() as directory, CaptureServer() as server:
        transports = {
            "127.0.0.1": (["-h", "127.0.0.1", "-P", "3306"], "tcp(127.0.0.1:3306)"),
            "unix": (["-S", f"{directory}/socket"], f"unix({directory}/socket)"),
        }
        for address, (options, source) in transports.items():
            shell = ["mariadb", "--no-defaults", *options, "-uann", f"-p{PASSWORD}", "shop", "-e"]
            client(*shell, ";".join(text for text, _, _ in queries))
            client(GO, "sql", "mysql", f"ann:{PASSWORD}@{source}/shop", "SELECT upper(?)", "a", "b")
            expected = [(query, *exchange) for exchange in queries]
            expected += [(execute, f"query=[SELECT upper(?)] params=[{x}]", ok, "Resultset rows = 1") for x in "ab"]
            where = f"df.remote_addr == '{address}' and px.contains(df.req_body, 'SELECT') and df.req_cmd != {prepare}"
            columns = ("req_cmd", "req_body", "resp_status", "resp_body")
            clients, servers = check_exchanges(server, "mysql_events", where, columns, expected)
        calls = calls_by_query(server)
        check(calls["SELECT sleep(?)"] == 2 and calls["SELECT upper(?)"] == 4, calls)
        check((clients[0]["service"], servers[0]["service"], "MySQL") in [e[:3] for e in edges(server)], edges(server))

        client(*shell, f"CREATE USER bob IDENTIFIED BY '{PASSWORD}'")
        both_sides(server, "mysql_events", 1, "px.contains(df.req_body, 'CREATE USER')")
        check_password_is_redacted(server, "mysql_events")


@in_namespace
def test_a_database_that_spans_and_capture_report_is_one_node_and_one_entity():
    redis = program(6379, "redis-server", "--bind", "127.0.0.1", "--save", "", env=environment(DATABASES))
    with postgresql(), redis, CaptureServer() as server:
        client("psql", "-X", "-h", "127.0.0.1", "-U", "ann", "-c", "SELECT 1", "postgres")
        client("redis-cli", "GET", "cart")
        expected = {"postgresql": ["traces", "capture"], "redis": ["traces", "capture"]}
        for system in expected:
            peer = attributes({"db.system": system, "server.address": "localhost"})
            send_span(server, "query", {"service.name": "api", ENVIRONMENT: "production"}, kind=3, attributes=peer)
        until("both signals are joined", lambda: expected.items() <= listed(server, "dependency").items(), 60)
        nodes = [node["name"] for node in get(server, "/api/v1/belfry/services/graph")["nodes"]]
        for names in ("postgres", "postgresql"), ("redis", "redis-server"):
            check(sum(map(nodes.count, names)) == 1, nodes)


@in_namespace
def test_redis_commands_and_concurrent_pipelines():
    redis = ["redis-server", "--bind", "127.0.0.1", "--save", "", "--requirepass", PASSWORD]
    with program(6379, *redis, env=environment(DATABASES)), CaptureServer() as server:
        for command in ("SET color red", "GET color", "GET missing", "INCR color", "BLPOP jobs 0.2"):
            client("redis-cli", "-a", PASSWORD, *command.split())
        expected = [
            ("SET", '{"key":"color","value":"red"}', "OK"),
            ("GET", '{"key":"color"}', "red"),
            ("GET", '{"key":"missing"}', "<NULL>"),
            ("INCR", '{"key":"color"}', "-ERR value is not an integer or out of range"),
            ("BLPOP", '["jobs","0.2"]', "<NULL>"),
        ]
        columns = ("req_cmd", "req_args", "resp")
        clients, servers = check_exchanges(server, "redis_events", "df.req_cmd != 'AUTH'", columns, expected)
        (shown,) = server.pxl(name="redis_data").values()
        check_same([tuple(row[column] for column in columns) for row in shown if row["req_cmd"] != "AUTH"], expected)
        check_same(edges(server), [(clients[0]["service"], servers[0]["service"], "Redis", 10)])

        client("redis-benchmark", "-a", PASSWORD, *"-c 8 -P 10 -n 800 INCR counter".split())
        total = int(client("redis-cli", "-a", PASSWORD, "GET", "counter"))
        for side in both_sides(
            server, "redis_events", total, "df.req_cmd == 'INCR' and px.contains(df.req_args, 'counter')"
        ):
            check_same([int(row["resp"]) for row in side], range(1, total + 1))
        check_password_is_redacted(server, "redis_events")


@in_namespace
def test_database_connections_that_were_opened_before_capture_started():
    env = {**environment(DATABASES), "PGPASSWORD": PASSWORD}
    psql = "psql -XAt -h 127.0.0.1 -U ann postgres"
    mysql = f"mariadb --no-defaults -nN -h 127.0.0.1 -P 3306 -uann -p{PASSWORD}"
    clients = {
        "pgsql_events": (psql, "SELECT {};", "req"),
        "mysql_events": (mysql, "SELECT {};", "req_body"),
        "redis_events": ("redis-cli", "ECHO {}", "req_args"),
    }
    with postgresql(), mariadb(), program(6379, "redis-server", "--save", "", env=env), contextlib.ExitStack() as stack:
        sessions = {}
        for table, (command, statement, _) in clients.items():
            sessions[table] = stack.enter_context(interactive(*command.split(), env=env))
            check(sessions[table](statement.format(1)) == "1", f"{command} is not connected")
        with CaptureServer() as server:
            for table, (_, statement, column) in clients.items():
                for number in ("20", "30"):
                    sessions[table](statement.format(number))
                for first, second in both_sides(server, table, 2, "True"):
                    check("20" in first[column] and "30" in second[column], (first, second))


def main():
    wanted = sys.argv[1] if len(sys.argv) > 1 else ""
    start = f"import sys; sys.path.insert(0, {os.path.dirname(os.path.abspath(__file__))!r}); import capture_clients"
    names = [name for name in globals() if name.startswith("test_") and wanted in name]
    jobs = [parallel.Job(name, [sys.executable, "-c", f"{start}; capture_clients.{name}()"]) for name in names]
    return parallel.report(parallel.run(jobs, parallel.job_count(per_core=1)))


if __name__ == "__main__":
    sys.exit(main())
