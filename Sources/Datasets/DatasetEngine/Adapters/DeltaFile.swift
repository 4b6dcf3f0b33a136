// One live data file of a Delta table, as its `add` action describes it. Partition values and statistics go by the names that
// columns have in the files, their physical names.
internal import Base
internal import Catalog
internal import Columnar

struct DeltaFile: Sendable {
    /// As the log spells it: relative to the table's folder, with escapes.
    let path: String
    let bytes: Int64?
    let modifiedMS: Int64?
    /// As the log has it; nil without one.
    let vector: JSON?
    let partitionValues: JSON?
    /// JSON text; parsed when the log is read to its end, for files that are still there.
    private let statistics: String?

    init?(_ add: JSON) {
        guard let path = add["path"]?.string else { return nil }
        self.path = path
        bytes = add["size"]?.integer
        modifiedMS = add["modificationTime"]?.integer
        vector = add["deletionVector"].flatMap { $0.isNull ? nil : $0 }
        partitionValues = add["partitionValues"] ?? add["partitionValues_parsed"]
        statistics = add["stats"]?.string ?? add["stats_parsed"].flatMap { $0.isNull ? nil : $0.text() }
    }

    /// A file is known by its path and its vector: one commit may add a path again with a vector before it removes it without.
    static func key(_ action: JSON) -> String { "\(action["path"]?.string ?? "")|\(vectorID(action["deletionVector"]))" }

    private static func vectorID(_ vector: JSON?) -> String {
        guard let vector, let kind = vector["storageType"]?.string, let place = vector["pathOrInlineDv"]?.string else { return "" }
        return kind + place + (vector["offset"]?.integer.map { "@\($0)" } ?? "")
    }

    /// The path as files are named: whole, and without escapes.
    func location(in folder: String) -> String {
        let name = Self.unescaped(path)
        return Place.isWhole(name) ? name : "\(folder)/\(name)"
    }

    /// An empty text is NULL, by the protocol.
    func partitionValue(_ stored: String) -> JSON { partitionValues?[stored].flatMap { $0 == .string("") ? nil : $0 } ?? .null }

    private static func unescaped(_ path: String) -> String {
        guard path.utf8.contains(UInt8(ascii: "%")) else { return path }
        var bytes: [UInt8] = []
        var rest = Array(path.utf8)[...]
        while let byte = rest.popFirst() {
            let digits = String(decoding: rest.prefix(2), as: UTF8.self)
            if byte == UInt8(ascii: "%"), digits.utf8.count == 2, let escaped = UInt8(digits, radix: 16) {
                bytes.append(escaped)
                rest = rest.dropFirst(2)
            } else {
                bytes.append(byte)
            }
        }
        return String(decoding: bytes, as: UTF8.self)
    }

    func readStatistics() -> DeltaStatistics {
        let parsed = statistics.flatMap { try? JSON.parse($0) }
        // The count is of the file, its deletion vector's rows included.
        return DeltaStatistics(rowsInFile: parsed?["numRecords"]?.integer, rowsDeleted: vector?["cardinality"]?.integer ?? 0, document: parsed)
    }
}

struct DeltaStatistics {
    let rowsInFile: Int64?
    let rowsDeleted: Int64
    let document: JSON?

    var rows: Int64? { rowsInFile.map { $0 - rowsDeleted } }

    /// What the members of `minValues`, `maxValues` and `nullCount` say of some columns, in the columns' order. By the names in `places`.
    func parts(_ places: [String: Int], _ types: [DataType]) -> [SourceRange.Part] {
        let isTight = document?["tightBounds"]?.bool != false
        var parts = types.map {
            SourceRange.Part(rows: rowsInFile ?? 0, isExact: isTight && !Self.isCut($0), mayCutTexts: true)
        }
        for member in document?["nullCount"]?.members ?? [] {
            // Beside wide bounds, only the counts "none" and "all" mean something.
            let nulls = member.value.integer
            if let place = places[member.name], isTight || nulls == 0 || nulls == rowsInFile {
                parts[place].nulls = nulls
            }
        }
        for member in document?["minValues"]?.members ?? [] {
            guard let place = places[member.name], let bound = Self.bound(member.value, types[place]) else { continue }
            parts[place].min = bound
        }
        for member in document?["maxValues"]?.members ?? [] {
            guard let place = places[member.name], let bound = Self.bound(member.value, types[place]) else { continue }
            parts[place].max = Self.isCut(types[place]) ? Self.roundedUp(bound) : bound
        }
        return parts
    }

    /// Times are written with milliseconds.
    private static func isCut(_ type: DataType) -> Bool { type.base == .timestamp || type.base == .timestampTZ }

    private static func roundedUp(_ bound: ColumnBound) -> ColumnBound {
        if case .integer(let micros) = bound { return .integer(micros + 999) }
        return bound
    }

    private static func bound(_ value: JSON, _ type: DataType) -> ColumnBound? {
        switch (value, type.base) {
        case (.string(let text), _): return ColumnBound(text, type)
        case (.bool(let flag), _): return ColumnBound(flag ? "true" : "false", type)
        case (.integer(let number), _): return ColumnBound(String(number), type)
        // JSON numbers are read as DOUBLE, which keeps 15 digits of a decimal.
        case (.number(let number), .decimal(let width, let scale)) where width <= 15:
            return .integer(Int128((number * (0..<scale).reduce(1.0) { power, _ in power * 10 }).rounded()))
        case (.number(let number), .real): return .double(Double(Float(number)))
        case (.number(let number), .double): return .double(number)
        default: return nil
        }
    }
}
