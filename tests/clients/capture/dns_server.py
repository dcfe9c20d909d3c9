"""A DNS server on UDP and TCP. missing.test does not exist, slow.test takes 200 ms, and any other name is 192.0.2.7."""
import socketserver
import struct
import threading
import time

HEADER_BYTES = 12
NOERROR, NXDOMAIN = 0x8180, 0x8183
ADDRESS_RECORD = struct.pack(">HHHIH4B", 0xC000 | HEADER_BYTES, 1, 1, 60, 4, 192, 0, 2, 7)


def respond(query):
    question = query[HEADER_BYTES : query.index(0, HEADER_BYTES) + 5]
    time.sleep(0.2 if b"slow" in question else 0)
    flags, answers = (NXDOMAIN, 0) if b"missing" in question else (NOERROR, 1)
    return query[:2] + struct.pack(">5H", flags, 1, answers, 0, 0) + question + ADDRESS_RECORD * answers


class Udp(socketserver.DatagramRequestHandler):
    def handle(self):
        self.wfile.write(respond(self.rfile.read()))


class Tcp(socketserver.StreamRequestHandler):
    def handle(self):
        while size := self.rfile.read(2):
            response = respond(self.rfile.read(int.from_bytes(size, "big")))
            self.wfile.write(struct.pack(">H", len(response)) + response)


threading.Thread(target=socketserver.UDPServer(("127.0.0.1", 53), Udp).serve_forever, daemon=True).start()
socketserver.TCPServer(("127.0.0.1", 53), Tcp).serve_forever()
