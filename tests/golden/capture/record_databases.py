"""Records the *.bin files of this directory: real clients talk to real servers through a logging proxy on loopback.

Usage: record_databases.py pgsql mysql redis ...   (see databases.md)
"""

import asyncio
import contextlib
import datetime
import io
import os
import select
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

HERE = Path(__file__).parent
HOST = "127.0.0.1"
SECRET = "hunter2"  # the tests check that no cell contains it


def free_port():
    with socket.create_server((HOST, 0)) as listener:
        return listener.getsockname()[1]


def relay(client, port, chunks):
    with client, socket.create_connection((HOST, port)) as server, contextlib.suppress(OSError):
        while True:
            source = select.select([client, server], [], [])[0][0]
            chunk = source.recv(1 << 16)
            if not chunk:
                return
            chunks.append((b"C" if source is client else b"S") + struct.pack(">I", len(chunk)) + chunk)
            (server if source is client else client).sendall(chunk)


@contextlib.contextmanager
def recording(name, port, containing=b"", listen=0):
    """Yields the proxy's port, and saves the first connection whose bytes contain `containing`."""
    connections = []
    listener = socket.create_server((HOST, listen))

    def accept():
        with contextlib.suppress(OSError):
            while True:
                client = listener.accept()[0]
                connections.append([])
                threading.Thread(target=relay, args=(client, port, connections[-1]), daemon=True).start()

    threading.Thread(target=accept, daemon=True).start()
    yield listener.getsockname()[1]
    time.sleep(0.3)
    listener.shutdown(socket.SHUT_RDWR)
    listener.close()
    streams = [b"".join(chunks) for chunks in connections]
    (HERE / f"{name}.bin").write_bytes(next(stream for stream in streams if containing in stream))


@contextlib.contextmanager
def server(port, *command, **options):
    process = subprocess.Popen([str(word) for word in command], start_new_session=True, **options)
    try:
        while process.poll() is None:
            with contextlib.suppress(OSError), socket.create_connection((HOST, port)):
                break
            time.sleep(0.2)
        time.sleep(1)
        yield
    finally:
        os.killpg(process.pid, signal.SIGKILL)
        process.wait()


def run(*command, stdin="", **options):
    subprocess.run([str(word) for word in command], input=stdin.encode(), timeout=120, check=False, **options)


def pgsql(directory, port):
    import psycopg

    programs = sorted(Path("/usr/lib/postgresql").glob("*/bin"))[-1]
    user = {"user": "nobody", "cwd": "/"} if os.getuid() == 0 else {}
    (directory / "pw").write_text(SECRET)
    run(
        programs / "initdb",
        "-N",
        "-EUTF8",
        "-Uann",
        "-Ascram-sha-256",
        f"--pwfile={directory}/pw",
        directory / "pg",
        **user,
    )
    with server(port, programs / "postgres", "-D", directory / "pg", "-p", port, "-h", HOST, "-k", directory, **user):
        address = f"host={HOST} user=ann dbname=postgres password={SECRET} port="
        with recording("pgsql_psql", port) as proxy:
            script = f"""CREATE TABLE users (id int PRIMARY KEY, name text, password text);
                INSERT INTO users (id, name, password) VALUES (1, 'ann', '{SECRET}'), (2, NULL, '{SECRET}');
                SELECT * FROM users;
                SELECT * FROM missing;
                CREATE ROLE bob PASSWORD '{SECRET}';
                SELECT 1 AS a \\; SELECT 2 AS b;
                COPY users FROM STDIN;\n3\tcy\t{SECRET}\n\\.
                COPY users TO STDOUT;"""
            run("psql", "-X", address + str(proxy), stdin=script)
        with recording("pgsql_login_failure", port) as proxy:
            run("psql", "-X", address.replace("ann", "eve") + str(proxy))
        with recording("pgsql_psycopg", port) as proxy, psycopg.connect(address + str(proxy), autocommit=True) as db:
            db.execute("SELECT name FROM users WHERE id = %s", [1])
            for user_id in (4, 5):
                db.execute("INSERT INTO users (id, password) VALUES (%s, %s)", [user_id, SECRET], prepare=True)
            db.execute("SELECT %s AS f, %s AS b, %s::text AS n", [1.5, True, None], binary=True)
            with contextlib.suppress(psycopg.Error), db.pipeline():
                for divisor in (1, 0, 2):
                    db.execute("SELECT 10 / %s AS q", [divisor])
            db.pgconn.send_query_params(b"COPY users (id) FROM STDIN", [])
            db.wait(psycopg.generators.execute(db.pgconn))
            db.pgconn.put_copy_data(b"6\n")
            db.wait(psycopg.generators.copy_end(db.pgconn, None))
            db.execute("SELECT count(*) FROM users WHERE id > %s", [0])


