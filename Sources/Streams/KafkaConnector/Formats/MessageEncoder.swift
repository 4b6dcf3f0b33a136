internal import Avro
internal import Base
internal import Columnar
internal import Connectors
internal import DuckDBKit

/// Writes some columns of a row as a message's key or value.
struct MessageEncoder {
    private let positions: [Int]
    private let text: RecordEncoder?
    private var avroPrefix: [UInt8] = []

    /// Registers the Avro schema. `part` is "key" or "value".
    init(_ options: KafkaOptions, part: String, _ positions: [Int], of columns: [DataType.Field]) throws(LeibrixError) {
        self.positions = positions
        let fields = positions.map { columns[$0] }
        switch options.format {
        case .text(let format): text = RecordEncoder(format, fields, hasChanges: false)
        case .avro(let registry):
            text = nil
            avroPrefix = try registry.register(
                try AvroEncoder.schema(named: part, fields), subject: "\(options.topic)-\(part)")
        }
    }

    /// The bytes of each row.
    func encode(_ whole: Batch) -> [[UInt8]] {
        let batch = Batch(rowCount: whole.rowCount, columns: positions.map { whole.columns[$0] }, owner: whole)
        return (0..<batch.rowCount).map { row in
            if let text {
                var bytes: [UInt8] = []
                text.append(row: row, of: batch, to: &bytes)
                return bytes
            }
            var encoder = AvroEncoder()
            encoder.raw(avroPrefix)
            for column in batch.columns { encoder.column(column.value(at: row), of: column.type) }
            return encoder.bytes
        }
    }
}
