"""Parquet as older writers leave it, made of what pyarrow writes by changing footers and pages. pyarrow reads all of it, and is the judge.

A Thrift structure is a dictionary of field number to [kind, value] here, a list a pair of kind and items.
"""
import io
import struct

import pyarrow as pa
import pyarrow.parquet as pq


def number(data):
    value = shift = 0
    while (byte := data.read(1)[0]) > 127:
        value, shift = value | (byte & 127) << shift, shift + 7
    return value | byte << shift


def varint(value):
    return bytes([value]) if value < 128 else bytes([value & 127 | 128]) + varint(value >> 7)


def read(data, kind=12):
    if kind <= 3:
        return data.read(kind == 3)
    if kind <= 6:
        value = number(data)
        return value >> 1 ^ -(value & 1)
    if kind == 8:
        return data.read(number(data))
    if kind == 9:
        count, kind = divmod(data.read(1)[0], 16)
        return kind, [read(data, kind) for _ in range(number(data) if count == 15 else count)]
    fields, field = {}, 0
    while head := data.read(1)[0]:
        field = field + (head >> 4) if head >> 4 else read(data, 4)
        fields[field] = [head & 15, read(data, head & 15)]
    return fields


def written(value, kind=12):
    if kind <= 3:
        return value
    if kind <= 6:
        return varint(value << 1 ^ value >> 63)
    if kind == 8:
        return varint(len(value)) + value
    if kind == 9:
        return bytes([0xF0 | value[0]]) + varint(len(value[1])) + b"".join(written(item, value[0]) for item in value[1])
    return b"".join(bytes([kind]) + written(field, 4) + written(item, kind) for field, (kind, item) in sorted(value.items())) + b"\0"


def changed(table, path, change, **options):
    """`change` gets the schema's nodes, the columns of all row groups, and the bytes before the footer."""
    pq.write_table(table, path, store_schema=False, **options)
    data = open(path, "rb").read()
    start = len(data) - 8 - struct.unpack("<I", data[-8:-4])[0]
    body, footer = bytearray(data[:start]), read(io.BytesIO(data[start:]))
    change(footer[2][1][1], [chunk[3][1] for group in footer[4][1][1] for chunk in group[1][1][1]], body)
    footer = written(footer)
    open(path, "wb").write(body + footer + struct.pack("<I", len(footer)) + b"PAR1")


def with_codec(table, path, codec, pack):
    def change(schema, columns, body):
        for column in columns:
            start, place = column.get(11, column[9])[1], len(body)
            pages = io.BytesIO(body[start:start + column[7][1]])
            column.get(11, column[9])[1] = place
            while pages.tell() < column[7][1]:
                header = read(pages)
                page = pack(pages.read(header[3][1]))
                header[3][1] = len(page)
                body += written(header) + page
                if 7 in header:
                    column[9][1] = len(body)
            column[4][1], column[7][1] = codec, len(body) - place

    changed(table, path, change, compression="none", row_group_size=2000)


def lz4_block(data):
    return pa.compress(data, "lz4_raw", asbytes=True)


def hadoop_frames(data, size=5000):
    pieces = [data[start:start + size] for start in range(0, len(data), size)]
    return b"".join(struct.pack(">II", len(piece), len(lz4_block(piece))) + lz4_block(piece) for piece in pieces)


def with_bare_maps(table, path):
    """Every list becomes a map that has keys alone."""
    def change(schema, columns, body):
        for outer, entry, key in zip(schema, schema[1:], schema[2:]):
            if entry[4][1] == b"list":
                outer[6][1], entry[4][1], key[4][1] = 1, b"key_value", b"key"
                del outer[10]

    changed(table, path, change)


def with_legacy_lists(table, path):
    """As Spark's legacy format has them: bag and array where elements may be NULL, otherwise one repeated level; maps with a level called map."""
    def change(schema, columns, body):
        for place in reversed(range(len(schema) - 1)):
            entry, element = schema[place], schema[place + 1]
            if entry[4][1] == b"key_value":
                entry[4][1], entry[6] = b"map", [5, 2]
            elif entry[4][1] == b"list":
                entry[4][1], element[4][1] = b"bag", b"array"
                if element[3][1] == 0:
                    element[3][1] = 2
                    del schema[place]

    changed(table, path, change)