def mysql(directory, port):
    import mysql.connector

    options = ["--no-defaults", f"--datadir={directory}/my", "--innodb-log-file-size=4M"]
    options += ["--user=nobody"] if os.getuid() == 0 else []
    run("mariadb-install-db", *options, "--skip-test-db")
    (directory / "init").write_text(
        f"CREATE DATABASE shop;\nGRANT ALL ON *.* TO ann@'{HOST}' IDENTIFIED BY '{SECRET}';\n"
    )
    (directory / "ids").write_text("7\n8\n")
    options += [f"--port={port}", f"--bind-address={HOST}", f"--socket={directory}/s", f"--init-file={directory}/init"]
    with server(port, "mariadbd", *options, "--skip-name-resolve"):
        login = ["--no-defaults", f"-h{HOST}", "-uann", f"-p{SECRET}"]
        with recording("mysql_mariadb", port) as proxy:
            script = f"""CREATE TABLE users (id int PRIMARY KEY, name text, password text);
                INSERT INTO users (id, name, password) VALUES (1, 'ann', '{SECRET}'), (2, NULL, "{SECRET}");
                SELECT * FROM users;
                SELECT * FROM missing;
                CREATE USER bob IDENTIFIED BY '{SECRET}';
                LOAD DATA LOCAL INFILE 'ids' INTO TABLE users (id);
                DELIMITER //
                SELECT 1; SELECT id FROM users WHERE id < 0; DELETE FROM users WHERE id = 8//"""
            run("mariadb", *login, f"-P{proxy}", "--force", "--local-infile", "shop", stdin=script, cwd=directory)
        with recording("mysql_login_failure", port) as proxy:
            run("mariadb", *login, "-ueve", f"-P{proxy}")
        with recording("mysql_connector", port) as proxy:
            db = mysql.connector.connect(
                host=HOST,
                port=proxy,
                user="ann",
                password=SECRET,
                database="shop",
                collation="utf8mb4_general_ci",
                use_pure=True,
            )
            cursor = db.cursor(prepared=True)
            cursor.execute("INSERT INTO users (id, password, name) VALUES (?, ?, ?)", (3, SECRET, None))
            select_later = "SELECT id, ?, ? FROM users WHERE id > ?"
            for user_id in (-1, 100):
                cursor.execute(select_later, (1.5, datetime.datetime(2024, 2, 3, 4, 5, 6), user_id))
                cursor.fetchall()
            db.close()
        with recording("mysql_metadata_cache", port) as proxy:
            program = f"""#include <mysql.h>
                int main() {{
                    MYSQL* db = mysql_real_connect(mysql_init(0), "{HOST}", "ann", "{SECRET}", "shop", {proxy}, 0, 0);
                    MYSQL_STMT* s = mysql_stmt_init(db);
                    int id = 1;
                    unsigned count = 1;
                    MYSQL_BIND bind = {{.buffer_type = MYSQL_TYPE_LONG, .buffer = &id}};
                    mysql_stmt_attr_set(s, STMT_ATTR_PREBIND_PARAMS, &count);
                    mysql_stmt_bind_param(s, &bind);
                    mariadb_stmt_execute_direct(s, "SELECT id FROM users WHERE id > ?", -1);
                    for (id = 2; mysql_stmt_store_result(s), id < 4; ++id) mysql_stmt_execute(s);
                    unsigned long cursor = CURSOR_TYPE_READ_ONLY;
                    mysql_stmt_attr_set(s, STMT_ATTR_CURSOR_TYPE, &cursor);
                    mysql_stmt_execute(s);
                    while (mysql_stmt_fetch(s) == 0) {{}}
                    mysql_stmt_close(s);
                    mysql_close(db);
                }}"""
            run("cc", "-xc", "-", "-I/usr/include/mariadb", "-lmariadb", "-o", directory / "client", stdin=program)
            run(directory / "client")


