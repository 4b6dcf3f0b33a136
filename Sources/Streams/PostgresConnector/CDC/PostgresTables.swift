// A source table's types and values. Snapshot and log both give PostgreSQL's text, and share one conversion.
internal import Base
internal import Catalog
internal import Columnar
internal import Mirrors
internal import PostgresInput

extension SourceTable {
    var oid: UInt64 { UInt64(identity.prefix { $0 != " " }) ?? 0 }

    /// With its partitions, and without tables that inherit from it.
    var relation: String { (identity.contains(" pp ") ? "" : "ONLY ") + path.map(sqlIdentifier).joined(separator: ".") }

    /// The query for its rows. Columns that are not mirrored are NULL.
    var selection: String {
        let list = columns.map { $0.isMirrored ? sqlIdentifier($0.name) : "NULL" }.joined(separator: ", ")
        return "SELECT \(list) FROM \(relation)"
    }

    func row(postgres texts: [String?]) throws(LeibrixError) -> [Value] {
        guard texts.count == columns.count else { throw LogReader.malformed }
        return try zip(columns, texts).map { (column, text) throws(LeibrixError) -> Value in
            guard let text else { return .null }
            return try column.value(postgres: text)
        }
    }
}

/// A row of pg_type.
struct SourceTypeName {
    let oid: UInt32
    let path: [String]
    /// typtype
    let kind: String
}

extension SourceTable.Column {
    /// `oid` is the type inside all domains, and inside `arrays` arrays of users' types.
    init(name: String, declared: String, oid: UInt32, modifier: Int, arrays: Int, labels: [String]?) {
        let known = PostgresType[oid]?.dataType
        var type = Self.stored(known, modifier: modifier)
        if arrays > 0 {
            let isScalar = if case .list = type { false } else { known != nil && oid != 1042 || labels != nil }
            type = arrays == 1 && isScalar ? .list(type) : .varchar
        } else if let known, known == .alias("point", .varchar) {
            // As text, its subscripts would be characters.
            type = known
        }
        let isPadded = arrays == 0 && oid == 1042 && modifier > 4
        self.init(name: name, type: type, declared: declared, paddedLength: isPadded ? modifier - 4 : nil)
        if arrays == 0 { (self.labels, isEnum) = (labels, labels != nil) }
    }

    /// For `keep_definitions`. `base` is the type inside all domains and arrays of users' types.
    mutating func keepType(declared: SourceTypeName, base: SourceTypeName, isArray: Bool, moneyScale: UInt8) {
        let named = DataType.alias(base.path[1], .varchar)
        // citext and hstore come from extensions.
        let isBuiltIn = base.path[0] == "pg_catalog" || base.kind == "b"
        if labels != nil {
            userType = SourceTable.UserType(path: base.path, isDomain: false)
            return
        }
        if declared.kind == "d" { userType = SourceTable.UserType(path: declared.path, isDomain: true) }
        if base.oid == 790, !isArray {
            (type, isMoney) = (.decimal(width: 19, scale: moneyScale), true)
        } else if isBuiltIn, !isArray, named.mirroredText != named {
            type = named
        } else if [.varchar, .list(.varchar)].contains(type), !Self.textTypes.contains(base.oid) {
            let name = base.path[1]
            lostType = name.hasPrefix("_") ? "\(name.dropFirst())[]" : isArray ? name + "[]" : name
        }
    }

    /// "char", name, text, char(n), varchar, and their arrays.
    private static let textTypes: Set<UInt32> = [18, 19, 25, 1042, 1043, 1002, 1003, 1009, 1014, 1015]

    /// Types without a counterpart, enums among them, become text.
    private static func stored(_ type: DataType?, modifier: Int) -> DataType {
        let (width, scale) = ((modifier - 4) >> 16, (modifier - 4) & 0xFFFF)
        switch type ?? .varchar {
        case .list(let element): return .list(stored(element, modifier: modifier))
        case .numeric where (1...38).contains(width) && scale <= width:
            return .decimal(width: UInt8(width), scale: UInt8(scale))
        case let known where [.numeric, .json, .alias("jsonb", .varchar)].contains(known): return known
        case .alias, .bit: return .varchar
        case let known: return known
        }
    }

    /// Throws `incompatibleSchema`.
    func value(postgres text: String) throws(LeibrixError) -> Value {
        if paddedLength != nil {
            return .string(
                String(decoding: text.utf8.dropLast(text.utf8.reversed().prefix { $0 == 32 }.count), as: UTF8.self))
        }
        if type.base == .varchar { return .string(text) }
        if type == .integer || type == .bigInt, let number = Int64(text) { return .integer(number) }
        do throws(LeibrixError) {
            if isMoney, case .decimal(_, let scale) = type {
                return try ValueInput(zone: .utc).value(Money.decimalText(text, scale: Int(scale)), type)
            }
            if case .list = type, text.hasPrefix("[") {
                throw LeibrixError(.notSupported, "an array does not start at index 1")
            }
            if type == .interval, text.hasSuffix("infinity") {
                throw LeibrixError(.notSupported, "an interval is infinite")
            }
            let value = try ValueInput(zone: .utc).value(text, type)
            if case .list(let items) = value, case .list? = items.first {
                throw LeibrixError(.notSupported, "an array has more than one dimension")
            }
            // The log may have rows from before the column was widened.
            return value.widened(to: type)
        } catch {
            throw LeibrixError(
                .incompatibleSchema, "column \"\(name)\" has a value that cannot be mirrored: \(error.message)")
        }
    }
}
