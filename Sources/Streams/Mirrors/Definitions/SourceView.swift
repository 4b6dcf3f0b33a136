internal import Base
internal import Catalog
internal import SQLSyntax

/// A view as its source describes it. Every name in its query that is not built in has its schema.
package struct SourceView: Sendable {
    package var query = ""
    package var columns: [String] = []
    /// Schemas and names of the tables and views that it reads.
    package var relations: [[String]] = []
    /// The same of the functions, operators and types of extensions that are built in here.
    package var builtIns: Set<[String]> = []
    /// The same of the other functions that it calls.
    package var functions: [[String]] = []
    package var isInvoker: Bool = false
    package var isBarrier: Bool = false
    /// Why its reader's policies apply at the source, through this view or one below it.
    package var invokerReason: String?
    /// One with row security that it reads.
    package var securedTable: String?
    /// The type of a column that it reads, which a dataset without `keep_types` has as text.
    package var typeLostInDatasets: String?
    /// The digits that amounts of money have behind the point.
    package var moneyScale = 2
    /// Why it cannot mean the same here.
    package var refusal: String?
    /// Why its owner's policies filter its rows at the source. A view here would show them all.
    package var bypassedPolicies: String?
    package var collations = CollationUse()
    /// The same on a server that has the collations with these OIDs, and can order single texts by them.
    package var collationsIfPresent: (oids: Set<String>, use: CollationUse) = ([], CollationUse())
    /// One of the source's own collations that it names.
    package var namedCollation: String?
    /// The columns that it reads: each one's schema, relation, name, relation's OID and number. Read after the query.
    package var columnNumbers: [[String]] = []

    package init() {}
}

extension SourceView {
    /// Settles what its collations mean on a server that has those with these OIDs.
    mutating func use(collations present: Set<String>) {
        if !present.isEmpty, collationsIfPresent.oids.isSubset(of: present) {
            collations = collationsIfPresent.use
        } else if let namedCollation, refusal == nil {
            refusal = "it uses the source's collation \(namedCollation)"
        }
    }

    /// Its query with the names that things have here. Throws `notSupported` with the reason why there is none.
    func localQuery(relation: ([String]) throws(LeibrixError) -> DatasetName, type: ([String]) -> String?)
        throws(LeibrixError) -> String
    {
        if let refusal { throw LeibrixError(.notSupported, refusal) }
        let text = try SQLText(collations.adapted(query))
        // They would describe this server, and not the source.
        if let system = text.relations(named: { $0.hasPrefix("pg_") }).first(where: { $0.schema == nil }) {
            throw LeibrixError(.notSupported, "it reads the source's system table \(system.name)")
        }
        var moved: [(old: [String], new: DatasetName)] = []
        for path in relations {
            let name: DatasetName = try relation(path)
            if [name.schema, name.name] != path { moved.append((path, name)) }
        }
        var sql = try replacingQualifiedNames(in: text, type: type)
        // In two steps, since one relation may get the name that another has at the source.
        for (number, move) in moved.enumerated() {
            sql = try SQLText(sql).renaming(
                (move.old[0], move.old[1]), to: ("lbx_moved", "r\(number)"), isInPath: false)
        }
        for (number, move) in moved.enumerated() {
            sql = try SQLText(sql).renaming(
                ("lbx_moved", "r\(number)"), to: (move.new.schema, move.new.name), isInPath: false)
        }
        return sql
    }

    private func replacingQualifiedNames(in text: SQLText, type: ([String]) -> String?) throws(LeibrixError)
        -> String
    {
        var edits = TextEdits(text)
        for (place, token) in text.tokens.enumerated() {
            let (next, last) = (text.token(at: place + 1), text.token(at: place + 2))
            if token.kind == .semicolon { edits.replace(token.range, "") }
            if next.kind == .cast, text.isWord(last, "money"), let amount = text.stringValue(token) {
                edits.replace(token.range, sqlString(Money.decimalText(amount, scale: moneyScale)))
            }
            guard next.kind == .dot, let schema = text.name(token) else { continue }
            if last.kind == .symbol, text.isWord(text.token(at: place - 2), "operator") {
                edits.replace(text.token(at: place - 2).start..<text.token(at: place + 3).end, text.string(last))
            }
            guard let name = text.name(last) else { continue }
            let isType = text.token(at: place - 1).kind == .cast
            if builtIns.contains([schema, name]), isType || text.token(at: place + 3).kind == .leftParen {
                edits.replace(token.start..<last.start, "")
            } else if isType {
                guard let local = type([schema, name]) else {
                    throw LeibrixError(.notSupported, "it uses the type \(schema).\(name), which is not imported")
                }
                edits.replace(token.start..<last.end, local)
            }
        }
        return edits.sql
    }
}

/// PostgreSQL writes money in the server's locale, always with all digits behind the point.
package enum Money {
    package static func decimalText(_ amount: String, scale: Int) -> String {
        let digits = String(decoding: amount.utf8.filter { (48...57).contains($0) }, as: UTF8.self)
        let padded = String(repeating: "0", count: max(0, scale + 1 - digits.count)) + digits
        let sign = amount.contains(where: { "-(\u{2212}".contains($0) }) ? "-" : ""
        let fraction = scale == 0 ? "" : "." + String(padded.suffix(scale))
        return sign + String(padded.dropLast(scale)) + fraction
    }
}
