// One request of a token to a published page. Each relation that its statement names is replaced by a subquery with
// the published columns and the token's rows:
//
//   FROM "public"."bills"
//   FROM (SELECT "#0"."note" FROM "public"."bills" AS "#0" WHERE "#0"."customer" = '7') AS "bills"
//
// That is the plan of a row policy, and the engine guards it as one (`TokenIdentity.hidesRows`). Names are bound later
// than they are checked here, so `confirm` must be called before any row is sent.
public import Base
internal import Catalog
internal import Columnar
public import Doorway
public import ExploreSQL
public import Visitors

public struct PageVisit {
    private let publication: Publication
    private let inspector: any RelationInspector
    private let facts: [RelationFacts?]
    private let readable: [String?: [String]]
    private let sources: PublishedSources
    private let filters: LockedFilters
    /// Whether a related table shows only the rows that those of the page's relation lead to.
    private let followsRows: Bool
    private let token: TokenIdentity
    private let roles: Set<String>
    /// The versions of the relations whose keys were checked outside the statement's snapshot.
    private var checkedVersions: [String?] = []

    /// Throws `permissionDenied` unless the token may read the page now. Its roles include the page's.
    public init(_ publication: Publication, _ token: TokenIdentity, _ inspector: any RelationInspector)
        throws(LeibrixError)
    {
        let isVisitor = Visitor.tenant(ofUser: token.user) != nil
        guard !isVisitor || publication.options.admitsVisitors else {
            throw .pageRefusal(
                "it was published for the tokens of users alone",
                hint: "Publish it with locked columns, or as unfiltered.")
        }
        let facts = publication.facts(inspector)
        let readable = try publication.readableColumns(facts)
        let sources = PublishedSources(publication, facts)
        let filters = try LockedFilters(token.claims[TokenIdentity.filtersClaim], publication, sources)
        let roles = Self.roles(of: token, inspector)
        if isVisitor { try publication.requireRole(for: facts) }
        for case (let relation, let current?) in zip(publication.relations, facts) {
            if let owner = current.exemptRole, roles.contains(owner) {
                throw .pageRefusal(
                    "the row policies of \(relation.name.sql) do not apply to its owner",
                    hint: "Use a user or role that was only granted SELECT.")
            }
        }
        followsRows =
            publication.confinesJoins || !filters.isEmpty
            || isVisitor && facts.contains { $0?.protections.isEmpty == false }
        (self.publication, self.inspector, self.token, self.roles) = (publication, inspector, token, roles)
        (self.facts, self.readable, self.sources, self.filters) = (facts, readable, sources, filters)
    }

    /// What the browser needs in order to ask for nothing that is closed, or that the token already determines.
    public var outline: [JSON.Member] {
        let columns: [String] = publication.openPaths.filter { readable[$0.join]?.contains($0.column) == true }.map(
            \.field)
        return [
            JSON.Member("columns", Publication.json(columns)),
            JSON.Member("locked", Publication.json(publication.options.locked)),
            JSON.Member("constant", Publication.json(filters.constantFields)),
        ]
    }

    /// They must pass before the statement runs. Their versions are those of this moment.
    public func keyChecks() -> [KeyCheck] { publication.keyChecks(facts, inspector, filters: filters) }

    /// Makes `confirm` fail once the rows that passed these checks are no longer the current ones.
    public mutating func rely(on checks: [KeyCheck]) { checkedVersions = checks.map(\.version) }

