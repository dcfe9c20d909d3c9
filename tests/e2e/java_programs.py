"""Runs programs from Apache Kafka's jars (make clients installs them)."""
import os
import signal
import subprocess
import sys
import time
import traceback

from harness import BINARY, check, until

JARS = os.environ.get("SDKS", "build/sdks") + "/kafka/*"
JAVA = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx512m"]  # short runs: least CPU time


def write_properties(path, settings):
    with open(path, "w") as file:
        file.writelines(f"{name}={value}\n" for name, value in settings.items())
    return path


def admin_login(server):
    """Client settings that authenticate with a new admin key."""
    create = [BINARY, "keys", "create", "kafka-admin", "--scope", "admin", "--data", server.data]
    key = subprocess.check_output(create, text=True, stderr=subprocess.DEVNULL).strip()
    module = "org.apache.kafka.common.security.plain.PlainLoginModule"
    return {
        "security.protocol": "SASL_PLAINTEXT",
        "sasl.mechanism": "PLAIN",
        "sasl.jaas.config": f'{module} required username="any" password="{key}";',
    }


class Application:
    """A long-running JVM. Its output goes to a file in `directory`, and is printed if the test fails."""

    def __init__(self, directory, *arguments):
        self.log = os.path.join(directory, "application.log")
        options = ["-Dlog4j2.level=" + os.environ.get("JAVA_LOG_LEVEL", "WARN"), f"-Djava.io.tmpdir={directory}"]
        self.command = [*JAVA, *options, "-cp", f"{JARS}:{directory}", *arguments]
        self.process = None

    def __enter__(self):
        return self.start()

    def __exit__(self, failure, *_):
        self.kill()
        if failure:
            lines = [line[:400] for line in self.output().splitlines() if not line.startswith("\t")]
            print(*lines[-int(os.environ.get("JAVA_LOG_LINES", "60")) :], sep="\n")

    def start(self):
        with open(self.log, "a") as log:
            self.process = subprocess.Popen(self.command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        return self

    def kill(self):
        self.process.kill()
        self.process.wait()

    def stop(self):
        self.process.send_signal(signal.SIGTERM)
        self.process.wait(120)

    def output(self):
        with open(self.log, errors="replace") as log:
            return log.read()

    def wait_until(self, what, condition, wait_s=300):
        def while_running():
            check(self.process.poll() is None, f"the application exited while waiting until {what}")
            return condition()

        return until(what, while_running, wait_s, pause_s=0.5)


def run_tests(names):
    """Runs the test_* functions of a module's `names`, or those whose name contains a command-line argument."""
    passed = failed = 0
    for name, test in list(names.items()):
        if not name.startswith("test_") or not any(word in name for word in sys.argv[1:] or [""]):
            continue
        began = time.monotonic()
        try:
            test()
            passed += 1
            print(f"ok     {name} ({time.monotonic() - began:.0f} s)", flush=True)
        except Exception:
            failed += 1
            print(f"FAILED {name}\n{traceback.format_exc()}", flush=True)
    print(f"{passed} passed, {failed} failed")
    return 1 if failed or not passed else 0
