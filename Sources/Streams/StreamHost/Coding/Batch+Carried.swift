// Columns as streams have them: texts of JSON in the place of lists and, for all but exact ones, decimals in that of numerics of any size.
internal import Base
internal import Columnar
internal import Connectors
internal import DuckDBKit
internal import StreamEngine

extension Batch {
    var withListsAsTexts: Batch {
        converted {
            $1.type.isList || $1.type.enumAsText != nil ? .varchar : nil
        } by: {
            if case .string = $0 { $0 } else { $0.listText }
        } ?? self
    }

    /// Texts of numerics as decimals, where `types` has one. nil where such a decimal cannot hold a value.
    func withDecimals(_ types: [DataType], rounding: Bool = true) -> Batch? {
        converted { place, column in
            column.type.base == .varchar && types[place] == DataType.numeric.followed ? types[place] : nil
        } by: {
            $0.streamedNumber(rounding: rounding)
        }
    }

    /// With other values in the columns that `type` gives a type for; nil where there is none for one of them.
    func converted(_ type: (Int, Column) -> DataType?, by value: (Value) -> Value?) -> Batch? {
        var (kept, made) = (columns, [Batch]())
        for (place, column) in columns.enumerated() {
            guard let type = type(place, column) else { continue }
            let rows = (0..<rowCount).compactMap { value(column.value(at: $0)).map { [$0] } }
            guard rows.count == rowCount else { return nil }
            made.append(Batch.rows(rows, [DataType.Field("", type)]))
            kept[place] = made[made.count - 1].columns[0]
        }
        return made.isEmpty ? self : Batch(rowCount: rowCount, columns: kept, owner: Owners(made + [self]))
    }

    private final class Owners {
        private let batches: [Batch]

        init(_ batches: [Batch]) { self.batches = batches }
    }
}

extension Value {
    /// A numeric with ten digits behind the point, rounded half away from zero; nil for one that is no such decimal.
    fileprivate func streamedNumber(rounding: Bool) -> Value? {
        guard case .string(let text) = self else { return self }
        let dropped = text.utf8.drop { $0 != UInt8(ascii: ".") }.dropFirst(11)
        guard rounding || dropped.allSatisfy({ $0 == UInt8(ascii: "0") }) else { return nil }
        return OpenNumeric(text).decimal(width: 38, scale: 10).map { .decimal($0, width: 38, scale: 10) }
    }

    /// A list as a text of JSON; NULL for NULL.
    fileprivate var listText: Value { isNull ? .null : .string(json) }

    /// Numbers keep their digits; what JSON has no value for is a text.
    private var json: String {
        switch self {
        case .null: "null"
        case .list(let items): "[" + items.map(\.json).joined(separator: ",") + "]"
        case .boolean, .integer, .unsigned, .hugeInt, .decimal: plainText ?? "null"
        case .double(let number) where number.isFinite: "\(number)"
        case .real(let number) where number.isFinite: "\(number)"
        case .blob(let bytes): JSON.string(bytes.map(Self.escaped).joined()).text()
        default: JSON.string(plainText ?? shownText).text()
        }
    }

    /// As DuckDB's to_json writes a byte: lists are compared by their texts, whoever wrote them.
    private static func escaped(_ byte: UInt8) -> String {
        let isPlain = (32...126).contains(byte) && !#"\'""#.utf8.contains(byte)
        return isPlain ? String(UnicodeScalar(byte)) : "\\x" + Value.hexadecimal([byte]).uppercased()
    }
}

extension LeibrixError {
    static var notStreamed: LeibrixError {
        LeibrixError(
            .outOfRange, "a numeric is NaN, infinite or has more than 28 digits before the point",
            hint: "Streams and sinks cannot hold it: change the row, or cast the column to text. Materialized views over tables can.")
    }
}

extension DataType {
    /// SQL that reads a list of this type from its JSON text.
    func list(fromJSON text: String) -> String {
        var (element, depth) = (self, 0)
        while case .list(let inner) = element.base { (element, depth) = (inner, depth + 1) }
        guard element.base == .blob else { return "CAST(CAST(\(text) AS JSON) AS \(self))" }
        // A cast from JSON would keep the escapes. The leading byte keeps "\x00ab" from being read as hexadecimal.
        var value = "(CAST('-' || item0 AS BLOB))[2:]"
        for level in 0..<depth {
            let texts = "CAST(CAST(\(text) AS JSON) AS VARCHAR\(String(repeating: "[]", count: depth)))"
            value = "list_transform(\(level == depth - 1 ? texts : "item\(level + 1)"), lambda item\(level): \(value))"
        }
        return value
    }

    /// An enumeration as streams carry it: labels, under a name that the library casts them to. nil for other types.
    var enumAsText: DataType? { if case .enumeration = base { .alias(base.description, .varchar) } else { nil } }

    /// Plain text in the place of that.
    var withoutEnum: DataType {
        if case .alias(let name, .varchar) = self, name.hasPrefix("ENUM(") { .varchar } else { self }
    }
}
