"""Pixie's unmodified Python client against the server: `make pxapi-test`.

pxapi's default address is Pixie's cloud, so every client comes from `client()`, which accepts only loopback."""
import asyncio
import json
import os
import sys
import time
import uuid
import warnings

for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
    del os.environ[name]  # gRPC would send loopback traffic to a proxy

import grpc  # noqa: E402
import pxapi  # noqa: E402
from pxapi.proto import vizierapi_pb2, vizierapi_pb2_grpc  # noqa: E402

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "e2e"))
from harness import Failure, Server, check  # noqa: E402

NOW_MS = int(time.time() * 1000)
SAMPLES = 9000
METRIC = "import px\ndf = px.DataFrame('metrics')\ndf = df[df.name == 'depth']\n"
STREAM = "import px\npx.display(px.DataFrame('http_events').stream(), 'live')\n"


def loopback(open_channel):
    def checked(address):
        check(address.startswith("127.0.0.1:"), f"not a loopback address: {address}")
        return open_channel(address)

    return checked


def key_of(server):
    return server.admin()["Authorization"].split()[1]


def client(server, key=None, **options):
    return pxapi.Client(
        key_of(server) if key is None else key,
        server_url=f"127.0.0.1:{server.port}",
        channel_fn=loopback(grpc.insecure_channel),
        conn_channel_fn=loopback(grpc.aio.insecure_channel),
        **options,
    )


def connect(server, **options):
    one = client(server, **options)
    return one.connect_to_cluster(one.list_healthy_clusters()[0])


def stub(server):
    return vizierapi_pb2_grpc.VizierServiceStub(loopback(grpc.insecure_channel)(f"127.0.0.1:{server.port}"))


def wait_for_streams(server, count):
    end = time.monotonic() + 10
    while server.counter("belfry_pxl_streams") != count:
        check(time.monotonic() < end, f"{server.counter('belfry_pxl_streams')} open streams, expected {count}")
        time.sleep(0.05)


def test_there_is_one_healthy_cluster(server):
    clusters = client(server).list_healthy_clusters()
    check(len(clusters) == 1 and clusters[0].name(), clusters)
    check(client(server).connect_to_cluster(clusters[0].id).name() == clusters[0].name(), "connect by ID")


def test_a_wrong_or_missing_key_is_unauthenticated(server):
    calls = [client(server, key).list_healthy_clusters for key in ("bf_r_wrong", "")]
    calls.append(lambda: list(stub(server).ExecuteScript(vizierapi_pb2.ExecuteScriptRequest(query_str=STREAM))))
    for call in calls:
        try:
            call()
            raise Failure("accepted")
        except grpc.RpcError as error:
            check(error.code() == grpc.StatusCode.UNAUTHENTICATED, error)


def test_every_type_and_a_result_above_the_message_size_limit(server):
    upid = "00000001-0000-0002-ffff-000000000003"
    script = METRIC + f"df.odd = df.value == 1.5\ndf.n = -3\ndf.upid = px.uint128('{upid}')\npx.display(df, 'rows')"
    rows = list(connect(server).prepare_script(script).results("rows"))
    check([row["value"] for row in rows] == [i + 0.5 for i in range(SAMPLES)], f"{len(rows)} rows")
    row = rows[1]
    check(row["time_"] == (NOW_MS - SAMPLES + 1) * 10**6 and row["name"] == b"depth", row)
    check(row["odd"] is True and row["n"] == -3 and row["upid"] == uuid.UUID(upid), row)
    check(len(json.loads(row["labels"])["padding"]) == 600, row)


def test_an_empty_table_ends(server):
    script = connect(server).prepare_script("import px\npx.display(px.DataFrame('http_events'), 'none')")
    check(list(script.results("none")) == [], "rows without capture")


def test_a_client_that_asks_for_encryption_gets_plain_batches(server):
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        script = connect(server, use_encryption=True).prepare_script(METRIC + "px.display(df.head(2), 'two')")
        check(len(list(script.results("two"))) == 2, "rows")


def test_compile_errors_name_their_line(server):
    for script, expected in (("import px\n\npx.display(px.DataFrame('nowhere'))", "line 3"), ("def f():\n", "def f")):
        try:
            connect(server).prepare_script(script).run()
            raise Failure("compiled")
        except pxapi.PxLError as error:
            check(expected in str(error), error)


def test_a_stream_and_a_health_check_stay_open_until_they_are_canceled(server):
    metadata = [("x-direct-vizier-key", key_of(server))]
    vizier = stub(server)
    stream = vizier.ExecuteScript(vizierapi_pb2.ExecuteScriptRequest(query_str=STREAM), metadata=metadata, timeout=30)
    health = vizier.HealthCheck(vizierapi_pb2.HealthCheckRequest(), metadata=metadata, timeout=30)
    check(next(stream).meta_data.name == "live", "metadata first")
    for _ in range(2):
        batch = next(stream).data.batch
        check(batch.table_id and batch.num_rows == 0 and not batch.eos, batch)
        check(next(health).status.code == 0, "healthy")
    wait_for_streams(server, 2)
    stream.cancel()
    health.cancel()
    wait_for_streams(server, 0)


def main():
    asyncio.set_event_loop(asyncio.new_event_loop())
    passed = failed = 0
    with Server() as server:
        samples = [(NOW_MS - SAMPLES + i, i + 0.5) for i in range(SAMPLES)]
        check(server.write([({"__name__": "depth", "padding": "x" * 600}, samples)])[0] < 300, "write")
        for name, test in [item for item in globals().items() if item[0].startswith("test_")]:
            try:
                test(server)
                passed += 1
                print(f"ok     {name}", flush=True)
            except (Failure, grpc.RpcError, pxapi.PxLError) as error:
                failed += 1
                print(f"FAILED {name}\n  {error}", flush=True)
    print(f"{passed} passed, {failed} failed")
    return failed != 0


if __name__ == "__main__":
    sys.exit(main())