def mysql_oracle(directory, port):
    """MySQL itself, whose client library uses CLIENT_DEPRECATE_EOF and query attributes."""
    prefix = Path(os.environ["MYSQL_PREFIX"])
    command = [prefix / "bin/mysqld", "--no-defaults", f"--datadir={directory}/my", "--innodb-redo-log-capacity=8M"]
    command += ["--user=nobody"] if os.getuid() == 0 else []
    run(*command, "--initialize-insecure")
    command += [f"--port={port}", f"--bind-address={HOST}", f"--socket={directory}/s", "--mysqlx=0"]
    with server(port, *command), recording("mysql_oracle", port) as proxy:
        program = f"""#include <mysql.h>
            #include <string.h>
            int main() {{
                MYSQL* db = mysql_init(0);
                unsigned mode = SSL_MODE_DISABLED;
                mysql_options(db, MYSQL_OPT_SSL_MODE, &mode);
                mysql_real_connect(db, "{HOST}", "root", "", "mysql", {proxy}, 0, 0);
                int id = 7;
                MYSQL_BIND binds[] = {{{{.buffer_type = MYSQL_TYPE_LONG, .buffer = &id}},
                                      {{.buffer_type = MYSQL_TYPE_STRING, .buffer = "{SECRET}", .buffer_length = 7}}}};
                const char* names[] = {{"trace"}};
                mysql_bind_param(db, 1, binds, names);
                mysql_query(db, "SELECT 1 UNION SELECT 2");
                mysql_store_result(db);
                MYSQL_STMT* s = mysql_stmt_init(db);
                const char* sql = "SELECT ? FROM user WHERE authentication_string = ?";
                mysql_stmt_prepare(s, sql, strlen(sql));
                mysql_stmt_bind_named_param(s, binds, 2, 0);
                for (; id < 9; ++id) mysql_stmt_execute(s), mysql_stmt_store_result(s);
                unsigned long cursor = CURSOR_TYPE_READ_ONLY;
                mysql_stmt_attr_set(s, STMT_ATTR_CURSOR_TYPE, &cursor);
                mysql_stmt_execute(s);
                mysql_stmt_fetch(s);
                mysql_close(db);
            }}"""
        library = [f"-I{prefix}/include/mysql", f"-L{prefix}/lib", f"-Wl,-rpath,{prefix}/lib", "-lmysqlclient"]
        run("cc", "-xc", "-", *library, "-o", directory / "client", stdin=program)
        run(directory / "client")


