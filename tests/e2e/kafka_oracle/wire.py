"""Kafka's wire protocol, driven by the message definitions in Kafka's own client jar. Messages are dictionaries."""
import glob
import gzip
import json
import re
import select
import socket
import struct
import zipfile

from harness import check

INTEGERS = {"bool": "?", "int8": "b", "int16": "h", "int32": "i", "int64": "q"}
TRANSACTIONAL, CONTROL = 16, 32  # batch attributes; the lowest three bits are the compression codec
BATCH_FIELDS = "Attributes LastOffsetDelta BaseTimestamp MaxTimestamp ProducerId ProducerEpoch BaseSequence".split()


def load_definitions(jars):
    with zipfile.ZipFile(glob.glob(jars + "/kafka-clients-*.jar")[0]) as jar:
        names = [name for name in jar.namelist() if re.fullmatch(r"common/message/\w+\.json", name)]
        parsed = [json.loads(re.sub(r"(?m)^\s*//.*$", "", jar.read(name).decode())) for name in names]
    return {definition["name"]: definition for definition in parsed}


def in_range(versions, version):
    low, _, high = versions.rstrip("+").partition("-")
    return versions != "none" and int(low) <= version and (versions[-1] == "+" or version <= int(high or low))


def unsigned_varint(number):
    return bytes([number & 127 | 128]) + unsigned_varint(number >> 7) if number > 127 else bytes([number])


def varint(number):
    return unsigned_varint(number << 1 ^ number >> 63)


class Reader:
    def __init__(self, data):
        self.data, self.at = data, 0

    def left(self):
        return len(self.data) - self.at

    def take(self, size):
        check(size <= self.left(), "the response is truncated")
        self.at += size
        return self.data[self.at - size : self.at]

    def unpack(self, layout):
        return struct.unpack(">" + layout, self.take(struct.calcsize(">" + layout)))

    def unsigned_varint(self):
        byte = self.take(1)[0]
        return byte if byte < 128 else byte & 127 | self.unsigned_varint() << 7

    def varint(self):
        number = self.unsigned_varint()
        return number >> 1 ^ -(number & 1)

    def sized(self):
        size = self.varint()
        return None if size < 0 else self.take(size)


class Codec:
    """One version of one message. Fields that the version lacks are left out, and so are tagged fields."""

    def __init__(self, definition, version):
        self.definition, self.version = definition, version
        self.flexible = in_range(definition["flexibleVersions"], version)
        self.structs = {one["name"]: one for one in definition.get("commonStructs", [])}

    def fields(self, of, kind):
        fields = self.structs.get(kind, of)["fields"]
        return [one for one in fields if in_range(one["versions"], self.version) and "tag" not in one]

    def length(self, kind, size):
        return unsigned_varint(size + 1) if self.flexible else struct.pack(">h" if kind == "string" else ">i", size)

    def encode(self, value, field=None, kind="struct"):
        if kind in INTEGERS:
            return struct.pack(">" + INTEGERS[kind], value)
        if kind == "uuid":
            return value or bytes(16)
        if value is None:
            return self.length(kind, -1)
        if kind.startswith("[]"):
            return self.length(kind, len(value)) + b"".join(self.encode(one, field, kind[2:]) for one in value)
        if kind in ("string", "bytes", "records"):
            data = value.encode() if kind == "string" else value
            return self.length(kind, len(data)) + data
        fields = self.fields(field or self.definition, kind)
        parts = [self.encode(value.get(one["name"], default_of(one)), one, one["type"]) for one in fields]
        return b"".join(parts) + bytes(self.flexible)

    def decode(self, reader, field=None, kind="struct"):
        if kind in INTEGERS:
            return reader.unpack(INTEGERS[kind])[0]
        if kind == "uuid":
            return reader.take(16)
        if kind.startswith("[]") or kind in ("string", "bytes", "records"):
            size = reader.unsigned_varint() - 1 if self.flexible else reader.unpack("h" if kind == "string" else "i")[0]
            if size < 0:
                check(in_range(field.get("nullableVersions", "none"), self.version), f"{field['name']} is null")
                return [] if kind == "records" else None
            if kind.startswith("[]"):
                return [self.decode(reader, field, kind[2:]) for _ in range(size)]
            return {"string": bytes.decode, "bytes": bytes, "records": decode_batches}[kind](reader.take(size))
        out = {
            one["name"]: self.decode(reader, one, one["type"]) for one in self.fields(field or self.definition, kind)
        }
        self.skip_tags(reader)
        return out

    def skip_tags(self, reader):
        for _ in range(reader.unsigned_varint() if self.flexible else 0):
            reader.unsigned_varint()
            reader.take(reader.unsigned_varint())


def default_of(field):
    default = str(field.get("default", "")).lower()
    if default == "null":
        return None
    if field["type"] in INTEGERS:
        return default == "true" if field["type"] == "bool" else int(default or "0", 0)
    return "" if field["type"] == "string" else b""


