package import Base
package import Catalog
package import SQLSyntax

/// The collations of a database on this machine, by their `CollationName`s: those of its source, or its own locale.
package struct DatabaseCollations: Sendable, Equatable {
    /// The catalog of the source.
    package private(set) var catalog: String?
    var standard: String = CollationName.bytes
    /// Whether `standard` is the database's own, and so applies to all its tables and statements.
    package private(set) var coversAll: Bool = false
    /// Every relation of the source, with those of its columns that have another collation than `standard`.
    var relations: [DatasetName: [String: String]] = [:]
    /// Those that a COLLATE clause can name.
    var named: [DatasetName: String] = [:]
    /// The source's OIDs of those that order a sample here as they do there.
    package private(set) var verified: Set<String> = []
    /// What differs from the source, each with its cure.
    package private(set) var warnings: [String] = []
    /// The names of the columns that even an equality or a function cannot treat as bytes: those with a
    /// nondeterministic collation, and those whose type is held as text.
    var specialColumns: Set<String> = []
    /// By the source's OID: each collation's name.
    private var byOID: [String: String] = [:]
    /// What `relations` has, by the OIDs of the relations and the numbers of the columns, with the names at the import.
    private var byNumber: [String: [String: [String]]] = [:]

    package init() {}

    package init(locale: String) { (standard, coversAll) = (locale, true) }

    /// Whether any of them differs from the order of bytes, or needs its name to be known.
    package var isNeeded: Bool {
        standard != CollationName.bytes || !specialColumns.isEmpty
            || named.keys.contains { CollationName.ofClause($0.name) != CollationName.bytes }
    }

    /// Whether a relation's texts have these collations.
    package func covers(_ relation: DatasetName) -> Bool { coversAll || relations[relation] != nil }

    /// The default of the database's own tables.
    package var ofTables: String { coversAll ? standard : CollationName.bytes }

    /// With the relations under their names here. A column's collation follows it through renames and changes. A
    /// database that stands in for its source has that one's names, and its default in all tables and statements.
    package func localized(_ origins: [DatasetName: SourceRelation], standsIn: Bool) -> DatabaseCollations {
        var local: DatabaseCollations = self
        if standsIn { local.coversAll = standard != CollationName.bytes } else { local.relations = [:] }
        for (name, origin) in origins {
            let numbered: [String: [String]]? = byNumber[origin.oid]
            var own: [String: String] = numbered == nil ? relations[origin.name] ?? [:] : [:]
            for column in origin.columns {
                let imported: [String]? = column.number.flatMap { numbered?[$0] }
                if let imported { own[column.name] = imported[1] }
                if imported.map({ specialColumns.contains($0[0]) }) == true { local.specialColumns.insert(column.name) }
                guard let oid = column.collation else { continue }
                // One that the source has begun to use since the import is not known here, so a policy fails under it.
                let unknown: String = CollationName.unverified + CollationName.nondeterministic + CollationName.bytes
                let collation: String = byOID[oid] ?? unknown
                if collation.contains(CollationName.nondeterministic) {
                    local.specialColumns.insert(column.name)
                } else if standsIn, relations[origin.name] != nil {
                    // Its import repeats itself, while a mirror sees a new collation only with the next changed row.
                    continue
                }
                own[column.name] = oid == SourceCollations.defaultOID ? nil : collation
            }
            local.relations[name] = own
        }
        return local
    }

    /// Defines what the engine's pass `collations` reads. Its format is drawn there.
    package var engineMacro: String {
        var records: [[String]] = coversAll ? [["*"]] : []
        for (name, columns) in relations {
            records += [[name.schema, name.name]] + columns.map { [name.schema, name.name, $0.key, $0.value] }
        }
        return Self.macro("lbx_collations", standard: standard, records)
    }

    static func macro(_ name: String, standard: String, _ records: [[String]]) -> String {
        let texts: [String] = [standard] + records.map { $0.joined(separator: "\u{1F}") }.sorted() + [""]
        return "CREATE MACRO \(name)() AS \(sqlString(texts.joined(separator: "\u{1E}")))"
    }

    /// Whether it may compare a column that only the engine's pass treats rightly. A join by NATURAL names none.
    package func mayUseSpecialColumn(_ text: SQLText) -> Bool {
        !specialColumns.isEmpty
            && text.tokens.contains { text.name($0).map(specialColumns.contains) == true || text.isWord($0, "natural") }
    }

    /// A query in the body of a source's function, so written that it has the source's default although it reads only
    /// variables. nil where that makes no difference. A variable that is text stands there as a string.
    package func withSourceDefault(_ text: SQLText) -> String? {
        guard standard != CollationName.bytes, !coversAll, text.tokens.contains(where: \.isString),
            text.mayOrderText(plain: [])
        else { return nil }
        let read: [String] = text.tokens.indices.dropFirst().filter { place in
            let before: Token = text.tokens[place - 1]
            return before.kind == .dot || text.isWord(before, "from") || text.isWord(before, "join")
        }.compactMap { text.name(text.tokens[$0]) }
        if !read.isEmpty, relations.keys.contains(where: { read.contains($0.name) }) { return nil }
        let query: String = text.string(0..<(text.tokens.last { $0.kind != .semicolon && $0.kind != .end }?.end ?? 0))
        return "SELECT * FROM (\(query)) AS lbx_query WHERE '' COLLATE \"default\" = ''"
    }

    /// A statement whose COLLATE clauses name these collations as the engine does, also inside a function's body. nil
    /// if it has no such clause. A clause of a column's or an index's definition stays, as in a stream.
    package func rewritten(_ text: SQLText) -> String? {
        let head: [String] = text.tokens.prefix(6).map { text.lowered($0) }
        let kinds: Set<String> = ["view", "function", "procedure", "policy", "table", "stream", "sink"]
        guard head.first == "create" || head.first == "alter" else { return rewritten(text, hasBodies: false) }
        switch head.first(where: kinds.contains) {
        case "view", "policy": return rewritten(text, hasBodies: false)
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
            if text.isWord(token, "using"), let direction = text.byteOrderDirection(text.token(at: place + 1)) {
                let clause: String = sqlIdentifier(CollationName.clausePrefix + CollationName.bytes)
                edits.replace(token.start..<text.token(at: place + 1).end, "COLLATE \(clause) \(direction)")
                isChanged = true
            }
            if text.isNameConstant(at: place) {
                let clause: String = sqlIdentifier(CollationName.clausePrefix + CollationName.bytes)
                edits.insert(at: token.start, "(")
                edits.insert(at: text.token(at: place + 2).end, " COLLATE \(clause))")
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
            edits.replace(first.start..<last.end, sqlIdentifier(CollationName.clausePrefix + found))
            isChanged = true
        }
        return isChanged ? edits.sql : nil
    }

    /// Without a schema, a name that several schemas give to different collations means none.
    private func collation(_ schema: String?, _ name: String) -> String? {
        let found: Set<String> = Set(
            named.filter { $0.key.name == name && $0.key.schema == schema ?? $0.key.schema }.values)
        if !found.isEmpty { return found.count == 1 ? found.first : nil }
        guard schema == nil || schema == "pg_catalog" else { return nil }
        return name == CollationName.ofDatabase ? name : CollationName.ofClause(name)
    }
}

extension DatabaseCollations {
    /// Orders the sample by each of the source's collations. `localQuery` gives the first column of a query.
    package init(_ source: SourceCollations, localQuery: (String) throws(LeibrixError) -> [String]) throws(LeibrixError)
    {
        self.init()
        (catalog, specialColumns) = (source.catalog, source.lostColumns)
        var names: [String: String] = [:]
        for collation in source.collations {
            let name: String = try checked(collation, localQuery)
            names[collation.oid] = name
            if collation.oid == SourceCollations.defaultOID {
                standard = name
            } else if name.utf8.count <= CollationName.lengthMax {
                named[collation.name] = name
            }
        }
        for relation in source.relations { relations[relation] = [:] }
        let nondeterministic: Set<String> = Set(source.collations.filter { !$0.isDeterministic }.map(\.oid))
        for column in source.columns {
            let other: String = column[3].hasPrefix(CollationName.lostType) ? column[3] : CollationName.unicodeBytes
            relations[DatasetName(schema: column[0], name: column[1])]?[column[2]] = names[column[3]] ?? other
            if nondeterministic.contains(column[3]) { specialColumns.insert(column[2]) }
        }
        // C and POSIX have these OIDs in every database.
        byOID = names.merging(["950": CollationName.bytes, "951": CollationName.bytes]) { $1 }
        for (column, number) in zip(source.columns, source.numbers) {
            let collation: String? = relations[DatasetName(schema: column[0], name: column[1])]?[column[2]]
            byNumber[number[0], default: [:]][number[1]] = collation.map { [column[2], $0] }
        }
    }

    /// The name with its marks. What would order text by a collation that is missing is refused.
    private mutating func checked(
        _ collation: SourceCollations.Collation, _ localQuery: (String) throws(LeibrixError) -> [String]
    ) throws(LeibrixError) -> String {
        let sample: [String] = SourceCollations.sample
        let byBytes: [Int] = sample.indices.sorted { sample[$0].utf8.lexicographicallyPrecedes(sample[$1].utf8) }
        // musl orders by bytes under any locale's name.
        if collation.locale == CollationName.bytes || collation.order == byBytes.map({ String($0) }) {
            verified.insert(collation.oid)
            let isPlain: Bool =
                collation.oid == SourceCollations.defaultOID || CollationName.byteOrders.contains(collation.name.name)
            return isPlain ? CollationName.bytes : CollationName.unicodeBytes
        }
        let title: String = collation.oid == SourceCollations.defaultOID ? collation.locale : collation.name.name
        let equality: String = collation.isDeterministic ? "" : CollationName.nondeterministic
        var obstacle: String? = collation.obstacle
        var order: [String] = []
        do throws(LeibrixError) {
            let key: String = "lbx_collation_key(word, \(sqlString(collation.locale)))"
            if obstacle == nil { order = try localQuery(SourceCollations.sampleQuery(orderedBy: key)) }
        } catch {
            guard error.sqlState == "42704" else { throw error }
            obstacle = "\(error.message). \(error.hint ?? "")"
        }
        if let obstacle {
            warnings.append("The source sorts text by \(title). Here such a sort is refused: \(obstacle)")
            return CollationName.unverified + equality + CollationName.bytes
        }
        guard order == collation.order else {
            warnings.append(
                "The collation \(title) orders some texts otherwise here, so such a sort is refused. "
                    + "Install the source's version of its library.")
            return CollationName.unverified + equality + collation.locale
        }
        verified.insert(collation.oid)
        return equality + collation.locale
    }
}
