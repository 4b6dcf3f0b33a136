internal import Base
internal import Catalog
internal import Columnar
internal import LakeFormats

extension DeltaFile {
    func readStatistics() -> DeltaStatistics {
        let parsed = statistics.flatMap { try? JSON.parse($0) }
        // The count is of the file, its deletion vector's rows included.
        return DeltaStatistics(
            rowsInFile: parsed?["numRecords"]?.integer, rowsDeleted: vector?["cardinality"]?.integer ?? 0,
            document: parsed)
    }
}

/// What the log says of a data file's values, by the names that columns have in the files.
struct DeltaStatistics {
    let rowsInFile: Int64?
    let rowsDeleted: Int64
    let document: JSON?

    var rows: Int64? { rowsInFile.map { $0 - rowsDeleted } }

    /// What the members of `minValues`, `maxValues` and `nullCount` say of some columns, in the columns' order. By the names in `places`.
    func parts(_ places: [String: Int], _ types: [DataType]) -> [SourceRange.Part] {
        let isTight = document?["tightBounds"]?.bool != false
        var parts = types.map { SourceRange.Part(rows: rowsInFile ?? 0, rounding: SourceRange.Rounding(of: $0)) }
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
            parts[place].max = bound
        }
        return parts
    }

    private static func bound(_ value: JSON, _ type: DataType) -> ColumnBound? {
        switch (value, type.base) {
        case (.string(let text), _): return ColumnBound(text, type)
        case (.bool(let flag), _): return ColumnBound(flag ? "true" : "false", type)
        // deltalake writes these for all decimals beyond them.
        case (.integer(.min), .decimal), (.integer(.max), .decimal): return nil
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
