internal import Columnar

/// Records of manifests, as DuckDB's `read_avro` returns them.
extension Value {
    subscript(field name: String) -> Value {
        if case .structure(let fields) = self { fields.first { $0.name == name }?.value ?? .null } else { .null }
    }

    var avroInteger: Int64? {
        switch self {
        case .integer(let number): number
        case .date(let days): Int64(days)
        default: nil
        }
    }

    var avroCount: Int? { avroInteger.map { Int($0) } }
    var avroString: String? { if case .string(let text) = self { text } else { nil } }
    var avroBytes: [UInt8]? { if case .blob(let bytes) = self { bytes } else { nil } }
    var avroItems: [Value]? { if case .list(let items) = self { items } else { nil } }

    /// A map by field id, which Avro stores as an array of keys and values.
    var avroMetrics: [Int: Value] {
        var pairs = (avroItems ?? []).map { ($0[field: "key"], $0[field: "value"]) }
        if case .map(let entries) = self { pairs = entries.map { ($0.key, $0.value) } }
        return Dictionary(pairs.compactMap { key, value in key.avroCount.map { ($0, value) } }) { $1 }
    }
}