def redis(directory, port):
    from redis import Redis, ResponseError

    with server(port, "redis-server", "--port", port, "--bind", HOST, "--requirepass", SECRET, "--dir", directory):
        with recording("redis_cli", port) as proxy:
            script = f"""SET greeting hello EX 60\nGET greeting\nGET missing\nINCR greeting\nRPUSH list message b c
                LRANGE list 0 -1\nCONFIG SET requirepass {SECRET}\nCONFIG GET requirepass
                ACL SETUSER bob on >{SECRET} +get\nMIGRATE {HOST} {port} missing 0 10 AUTH2 bob {SECRET}
                MULTI\nINCR n\nSCAN 0 MATCH n\nEXEC\n"""
            # In batch mode redis-cli first downloads the documentation of all commands, unless that is denied.
            run("redis-cli", "-p", port, "-a", SECRET, "ACL", "SETUSER", "default", "-command")
            run("redis-cli", "-p", proxy, "-a", SECRET, stdin=script)
        for version in (2, 3):
            with recording(f"redis_resp{version}", port) as proxy:
                db = Redis(HOST, proxy, password=SECRET, protocol=version)
                with contextlib.suppress(ResponseError):
                    db.pipeline(False).hset("user", mapping={"name": "ann", "password": SECRET}).hgetall("user").set(
                        "blob", b"\0\xff"
                    ).zadd("z", {"a": 1.5}).zscore("z", "a").execute()
                subscriber = db.pubsub()
                subscriber.subscribe("news", "sport")
                time.sleep(0.2)
                Redis(HOST, port, password=SECRET).publish("news", "hi")
                time.sleep(0.2)
                subscriber.unsubscribe()
                time.sleep(0.2)
                subscriber.ping()
            Redis(HOST, port, password=SECRET).flushall()


def kafka(directory, port):
    from kafka import KafkaConsumer, KafkaProducer

    proxy = free_port()
    (directory / "belfry.toml").write_text(f'[kafka]\nlisten = "{HOST}:{port}"\nadvertised = "{HOST}:{proxy}"\n')
    command = ["belfry", "serve", "--config", directory / "belfry.toml", "--data", directory / "belfry"]
    with server(port, *command, "--listen", f"{HOST}:{free_port()}"):
        kcat = ["kcat", "-b", f"{HOST}:{proxy}"]
        with recording("kafka_kcat_produce", port, b"first", proxy):
            run(*kcat, "-P", "-t", "orders", "-p", 0, stdin="first\nsecond\n")
        with recording("kafka_kcat_no_acks", port, b"third", proxy):
            run(*kcat, "-P", "-t", "orders", "-p", 0, "-X", "acks=0", stdin="third\n")
        with recording("kafka_kcat_fetch", port, b"first", proxy):
            run(*kcat, "-C", "-t", "orders", "-p", 0, "-e")
        with recording("kafka_python_produce", port, b"fourth", proxy):
            producer = KafkaProducer(bootstrap_servers=f"{HOST}:{proxy}")
            producer.send("orders", b"fourth", partition=0).get(10)
            producer.close()
        for name, containing in (("group", b"range"), ("fetch", b"fourth")):
            with recording(f"kafka_python_{name}", port, containing, proxy):
                consumer = KafkaConsumer(
                    "orders", bootstrap_servers=f"{HOST}:{proxy}", group_id=name, auto_offset_reset="earliest"
                )
                next(consumer)
                consumer.close()


def mongodb(directory, port):
    import bson
    import pymongo

    with server(port, "mongod", "--port", port, "--bind_ip", HOST, "--dbpath", directory, "--nounixsocket"):
        pymongo.MongoClient(HOST, port).admin.command("createUser", "ann", pwd=SECRET, roles=["root"])
        with recording("mongodb_pymongo", port, b"saslStart") as proxy:
            db = pymongo.MongoClient(HOST, proxy, username="ann", password=SECRET, directConnection=True).shop
            db.users.insert_many(
                [
                    {"_id": bson.ObjectId("0123456789abcdef01234567"), "name": "ann", "password": SECRET},
                    {"_id": 2, "tags": [1.5, True, None, 1 << 40], "at": datetime.datetime(2024, 2, 3), "raw": b"\0\1"},
                ]
            )
            list(db.users.find({"name": {"$ne": "bob"}}))
            with contextlib.suppress(pymongo.errors.PyMongoError):
                db.users.insert_one({"_id": 2})
            with contextlib.suppress(pymongo.errors.PyMongoError):
                db.command("nonsense")
            db.command("createUser", "bob", pwd=SECRET, roles=[])
            db.users.with_options(write_concern=pymongo.WriteConcern(w=0)).delete_one({"_id": 2})


