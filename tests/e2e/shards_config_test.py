"""Credentials in the wrong setting."""
import subprocess

from harness import BINARY, check


def test_misplaced_credentials_are_rejected_without_being_printed():
    for setting in (
        "shards.brokers=op:hush@127.0.0.1:1",
        "shards.endpoint=http://a:hush/x@127.0.0.1:1",
        "shards.bucket=s3://a:hush/x@bucket/prefix",
        "shards.bucket=s3://bucket/prefix?secret=hush",
        "shards.properties=sasl.username: a\nsasl.password: hush",
        'shards.credentials_file={"SecretAccessKey":"hush"}',
        "shards.ca_file=KEY-----\nhush",
        "shards.properties=sasl.password=hush",
        "shards.credentials_file=[default]\naws_secret_access_key=hush",
    ):
        done = subprocess.run([BINARY, "check-config", "--set", setting], capture_output=True, text=True)
        output = done.stdout + done.stderr
        expected = setting.split("=")[0] + ": must not contain credentials"
        check(done.returncode != 0 and expected in output and "hush" not in output, output)


def test_a_missing_path_with_a_space_is_not_taken_for_credentials():
    command = [BINARY, "check-config", "--set", "shards.properties=/no such/kafka.properties"]
    done = subprocess.run(command, capture_output=True, text=True)
    check("credentials" not in done.stderr and done.returncode == 0, done)
