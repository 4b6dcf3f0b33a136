import Base
import Columnar
import Testing

@testable import DatasetEngine

/// Each type that a lake's writer has, in a column of its own: what it is here, and a value of it.
@Suite(.enabled(if: Lake.hasPython, "needs .deps/venv-lake: scripts/setup --tests")) struct LakeTypesTests {
    private static let prelude = """
        import uuid
        from decimal import Decimal as D
        at = dt.datetime(2024, 5, 6, 7, 8, 9, 123456)
        utc = at.replace(tzinfo=dt.timezone.utc)

        """

    private func expect(_ rows: [(column: String, type: String, text: String)], _ relation: String, _ bench: Bench) throws {
        for row in rows {
            let found = try bench.rows("SELECT typeof(\"\(row.column)\"), \"\(row.column)\"::VARCHAR FROM \(relation)")
            #expect(found == [[.string(row.type), .string(row.text)]], "\(row.column)")
        }
    }

    @Test func parquet() async throws {
        let folder = try Folder()
        try Lake.python(
            folder,
            Self.prelude + """
                import pyarrow.parquet as pq
                columns = {
                    'i8': (pa.int8(), -8), 'i16': (pa.int16(), -16), 'i32': (pa.int32(), -32), 'i64': (pa.int64(), -64),
                    'u8': (pa.uint8(), 8), 'u16': (pa.uint16(), 16), 'u32': (pa.uint32(), 32), 'u64': (pa.uint64(), 2**64 - 1),
                    'f16': (pa.float16(), 1.5), 'f32': (pa.float32(), 1.5), 'f64': (pa.float64(), 0.1), 'dec': (pa.decimal128(38, 10), D('1.5')),
                    'flag': (pa.bool_(), True), 'txt': (pa.string(), 'a'), 'bin': (pa.binary(), b'a'), 'fixed': (pa.binary(3), b'abc'),
                    'day': (pa.date32(), at.date()), 'clock': (pa.time64('us'), at.time()), 'ms': (pa.timestamp('ms'), at.replace(microsecond=0)),
                    'us': (pa.timestamp('us'), at), 'ns': (pa.timestamp('ns'), at), 'zoned': (pa.timestamp('us', 'UTC'), utc),
                    'zoned_ns': (pa.timestamp('ns', 'UTC'), utc), 'many': (pa.list_(pa.int32()), [1]), 'two': (pa.list_(pa.int32(), 2), [1, 2]),
                    'pair': (pa.struct([('x', pa.int32())]), {'x': 1}), 'named': (pa.map_(pa.string(), pa.int32()), [('k', 1)]),
                    'span': (pa.duration('us'), dt.timedelta(seconds=1))}
                pq.write_table(pa.table({name: pa.array([value], kind) for name, (kind, value) in columns.items()}), root + '/t.parquet')
                pq.write_table(pa.table({'at': pa.array([at], pa.timestamp('us'))}), root + '/old.parquet', use_deprecated_int96_timestamps=True)
                pq.write_table(pa.table({'wide': pa.array([D('1.5')], pa.decimal256(50, 2))}), root + '/wide.parquet')
                """)
        let bench = try await Bench(folder)
        try await bench.createCatalog("parquet")
        try await bench.create("t", from: ["t"])
        try expect(
            [
                ("i8", "TINYINT", "-8"), ("i16", "SMALLINT", "-16"), ("i32", "INTEGER", "-32"), ("i64", "BIGINT", "-64"), ("u8", "UTINYINT", "8"),
                ("u16", "USMALLINT", "16"), ("u32", "UINTEGER", "32"), ("u64", "UBIGINT", "18446744073709551615"), ("f16", "FLOAT", "1.5"),
                ("f32", "FLOAT", "1.5"), ("f64", "DOUBLE", "0.1"), ("dec", "DECIMAL(38,10)", "1.5000000000"), ("flag", "BOOLEAN", "true"),
                ("txt", "VARCHAR", "a"), ("bin", "BLOB", "a"), ("fixed", "BLOB", "abc"), ("day", "DATE", "2024-05-06"), ("clock", "TIME", "07:08:09.123456"),
                ("ms", "TIMESTAMP", "2024-05-06 07:08:09"), ("us", "TIMESTAMP", "2024-05-06 07:08:09.123456"), ("ns", "TIMESTAMP_NS", "2024-05-06 07:08:09.123456"),
                ("zoned", "TIMESTAMP WITH TIME ZONE", "2024-05-06 07:08:09.123456+00"), ("zoned_ns", "TIMESTAMP WITH TIME ZONE", "2024-05-06 07:08:09.123456+00"),
                ("many", "INTEGER[]", "[1]"), ("two", "INTEGER[]", "[1, 2]"), ("pair", "STRUCT(x INTEGER)", "{'x': 1}"), ("named", "MAP(VARCHAR, INTEGER)", "{k=1}"),
                ("span", "BIGINT", "1000000"),
            ], "t", bench)
        try await bench.create("old", from: ["old"])
        try expect([("at", "TIMESTAMP", "2024-05-06 07:08:09.123456")], "old", bench)
        let error = await failure { try await bench.create("wide", from: ["wide"]) }
        #expect(error?.code == .notSupported && error?.message.contains("\"wide\"") == true && error?.message.contains("50 digits") == true)
    }

    @Test func iceberg() async throws {
        let folder = try Folder()
        try Lake.python(
            folder,
            Self.prelude + """
                from pyiceberg.schema import Schema
                from pyiceberg.types import *
                columns = {
                    'flag': (BooleanType(), pa.bool_(), True), 'i32': (IntegerType(), pa.int32(), 1), 'i64': (LongType(), pa.int64(), 1),
                    'f32': (FloatType(), pa.float32(), 1.5), 'f64': (DoubleType(), pa.float64(), 0.1), 'dec': (DecimalType(10, 2), pa.decimal128(10, 2), D('1.5')),
                    'day': (DateType(), pa.date32(), at.date()), 'clock': (TimeType(), pa.time64('us'), at.time()), 'at': (TimestampType(), pa.timestamp('us'), at),
                    'zoned': (TimestamptzType(), pa.timestamp('us', 'UTC'), utc), 'txt': (StringType(), pa.string(), 'a'),
                    'id': (UUIDType(), pa.binary(16), uuid.UUID(int=5).bytes), 'fixed': (FixedType(3), pa.binary(3), b'abc'), 'bin': (BinaryType(), pa.binary(), b'a')}
                fields = [NestedField(number + 1, name, kind[0], required=False) for number, (name, kind) in enumerate(columns.items())]
                data = pa.table({name: pa.array([value], kind) for name, (_, kind, value) in columns.items()})
                iceberg().create_table('ns.t', schema=Schema(*fields)).append(data)
                """)
        let bench = try await Bench(folder)
        try await bench.createCatalog("iceberg")
        try await bench.create("t", from: ["ns", "t"])
        try expect(
            [
                ("flag", "BOOLEAN", "true"), ("i32", "INTEGER", "1"), ("i64", "BIGINT", "1"), ("f32", "FLOAT", "1.5"), ("f64", "DOUBLE", "0.1"),
                ("dec", "DECIMAL(10,2)", "1.50"), ("day", "DATE", "2024-05-06"), ("clock", "TIME", "07:08:09.123456"), ("at", "TIMESTAMP", "2024-05-06 07:08:09.123456"),
                ("zoned", "TIMESTAMP WITH TIME ZONE", "2024-05-06 07:08:09.123456+00"), ("txt", "VARCHAR", "a"),
                ("id", "UUID", "00000000-0000-0000-0000-000000000005"), ("fixed", "BLOB", "abc"), ("bin", "BLOB", "a"),
            ], "t", bench)
    }

    @Test func delta() async throws {
        let folder = try Folder()
        try Lake.python(
            folder,
            Self.prelude + """
                from deltalake import write_deltalake
                columns = {
                    'i8': (pa.int8(), 1), 'i16': (pa.int16(), 1), 'i32': (pa.int32(), 1), 'i64': (pa.int64(), 1), 'f32': (pa.float32(), 1.5), 'f64': (pa.float64(), 0.1),
                    'dec': (pa.decimal128(10, 2), D('1.5')), 'txt': (pa.string(), 'a'), 'bin': (pa.binary(), b'a'), 'flag': (pa.bool_(), True),
                    'day': (pa.date32(), at.date()), 'zoned': (pa.timestamp('us', 'UTC'), utc), 'at': (pa.timestamp('us'), at), 'many': (pa.list_(pa.int64()), [1]),
                    'named': (pa.map_(pa.string(), pa.int64()), [('k', 1)]), 'pair': (pa.struct([('x', pa.int64())]), {'x': 1})}
                write_deltalake(root + '/t', pa.table({name: pa.array([value], kind) for name, (kind, value) in columns.items()}))
                """)
        let bench = try await Bench(folder)
        try await bench.createCatalog("delta")
        try await bench.create("t", from: ["t"])
        try expect(
            [
                ("i8", "TINYINT", "1"), ("i16", "SMALLINT", "1"), ("i32", "INTEGER", "1"), ("i64", "BIGINT", "1"), ("f32", "FLOAT", "1.5"), ("f64", "DOUBLE", "0.1"),
                ("dec", "DECIMAL(10,2)", "1.50"), ("txt", "VARCHAR", "a"), ("bin", "BLOB", "a"), ("flag", "BOOLEAN", "true"), ("day", "DATE", "2024-05-06"),
                ("zoned", "TIMESTAMP WITH TIME ZONE", "2024-05-06 07:08:09.123456+00"), ("at", "TIMESTAMP", "2024-05-06 07:08:09.123456"), ("many", "BIGINT[]", "[1]"),
                ("named", "MAP(VARCHAR, BIGINT)", "{k=1}"), ("pair", "STRUCT(x BIGINT)", "{'x': 1}"),
            ], "t", bench)
    }
}