def nats(_directory, port):
    import nats as client

    async def talk(proxy):
        connection = await client.connect(f"nats://{HOST}:{proxy}", user="ann", password=SECRET)
        subscription = await connection.subscribe("orders.*", queue="workers")
        await connection.publish("orders.new", b"one\r\ntwo", reply="inbox")
        await subscription.next_msg()
        await connection.publish("orders.paid", b"", headers={"Trace": "7"})
        await subscription.next_msg()
        await subscription.unsubscribe()
        await connection.close()

    with server(port, "nats-server", "-a", HOST, "-p", port, "--user", "ann", "--pass", SECRET):
        with recording("nats_python", port) as proxy:
            asyncio.run(talk(proxy))
        with recording("nats_verbose", port) as proxy, socket.create_connection((HOST, proxy)) as typed:
            for line in (f'connect {{"user":"ann","pass":"{SECRET}"}}', "pub a 2\r\nhi", "sub a..b 1"):
                typed.recv(4096)
                typed.sendall(line.encode() + b"\r\n")
            typed.recv(4096)


def amqp(directory, port):
    import pika

    (directory / "rabbit.conf").write_text(f"listeners.tcp.1 = {HOST}:{port}\ndefault_pass = {SECRET}\n")
    mapper = free_port()
    settings = {
        "NODENAME": "rabbit@localhost",
        "CONFIG_FILE": directory / "rabbit.conf",
        "MNESIA_BASE": directory,
        "LOG_BASE": directory,
        "ENABLED_PLUGINS_FILE": directory / "plugins",
        "DIST_PORT": free_port(),
        "SERVER_ADDITIONAL_ERL_ARGS": "-kernel inet_dist_use_interface {127,0,0,1}",
    }
    environment = {**os.environ, "HOME": str(directory), "ERL_EPMD_PORT": str(mapper)}
    environment.update({f"RABBITMQ_{name}": str(value) for name, value in settings.items()})
    with server(mapper, "epmd", "-address", HOST, "-port", mapper):
        with server(port, "/usr/lib/rabbitmq/bin/rabbitmq-server", env=environment), recording(
            "amqp_pika", port
        ) as proxy:
            credentials = pika.PlainCredentials("guest", SECRET)
            connection = pika.BlockingConnection(pika.ConnectionParameters(HOST, proxy, credentials=credentials))
            channel = connection.channel()
            channel.queue_declare("jobs", arguments={"x-max-length": 10})
            channel.basic_get("jobs")
            channel.basic_publish("", "jobs", b"hello", pika.BasicProperties("text/plain", headers={"try": 1}))
            channel.basic_consume("jobs", lambda *_: channel.basic_ack(1), consumer_tag="worker")
            connection.process_data_events(1)
            with contextlib.suppress(pika.exceptions.ChannelClosed):
                connection.channel().queue_declare("missing", passive=True)
            connection.close()


def cql_answer(opcode, body, version):
    """The opcode and body with which the mock server responds."""
    text = lambda value: struct.pack(">H", len(value)) + value
    number = lambda *values: struct.pack(f">{len(values)}i", *values)
    columns = text(b"shop") + text(b"users") + text(b"name") + b"\0\x0d" + text(b"password") + b"\0\x0d"
    if opcode == 5:
        return 6, b"\0\2" + text(b"CQL_VERSION") + b"\0\1" + text(b"3.4.5") + text(b"COMPRESSION") + b"\0\0"
    if opcode == 1:
        return 3, text(b"org.apache.cassandra.auth.PasswordAuthenticator")
    if opcode == 15:
        return 16, number(-1)
    if opcode == 9:
        return 8, number(4) + text(b"\xab\xcd") + (text(b"m") if version == 5 else b"") + number(
            1, 2, 0
        ) + columns + number(4, 0)
    if b"missing" in body:
        return 0, number(0x2200) + text(b"table missing does not exist")
    if b"SELECT" in body:
        return 8, number(2, 1, 2) + columns + number(1, 3) + b"ann" + number(len(SECRET)) + SECRET.encode()
    return 8, number(1)


