internal import Base
package import Catalog
package import SQLSyntax

/// The collations that a drop-in server has from its source. Each is named as the engine takes it: `libc:en_US.UTF-8`,
/// `icu:de-u-kn-true`, or `C` for the order of bytes.
package struct DatabaseCollations: Sendable, Equatable {
    package static let byteOrder: String = "C"
    private static let byteOrderNames: Set<String> = ["C", "POSIX", "ucs_basic"]
    /// With it the engine tells these collations from its own.
    private static let clausePrefix: String = "lbx:"
    /// A longer name would be cut in a COLLATE clause.
    package static let nameBytesMax: Int = 63 - clausePrefix.utf8.count

    /// The catalog of the source.
    package var catalog: String
    package var standard: String = byteOrder
    /// Every relation of the source, with those of its columns that have another collation than `standard`.
    package var relations: [DatasetName: [String: String]] = [:]
    /// Those that a COLLATE clause can name.
    package var named: [DatasetName: String] = [:]
    /// The source's OIDs of those that have ordered a sample here as they do there.
    package var verified: Set<String> = []

    package init(catalog: String) { self.catalog = catalog }

    /// Whether any of them differs from the order of bytes, or needs its name to be known.
    package var isNeeded: Bool {
        standard != Self.byteOrder || named.keys.contains { !Self.byteOrderNames.contains($0.name) }
    }

    /// Defines what the engine's pass `collations` reads. Its format is drawn there.
    package var engineMacro: String {
        var records: [[String]] = []
        for (name, columns) in relations {
            records += [[name.schema, name.name]] + columns.map { [name.schema, name.name, $0.key, $0.value] }
        }
        let texts: [String] = [standard] + records.map { $0.joined(separator: "\u{1F}") }.sorted() + [""]
        return "CREATE MACRO lbx_collations() AS \(sqlString(texts.joined(separator: "\u{1E}")))"
    }

    /// A statement whose COLLATE clauses name these collations as the engine does, also inside a function's body. nil
    /// if it has no such clause. A clause of a column's or an index's definition stays, as in a stream or policy.
    package func rewritten(_ text: SQLText) -> String? {
        let head: [String] = text.tokens.prefix(6).map { text.lowered($0) }
        let kinds: Set<String> = ["view", "function", "procedure", "policy", "table", "stream", "sink"]
        guard head.first == "create" || head.first == "alter" else { return rewritten(text, hasBodies: false) }
        switch head.first(where: kinds.contains) {
        case "view": return rewritten(text, hasBodies: false)
        case "function", "procedure": return rewritten(text, hasBodies: true)
        case "table" where text.tokens.contains(where: { text.isWord($0, "select") }):
            return rewritten(text, hasBodies: false)
        default: return nil
        }
    }

    private func rewritten(_ text: SQLText, hasBodies: Bool) -> String? {
        var (edits, isChanged): (TextEdits, Bool) = (TextEdits(text), false)
        for (place, token) in text.tokens.enumerated() {
            if hasBodies, token.isString, let body = text.stringValue(token).flatMap({ try? SQLText($0) }),
                let changed = rewritten(body, hasBodies: false)
            {
                edits.replace(token.range, sqlString(changed))
                isChanged = true
            }
            guard text.isWord(token, "collate") else { continue }
            let (first, isQualified): (Token, Bool) = (
                text.token(at: place + 1), text.token(at: place + 2).kind == .dot
            )
            let last: Token = isQualified ? text.token(at: place + 3) : first
            guard let name = text.name(last), let found = collation(isQualified ? text.name(first) : nil, name) else {
                continue
            }
            edits.replace(first.start..<last.end, sqlIdentifier(Self.clausePrefix + found))
            isChanged = true
        }
        return isChanged ? edits.sql : nil
    }

    /// Without a schema, a name that several schemas give to different collations means none.
    private func collation(_ schema: String?, _ name: String) -> String? {
        if Self.byteOrderNames.contains(name) { return Self.byteOrder }
        if let schema { return named[DatasetName(schema: schema, name: name)] }
        let found: Set<String> = Set(named.filter { $0.key.name == name }.values)
        return found.count == 1 ? found.first : nil
    }
}

extension DatabaseCollations {
    var json: JSON {
        func list(_ rows: [[String]]) -> JSON {
            .array(rows.sorted { $0.lexicographicallyPrecedes($1) }.map { JSON(names: $0) })
        }
        let columns: [[String]] = relations.flatMap { name, own in
            own.map { [name.schema, name.name, $0.key, $0.value] }
        }
        return [
            "catalog": .string(catalog), "default": .string(standard), "verified": JSON(names: verified.sorted()),
            "relations": list(relations.keys.map { [$0.schema, $0.name] }), "columns": list(columns),
            "named": list(named.map { [$0.key.schema, $0.key.name, $0.value] }),
        ]
    }

    init?(json: JSON?) {
        guard let json, let catalog = json["catalog"]?.string, let standard = json["default"]?.string else {
            return nil
        }
        func rows(_ key: String, width: Int) -> [(name: DatasetName, rest: [String])] {
            (json[key]?.array ?? []).compactMap(\.names).filter { $0.count == width }.map {
                (DatasetName(schema: $0[0], name: $0[1]), Array($0[2...]))
            }
        }
        self.init(catalog: catalog)
        (self.standard, verified) = (standard, Set(json["verified"]?.names ?? []))
        for row in rows("relations", width: 2) { relations[row.name] = [:] }
        for row in rows("columns", width: 4) { relations[row.name]?[row.rest[0]] = row.rest[1] }
        for row in rows("named", width: 3) { named[row.name] = row.rest[0] }
    }
}
