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
        let type: DataType = ImportedTypes.stored(oid: oid, modifier: modifier, arrays: arrays, isEnum: labels != nil)
        let isPadded = arrays == 0 && oid == 1042 && modifier > 4
        self.init(name: name, type: type, declared: declared, paddedLength: isPadded ? modifier - 4 : nil)
        if arrays == 0 { (self.labels, isEnum) = (labels, labels != nil) }
    }

    /// For `keep_definitions`. `base` is the type inside all domains and arrays of users' types.
    mutating func keepType(declared: SourceTypeName, base: SourceTypeName, isArray: Bool, moneyScale: UInt8) {
        // citext and hstore come from extensions.
        let isBuiltIn = base.path[0] == "pg_catalog" || base.kind == "b"
        if labels != nil {
            userType = SourceTable.UserType(path: base.path, isDomain: false)
            return
        }
        if declared.kind == "d" { userType = SourceTable.UserType(path: declared.path, isDomain: true) }
        if base.oid == 790, !isArray {
            (type, isMoney) = (.decimal(width: 19, scale: moneyScale), true)
        } else if let kept = ImportedTypes.kept(name: base.path[1], isBuiltIn: isBuiltIn, isArray: isArray) {
            type = kept
        } else {
            lostType = ImportedTypes.lostName(base.path[1], oid: base.oid, isArray: isArray, stored: type)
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
            if let unfit = UnfitValue(text: text, as: type) { throw LeibrixError(.notSupported, unfit.reason) }
            let value = try ValueInput(zone: .utc).value(text, type)
            // The log may have rows from before the column was widened.
            return value.widened(to: type)
        } catch {
            throw LeibrixError(
                .incompatibleSchema, "column \"\(name)\" has a value that cannot be mirrored: \(error.message)")
        }
    }
}