def cql(_directory, port):
    from cassandra import auth, connection, protocol, query
    from cassandra.io.asyncorereactor import AsyncoreConnection

    def mock(listener):
        with listener.accept()[0] as peer:
            codec = None
            while request := peer.recv(1 << 16):
                request = request[6:-4] if codec else request
                opcode, body = cql_answer(request[4], request[9:], request[0])
                response = bytes([request[0] | 0x80, 0]) + request[2:4] + struct.pack(">BI", opcode, len(body)) + body
                out = io.BytesIO()
                codec.encode(out, response) if codec else out.write(response)
                peer.sendall(out.getvalue())
                if request[0] == 5 and request[4] == 1:
                    codec = connection.segment_codec_no_compression

    AsyncoreConnection.initialize_reactor()
    listener = socket.create_server((HOST, port))
    for version in (4, 5):
        threading.Thread(target=mock, args=(listener,), daemon=True).start()
        with recording(f"cql_v{version}", port) as proxy:
            db = AsyncoreConnection.factory(
                connection.DefaultEndPoint(HOST, proxy),
                5,
                protocol_version=version,
                compression=False,
                authenticator=auth.PlainTextAuthenticator("ann", SECRET),
            )
            values = [b"ann", SECRET.encode()]
            for message in (
                protocol.QueryMessage("SELECT name, password FROM users", 1, fetch_size=100),
                protocol.QueryMessage("SELECT * FROM missing", 1),
                protocol.QueryMessage(f"CREATE ROLE bob WITH PASSWORD = '{SECRET}' AND LOGIN = true", 1),
                protocol.PrepareMessage("INSERT INTO users (name, password) VALUES (?, ?)"),
                protocol.ExecuteMessage(b"\xab\xcd", values, 1, result_metadata_id=b"m"),
                protocol.ExecuteMessage(b"\x12\x34", values, 1, result_metadata_id=b"m"),
                protocol.BatchMessage(
                    query.BatchType.LOGGED, [(True, b"\xab\xcd", values), (False, "DELETE FROM t", [])], 1
                ),
            ):
                db.wait_for_response(message, fail_on_error=False)
            db.close()


def mux(directory, port):
    (directory / "Talk.java").write_text(
        """
        import com.twitter.finagle.*;
        import com.twitter.finagle.mux.Request;
        import com.twitter.finagle.mux.Response;
        import com.twitter.io.Buf;
        import com.twitter.util.*;
        class Talk {
            public static void main(String[] addresses) throws Exception {
                Mux.server().serve(addresses[0], new Service<Request, Response>() {
                    public Future<Response> apply(Request request) {
                        if (request.body().isEmpty()) return Future.exception(new Exception("empty"));
                        return Future.value(Response.apply(request.body()));
                    }
                });
                Service<Request, Response> client = Mux.client().newService(addresses[1]);
                for (Buf body : new Buf[] {com.twitter.io.Bufs.utf8Buf("hello"), com.twitter.io.Bufs.EMPTY})
                    Await.ready(client.apply(Request.apply(Path.empty(), body)));
                System.exit(0);
            }
        }"""
    )
    with recording("mux_finagle", port) as proxy:
        run("java", directory / "Talk.java", f"{HOST}:{port}", f"{HOST}:{proxy}")


if __name__ == "__main__":
    for protocol_name in sys.argv[1:]:
        with tempfile.TemporaryDirectory() as temporary:
            os.chmod(temporary, 0o777)
            globals()[protocol_name](Path(temporary), free_port())
