"""One run of Yelp's Zipkin client for Python: zipkin.py <V1_THRIFT|V1_JSON|V2_JSON|V2_PROTO3> <address>

Makes a trace of two spans and prints its id. Only versions before 1.0 know Thrift."""

import sys
import time
import urllib.request

from py_zipkin import Encoding
from py_zipkin.transport import BaseTransportHandler
from py_zipkin.zipkin import create_attrs_for_span, zipkin_client_span, zipkin_server_span

encoding, address = Encoding(sys.argv[1]), sys.argv[2]


class Transport(BaseTransportHandler):
    def get_max_payload_bytes(self):
        return None

    def send(self, payload):
        version = encoding.value[:2].lower()
        binary = {"V1_THRIFT": "application/x-thrift", "V2_PROTO3": "application/x-protobuf"}
        kind = binary.get(encoding.value, "application/json")
        body = payload if isinstance(payload, bytes) else payload.encode()
        request = urllib.request.Request(
            f"http://{address}/api/{version}/spans", data=body, headers={"Content-Type": kind}
        )
        urllib.request.urlopen(request, timeout=10)


service = "shop"
attributes = create_attrs_for_span(use_128bit_trace_id=True)
with zipkin_server_span(
    service_name=service,
    span_name="get /cart",
    transport_handler=Transport(),
    zipkin_attrs=attributes,
    encoding=encoding,
    port=8080,
    host="127.0.0.1",
):
    with zipkin_client_span(
        service_name=service,
        span_name="select carts",
        annotations={"retry": time.time()},
        binary_annotations={"rows": "7", "error": "no such table"},
    ) as query:
        query.add_sa_binary_annotation(port=5432, service_name="carts-db", host="10.0.0.7")
print(attributes.trace_id)