    /// The statement to run for the visitor's, and what of it is the page's own. `model` is that of the page's
    /// relation. Throws `permissionDenied` for a statement that is not of the page's grammar.
    public func statement(for sql: String, model: ModelFile) throws(LeibrixError) -> (sql: String, trust: PageTrust) {
        let page: PageDefinition = publication.page
        let query: PageQuery = try PageQuery(sql, of: page.relations, columns: readable)
        let published: PublishedTerms = PublishedTerms { [publication] in publication.terms(model) }
        let enums: [PageDefinition.ColumnPath] = page.paths { name in
            enumColumns(of: name).filter { $0.value.withEnumsAsText == .varchar }.map { $0.key }
        }
        let confined: String = try query.rewritten(enums: Set(enums.map(\.field)), published: published) {
            source($0, keepsEnums: query.castsEnums)
        }
        let trust: PageTrust = PageTrust(
            relations: publication.relations.map { (schema: $0.name.schema, name: $0.name.name) },
            keys: published.coverKeys(of: query), measures: published.coverMeasures(of: query))
        return (confined, trust)
    }

    /// Throws `serializationFailure` if a relation or the reader's roles have changed since the visit began.
    public func confirm() throws(LeibrixError) {
        let isStale: Bool = !checkedVersions.isEmpty && keyChecks().map(\.version) != checkedVersions
        guard isStale || publication.facts(inspector) != facts || Self.roles(of: token, inspector) != roles else {
            return
        }
        throw LeibrixError(.serializationFailure, "the page's relations were being changed", hint: "Try again.")
    }

    private static func roles(of token: TokenIdentity, _ inspector: any RelationInspector) -> Set<String> {
        Set(([token.user] + token.roles).flatMap { inspector.memberships(of: $0) })
    }

    /// An enum inside a list, a struct or a map is always given as text.
    private func source(_ read: PageRelations.Read, keepsEnums: Bool) -> String {
        let alias = LockedFilters.alias(0)
        let enums: [String: DataType] = enumColumns(of: read.relation)
        let columns: [String] = columns(of: read).map { column in
            let name: String = sqlIdentifier(column)
            guard let type = enums[column]?.withEnumsAsText, type != .varchar || !keepsEnums else {
                return "\(alias).\(name)"
            }
            return "CAST(\(alias).\(name) AS \(type == .varchar ? "text" : type.description)) AS \(name)"
        }
        let list = columns.isEmpty ? "1 AS \(alias)" : columns.joined(separator: ", ")
        let from: String = sources.sql(of: read.relation)
        return "(SELECT \(list) FROM \(from) AS \(alias)\(LockedFilters.clause(conditions(read))))"
    }

    private func columns(of read: PageRelations.Read) -> [String] {
        let page: PageDefinition = publication.page
        if let join = read.join { return readable[join] ?? [] }
        let lists: [[String]] = page.aliases.filter { page.relation(of: $0) == read.relation }.map {
            readable[$0] ?? []
        }
        // The browser learns the types of all its joins' columns in this way.
        if read.reach == .noRows { return lists.reduce([]) { all, list in all + list.filter { !all.contains($0) } } }
        if read.relation == page.relations.root { return lists[0] }
        // A related table by itself has the rows of all its joins, and so only the columns that all of them have.
        return lists[0].filter { column in lists.allSatisfy { $0.contains(column) } }
    }

    private func enumColumns(of relation: RelationName) -> [String: DataType] {
        publication.relations.firstIndex { $0.name == relation }.flatMap { facts[$0]?.enumColumns } ?? [:]
    }

    private func conditions(_ read: PageRelations.Read) -> [String] {
        guard followsRows else { return [] }
        switch read.reach {
        // The text is then the same for all visitors, who share its plan and its result.
        case .noRows: return ["false"]
        // The join itself leaves out the other rows, and all visitors share the index of its keys.
        case .partners: return filters.locks(atOrBelow: read.join, depth: 0)
        case .allRows: break
        }
        let relations = publication.page.relations
        guard read.join == nil, read.relation != relations.root else { return filters.conditions(of: read.join) }
        // A related table by itself has the rows of all its joins.
        let ways = relations.joins.filter { $0.relation == read.relation }.map {
            "(" + filters.conditions(of: $0.alias).joined(separator: " AND ") + ")"
        }
        return ["(" + ways.joined(separator: " OR ") + ")"]
    }
}
