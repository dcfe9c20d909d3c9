"""Prints signatures.json: requests with awkward keys, queries and headers, signed by botocore. Sends nothing.

    pip install botocore && python3 make_signatures.py > signatures.json
"""
import hashlib
import json
import random

from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from botocore.utils import percent_encode, percent_encode_sequence

PIECES = ["a", "Z", "0", "/", "//", "/../", "/./", "é", "日本", "🔔", "%41", *" +=&?#%~*'()!$,;:@[]\\\"<>-_."]
TIMESTAMP = "20261231T235959Z"
rng = random.Random(1)


def text():
    return "".join(rng.choices(PIECES, k=rng.randint(1, 8)))


def case():
    host = rng.choice(["bucket.s3.example", "127.0.0.1:8333", "[::1]:9000"])
    path = "/" + text()
    names = ["prefix", "continuation-token", "list-type", "uploads", "uploadId", "a", "a-b", "B"]
    query = {name: rng.choice(["", text(), text()]) for name in rng.sample(names, rng.randint(0, 3))}
    choices = [("If-Match", '"9b2c-3"'), ("If-None-Match", "*"), ("Range", "bytes=5-"), ("X-Amz-Meta-A", " b   c ")]
    headers = dict(rng.sample(choices, rng.randint(0, 2)))
    method, body = rng.choice([("GET", ""), ("PUT", text()), ("POST", text()), ("DELETE", "")])
    token, region = rng.choice(["", "to/ken+=="]), rng.choice(["us-east-1", "auto"])

    url = f"http://{host}{percent_encode(path, safe='/~')}" + ("?" + percent_encode_sequence(query) if query else "")
    request = AWSRequest(method, url, headers, body.encode())
    request.context["timestamp"] = TIMESTAMP
    signer = S3SigV4Auth(Credentials("id", "se/cret+", token or None), "s3", region)
    signer._modify_request_before_signing(request)
    assert request.headers["X-Amz-Content-SHA256"] == hashlib.sha256(body.encode()).hexdigest()
    signature = signer.signature(signer.string_to_sign(request, signer.canonical_request(request)), request)
    fields = dict(method=method, host=host, path=path, query=query, headers=headers, body=body)
    return json.dumps(dict(fields, token=token, region=region, signature=signature), ensure_ascii=False)


print("[\n" + ",\n".join(case() for _ in range(60)) + "\n]")