class Connection:
    def __init__(self, definitions, port):
        self.definitions = definitions
        self.socket = socket.create_connection(("127.0.0.1", port), 120)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def send(self, api, version, request):
        codec = Codec(self.definitions[api + "Request"], version)
        header = struct.pack(">hhih6s", codec.definition["apiKey"], version, 1, 6, b"oracle") + bytes(codec.flexible)
        message = header + codec.encode(request)
        self.socket.sendall(struct.pack(">i", len(message)) + message)

    def has_response(self):
        return bool(select.select([self.socket], [], [], 0)[0])

    def read(self, size):
        out = b""
        while len(out) < size:
            part = self.socket.recv(size - len(out))
            check(part, "the broker closed the connection")
            out += part
        return out

    def receive(self, api, version):
        reader = Reader(self.read(struct.unpack(">i", self.read(4))[0])[4:])
        codec = Codec(self.definitions[api + "Response"], version)
        codec.skip_tags(reader)
        response = codec.decode(reader)
        check(reader.left() == 0, f"{reader.left()} bytes follow the {api} response")
        return response

    def call(self, api, version, request):
        self.send(api, version, request)
        return self.receive(api, version)


CRC_TABLE = list(range(256))
for _ in range(8):
    CRC_TABLE = [crc >> 1 ^ (0x82F63B78 if crc & 1 else 0) for crc in CRC_TABLE]


def crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc = CRC_TABLE[(crc ^ byte) & 255] ^ crc >> 8
    return crc ^ 0xFFFFFFFF


def frame(codec, size):
    """The bytes around `size` literal bytes in snappy (2), LZ4 (3) or zstd (4), which Python does not include."""
    if codec == 2:
        return unsigned_varint(size) + b"\xf4" + struct.pack("<H", size - 1), b""
    if codec == 3:
        return b"\x04\x22\x4d\x18\x60\x40\x82" + struct.pack("<I", size | 1 << 31), bytes(4)
    return b"\x28\xb5\x2f\xfd\x00\x38" + struct.pack("<I", size << 3 | 1)[:3], b""


def compress(codec, data):
    if codec < 2:
        return gzip.compress(data, mtime=0) if codec else data
    return data.join(frame(codec, len(data)))


def decompress(codec, data):
    if codec < 2:
        return gzip.decompress(data) if codec else data
    for size in range(len(data) - 4, max(0, len(data) - 16), -1):
        head, tail = frame(codec, size)
        if data.startswith(head) and len(head) + size + len(tail) == len(data):
            return data[len(head) : len(head) + size]
    check(False, f"the broker recompressed a batch with codec {codec}")


def sized(data):
    return varint(-1) if data is None else varint(len(data)) + data


def encode_batch(batch):
    """`Records` are (timestamp, key, value, headers). Other keys override header fields, so a batch can be invalid."""
    records, body = batch["Records"], b""
    times = [record[0] for record in records]
    for index, (time_ms, key, value, headers) in enumerate(records):
        fields = [b"\0", varint(time_ms - times[0]), varint(index), sized(key), sized(value), varint(len(headers))]
        body += sized(b"".join(fields + [sized(part) for header in headers for part in header]))
    header = {**dict(zip(BATCH_FIELDS, (0, len(records) - 1, times[0], max(times), -1, -1, -1))), **batch}
    checked = struct.pack(">hiqqqhii", *(header[name] for name in BATCH_FIELDS), len(records))
    checked += compress(header["Attributes"] & 7, body)
    crc = crc32c(checked) ^ batch.get("CrcError", 0)
    return struct.pack(">qiibI", batch.get("BaseOffset", 0), len(checked) + 9, -1, 2, crc) + checked


def decode_batches(data):
    """Like a consumer, this ignores a partial batch at the end."""
    reader, out = Reader(data), []
    while reader.left() >= 12:
        base_offset, size = reader.unpack("qi")
        if size > reader.left():
            break
        one = Reader(reader.take(size))
        leader_epoch, _, crc = one.unpack("ibI")
        check(crc == crc32c(one.data[one.at :]), f"the batch at offset {base_offset} has a wrong checksum")
        batch = dict(zip(BATCH_FIELDS, one.unpack("hiqqqhi")), BaseOffset=base_offset, LeaderEpoch=leader_epoch)
        count = one.unpack("i")[0]
        body = Reader(decompress(batch["Attributes"] & 7, one.take(one.left())) if count else b"")
        out.append({**batch, "Entries": [decode_record(Reader(body.sized()[1:]), batch) for _ in range(count)]})
    return out


def decode_record(reader, batch):
    time_ms, has_append_time = batch["BaseTimestamp"] + reader.varint(), bool(batch["Attributes"] & 8)
    return {
        "Offset": batch["BaseOffset"] + reader.varint(),
        "Timestamp": batch["MaxTimestamp"] if has_append_time else time_ms,
        "HasAppendTime": has_append_time,
        "Key": reader.sized(),
        "Value": reader.sized(),
        "Headers": [(reader.sized(), reader.sized()) for _ in range(reader.varint())],
    }
