package import Base

/// What only the words of DuckDB's messages tell. An error may show several.
package enum EngineSymptom: Hashable, Sendable {
    case nonBooleanPolicy
    /// An aggregate or a window function in WHERE.
    case aggregateInCondition
    case ungroupedColumn
    case unsupportedConstruct
    case missingObject
    case scanLimit
    /// A Parquet map that has keys alone.
    case mapWithoutValues
    case notParquet
    case unreadableEncoding
    case dateOutOfRange
    /// A PostgreSQL server failed at a query's text, before it read a row.
    case queryRejected
    /// The error is about this file.
    case file(String)

    fileprivate var phrases: [String] {
        switch self {
        case .nonBooleanPolicy: ["lbx_policy"]
        case .aggregateInCondition: ["WHERE clause cannot contain"]
        case .ungroupedColumn: ["GROUP BY clause"]
        case .unsupportedConstruct: ["not supported"]
        case .missingObject: ["does not exist"]
        case .scanLimit: ["max_scan_rows"]
        case .mapWithoutValues: ["MAP_KEY_VALUE"]
        case .notParquet: ["magic bytes", "too small"]
        case .unreadableEncoding: ["BYTE_STREAM_SPLIT", "codec"]
        case .dateOutOfRange: ["Date out of range"]
        case .queryRejected: ["Failed to prepare query"]
        case .file(let path): [path]
        }
    }
}

extension LeibrixError {
    package func shows(_ symptom: EngineSymptom) -> Bool { symptom.phrases.contains { message.contains($0) } }

    /// The first part of a qualified name that the binder did not find.
    package var missingQualifier: String? {
        guard let name = quotedName, shows(.missingObject),
            message.hasPrefix("Catalog \"") || code == .undefinedRelation && name.contains(".")
        else { return nil }
        return String(name.prefix { $0 != "." })
    }

    /// Of an `undefinedRelation`.
    package var missingRelation: String? { message.hasPrefix("the tables of") ? nil : quotedName }

    /// Of an `undefinedColumn`.
    package var missingColumn: String? { message.hasPrefix("Referenced column") ? quotedName : nil }

    /// The name in «Table with name x does not exist» or between the first double quotes.
    private var quotedName: String? {
        let parts = message.unicodeScalars.split(separator: "\"", maxSplits: 2, omittingEmptySubsequences: false)
        if parts.count == 3 { return String(parts[1]) }
        let words = message.split(separator: " ")
        guard let index = words.firstIndex(of: "name"), index + 1 < words.count else { return nil }
        return String(words[index + 1])
    }
}
